package merges_test

import (
	"errors"
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/merge/hold"
	"aergo/ops/exchange"
	"aergo/repo"
)

func execute(t *testing.T, r *repo.Repo, format string, args ...any) {
	t.Helper()
	_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: fmt.Sprintf(format, args...)}, nil)
	must.Do(t, err)
}

// Each table whose rows do not fit its new key costs a merge one attempt.
func TestEverythingWaitsAfterTheLastAttempt(t *testing.T) {
	ctx, w := t.Context(), repotest.NewWorld(t)
	hub := w.Init("/hub", "ada")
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
	if out.Block == before.Block || out.Rows == nil || *out.Rows != (exchange.RowCounts{}) {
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
