package erasure

import (
	"bytes"
	"reflect"
	"testing"

	"aergo/repo/object"
)

// joined returns the encoding of a record, by concatenating the data of its extensions.
func joined(r *Record) []byte {
	var data []byte
	for _, e := range r.Extensions() {
		data = append(data, e.Data...)
	}
	return data
}

// FuzzRecord checks that each record has only one encoding, since signatures cover bytes, and that it decodes
// the same way wherever its bytes are split into extensions.
func FuzzRecord(f *testing.F) {
	a, b := object.Hash{1}, object.Hash{2}
	for _, r := range []Record{
		{},
		{Values: []Value{{Table: "people", Key: "ada", Field: "mail", Hash: a}, {Hash: b, Empty: true}}},
		{States: []Replacement{{a, b}, {b, a}}, Chunks: []Replacement{{a, b}}, Blocks: []object.Hash{a, b}},
	} {
		f.Add(joined(&r), uint(3))
	}
	f.Fuzz(func(t *testing.T, data []byte, cut uint) {
		cut %= uint(len(data) + 1)
		whole, err := Of(&object.Tag{Name: Prefix + "1", Extensions: []object.Extension{{ID: 1, Data: data}}})
		pieces, _ := Of(&object.Tag{Name: Prefix + "1", Extensions: []object.Extension{{ID: 1, Data: data[:cut]}, {ID: 2, Data: data[cut:]}}})
		if !reflect.DeepEqual(whole, pieces) {
			t.Fatalf("whole it is %+v, cut at %d it is %+v", whole, cut, pieces)
		}
		if err != nil {
			return
		}
		if again := joined(whole); !bytes.Equal(again, data) {
			t.Fatalf("%x is written as %x", data, again)
		}
	})
}
