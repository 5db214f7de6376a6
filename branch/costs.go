package branch

import "aergo/table/execution"

// The planner balances a transaction tree by the estimated costs of its transactions. If it gave all
// transactions the same cost, a hundred long calls would share one leaf, and so run on one core. Validators
// accept any tree without conflicts, so the estimates are not part of an edition. They depend only on the
// state and the transactions, so that equal inputs give equal blocks.

// stepsPerCost is the number of contract steps that count as one unit of cost: about the steps of a token
// transfer.
const stepsPerCost = 256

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
		cost := s.txs[i].steps / stepsPerCost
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
