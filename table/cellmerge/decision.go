package cellmerge

import "slices"

// Decision is what people have said about a transaction that has waited. It travels with merges.
type Decision struct {
	// Round counts how often it was said: whoever decides has seen all earlier rounds.
	Round uint64
	Said  Said
}

// Said is one decision about a transaction.
type Said uint8

// What can be said. The numbers are part of the format.
const (
	Undecided Said = iota // it counts wherever it can, and waits elsewhere
	Done                  // somebody has done it in spite of what was in its way
	GivenUp               // it counts nowhere
)

// Next returns the decision of somebody who knows this one.
func (d Decision) Next(said Said) Decision { return Decision{d.Round + 1, said} }

// Join returns what two branches' decisions come to. If each has said otherwise without knowing of the other,
// it is open between them.
func (d Decision) Join(other Decision) Decision {
	switch {
	case d.Round > other.Round, d == other:
		return d
	case d.Round < other.Round:
		return other
	}
	return d.Next(Undecided)
}

// Decided is a transaction about which a side of a merge has a decision.
type Decided struct {
	Incoming
	Ours, Theirs Decision
}

// Agree returns what the decisions of both sides come to, and adds what is given up to Left. It comes before
// Hold. If each side has given up a transaction of the other one on the same row, each has meant to keep its
// own: that is open between them again.
func (m *Merge) Agree(decided []Decided) map[Tx]Decision {
	out := make(map[Tx]Decision, len(decided))
	var undone [2]map[string][]Tx // of each side, by row: what it has, and the other one has given up
	for _, d := range decided {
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
		if out[d.Tx].Said == GivenUp && m.Has(m.Ours, d.Tx) != m.Has(m.Theirs, d.Tx) {
			m.Leave(d.Tx, d.Rows, true)
		}
	}
	return out
}
