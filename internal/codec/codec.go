// Package codec encodes the messages between processes of the same version. One function describes the layout
// of a type for both writing and reading, so the two cannot disagree. Unlike encoding/gob, it tells nil from
// empty bytes. The encoding may change at any time, so it must not be stored or signed.
package codec

import (
	"encoding/binary"
	"errors"
)

// ErrMalformed means that a message does not have the expected layout.
var ErrMalformed = errors.New("malformed message")

// Codec either encodes the values passed to it, or decodes a message into them.
type Codec struct {
	data        []byte // the output so far, or the unread input
	isReading   bool
	isMalformed bool
}

// Encode returns an encoded message. It calls layout, which writes the message's fields to a Codec.
func Encode(layout func(*Codec)) []byte {
	var c Codec
	layout(&c)
	return c.data
}

// Decode decodes all of data into the variables that layout passes to the Codec, which must hold zero values.
// Decoded byte slices alias data.
func Decode(data []byte, layout func(*Codec)) error {
	c := Codec{data: data, isReading: true}
	layout(&c)
	if c.isMalformed || len(c.data) > 0 {
		return ErrMalformed
	}
	return nil
}

// Check makes Decode fail unless ok is set.
func (c *Codec) Check(ok bool) {
	if !ok && c.isReading {
		c.data, c.isMalformed = nil, true
	}
}

// IsReading reports whether c is decoding.
func (c *Codec) IsReading() bool { return c.isReading }

// Int writes or reads an integer.
func Int[T ~uint8 | ~uint32 | ~uint64 | ~int | ~int64](c *Codec, p *T) {
	if !c.isReading {
		c.data = binary.AppendUvarint(c.data, uint64(*p))
		return
	}
	n, size := binary.Uvarint(c.data)
	c.data, *p = c.data[max(size, 0):], T(n)
	c.Check(size > 0 && uint64(*p) == n)
}

// Bool writes or reads a boolean.
func (c *Codec) Bool(p *bool) {
	var n uint8
	if *p {
		n = 1
	}
	Int(c, &n)
	if c.isReading {
		*p = n != 0
	}
}

// Bytes writes or reads a byte slice, which may be nil.
func (c *Codec) Bytes(p *[]byte) {
	var n uint64 // the length plus one, or 0 for nil
	if *p != nil {
		n = uint64(len(*p)) + 1
	}
	Int(c, &n)

	switch {
	case !c.isReading:
		c.data = append(c.data, *p...)
	case n > uint64(len(c.data))+1:
		c.Check(false)
	case n > 0:
		*p, c.data = c.data[:n-1:n-1], c.data[n-1:]
	}
}

// String writes or reads a string, which need not be UTF-8.
func (c *Codec) String(p *string) {
	b := []byte(*p)
	c.Bytes(&b)
	if c.isReading {
		*p = string(b)
	}
}

// Array writes or reads the bytes of an array, such as a hash.
func (c *Codec) Array(array []byte) {
	b := array
	c.Bytes(&b)
	if c.isReading {
		c.Check(len(b) == len(array))
		copy(array, b)
	}
}

// Slice writes or reads a slice. Each element must take at least one byte.
func Slice[T any](c *Codec, p *[]T, element func(*T)) {
	n := uint64(len(*p))
	Int(c, &n)
	if c.isReading && n > uint64(len(c.data)) {
		c.Check(false)
		return
	}
	if c.isReading && n > 0 {
		*p = make([]T, n)
	}
	for i := range *p {
		element(&(*p)[i])
	}
}

// Pointer writes or reads a pointer, which may be nil.
func Pointer[T any](c *Codec, p **T, value func(*T)) {
	isSet := *p != nil
	c.Bool(&isSet)
	if !isSet {
		return
	}
	if c.isReading {
		*p = new(T)
	}
	value(*p)
}
