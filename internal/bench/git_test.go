package bench

import (
	"os"
	"path/filepath"

	"aergo/internal/test/rows"
)

const gitFile = "rows.txt"

// gitAdds measures adding the rows as lines, and returns a repository with them.
func (t *tableBench) gitAdds() string {
	return t.measureImports(t.git, func(folder string) cost {
		t.gitChange(folder)
		return t.run(t.git, folder, "add", gitFile)
	})
}

// gitVerbs returns the command lines with which the benchmark drives git. If every change conflicts, git's
// merge leaves conflict markers in the file and exits with 1. A copied repository must refresh its index,
// because the metadata of its files has changed.
func gitVerbs() verbs {
	return verbs{
		data: ".git", afterCopy: []string{"update-index", "-q", "--refresh"},
		commit: []string{"commit", "-q", "-m", "A commit"}, diff: []string{"diff", "HEAD~1", "HEAD"},
		change: func(t *tableBench, folder string, changes rows.Changes) []string {
			t.gitChange(folder, changes)
			return []string{"add", gitFile}
		},
		merge: func(kind mergeKind) ([]string, int) {
			worst := 0
			if kind == conflictingSides {
				worst = 1
			}
			return []string{"merge", "-q", "-m", "A merge", "side0"}, worst
		},
	}
}

// gitChange writes the rows, with changes applied, to the work tree.
func (t *tableBench) gitChange(folder string, changes ...rows.Changes) {
	t.write(filepath.Join(folder, gitFile), func(f *os.File) error { return rows.WriteLines(f, t.n, changes...) })
}

func (t *tableBench) gitHistory(commits int) {
	folder := t.newFolder()
	t.run(t.git, folder, "init", "-q")
	for i := range commits {
		t.gitChange(folder, rows.Changes{Rows: t.n, Count: 1, Round: i, Side: rows.Side(i % 2)})
		t.run(t.git, folder, "add", gitFile)
		t.run(t.git, folder, t.git.commit...)
	}
	t.add("git", logName(commits), t.repeat(t.git, folder, fixedArgs("log")))
}
