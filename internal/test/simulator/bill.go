package simulator

import (
	"errors"
	"maps"
	"math"
	"slices"

	"aergo/consensus/term"
	"aergo/contract/lang"
	"aergo/ops/governance"
	"aergo/repo/object"
)

// batchBytes is the size of every batch.
const batchBytes = 20

// execute returns the contract state after a block. Like a delegate, it reruns the block without the batches
// that package governance refuses, until no batch is refused.
func (e *economy) execute(w *world, before *contractState, timeMillis uint64, due term.Calls, batches []batch) *contractState {
	items := make([]governance.BillItem, len(batches))
	for i, batch := range batches {
		items[i] = governance.BillItem{Payer: batch.author, Batch: object.Hash{byte(i)}, Offer: batch.offer, IsInSystemBlock: true}
	}

	var leftOut []string
	for {
		b := *before
		b.ledger, b.done = before.ledger.Clone(), slices.Clone(leftOut)
		b.ledger.Block.TimeMillis = timeMillis
		refusals := e.tryBlock(w, &b, due, batches, items)
		if len(refusals) == 0 {
			if due.EndTerm != nil {
				e.checkSupply(w, &b)
			}
			return &b
		}

		items = slices.DeleteFunc(items, func(it governance.BillItem) bool { return refusals[it.Batch] != nil })
		for why := range maps.Values(refusals) {
			if errors.Is(why, governance.ErrFunds) {
				leftOut = append(leftOut, "batches without funds")
			} else {
				leftOut = append(leftOut, "batches over their maximum")
			}
		}
	}
}

// tryBlock simulates a block in which the network charges fees for the batches listed in items. It returns
// the batches that must be left out of the block, if there are any, each with the reason.
func (e *economy) tryBlock(w *world, b *contractState, due term.Calls, batches []batch, items []governance.BillItem) map[object.Hash]error {
	opened := governance.MakeBill(items)
	opening := callBill(w, b, opened.Opening())
	opened.ReadOpening(opening)
	if refusals := e.findUnpaid(w, b, opened.Held, items, false); len(refusals) > 0 {
		return refusals
	}

	e.callTermHooks(w, b, due)
	for i := range items {
		it := &items[i]
		it.Usage = governance.Usage{Steps: runBatch(w, b, batches[it.Batch[0]]), Sent: batchBytes}
		if err := it.SetPrice(askAmount(b, 0, governance.AskPrice, it.Usage.Steps, 0, it.Usage.Sent)); err != nil {
			return map[object.Hash]error{it.Batch: err}
		}
	}

	bill, paidBefore := governance.MakeBill(items), sumPaid(w, b)
	bill.ReadOpening(opening)
	bill.ReadClosing(callBill(w, b, bill.Closing()))
	refusals := e.findUnpaid(w, b, bill.Late, items, true)
	if len(refusals) == 0 {
		e.checkBill(w, b, bill, sumPaid(w, b)-paidBefore)
	}
	return refusals
}

// runBatch runs a batch's call, and returns its cost in steps. The simulated ledger counts no steps for a
// refused call.
func runBatch(w *world, b *contractState, batch batch) uint64 {
	result, err := b.ledger.Call(batch.author, batch.function, batch.args...)
	if _, isRefusal := errors.AsType[*lang.Refusal](err); err == nil {
		b.done = append(b.done, batch.function)
	} else if !isRefusal {
		w.failf("%+v: %v", batch, err)
	}
	return result.Steps
}

// callBill makes the calls of the governor contract that charge a block's fees, and returns their verdicts.
func callBill(w *world, b *contractState, calls []governance.SystemCall) (verdicts []object.Run) {
	for i, call := range calls {
		lines, err := lang.OfAny(call.Args[0])
		if err != nil {
			w.failf("the bill cannot be read: %v", err)
		}
		verdict := object.VerdictApplied
		if _, err := b.ledger.Call(network, "governor."+call.Function, lines); err != nil {
			verdict = object.VerdictNoop
		}
		verdicts = append(verdicts, object.Run{First: uint64(i), Count: 1, Verdict: verdict})
	}
	return verdicts
}

// findUnpaid is called when the governor contract has refused to charge a group of fees for lack of funds. It
// returns the batches that must be left out because their authors cannot pay.
func (e *economy) findUnpaid(
	w *world, b *contractState, groups []governance.BillGroup, items []governance.BillItem, isLate bool,
) map[object.Hash]error {
	short, _ := governance.FindShortfalls(groups, func(payer string) (uint64, error) { // the callback never fails
		return askAmount(b, object.MaxAmount, governance.AskFunds, payer), nil
	})
	refusals, err := governance.ChooseRefusals(short, items, isLate)
	if err != nil {
		w.failf("no batch can be left out: %v", err)
	}
	return refusals
}

// askAmount calls the governor's function that the parameter question names, and returns the resulting
// amount. If the call fails, it returns the default value given in the parameter otherwise.
func askAmount(b *contractState, otherwise uint64, question string, args ...any) uint64 {
	answer, err := b.ledger.Clone().Call(network, "governor."+question, args...)
	if n, ok := answer.Value.Int64(0, math.MaxInt64); ok && err == nil {
		return uint64(n)
	}
	return otherwise
}

// sumPaid returns the fees that the treasury contract has collected in the current term, plus all fees that
// were paid out of the accounts' allowances.
func sumPaid(w *world, b *contractState) int {
	return sumColumns(w, b, "treasury_about", "fees") + sumColumns(w, b, "treasury_accounts", "allowance_used")
}

// checkBill checks that the governor has charged exactly the fees in bill, and has released all reserved
// tokens. It checks nothing if the simulation makes the governor's function for reserving or for charging
// fail.
func (e *economy) checkBill(w *world, b *contractState, bill governance.Bill, paid int) {
	if e.flaw.failing == governance.HookReserve || e.flaw.failing == governance.HookCharge {
		return
	}

	owed := 0
	for _, g := range slices.Concat(bill.Held, bill.Late) {
		for _, l := range g.Lines {
			owed += int(l.Fee)
			b.done = append(b.done, "lines of bills")
		}
	}
	if held := sumColumns(w, b, "treasury_accounts", "held", "allowance_held"); paid != owed || held != 0 {
		w.failf("%d was paid for the bill %+v, and %d is still held", paid, bill, held)
	}
}
