package repo_test

import (
	"context"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/refedit"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/table"
	"aergo/table/value"
)

// acknowledge adds a row to a branch as a client of a server does.
func acknowledge(ctx context.Context, r *repo.Repo, name ref.Name, row string) error {
	_, err := edit.RunOnTip(ctx, r.Inside(), name, "sql", func(s *edit.Script) error {
		s.Acknowledge()
		fields := []value.Field{{Name: "v", Enc: value.AppendText(nil, row)}}
		return s.Write([]table.Spec{{Code: table.Put, Table: "t", Key: repotest.RowKey(row), Fields: fields}})
	})
	return err
}

func wantAcknowledged(t *testing.T, r *repo.Repo, want uint64) {
	t.Helper()
	st, err := r.Status(t.Context())
	must.Do(t, err)
	if st.Acknowledged != want {
		t.Errorf("%s has %d acknowledged transactions, want %d", st.Branch, st.Acknowledged, want)
	}
}

func TestAcknowledgedTransactionsOutlastACrashOfTheirMerge(t *testing.T) {
	merge := func(ctx context.Context, r *repo.Repo) error {
		_, err := r.Merge(ctx, repo.MergeRequest{Source: "next"})
		return err
	}
	all := []command{
		do("branch", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.CreateBranch(ctx, "next", "")
			return err
		}),
		do("a", func(ctx context.Context, r *repo.Repo) error { return acknowledge(ctx, r, "master", "a") }),
		do("b", func(ctx context.Context, r *repo.Repo) error { return acknowledge(ctx, r, "next", "b") }),
		do("merge", merge),
	}
	d, rng := newFaultHarness(t), random.New(t)
	before := d.initAndRecord(all)[3]
	for n, done := 0, false; !done; n++ {
		disk := d.restore(before, all[3])
		disk.SetPlan(faultfs.CrashAt(n))
		_ = all[3].run(d) // it fails unless the crash comes too late
		done = disk.Ops() <= n
		for _, crashed := range []*faultfs.FS{disk.CrashClone(rng), disk.SyncedClone()} {
			must.Do(t, d.open(crashed, func(r *repo.Repo) error {
				must.Do(t, merge(t.Context(), r))
				if got := repotest.Field(t, r, "t", "a", "v") + repotest.Field(t, r, "t", "b", "v"); got != `"a""b"` {
					t.Errorf("crash at write %d: got %s", n, got)
				}
				wantAcknowledged(t, r, 0)
				return nil
			}))
			must.Do(t, d.checkUsable(crashed))
		}
	}
}

func TestPullCommitsAcknowledgedTransactionsOnlyToMergeThem(t *testing.T) {
	w, ctx := repotest.NewWorld(t), t.Context()
	origin := w.Init("origin", "ada")
	clone := w.Clone("origin", "clone", "ada")
	must.Do(t, acknowledge(ctx, clone, "master", "a"))
	for _, want := range []uint64{1, 0} {
		_, err := clone.Pull(ctx, repo.PullRequest{})
		must.Do(t, err)
		wantAcknowledged(t, clone, want)
		repotest.Put(t, origin, "b", "n", int(want))
	}
	repotest.WantField(t, clone, "a", "v", `"a"`)
}

func TestNewBranchLeavesAcknowledgedTransactionsOnAPinnedBranch(t *testing.T) {
	opts := repotest.Options(t)
	opts.DerivedPath = t.TempDir()
	r := repotest.Init(t, faultfs.New(), opts)
	unmark := refedit.MarkServed(r.Inside(), "master")
	refedit.MarkPinned(r.Inside(), "master")
	must.Do(t, acknowledge(t.Context(), r, "master", "a"))
	unmark()

	repotest.CheckoutNew(t, r, "trial")
	repotest.Checkout(t, r, "master")
	wantAcknowledged(t, r, 1)
}

func TestUndoLeavesUnmarkedTransactionsOfAnEarlierServer(t *testing.T) {
	opts := repotest.Options(t)
	opts.Args = []string{"sql", "--serve"}
	r := repotest.Init(t, faultfs.New(), opts)
	_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: "CREATE TABLE t (id INT PRIMARY KEY)"}, nil)
	must.Do(t, err)
	_, err = r.Undo(t.Context())
	wantError(t, "undo", err, plumbing.ErrCannotUndo)
}
