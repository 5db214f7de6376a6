package bench

import (
	"fmt"
	"os"
	"path/filepath"

	"aergo/internal/test/rows"
)

// aergoImports measures init, import and commit, and returns the last repository made.
func (t *tableBench) aergoImports() string {
	var made, imported, committed []cost
	var folder string
	for range t.runs {
		if folder != "" {
			t.remove(folder)
		}
		folder = t.newFolder()
		made = append(made, t.run(t.aergo, folder, "init"))
		imported = append(imported, t.runStoring(t.aergo, folder, "import", t.csv, "--table", "t", "--key", "id"))
		committed = append(committed, t.runStoring(t.aergo, folder, t.aergo.commit...))
	}
	t.add("aergo", "init", made)
	t.add("aergo", opImport, imported)
	t.add("aergo", "commit of the import", committed)

	t.aergoExports(folder)
	shuffled := t.file("shuffled.csv", func(f *os.File) error { return rows.WriteShuffled(f, t.n) })
	other := t.newFolder()
	t.run(t.aergo, other, "init")
	t.add("aergo", "import, rows in any order", []cost{t.run(t.aergo, other, "import", shuffled, "--table", "t", "--key", "id")})
	t.remove(other)
	return folder
}

// aergoExports measures export, and checks that the output equals the imported file byte for byte.
func (t *tableBench) aergoExports(folder string) {
	out := filepath.Join(t.folder, "exported.csv")
	t.add("aergo", "export", t.repeat(t.aergo, folder, t.runs, fixedArgs("export", "t", "-o", out)))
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
		change: func(t *tableBench, _ string, changes rows.Changes) []string { return []string{"apply", t.ops(changes)} },
		merge: func(kind mergeKind) ([]string, int) {
			if kind == conflictingSides {
				return []string{"merge", "side0"}, 0
			}
			return []string{"merge", "side0", "--strict"}, 0
		},
	}
}

// measureHistories measures the log of a long chain of commits, each with one change, on a table of 1,000
// rows.
func (w *benchEnv) measureHistories(commits int) {
	t := &tableBench{benchEnv: w, n: 1_000, folder: w.newFolder()}
	t.csv = t.file("rows.csv", func(f *os.File) error { return rows.WriteCSV(f, t.n) })
	t.aergoHistory(commits)
	t.gitHistory(commits)
	t.doltHistory(commits)
	t.remove(t.folder)
}

func (t *tableBench) aergoHistory(commits int) {
	folder := t.newFolder()
	t.run(t.aergo, folder, "init")
	t.run(t.aergo, folder, "import", t.csv, "--table", "t", "--key", "id")
	var last []cost
	for i := range commits {
		ops := t.ops(rows.Changes{Rows: t.n, Count: 1, Round: i, Side: rows.Side(i % 2)})
		applied := t.run(t.aergo, folder, "apply", ops)
		committed := t.runStoring(t.aergo, folder, t.aergo.commit...)
		if i >= commits-shortRuns {
			last = append(last, applied.plus(committed))
		}
	}
	name := formatCount(commits)
	t.add("aergo", "apply and commit, after "+name+" commits", last)
	t.add("aergo", "log of "+name+" commits", t.repeat(t.aergo, folder, shortRuns, fixedArgs("log")))
	t.add("aergo", historyAfter(commits),
		t.repeat(t.aergo, folder, shortRuns, fixedArgs("sql", fmt.Sprintf("SELECT * FROM aergo_history('t', '%d')", rows.ID(3)))))
	t.add("aergo", "status after "+name+" commits", t.repeat(t.aergo, folder, shortRuns, fixedArgs("status")))
	t.report.add(t.n, "aergo", "bytes after "+name+" commits", cost{diskBytes: t.diskUsage(filepath.Join(folder, t.aergo.data))})
	t.remove(folder)
}
