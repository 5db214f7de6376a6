package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/rpc"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// besideServer is a world whose repository takes the server's row locks through the socket, like a command.
type besideServer struct {
	*world
	clone *repo.Repo
	// onWait is called before a command waits for a row. If it is nil, the command has no patience.
	onWait func()
}

const (
	lockAda  = "BEGIN; SELECT id FROM accounts WHERE id = 1 FOR UPDATE"
	addToAda = "UPDATE accounts SET balance = balance + 1 WHERE id = 1"
)

func newBesideServer(t *testing.T) *besideServer {
	w, folder, cloneDisk := &besideServer{}, t.TempDir(), faultfs.New()
	command := rpc.Caller{}.Options(folder, rpc.Notes{})
	served, other := repotest.Options(t), repotest.Options(t)
	served.Lock, other.Lock = lock.NewMemory("served"), lock.NewMemory("clone")
	served.FindRowLocks = func(string) plumbing.RowLocks {
		locks := command.FindRowLocks(command.DerivedPath)
		if locks == nil {
			return nil
		}
		return func(ctx context.Context, name ref.Name, keys [][]byte, patience time.Duration) (func(), error) {
			if patience > 0 && w.onWait != nil {
				w.onWait()
				return locks(ctx, name, keys, time.Minute)
			}
			return locks(ctx, name, keys, 0)
		}
	}
	served.OpenPath = func(context.Context, string) (*repo.Repo, error) { return repo.Open(cloneDisk, other) }
	w.world = newWorldWithOptions(t, served)
	served.DerivedPath = filepath.Join(folder, "derived")
	other.OpenPath = func(context.Context, string) (*repo.Repo, error) { return repo.Open(w.disk, served) }

	var err error
	w.clone, _, err = repo.Clone(t.Context(), cloneDisk, other, repo.CloneRequest{From: "shop"})
	must.Do(t, err)
	t.Cleanup(func() { _ = w.clone.Close() })
	stop, err := rpc.ServeRowLocks(t.Context(), folder, w.server.RowLocks("shop"))
	must.Do(t, err)
	t.Cleanup(stop)
	return w
}

// commitOnGift commits a script on the new branch gift.
func (w *besideServer) commitOnGift(script string) {
	repotest.CheckoutNew(w.t, w.repo, "gift")
	repotest.Script(w.t, w.repo, script)
	w.commit()
	repotest.Checkout(w.t, w.repo, "master")
}

func (w *besideServer) execute(sql string, fn func(repo.QueryRow) error) (repo.ExecuteResult, error) {
	return w.repo.Execute(w.t.Context(), repo.ExecuteRequest{SQL: sql}, fn)
}

func onlyError[T any](_ T, err error) error { return err }

// wantOne adds an error unless a command that has succeeded reports exactly one of something.
func wantOne(count uint64, err error) error {
	if err == nil && count != 1 {
		return fmt.Errorf("it reports %d, want 1", count)
	}
	return err
}

func importing(open func(csv string) io.Reader) func(*besideServer) func() error {
	return func(w *besideServer) func() error {
		return func() error {
			in := open("id,balance\n1,11\n2,5.50\n")
			done, err := w.repo.Import(w.t.Context(), in, repo.ImportRequest{Table: "accounts", Format: "csv"})
			return wantOne(done.Unchanged, wantOne(done.Changed, err))
		}
	}
}

