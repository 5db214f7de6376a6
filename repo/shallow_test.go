package repo_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/table/value"
)

// heights returns the heights of the blocks in the log of rev, separated by spaces.
func heights(t testing.TB, r *repo.Repo, rev string) string {
	t.Helper()
	var out []string
	must.Do(t, r.Log(t.Context(), rev, 0, func(b repo.Block) error {
		out = append(out, fmt.Sprint(b.Height))
		return nil
	}))
	return strings.Join(out, " ")
}

func TestShallowCloneCanPullPushAndDeepen(t *testing.T) {
	repotest.Everywhere(t, func(t *testing.T, w *repotest.World) {
		up := w.Init("up", "ada")
		for i := range 10 {
			repotest.Put(t, up, fmt.Sprint("k", i), "n", i)
		}
		_, all, err := w.TryClone("all", "bob", repo.CloneRequest{From: "up"})
		must.Do(t, err)
		r, c := w.CloneOf("part", "bob", repo.CloneRequest{From: "up", Depth: 3})
		if c.Transfer.Objects >= all.Transfer.Objects || c.Lacking == nil || len(c.Lacking.Boundary) != 1 {
			t.Errorf("cloned %+v; all of it is %+v", c, all.Transfer)
		}
		if got := heights(t, r, ""); got != "10 9 8" {
			t.Errorf("log shows %s", got)
		}
		repotest.WantField(t, r, "k0", "n", "0")
		v := repotest.Sound(t, r)
		if v.Blocks != 3 || v.Beyond != 8 {
			t.Errorf("verified %+v", v)
		}
		if _, err := r.Get(t.Context(), "t", "k0", "master@4"); !errors.Is(err, repo.ErrBeyond) {
			t.Errorf("a row beyond the boundary: %v", err)
		}

		// Both repositories commit, and each receives the other's change.
		repotest.Put(t, up, "k0", "n", 100)
		repotest.Put(t, r, "k1", "n", 101)
		p, err := r.Pull(t.Context(), repo.PullRequest{})
		must.Do(t, err)
		if p.Applied != 1 {
			t.Errorf("pulled %+v", p)
		}
		repotest.Sound(t, r)
		pushed, err := r.Push(t.Context(), repo.PushRequest{})
		must.Do(t, err)
		if pushed.Behind != nil || pushed.Applied != 1 {
			t.Errorf("pushed %+v", pushed)
		}
		repotest.WantField(t, up, "k1", "n", "101")
		repotest.Sound(t, up)
		_, err = r.GC(t.Context())
		must.Do(t, err)
		repotest.Sound(t, r)

		_, err = r.Deepen(t.Context(), repo.DeepenRequest{Depth: 8})
		must.Do(t, err)
		if v := repotest.Sound(t, r); v.Beyond != 5 {
			t.Errorf("verified %+v, log %s", v, heights(t, r, ""))
		}
		_, err = r.Deepen(t.Context(), repo.DeepenRequest{Depth: repo.Unshallow})
		must.Do(t, err)
		if v := repotest.Sound(t, r); v.Beyond != 0 || r.Inside().Partial() != nil {
			t.Errorf("verified %+v, lacks %+v", v, r.Inside().Partial())
		}
		repotest.WantField(t, r, "k0", "n", "100")
		_, err = r.Undo(t.Context())
		must.Do(t, err)
		if r.Inside().Partial() == nil {
			t.Error("an undone fetch has not put the boundary back")
		}
		repotest.Sound(t, r)
		_, err = r.GC(t.Context())
		must.Do(t, err)
		repotest.Sound(t, r)
	})
}

