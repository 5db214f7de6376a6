package simulator

import (
	"math"
	"slices"

	"aergo/consensus"
	"aergo/contract/lang"
	"aergo/repo/key"
)

// checkSupply counts the tokens in the tables, and compares them with the block rewards that the reports
// have called for. It does not rely on the treasury's own count of minted tokens.
func (e *economy) checkSupply(w *world, b *books) {
	held := sumColumns(w, b, "treasury_balances", "balance") + sumColumns(w, b, "treasury_accounts", "held", "sponsored") +
		sumColumns(w, b, "treasury_about", "fees")
	minted, burned := e.issued+blockReward*int(b.rewarded), sumColumns(w, b, "treasury_about", "burned")
	if held != minted-burned || sumColumns(w, b, "treasury_about", "supply") != held {
		w.wrong("after %d terms there are %d tokens, but %d were minted and %d burned", b.terms, held, minted, burned)
	}
}

func sumColumns(w *world, b *books, table string, columns ...string) (sum int) {
	for _, row := range readRows(w, b, table, columns...) {
		for _, cell := range row {
			n, ok := cell.Int(0, math.MaxInt)
			if !ok {
				w.wrong("%s has the amount %v", table, cell)
			}
			sum += n
		}
	}
	return sum
}

func readRows(w *world, b *books, table string, columns ...string) [][]lang.Value {
	rows, err := b.ledger.Rows(table, columns...)
	if err != nil {
		w.wrong("%s: %v", table, err)
	}
	return rows
}

// audit checks the state after the last block of the final chain.
func (e *economy) audit(w *world, s *governedState, chain []*consensus.Block) {
	b := s.books
	e.checkSupply(w, b)
	if solvent, err := b.ledger.Clone().Call(founder, "stake.check_funds"); err != nil || !solvent.Value.IsTrue() {
		w.wrong("the contract stake lacks tokens that it owes: %v", err)
	}

	counted := b.reported
	for _, r := range s.roll.Records {
		counted += r.Made
	}
	for _, r := range s.roll.Ended.Records {
		counted += r.Made
	}
	if counted != uint64(len(chain)) {
		w.wrong("the reports count %d blocks of %d", counted, len(chain))
	}

	e.auditConvictions(w, s)
}

// auditConvictions checks that the contracts know exactly the convictions of the chain.
func (e *economy) auditConvictions(w *world, s *governedState) {
	if len(s.roll.Untold) > 0 || e.flaw.failing == "convict" {
		return
	}

	var told []key.Public
	for _, row := range readRows(w, s.books, "stake_candidates", "name", "standing") {
		if row[1].Text() == "convicted" {
			told = append(told, e.directory.Candidates[row[0].Text()])
		}
	}
	if slices.SortFunc(told, consensus.CompareKeys); !slices.Equal(told, s.roll.Convicted) {
		w.wrong("the chain has convicted %v, and the contract stake %v", s.roll.Convicted, told)
	}
}
