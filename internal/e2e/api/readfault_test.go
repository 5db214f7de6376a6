package api_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/consensus/directorytree"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	redact "aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/walk"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/repo/store/bucket"
	"aergo/table/saved"
)

// The delegates may still agree on a block that no ref names, and that only this node has.
func TestFailedReadCostsNoBlockThatAwaitsAgreement(t *testing.T) {
	t.Parallel()
	ctx, opts, before := t.Context(), repotest.Options(t), faultfs.New()
	r := repotest.Init(t, before, opts)
	repotest.Put(t, r, "a", "n", 1)
	repotest.CheckoutNew(t, r, "side")
	proposed := repotest.Put(t, r, "b", "n", 2)
	repotest.Checkout(t, r, "master")
	_, err := r.DeleteBranch(ctx, "side", true)
	must.Do(t, err)
	forgetOperations(t, before)

	elsewhere := object.Sum([]byte("only other nodes have it"))
	tree := directorytree.NewTree(r.Inside().Config().DirectoryHead(), "master",
		[]ref.Branch{{Name: "side", Head: proposed}}, []ref.Tag{{Name: "v1", Block: elsewhere, Object: object.Sum(elsewhere[:])}})
	run := func(disk *faultfs.FS) error {
		return withRepository(disk, opts, func(r *repo.Repo) error {
			walk.Retain(r.Inside(), tree)
			_, err := r.GC(ctx)
			return err
		})
	}
	must.Do(t, run(before.Clone()))

	failEachRead(t, before, run, func(disk *faultfs.FS, _ error) error {
		return withRepository(disk, opts, func(r *repo.Repo) error {
			if _, err := r.CreateBranch(ctx, "agreed", proposed.String()); err != nil {
				return err
			}
			return walk.CheckComplete(ctx, r.Inside())
		})
	})
}

// newLeakyDisk returns the disk of a repository in which secret was committed and then overwritten. Each
// version of the row comes with the given further line, in which %s stands for its text.
func newLeakyDisk(t *testing.T, opts repo.Options, further ...string) *faultfs.FS {
	t.Helper()
	disk := faultfs.New()
	r := repotest.Init(t, disk, opts)
	for _, text := range []string{secret, "call back"} {
		repotest.Apply(t, r, noteLine("x", text))
		for _, line := range further {
			repotest.Apply(t, r, fmt.Sprintf(line, text))
		}
		repotest.Commit(t, r, "c")
	}
	return disk.Clone()
}

func tryToErase(t *testing.T, disk *faultfs.FS, opts repo.Options) error {
	return withRepository(disk, opts, func(r *repo.Repo) error {
		_, err := r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "x", Reason: "pasted"})
		return err
	})
}

// The submission would bring the value back after the erasure.
func TestFailedReadHidesNoSubmissionFromAnErasure(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	before := newLeakyDisk(t, opts)
	must.Do(t, withRepository(before, opts, func(r *repo.Repo) error {
		repotest.Submit(t, r, repotest.Draft(t, r, "master", noteLine("x", secret)))
		return nil
	}))

	run := func(disk *faultfs.FS) error { return tryToErase(t, disk, opts) }
	failEachRead(t, before, run, func(_ *faultfs.FS, err error) error {
		if err == nil {
			return errors.New("it has erased beside a waiting submission")
		}
		return nil
	})
}

// A long title is stored outside the row of its file, so the erasure has to read it.
func TestFailedReadLeavesNoErasedValueInAForm(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	title := "On %s " + strings.Repeat("and so on ", 7000)
	before := newLeakyDisk(t, opts, `{"op":"put","table":"aergo-files","key":"t.csv","fields":{"table":"t","title":"`+title+`"}}`)
	before.SetPlan(func(_ int, op faultfs.Op, name string) faultfs.Fault {
		return faultfs.Fault{Crash: op == faultfs.OpRemove && strings.HasSuffix(name, "erasing")}
	})
	if err := tryToErase(t, before, opts); !errors.Is(err, faultfs.ErrCrashed) {
		t.Fatal(err)
	}

	run := func(disk *faultfs.FS) error {
		return withRepository(disk, opts, func(r *repo.Repo) error { return redact.FinishForms(t.Context(), r.Inside()) })
	}
	failEachRead(t, before.SyncedClone(), run, func(disk *faultfs.FS, failure error) error {
		if _, err := disk.Stat(redact.FormsFile); failure != nil && err == nil { // the next erase or gc goes on
			return nil
		}
		return sameOrFailed(nil, repotest.Holders(t, disk, secret), nil)
	})
}

