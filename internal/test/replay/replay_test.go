package replay

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo"
)

const shipped = "../../../testdata/multicodec"

// casesVariable is the environment variable that names the folder of the cases that are not shipped. They are
// replayed only if it is set; see make stress SUITE=replay.
const casesVariable = "AERGO_REPLAY_DATA"

func load(t testing.TB, folder string) *History {
	t.Helper()
	h, err := LoadHistory(os.DirFS(folder))
	must.Do(t, err)
	return h
}

func newRepository(t testing.TB, fs billy.Filesystem, h *History, workers int) *repo.Repo {
	t.Helper()
	r, err := NewRepository(context.Background(), fs, h.Name, h.Authors(), workers)
	must.Do(t, err)
	t.Cleanup(func() { _ = r.Close() })
	return r
}

// replayHistory replays a history into a new repository on fs, and closes the repository.
func replayHistory(t testing.TB, fs billy.Filesystem, h *History, workers int) *Report {
	t.Helper()
	r := newRepository(t, fs, h, workers)
	report, err := Run(t.Context(), r, h)
	if err != nil {
		t.Fatalf("%v\n%s", err, report)
	}
	must.Do(t, r.Close())
	return report
}

// verifyRepository opens a repository without any of its keys, and executes all its blocks again.
func verifyRepository(t testing.TB, fs billy.Filesystem) repo.VerifyResult {
	t.Helper()
	r, err := repo.Open(fs, repo.Options{Workers: 2})
	must.Do(t, err)
	defer r.Close()
	v, err := r.Verify(t.Context(), repo.VerifyRequest{All: true})
	must.Do(t, err)
	return v
}

// expectation holds the expected results of replaying a case.
type expectation struct {
	folder       string
	commits      int
	branches     int
	transactions uint64
	totals       Totals
	excluded     map[int]int // excluded transactions, by merge commit
	edited       map[int]int // manual edits, by merge commit
}

// histories returns the expected results of each case. A no-op is a change that the target has already, or a
// change of a contested row that a later one undoes.
func histories() map[string]expectation {
	all := map[string]expectation{"multicodec": {
		folder: shipped, commits: 224, branches: 16, transactions: 2435,
		totals: Totals{Merges: 19, LinesClash: 4, Clean: 19, Applied: 741, Noop: 3, HandEdits: 5},
		edited: map[int]int{77: 4, 91: 1},
	}}
	folder := os.Getenv(casesVariable)
	if folder == "" {
		return all
	}
	all["disposable-domains"] = expectation{
		folder: filepath.Join(folder, "disposable-domains"), commits: 915, branches: 72, transactions: 11054,
		totals: Totals{Merges: 77, LinesClash: 7, Clean: 77, Applied: 2335, Noop: 38, HandEdits: 407},
		edited: map[int]int{40: 407},
	}
	all["simple-icons"] = expectation{
		folder: filepath.Join(folder, "simple-icons"), commits: 5135, branches: 99, transactions: 7689,
		totals:   Totals{Merges: 175, LinesClash: 13, CellsClash: 2, Clean: 173, Applied: 2712, Noop: 116, Excluded: 2, HandEdits: 4},
		excluded: map[int]int{444: 1, 464: 1},
		edited:   map[int]int{407: 1, 409: 1, 444: 1, 464: 1},
	}
	return all
}

// TestGitHistoriesReplayToRecordedStatesAndMerges replays real git histories. The state must match the record
// after every commit. Every merge must find the same bases as git, and agree row for row with a three-way
// merge by cell. Every block must be valid when it is executed again.
func TestGitHistoriesReplayToRecordedStatesAndMerges(t *testing.T) {
	for name, want := range histories() {
		t.Run(name, func(t *testing.T) {
			fs, h := faultfs.New(), load(t, want.folder)
			got := replayHistory(t, fs, h, 2)
			t.Logf("\n%s", got)
			want.check(t, got)
			sealed := got.Commits + 1 // plus the root block
			for i := range got.Merges {
				if len(got.Merges[i].HandEdits) > 0 {
					sealed++
				}
			}
			found := verifyRepository(t, fs)
			if found.Blocks != uint64(sealed) || found.Foreign != 0 || found.Excluded != uint64(want.totals.Excluded) {
				t.Errorf("it verifies as %+v, want %d blocks", found, sealed)
			}
		})
	}
}

func (want *expectation) check(t *testing.T, got *Report) {
	t.Helper()
	if got.Commits != want.commits || got.Branches != want.branches || got.Transactions != want.transactions {
		t.Errorf("%d commits on %d branches with %d transactions, want %d, %d and %d",
			got.Commits, got.Branches, got.Transactions, want.commits, want.branches, want.transactions)
	}
	if totals := got.Totals(); totals != want.totals {
		t.Errorf("merges come to %+v, want %+v", totals, want.totals)
	}
	for i := range got.Merges {
		m := &got.Merges[i]
		checkMerge(t, m)
		if n := len(m.Account.Excluded); n != want.excluded[m.Commit] {
			t.Errorf("merge %d: %d excluded, want %d", m.Commit, n, want.excluded[m.Commit])
		}
		if len(m.HandEdits) != want.edited[m.Commit] {
			t.Errorf("merge %d: %d edits by hand, want %d", m.Commit, len(m.HandEdits), want.edited[m.Commit])
		}
	}
}

// checkMerge checks the properties that every replayed merge must have.
func checkMerge(t *testing.T, m *Merge) {
	t.Helper()
	if !m.BasesAgree {
		t.Errorf("merge %d: bases %v are not those of the history", m.Commit, m.Account.Bases)
	}
	if m.Cells.Conflicts != m.KnownAs.Conflicts {
		t.Errorf("merge %d: %d conflicts by cell, the history knows of %d", m.Commit, m.Cells.Conflicts, m.KnownAs.Conflicts)
	}
	if len(m.Cells.Differ) > 0 {
		t.Errorf("merge %d differs from a merge by cell: %q", m.Commit, m.Cells.Differ)
	}
	if m.KnownAs.Conflicts == 0 && !m.Clean() {
		t.Errorf("merge %d is clean by cell, yet %+v are excluded", m.Commit, m.Account.Excluded)
	}
	if m.KnownAs.EqualsActual != (len(m.HandEdits) == 0) {
		t.Errorf("merge %d: %d edits by hand; the merge by cell equals what people committed: %v",
			m.Commit, len(m.HandEdits), m.KnownAs.EqualsActual)
	}
}

func BenchmarkMulticodec(b *testing.B) {
	h := load(b, shipped)
	for b.Loop() {
		if _, err := Run(b.Context(), newRepository(b, faultfs.New(), h, 2), h); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(len(h.Commits))*float64(b.N)/b.Elapsed().Seconds(), "commits/s")
}