// Each writer makes Ada's balance 11. It prepares that, and returns its last step.
var writersOfAda = map[string]func(w *besideServer) func() error{
	"apply": func(w *besideServer) func() error {
		return func() error {
			done, err := w.repo.ApplyLines(w.t.Context(), repotest.Lines(
				`{"op":"incr","table":"accounts","key":"1","fields":{"balance":1}}`,
				`{"op":"put","table":"accounts","key":"2","fields":{"owner":"Bo"}}`))
			return wantOne(done.Unchanged, wantOne(done.Transactions, err))
		}
	},
	"sql": func(w *besideServer) func() error {
		return func() error {
			done, err := w.execute(addToAda, nil)
			return wantOne(uint64(len(done.Effects)), wantOne(done.Transactions, err))
		}
	},
	"import of a buffer": importing(func(csv string) io.Reader { return bytes.NewBufferString(csv) }),
	"import of a stream": importing(func(csv string) io.Reader { return iotest.OneByteReader(strings.NewReader(csv)) }),
	"import of a file": importing(func(csv string) io.Reader {
		file := strings.NewReader("#" + csv)
		_, _ = file.ReadByte() // the import begins after it
		return file
	}),
	"merge": func(w *besideServer) func() error {
		w.commitOnGift(addToAda)
		return func() error { return onlyError(w.repo.Merge(w.t.Context(), repo.MergeRequest{Source: "gift"})) }
	},
	"cherry-pick": func(w *besideServer) func() error {
		w.commitOnGift(addToAda)
		return func() error { return onlyError(w.repo.CherryPick(w.t.Context(), "gift", "")) }
	},
	"restore from a commit": func(w *besideServer) func() error {
		w.commitOnGift(addToAda + "; UPDATE accounts SET owner = 'Eve' WHERE id = 1")
		return func() error { return onlyError(w.repo.RestoreFrom(w.t.Context(), "gift", []string{"accounts"}, "1")) }
	},
	"resolve": func(w *besideServer) func() error {
		w.commitOnGift("UPDATE accounts SET balance = 11 WHERE id = 1")
		repotest.Script(w.t, w.repo, "UPDATE accounts SET balance = 12 WHERE id = 1")
		w.commit()
		must.Do(w.t, onlyError(w.repo.Merge(w.t.Context(), repo.MergeRequest{Source: "gift"})))
		return func() error {
			return onlyError(w.repo.DecideAll(w.t.Context(), repo.BulkRequest{Side: object.ModeTheirs}))
		}
	},
	"revert": func(w *besideServer) func() error {
		for range 2 {
			repotest.Script(w.t, w.repo, addToAda)
			w.commit()
		}
		return func() error { return onlyError(w.repo.Revert(w.t.Context(), "HEAD", "")) }
	},
	"restore": func(w *besideServer) func() error {
		repotest.Script(w.t, w.repo, addToAda)
		w.commit()
		repotest.Script(w.t, w.repo, addToAda)
		return func() error {
			done, err := w.repo.Restore(w.t.Context(), repo.RestoreRequest{Table: "accounts", OnlyDrafts: true})
			return wantOne(done.Dropped, err)
		}
	},
	"stash pop": func(w *besideServer) func() error {
		repotest.Script(w.t, w.repo, addToAda)
		must.Do(w.t, onlyError(w.repo.StashPending(w.t.Context())))
		return func() error { return onlyError(w.repo.PopStash(w.t.Context(), 0)) }
	},
	"pull": func(w *besideServer) func() error {
		repotest.Script(w.t, w.clone, addToAda)
		repotest.Commit(w.t, w.clone, "A gift")
		return func() error { return onlyError(w.repo.Pull(w.t.Context(), repo.PullRequest{Remote: "clone"})) }
	},
	"push": func(w *besideServer) func() error {
		repotest.Script(w.t, w.clone, addToAda)
		repotest.Commit(w.t, w.clone, "A gift")
		return func() error { return onlyError(w.clone.Push(w.t.Context(), repo.PushRequest{})) }
	},
}

func TestCommandsWaitForARowLock(t *testing.T) {
	t.Parallel()
	for name, prepare := range writersOfAda {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newBesideServer(t)
			write, c := prepare(w), w.connect("shop")
			c.check(lockAda, "BEGIN; 1")
			head, pending := repotest.Head(t, w.repo), w.pending()
			if err := write(); !errors.Is(err, lock.ErrBusy) || repotest.Head(t, w.repo) != head || w.pending() != pending {
				t.Fatalf("a command that gives up: %v", err)
			}

			w.onWait = func() {
				c.check("UPDATE accounts SET owner = 'Eve' WHERE id = 1; COMMIT", "UPDATE 1; COMMIT")
				if name != "restore" { // HEAD is now another commit than the user has meant
					w.commit()
				}
			}
			must.Do(t, write())
			c.check("SELECT owner, balance::int FROM accounts WHERE id = 1 FOR UPDATE NOWAIT", "Eve|11")
			repotest.Verify(t, w.repo)
		})
	}
}