func TestFailedReadHidesNoInterruptedErasure(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	before := newLeakyDisk(t, opts)
	before.SetPlan(func(_ int, op faultfs.Op, name string) faultfs.Fault {
		return faultfs.Fault{Crash: op == faultfs.OpRemove && strings.HasSuffix(name, "erasing")}
	})
	if err := tryToErase(t, before, opts); !errors.Is(err, faultfs.ErrCrashed) {
		t.Fatal(err)
	}

	var report repo.FsckReport
	run := func(disk *faultfs.FS) error {
		return withRepository(disk, opts, func(r *repo.Repo) (err error) {
			report, err = r.Fsck(t.Context())
			return err
		})
	}
	failEachRead(t, before.SyncedClone(), run, func(_ *faultfs.FS, err error) error {
		return sameOrFailed(err, len(report.Problems) > 0, true)
	})
}

// The workbook was saved after the correction, and only its bytes can show that it is free of the value.
func TestFailedReadEmptiesNoSavedFile(t *testing.T) {
	t.Parallel()
	ctx, opts := t.Context(), repotest.Options(t)
	opts.Packs = store.Options{FrameBytes: 512, CacheBytes: 1}
	before := newLeakyDisk(t, opts)
	workbook := base64.StdEncoding.EncodeToString([]byte("PK" + strings.Repeat("harmless ", 8000)))
	must.Do(t, withRepository(before, opts, func(r *repo.Repo) error {
		fields := fmt.Sprintf(`{"path":"t.xlsx","tables":["t"],"base":"%s","part0":{"$bytes":"%s"}}`, repotest.Head(t, r), workbook)
		repotest.Apply(t, r, `{"op":"put","table":"`+saved.Table+`","key":"v","fields":`+fields+`}`)
		repotest.Commit(t, r, "c")
		return nil
	}))

	run := func(disk *faultfs.FS) error { return tryToErase(t, disk, opts) }
	failEachRead(t, before, run, func(disk *faultfs.FS, _ error) error {
		return withRepository(disk, opts, func(r *repo.Repo) error {
			row, err := r.Get(ctx, saved.Table, "v", "")
			if err != nil {
				return err
			}
			return sameOrFailed(nil, len(row.Fields), 4)
		})
	})
}

// The rule refuses any edit of the erased row, so the commit has to follow the origin's correction.
func TestFailedReadLeavesNoCommitWaitingAfterAnErasure(t *testing.T) {
	t.Parallel()
	ctx, w := t.Context(), repotest.NewWorld(t)
	w.Opts.Packs = store.Options{FrameBytes: 512, SealPackBytes: 6 << 10, CacheBytes: 1}
	origin := w.Init("a", "ada")
	_, err := origin.SetContract(ctx, "club", []byte("CREATE TABLE t (id TEXT PRIMARY KEY, note TEXT CHECK (note LIKE '%!'), n INTEGER);"))
	must.Do(t, err)
	repotest.Apply(t, origin, noteLine("x", secret+"!"))
	repotest.Commit(t, origin, "c")
	repotest.Put(t, w.Clone("a", "b", "bob"), "x", "n", 1)
	repotest.Apply(t, origin, noteLine("x", "call back!"))
	repotest.Commit(t, origin, "c")
	eraseSecret(t, origin)

	opts := w.Options("bob")
	run := func(disk *faultfs.FS) error {
		return withRepository(disk, opts, func(r *repo.Repo) error {
			_, err := r.Fetch(ctx, "", "")
			return err
		})
	}
	failEachRead(t, w.Paths["b"].(*faultfs.FS), run, func(disk *faultfs.FS, failure error) error {
		if failure != nil {
			return nil
		}
		return withRepository(disk, opts, func(r *repo.Repo) error { return sameOrFailed(nil, repotest.Field(t, r, "t", "x", "n"), "1") })
	})
}