// newUpstreamWithTables creates the repository "up" with three large tables, followed by two small commits
// with the tag v1 between them.
func newUpstreamWithTables(t testing.TB, w *repotest.World) *repo.Repo {
	t.Helper()
	up := w.Init("up", "ada")
	for _, name := range []string{"a", "b", "c"} {
		var csv strings.Builder
		csv.WriteString("key,n\n")
		for i := range 2000 {
			fmt.Fprintf(&csv, "row-%05d,%d\n", i, i*7919)
		}
		_, err := up.Import(t.Context(), strings.NewReader(csv.String()), repo.ImportRequest{Table: name, Format: "csv", Key: []string{"key"}})
		must.Do(t, err)
		repotest.Commit(t, up, "rows of "+name)
	}
	// Change the Directory, so that later blocks cite a Directory with a history. Every clone must hold all
	// of that history.
	w.Change(up, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	repotest.Apply(t, up, `{"op":"put","table":"b","key":"row-00007","fields":{"n":1}}`)
	repotest.Commit(t, up, "a change")
	w.Change(up, repotest.Granted(directory.Anyone, "*", directory.Read))
	_, err := up.CreateTag(t.Context(), "v1", "", "first")
	must.Do(t, err)
	repotest.Apply(t, up, `{"op":"put","table":"b","key":"row-00008","fields":{"n":2}}`,
		`{"op":"put","table":"a","key":"row-00008","fields":{"n":2}}`)
	repotest.Commit(t, up, "another change")
	return up
}

func TestFilteredCloneHoldsOnlyChosenTablesAndIsReadOnly(t *testing.T) {
	repotest.Everywhere(t, func(t *testing.T, w *repotest.World) {
		ctx := t.Context()
		up := newUpstreamWithTables(t, w)
		_, all, err := w.TryClone("all", "bob", repo.CloneRequest{From: "up"})
		must.Do(t, err)
		r, c := w.CloneOf("part", "bob", repo.CloneRequest{From: "up", Tables: []string{"b"}})
		if 2*c.Transfer.Bytes >= all.Transfer.Bytes || c.Lacking == nil {
			t.Errorf("cloned %+v; all of it is %+v", c, all.Transfer)
		}
		if got := heights(t, r, ""); got != "5 4 3 2 1 0" {
			t.Errorf("log shows %s", got)
		}
		for at, want := range map[string]string{"": "1", "v1~1": "55433"} {
			row, err := r.Get(ctx, "b", "row-00007", at)
			must.Do(t, err)
			if got := string(value.AppendJSON(nil, row.Fields[0].Enc)); got != want {
				t.Errorf("at %q: %s, want %s", at, got, want)
			}
		}
		n := 0
		must.Do(t, r.Rows(ctx, "b", "", func(repo.Row) error { n++; return nil }))
		tables, err := r.Tables(ctx, "")
		must.Do(t, err)
		if n != 2000 || len(tables) != 1 || tables[0] != (repo.Table{Name: "b", Rows: 2000}) {
			t.Errorf("%d rows, tables %+v", n, tables)
		}
		var differ []string
		must.Do(t, r.Diff(ctx, "master~4", "", "", func(d repo.Difference) error { differ = append(differ, d.Table); return nil }))
		if len(differ) != 2001 { // 2000 rows, and the table itself
			t.Errorf("%d rows differ", len(differ))
		}
		if _, err := r.Get(ctx, "a", "row-00007", ""); !errors.Is(err, repo.ErrOtherTable) {
			t.Errorf("a row of another table: %v", err)
		}
		if _, err := r.ApplyLines(ctx, strings.NewReader(`{"op":"put","table":"b","key":"x","fields":{"n":1}}`)); !errors.Is(err,
			plumbing.ErrFiltered) {
			t.Errorf("a change: %v", err)
		}
		if _, err := r.Commit(ctx, repo.CommitRequest{Message: "empty", AllowEmpty: true}); !errors.Is(err, plumbing.ErrFiltered) {
			t.Errorf("a commit: %v", err)
		}
		if v := repotest.Sound(t, r); v.Blocks != 0 || v.Proved != 6 || v.Signatures == 0 {
			t.Errorf("verified %+v", v)
		}

		repotest.Apply(t, up, `{"op":"put","table":"b","key":"row-00009","fields":{"n":3}}`,
			`{"op":"put","table":"c","key":"row-00008","fields":{"n":2}}`)
		repotest.Commit(t, up, "yet another change")
		p, err := r.Pull(ctx, repo.PullRequest{})
		must.Do(t, err)
		if !p.FastForward {
			t.Errorf("pulled %+v", p)
		}
		if got := repotest.Field(t, r, "b", "row-00009", "n"); got != "3" {
			t.Errorf("after a pull: %s", got)
		}
		repotest.Sound(t, r)
		_, err = r.GC(ctx)
		must.Do(t, err)
		if v := repotest.Sound(t, r); v.Proved != 7 {
			t.Errorf("verified %+v", v)
		}
		if _, _, err := w.TryClone("second", "bob", repo.CloneRequest{From: "part"}); !errors.Is(err, repo.ErrRemotePartial) {
			t.Errorf("a clone of it: %v", err)
		}
		both, _ := w.CloneOf("both", "bob", repo.CloneRequest{From: "up", Tables: []string{"c", "b"}, Depth: 1})
		if v := repotest.Sound(t, both); v.Proved != 1 || v.Beyond == 0 {
			t.Errorf("verified %+v", v)
		}
		if got := repotest.Field(t, both, "c", "row-00008", "n"); got != "2" {
			t.Errorf("in a clone of two tables: %s", got)
		}
	})
}

func TestCloneThatEndsAtARevision(t *testing.T) {
	repotest.Everywhere(t, func(t *testing.T, w *repotest.World) {
		ctx := t.Context()
		up := newUpstreamWithTables(t, w)
		v1, err := up.Resolve(ctx, "v1")
		must.Do(t, err)
		for i, at := range []string{"v1", "master~1", "master@4", "HEAD~", v1.ID.String(), v1.ID.Short()} {
			r, c := w.CloneOf(fmt.Sprint("part", i), "bob", repo.CloneRequest{From: "up", At: at})
			if c.Head != v1.ID || c.Branch != "master" || len(c.Branches) != 0 || len(c.Tags) != 1 || repotest.Head(t, r) != v1.ID {
				t.Errorf("at %s: %+v", at, c)
			}
			if has, err := repotest.Chain(r).Objects.Has(ctx, repotest.Head(t, up)); has || err != nil {
				t.Errorf("at %s: what is later came, too", at)
			}
			if v := repotest.Sound(t, r); v.Blocks != 5 {
				t.Errorf("at %s: verified %+v", at, v)
			}
			if i > 0 {
				continue
			}
			p, err := r.Pull(ctx, repo.PullRequest{})
			must.Do(t, err)
			if !p.FastForward || repotest.Head(t, r) != repotest.Head(t, up) {
				t.Errorf("pulled %+v", p)
			}
			repotest.Sound(t, r)
		}
		for _, at := range []string{"v2", "master~9", "master@9", "master@x", "ffffffffff", "~"} {
			if _, _, err := w.TryClone("none", "bob", repo.CloneRequest{From: "up", At: at}); !errors.Is(err, repo.ErrNoRevision) {
				t.Errorf("at %s: %v", at, err)
			}
		}
		r, c := w.CloneOf("shallow", "bob", repo.CloneRequest{From: "up", At: "v1", Depth: 1})
		if c.Head != v1.ID || heights(t, r, "") != "4" {
			t.Errorf("cloned %+v", c)
		}
		repotest.Sound(t, r)
	})
}

func TestShallowCloneMergesAcrossItsBoundary(t *testing.T) {
	repotest.Everywhere(t, func(t *testing.T, w *repotest.World) {
		ctx := t.Context()
		up := w.Init("up", "ada")
		repotest.Put(t, up, "a", "n", 1)
		_, err := up.CreateBranch(ctx, "old", "")
		must.Do(t, err)
		_, err = up.CheckoutNew(ctx, "side", "")
		must.Do(t, err)
		for i := range 4 {
			repotest.Put(t, up, fmt.Sprint("s", i), "n", i)
		}
		repotest.Put(t, up, "a", "n", 7)
		_, err = up.Checkout(ctx, "master")
		must.Do(t, err)
		for i := range 4 {
			repotest.Put(t, up, fmt.Sprint("m", i), "n", i)
		}
		repotest.Put(t, up, "a", "n", 8)
		m, err := up.Merge(ctx, repo.MergeRequest{Source: "side"})
		must.Do(t, err)
		if m.Applied != 4 || len(m.Excluded) != 1 {
			t.Fatalf("merged %+v", m)
		}
		repotest.Put(t, up, "last", "n", 1)

		// Depending on the depth, the boundary lies before the merged blocks or at them.
		for depth, want := range map[uint64]string{1: "8", 2: "8 7", 3: "8 7 6", 5: "8 7 6 5 4"} {
			r, c := w.CloneOf(fmt.Sprint("part", depth), "bob", repo.CloneRequest{From: "up", Depth: depth})
			if got := heights(t, r, ""); got != want {
				t.Errorf("depth %d: log shows %s", depth, got)
			}
			v := repotest.Sound(t, r)
			if v.Beyond == 0 || v.Blocks < depth {
				t.Errorf("depth %d: verified %+v of %+v", depth, v, c)
			}
			repotest.WantField(t, r, "s0", "n", "0")
			repotest.WantField(t, r, "a", "n", "8")
			_, err = r.GC(ctx)
			must.Do(t, err)
			repotest.Sound(t, r)
		}

		// A clone of only the newest block learns the merge's exclusions from the verdict tree, and can merge
		// blocks that descend from its head.
		r, _ := w.CloneOf("one", "bob", repo.CloneRequest{From: "up", Depth: 1})
		var beyond []repo.Exclusion
		must.Do(t, r.Excluded(ctx, "", func(x repo.Exclusion) error { beyond = append(beyond, x); return nil }))
		if len(beyond) != 1 || !beyond[0].Block.IsZero() || beyond[0].Table == "" {
			t.Errorf("excluded before the boundary: %+v", beyond)
		}
		_, err = r.Checkout(ctx, "master")
		must.Do(t, err)
		repotest.Put(t, up, "last", "n", 2)
		repotest.Put(t, r, "last", "n", 3)
		repotest.Put(t, r, "mine", "n", 3)
		p, err := r.Pull(ctx, repo.PullRequest{})
		must.Do(t, err)
		if p.Applied != 0 || len(p.Excluded) != 1 {
			t.Errorf("pulled %+v", p)
		}
		found, err := r.InTheWay(ctx, p.MergeResult, 5)
		must.Do(t, err)
		if len(found) != 1 {
			t.Errorf("%d conflicts", len(found))
		}
		n := 0
		if err := r.Conflicts(ctx, "", func(repo.Conflict) error { n++; return nil }); err != nil || n != 2 {
			t.Errorf("%d conflicts, and then %v", n, err)
		}
		repotest.Sound(t, r)
		pushed, err := r.Push(ctx, repo.PushRequest{})
		must.Do(t, err)
		if pushed.Behind != nil {
			t.Errorf("pushed %+v", pushed)
		}
		repotest.Sound(t, r)
		repotest.Sound(t, up)

		// Fetching a branch that forked before the boundary also brings the block that it is based on.
		_, err = up.Checkout(ctx, "old")
		must.Do(t, err)
		repotest.Put(t, up, "from-old", "n", 1)
		_, err = r.Fetch(ctx, "", "old")
		must.Do(t, err)
		repotest.Sound(t, r)
		merged, err := r.Merge(ctx, repo.MergeRequest{Source: "origin/old"})
		must.Do(t, err)
		if merged.Applied != 1 {
			t.Errorf("merged %+v", merged)
		}
		repotest.Sound(t, r)
		// Merge a branch that was already merged before the boundary, so the clone lacks the block with the
		// reasons for its exclusions.
		merged, err = r.Merge(ctx, repo.MergeRequest{Source: "origin/side"})
		if err != nil || !merged.UpToDate || len(merged.Overruled) != 1 {
			t.Errorf("merge of what is merged: %+v, %v", merged, err)
		}
	})
}

func TestShallowCloneSaysWhatItCannotDo(t *testing.T) {
	repotest.Everywhere(t, func(t *testing.T, w *repotest.World) {
		ctx := t.Context()
		up := w.Init("up", "ada")
		repotest.Put(t, up, "a", "n", 1)
		repotest.Put(t, up, "z", "n", 1)
		far := w.Clone("up", "far", "bob")
		for i := range 5 {
			repotest.Put(t, up, "a", "n", 10+i)
		}
		_, err := up.CreateTag(ctx, "v1", "master~3", "old")
		must.Do(t, err)
		_, err = up.CheckoutNew(ctx, "fork", "master~4")
		must.Do(t, err)
		repotest.Put(t, up, "b", "n", 1)
		repotest.Put(t, up, "b", "n", 2)
		repotest.Put(t, up, "b", "n", 3)
		r, c := w.CloneOf("part", "bob", repo.CloneRequest{From: "up", Branch: "master", Depth: 1})
		if len(c.Tags) != 0 {
			t.Errorf("tags %+v, of which nothing is here", c.Tags)
		}
		_, err = r.CreateBranch(ctx, "past", "master~3")
		if _, tagErr := r.CreateTag(ctx, "past", "master~3", ""); !errors.Is(err, repo.ErrBeyond) || !errors.Is(tagErr, repo.ErrBeyond) {
			t.Errorf("a name for a block beyond the boundary: %v, %v", err, tagErr)
		}
		repotest.Put(t, r, "c", "n", 1)
		var beyond []error
		_, err = r.Merge(ctx, repo.MergeRequest{Source: "origin/fork"})
		beyond = append(beyond, err)
		_, err = r.Get(ctx, "t", "a", "master~3")
		beyond = append(beyond, err)
		_, err = r.Show(ctx, "master~3")
		beyond = append(beyond, err)
		if blamed, err := r.Blame(ctx, "t", "z", ""); err != nil || !blamed[0].IsCutOff {
			t.Errorf("blame of a value from before the boundary: %+v, %v", blamed, err)
		}
		beyond = append(beyond, r.Log(ctx, "master~3", 0, func(repo.Block) error { return nil }))
		for i, err := range beyond {
			if !errors.Is(err, repo.ErrBeyond) {
				t.Errorf("case %d: %v", i, err)
			}
		}
		// Other repositories can fetch from a shallow clone only the history that it has.
		if _, err := far.Fetch(ctx, "part", "master"); !errors.Is(err, repo.ErrRemotePartial) {
			t.Errorf("a fetch from it: %v", err)
		}
		if _, err := r.Push(ctx, repo.PushRequest{Remote: "far", Branch: "mine"}); !errors.Is(err, repo.ErrBeyond) ||
			errors.Is(err, repo.ErrRemotePartial) {
			t.Errorf("a push to who lacks the rest: %v", err)
		}
		if _, _, err := w.TryClone("again", "bob", repo.CloneRequest{From: "part"}); !errors.Is(err, repo.ErrRemotePartial) {
			t.Errorf("a clone of it: %v", err)
		}
		again, _ := w.CloneOf("less", "bob", repo.CloneRequest{From: "part", Depth: 1})
		repotest.WantField(t, again, "c", "n", "1")
		repotest.Sound(t, again)
		repotest.Sound(t, far)
		_, err = r.CreateBranch(ctx, "edge", "origin/master~1")
		must.Do(t, err)
		repotest.Sound(t, r)

		_, err = r.Deepen(ctx, repo.DeepenRequest{Depth: 6})
		must.Do(t, err)
		if m, err := r.Merge(ctx, repo.MergeRequest{Source: "origin/fork"}); err != nil || m.Applied != 3 {
			t.Errorf("merged %+v: %v", m, err)
		}
		if tags, err := r.Tags(ctx); err != nil || len(tags) != 1 {
			t.Errorf("tags %+v: %v", tags, err)
		}
		repotest.Sound(t, r)
		if _, err := r.Deepen(ctx, repo.DeepenRequest{}); !errors.Is(err, plumbing.ErrDepth) {
			t.Errorf("depth 0: %v", err)
		}
	})
}

// Deepening a shallow clone is atomic: if it is interrupted, neither the boundary nor anything else has
// changed.
func TestDeepenIsAtomicAcrossCrashes(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	d := newFaultHarness(t)
	d.now = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	far, err := repo.Init(ctx, d.far, d.options("ada"))
	must.Do(t, err)
	for i := range 6 {
		repotest.Put(t, far, fmt.Sprint("k", i%3), "n", i)
	}
	must.Do(t, far.Close())
	r, _, err := repo.Clone(ctx, d.here, d.options("bob"), repo.CloneRequest{From: "far", Depth: 2})
	must.Do(t, err)
	must.Do(t, r.Close())
	deepen := func(depth uint64) command {
		return do("deepen", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Deepen(ctx, repo.DeepenRequest{Depth: depth})
			return err
		})
	}
	all := []command{
		farApply(`{"op":"put","table":"t","key":"far","fields":{"n":1}}`), farCommit(),
		do("fetch", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Fetch(ctx, "", "")
			return err
		}),
		do("merge", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Merge(ctx, repo.MergeRequest{Source: "origin/master"})
			return err
		}),
		deepen(5),
		deepen(repo.Unshallow),
		do("undo", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.Undo(ctx)
			return err
		}),
		do("gc", func(ctx context.Context, r *repo.Repo) error {
			_, err := r.GC(ctx)
			return err
		}),
		deepen(repo.Unshallow),
	}
	d.crashEverywhere(all, d.recordStages(all))
}

