package edit_test

import (
	"bytes"
	"fmt"
	"runtime"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

func TestCommitDoesNotReadLoneImportAgain(t *testing.T) {
	file := []byte("id,text\n")
	for i := range 20_000 {
		file = fmt.Appendf(file, "%d,x%0999d\n", i, i)
	}
	for _, isLone := range []bool{true, false} {
		r := repotest.New(t)
		if !isLone {
			repotest.Apply(t, r, repotest.PutLine("a", 1))
		}
		_, err := r.Import(t.Context(), bytes.NewReader(file), repo.ImportRequest{Table: "u", Format: "csv", Key: []string{"id"}})
		must.Do(t, err)

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err = r.Commit(t.Context(), repo.CommitRequest{Message: "Rows", Squashes: true})
		runtime.ReadMemStats(&after)
		must.Do(t, err)
		allocated := after.TotalAlloc - before.TotalAlloc
		t.Logf("lone %t: the commit allocates %d bytes for a file of %d", isLone, allocated, len(file))
		if hasRead := allocated > uint64(len(file))*3/4; hasRead == isLone {
			t.Errorf("lone %t: the commit has read the rows: %t", isLone, hasRead)
		}
	}
}
