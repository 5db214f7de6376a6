package value

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"aergo/internal/problem"
	"aergo/repo/object"
)

// Limits of a value.
const (
	MaxBytes    = 448 << 10 // size of an encoded value, the same as of a whole row; see AppendLong for longer values
	MaxDepth    = 8         // nesting depth of lists and records
	MaxScale    = 64        // digits after a decimal's point
	OperandBits = 256       // size of an integer or coefficient that an author writes
	StoredBits  = 512       // size of an integer or coefficient in the state
)

// Errors that callers can test for with errors.Is. They are returned wrapped.
var (
	ErrType   = problem.New("value.type", "value has the wrong type")
	ErrRange  = problem.New("value.range", "number out of range")
	ErrLimit  = problem.New("value.limit", "value above the limit")
	ErrSyntax = problem.New("value.syntax", "bad literal")
)

// Kind is the kind of an encoded value.
type Kind uint8

// The kinds of value. No valid value has the kind KindInvalid.
const (
	KindInvalid Kind = iota
	KindAbsent
	KindNull
	KindBool
	KindInteger
	KindDecimal
	KindText
	KindBytes
	KindList
	KindRecord
	KindLong // a reference to a value outside the row: see AppendLong and NatureOf
	KindFile // a reference to a file: see AppendFile
)

var kindNames = [...]string{
	"invalid", "absent", "null", "bool", "integer", "decimal", "text", "bytes", "list", "record", "long", "file",
}

func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return fmt.Sprintf("kind %d", uint8(k))
}

// Tags that identify the kind of a value that is encoded as an array.
const (
	tagNull = iota
	tagBool
	tagNegative
	tagBig
	tagDecimal
	tagList
	tagRecord
	tagLong
	tagFile
)

var tagKinds = [...]Kind{
	tagNull: KindNull, tagBool: KindBool, tagNegative: KindInteger, tagBig: KindInteger,
	tagDecimal: KindDecimal, tagList: KindList, tagRecord: KindRecord, tagLong: KindLong, tagFile: KindFile,
}

// KindOf returns the kind of an encoded value.
func KindOf(enc []byte) Kind {
	if len(enc) == 0 {
		return KindInvalid
	}
	switch enc[0] >> 5 {
	case 0:
		return KindInteger
	case 2:
		return KindBytes
	case 3:
		return KindText
	case 4:
		return kindOfArray(enc)
	}
	return KindInvalid
}

func kindOfArray(enc []byte) Kind {
	head := 1
	switch info := enc[0] & 0x1f; {
	case info == 0:
		return KindAbsent
	case info >= 24 && info < 28:
		head += 1 << (info - 24)
	}
	if len(enc) <= head || int(enc[head]) >= len(tagKinds) {
		return KindInvalid
	}
	return tagKinds[enc[head]]
}

// Absent reports whether enc is the absent value or an empty slice.
func Absent(enc []byte) bool { return len(enc) == 0 || enc[0] == 0x80 }

// Same reports whether two values have the same encoding, or are both absent.
func Same(a, b []byte) bool { return bytes.Equal(a, b) || Absent(a) && Absent(b) }

// HashSize is the length in bytes of the hash that Seen returns.
const HashSize = 16

// Seen returns the hash by which a precondition names an encoded value or row: the first 16
// bytes of its SHA-256.
func Seen(enc []byte) [HashSize]byte {
	sum := sha256.Sum256(enc)
	return [HashSize]byte(sum[:HashSize])
}

// limits holds the limits on a value, which depend on where the value occurs.
type limits struct {
	bits   int
	absent bool
	depth  int // number of enclosing lists and records
	bytes  int // maximum encoded size
}

var (
	storedLimits  = limits{bits: StoredBits, bytes: MaxBytes}
	elementLimits = limits{bits: OperandBits, depth: 1, bytes: MaxBytes}
	operandLimits = limits{bits: OperandBits, absent: true, bytes: MaxBytes}
	inputLimits   = limits{bits: OperandBits, absent: true, bytes: maxInputBytes} // input may be too long for a row
)

// ReadStored reads and validates a field's value as the state stores it, and returns its encoding as a slice
// of the input. Errors are recorded in r.
func ReadStored(r *object.Reader) []byte {
	return read(r, storedLimits)
}

// ReadOperand reads a value in the form that it has inside an operation: the value may be absent, and its
// numbers are below 2^OperandBits.
func ReadOperand(r *object.Reader) []byte {
	return read(r, operandLimits)
}

// ReadElement reads a list element that is the argument of an operation. Unlike the values that ReadOperand
// accepts, the element is never absent, and may be a non-empty record (a JSON object). Its limit on nesting
// is one level lower.
func ReadElement(r *object.Reader) []byte {
	return read(r, elementLimits)
}

// Check returns an error unless enc is the encoding of exactly one value, in the form that rows store.
func Check(enc []byte) error { return check(enc, storedLimits) }

// CheckElement checks that enc is exactly one encoded list element, valid as the argument of an operation.
func CheckElement(enc []byte) error { return check(enc, elementLimits) }

// CheckOperand checks that enc is exactly one encoded value that [ReadOperand] accepts as the argument of an
// operation.
func CheckOperand(enc []byte) error { return check(enc, operandLimits) }

