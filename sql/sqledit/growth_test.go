package sqledit_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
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

// countBytes returns the bytes that a script allocates, a measure of work that does not depend on the load.
func countBytes(t *testing.T, r *repo.Repo, sql string) float64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: sql}, nil)
	must.Do(t, err)
	runtime.ReadMemStats(&after)
	return float64(after.TotalAlloc - before.TotalAlloc)
}

func TestCreatingTablesCostsLinearWork(t *testing.T) {
	measure := func(count int) float64 {
		var script strings.Builder
		for i := range count {
			fmt.Fprintf(&script, "CREATE TABLE t%d (id int PRIMARY KEY, name text NOT NULL);", i)
		}
		return countBytes(t, repotest.New(t), script.String())
	}
	ratio := measure(1000) / measure(250)
	if ratio > 4.8 {
		t.Errorf("4 times as many tables cost %.1f times as much", ratio)
	}
}

func TestNamesOfRelationsFollowTheState(t *testing.T) {
	r := repotest.New(t)
	for _, step := range []struct{ sql, refusal string }{
		{"CREATE SCHEMA s; CREATE TABLE a (id serial PRIMARY KEY, n int UNIQUE); CREATE TABLE s.b (id serial PRIMARY KEY)", ""},
		{"CREATE TABLE a_pkey (id int)", "already exists"},
		{"CREATE TABLE a_n_key (id int)", "already exists"},
		{"CREATE TABLE a_id_seq (id int)", "already exists"},
		{"CREATE TABLE s.b_pkey (id int)", "already exists"},
		{"CREATE TABLE s.b_id_seq (id int)", "already exists"},
		{"CREATE TABLE b_pkey (id int PRIMARY KEY); ALTER TABLE a RENAME TO c; CREATE INDEX i ON c (n)", ""},
		{"CREATE TABLE c (id int)", "already exists"},
		{"CREATE INDEX c ON b_pkey (id)", "already exists"},
		{"CREATE SEQUENCE i", "already exists"},
		{"CREATE INDEX j ON c (n); CREATE SEQUENCE j", "already exists"},
		{"DROP INDEX i; CREATE SEQUENCE i; CREATE SEQUENCE j", ""},
		{"DROP TABLE c; CREATE VIEW c AS SELECT 1", ""},
	} {
		_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: step.sql}, nil)
		if (err == nil) != (step.refusal == "") || err != nil && !strings.Contains(err.Error(), step.refusal) {
			t.Errorf("%s: got %v, want %q", step.sql, err, step.refusal)
		}
	}
}
