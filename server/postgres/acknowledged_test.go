package postgres

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo"
)

const itemRows = "SELECT string_agg(id || '=' || price, ' ' ORDER BY id) FROM items"

// liveShop is a server whose clients never call aergo_commit. Each branch has one uncommitted transaction: an
// order on master, and a migration on next.
type liveShop struct {
	*world
	master, next *client

	mu    sync.Mutex
	notes []string
}

func newLiveShop(t *testing.T) *liveShop {
	s, opts := &liveShop{}, repotest.Options(t)
	opts.Note = func(line string) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.notes = append(s.notes, line)
	}
	s.world = newWorldWithOptions(t, opts)
	s.master = s.connect("shop:master")
	s.master.run("CREATE TABLE items (id int PRIMARY KEY, price int); INSERT INTO items VALUES (1, 1250)",
		"SELECT aergo_commit('Items')", "SELECT aergo_branch('next')", "INSERT INTO items VALUES (2, 2000)")
	s.next = s.connect("shop:next")
	s.next.run("ALTER TABLE items ALTER price TYPE numeric(8,2) USING price / 100.0")
	return s
}

// wantNote checks whether a note since the last call has the text.
func (s *liveShop) wantNote(text string, want bool) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if all := strings.Join(s.notes, "\n"); strings.Contains(all, text) != want {
		s.t.Errorf("notes with %q: want %t, got %q", text, want, all)
	}
	s.notes = nil
}

// wantRefusal checks the kind of err, and that its hint does not advise to discard anything.
func (s *liveShop) wantRefusal(err, kind error) {
	s.t.Helper()
	if !errors.Is(err, kind) {
		s.t.Fatalf("got %v, want %v", err, kind)
	}
	if hint := problem.Of(s.t.Context(), err).Hint; hint == "" || strings.Contains(hint, "restore") {
		s.t.Errorf("%v has the hint %q", err, hint)
	}
}

func (s *liveShop) merge(req repo.MergeRequest) repo.MergeResult {
	s.t.Helper()
	out, err := s.repo.Merge(s.t.Context(), req)
	must.Do(s.t, err)
	return out
}

