package transfer

import (
	"slices"

	"aergo/repo/object"
	"aergo/repo/ref"
)

// coder encodes or decodes a message, so that one description of the message's fields serves both directions.
// Each method takes a pointer to a field. An encoder appends that field and never changes it, since several
// streams may send one message. A decoder sets it, and only a decoder applies limits and checks.
type coder struct {
	out []byte
	in  *object.Reader // nil in an encoder
}

func (c *coder) isDecoding() bool { return c.in != nil }

// check rejects a received message unless ok is true.
func (c *coder) check(ok bool, format string, args ...any) {
	if c.isDecoding() && !ok {
		c.in.Fail(format, args...)
	}
}

// item codes a field by its own pair of functions.
func (c *coder) item[T any](v *T, write func([]byte, T) []byte, read func(*object.Reader) T) {
	if c.isDecoding() {
		*v = read(c.in)
	} else {
		c.out = write(c.out, *v)
	}
}

// begin codes the start of a message, which is an array of size elements. The first is the message's number.
func (c *coder) begin(number uint64, size int) {
	c.array(size)
	c.uint(&number)
}

// array codes the head of an array that always has n elements.
func (c *coder) array(n int) {
	got := c.length(n, n)
	c.check(got == n, "array of %d elements, want %d", got, n)
}

// length codes the head of an array of n elements. It returns n, or the received number.
func (c *coder) length(n, limit int) int {
	c.item(&n, object.AppendArray, func(r *object.Reader) int { return r.Array(limit) })
	return n
}

// optional codes the head of an array that holds one element or none, and reports whether one follows.
func (c *coder) optional(isPresent bool) bool {
	if isPresent {
		return c.length(1, 1) == 1
	}
	return c.length(0, 1) == 1
}

// list codes an array of up to limit elements. A received list grows only as its elements prove valid.
func (c *coder) list[T any](v *[]T, limit int, element func(*T)) {
	for i := range c.length(len(*v), limit) {
		if c.isDecoding() {
			if c.in.Err() != nil {
				return
			}
			*v = append(*v, *new(T))
		}
		element(&(*v)[i])
	}
}

func (c *coder) uint(v *uint64) { c.item(v, object.AppendUint, (*object.Reader).Uint) }

func (c *coder) uintMax[T ~uint8 | ~int | ~uint64](v *T, limit T) {
	if c.isDecoding() {
		*v = T(c.in.UintMax(uint64(limit)))
	} else {
		c.out = object.AppendUint(c.out, uint64(*v))
	}
}

func (c *coder) bool(v *bool) {
	c.item(v, object.AppendBool, func(r *object.Reader) bool { return r.UintMax(1) == 1 })
}

func (c *coder) text[T ~string](v *T, maxBytes int) {
	if c.isDecoding() {
		*v = T(c.in.Text(maxBytes))
	} else {
		c.out = object.AppendText(c.out, string(*v))
	}
}

// sentence codes a text for people, which is clipped if it is too long.
func (c *coder) sentence(v *string) {
	if !c.isDecoding() {
		v = new(clip(*v))
	}
	c.text(v, maxTextBytes)
}

// name codes a name, and refuses one that is not safe.
func (c *coder) name(v *ref.Name) {
	c.optionalName(v)
	c.check(*v != "", "a name is empty")
}

func (c *coder) optionalName(v *ref.Name) {
	c.text(v, ref.NameMaxBytes)
	if c.isDecoding() && *v != "" {
		err := v.Check()
		c.check(err == nil, "%v", err)
	}
}

// bytes codes a byte string. A decoder makes a copy, since the next message reuses its input.
func (c *coder) bytes(v *[]byte, maxBytes int) {
	c.item(v, object.AppendBytes, func(r *object.Reader) []byte { return slices.Clone(r.Bytes(maxBytes)) })
}

// fixed codes a byte string of exactly len(v) bytes.
func (c *coder) fixed(v []byte) {
	if c.isDecoding() {
		n := copy(v, c.in.Bytes(len(v)))
		c.check(n == len(v), "%d bytes, want %d", n, len(v))
	} else {
		c.out = object.AppendBytes(c.out, v)
	}
}

func (c *coder) hash(v *object.Hash) { c.fixed(v[:]) }

// hashes codes up to limit hashes, concatenated into one byte string.
func (c *coder) hashes(v *[]object.Hash, limit int) {
	if !c.isDecoding() {
		c.out = object.AppendBytesHead(c.out, uint64(len(*v)*object.HashSize))
		for _, h := range *v {
			c.out = append(c.out, h[:]...)
		}
		return
	}
	joined := c.in.Bytes(limit * object.HashSize)
	c.check(len(joined)%object.HashSize == 0, "%d bytes of hashes", len(joined))
	for ; len(joined) >= object.HashSize; joined = joined[object.HashSize:] {
		*v = append(*v, object.Hash(joined))
	}
}
