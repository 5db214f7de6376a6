package resolve

import (
	"errors"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

func TestOrderWithTooManyItemsIsRefused(t *testing.T) {
	step := orderStep{decisionBuilder: &decisionBuilder{change: &plumbing.Change{}}, kind: object.OrderPick}
	err := step.decideWhole(t.Context(), make([]object.Selection, object.MaxOrderItems+1))
	if !errors.Is(err, plumbing.ErrTooLarge) {
		t.Errorf("got %v, want %v", err, plumbing.ErrTooLarge)
	}
}

func TestRepairRefusesAMalformedTransaction(t *testing.T) {
	w, err := memstore.New().Begin(t.Context())
	must.Do(t, err)
	defer func() { _ = w.Rollback() }()

	p := branch.NewPendingBatch(branch.Block{Header: &object.Header{}})
	p.Open.Add(&object.Transaction{Kind: object.TransactionOperations, Payload: []byte{0xff}})
	must.Do(t, p.CloseChunk(w, true))
	batch := branch.Batch{Batch: &object.Batch{Count: p.Count(), Chunks: p.Closed}}
	batch.ID = object.Sum(batch.Encode())
	must.Do(t, w.Put(object.KindBatch, batch.ID, batch.Encode()))

	d := &decisionBuilder{ledger: &branch.Ledger{Chain: branch.Chain{Objects: w}}}
	_, err = d.repairSpecs(t.Context(), originalTx{batch: batch}, nil, nil)
	if !errors.Is(err, edit.ErrRefused) || !strings.Contains(err.Error(), "cannot be read") {
		t.Errorf("got %v, want a refusal of unreadable operations", err)
	}
}
