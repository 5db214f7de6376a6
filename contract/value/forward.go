// Code generated when the package moved; DO NOT EDIT.

// Package value forwards to aergo/table/value, so that programs written for aergo 0.1 to 0.3 keep compiling.
// Its types are aliases, so both import paths can be mixed. New names appear only in aergo/table/value.
package value

import (
	"context"
	"io"
	"iter"
	"math/big"
	"time"

	"aergo/repo/object"
	"aergo/table/value"
)

type (
	ColumnGuess = value.ColumnGuess
	Field       = value.Field
	JSONError   = value.JSONError
	JSONReader  = value.JSONReader
	Kind        = value.Kind
	KindSet     = value.KindSet
	Number      = value.Number
	SetChange   = value.SetChange
	Type        = value.Type
)

const (
	HashSize       = value.HashSize
	KindAbsent     = value.KindAbsent
	KindBool       = value.KindBool
	KindBytes      = value.KindBytes
	KindDecimal    = value.KindDecimal
	KindFile       = value.KindFile
	KindInteger    = value.KindInteger
	KindInvalid    = value.KindInvalid
	KindList       = value.KindList
	KindLong       = value.KindLong
	KindNull       = value.KindNull
	KindRecord     = value.KindRecord
	KindText       = value.KindText
	MaxBytes       = value.MaxBytes
	MaxDepth       = value.MaxDepth
	MaxLongBytes   = value.MaxLongBytes
	MaxNameBytes   = value.MaxNameBytes
	MaxScale       = value.MaxScale
	OperandBits    = value.OperandBits
	StoredBits     = value.StoredBits
	TypeAny        = value.TypeAny
	TypeBool       = value.TypeBool
	TypeBytes      = value.TypeBytes
	TypeDate       = value.TypeDate
	TypeDecimal    = value.TypeDecimal
	TypeFile       = value.TypeFile
	TypeInteger    = value.TypeInteger
	TypeList       = value.TypeList
	TypeText       = value.TypeText
	TypeTime       = value.TypeTime
	TypeTimestamp  = value.TypeTimestamp
	TypeTimestampZ = value.TypeTimestampZ
)

var (
	ErrLimit  = value.ErrLimit
	ErrRange  = value.ErrRange
	ErrSyntax = value.ErrSyntax
	ErrType   = value.ErrType
)

func Absent(enc []byte) bool { return value.Absent(enc) }

func Add(a, b []byte) ([]byte, error) { return value.Add(a, b) }

func AppendAbsent(dst []byte) []byte { return value.AppendAbsent(dst) }

func AppendAnew(ctx context.Context, dst []byte, from object.Getter, enc []byte, put object.PutBlob) ([]byte, error) {
	return value.AppendAnew(ctx, dst, from, enc, put)
}

func AppendBigInt(dst []byte, n *big.Int) ([]byte, error) { return value.AppendBigInt(dst, n) }

func AppendBool(dst []byte, v bool) []byte { return value.AppendBool(dst, v) }

func AppendBytes(dst, b []byte) []byte { return value.AppendBytes(dst, b) }

func AppendChangedSet(dst, list []byte, changes []SetChange) ([]byte, error) {
	return value.AppendChangedSet(dst, list, changes)
}

func AppendDate(dst []byte, t Type, at time.Time) []byte { return value.AppendDate(dst, t, at) }

func AppendDecimal(dst []byte, coefficient *big.Int, scale int) ([]byte, error) {
	return value.AppendDecimal(dst, coefficient, scale)
}

func AppendEmptyRecord(dst []byte) []byte { return value.AppendEmptyRecord(dst) }

func AppendFile(dst []byte, ref object.FileRef) []byte { return value.AppendFile(dst, ref) }

func AppendInt(dst []byte, n int64) []byte { return value.AppendInt(dst, n) }

func AppendJSON(dst, enc []byte) []byte { return value.AppendJSON(dst, enc) }

func AppendJSONObject(dst []byte, fields []Field) []byte { return value.AppendJSONObject(dst, fields) }

func AppendList(dst []byte, elements ...[]byte) []byte { return value.AppendList(dst, elements...) }

func AppendLong(dst, enc []byte, put object.PutBlob) ([]byte, error) {
	return value.AppendLong(dst, enc, put)
}

func AppendNegated(dst, enc []byte) ([]byte, error) { return value.AppendNegated(dst, enc) }

func AppendNull(dst []byte) []byte { return value.AppendNull(dst) }

func AppendPlain(dst, enc []byte) []byte { return value.AppendPlain(dst, enc) }

func AppendRecord(dst []byte, members []Field) []byte { return value.AppendRecord(dst, members) }

