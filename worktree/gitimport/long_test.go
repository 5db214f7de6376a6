//go:build long

package gitimport_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table"
	"aergo/table/value"
	"aergo/worktree/gitimport"
)

// file is one file of a random history. Its rows identify it, so that no two files look alike to rename
// detection.
type file struct {
	path    string // empty if the file is deleted
	edition int
}

const fileCount = 3

// TestLongImportKeepsEachTableWithItsFileAcrossRenames imports random git histories in which files are
// edited, renamed, deleted and merged, and take names that other files have had. At every commit, each table
// must hold the rows of its own file.
func TestLongImportKeepsEachTableWithItsFileAcrossRenames(t *testing.T) {
	random.Each(t, 20, func(t *testing.T, seed uint64) {
		script, commits := history(rand.New(rand.NewPCG(seed, 0)), 25)
		folder := t.TempDir()
		for _, args := range [][]string{{"init", "-q", "--bare", "-b", "main"}, {"fast-import", "--quiet"}} {
			cmd := exec.CommandContext(t.Context(), "git", append([]string{"-C", folder}, args...)...)
			cmd.Stdin, cmd.Env = strings.NewReader(script), []string{"PATH=" + os.Getenv("PATH")}
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("git %s: %v: %s", args[0], err, out)
			}
		}
		r := repotest.New(t)
		done, err := gitimport.Import(t.Context(), r, gitimport.Request{Folder: folder})
		if err != nil {
			t.Fatal(err)
		}
		for _, k := range done.Keys {
			which := slices.IndexFunc(commits[len(commits)-1][:], func(f file) bool { return f.path == k.File })
			for i, files := range commits {
				want := ""
				if files[which].path != "" {
					want = fmt.Sprint(which, " ", files[which].edition)
				}
				if got := firstRow(t, r, k.Table, fmt.Sprint("c", i)); got != want {
					t.Fatalf("table %s at commit %d has %q, want %q; the history:\n%v", k.Table, i, got, want, commits)
				}
			}
		}
		repotest.Verify(t, r)
	})
}

// history returns a git fast-import script for a random history with a tag at each commit, and the files of
// each commit.
func history(rng *rand.Rand, length int) (string, [][fileCount]file) {
	var script strings.Builder
	var commits [][fileCount]file
	for i := range length {
		fmt.Fprintf(&script, "commit refs/tags/c%d\nmark :%d\ncommitter Ada <ada@example.org> %d +0000\ndata 1\nm\n", i, i+1, 1_000_000+i)
		files := [fileCount]file{{path: "a.csv"}, {path: "b.csv"}, {path: "c.csv"}}
		if i > 0 {
			parent := max(0, i-1-rng.IntN(3))
			fmt.Fprintf(&script, "from :%d\n", parent+1)
			files = commits[parent]
			f := &files[rng.IntN(fileCount)]
			name := string(rune('a'+rng.IntN(6))) + ".csv"
			switch isFree := !slices.ContainsFunc(files[:], func(o file) bool { return o.path == name }); {
			case f.path == "":
			case rng.IntN(20) == 0 && f != &files[0]:
				f.path = ""
			case rng.IntN(2) == 0 && isFree:
				f.path = name
			default:
				f.edition = i
			}
			if other := rng.IntN(i); other != parent && rng.IntN(3) == 0 && sameNames(files, commits[other], commits[parent]) {
				fmt.Fprintf(&script, "merge :%d\n", other+1)
			}
		}
		script.WriteString("deleteall\n")
		for which, f := range files {
			text := fmt.Sprintf("id,file,edition\n0,%d,%d\n", which, f.edition)
			for row := range 9 {
				text += fmt.Sprintf("%s%d,%d,0\n", strings.Repeat(strconv.Itoa(which+1), 8), row, which)
			}
			if f.path != "" {
				fmt.Fprintf(&script, "M 100644 inline %s\ndata %d\n%s\n", f.path, len(text), text)
			}
		}
		commits = append(commits, files)
	}
	fmt.Fprintf(&script, "reset refs/heads/main\nfrom :%d\n", length)
	return script.String(), commits
}

// sameNames reports whether a merge is unambiguous: no path names different files in the merge and in its
// second parent, and the merge and both parents have the same set of files. Otherwise git would take a reused
// path for an edit, and a restored file would be indistinguishable from a new file.
func sameNames(merge, second, first [fileCount]file) bool {
	for i, f := range merge {
		at := slices.IndexFunc(second[:], func(o file) bool { return o.path == f.path })
		if f.path != "" && at >= 0 && at != i || (f.path == "") != (second[i].path == "") || (f.path == "") != (first[i].path == "") {
			return false
		}
	}
	return true
}

// firstRow returns the file number and the edition in a table's first row at a revision, or "" if the row or
// the table does not exist.
func firstRow(t *testing.T, r repo.API, name, at string) string {
	t.Helper()
	row, err := r.Get(t.Context(), name, "0", at)
	if errors.Is(err, repo.ErrNoRow) || errors.Is(err, repo.ErrNoTable) {
		return ""
	}
	if err != nil {
		t.Fatal(err)
	}
	which, _ := table.Lookup(row.Data, "file")
	edition, _ := table.Lookup(row.Data, "edition")
	return fmt.Sprintf("%s %s", value.AppendPlain(nil, which), value.AppendPlain(nil, edition))
}
