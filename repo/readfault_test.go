package repo_test

import (
	"context"
	"encoding/json"
	"testing"

	"aergo/internal/test/must"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
)

// ask returns a command that calls fn on the local repository, and leaves its result in d.answer.
func ask[T any](name string, fn func(ctx context.Context, r *repo.Repo) (T, error)) command {
	return command{name: name, run: func(d *faultHarness) error {
		return d.open(d.here, func(r *repo.Repo) error {
			result, err := fn(d.t.Context(), r)
			if err != nil {
				return err
			}
			encoded, err := json.Marshal(result)
			d.answer = string(encoded)
			return err
		})
	}}
}

// riskyCommands follow commands. They report conflicts, or discard something.
func riskyCommands() []command {
	type ctx = context.Context
	return []command{
		do("branch", func(c ctx, r *repo.Repo) error {
			_, err := r.CheckoutNew(c, "rival", "")
			return err
		}),
		doApply(`{"op":"put","table":"t","key":"a","fields":{"n":7}}`), doCommit("seven"),
		doCheckout("master"),
		doApply(`{"op":"put","table":"t","key":"a","fields":{"n":8}}`), doCommit("eight"),
		ask("merge with a conflict", func(c ctx, r *repo.Repo) (repo.MergeResult, error) {
			return r.Merge(c, repo.MergeRequest{Source: "rival"})
		}),
		ask("status", func(c ctx, r *repo.Repo) (repo.Status, error) { return r.Status(c) }),
		ask("resolve", func(c ctx, r *repo.Repo) (repo.Decision, error) {
			return r.Decide(c, repo.ResolveRequest{Table: "t", Key: "a", Side: object.ModeTheirs})
		}),
		doApply(`{"op":"put","table":"t","key":"s1","fields":{"n":1234}}`), doCommit("secret"),
		ask("revert", func(c ctx, r *repo.Repo) (repo.CommitResult, error) { return r.Revert(c, "HEAD", "") }),
		doApply(`{"op":"put","table":"t","key":"b","fields":{"n":5}}`),
		ask("stash", func(c ctx, r *repo.Repo) (repo.Stash, error) { return r.StashPending(c) }),
		ask("gc beside a stash", func(c ctx, r *repo.Repo) (uint64, error) {
			report, err := r.GC(c)
			return report.ObjectsAfter, err // its bytes vary with the order of the walk
		}),
		ask("list stashes", func(c ctx, r *repo.Repo) ([]repo.Stash, error) { return r.Stashes(c) }),
		ask("pop", func(c ctx, r *repo.Repo) (repo.Stash, error) { return r.PopStash(c, 0) }),
		ask("amend", func(c ctx, r *repo.Repo) (repo.CommitResult, error) {
			return r.Amend(c, repo.CommitRequest{Message: "amended"}, false)
		}),
		ask("erase", func(c ctx, r *repo.Repo) (repo.EraseResult, error) {
			return r.Erase(c, repo.EraseRequest{Table: "t", Key: "s1", Reason: "a mistake"})
		}),
		ask("prune", func(c ctx, r *repo.Repo) (repo.PruneReport, error) {
			report, err := r.Prune(c, repo.PruneRequest{Keep: repo.Retention{Commits: 1}})
			report.BytesAfter = 0
			return report, err
		}),
	}
}

func TestFailedReadChangesNoResult(t *testing.T) {
	t.Parallel()
	d := newFaultHarness(t)
	all := append(commands(), riskyCommands()...)
	for i, s := range d.initAndRecord(all) {
		d.failReads(all[i], s, i%faultStride(t), faultStride(t))
	}
}

// A pop would take an older stash, and gc would discard what an erasure has written.
func TestFailedReadHidesNoStashAndNoErasure(t *testing.T) {
	t.Parallel()
	type ctx = context.Context
	d := newFaultHarness(t)
	all := []command{
		doApply(`{"op":"put","table":"t","key":"a","fields":{"n":1234}}`), doCommit("secret"),
		do("publish", func(c ctx, r *repo.Repo) error {
			far, _, err := repo.Clone(c, d.far, d.options("ada"), repo.CloneRequest{From: "here"})
			if err != nil {
				return err
			}
			return far.Close()
		}),
		doApply(`{"op":"put","table":"t","key":"a","fields":{"n":1}}`), doCommit("public"),
		ask("erase", func(c ctx, r *repo.Repo) (repo.EraseResult, error) {
			return r.Erase(c, repo.EraseRequest{Table: "t", Key: "a", Reason: "a mistake"})
		}),
		doApply(`{"op":"put","table":"t","key":"a","fields":{"n":2}}`),
		ask("stash", func(c ctx, r *repo.Repo) (repo.Stash, error) { return r.StashPending(c) }),
		ask("list", func(c ctx, r *repo.Repo) ([2]int, error) {
			stashes, err := r.Stashes(c)
			if err != nil {
				return [2]int{}, err
			}
			erasures, err := plumbing.ReadErasures(c, r.Inside())
			return [2]int{len(stashes), len(erasures)}, err
		}),
	}
	stages := d.initAndRecord(all)
	if d.answer != "[1,1]" {
		t.Fatalf("the numbers of stashes and erasures are %s", d.answer)
	}
	d.failReads(all[len(all)-1], stages[len(all)-1], 0, 1)
}

// failReads fails some reads of a command, one at a time. The command must then fail, or do and say what it
// would have done and said.
func (d *faultHarness) failReads(c command, s stage, first, stride int) {
	t := d.t
	d.restore(s, c)
	d.answer = ""
	must.Do(t, c.run(d))
	want := d.answer

	for n, hasFailed := first, true; hasFailed; n += stride {
		disk := d.restore(s, c)
		disk.FailRead(n)
		err := c.run(d)
		hasFailed = disk.EndReadFault()
		if err == nil && d.answer != want {
			t.Errorf("%s, read %d: the result is\n%s\nand not\n%s", c.name, n, d.answer, want)
		}

		d.now = s.now
		got, seeErr := d.observe(disk)
		if seeErr != nil || got != s.after && (err == nil || got != s.before) {
			t.Errorf("%s, read %d, says %v: %v\n%s\n\nwant:\n%s", c.name, n, err, seeErr, got, s.after)
		}
		if err != nil || !hasFailed || got == "nothing" {
			continue
		}
		if err := d.checkUsable(disk); err != nil { // it has succeeded without something that it asked for
			t.Errorf("%s, read %d: %v", c.name, n, err)
		}
	}
}
