package merges_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/merge/hold"
	"aergo/ops/exchange"
	"aergo/ops/merging"
	"aergo/repo"
	"aergo/repo/ref"
)

func execute(t *testing.T, r *repo.Repo, format string, args ...any) {
	t.Helper()
	_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: fmt.Sprintf(format, args...)}, nil)
	must.Do(t, err)
}

// Each table whose rows do not fit its new key costs a merge one attempt.
func TestEverythingWaitsAfterTheLastAttempt(t *testing.T) {
	t.Run("same tables", func(t *testing.T) { useUpAttempts(t, false) })
	t.Run("a name in conflict", func(t *testing.T) { useUpAttempts(t, true) })
}

// If the sides have given two tables one name, even the last resort changes a schema.
func useUpAttempts(t *testing.T, hasNameTwice bool) {
	ctx, w := t.Context(), repotest.NewWorld(t)
	hub := w.Init("/hub", "ada")
	execute(t, hub, "CREATE TABLE a (id INTEGER PRIMARY KEY)")
	const tables = hold.MaxReports + 1
	for i := range tables {
		execute(t, hub, "CREATE TABLE t%d (id INTEGER PRIMARY KEY, name TEXT)", i)
		execute(t, hub, "INSERT INTO t%d VALUES (1, 'Jo')", i)
	}
	repotest.Commit(t, hub, "tables")
	clone := w.Clone("/hub", "/clone", "ada")
	for i := range tables {
		execute(t, hub, "INSERT INTO t%d VALUES (2, 'Jo')", i)
		_, err := clone.ChangeSchema(ctx, repo.SchemaChange{Table: fmt.Sprint("t", i), Key: []string{"name"}})
		must.Do(t, err)
	}
	if hasNameTwice {
		execute(t, hub, "ALTER TABLE a RENAME TO x")
		repotest.Apply(t, clone, `{"op":"put","table":"x","key":"5","fields":{"n":1}}`)
	}
	before := repotest.Commit(t, hub, "twins")
	pushed := repotest.Commit(t, clone, "keys")

	if _, err := clone.Push(ctx, repo.PushRequest{Strict: true}); !errors.Is(err, repo.ErrConflict) {
		t.Fatalf("a strict push gives %v", err)
	}
	out, err := clone.Push(ctx, repo.PushRequest{})
	must.Do(t, err)
	if n := uint64(len(out.Excluded)); n != pushed.Transactions || out.Applied > 0 {
		t.Errorf("%d of %d transactions wait, and %d are applied", n, pushed.Transactions, out.Applied)
	}
	if out.Block == before.Block || out.Rows == nil || *out.Rows != (exchange.RowCounts{HasColumns: hasNameTwice}) {
		t.Errorf("the merge %s changes %+v", out.Block.Short(), out.Rows)
	}

	// The clone's later work goes through.
	repotest.Apply(t, clone, `{"op":"put","table":"notes","key":"a","fields":{"n":1}}`)
	repotest.Commit(t, clone, "note")
	out, err = clone.Push(ctx, repo.PushRequest{})
	must.Do(t, err)
	if out.Applied != 1 {
		t.Errorf("the next push applies %d transactions", out.Applied)
	}
	repotest.Sound(t, hub)
	repotest.Sound(t, clone)
}

// busyNetwork answers like a network whose branch moves beside a changed key, until its races are used up.
type busyNetwork struct {
	repo.Remote
	races *int
}

func (busyNetwork) Close() error { return nil }

func (n busyNetwork) Merge(ctx context.Context, from exchange.Source, req exchange.RemoteMerge) (exchange.RemoteMergeResult, error) {
	if *n.races == 0 {
		return n.Remote.Merge(ctx, from, req)
	}
	*n.races--
	return exchange.RemoteMergeResult{}, errors.Join(merging.ErrKeyChanged, merging.ErrMovesRows)
}

func TestPushThatKeepsLosingRacesIsBusyAndCanBeRepeated(t *testing.T) {
	ctx, w, races := t.Context(), repotest.NewWorld(t), 12
	hub := w.Init("/hub", "ada")
	w.Dial = func(context.Context, string, string) (repo.Remote, error) {
		return busyNetwork{repo.AsRemote(hub), &races}, nil
	}
	execute(t, hub, "CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT); INSERT INTO t VALUES (1, 'Jo')")
	repotest.Commit(t, hub, "table")
	clone := w.Clone("/hub", "/clone", "ada")
	execute(t, hub, "INSERT INTO t VALUES (2, 'Al')")
	theirs := repotest.Commit(t, hub, "row")
	_, err := clone.ChangeSchema(ctx, repo.SchemaChange{Table: "t", Key: []string{"name"}})
	must.Do(t, err)
	ours := repotest.Commit(t, clone, "key")

	push := repo.PushRequest{Remote: "aergo://hub"}
	if _, err := clone.Push(ctx, push); !errors.Is(err, ref.ErrConflict) || errors.Is(err, merging.ErrKeyChanged) {
		t.Fatalf("the push gives %v", err)
	}
	if repotest.Head(t, hub) != theirs.Block || repotest.Head(t, clone) != ours.Block {
		t.Error("a branch has moved")
	}
	out, err := clone.Push(ctx, push)
	must.Do(t, err)
	if out.Block == theirs.Block || len(out.Excluded) > 0 {
		t.Errorf("the next push gives %+v", out)
	}
}
