package postgres

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/repo/object"
)

// transfer writes two rows, so that half of it would show.
const transfer = `BEGIN; UPDATE accounts SET balance = balance + 1 WHERE id = 1;
	UPDATE accounts SET balance = balance + 2 WHERE id = 2; COMMIT`

// runLength is a number of transfers after which a run is open, and has transactions without an entry.
const runLength = 5

// A till is a world with a client that makes transfers. Other processes can share its lock.
type till struct {
	*world
	client *client
	opts   repo.Options
}

func newTill(t *testing.T) *till {
	opts := repotest.Options(t)
	opts.Lock = lock.NewMemory("a test")
	w := newWorldWithOptions(t, opts, func(o *Options) { o.Report = func(Report) {} })
	return &till{w, w.connect("shop"), opts}
}

func (w *till) transfer(times int) {
	w.t.Helper()
	for range times {
		w.client.run(transfer)
	}
}

// openOther opens the repository as another process does.
func (w *till) openOther() *repo.Repo {
	w.t.Helper()
	r, err := repo.Open(w.disk, w.opts)
	must.Do(w.t, err)
	w.t.Cleanup(func() { _ = r.Close() })
	return r
}

func (w *till) root() object.Hash {
	w.t.Helper()
	kept, err := edit.ReadTip(w.t.Context(), w.repo.Inside(), "master")
	must.Do(w.t, err)
	return kept.Root()
}

// countTransfers returns the number of transfers in a repository, and fails unless it is sound, and its log
// ends where its pool does.
func countTransfers(t testing.TB, r *repo.Repo) int {
	t.Helper()
	var count int
	_, err := fmt.Sscan(repotest.Field(t, r, "accounts", "1", "balance"), &count)
	must.Do(t, err)
	count -= 10
	if got, want := repotest.Field(t, r, "accounts", "2", "balance"), fmt.Sprint(5+2*count, ".50"); got != want {
		t.Errorf("after %d transfers, the second account has %s", count, got)
	}
	if found, err := r.Fsck(t.Context()); err != nil || len(found.Problems) > 0 {
		t.Errorf("fsck: %v, %+v", err, found.Problems)
	}
	return count
}

// isLogged reports whether the newest operation names the end of the pool.
func isLogged(t testing.TB, r *repo.Repo) bool {
	t.Helper()
	pool, err := r.Inside().PendingJournal("master").Load()
	must.Do(t, err)
	last, err := r.Inside().Log.Last(t.Context())
	must.Do(t, err)
	want := fmt.Sprintf(`"length":%d,"clients":"added"}`, pool.Position.LengthBytes) // a rollback copies the pool to a new file
	return len(last.Pools) == 1 && strings.HasSuffix(string(last.Pools[0].After), want)
}

func TestCommitInARunIsOneAppendAndOneSync(t *testing.T) {
	w := newTill(t)
	w.transfer(runLength)
	var writes []string
	w.disk.SetPlan(func(_ int, op faultfs.Op, name string) faultfs.Fault {
		if path.Base(name) != "durable" { // the unsynced note of the pool's length
			writes = append(writes, fmt.Sprint(op, " in ", path.Base(path.Dir(name))))
		}
		return faultfs.Fault{}
	})
	w.transfer(1)
	w.disk.SetPlan(nil)
	if !slices.Equal(writes, []string{"write in master", "sync in master"}) {
		t.Errorf("a commit makes %q", writes)
	}
	w.checkTip("a run")
}

// transferAndEnd makes transfers until a run is open, lets a reader end it, and makes one more. It returns
// how many were acknowledged, and how many have an unknown outcome.
func (w *till) transferAndEnd() (done, unknown int) {
	for i := range runLength + 1 {
		if i == runLength {
			for range w.repo.Operations(w.t.Context()) {
				break
			}
		}
		_, err := w.client.Exec(w.t.Context(), transfer)
		if err == nil {
			done++
			continue
		}
		if code(err) == "08007" {
			unknown++
		}
		w.client.run("ROLLBACK")
	}
	return done, unknown
}

func TestRunSurvivesACrashAtEveryWrite(t *testing.T) {
	rng := random.New(t)
	for at, isReached := 0, true; isReached; at++ {
		w := newTill(t)
		failing := w.disk.Ops() + at
		w.disk.SetPlan(faultfs.CrashAt(failing))
		done, _ := w.transferAndEnd()
		isReached = w.disk.Ops() > failing
		w.checkRestarts(rng, at, done)
		w.stop()
	}
}

// checkRestarts opens the disk as a kill and two power failures leave it.
func (w *till) checkRestarts(rng *rand.Rand, at, done int) {
	t := w.t
	for i, disk := range []*faultfs.FS{w.disk.Clone(), w.disk.CrashClone(rng), w.disk.SyncedClone()} {
		r, err := repo.Open(disk, repotest.Options(t))
		must.Do(t, err)
		count := countTransfers(t, r)
		if count != done && count != done+1 {
			t.Errorf("crash %d at write %d: %d transfers are left, of %d acknowledged ones", i, at, count, done)
		}
		if done > 0 && (i == 0 || count == done) && !isLogged(t, r) {
			t.Errorf("crash %d at write %d: the log lacks a transfer", i, at)
		}
		if done > 0 {
			if _, err := r.Undo(t.Context()); !errors.Is(err, plumbing.ErrCannotUndo) {
				t.Errorf("crash %d at write %d: undo: %v", i, at, err)
			}
		}
		must.Do(t, r.Close())
	}
}

