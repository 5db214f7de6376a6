package codec

import (
	"errors"
	"reflect"
	"testing"
)

type sample struct {
	number int
	small  uint8
	isSet  bool
	text   string
	array  [2]byte
	values [][]byte
	next   *sample
}

func (s *sample) layout(c *Codec) {
	Int(c, &s.number)
	Int(c, &s.small)
	c.Bool(&s.isSet)
	c.String(&s.text)
	c.Array(s.array[:])
	Slice(c, &s.values, c.Bytes)
	Pointer(c, &s.next, func(next *sample) { next.layout(c) })
}

func TestDecodeRestoresEncodedValueAndRejectsTruncation(t *testing.T) {
	want := sample{-1, 200, true, "\xff", [2]byte{1, 2}, [][]byte{nil, {}, {7}}, &sample{}}
	data := Encode(want.layout)
	var got sample
	if err := Decode(data, got.layout); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}

	for n := range data {
		if err := Decode(data[:n], new(sample).layout); !errors.Is(err, ErrMalformed) {
			t.Errorf("the first %d bytes: %v", n, err)
		}
	}
}

func TestMalformedMessagesAreRefused(t *testing.T) {
	for name, data := range map[string]string{
		"a byte too many":      "\x00\x00\x00\x01\x03ab\x00\x00" + "\x00",
		"a number above uint8": "\x00\x80\x02\x00\x01\x03ab\x00\x00",
		"a short array":        "\x00\x00\x00\x01\x02a\x00\x00",
		"a huge slice":         "\x00\x00\x00\x01\x03ab\xff\xff\xff\xff\xff\xff\xff\x7f\x00",
	} {
		if err := Decode([]byte(data), new(sample).layout); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
