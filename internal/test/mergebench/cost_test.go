package mergebench

import (
	"bytes"
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/osfs"

	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// The cost of a command must depend on the size of its change, and not on the number of open cells elsewhere
// or the age of the merged branch. The tests count the objects that are read, and the benchmark also measures
// time.

// countingStore counts the objects that are read from a store and through its writers.
type countingStore struct {
	*store.Disk
	reads *atomic.Int64
}

func (s countingStore) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	s.reads.Add(1)
	return s.Disk.Get(ctx, h)
}

func (s countingStore) Begin(ctx context.Context) (store.Writer, error) {
	w, err := s.Disk.Begin(ctx)
	return countingWriter{w, s.reads}, err
}

type countingWriter struct {
	store.Writer
	reads *atomic.Int64
}

func (w countingWriter) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	w.reads.Add(1)
	return w.Writer.Get(ctx, h)
}

// command is an operation whose cost is measured.
type command struct {
	name string
	run  func(ctx context.Context, r *repo.Repo) error
}

// measure opens a copy of a repository, runs a command and closes it. It returns the number of objects read,
// and the processor time.
func (l *ledgers) measure(folder string, c command) (objects int64, took time.Duration) {
	l.b.Helper()
	var reads atomic.Int64
	options := plumbing.Options{Actor: access.LocalUser(), Keys: l.keys, Identity: "ada", Who: "ada", Workers: workers}
	options.Objects = func(_ *plumbing.Repository, packs billy.Filesystem, opts store.Options) (plumbing.Store, error) {
		disk, err := store.Open(packs, opts)
		return countingStore{disk, &reads}, err
	}

	l.onCopy(folder, func(copied string) {
		runtime.GC()
		start := l.processorTime()
		inside, err := plumbing.Open(osfs.New(copied, osfs.WithBoundOS()), options)
		l.must(err)
		r := repo.Over(inside)
		l.must(c.run(context.Background(), r))
		l.must(r.Close())
		took = l.processorTime() - start
	})
	return reads.Load(), took
}

// setRows returns operations that set the field n in the rows first to end-1.
func setRows(first, end, n int) []byte {
	var ops bytes.Buffer
	for i := first; i < end; i++ {
		fmt.Fprintf(&ops, `{"op":"put","table":"c","key":"r%d","fields":{"n":%d}}`+"\n", i, n)
	}
	return ops.Bytes()
}

// branchOff commits operations on a new branch from master.
func (l *ledgers) branchOff(r *repo.Repo, name ref.Name, ops []byte) {
	l.b.Helper()
	_, err := r.CreateBranch(context.Background(), name, "master")
	l.must(err)
	l.apply(r, name, ops)
}

// withOpenCells creates a repository in which master and a side branch have each changed the given number of
// rows, and are merged with conflicts in the first open rows. The branches "earlier" and "later" start before
// and after that merge, and each changes one other row.
func (l *ledgers) withOpenCells(table string, rows, open int) (folder string) {
	return l.withConflicts(table, rows, open, setRows(0, open, 1))
}

// withConflicts is like withOpenCells, but clashing holds the side branch's operations on the first open
// rows.
func (l *ledgers) withConflicts(table string, rows, open int, clashing []byte) (folder string) {
	l.b.Helper()
	folder = l.copyOf(table)
	r := l.open(folder)
	end := 2 * rows
	l.apply(r, "master", setRows(0, end+4, 0))
	l.branchOff(r, "earlier", setRows(end, end+1, 1))
	l.branchOff(r, "side", append(clashing, setRows(rows+open, end, 1)...))
	l.apply(r, "master", setRows(0, rows, 2))
	m, err := r.Merge(context.Background(), repo.MergeRequest{Source: "side"})
	l.must(err)
	if m.Open != uint64(open) {
		l.b.Fatalf("%d are open, want %d", m.Open, open)
	}

	l.branchOff(r, "later", setRows(end+1, end+2, 1))
	l.apply(r, "master", setRows(end+2, end+3, 1))
	l.must(r.Close())
	return folder
}

// withWaiting is like withOpenCells, but all of the side branch's conflicting changes except the first are
// exact. The merge therefore leaves one open cell and open-1 waiting transactions.
func (l *ledgers) withWaiting(table string, rows, open int) (folder string) {
	exact := bytes.ReplaceAll(setRows(1, open, 1), []byte(`"op":"put"`), []byte(`"op":"put","exact":true`))
	return l.withConflicts(table, rows, open, append(setRows(0, 1, 1), exact...))
}