// A fetch of an erasure commits the unpushed work again. If it fails, the next fetch must succeed.
func TestFailedReadCostsNoWorkWhenAnErasureArrives(t *testing.T) {
	t.Parallel()
	ctx, w := t.Context(), repotest.NewWorld(t)
	w.Opts.Packs = store.Options{FrameBytes: 512, SealPackBytes: 6 << 10} // so that even new objects are read from the disk
	origin := w.Init("a", "ada")
	repotest.Apply(t, origin, noteLine("x", secret))
	repotest.Commit(t, origin, "c")
	clone := w.Clone("a", "b", "bob")
	repotest.CheckoutNew(t, clone, "side")
	repotest.Put(t, clone, "merged", "n", 1)
	repotest.Checkout(t, clone, "master")
	repotest.Put(t, clone, "committed", "n", 2)
	_, err := clone.Merge(ctx, repo.MergeRequest{Source: "side"})
	must.Do(t, err)
	repotest.Apply(t, clone, repotest.PutLine("pending", 3))
	repotest.Apply(t, origin, noteLine("x", "call back"))
	repotest.Commit(t, origin, "c")
	eraseSecret(t, origin)

	opts := w.Options("bob")
	run := func(disk *faultfs.FS) error {
		return withRepository(disk, opts, func(r *repo.Repo) error {
			_, err := r.Fetch(ctx, "", "")
			return err
		})
	}
	failEachRead(t, w.Paths["b"].(*faultfs.FS), run, func(disk *faultfs.FS, failure error) error {
		if failure != nil {
			if err := run(disk); err != nil {
				return fmt.Errorf("the next fetch: %w", err)
			}
		}
		if in := repotest.Holders(t, disk, secret); len(in) > 0 {
			return fmt.Errorf("the secret is in %v", in)
		}
		return withRepository(disk, opts, func(r *repo.Repo) error {
			for _, key := range [...]string{"merged", "committed", "pending"} {
				if _, err := r.Get(ctx, "t", key, ""); err != nil {
					return err
				}
			}
			return walk.CheckComplete(ctx, r.Inside())
		})
	})
}

// owingRemote takes pushes, but cannot let go of erased values.
type owingRemote struct {
	repo.Remote
	hasMerged *bool
}

func (o owingRemote) Merge(ctx context.Context, from exchange.Source, req repo.RemoteMerge) (exchange.RemoteMergeResult, error) {
	out, err := o.Remote.Merge(ctx, from, req)
	if err != nil {
		return out, err
	}
	*o.hasMerged = true
	return out, bucket.ErrPurgeOwed
}

func TestFailedReadHidesNoOwedPurge(t *testing.T) {
	t.Parallel()
	ctx, w := t.Context(), repotest.NewWorld(t)
	w.Opts.Packs = store.Options{FrameBytes: 512, CacheBytes: 1} // so that the count of conflicts reads from the disk
	origin := w.Init("a", "ada")
	repotest.Put(t, origin, "a", "n", 1)
	clone := w.Clone("a", "b", "ada")
	must.Do(t, clone.AddRemote(ctx, "owing", "aergo://owing/prices"))
	repotest.Put(t, clone, "a", "n", 2)
	repotest.Put(t, origin, "a", "n", 3)

	var hasMerged bool
	run := func(disk *faultfs.FS) error {
		hasMerged = false
		return withRepository(w.Paths["a"].(*faultfs.FS).Clone(), w.Options("ada"), func(far *repo.Repo) error {
			opts := w.Options("ada")
			opts.Dial = func(context.Context, string) (repo.Remote, error) {
				return owingRemote{repo.AsRemote(far), &hasMerged}, nil
			}
			return withRepository(disk, opts, func(r *repo.Repo) error {
				_, err := r.Push(ctx, repo.PushRequest{Remote: "owing"})
				return err
			})
		})
	}
	failEachRead(t, w.Paths["b"].(*faultfs.FS), run, func(_ *faultfs.FS, err error) error {
		return sameOrFailed(nil, errors.Is(err, bucket.ErrPurgeOwed), hasMerged)
	})
	if !hasMerged {
		t.Error("no push has reached the remote")
	}
}

// Repair discards what it cannot read, so it must not take a failed read for damage.
func TestFailedReadMakesRepairDiscardNothing(t *testing.T) {
	t.Parallel()
	ctx, opts := t.Context(), repotest.Options(t)
	before := newBusyDisk(t, opts)
	run := func(disk *faultfs.FS) error {
		return withRepository(disk, opts, func(r *repo.Repo) error {
			_, err := r.Repair(ctx, repo.RepairRequest{})
			return err
		})
	}
	want := contents(t, before)
	failEachRead(t, before, run, func(disk *faultfs.FS, _ error) error { return sameOrFailed(nil, contents(t, disk), want) })
}
