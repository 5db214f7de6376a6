package worktree_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/worktree"
)

// countAllocationsOfConflicts returns the allocations of a merge in which all rows of a table conflict.
func countAllocationsOfConflicts(t *testing.T, isOfFile bool) uint64 {
	const rows = 3000
	ctx, folder := t.Context(), t.TempDir()
	own := filepath.Join(folder, ".aergo")
	must.Do(t, os.Mkdir(own, 0o755))
	r := repotest.Init(t, osfs.New(own, osfs.WithBoundOS()), repotest.Options(t))
	setAll := func(fields func(row int) string) {
		var lines []string
		for i := range rows {
			lines = append(lines, fmt.Sprintf(`{"op":"put","table":"t","key":"k%d","fields":{%s}}`, i, fields(i)))
		}
		repotest.Apply(t, r, lines...)
	}
	if isOfFile {
		tree, err := worktree.Open(r, own, "test")
		must.Do(t, err)
		defer tree.Close()
		must.Do(t, os.WriteFile(filepath.Join(folder, "t.csv"), []byte("id,n,name,city\nk0,0,a,b\n"), 0o644))
		_, err = tree.Stage(ctx, []string{"t.csv"}, worktree.Request{Key: []string{"id"}})
		must.Do(t, err)
	}
	setAll(func(row int) string { return fmt.Sprintf(`"n":1,"name":"name %d","city":"city %[1]d"`, row) })
	start := repotest.Commit(t, r, "start").Block
	for i, name := range []ref.Name{"theirs", "ours"} {
		_, err := r.CheckoutNew(ctx, name, start.String())
		must.Do(t, err)
		setAll(func(int) string { return fmt.Sprintf(`"n":%d`, 2+i) })
		repotest.Commit(t, r, "work")
	}

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	merged, err := r.Merge(ctx, repo.MergeRequest{Source: "theirs"})
	runtime.ReadMemStats(&after)
	must.Do(t, err)
	if merged.CellCount != rows {
		t.Fatalf("%d cells are in conflict, want %d", merged.CellCount, rows)
	}
	return after.Mallocs - before.Mallocs
}

func TestConflictsInAFileCostAboutAsMuchAsInATable(t *testing.T) {
	table, file := countAllocationsOfConflicts(t, false), countAllocationsOfConflicts(t, true)
	if file > table*3/2 {
		t.Errorf("the merge takes %d allocations, and %d without a file", file, table)
	}
}
