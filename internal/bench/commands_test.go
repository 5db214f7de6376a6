package bench

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/benchrun"
	"aergo/internal/test/gitea"
	"aergo/internal/test/must"
	"aergo/internal/test/pgcluster"
	"aergo/internal/test/rows"
)

const opImport = "import from CSV, and commit"

// benchEnv holds the tools and the temporary folder of one run.
type benchEnv struct {
	b      *testing.B
	folder string
	copies int

	aergo, git           tool
	dolt, comet, pgbench tool   // the binary is empty if the program is not installed
	databases            []tool // DuckDB and SQLite, if installed
}

func newBenchEnv(b *testing.B) *benchEnv {
	w := &benchEnv{b: b, folder: b.TempDir()}
	binary := os.Getenv("AERGO_PROGRAM")
	if binary == "" {
		var err error
		binary, err = benchrun.Build(w.folder)
		must.Do(b, err)
	}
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
	w.comet = findComet()
	w.pgbench.name = "PostgreSQL"
	w.pgbench.binary, _ = exec.LookPath(filepath.Join(pgcluster.Programs, "pgbench"))
	w.databases = w.findDatabases()
	return w
}

// findProgram returns the path in an environment variable, or else that of a program in PATH, or "".
func findProgram(variable, name string) string {
	found, _ := exec.LookPath(name)
	return cmp.Or(os.Getenv(variable), found)
}

// peerVersions lists the other programs that are installed.
func (w *benchEnv) peerVersions() string {
	var all []string
	application := tool{name: "Gitea", binary: gitea.Program()}
	for _, peer := range append([]tool{w.git, w.dolt, w.pgbench, w.comet, application}, w.databases...) {
		if peer.binary == "" {
			continue
		}
		cmd := exec.Command(peer.binary, cmp.Or(peer.versionArg, "--version"))
		cmd.Dir, cmd.Env = w.folder, peer.env
		out, err := cmd.Output()
		must.Do(w.b, err)
		all = append(all, fmt.Sprintf("%s %s", peer.name, regexp.MustCompile(`\d+(\.\d+)+`).Find(out)))
	}
	return strings.Join(all, ", ")
}

// tableBench holds the state that the measurements of one table share.
type tableBench struct {
	*benchEnv
	*results
	n   int
	csv string // path of the table's CSV file
}

// newTable prepares measurements on n rows. Their files and servers last until b ends.
func (w *benchEnv) newTable(b *testing.B, n int) *tableBench {
	own := *w
	own.b, own.folder = b, b.TempDir()
	t := &tableBench{benchEnv: &own, results: newResults(), n: n}
	t.csv = t.file("rows.csv", func(f *os.File) error { return rows.WriteCSV(f, n) })
	return t
}

func (t *tableBench) measureCommands() (method string) {
	all := []competitor{{t.aergo, t.aergoImports()}, {t.git, t.gitAdds()}}
	if t.dolt.binary != "" {
		all = append(all, competitor{t.dolt, t.doltImports()})
	}
	t.databaseCopies()
	t.wideImports()

	few, many := t.n/1000, t.n/10
	for _, c := range all {
		t.addFigure(c.name, "MB after the import, without gc", float64(t.diskUsage(filepath.Join(c.base, c.data)))/1e6)
		t.measureFixedCosts(c.tool, c.base)
		t.measureChanges(c.tool, c.base, few)
		t.measureChanges(c.tool, c.base, many)
		t.measureMerges(c.tool, c.base, scattered, few)
		if c.name == t.git.name {
			continue // git takes minutes to merge 100,000 scattered lines
		}
		for _, kind := range []mergeKind{contiguous, scattered, conflictingSides} {
			t.measureMerges(c.tool, c.base, kind, many)
			t.measureRuledMerges(c.tool, c.base, kind, many)
		}
	}

	t.fileEdits(t.aergo, []string{"add", "t.csv", "--key", "id"}, []string{"sync", "-m", "A cell"})
	t.fileEdits(t.git, []string{"add", "t.csv"}, []string{"commit", "-q", "-a", "-m", "A cell"})

	small := t.newTable(t.b, 1000)
	small.results = t.results
	small.aergoHistory(few)
	small.gitHistory(few)
	small.doltHistory(few)
	return "The table has " + formatCount(t.n) + ` rows of about 60 bytes. Changes are scattered over it, unless the line says otherwise.
git has the rows as lines of a sorted file, and writing that file is not counted. Only aergo signs its changes,
and the plain databases keep no versions. Wide rows have about 600 bytes, and text keys in no order. The log is of a small table.`
}

// file makes a file in the table's folder and returns its path.
func (t *tableBench) file(name string, fill func(f *os.File) error) string {
	path := filepath.Join(t.folder, name)
	t.write(path, fill)
	return path
}

// ops makes a file of operations and returns its path.
func (t *tableBench) ops(c rows.Changes) string {
	return t.file("changes.jsonl", func(f *os.File) error { return c.WriteOps(f, "t") })
}

// mergeKind says how the changes on the two sides of a merge are distributed.
type mergeKind string

const (
	scattered        mergeKind = "scattered"
	ascending        mergeKind = "scattered, made in key order"
	contiguous       mergeKind = "contiguous"
	conflictingSides mergeKind = "all in conflict"
)

// sides returns the changes of both sides.
func (k mergeKind) sides(n, count int) [2]rows.Changes {
	left := rows.Changes{Rows: n, Count: count, Contiguous: k == contiguous, InOrder: k == ascending}
	right := left
	right.Side, right.Conflict = rows.Right, k == conflictingSides
	return [2]rows.Changes{left, right}
}

func mergeName(kind mergeKind, count int) string {
	return fmt.Sprintf("merge %s changed rows a side, %s", formatCount(count), kind)
}

func changeName(count int) string { return "change " + formatCount(count) + " rows, and commit" }

func logName(commits int) string { return "log of " + formatCount(commits) + " commits" }
