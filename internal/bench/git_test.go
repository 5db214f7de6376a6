package bench

import (
	"os"
	"path/filepath"

	"aergo/internal/test/rows"
)

const gitFile = "rows.txt"

// gitAdds measures init, and add and commit of the rows as lines, and returns the last
// repository made. Making the file itself is not measured.
func (t *tableBench) gitAdds() string {
	lines := t.file(gitFile, func(f *os.File) error { return rows.WriteLines(f, t.n) })
	var made, added, committed []cost
	var folder string
	for range t.runs {
		if folder != "" {
			t.remove(folder)
		}
		folder = t.newFolder()
		made = append(made, t.run(t.git, folder, "init", "-q"))
		t.copyFile(filepath.Join(folder, gitFile), lines)
		added = append(added, t.runStoring(t.git, folder, "add", gitFile))
		committed = append(committed, t.runStoring(t.git, folder, t.git.commit...))
	}
	t.add("git", "init", made)
	t.add("git", opImport, added)
	t.add("git", "commit of the import", committed)
	t.measureClones(t.git, func(to string) cost {
		return t.run(t.git, t.folder, "clone", "-q", "--bare", "--no-hardlinks", folder, to)
	})
	return folder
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
	t.copyFile(filepath.Join(folder, gitFile), t.file(gitFile, func(f *os.File) error { return rows.WriteLines(f, t.n) }))
	t.run(t.git, folder, "add", gitFile)
	var last []cost
	for i := range commits {
		t.gitChange(folder, rows.Changes{Rows: t.n, Count: 1, Round: i, Side: rows.Side(i % 2)})
		added := t.run(t.git, folder, "add", gitFile)
		committed := t.runStoring(t.git, folder, t.git.commit...)
		if i >= commits-shortRuns {
			last = append(last, added.plus(committed))
		}
	}
	name := formatCount(commits)
	t.add("git", "apply and commit, after "+name+" commits", last)
	t.add("git", "log of "+name+" commits", t.repeat(t.git, folder, shortRuns, fixedArgs("log")))
	t.add("git", "status after "+name+" commits", t.repeat(t.git, folder, shortRuns, fixedArgs("status", "--short")))
	t.report.add(t.n, "git", "bytes after "+name+" commits", cost{diskBytes: t.diskUsage(filepath.Join(folder, t.git.data))})
	t.remove(folder)
}
