package datamerge

import (
	"fmt"
	"testing"

	"aergo/format/linemerge"
	"aergo/internal/test/must"
)

func BenchmarkMergeOfNeighbours(b *testing.B) {
	for _, f := range [][3]string{{"f.csv", "id,name,n\n", "%d,name %[1]d,%d\n"}, {"f.jsonl", "",
		`{"id":%d,"name":"name %[1]d","n":%d}` + "\n"}} {
		version := func(edited int) []byte {
			text := []byte(f[1])
			for i := range 200_000 {
				text = fmt.Appendf(text, f[2], i, oneIf(i == edited))
			}
			return text
		}
		v := linemerge.Versions{Base: version(-1), Ours: version(7000), Theirs: version(7001)}
		b.Run(f[0], func(b *testing.B) {
			for b.Loop() {
				_, err := Merge(f[0], v, Options{})
				must.Do(b, err)
			}
		})
	}
}
