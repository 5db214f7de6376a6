package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
)

// The prefix bytes of RLP items. A single byte below rlpString encodes itself. An item of up to maxShort
// bytes begins with the prefix plus its length. A longer item begins with the prefix plus maxShort plus the
// number of bytes needed to write its length, and the length follows.
const (
	rlpString = 0x80
	rlpList   = 0xc0
	maxShort  = 55
)

// ErrMalformed is returned for bytes that are not the canonical encoding of a transaction.
var ErrMalformed = errors.New("malformed transaction")

// codec either decodes or encodes the items of a list, so that one function can define the list's fields for
// both directions.
type codec struct {
	data    []byte // the remaining input, or the output so far
	reading bool
	failed  bool
}

// item reads or writes one RLP item. If c is reading, it returns the content of the next item. Otherwise it
// writes an item with the given content.
func (c *codec) item(kind byte, content []byte) []byte {
	if c.reading {
		return c.next(kind)
	}

	switch n := len(content); {
	case kind == rlpString && n == 1 && content[0] < rlpString:
	case n <= maxShort:
		c.data = append(c.data, kind+byte(n))
	default:
		length := bytes.TrimLeft(binary.BigEndian.AppendUint64(nil, uint64(n)), "\x00")
		c.data = append(append(c.data, kind+maxShort+byte(len(length))), length...)
	}
	c.data = append(c.data, content...)
	return content
}

func (c *codec) next(kind byte) []byte {
	if len(c.data) == 0 || (c.data[0] >= rlpList) != (kind == rlpList) {
		return c.fail()
	}

	start, n := 1, uint64(c.data[0]-kind)
	switch {
	case c.data[0] < rlpString:
		start, n = 0, 1
	case n > maxShort:
		start, n = 1+int(n-maxShort), 0
		for _, b := range c.data[1:min(start, len(c.data))] {
			n = n<<8 | uint64(b)
		}
	}
	if start > len(c.data) || n > uint64(len(c.data)-start) {
		return c.fail()
	}

	content := c.data[start : start+int(n)]
	c.data = c.data[start+int(n):]
	return content
}

func (c *codec) fail() []byte {
	c.data, c.failed = nil, true
	return nil
}

// list decodes or encodes a list. fn must decode or encode the list's items with the codec that it receives.
func (c *codec) list(fn func(inner *codec)) {
	inner := &codec{reading: c.reading}
	if !c.reading {
		fn(inner)
		c.item(rlpList, inner.data)
		return
	}

	inner.data = c.next(rlpList)
	fn(inner)
	if inner.failed || len(inner.data) > 0 {
		c.fail()
	}
}

// codeList reads or writes a list of any length.
func codeList[T any](c *codec, all *[]T, fn func(*codec, *T)) {
	c.list(func(c *codec) {
		for i := 0; c.reading && len(c.data) > 0 || !c.reading && i < len(*all); i++ {
			if c.reading {
				*all = append(*all, *new(T))
			}
			fn(c, &(*all)[i])
		}
	})
}

func (c *codec) bytes(b *Bytes) { *b = c.item(rlpString, *b) }

func (c *codec) fixed(b []byte) {
	content := c.item(rlpString, b)
	if len(content) != len(b) {
		c.fail()
	}
	copy(b, content)
}

// number decodes into b, or encodes from b, a big-endian number.
func (c *codec) number(b []byte) {
	content := c.item(rlpString, bytes.TrimLeft(b, "\x00"))
	if len(content) > len(b) {
		c.fail()
		return
	}
	copy(b[len(b)-len(content):], content)
}

func (c *codec) uint(n *Uint) {
	b := binary.BigEndian.AppendUint64(nil, uint64(*n))
	c.number(b)
	*n = Uint(binary.BigEndian.Uint64(b))
}