func mergeOneRow(name, source string) command {
	return command{name, func(ctx context.Context, r *repo.Repo) error {
		m, err := r.Merge(ctx, repo.MergeRequest{Source: source, Strict: true})
		if err == nil && (m.Applied != 1 || m.FastForward) {
			return fmt.Errorf("the merge was %+v", m)
		}
		return err
	}}
}

func mergeOneConflict(source string) command {
	return command{"", func(ctx context.Context, r *repo.Repo) error {
		m, err := r.Merge(ctx, repo.MergeRequest{Source: source})
		if err == nil && m.Open != 1 {
			return fmt.Errorf("the merge was %+v", m)
		}
		return err
	}}
}

// besideOpenCells returns the commands whose cost must not depend on the number of open cells.
func besideOpenCells() []command {
	put := func(ctx context.Context, r *repo.Repo) error {
		_, err := r.ApplyLines(ctx, bytes.NewReader(setRows(-1, 0, 1)))
		return err
	}
	return []command{
		{"put", put},
		{"put and commit", func(ctx context.Context, r *repo.Repo) error {
			if err := put(ctx, r); err != nil {
				return err
			}
			_, err := r.Commit(ctx, repo.CommitRequest{Message: "One row"})
			return err
		}},
		{"status", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Status(ctx)
			return err
		}},
		{"resolve one cell", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Decide(ctx, repo.ResolveRequest{Table: "c", Key: "r0", Side: object.ModeTheirs})
			return err
		}},
		mergeOneRow("merge one row, branched before the conflicts", "earlier"),
		mergeOneRow("merge one row, branched after them", "later"),
	}
}

// withOldBranch creates a repository whose master is the given number of commits ahead of the branch "old",
// and one commit ahead of "fresh". Each of the two branches sets one row. Each has three variants:
// NAME-delete deletes that row, NAME-counter increments a row that master also changes, and NAME-conflict
// sets such a row. change returns the operations of each commit on master.
func (l *ledgers) withOldBranch(table string, commits int, change func(i int) []byte) (folder string) {
	l.b.Helper()
	folder = l.copyOf(table)
	r := l.open(folder)
	l.apply(r, "master", setRows(0, 1002, 0))
	branchOff := func(name ref.Name, row int) {
		l.branchOff(r, name, setRows(row, row+1, 1))
		l.branchOff(r, name+"-delete", deleteRow(row))
		l.branchOff(r, name+"-counter", addToOneRow(0))
		l.branchOff(r, name+"-conflict", setRows((commits-1)%1000, (commits-1)%1000+1, -1))
	}
	branchOff("old", 1000)
	for i := range commits {
		if i == commits-1 {
			branchOff("fresh", 1001)
		}
		l.apply(r, "master", change(i))
	}
	l.must(r.Close())
	return folder
}

func setOneRow(i int) []byte { return setRows(i%1000, i%1000+1, i+1) }

func addToOneRow(i int) []byte {
	return bytes.Replace(setOneRow(i), []byte(`"put"`), []byte(`"incr"`), 1)
}

// mixChanges returns the operations of commit i. The commits take turns to increment a row, insert another
// row, and delete the inserted row.
func mixChanges(i int) []byte {
	switch i % 3 {
	case 0:
		return addToOneRow(i)
	case 1:
		return setRows(-i, -i+1, 1)
	}
	return deleteRow(1 - i)
}

func deleteRow(i int) []byte {
	return fmt.Appendf(nil, `{"op":"del","table":"c","key":"r%d"}`+"\n", i)
}

func TestOpenCellsCostOtherCommandsNothing(t *testing.T) {
	t.Parallel()
	const rows = 2000 // the conflict records fill about 300 nodes
	l := newLedgers(t)
	table := l.table(1)
	one, many := l.withOpenCells(table, rows, 1), l.withOpenCells(table, rows, rows)
	// The index of waiting transactions costs a few lookups, so both repositories have one.
	some, waiting := l.withWaiting(table, rows, rows/5), l.withWaiting(table, rows, rows)
	for _, c := range besideOpenCells() {
		few, _ := l.measure(one, c)
		if got, _ := l.measure(many, c); got > 2*few {
			t.Errorf("%s reads %d objects beside %d open cells, and %d beside one", c.name, got, rows, few)
		}
		few, _ = l.measure(some, c)
		if got, _ := l.measure(waiting, c); got > 3*few/2 {
			t.Errorf("%s reads %d objects beside %d waiting transactions, and %d beside a fifth", c.name, got, rows-1, few)
		}
	}
}