func TestPartialCloneNeedsValidBoundaryRecord(t *testing.T) {
	ctx := t.Context()
	w := repotest.NewWorld(t)
	up := w.Init("up", "ada")
	for i := range 5 {
		repotest.Put(t, up, "a", "n", i)
	}
	r, c := w.CloneOf("part", "bob", repo.CloneRequest{From: "up", Depth: 2})
	fs := w.Paths["part"]
	good := repotest.ReadFile(t, fs, "config.json")
	state := func(lacking *repo.Partial) {
		t.Helper()
		var settings map[string]any
		must.Do(t, json.Unmarshal(good, &settings))
		settings["partial"] = lacking
		changed, err := json.Marshal(settings)
		must.Do(t, err)
		repotest.WriteFile(t, fs, "config.json", changed)
	}
	for name, bad := range map[string]*repo.Partial{
		"nothing":     {},
		"zero":        {Boundary: []object.Hash{{}}},
		"twice":       {Boundary: []object.Hash{c.Head, c.Head}},
		"no table":    {Tables: []string{""}},
		"table twice": {Tables: []string{"t", "t"}},
		"order":       {Tables: []string{"t", "a"}},
		"too long":    {Boundary: make([]object.Hash, 1<<13+1)},
	} {
		state(bad)
		if _, err := repo.Open(fs, w.Options("bob", "part")); err == nil {
			t.Errorf("%s: a statement that nobody has written is taken", name)
		}
	}

	// A clone that has lost the record of its boundary is damaged. Fsck must say so, and gc must refuse to
	// run rather than delete more.
	state(nil)
	forgetful, err := repo.Open(fs, w.Options("bob", "part"))
	must.Do(t, err)
	if f, err := forgetful.Fsck(ctx); err != nil || len(f.Problems) == 0 {
		t.Errorf("fsck finds %+v: %v", f.Problems, err)
	}
	if _, err := forgetful.GC(ctx); err == nil {
		t.Error("gc has cleaned up")
	}
	must.Do(t, forgetful.Close())
	repotest.WriteFile(t, fs, "config.json", good)
	repotest.Sound(t, r)
}