func TestMergeIncludesWhatClientsHaveCommitted(t *testing.T) {
	for name, merge := range map[string]func(*liveShop){
		"command":   func(s *liveShop) { s.merge(repo.MergeRequest{Source: "next"}) },
		"procedure": func(s *liveShop) { s.master.run("SELECT aergo_merge('next')") },
		"into": func(s *liveShop) {
			repotest.Checkout(s.t, s.repo, "next")
			s.merge(repo.MergeRequest{Source: "HEAD", Into: "master"})
		},
		"cherry-pick": func(s *liveShop) {
			s.next.run("SELECT aergo_commit('Dollars')")
			must.Do(s.t, errorOf(s.repo.CherryPick(s.t.Context(), "next", "")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newLiveShop(t)
			merge(s)
			s.master.check(itemRows, "1=12.50 2=20.00")
			s.wantNote("first committed 1 change of Postgres clients to master", true)

			must.Do(t, errorOf(s.repo.Undo(t.Context())))
			s.master.check(itemRows, "1=1250 2=2000")
			s.next.check(itemRows, "1=12.50")
			merge(s)
			s.master.check(itemRows, "1=12.50 2=20.00")
			must.Do(t, errorOf(s.repo.Verify(t.Context(), repo.VerifyRequest{})))
		})
	}
}

func TestMergeThatMovesNothingCommitsNothing(t *testing.T) {
	s := newLiveShop(t)
	before, err := s.repo.Status(t.Context())
	must.Do(t, err)
	if out := s.merge(repo.MergeRequest{Source: "next", DryRun: true}); out.UpToDate || out.FastForward || out.Block != before.Head {
		t.Errorf("preview: %+v", out)
	}
	s.merge(repo.MergeRequest{Source: "HEAD"})
	s.next.run("INSERT INTO items VALUES (2, 7)")
	if _, err := s.repo.Merge(t.Context(), repo.MergeRequest{Source: "next", Strict: true}); !errors.Is(err, repo.ErrConflict) {
		t.Errorf("strict merge: %v", err)
	}

	after, err := s.repo.Status(t.Context())
	must.Do(t, err)
	if after.Head != before.Head || after.Acknowledged != 1 || after.Others["next"] == 0 {
		t.Errorf("status: %+v", after)
	}
	s.wantNote("first committed", false)
}

func TestFastForwardLeavesNoRowInOldUnits(t *testing.T) {
	s := newLiveShop(t)
	s.wantRefusal(errorOf(s.repo.Merge(t.Context(), repo.MergeRequest{Source: "next", Forward: repo.Forwarding{Only: true}})), repo.ErrStale)
	s.master.check(itemRows, "1=1250 2=2000")
}

func TestUndoLeavesWhatClientsHaveCommitted(t *testing.T) {
	s, ctx := newLiveShop(t), t.Context()
	s.wantRefusal(errorOf(s.repo.Undo(ctx)), plumbing.ErrCannotUndo)
	s.commit()
	s.wantRefusal(errorOf(s.repo.UndoMany(ctx, repo.UndoRequest{Count: 3})), plumbing.ErrCannotUndo)
	must.Do(t, errorOf(s.repo.Undo(ctx)))
	s.execute("INSERT INTO items VALUES (3, 1)")
	must.Do(t, errorOf(s.repo.Undo(ctx)))
	s.master.check(itemRows, "1=1250 2=2000")

	must.Do(t, errorOf(s.repo.Restore(ctx, repo.RestoreRequest{})))
	s.wantNote("master no longer has 1 change that Postgres clients had committed", true)
	must.Do(t, errorOf(s.repo.Undo(ctx)))
	s.wantRefusal(errorOf(s.repo.Undo(ctx)), plumbing.ErrCannotUndo)
	s.master.check(itemRows, "1=1250 2=2000")
}

func TestCommandsTellDraftsFromWhatClientsHaveCommitted(t *testing.T) {
	s, ctx := newLiveShop(t), t.Context()
	s.execute("INSERT INTO accounts VALUES (3, 'Cy', 1); INSERT INTO items VALUES (3, 1)")
	s.wantRefusal(errorOf(s.repo.StashPending(ctx)), plumbing.ErrAcknowledged)
	s.wantRefusal(errorOf(s.repo.DeleteBranch(ctx, "next", false)), repo.ErrUnmerged)
	must.Do(t, errorOf(s.repo.Restore(ctx, repo.RestoreRequest{Table: "accounts"})))
	must.Do(t, errorOf(s.repo.Restore(ctx, repo.RestoreRequest{Table: "items", OnlyDrafts: true})))
	s.wantRefusal(errorOf(s.repo.Restore(ctx, repo.RestoreRequest{Table: "items", OnlyDrafts: true})), repo.ErrNothing)
	s.wantNote("Postgres", false)
	s.master.check(itemRows, "1=1250 2=2000")

	s.commit()
	must.Do(t, errorOf(s.repo.Reset(ctx, repo.ResetRequest{To: "HEAD~1"})))
	s.wantRefusal(errorOf(s.repo.StashPending(ctx)), plumbing.ErrAcknowledged)
	must.Do(t, errorOf(s.repo.Reset(ctx, repo.ResetRequest{To: "HEAD", Hard: true})))
	s.wantNote("master no longer has", true)
	must.Do(t, errorOf(s.repo.DeleteBranch(ctx, "next", true)))
	s.wantNote("next no longer has", true)
}

func TestRevertKeepsLaterTransactionsOfClients(t *testing.T) {
	s := newLiveShop(t)
	s.commit()
	s.master.run("UPDATE items SET price = 5 WHERE id = 2")
	if _, err := s.repo.Revert(t.Context(), "HEAD", ""); !errors.Is(err, edit.ErrConflict) {
		t.Errorf("revert of a row that a client has changed: %v", err)
	}
	s.commit()
	s.master.run("INSERT INTO items VALUES (3, 1)")
	must.Do(t, errorOf(s.repo.Revert(t.Context(), "HEAD", "")))
	s.master.check(itemRows, "1=1250 2=2000 3=1")
}

func TestCommandsLoseNoTransactionUnderLiveWrites(t *testing.T) {
	s, ctx := newLiveShop(t), t.Context()
	s.next.run("SELECT aergo_switch('master')")
	var isDone atomic.Bool
	var writing sync.WaitGroup
	sold := 0
	writing.Go(func() {
		for !isDone.Load() {
			sql := fmt.Sprintf("BEGIN; INSERT INTO items VALUES (%d, 1); UPDATE accounts SET balance = balance + 1 WHERE id = 1; COMMIT", sold+3)
			switch _, err := s.next.Exec(ctx, sql); code(err) {
			case "":
				sold++
			case "40001":
				s.next.query("ROLLBACK")
			default:
				t.Error(err)
				return
			}
		}
	})
	stop := func() {
		isDone.Store(true)
		writing.Wait()
	}
	defer stop()

	for i := range 5 {
		side := fmt.Sprint("side", i)
		s.master.run("SELECT aergo_branch('" + side + "')")
		s.connect("shop:" + side).run("ALTER TABLE items ADD " + side + " text")
		s.merge(repo.MergeRequest{Source: side, DryRun: true})
		s.merge(repo.MergeRequest{Source: side, Strict: true, Forward: repo.Forwarding{Never: true}})
		s.master.check("SELECT count("+side+") FROM items", "0")
		must.Do(t, errorOf(s.repo.Revert(ctx, "HEAD", "")))
		s.master.check("SELECT "+side+" FROM items", "42703")
	}
	stop()
	s.master.check("SELECT count(*) - 2, (SELECT balance::int - 10 FROM accounts WHERE id = 1) FROM items", fmt.Sprintf("%d|%[1]d", sold))
}
