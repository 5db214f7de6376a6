package branch

import (
	"bytes"

	"aergo/table/execution"
)

// The planner balances a transaction tree by the estimated costs of its transactions. If it gave all
// transactions the same cost, a hundred long calls would share one leaf, and so run on one core. Validators
// accept any tree without conflicts, so the estimates are not part of an edition. They depend only on the
// state and the transactions, so that equal inputs give equal blocks.

const (
	// transferCost is the cost of a transfer between two rows, where a change of one row costs 1.
	transferCost = 4
	// transferSteps is about the number of steps of a token transfer.
	transferSteps = 256
)

func (it *stageTx) cost() uint32 {
	if !it.isCompound {
		return 1
	}
	return transferCost * max(1, it.steps/transferSteps)
}

func (p *portion) cost() (sum uint64) {
	for i := range p.txs {
		sum += uint64(p.txs[i].cost())
	}
	return sum
}

func changesSeveralRows(declared []execution.Access) bool {
	var first []byte
	for i := range declared {
		switch a := &declared[i]; {
		case a.Mode == execution.Read:
		case first == nil:
			first = a.Key
		case !bytes.Equal(first, a.Key):
			return true
		}
	}
	return false
}

// declareTx calls take for each access of a transaction. For a call it also records the predicted number of
// steps.
func (f *feed) declareTx(it *stageTx, span *Span, take func(execution.Access)) (err error) {
	if predictor, ok := f.declarer.(execution.CallDeclarer); ok && it.runsCall(span) {
		it.steps, err = predictor.DeclareCall(it.tx, it.dict, take)
		return err
	}
	return f.declarer.Declare(it.tx, it.dict, span.resolver(), take)
}

// costs returns the cost of each transaction in the [stage], for planning the transaction tree. It returns
// nil if each transaction costs 1.
func (s *stage) costs() (costs []uint32) {
	for i := range s.txs {
		cost := s.txs[i].cost()
		if cost <= 1 {
			continue
		}
		for len(costs) < i {
			costs = append(costs, 1)
		}
		costs = append(costs, cost)
	}
	return costs
}