// A shallow clone accepts a push, and takes only the part of the history that is new to it.
func TestPushToAShallowClone(t *testing.T) {
	repotest.Everywhere(t, func(t *testing.T, w *repotest.World) {
		ctx := t.Context()
		up := w.Init("up", "ada")
		for i := range 6 {
			repotest.Put(t, up, "a", "n", i)
		}
		far := w.Clone("up", "far", "bob")
		mine := w.Clone("up", "mine", "mallory")
		r, _ := w.CloneOf("part", "bob", repo.CloneRequest{From: "up", Depth: 2})
		repotest.Put(t, far, "b", "n", 1)
		p, err := far.Push(ctx, repo.PushRequest{Remote: "part"})
		must.Do(t, err)
		if p.Applied != 1 || p.Behind != nil {
			t.Errorf("pushed %+v", p)
		}
		repotest.WantField(t, r, "b", "n", "1")
		repotest.Sound(t, r)
		// Push a branch that forks before the boundary.
		_, err = far.CheckoutNew(ctx, "old", "master~5")
		must.Do(t, err)
		repotest.Put(t, far, "c", "n", 1)
		p, err = far.Push(ctx, repo.PushRequest{Remote: "part", Branch: "old"})
		must.Do(t, err)
		if !p.Created {
			t.Errorf("pushed %+v", p)
		}
		repotest.Sound(t, r)
		// Push a branch whose blocks are foreign to the clone, because another identity made them. Its first
		// block is added to the boundary.
		_, err = mine.CheckoutNew(ctx, "theirs", "master~5")
		must.Do(t, err)
		repotest.Put(t, mine, "d", "n", 1)
		if p, err := mine.Push(ctx, repo.PushRequest{Remote: "part", Branch: "theirs"}); err != nil || !p.Created || p.Applied != 1 {
			t.Errorf("a branch that begins beyond the boundary: %+v, %v", p, err)
		}
		repotest.Sound(t, r)
		if p, err = mine.Push(ctx, repo.PushRequest{Remote: "part", Branch: "master"}); err != nil || p.Applied != 1 {
			t.Errorf("pushed %+v: %v", p, err)
		}
		repotest.WantField(t, r, "d", "n", "1")
		_, err = r.GC(ctx)
		must.Do(t, err)
		repotest.Sound(t, r)
	})
}

