package document

import (
	"bytes"
	"fmt"
	"testing"

	"aergo/format"
)

// BenchmarkCompareYAML does the work of committing one edited cell of a file of 1 MB.
func BenchmarkCompareYAML(b *testing.B) {
	var before []byte
	for i := range 12_500 {
		before = fmt.Appendf(before, "- id: %d\n  name: name %[1]d\n  city: city %d\n  price: %[2]d\n  note: some words here\n", i, i%97)
	}
	after, opt := bytes.Replace(before, []byte("name 500"), []byte("other"), 1), format.Options{Key: []string{"id"}}
	for b.Loop() {
		opt.Cache = new(format.ParseCache)
		for _, text := range [][]byte{before, after, before, after} {
			if _, err := Read(YAML, text, opt); err != nil {
				b.Fatal(err)
			}
		}
		if !HasSameLayout(YAML, before, after, opt, opt) {
			b.Fatal("the layout has changed")
		}
	}
}