// CheckGiven is like CheckOperand, but also accepts a value that is too long to be stored inside a row: see
// AppendLong.
func CheckGiven(enc []byte) error { return check(enc, inputLimits) }

func check(enc []byte, lim limits) error {
	if len(enc) > lim.bytes {
		return fmt.Errorf("value of %d bytes: %w of %d", len(enc), ErrLimit, lim.bytes)
	}
	r := object.ReaderOf(enc)
	read(&r, lim)
	if err := r.End(); err != nil {
		return fmt.Errorf("value: %w", err)
	}
	return nil
}

func read(r *object.Reader, lim limits) []byte {
	rest, from := r.Rest(), r.Pos()
	switch r.Peek() {
	case object.ItemText:
		r.TextBytes(lim.bytes)
	case object.ItemBytes:
		r.Bytes(lim.bytes)
	case object.ItemUint:
		r.Uint()
	default:
		readArray(r, lim, lim.depth)
	}
	size := r.Pos() - from
	if r.Err() == nil && size > lim.bytes {
		r.Fail("value of %d bytes is above the limit of %d", size, lim.bytes)
	}
	if r.Err() != nil {
		return nil
	}
	return rest[:size:size]
}

// readArray reads a value that is an array; depth is the number of lists and records around it.
func readArray(r *object.Reader, lim limits, depth int) {
	n := r.Array(lim.bytes)
	if n == 0 {
		if r.Err() == nil && (!lim.absent || depth > 0) {
			r.Fail("absent value has no place here")
		}
		return
	}
	tag := r.UintMax(tagFile)
	if r.Err() != nil {
		return
	}
	want := [...]int{
		tagNull: 1, tagBool: 2, tagNegative: 2, tagBig: 3, tagDecimal: 4, tagList: n, tagRecord: n, tagLong: min(max(n, 5), 7), tagFile: 3,
	}
	if n != want[tag] {
		r.Fail("value of tag %d has %d elements, want %d", tag, n, want[tag])
		return
	}
	switch tag {
	case tagBool:
		r.UintMax(1)
	case tagNegative:
		r.Uint()
	case tagBig:
		readBig(r, lim)
	case tagDecimal:
		readDecimal(r, lim)
	case tagList:
		readElements(r, n-1, lim, depth)
	case tagRecord:
		readRecord(r, n-1, lim, depth)
	case tagLong:
		if depth > 0 {
			r.Fail("long value inside a list")
			return
		}
		readLong(r, n, lim)
	case tagFile:
		if depth > 0 {
			r.Fail("file inside a list")
			return
		}
		r.FileRef()
	}
}

func readBig(r *object.Reader, lim limits) {
	sign := r.UintMax(1)
	mag := readMagnitude(r, lim)
	if r.Err() != nil {
		return
	}
	if len(mag) < 9 || sign == 1 && len(mag) == 9 && isPowerOf256(mag) {
		r.Fail("big integer has a shorter form")
	}
}

// isPowerOf256 reports whether mag is 1 followed by zero bytes.
func isPowerOf256(mag []byte) bool {
	for _, c := range mag[1:] {
		if c != 0 {
			return false
		}
	}
	return mag[0] == 1
}

func readDecimal(r *object.Reader, lim limits) {
	scale := r.UintMax(MaxScale)
	sign := r.UintMax(1)
	mag := readMagnitude(r, lim)
	if r.Err() != nil {
		return
	}
	if scale == 0 {
		r.Fail("decimal of scale 0")
	}
	if sign == 1 && len(mag) == 0 {
		r.Fail("negative zero")
	}
}

func readMagnitude(r *object.Reader, lim limits) []byte {
	mag := r.Bytes(lim.bits / 8)
	if len(mag) > 0 && mag[0] == 0 {
		r.Fail("magnitude has a leading zero")
		return nil
	}
	return mag
}

func readElements(r *object.Reader, n int, lim limits, depth int) {
	if depth == MaxDepth {
		r.Fail("value nested deeper than %d", MaxDepth)
		return
	}
	for ; n > 0 && r.Err() == nil; n-- {
		readNested(r, lim, depth+1)
	}
}

func readRecord(r *object.Reader, n int, lim limits, depth int) {
	switch {
	case n%2 != 0:
		r.Fail("record has a name without a value")
	case depth == 0 && n > 0:
		r.Fail("record as a field is not empty")
	case depth == MaxDepth:
		r.Fail("value nested deeper than %d", MaxDepth)
	}
	last := ""
	for i := 0; i < n && r.Err() == nil; i += 2 {
		name := r.TextBytes(lim.bytes)
		if i > 0 && string(name) <= last {
			r.Fail("names of a record do not ascend")
		}
		last = string(name)
		readNested(r, lim, depth+1)
	}
}

func readNested(r *object.Reader, lim limits, depth int) {
	switch r.Peek() {
	case object.ItemText:
		r.TextBytes(lim.bytes)
	case object.ItemBytes:
		r.Bytes(lim.bytes)
	case object.ItemUint:
		r.Uint()
	default:
		readArray(r, lim, depth)
	}
}
