package transfer

import (
	"slices"

	"aergo/repo/object"
	"aergo/repo/ref"
)

// coder adds the fields of this protocol to an [object.Coder].
type coder struct{ *object.Coder }

// check rejects a received message unless ok is true.
func (c *coder) check(ok bool, format string, args ...any) {
	if !ok {
		c.Fail(format, args...)
	}
}

// begin codes the start of a message, which is an array of size elements. The first is the message's number.
func (c *coder) begin(number uint64, size int) {
	c.Array(size)
	found := number
	c.Uint(&found)
	if found != number {
		c.Fail("message number %d", found)
	}
}

// optional codes the head of an array that holds one element or none, and reports whether one follows.
func (c *coder) optional(isPresent bool) bool {
	if isPresent {
		return c.Length(1, 1) == 1
	}
	return c.Length(0, 1) == 1
}

// sentence codes a text for people, which is clipped if it is too long.
func (c *coder) sentence(v *string) {
	if !c.IsDecoding() {
		v = new(clip(*v))
	}
	c.Text(v, maxTextBytes)
}

// name codes a name, and refuses one that is not safe.
func (c *coder) name(v *ref.Name) {
	c.optionalName(v)
	c.check(*v != "", "a name is empty")
}

func (c *coder) optionalName(v *ref.Name) {
	c.Text(v, ref.NameMaxBytes)
	if c.IsDecoding() && *v != "" {
		err := v.Check()
		c.check(err == nil, "%v", err)
	}
}

// copiedBytes codes a byte string. A decoder makes a copy, since the next message reuses its input.
func (c *coder) copiedBytes(v *[]byte, maxBytes int) {
	c.Field(v, object.AppendBytes, func(r *object.Reader) []byte { return slices.Clone(r.Bytes(maxBytes)) })
}

// hashes codes up to limit hashes, concatenated into one byte string.
func (c *coder) hashes(v *[]object.Hash, limit int) {
	joined := make([]byte, 0, len(*v)*object.HashSize)
	for _, h := range *v {
		joined = append(joined, h[:]...)
	}
	c.Bytes(&joined, limit*object.HashSize)
	c.check(len(joined)%object.HashSize == 0, "%d bytes of hashes", len(joined))
	for ; c.IsDecoding() && len(joined) >= object.HashSize; joined = joined[object.HashSize:] {
		*v = append(*v, object.Hash(joined))
	}
}