func TestCommandsThatCannotRunAgainFailAtOnce(t *testing.T) {
	t.Parallel()
	w := newBesideServer(t)
	repotest.Script(t, w.repo, addToAda)
	w.commit()
	c := w.connect("shop")
	c.check(lockAda, "BEGIN; 1")
	w.onWait = func() { t.Fatal("a command has waited") }

	if _, err := w.repo.Reset(t.Context(), repo.ResetRequest{To: "HEAD~1", Hard: true, Force: true}); !errors.Is(err, lock.ErrBusy) {
		t.Errorf("reset: %v", err)
	}
	if _, err := w.execute(addToAda+" RETURNING id", func(repo.QueryRow) error { return nil }); !errors.Is(err, lock.ErrBusy) {
		t.Errorf("a script that has returned rows: %v", err)
	}
	c.check("COMMIT; SELECT balance::int FROM accounts WHERE id = 1", "COMMIT; 11")
}

func TestRestoreSparesWhatAClientCommitsDuringItsWait(t *testing.T) {
	t.Parallel()
	w := newBesideServer(t)
	repotest.Script(t, w.repo, addToAda)
	c := w.connect("shop")
	c.check(lockAda, "BEGIN; 1")
	w.onWait = func() { c.check(addToAda+"; COMMIT", "UPDATE 1; COMMIT") }
	if _, err := w.repo.Restore(t.Context(), repo.RestoreRequest{}); !errors.Is(err, plumbing.ErrAcknowledged) {
		t.Errorf("restore: %v", err)
	}
	c.check("SELECT balance::int FROM accounts WHERE id = 1", "12")
}

func TestCommandsPassTheLocksOfOtherRows(t *testing.T) {
	t.Parallel()
	w := newBesideServer(t)
	repotest.Script(t, w.repo, addToAda)
	c := w.connect("shop")
	c.check(lockAda, "BEGIN; 1")
	repotest.Script(t, w.repo, "UPDATE accounts SET balance = 6 WHERE id = 2")
	w.commit() // clients see the same rows before and after it
	c.check(addToAda+"; COMMIT; SELECT sum(balance)::int FROM accounts", "UPDATE 1; COMMIT; 18")
}

// A cursor takes its locks only when it is fetched.
func TestAClientThatLocksARowAfterACommandSeesItsChange(t *testing.T) {
	t.Parallel()
	w := newBesideServer(t)
	c := w.connect("shop")
	c.check("BEGIN", "BEGIN", "DECLARE ada CURSOR FOR SELECT balance::int FROM accounts WHERE id = 1 FOR UPDATE", "DECLARE CURSOR")
	repotest.Script(t, w.repo, addToAda)
	c.check("FETCH ada", "11", "COMMIT", "COMMIT")
}

func TestProceduresDoNotWaitForTheirCaller(t *testing.T) {
	t.Parallel()
	w := newBesideServer(t)
	w.commitOnGift(addToAda)
	c := w.connect("shop")
	c.run("BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT id FROM accounts WHERE id = 1 FOR UPDATE", addToAda)
	c.run("SELECT aergo_commit('One more')", "SELECT aergo_merge('gift')") // the transaction keeps its lock
	w.connect("shop").check("SELECT id FROM accounts WHERE id = 1 FOR UPDATE NOWAIT", "55P03")
	c.run("COMMIT")
	w.connect("shop").check("SELECT balance::int FROM accounts WHERE id = 1 FOR UPDATE NOWAIT", "12")
}
