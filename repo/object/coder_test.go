package object

import (
	"encoding/hex"
	"errors"
	"reflect"
	"testing"
)

// coded is a record with the kinds of field that a Coder checks itself.
type coded struct {
	code  [2]byte
	sizes []uint64
	inner *coded
}

func (v *coded) layout(c *Coder) {
	c.Versioned(4, 1)
	c.Fixed(v.code[:], "code")
	c.List(&v.sizes, 2, func(n *uint64) { c.UintMax(n, 9) })
	c.OptionalNested(&v.inner, 64, (*coded).encode, decodeCoded)
}

func (v *coded) encode() []byte { return Encode(nil, v.layout) }

func decodeCoded(data []byte) (*coded, error) { return DecodeNew(data, (*coded).layout) }

func TestOneLayoutEncodesAndDecodesARecord(t *testing.T) {
	want := &coded{code: [2]byte{0xaa, 0xbb}, sizes: []uint64{1, 9}, inner: &coded{}}
	data := want.encode()
	if got := hex.EncodeToString(data); got != "840142aabb8201094784014200008040" {
		t.Errorf("encoded as %s", got)
	}
	if got, err := decodeCoded(data); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("decoded as %+v, %v", got, err)
	}
}

func TestADecoderRefusesWhatItsLayoutDoesNotDescribe(t *testing.T) {
	for name, digits := range map[string]string{
		"too few elements":     "830142aabb8040",
		"version 0":            "840042aabb8040",
		"a short code":         "840141aa8040",
		"a list too long":      "840142aabb8301010140",
		"a number too large":   "840142aabb810a40",
		"a bad inner record":   "840142aabb804100",
		"bytes behind the end": "840142aabb804000",
	} {
		data, _ := hex.DecodeString(digits)
		if got, err := decodeCoded(data); got != nil || !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}
