package replica

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/consensus/finalchain"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/backup"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo"
)

// blocksToOpenRun is the number of blocks in a row after which a node's refs are no longer synced.
const blocksToOpenRun = 3

// addRows makes a block for each of some new rows, and returns when the node is at rest.
func (m *member) addRows(count int) {
	for range count {
		m.finalise(fmt.Sprint("row ", m.rows()))
	}
	m.w.pass(20 * slotMillis * time.Millisecond)
}

// TestSyncsOfABlock lists what four delegates sync for a block of one row.
func TestSyncsOfABlock(t *testing.T) {
	for _, engine := range directory.Engines() {
		t.Run(engine, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) {
				w := newWorldWithEngine(t, engine, 4)
				for _, name := range w.names {
					w.member(name).start()
				}
				m := w.member("d0")
				for range 2 * len(w.names) { // until the run is open, and each delegate has made its first block
					m.addRows(1)
				}

				var mu sync.Mutex
				syncs := map[string]int{}
				for _, name := range w.names {
					w.member(name).disk.SetPlan(func(_ int, op faultfs.Op, file string) faultfs.Fault {
						mu.Lock()
						defer mu.Unlock()
						if op == faultfs.OpSync {
							syncs[file]++
						}
						return faultfs.Fault{}
					})
				}
				m.addRows(1)

				mu.Lock()
				defer mu.Unlock()
				t.Log(syncs)
				inJournals := syncs["/network/journal"]
				delete(syncs, "/network/journal")
				want := map[string]int{
					"/packs/pack-00000001.aergo": 4,
					"/inboxes/master/00000001":   1, // the receipt
					// The proof of finality, which a busy node saves only for some blocks.
					"/network/blocks": 4, "/network/finality.new": 4, "/network/snapshot.new": 4, "/network": 8,
				}
				if !maps.Equal(syncs, want) {
					t.Errorf("synced %v, want %v", syncs, want)
				}
				if inJournals == 0 || engine != directory.DPoS && inJournals > 16 { // dpos votes by further blocks
					t.Errorf("the journals were synced %d times", inJournals)
				}
			})
		})
	}
}

func TestRunOfBlocksIsOneOperation(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.Instant, 1)
		m := w.member("d0")
		m.start()
		m.addRows(blocksToOpenRun + 1)
		r := m.repo.Inside()
		opening, err := r.Log.Last(t.Context())
		must.Do(t, err)
		before, err := r.LogStamp()
		must.Do(t, err)

		m.addRows(5)
		if now, err := r.LogStamp(); err != nil || now == before {
			t.Errorf("readers would keep the old head: %v", err)
		}
		reopened, err := repo.Open(m.disk.SyncedClone(), w.options("d0"))
		must.Do(t, err)
		defer reopened.Close()
		last, err := reopened.Inside().Log.Last(t.Context())
		must.Do(t, err)
		if last.N != opening.N+1 || string(last.Refs[0].Before) != string(opening.Refs[0].After) {
			t.Errorf("after %+v comes %+v", opening, last)
		}
		if got := (&member{w: w, repo: reopened}).rows(); got != m.rows() {
			t.Errorf("%d of %d rows", got, m.rows())
		}
	})
}

// The journal can be several blocks ahead of the refs. A branch follows it only as far as its Directory
// reaches.
func TestBranchFollowsTheJournalUpToAChangeOfTheDirectory(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.Instant, 1)
		m := w.member("d0")
		m.start()
		m.addRows(blocksToOpenRun + 1)
		behind := m.disk.Clone()
		m.addRows(2)
		want := m.rows()
		must.Do(t, m.govern(directory.Change{Allot: &directory.Allotment{Name: "d0", Amount: 7}}))
		m.addRows(2)

		for _, name := range []string{"packs/pack-00000001.aergo", "network/journal"} {
			repotest.WriteFile(t, behind, name, repotest.ReadFile(t, m.disk, name))
		}
		r := repotest.Open(t, behind, w.options("d0"))
		if got := (&member{w: w, repo: r}).rows(); got != want {
			t.Errorf("%d rows, want %d", got, want)
		}
		must.Do(t, r.Close())
	})
}

// TestOnlyDelegateSurvivesAFaultAtEveryWrite has no peer from which a loss could be made good.
func TestOnlyDelegateSurvivesAFaultAtEveryWrite(t *testing.T) {
	for _, c := range []struct {
		name, engine string
		fault        powerLoss
	}{
		{"dpos", directory.DPoS, powerLoss{}},
		{"instant", directory.Instant, powerLoss{}},
		{"raft", directory.Raft, powerLoss{}},
		{"solo", directory.Solo, powerLoss{}},
		{"encrypted", directory.Instant, powerLoss{isEncrypted: true}},
		{"after a failed write", directory.Solo, powerLoss{failsFirst: true}},
		{"at the end of a run", directory.Solo, powerLoss{endsRun: true}},
		{"while the journal is compacted", directory.Instant, powerLoss{compacts: true}},
	} {
		t.Run(c.name, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) { c.fault.atEveryWrite(t, c.engine) })
		})
	}
}

// powerLoss describes how a node loses power in a run of blocks.
type powerLoss struct {
	isEncrypted bool
	failsFirst  bool // the write fails, and the power lasts a little longer
	endsRun     bool // the next block adds a tag
	compacts    bool // the journal is compacted within the next compactionWrites writes
}

const compactionWrites = 14

