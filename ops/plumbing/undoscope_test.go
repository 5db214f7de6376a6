package plumbing_test

import (
	"errors"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/table"
)

// openAs returns a handle on the shop that acts as the named command, or as a daemon if command is empty.
func (s shop) openAs(t *testing.T, command string) *repo.Repo {
	opts := s.world.Options("ada", "shop")
	opts.Command = command
	opts.Daemon = command == ""
	r, err := s.As(t.Context(), opts)
	must.Do(t, err)
	return r
}

func TestUndoTakesBackWholeCommands(t *testing.T) {
	ctx, s := t.Context(), newShop(t)
	head := repotest.Head(t, s)
	for i := range 2 {
		sync := s.openAs(t, "sync")
		repotest.Put(t, sync, "a", "n", i)
		repotest.Apply(t, sync, sellTwo)
		repotest.Commit(t, sync, "Sell two more")
	}
	last, err := s.Inside().Log.Last(ctx)
	must.Do(t, err)

	if _, err := s.UndoMany(ctx, repo.UndoRequest{To: last.N - 1}); !errors.Is(err, plumbing.ErrCannotUndo) {
		t.Errorf("undo into the middle of a command: %v", err)
	}
	undone, err := s.UndoMany(ctx, repo.UndoRequest{Count: 2})
	if err != nil || len(undone) != 2 || repotest.Head(t, s) != head {
		t.Fatalf("undo 2 has taken back %d commands: %v", len(undone), err)
	}
	repotest.WantField(t, s, "stock", "n", "18")
}

func TestUndoKeepsTheEditsOfCommitAllPending(t *testing.T) {
	s := newShop(t)
	commit := s.openAs(t, "commit")
	row := table.Spec{Code: table.Put, Table: "t", Key: repotest.RowKey("saw")}
	must.Do(t, errorOf(commit.Apply(t.Context(), "add", [][]table.Spec{{row}})))
	repotest.Commit(t, commit, "Sell two more")

	must.Do(t, errorOf(s.Undo(t.Context())))
	if status, err := s.Status(t.Context()); err != nil || status.Pending != 1 {
		t.Errorf("%d transactions are pending: %v", status.Pending, err)
	}
}

func TestUndoLeavesTheWorkOfOthersAlone(t *testing.T) {
	for _, c := range []struct {
		other  string
		resume bool // sync makes another change afterwards
		want   string
	}{
		{"", false, "it was made by a daemon"},
		{"", true, "it was made by a daemon"},
		{"put", true, "another command ran at the same time"},
	} {
		s := newShop(t)
		sync := s.openAs(t, "sync")
		repotest.Put(t, sync, "a", "n", 1)
		repotest.Put(t, s.openAs(t, c.other), "b", "n", 2)
		if c.resume {
			repotest.Put(t, sync, "c", "n", 3)
		}

		_, err := s.Undo(t.Context())
		if !errors.Is(err, plumbing.ErrCannotUndo) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
		repotest.WantField(t, s, "b", "n", "2")
	}
}
