package meter

import (
	"fmt"
	"unicode/utf8"
)

// Error says why a module is not accepted.
type Error struct {
	Offset int // byte offset in the module
	Words  string
	// IsUnsupported is set if the module may be valid WebAssembly, but uses an unsupported feature or exceeds
	// a limit.
	IsUnsupported bool
}

func (e *Error) Error() string { return fmt.Sprintf("byte %d: %s", e.Offset, e.Words) }

// reader reads a module. After its first error it reads zeros.
type reader struct {
	data    []byte
	at, end int // end is the end of the section or function being read
	entries int // total number of list entries read so far
	err     *Error
}

func (r *reader) invalid(format string, args ...any) {
	if r.err == nil {
		r.err = &Error{Offset: r.at, Words: fmt.Sprintf(format, args...)}
	}
}

func (r *reader) unsupported(format string, args ...any) {
	if r.err == nil {
		r.err = &Error{Offset: r.at, Words: fmt.Sprintf(format, args...), IsUnsupported: true}
	}
}

// checkLimit records an error if n exceeds limit.
func (r *reader) checkLimit(n uint64, limit int, what string) {
	if n > uint64(limit) {
		r.unsupported("%d %s, and the limit is %d", n, what, limit)
	}
}

func (r *reader) byte() byte {
	if r.at >= r.end {
		r.invalid("the module, a section or a function ends too early")
	}
	if r.err != nil {
		return 0
	}
	r.at++
	return r.data[r.at-1]
}

// bytes returns the next n bytes without copying them.
func (r *reader) bytes(n uint32) []byte {
	if uint64(n) > uint64(r.end-r.at) {
		r.invalid("the module, a section or a function ends too early")
	}
	if r.err != nil {
		return nil
	}
	r.at += int(n)
	return r.data[r.at-int(n) : r.at]
}

// sized reads a size, then calls read, which must consume exactly that many bytes.
func (r *reader) sized(read func()) {
	size, outer := len(r.bytes(r.u32())), r.end
	r.at, r.end = r.at-size, r.at
	read()
	if r.at != r.end {
		r.invalid("a section or a function is longer than its content")
	}
	r.end = outer
}

func (r *reader) u32() (n uint32) {
	for shift := 0; ; shift += 7 {
		b := r.byte()
		if shift == 28 && b > 0x0f {
			r.invalid("a number has more than 32 bits")
			return 0
		}
		n |= uint32(b&0x7f) << shift
		if b < 0x80 {
			return n
		}
	}
}

// signed reads a signed LEB128 number of at most the given number of bits.
func (r *reader) signed(bits int) (n int64) {
	for shift := 0; ; shift += 7 {
		b := r.byte()
		last := int64(int8(b<<1) >> 1)
		if left := bits - shift; left <= 7 && (b >= 0x80 || last>>(left-1) != last>>6) {
			r.invalid("a number has more than %d bits", bits)
			return 0
		}
		if b < 0x80 {
			return n | last<<shift
		}
		n |= int64(b&0x7f) << shift
	}
}

// each reads a count and calls read that many times. It stops at the first error.
func (r *reader) each(limit int, what string, read func()) {
	n := r.u32()
	r.checkLimit(uint64(n), limit, what)
	for ; n > 0 && r.err == nil; n-- {
		r.entries++
		r.checkLimit(uint64(r.entries), MaxEntries, "entries of all lists")
		read()
	}
}

// index reads an index that must be less than count. It returns false if the reader has an error.
func (r *reader) index(count int, what string) (int, bool) {
	i := r.u32()
	if uint64(i) >= uint64(count) {
		r.invalid("there is no %s %d", what, i)
	}
	if r.err != nil {
		return 0, false
	}
	return int(i), true
}

func (r *reader) name() string {
	b := r.bytes(r.u32())
	if !utf8.Valid(b) {
		r.invalid("a name is not UTF-8")
	}
	return string(b)
}

func (r *reader) valueType() Type {
	t := Type(r.byte())
	switch t {
	case I32, I64, F32, F64:
	case vector, funcRef, externRef:
		r.unsupported("vector and reference types are not supported")
	default:
		r.invalid("there is no type %#02x", byte(t))
	}
	return t
}

// literal reads the immediate of a const instruction of type t, and appends it to dst in its shortest form.
func (r *reader) literal(dst []byte, t Type) []byte {
	switch t {
	case I32:
		return appendSigned(dst, r.signed(32))
	case I64:
		return appendSigned(dst, r.signed(64))
	case F32:
		return append(dst, r.bytes(4)...)
	}
	return append(dst, r.bytes(8)...)
}