func AppendSum(dst, a, b []byte) ([]byte, error) { return value.AppendSum(dst, a, b) }

func AppendText(dst []byte, s string) []byte { return value.AppendText(dst, s) }

func AppendUint(dst []byte, n uint64) []byte { return value.AppendUint(dst, n) }

func AsBool(enc []byte) (v, ok bool) { return value.AsBool(enc) }

func AsBytes(enc []byte) ([]byte, bool) { return value.AsBytes(enc) }

func AsFile(enc []byte) (object.FileRef, bool) { return value.AsFile(enc) }

func AsLong(enc []byte) (Kind, object.BlobRef, bool) { return value.AsLong(enc) }

func AsNumber(enc []byte) (Number, bool) { return value.AsNumber(enc) }

func AsSmall(enc []byte) (coefficient int64, scale int, ok bool) { return value.AsSmall(enc) }

func AsText(enc []byte) ([]byte, bool) { return value.AsText(enc) }

func AsUint(enc []byte) (uint64, bool) { return value.AsUint(enc) }

func CanonicalDate(dst []byte, t Type, text []byte) ([]byte, bool) {
	return value.CanonicalDate(dst, t, text)
}

func Check(enc []byte) error { return value.Check(enc) }

func CheckElement(enc []byte) error { return value.CheckElement(enc) }

func CheckGiven(enc []byte) error { return value.CheckGiven(enc) }

func CheckName(name string) error { return value.CheckName(name) }

func CheckOperand(enc []byte) error { return value.CheckOperand(enc) }

func Contains(list, element []byte) bool { return value.Contains(list, element) }

func Copy(ctx context.Context, to io.Writer, from object.Getter, enc []byte) error {
	return value.Copy(ctx, to, from, enc)
}

func Elements(enc []byte) iter.Seq[[]byte] { return value.Elements(enc) }

func Equal(a, b []byte) bool { return value.Equal(a, b) }

func HasChanges(enc []byte) bool { return value.HasChanges(enc) }

func Holds(list, element []byte) (has, known bool) { return value.Holds(list, element) }

func Infer(cells ...[]byte) Type { return value.Infer(cells...) }

func IsAnew(enc, before []byte) bool { return value.IsAnew(enc, before) }

func IsBool(cell []byte) bool { return value.IsBool(cell) }

func IsDecimal(cell []byte) bool { return value.IsDecimal(cell) }

func IsInteger(cell []byte) bool { return value.IsInteger(cell) }

func IsLong(enc []byte) bool { return value.IsLong(enc) }

func IsNumber(enc []byte) bool { return value.IsNumber(enc) }

func JoinPath(members ...string) string { return value.JoinPath(members...) }

func KindOf(enc []byte) Kind { return value.KindOf(enc) }

func MayHoldFile(values []byte) bool { return value.MayHoldFile(values) }

func MayHoldLong(row []byte) bool { return value.MayHoldLong(row) }

func Members(enc []byte) iter.Seq2[[]byte, []byte] { return value.Members(enc) }

func MergeLists(base, ours, theirs []byte) (merged []byte, ok bool) {
	return value.MergeLists(base, ours, theirs)
}

func NatureOf(enc []byte) Kind { return value.NatureOf(enc) }

func NewColumnGuess(null string, hasNull bool) ColumnGuess {
	return value.NewColumnGuess(null, hasNull)
}

func ParseArgument(typeName, word string) ([]byte, error) { return value.ParseArgument(typeName, word) }

func ParseDate(text []byte) (at time.Time, t Type, ok bool) { return value.ParseDate(text) }

func ParseJSON(raw []byte) ([]byte, error) { return value.ParseJSON(raw) }

func ParseJSONObject(raw []byte) ([]Field, error) { return value.ParseJSONObject(raw) }

func ParsePlain(dst []byte, t Type, cell []byte) ([]byte, error) {
	return value.ParsePlain(dst, t, cell)
}

func ParseType(name string) (Type, error) { return value.ParseType(name) }

func ReadElement(r *object.Reader) []byte { return value.ReadElement(r) }

func ReadOperand(r *object.Reader) []byte { return value.ReadOperand(r) }

func ReadStored(r *object.Reader) []byte { return value.ReadStored(r) }

func Same(a, b []byte) bool { return value.Same(a, b) }

func Seen(enc []byte) [HashSize]byte { return value.Seen(enc) }

func SplitPath(name string) []string { return value.SplitPath(name) }

func TypeOf(enc []byte) Type { return value.TypeOf(enc) }

func Whole(ctx context.Context, from object.Getter, enc []byte) ([]byte, error) {
	return value.Whole(ctx, from, enc)
}
