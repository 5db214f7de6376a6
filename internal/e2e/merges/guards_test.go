package merges_test

import (
	"context"
	"errors"
	"testing"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/merge/cellwise"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/execution"
	"aergo/table/value"
)

// diverge runs the statement ours on the target and theirs on the source, and returns the sides of their
// merge. In the base, row a of table t has 0 in the integer columns n and m. The target is checked out.
func diverge(t *testing.T, ours, theirs string) (*repoSubject, branch.Sides) {
	t.Helper()
	p := newRepoSubject(t)
	commit := func(statements ...string) branch.Block {
		for _, sql := range statements {
			_, err := p.r.Execute(t.Context(), repo.ExecuteRequest{SQL: sql}, nil)
			must.Do(t, err)
		}
		b, err := p.ledger.Block(t.Context(), repotest.Commit(t, p.r, "edit").Block)
		must.Do(t, err)
		return b
	}

	commit("CREATE TABLE t (id TEXT PRIMARY KEY, n INTEGER, m INTEGER)", "INSERT INTO t VALUES ('a', 0, 0)")
	repotest.CheckoutNew(t, p.r, "source")
	source := commit(theirs)
	repotest.Checkout(t, p.r, "master")
	target := commit(ours)
	return p, branch.Sides{
		Next:   branch.NextBlock{Parent: &target, Absorbed: &source, Now: target.TimeMillis + 1},
		Target: target, Source: source, Nodes: p.ledger.Objects, Directory: p.ledger.Directory,
	}
}

func TestDropOfAnEditedColumnWaits(t *testing.T) {
	for edit, want := range map[string]int{"UPDATE t SET m = 1": 0, "UPDATE t SET n = 1": 1} {
		p, _ := diverge(t, edit, "ALTER TABLE t DROP COLUMN n")
		m, err := p.r.Merge(t.Context(), repo.MergeRequest{Source: "source"})
		must.Do(t, err)
		if len(m.Excluded) != want || want > 0 && m.Excluded[0].Reason != object.ReasonFieldChanged {
			t.Errorf("after %s the merge excludes %+v, want %d for a changed field", edit, m.Excluded, want)
		}
	}
}

// swappedObject is a store that returns the object given when the object asked is read.
type swappedObject struct {
	store.Reader
	asked, given object.Hash
}

func (s swappedObject) Get(ctx context.Context, id object.Hash) ([]byte, error) {
	if id == s.asked {
		id = s.given
	}
	return s.Reader.Get(ctx, id)
}

// A merge is refused if the source's verdict tree has a batch that the body of the source's block lacks.
func TestVerdictThatNoBlockGaveIsRefused(t *testing.T) {
	p, sides := diverge(t, "UPDATE t SET m = 1", "UPDATE t SET n = 1")
	_, err := cellwise.Merger{}.Reconcile(t.Context(), p.ledger, sides)
	must.Do(t, err)

	spoiled := *p.ledger
	spoiled.Objects = swappedObject{p.ledger.Objects, sides.Source.Entries, sides.Target.Entries}
	_, err = cellwise.Merger{}.Reconcile(t.Context(), &spoiled, sides)
	if !errors.Is(err, branch.FaultAccountRoot) {
		t.Errorf("got %v, want %v", err, branch.FaultAccountRoot)
	}
}

// fixedAnswer is merge logic that answers every conflict with one encoded value.
type fixedAnswer []byte

func (fixedAnswer) Looks(string, string) ([]string, bool) { return nil, true }
func (fixedAnswer) Mends(string) bool                     { return false }
func (fixedAnswer) NeedsTimes() bool                      { return false }
func (fixedAnswer) Close() error                          { return nil }

func (a fixedAnswer) Resolve(*execution.Conflict) (execution.Resolution, error) {
	return execution.Resolution{Value: a}, nil
}

func TestAnswerOfMergeLogicHasToFitItsColumn(t *testing.T) {
	p, sides := diverge(t, "UPDATE t SET n = 1", "UPDATE t SET n = 2")
	sides.Mode = object.ModeResolve
	for name, test := range map[string]struct {
		answer fixedAnswer
		want   error
	}{
		"an integer": {value.AppendInt(nil, 3), nil},
		"a text":     {value.AppendText(nil, "three"), execution.ErrResolver},
	} {
		sides.Resolving = &branch.ResolverSession{Logic: test.answer}
		_, err := cellwise.Merger{}.Reconcile(t.Context(), p.ledger, sides)
		if !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}
