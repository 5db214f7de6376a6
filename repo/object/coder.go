package object

import "iter"

// Coder encodes or decodes a record, so that one description of the record's fields, its layout, serves both
// directions. Each method takes a pointer to a field. An encoder appends that field and never changes it,
// since several goroutines may encode one record. A decoder sets it, and only a decoder applies limits and
// checks. As with a [Reader], the first error stays, and decoded byte strings are slices of the input.
type Coder struct {
	out []byte
	in  *Reader // nil in an encoder
}

// Encode appends to b the fields that layout describes.
func Encode(b []byte, layout func(*Coder)) []byte {
	c := &Coder{out: b}
	layout(c)
	return c.out
}

// Decode decodes a record that fills data. The error wraps ErrMalformed.
func Decode[T any](data []byte, layout func(*T, *Coder)) (T, error) {
	r := NewReader(data)
	v := r.Record(layout)
	if err := r.End(); err != nil {
		return *new(T), err
	}
	return v, nil
}

// DecodeNew is like Decode, but returns a pointer, which is nil after an error.
func DecodeNew[T any](data []byte, layout func(*T, *Coder)) (*T, error) {
	v, err := Decode(data, layout)
	if err != nil {
		return nil, err
	}
	return &v, nil
}

// Coder returns a decoder that reads from r.
func (r *Reader) Coder() *Coder { return &Coder{in: r} }

// Record reads the fields that layout describes.
func (r *Reader) Record[T any](layout func(*T, *Coder)) (v T) {
	layout(&v, r.Coder())
	return v
}

// Nested reads a byte string that contains another record.
func (r *Reader) Nested[T any](maxBytes int, decode func([]byte) (T, error)) T {
	v, err := decode(r.Bytes(maxBytes))
	if err != nil {
		r.Fail("%v", err)
	}
	return v
}

// IsDecoding reports whether c is a decoder.
func (c *Coder) IsDecoding() bool { return c.in != nil }

// Fail makes a decoder reject its input. An encoder ignores it.
func (c *Coder) Fail(format string, args ...any) {
	if c.IsDecoding() {
		c.in.Fail(format, args...)
	}
}

// Field codes a field by its own pair of functions.
func (c *Coder) Field[T any](v *T, write func([]byte, T) []byte, read func(*Reader) T) {
	if c.IsDecoding() {
		*v = read(c.in)
	} else {
		c.out = write(c.out, *v)
	}
}

// Versioned codes the head of an array of n elements, and the first of them, which is the format's version.
func (c *Coder) Versioned(n int, version uint64) {
	c.Array(n)
	if c.IsDecoding() {
		c.in.Version(version)
	} else {
		c.Uint(&version)
	}
}

// Array codes the head of an array that always has n elements.
func (c *Coder) Array(n int) {
	if got := c.Length(n, n); got != n {
		c.Fail("array of %d elements, want %d", got, n)
	}
}

// Length codes the head of an array of n elements. It returns n, or the decoded number.
func (c *Coder) Length(n, limit int) int {
	c.Field(&n, AppendArray, func(r *Reader) int { return r.Array(limit) })
	return n
}

// Elements codes the head of an array of up to limit elements, and yields each element for the caller to
// code. A decoded list grows only as its elements prove valid.
func (c *Coder) Elements[T any](v *[]T, limit int) iter.Seq2[int, *T] {
	return func(yield func(int, *T) bool) {
		for i := range c.Length(len(*v), limit) {
			if c.IsDecoding() {
				*v = append(*v, *new(T))
			}
			if !yield(i, &(*v)[i]) || c.IsDecoding() && c.in.Err() != nil {
				return
			}
		}
	}
}

// List codes an array of up to limit elements.
func (c *Coder) List[T any](v *[]T, limit int, element func(*T)) {
	for _, x := range c.Elements(v, limit) {
		element(x)
	}
}

// Uint codes an unsigned integer.
func (c *Coder) Uint(v *uint64) { c.Field(v, AppendUint, (*Reader).Uint) }

// UintMax codes an unsigned integer of at most limit.
func (c *Coder) UintMax[T ~uint8 | ~int | ~uint64](v *T, limit T) {
	c.Field(v, func(b []byte, n T) []byte { return AppendUint(b, uint64(n)) }, func(r *Reader) T { return T(r.UintMax(uint64(limit))) })
}

// Bool codes 1 for true, and 0 for false.
func (c *Coder) Bool(v *bool) { c.Field(v, AppendBool, (*Reader).bool) }

// Text codes a text string.
func (c *Coder) Text[T ~string](v *T, maxBytes int) {
	c.Field(v, func(b []byte, s T) []byte { return AppendText(b, string(s)) }, func(r *Reader) T { return T(r.Text(maxBytes)) })
}

// Bytes codes a byte string.
func (c *Coder) Bytes(v *[]byte, maxBytes int) {
	c.Field(v, AppendBytes, func(r *Reader) []byte { return r.Bytes(maxBytes) })
}

// ByteStrings codes an array of up to limit byte strings.
func (c *Coder) ByteStrings(v *[][]byte, limit, maxBytes int) {
	c.List(v, limit, func(s *[]byte) { c.Bytes(s, maxBytes) })
}

// Fixed codes a byte string of exactly len(v) bytes. An error calls it name.
func (c *Coder) Fixed(v []byte, name string) {
	if !c.IsDecoding() {
		c.out = AppendBytes(c.out, v)
	} else if n := copy(v, c.in.Bytes(len(v))); n != len(v) {
		c.Fail("%s of %d bytes", name, n)
	}
}

// Hash codes a hash.
func (c *Coder) Hash(v *Hash) { c.Fixed(v[:], "hash") }

// OptionalHash codes a hash, or an empty byte string for zero.
func (c *Coder) OptionalHash(v *Hash) { c.Field(v, AppendOptionalHash, (*Reader).OptionalHash) }

// Key codes a public key. It does not check that the key is a point of the curve.
func (c *Coder) Key[T ~[PublicSize]byte](v *T) { c.Fixed((*v)[:], "key") }

// Signature codes a signature without verifying it.
func (c *Coder) Signature[T ~[SealSize]byte](v *T) { c.Fixed((*v)[:], "signature") }

// Nested codes a byte string that contains another record.
func (c *Coder) Nested[T any](v *T, maxBytes int, encode func(T) []byte, decode func([]byte) (T, error)) {
	c.Field(v, func(b []byte, v T) []byte { return AppendBytes(b, encode(v)) }, func(r *Reader) T { return r.Nested(maxBytes, decode) })
}

// OptionalNested is like Nested, with an empty byte string for nil.
func (c *Coder) OptionalNested[T any](v **T, maxBytes int, encode func(*T) []byte, decode func([]byte) (*T, error)) {
	var data []byte
	if *v != nil {
		data = encode(*v)
	}
	c.Bytes(&data, maxBytes)
	if c.IsDecoding() && len(data) > 0 {
		var err error
		if *v, err = decode(data); err != nil {
			c.Fail("%v", err)
		}
	}
}
