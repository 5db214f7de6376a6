package sqledit_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/sql/builtin"
	"aergo/sql/sqledit"
)

// countingObjects counts the objects that are read.
type countingObjects struct {
	store.Reader
	reads atomic.Int64
}

func (c *countingObjects) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	c.reads.Add(1)
	return c.Reader.Get(ctx, h)
}

// pg_dump reads each sequence in a statement of its own, and so asks for a table that does not exist.
func TestOnlyTheFirstSearchForAMissingTableReadsAllSchemas(t *testing.T) {
	r := repotest.New(t)
	var tables strings.Builder
	for i := range 400 {
		fmt.Fprintf(&tables, "CREATE TABLE t%d (id serial PRIMARY KEY, name text NOT NULL DEFAULT 'none');", i)
	}
	_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: tables.String()}, nil)
	must.Do(t, err)
	repotest.Commit(t, r, "tables")

	ledger, err := r.Inside().Ledger(t.Context())
	must.Do(t, err)
	head, err := r.Inside().Resolve(t.Context(), "HEAD")
	must.Do(t, err)
	counted, objects := *ledger, &countingObjects{Reader: ledger.Objects}
	counted.Objects = objects
	tx, err := sqledit.Begin(t.Context(), sqledit.Options{
		Repo: r.Inside(), Source: builtin.Source{Repo: r.Inside()}, Base: edit.Base{Ledger: &counted, Head: head},
	})
	must.Do(t, err)
	defer tx.Close()

	countReads := func(name string) int64 {
		objects.reads.Store(0)
		err := tx.Inspect(t.Context(), func(ctx context.Context, w *sqledit.Workspace) error {
			_, err := w.Source.Reader().Table(ctx, name, "")
			return err
		})
		if !errors.Is(err, repo.ErrNoTable) {
			t.Fatalf("%s: %v", name, err)
		}
		return objects.reads.Load()
	}
	if first, later := countReads("t1_id_seq"), countReads("t2_id_seq"); later*3 > first {
		t.Errorf("the first search reads %d nodes, and a later one %d", first, later)
	}
}
