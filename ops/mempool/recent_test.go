package mempool

import (
	"testing"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

func TestOnlyStatusesThatCannotChangeAreRecalled(t *testing.T) {
	block, quoted := object.Hash{9}, []object.Exclusion{{Found: []byte("secret")}}
	for name, c := range map[string]struct {
		predicted []object.Exclusion
		outcome   inbox.Outcome
		isKept    bool
	}{
		"applied":              {outcome: inbox.Outcome{Block: block, Height: 4}, isKept: true},
		"refused":              {outcome: inbox.Outcome{Refusal: "too late"}},
		"excluded":             {outcome: inbox.Outcome{Block: block, Excluded: quoted}},
		"excluded as foretold": {predicted: quoted, outcome: inbox.Outcome{Block: block}},
	} {
		p, id := newPool(&plumbing.Repository{}), submitted{"master", object.Hash{1}}
		p.recent.Add(id, &SubmitResult{State: SubmissionAccepted})
		c.outcome.Receipt = branch.PoolReceipt{PoolReceipt: &object.PoolReceipt{Batch: id.batch, Excluded: c.predicted}}
		p.noteFinal(id.to, []inbox.Outcome{c.outcome})

		status, _ := p.recent.Get(id)
		if (status != nil) != c.isKept || c.isKept && (status.State != SubmissionFinal || status.Height != 4 || status.Changed) {
			t.Errorf("%s: %+v", name, status)
		}
	}
}
