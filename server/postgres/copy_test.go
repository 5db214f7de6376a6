// The race detector changes the number of allocations.

//go:build !race

package postgres

import (
	"bytes"
	"fmt"
	"testing"

	"aergo/internal/test/must"
)

// A restore copies into a table whose definition is uncommitted. A batch must not read the earlier batches,
// no row needs a trial run, and the commit must not write the rows a second time.
func TestCopyIntoANewTableHandlesEachRowOnce(t *testing.T) {
	const rows, maxAllocations = 16_000, 60 // a row takes 57
	var data []byte
	for i := range rows {
		data = fmt.Appendf(data, "%d,1,2,3,4,5,6,7,8,crate %d\n", i, i)
	}

	allocations := testing.AllocsPerRun(1, func() {
		c := newWorld(t).connect("shop")
		c.run("CREATE TABLE t (id int PRIMARY KEY, a int, b int, c int, d int, e int, f int, g int, h int, i text)")
		tag, err := c.PgConn().CopyFrom(t.Context(), bytes.NewReader(data), "COPY t FROM STDIN CSV")
		must.Do(t, err)
		if tag.RowsAffected() != rows {
			t.Errorf("the answer is %s", tag)
		}
	})
	if allocations > rows*maxAllocations {
		t.Errorf("a row takes %.0f allocations, want at most %d", allocations/rows, maxAllocations)
	}
}
