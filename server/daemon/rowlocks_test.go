package daemon

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/repo/ref"
)

// Each writer adds a coin to the purse that a client has locked. It prepares that, and returns its last step.
func TestEveryWriterWaitsForARowLock(t *testing.T) {
	t.Parallel()
	writers := map[string]func(t *testing.T, served, clone *repo.Repo) func() error{
		"commit": func(t *testing.T, r, _ *repo.Repo) func() error {
			repotest.Apply(t, r, addCoin)
			return func() error {
				_, err := r.Commit(t.Context(), repo.CommitRequest{Message: "A coin"})
				return err
			}
		},
		"merge": func(t *testing.T, r, _ *repo.Repo) func() error {
			repotest.CheckoutNew(t, r, "gift")
			repotest.Apply(t, r, addCoin)
			repotest.Commit(t, r, "A coin")
			repotest.Checkout(t, r, "master")
			return func() error {
				_, err := r.Merge(t.Context(), repo.MergeRequest{Source: "gift"})
				return err
			}
		},
		"push": func(t *testing.T, _, r *repo.Repo) func() error {
			repotest.Apply(t, r, addCoin)
			repotest.Commit(t, r, "A coin")
			return func() error {
				_, err := r.Push(t.Context(), repo.PushRequest{})
				return err
			}
		},
	}
	for name, prepare := range writers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			d, c := w.startWithPurses()
			clone, err := w.clone(d, "ada", "shop")
			must.Do(t, err)
			must.Do(t, d.repositories.Use(t.Context(), "shop", func(r *repo.Repo) error {
				c.check(t, "BEGIN; SELECT coins FROM purses WHERE id = 1 FOR UPDATE", "[1000]")
				repotest.Apply(t, r, strings.Replace(addCoin, `"1"`, `"2"`, 1))
				repotest.Commit(t, r, "Another row")
				checkWaitsForClient(t, r, c, prepare(t, r, clone))
				return nil
			}))
			c.check(t, "SELECT sum(coins), (SELECT count(*) FROM aergo_excluded) FROM purses", "[502 0]")
		})
	}
}

// checkWaitsForClient calls write twice while c has locked its row: without patience, and while c commits.
func checkWaitsForClient(t *testing.T, r *repo.Repo, c *sqlClient, write func() error) {
	locks, head := r.Inside().RowLocks(), repotest.Head(t, r)
	r.Inside().SetRowLocks(func(ctx context.Context, name ref.Name, keys [][]byte, _ time.Duration) (func(), error) {
		return locks(ctx, name, keys, 0)
	})
	if err := write(); !errors.Is(err, lock.ErrBusy) || repotest.Head(t, r) != head {
		t.Fatalf("a writer that gives up: %v", err)
	}

	waits, done := make(chan bool, 1), make(chan error, 1)
	r.Inside().SetRowLocks(func(ctx context.Context, name ref.Name, keys [][]byte, patience time.Duration) (func(), error) {
		if patience > 0 {
			waits <- true
		}
		return locks(ctx, name, keys, patience)
	})
	go func() { done <- write() }()
	select {
	case err := <-done:
		t.Fatalf("the writer has not waited: %v", err)
	case <-waits:
	}
	c.check(t, "UPDATE purses SET coins = 500 WHERE id = 1; COMMIT", "COMMIT")
	must.Do(t, <-done)
}
