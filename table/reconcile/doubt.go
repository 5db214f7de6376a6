package reconcile

import (
	"bytes"
	"slices"
	"sync"

	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Most rows in a merge need no comparison: each transaction finds on the target the values that its author
// saw, so it can run normally. The target's rows must be read for that anyway. The common state is read only
// for rows where this check is inconclusive, and the source's rows only where the common state is
// inconclusive too.

// scrutiny is how many versions of a row must be read to merge it.
type scrutiny uint8

const (
	noDoubt    scrutiny = iota
	doubtful            // the common state's version is needed
	questioned          // the source's version is needed too
	contested           // the versions must be compared cell by cell
)

// Doubt returns the rows that must be looked up in the common state, given the target's rows for Keys. The
// transactions on all other rows can run unchanged. sole reports whether Add has been called for everything
// that the source did since the common state.
func (r *Reconciler) Doubt(ours [][]byte, sole bool) []int {
	isDoubtful := make([]bool, len(r.order))
	var shares sync.WaitGroup
	for from := 0; from < len(r.order); from += doubtShare {
		shares.Go(func() {
			for i := from; i < min(from+doubtShare, len(r.order)); i++ {
				row := r.order[i]
				row.Ours = ours[i]
				isDoubtful[i] = !sole || row.watched || !r.appliesOnTarget(row)
			}
		})
	}
	shares.Wait()
	var found []int
	for i, is := range isDoubtful {
		if is {
			found = append(found, i)
		}
	}
	return r.raiseScrutiny(found, doubtful)
}

// doubtShare is how many rows one goroutine looks at.
const doubtShare = 1 << 12

// Question returns which of the rows that Doubt named have to be looked up on the source, given
// their common state, and what they would be there by the transactions alone.
func (r *Reconciler) Question(common []execution.RowVersions) (rows []int, expected [][]byte) {
	var found []int
	for i, row := range r.order {
		if row.doubt < doubtful {
			continue
		}
		row.Base, row.clashes = common[0].Base, len(common[0].Apart) > 0
		common = common[1:]
		if row.watched || row.clashes || !r.isPlain(row) {
			found = append(found, i)
		}
	}
	rows = r.raiseScrutiny(found, questioned)
	for _, i := range rows {
		row := r.order[i]
		row.expected = row.Base
		for _, at := range row.ops {
			if next, ok := applyOp(&r.txs[at.tx].ops[at.op], row.expected); ok {
				row.expected = next
			}
		}
		expected = append(expected, row.expected)
	}
	return rows, expected
}

// Contest returns which of the rows that Question named have to be compared, given the source's.
func (r *Reconciler) Contest(theirs [][]byte) []int {
	var found []int
	for i, row := range r.order {
		if row.doubt < questioned {
			continue
		}
		row.Theirs = theirs[0]
		theirs = theirs[1:]
		if row.watched || row.clashes || !r.isAsExpected(row) {
			found = append(found, i)
		}
	}
	found = r.raiseScrutiny(found, contested)
	for _, i := range found {
		r.compared = append(r.compared, r.order[i])
	}
	return found
}

// raiseScrutiny raises the scrutiny of the found rows, and of the rows that share an atomic transaction with
// them, since its fate depends on all its rows. It returns the sorted indices of all these rows.
func (r *Reconciler) raiseScrutiny(found []int, to scrutiny) []int {
	for _, i := range found {
		r.order[i].doubt = to
	}
	for next := 0; next < len(found); next++ { // found grows on the way
		for _, at := range r.order[found[next]].ops {
			tx := &r.txs[at.tx]
			if tx.doubt == to {
				continue
			}
			tx.doubt = to
			for i := range tx.ops {
				if row := r.rows[string(tx.ops[i].Key)]; row.doubt != to {
					row.doubt = to
					found = append(found, row.place)
				}
			}
		}
	}
	slices.Sort(found)
	return found
}

// opSummary summarizes the source's operations on a row.
type opSummary struct {
	basis     execution.Basis // the worst of their transactions
	flags     operation.Flags // of any
	adds      bool            // all of them only add, or take away
	mayCancel bool            // some may undo what others add: what was not there before was not changed
}

func (r *Reconciler) summarizeOps(row *mergedRow) opSummary {
	s := opSummary{adds: len(row.ops) > 0}
	puts, takes, sets := false, false, false
	for _, at := range row.ops {
		tx := &r.txs[at.tx]
		op := &tx.ops[at.op]
		s.basis, s.flags, s.adds = max(s.basis, tx.basis), s.flags|op.Flags, s.adds && op.Code.IsDelta()
		puts, takes, sets = puts || op.Code == operation.Append || op.Code == operation.Incr, takes ||
			op.Code == operation.Remove, sets || !op.Code.IsDelta()
	}
	s.mayCancel = puts && takes || (puts || takes) && sets
	return s
}

// appliesOnTarget reports whether the source's operations on a row come to the right thing by themselves, as
// far as the target's row tells: each adds to the row, or finds what its author saw.
func (r *Reconciler) appliesOnTarget(row *mergedRow) bool {
	s := r.summarizeOps(row)
	return s.basis == execution.BasisCommon && !s.mayCancel && s.flags == 0 && !r.dropsColumn(row) && r.allPreconditionsHold(row)
}

// isPlain says the same, given the common state as well.
func (r *Reconciler) isPlain(row *mergedRow) bool {
	s := r.summarizeOps(row)
	addsUp := s.adds && !s.mayCancel && s.flags&operation.Exact == 0 && row.Ours != nil && row.Base != nil && r.changesSets(row)
	return s.basis < execution.BasisOther && !r.dropsColumn(row) &&
		(addsUp || roweffect.Equal(row.Ours, row.Base) && r.allPreconditionsHold(row))
}

// changesSets reports whether each element that the source's operations put in, or take out, was not there,
// or was, in the common state.
func (r *Reconciler) changesSets(row *mergedRow) bool {
	return !slices.ContainsFunc(row.ops, func(at opPosition) bool {
		op := &r.txs[at.tx].ops[at.op]
		return op.Code != operation.Incr && slices.ContainsFunc(op.Fields, func(a operation.Arg) bool {
			has, known := value.Holds(roweffect.Value(row.Base, a.Name), a.Value)
			return known && has == (op.Code == operation.Append)
		})
	})
}

// isAsExpected says the same, given what the source has as well.
func (r *Reconciler) isAsExpected(row *mergedRow) bool {
	return roweffect.Equal(row.Ours, row.Base) && roweffect.Equal(row.expected, row.Theirs) &&
		!r.dropsColumn(row) && r.allPreconditionsHold(row)
}

// allPreconditionsHold reports whether each operation on a row finds what its author saw, beginning with the
// target's.
func (r *Reconciler) allPreconditionsHold(row *mergedRow) bool {
	now := row.Ours
	for i, at := range row.ops {
		op := &r.txs[at.tx].ops[at.op]
		if !meetsPreconditions(op, now) {
			return false
		}
		if i < len(row.ops)-1 {
			var ok bool
			if now, ok = applyOp(op, now); !ok {
				return false
			}
		}
	}
	return true
}

// meetsPreconditions reports whether an operation finds in a row, nil for none, what its author saw.
func meetsPreconditions(op *operation.Op, row []byte) bool {
	switch {
	case op.Flags&operation.Force != 0:
		return true
	case op.Code == operation.Insert:
		return row == nil
	case op.Code == operation.Replace, op.Code == operation.Del:
		return row != nil && bytes.Equal(op.RowSeen, rowcodec.VersionOf(row))
	case op.Code.IsDelta():
		return row != nil || op.Flags&operation.Create != 0
	case op.SawRow != (row != nil):
		return false
	}
	for i := range op.Fields {
		current, _ := rowcodec.Lookup(row, op.Fields[i].Name)
		if !operation.SeenMatches(op.Fields[i].Seen, current) {
			return false
		}
	}
	return true
}

// applyOp returns the row that an operation leaves of one, nil for none, and false if it does not fit.
func applyOp(op *operation.Op, row []byte) ([]byte, bool) {
	e := execution.Effect{Kind: execution.EffectFields, Ensure: true}
	switch op.Code {
	case operation.Del:
		return nil, true
	case operation.Insert, operation.Replace:
		row = nil
	}
	for i := range op.Fields {
		addOp(&e, op, &op.Fields[i])
	}
	out, _, err := roweffect.Apply(nil, row, row != nil, &e)
	return out, err == nil
}
