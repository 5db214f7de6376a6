package merges_test

import (
	"errors"
	"testing"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/unchecked"
	"aergo/ops/edit"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

// A writer can discard neither a call that has run, nor what only an administrator may change. A hold gives
// no more power.
func TestHoldsTakeBackOnlyWhatADiscardCould(t *testing.T) {
	p := newRepoSubject(t)
	commit := func() []object.Selection {
		done := repotest.Commit(t, p.r, "work")
		return []object.Selection{{Batch: done.Batch, Count: done.Transactions}}
	}
	takeBack := func(items []object.Selection, by string) error {
		scratch, err := store.NewScratch(t.Context(), p.ledger.Objects)
		must.Do(t, err)
		l := repotest.Ledger(t, p.r, scratch)
		head, err := l.Block(t.Context(), repotest.Head(t, p.r))
		must.Do(t, err)
		o := object.Order{Kind: object.OrderReplay, Branch: head.Branch, TimeMillis: head.TimeMillis + 1}
		o.Holds = []object.Hold{{HoldCause: object.HoldCause{Reason: object.ReasonHeld}, Items: items}}
		made, err := unchecked.Run(t.Context(), l, scratch, head, o, repotest.Signer(by))
		if err != nil {
			return err
		}
		return l.Validate(t.Context(), made)
	}

	_, err := p.r.SetContract(t.Context(), "log", []byte(repotest.LogContract))
	must.Do(t, err)
	commit()
	repotest.Apply(t, p.r, `{"op":"put","table":"notes","key":"first","fields":{"signed":1}}`)
	row := commit()
	must.Do(t, takeBack(row, "ada"))
	if err := takeBack(row, "mallory"); branch.FaultOf(err) != branch.FaultProducer {
		t.Errorf("a stranger takes a row back: %v", err)
	}

	_, err = p.r.ChangeSchema(t.Context(), repo.SchemaChange{Table: "notes", Rules: []edit.Rule{{Kind: "closed", Table: "log"}}})
	must.Do(t, err)
	closing := commit()
	repotest.Apply(t, p.r, `{"call":"log.note","args":["second"]}`)
	for name, items := range map[string][]object.Selection{"a call": commit(), "a closed table's row": row, "the closing": closing} {
		if err := takeBack(items, "ada"); !errors.Is(err, branch.FaultOrderHold) {
			t.Errorf("%s is taken back: %v", name, err)
		}
	}
}