func TestAMergeSkipsTheCommitsSinceAnOldBranch(t *testing.T) {
	t.Parallel()
	const commits = 280
	// Only its batch and chunk show whether a commit has a computed UPDATE, which may have missed the row.
	const updateSearch = 2 * commits
	l := newLedgers(t)
	folder := l.withOldBranch(l.table(1), commits, mixChanges)
	for _, suffix := range []string{"", "-delete", "-counter"} {
		fresh, _ := l.measure(folder, mergeOneRow("", "fresh"+suffix))
		if old, _ := l.measure(folder, mergeOneRow("", "old"+suffix)); old >= fresh+commits+updateSearch {
			t.Errorf("a merge reads %d objects for old%s, which is %d commits old, and %d for a fresh branch", old, suffix, commits, fresh)
		}
	}
}

// costRuns is the number of times that a command is measured in each benchmark iteration.
const costRuns = 7

// compare measures two commands alternately, and returns a row of the report's table.
func (l *ledgers) compare(name string, folders [2]string, commands [2]command) string {
	var objects [2]int64
	var took [2][]time.Duration
	for range costRuns {
		for i := range folders {
			var once time.Duration
			objects[i], once = l.measure(folders[i], commands[i])
			took[i] = append(took[i], once)
		}
	}
	a, b := milliseconds(median(took[0])), milliseconds(median(took[1]))
	return fmt.Sprintf("| %s | %d | %d | %.1f | %.1f | %.2f |", name, objects[0], objects[1], a, b, b/a)
}

// BenchmarkMergeCost measures small commands beside many open cells, and merges of old branches.
func BenchmarkMergeCost(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	rows, commits := 100_000, 10_000
	if testing.Short() {
		rows, commits = 10_000, 1_000
	}
	l := newLedgers(b)
	table := l.table(1)
	cells := [2]string{l.withOpenCells(table, rows, 1), l.withOpenCells(table, rows, rows)}
	waiting := [2]string{cells[0], l.withWaiting(table, rows, rows)}
	written, added := l.withOldBranch(table, commits, setOneRow), l.withOldBranch(table, commits, addToOneRow)
	mixed := l.withOldBranch(table, commits, mixChanges)
	merges := [2]command{mergeOneRow("", "fresh"), mergeOneRow("", "old")}
	counters := [2]command{mergeOneRow("", "fresh-counter"), mergeOneRow("", "old-counter")}
	deletions := [2]command{mergeOneRow("", "fresh-delete"), mergeOneRow("", "old-delete")}
	clashes := [2]command{mergeOneConflict("fresh-conflict"), mergeOneConflict("old-conflict")}

	var beside, old []string
	for b.Loop() {
		beside = nil
		for _, c := range besideOpenCells() {
			beside = append(beside, l.compare(c.name, cells, [2]command{c, c}))
		}
		for _, c := range besideOpenCells() {
			beside = append(beside, l.compare("*waiting:* "+c.name, waiting, [2]command{c, c}))
		}
		old = []string{
			l.compare("`put`", [2]string{written, written}, merges),
			l.compare("`incr`", [2]string{added, added}, merges),
			l.compare("`incr`, `put` and `del`", [2]string{mixed, mixed}, merges),
			l.compare("`incr`, also of the merged counter", [2]string{added, added}, counters),
			l.compare("`incr`, `put` and `del`; the branch deletes its row", [2]string{mixed, mixed}, deletions),
			l.compare("`put`, in conflict with the branch", [2]string{written, written}, clashes),
		}
	}
	b.ReportMetric(0, "ns/op")
	fmt.Println("| command | objects, one open | objects, all open | ms, one open | ms, all open | ratio |")
	fmt.Println(strings.Join(beside, "\n"))
	fmt.Println("| commits on master | objects, fresh | objects, old | ms, fresh | ms, old | ratio |")
	fmt.Println(strings.Join(old, "\n"))
}
