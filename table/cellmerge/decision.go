package cellmerge

import "slices"

// Decision records how users have resolved a transaction that waits, unapplied, because of a conflict. Merges
// carry the Decision from branch to branch.
type Decision struct {
	// Round is a logical clock for the decisions about one transaction: the author of this decision had seen
	// at least one decision from each earlier round.
	Round uint64
	Said  DecisionKind
}

// DecisionKind says how a [Decision] treats its transaction.
type DecisionKind uint8

// The kinds of decision. The numbers are part of the stored format.
const (
	Undecided DecisionKind = iota // the transaction applies where it can, and waits elsewhere
	Done                          // a user has forced the transaction in spite of its obstacle
	GivenUp                       // the transaction applies on no branch
	Displaced                     // from edition 4 on, a user has preferred its rival; the rules treat it as Undecided
)

// Next returns the decision that supersedes d.
func (d Decision) Next(kind DecisionKind) Decision { return Decision{d.Round + 1, kind} }

// Join merges the decisions that two branches have made about a transaction. The decision with the higher
// Round, a counter that each new decision increments, wins. Different decisions with the same Round were made
// independently, so the result is Undecided, with the next Round.
func (d Decision) Join(other Decision) Decision {
	switch {
	case d.Round > other.Round, d == other:
		return d
	case d.Round < other.Round:
		return other
	}
	return d.Next(Undecided)
}

// DecidedTx is a transaction on which at least one side of a merge has a decision.
type DecidedTx struct {
	IncomingTx
	Ours, Theirs Decision
	// IsRepeated marks a transaction that the merge itself drops, because another transaction has done the
	// same work. Ours and Theirs are then unset; a second DecidedTx for the same transaction may hold them.
	IsRepeated bool
}

// MergeDecisions combines the decisions that the two branches have made about transactions. It adds to
// m.Left, the transactions excluded from the merge, each transaction that is given up and that exactly one
// branch has. Call it before FindBlocked.
//
// If each branch has given up a transaction of the other branch on the same row, each branch meant to keep
// its own transaction. Honoring both decisions would lose both transactions, so the transactions become
// Undecided again.
func (m *Merge) MergeDecisions(decided []DecidedTx) map[Tx]Decision {
	out := make(map[Tx]Decision, len(decided))
	var undone [2]map[string][]Tx // by side and row: the side's transactions that the other side gave up
	for _, d := range decided {
		if d.IsRepeated {
			continue
		}
		out[d.Tx] = d.Ours.Join(d.Theirs)
		for side, own := range [...]Decision{d.Ours, d.Theirs} {
			if out[d.Tx].Said != GivenUp || own.Said == GivenUp || !m.Has([...]Block{m.Ours, m.Theirs}[side], d.Tx) {
				continue
			}
			if undone[side] == nil {
				undone[side] = map[string][]Tx{}
			}
			for _, row := range d.Rows {
				undone[side][row] = append(undone[side][row], d.Tx)
			}
		}
	}
	for row, ours := range undone[0] {
		for _, tx := range slices.Concat(ours, undone[1][row]) {
			if undone[1][row] != nil && out[tx].Said == GivenUp {
				out[tx] = out[tx].Next(Undecided)
			}
		}
	}
	for _, d := range decided {
		if d.IsRepeated {
			out[d.Tx] = out[d.Tx].Next(GivenUp)
		}
		if out[d.Tx].Said == GivenUp && m.Has(m.Ours, d.Tx) != m.Has(m.Theirs, d.Tx) {
			m.SetExcluded(d.Tx, d.Rows, true)
		}
	}
	return out
}
