package bench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/rows"
)

const (
	shortRuns = 5 // for commands that take milliseconds
	longRuns  = 3 // for commands that take seconds
)

// BenchmarkWhole measures the time that a user waits: whole processes of the built program, from `aergo init`
// to the log of 1,000 commits, on tables of 1,000 and 1,000,000 rows of about sixty bytes. In the same run,
// git does the same with the rows as lines of a sorted file, and so does a program that only reads, hashes,
// writes and syncs the bytes.
//
// The report goes to standard output, and to the file that AERGO_BENCH_REPORT names. A run takes minutes;
// with -short it has only the small table and a short history.
//
//	go test -run '^$' -bench Whole -timeout 60m ./internal/bench
func BenchmarkWhole(b *testing.B) {
	sizes, commits := []int{1_000, 1_000_000}, 1_000
	if testing.Short() {
		sizes, commits = sizes[:1], 100
	}
	for b.Loop() {
		w := newBenchEnv(b)
		for _, n := range sizes {
			w.measureTable(n)
		}
		w.measureHistories(commits)
		w.report.print(b)
	}
}

// benchEnv holds the tools, the temporary folder and the report of one benchmark run.
type benchEnv struct {
	b      *testing.B
	folder string
	report *report
	aergo  tool
	git    tool
	dolt   tool // its binary is empty if Dolt is not installed
	copies int

	databases []tool // DuckDB and SQLite, if installed
}

func newBenchEnv(b *testing.B) *benchEnv {
	w := &benchEnv{b: b, folder: b.TempDir(), report: newReport()}
	binary, err := Build(w.folder)
	must.Do(b, err)
	w.aergo = tool{
		name: "aergo", binary: binary, verbs: aergoVerbs(), env: append(os.Environ(), "AERGO_HOME="+filepath.Join(w.folder, "home")),
	}
	git, err := exec.LookPath("git")
	if err != nil {
		b.Fatalf("git is needed to compare with: %v", err)
	}
	w.git = tool{name: "git", binary: git, verbs: gitVerbs(), env: append(os.Environ(),
		"GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_CONFIG_NOSYSTEM=1", "GIT_CONFIG_COUNT=2",
		"GIT_CONFIG_KEY_0=gc.auto", "GIT_CONFIG_VALUE_0=0", "GIT_CONFIG_KEY_1=init.defaultBranch", "GIT_CONFIG_VALUE_1=master",
		"GIT_AUTHOR_NAME=Ada", "GIT_AUTHOR_EMAIL=ada@example.org", "GIT_COMMITTER_NAME=Ada", "GIT_COMMITTER_EMAIL=ada@example.org")}
	w.dolt = w.findDolt()
	w.report.dolt = w.dolt
	w.databases = w.findDatabases()
	return w
}

// measureTable measures every operation on a table of n rows.
func (w *benchEnv) measureTable(n int) {
	t := &tableBench{benchEnv: w, n: n, folder: filepath.Join(w.folder, fmt.Sprint(n)), runs: shortRuns}
	if n > 100_000 {
		t.runs = longRuns
	}
	w.makeFolder(t.folder)
	t.csv = t.file("rows.csv", func(f *os.File) error { return rows.WriteCSV(f, n) })
	t.measureLimits()
	key := strconv.Itoa(rows.ID(n / 3))
	base, gitBase := t.aergoImports(), t.gitAdds()
	t.measureFixedCosts(t.aergo, base, operation{"get", fixedArgs("get", "t", key)},
		operation{opCount, fixedArgs("sql", "SELECT count(*) FROM t")})
	t.measureClones(t.aergo, func(to string) cost { return t.run(t.aergo, t.folder, "clone", base, to, "--no-files") })
	t.measureFixedCosts(t.git, gitBase)
	all := []competitor{{t.aergo, base}, {t.git, gitBase}}
	if t.dolt.binary != "" {
		doltBase := t.doltImports()
		t.measureFixedCosts(t.dolt, doltBase, operation{"get", fixedArgs("sql", "-q", "SELECT * FROM t WHERE id = "+key)},
			operation{opCount, fixedArgs("sql", "-q", "SELECT count(*) FROM t")})
		t.doltClones(doltBase)
		all = append(all, competitor{t.dolt, doltBase})
	}
	for _, count := range t.counts() {
		for _, c := range all {
			t.measureChanges(c.tool, c.base, count)
			if c.name == t.git.name && count > 1_000 {
				continue // git takes minutes to merge 100,000 scattered lines
			}
			t.measureMerges(c.tool, c.base, scattered, count)
			t.measureMerges(c.tool, c.base, contiguous, count)
			if count >= 1_000 {
				t.measureMerges(c.tool, c.base, conflictingSides, count)
			}
		}
	}
	t.fileEdits(t.aergo, []string{"add", "t.csv", "--key", "id"}, []string{"sync", "-m", "A cell"})
	t.fileEdits(t.git, []string{"add", "t.csv"}, []string{"commit", "-q", "-a", "-m", "A cell"})
	if n == bulkRows {
		t.databaseCopies()
		t.wideImports()
	}
	w.remove(t.folder)
}

// tableBench holds the state that the measurements of one table share.
type tableBench struct {
	*benchEnv
	n      int
	folder string
	csv    string // path of the table's CSV file
	runs   int    // for commands whose cost grows with the table
}

// counts returns the numbers of rows to change. Apart from 1, none exceeds a tenth of the table.
func (t *tableBench) counts() []int {
	counts := []int{1}
	for _, c := range []int{1_000, 10_000, 100_000} {
		if c*10 <= t.n {
			counts = append(counts, c)
		}
	}
	return counts
}

// add adds a tool's median cost for an operation on this table to the report.
func (t *tableBench) add(tool, operation string, took []cost) {
	t.report.add(t.n, tool, operation, median(took))
}

// file makes a file in the table's folder and returns its path.
func (t *tableBench) file(name string, fill func(f *os.File) error) string {
	path := filepath.Join(t.folder, name)
	t.write(path, fill)
	return path
}

// ops makes a file of operations and returns its path.
func (t *tableBench) ops(c rows.Changes) string {
	return t.file(changesFile, func(f *os.File) error { return c.WriteOps(f, "t") })
}

// mergeKind says how the changes on the two sides of a merge are distributed.
type mergeKind string

const (
	scattered        mergeKind = "scattered"
	contiguous       mergeKind = "contiguous"
	conflictingSides mergeKind = "all in conflict"
)

// sides returns the changes of both sides.
func (k mergeKind) sides(n, count int) [2]rows.Changes {
	left := rows.Changes{Rows: n, Count: count, Contiguous: k == contiguous}
	right := left
	right.Side, right.Conflict = rows.Right, k == conflictingSides
	return [2]rows.Changes{left, right}
}

func mergeName(kind mergeKind, count int) string {
	return fmt.Sprintf("merge %s+%s, %s", formatCount(count), formatCount(count), kind)
}

// formatCount formats a round number with the suffix k or M.
func formatCount(n int) string {
	switch {
	case n >= 1_000_000:
		return fmt.Sprintf("%dM", n/1_000_000)
	case n >= 1_000:
		return fmt.Sprintf("%dk", n/1_000)
	}
	return fmt.Sprint(n)
}