// A server that is killed before its fsync leaves a transaction that is visible, but not durable.
func TestEndOfARunSyncsWhatItLogs(t *testing.T) {
	w := newTill(t)
	w.transfer(runLength)
	w.disk.SetPlan(func(_ int, op faultfs.Op, _ string) faultfs.Fault { return faultfs.Fault{Drop: op == faultfs.OpSync} })
	w.transfer(1)
	w.disk.SetPlan(nil)
	w.openOther()

	r, err := repo.Open(w.disk.SyncedClone(), repotest.Options(t))
	must.Do(t, err)
	if count := countTransfers(t, r); count != runLength+1 || !isLogged(t, r) {
		t.Errorf("%d transfers are left", count)
	}
	must.Do(t, r.Close())
}

func TestFailedCommitLeavesNothingAtEveryWrite(t *testing.T) {
	for name, fail := range map[string]func(since int, op faultfs.Op) error{
		"one fault": func(since int, _ faultfs.Op) error { return map[int]error{0: syscall.EIO}[since] },
		"a full disk": func(since int, op faultfs.Op) error {
			if since < 0 || op == faultfs.OpTruncate || op == faultfs.OpRemove {
				return nil
			}
			return faultfs.ErrNoSpace
		},
		"a dead disk": func(since int, _ faultfs.Op) error { return map[bool]error{true: syscall.EIO}[since >= 0] },
	} {
		unknowns := 0
		for at, isReached := 0, true; isReached; at++ {
			w := newTill(t)
			failing := w.disk.Ops() + at
			w.disk.SetPlan(func(n int, op faultfs.Op, _ string) faultfs.Fault {
				err := fail(n-failing, op)
				return faultfs.Fault{Err: err, Drop: err != nil, Short: 9}
			})
			done, unknown := w.transferAndEnd()
			isReached, unknowns = w.disk.Ops() > failing, unknowns+unknown
			w.disk.SetPlan(nil)

			w.transfer(1)
			r, err := repo.Open(w.disk.SyncedClone(), repotest.Options(t))
			must.Do(t, err)
			if count := countTransfers(t, r); count != done+1+unknown || !isLogged(t, r) {
				t.Errorf("%s at write %d: %d transfers are left, of %d acknowledged and %d unknown ones", name, at, count, done+1, unknown)
			}
			if stored, err := query.StateAt(t.Context(), r.Inside(), ""); err != nil || stored.Tree.Root() != w.root() {
				t.Errorf("%s at write %d: the server has another state than the disk: %v", name, at, err)
			}
			must.Do(t, r.Close())
			w.stop()
		}
		if (unknowns > 0) != (name == "a dead disk") {
			t.Errorf("%s leaves %d outcomes unknown", name, unknowns)
		}
	}
}

func TestOtherProcessesEndARun(t *testing.T) {
	w := newTill(t)
	other, count := w.openOther(), 0
	for name, act := range map[string]func(){
		"opening":    func() { w.openOther() },
		"a new user": func() { must.Do(t, errorOf(other.As(t.Context(), w.opts))) },
		"the log": func() {
			for range other.Operations(t.Context()) {
				break
			}
		},
		"the lock": func() {
			unlock, err := other.Inside().Acquire(t.Context())
			must.Do(t, err)
			unlock()
		},
		"another server": func() {
			if seen, err := edit.ReadTip(t.Context(), other.Inside(), "master"); err != nil || seen.Root() != w.root() {
				t.Errorf("another server has an old state: %v", err)
			}
		},
	} {
		for range 2 {
			w.transfer(runLength)
			count += runLength
			if isLogged(t, other) {
				t.Errorf("before %s, each transfer is logged", name)
			}
			act()
			if !isLogged(t, other) || countTransfers(t, other) != count {
				t.Errorf("after %s, the log lacks transfers", name)
			}
		}
	}

	w.transfer(runLength)
	must.Do(t, errorOf(other.Restore(t.Context(), repo.RestoreRequest{})))
	w.client.check("SELECT balance FROM accounts WHERE id = 1", "10")
	must.Do(t, errorOf(other.Undo(t.Context())))
	w.transfer(runLength)
	w.stop()
	must.Do(t, w.repo.Close())
	if !isLogged(t, other) || countTransfers(t, other) != count+2*runLength {
		t.Error("after the server's end, the log lacks transfers")
	}
}

func TestCommandsGetTheLockDuringARun(t *testing.T) {
	const clients, each = 4, 30
	w := newTill(t)
	var running sync.WaitGroup
	for range clients {
		c := w.connect("shop")
		running.Go(func() {
			for range each {
				c.check(transfer, "BEGIN; UPDATE 1; UPDATE 1; COMMIT")
			}
		})
	}
	for i := range 5 {
		other := w.openOther()
		repotest.Script(t, other, fmt.Sprintf("INSERT INTO accounts VALUES (%d, 'n%[1]d', 0)", 3+i))
		must.Do(t, errorOf(other.Commit(t.Context(), repo.CommitRequest{Message: "rows"})))
	}
	running.Wait()
	if count := countTransfers(t, w.openOther()); count != clients*each {
		t.Errorf("%d transfers are left", count)
	}
	w.checkTip("the commands")
}

// deniedLock is the lock of a user who may not write in the folder.
type deniedLock struct{}

func (deniedLock) Acquire(context.Context, func(string)) (func(), error) {
	return nil, fs.ErrPermission
}

func TestReaderThatCannotEndARunSeesItsTransactions(t *testing.T) {
	w := newTill(t)
	w.transfer(runLength)
	w.opts.Lock, w.opts.Limits.Patience = deniedLock{}, time.Hour
	reader := w.openOther()
	for range 2 {
		if seen, err := edit.ReadTip(t.Context(), reader.Inside(), "master"); err != nil || seen.Root() != w.root() {
			t.Errorf("the reader has an old state: %v", err)
		}
		w.transfer(1)
	}
}
