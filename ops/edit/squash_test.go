package edit_test

import (
	"bytes"
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/repo"
)

func TestOnlyLoneImportSkipsSquash(t *testing.T) {
	r := repotest.New(t)
	importAndCheck := func(n int, want bool) {
		t.Helper()
		file := []byte("id,n\n")
		for i := range 10_001 {
			file = fmt.Appendf(file, "%d,%d\n", i, n)
		}
		_, err := r.Import(t.Context(), bytes.NewReader(file), repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"id"}})
		must.Do(t, err)
		pool, err := r.Inside().PendingJournal("master").Load()
		must.Do(t, err)
		var on edit.Current
		on.Pool, on.Pending = pool, pool.Pending
		if got := edit.IsOneImport(t.Context(), r.Inside(), on); got != want {
			t.Errorf("import %d: got %t", n, got)
		}
	}
	importAndCheck(1, true)
	repotest.Commit(t, r, "First")
	_, err := r.CreateBranch(t.Context(), "other", "master")
	must.Do(t, err)
	importAndCheck(2, true)
	importAndCheck(3, false)
}