// A shallow clone holds the header of each block that one of its batches refers to. That header must not let
// the block skip execution when a branch later leads to it.
func TestShallowCloneExecutesBlockKnownOnlyByHeader(t *testing.T) {
	ctx := t.Context()
	w := repotest.NewWorld(t)
	up := w.Init("up", "ada")
	for i := range 4 {
		repotest.Put(t, up, "a", "n", i)
	}
	_, err := up.CheckoutNew(ctx, "side", "")
	must.Do(t, err)
	_, err = up.Checkout(ctx, "master")
	must.Do(t, err)
	r, _ := w.CloneOf("part", "bob", repo.CloneRequest{From: "up", Branch: "master", Depth: 1})
	_, err = up.Checkout(ctx, "side")
	must.Do(t, err)
	marked := repotest.Put(t, up, "b", "n", 1)
	picked := repotest.Put(t, up, "c", "n", 1)
	_, err = up.Checkout(ctx, "master")
	must.Do(t, err)
	_, err = up.CherryPick(ctx, picked.String(), "")
	must.Do(t, err)
	_, err = r.Fetch(ctx, "", "master")
	must.Do(t, err)
	if _, err := r.Show(ctx, marked.String()); !errors.Is(err, repo.ErrBeyond) {
		t.Errorf("of the marked block there is more than a header: %v", err)
	}
	repotest.Sound(t, r)
	_, err = r.Fetch(ctx, "", "side")
	must.Do(t, err)
	if _, err := r.Show(ctx, marked.String()); err != nil {
		t.Errorf("the marked block, now that a branch leads to it: %v", err)
	}
	if v := repotest.Sound(t, r); v.Blocks != 4 {
		t.Errorf("verified %+v", v)
	}
}
