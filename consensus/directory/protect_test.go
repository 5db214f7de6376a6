package directory

import (
	"strconv"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/table"
)

func TestProtectionsHaveABound(t *testing.T) {
	d, read := sampleDirectory(), newView()
	for n := 1; n <= maxProtections+1; n++ {
		name := "b" + strconv.Itoa(n)
		specs, err := d.Specs(Change{Protect: &Protection{Branch: name, ID: object.Sum([]byte(name)), Head: object.Hash{1}, Approvals: 1}})
		must.Do(t, err)
		spec := specs[0][0]
		data, err := table.AppendRow(nil, sorted(spec.Fields))
		must.Do(t, err)

		if err := read.readRow(spec.Table, spec.Key, row{data}); (err == nil) != (n <= maxProtections) {
			t.Fatalf("rule %d: error is %v", n, err)
		}
	}
}
