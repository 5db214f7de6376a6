package simulator

import (
	"math"
	"slices"

	"aergo/consensus"
	"aergo/contract/lang"
	"aergo/repo/key"
)

// checkSupply counts the tokens in the tables, and compares the sum with the initial tokens, plus a reward
// for each rewarded block, minus the burned tokens. It does not rely on the treasury's own count of minted
// tokens.
func (e *economy) checkSupply(w *world, b *contractState) {
	held := sumColumns(w, b, "treasury_balances", "balance") + sumColumns(w, b, "treasury_accounts", "held", "sponsored") +
		sumColumns(w, b, "treasury_about", "fees")
	minted, burned := e.issued+blockReward*int(b.rewarded), sumColumns(w, b, "treasury_about", "burned")
	if held != minted-burned || sumColumns(w, b, "treasury_about", "supply") != held {
		w.failf("after %d terms there are %d tokens, but %d were minted and %d burned", b.terms, held, minted, burned)
	}
}

func sumColumns(w *world, b *contractState, table string, columns ...string) (sum int) {
	for _, row := range readRows(w, b, table, columns...) {
		for _, cell := range row {
			n, ok := cell.Int(0, math.MaxInt)
			if !ok {
				w.failf("%s has the amount %v", table, cell)
			}
			sum += n
		}
	}
	return sum
}

func readRows(w *world, b *contractState, table string, columns ...string) [][]lang.Value {
	rows, err := b.ledger.Rows(table, columns...)
	if err != nil {
		w.failf("%s: %v", table, err)
	}
	return rows
}

// audit checks the state after the last block of the final chain.
func (e *economy) audit(w *world, s *governedState, chain []*consensus.Block) {
	b := s.contracts
	e.checkSupply(w, b)
	if solvent, err := b.ledger.Clone().Call(founder, "stake.check_funds"); err != nil || !solvent.Value.IsTrue() {
		w.failf("the contract stake lacks tokens that it owes: %v", err)
	}

	counted := b.reported
	for _, r := range s.roll.Records {
		counted += r.Made
	}
	for _, r := range s.roll.Ended.Records {
		counted += r.Made
	}
	if counted != uint64(len(chain)) {
		w.failf("the reports count %d blocks of %d", counted, len(chain))
	}

	e.auditConvictions(w, s)
}

// auditConvictions checks that the contracts record exactly the convictions of the chain.
func (e *economy) auditConvictions(w *world, s *governedState) {
	if len(s.roll.Unreported) > 0 || e.flaw.failing == "convict" {
		return
	}

	var convicted []key.Public
	for _, row := range readRows(w, s.contracts, "stake_candidates", "name", "standing") {
		if row[1].Text() == "convicted" {
			convicted = append(convicted, e.directory.Candidates[row[0].Text()])
		}
	}
	slices.SortFunc(convicted, consensus.CompareKeys)
	if !slices.Equal(convicted, s.roll.Convicted) {
		w.failf("the chain has convicted %v, and the contract stake %v", s.roll.Convicted, convicted)
	}
}
