package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"aergo/internal/test/rows"
)

// aergoImports measures import and export, and returns a repository with the table.
func (t *tableBench) aergoImports() string {
	base := t.measureImports(t.aergo, t.aergoImport)
	shuffled := t.file("shuffled.csv", func(f *os.File) error { return rows.WriteShuffled(f, t.n) })
	load := []string{"import", shuffled, "--table", "t", "--key", "id"}
	t.add("aergo", "import of shuffled rows", t.inFreshFolders(t.aergo, []string{"init"}, load))
	t.aergoExports(base)
	return base
}

func (t *tableBench) aergoImport(folder string) cost {
	return t.run(t.aergo, folder, "import", t.csv, "--table", "t", "--key", "id")
}

// aergoExports measures export, and checks that the output equals the imported file byte for byte.
func (t *tableBench) aergoExports(folder string) {
	out := filepath.Join(t.folder, "exported.csv")
	t.add("aergo", "export", t.repeat(t.aergo, folder, fixedArgs("export", "t", "-o", out, "--force")))
	if got, want := t.digest(out), t.digest(t.csv); got != want {
		t.b.Fatalf("export of %d rows hashes to %x, the imported file to %x", t.n, got, want)
	}
	t.remove(out)
}

// aergoVerbs returns the command lines with which the benchmark drives aergo. Unless the two sides are meant
// to conflict, a merge fails if it excludes anything.
func aergoVerbs() verbs {
	return verbs{
		data: ".aergo", commit: []string{"commit", "-m", "A commit"}, diff: []string{"diff", "HEAD~1", "HEAD"},
		addRules: []string{"sql", "--dialect", "postgres", "ALTER TABLE t ALTER name SET NOT NULL; ALTER TABLE t ADD CHECK (amount >= 0)"},
		change:   func(t *tableBench, _ string, changes rows.Changes) []string { return []string{"apply", t.ops(changes)} },
		merge: func(kind mergeKind) ([]string, int) {
			if kind == conflictingSides {
				return []string{"merge", "side0"}, 0
			}
			return []string{"merge", "side0", "--strict"}, 0
		},
	}
}

func (t *tableBench) aergoHistory(commits int) {
	folder := t.newFolder()
	t.run(t.aergo, folder, "init")
	t.run(t.aergo, folder, "import", t.csv, "--table", "t", "--key", "id")
	var script strings.Builder
	for i := range commits {
		fmt.Fprintf(&script, "UPDATE t SET amount = %d WHERE id = %d; SELECT aergo_commit('A commit');", 1_000_000+i, rows.ID(10+i%2))
		if i%100 == 99 || i == commits-1 { // an argument's length is limited
			t.run(t.aergo, folder, "sql", script.String())
			script.Reset()
		}
	}
	t.add("aergo", logName(commits), t.repeat(t.aergo, folder, fixedArgs("log")))
}