func (p powerLoss) atEveryWrite(t *testing.T, engine string) {
	rng, w := random.New(t), newWorldWithEngine(t, engine, 1)
	m := w.member("d0")
	if p.isEncrypted {
		_, err := repo.Encrypt(t.Context(), m.disk, w.options(m.name), repo.EncryptionChange{})
		must.Do(t, err)
	}
	m.start()
	m.addRows(blocksToOpenRun + 2)
	for i := 0; p.compacts && i < finalchain.MaxHistory; i++ { // a journal keeps that many blocks
		m.finalise(fmt.Sprint("old ", i))
	}
	m.stop()
	start, hasUnsyncedRefs := m.disk, false

	for n, isDone := 0, false; !isDone; n += tier.Stride(t) {
		m.disk = start.Clone()
		m.start()
		m.addRows(blocksToOpenRun + 1)
		before, at := m.rows(), m.disk.Ops()+n
		isAccepted, isFinal := p.interrupt(m, at)
		isDone = m.disk.Ops() <= at || p.compacts && n >= compactionWrites

		m.disk.Crash()
		crashed := m.disk
		m.cancel()
		<-m.ended // the node may have failed
		m.ended <- nil
		m.kill(rng)
		least := before
		if isFinal {
			least++
		}
		hasUnsyncedRefs = hasUnsyncedRefs || readMaster(t, crashed.SyncedClone()) != readMaster(t, crashed.Clone())
		for _, disk := range []*faultfs.FS{crashed.SyncedClone(), crashed.CrashClone(rng), m.disk.Clone()} {
			w.checkStoppedFolder(interruptOpen(w, disk, rng), least, fmt.Sprint("write ", n))
		}

		m.start()
		must.Do(t, m.node.AwaitCurrent(t.Context()))
		must.Become(t, fmt.Sprint("after write ", n, ", no submission waits"), func() bool {
			open, err := mempool.Of(m.repo.Inside()).Open(t.Context())
			must.Do(t, err)
			return len(open) == 0
		})
		m.addRows(1)
		if got := m.rows() - 1; got < least || got > before+1 || isAccepted && got != before+1 {
			t.Fatalf("write %d: %d rows after %d; accepted: %t", n, got, before, isAccepted)
		}
		w.checkIntact() // a block that repeats a batch is invalid
		m.stop()
	}
	if p.compacts {
		folder, err := m.disk.Chroot(plumbing.NetworkFolder)
		must.Do(t, err)
		base, _, _, err := readJournal(folder)
		if err != nil || base.history.Size() == 0 {
			t.Errorf("the journal was not compacted: %v", err)
		}
	}
	if !hasUnsyncedRefs {
		t.Error("the refs were always synced")
	}
}

// interrupt submits a row while a write fails, and reports what the node has acknowledged.
func (p powerLoss) interrupt(m *member, at int) (isAccepted, isFinal bool) {
	plan := faultfs.CrashAt(at)
	if p.failsFirst {
		plan = faultfs.FailAt(at, syscall.EIO, 7)
	}
	m.disk.SetPlan(plan)

	ctx, cancel := context.WithTimeout(m.w.t.Context(), 40*slotMillis*time.Millisecond)
	defer cancel()
	if p.compacts {
		must.Do(m.w.t, m.node.awaitInLoop(ctx, func() { m.node.compactBytes = 1 }))
	}
	if p.endsRun {
		_ = m.node.Do(ctx, m.repo, func(r *repo.Repo) error { // fails if the fault has come
			_, err := r.CreateTag(ctx, "v1", "master", "")
			return err
		})
	}
	gate := mempool.Of(m.repo.Inside()).Gate()
	kept := gate.Flow().Kept
	_, err := m.repo.SubmitLines(ctx, strings.NewReader(repotest.PutLine("interrupted", 1)),
		repo.SubmitRequest{As: "d0", Branch: "master", Wait: repo.UntilNow})
	<-ctx.Done()
	return err == nil, gate.Flow().Kept > kept
}

func readMaster(t *testing.T, disk *faultfs.FS) string {
	return string(repotest.ReadFile(t, disk, path.Join(plumbing.RefsFolder, "branches", "master")))
}

// interruptOpen returns a disk after another loss of power, while its repository is being recovered.
func interruptOpen(w *world, disk *faultfs.FS, rng *rand.Rand) *faultfs.FS {
	disk.SetPlan(faultfs.CrashAt(rng.IntN(12)))
	if r, err := repo.Open(disk, w.options("d0")); err == nil {
		_ = r.Close() // fails if the disk has crashed
	}
	return disk.CrashClone(rng)
}

// checkStoppedFolder checks that commands find all acknowledged rows in the folder of a node that does not
// run, and that it can be backed up and collected.
func (w *world) checkStoppedFolder(disk *faultfs.FS, least int, after string) {
	t := w.t
	t.Helper()
	r, err := repo.Open(disk, w.options("d0"))
	must.Do(t, err)
	defer r.Close()
	check := func() {
		if got := (&member{w: w, repo: r}).rows(); got < least {
			t.Fatalf("%s: %d rows, want %d", after, got, least)
		}
		if f, err := r.Fsck(t.Context()); err != nil || len(f.Problems) > 0 {
			t.Fatalf("%s: fsck: %v, %+v", after, err, f.Problems)
		}
	}
	check()
	_, err = backup.Copy(t.Context(), backup.FromRepository(r.Inside()), backup.ToFile(faultfs.New(), "backup"))
	must.Do(t, err)
	_, err = r.GC(t.Context())
	must.Do(t, err)
	check()
}
