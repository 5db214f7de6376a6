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

// scrutiny is the level of checking that a row needs, which determines how many of its versions must be read.
type scrutiny uint8

const (
	noDoubt    scrutiny = iota
	doubtful            // the common state's version is needed
	questioned          // the source's version is needed too
	contested           // the versions must be compared cell by cell
)

// Doubt returns the indexes of the rows whose versions in the merge base are needed, in addition to their
// versions in the target. The transactions on all other rows can run unchanged. The parameter ours holds the
// target's versions of the rows that Keys returned. The parameter sole must be true only if Add has been
// called for all of the source's changes since the merge base.
func (r *Reconciler) Doubt(ours [][]byte, sole bool) []int {
	isDoubtful := make([]bool, len(r.order))
	var wg sync.WaitGroup
	for from := 0; from < len(r.order); from += rowsPerGoroutine {
		wg.Go(func() {
			for i := from; i < min(from+rowsPerGoroutine, len(r.order)); i++ {
				row := r.order[i]
				row.Ours = ours[i]
				isDoubtful[i] = !sole || row.watched || !r.appliesOnTarget(row)
			}
		})
	}
	wg.Wait()
	var found []int
	for i, is := range isDoubtful {
		if is {
			found = append(found, i)
		}
	}
	return r.raiseScrutiny(found, doubtful)
}

// rowsPerGoroutine is the number of rows that each goroutine of Doubt checks.
const rowsPerGoroutine = 1 << 12

// Question narrows down the rows that Doubt returned. common holds the versions of these rows in the merge
// base. Question returns the rows that must also be looked up on the source branch. expected holds, for each
// returned row, the version that the source's transactions alone would produce.
func (r *Reconciler) Question(common []execution.RowVersions) (rows []int, expected [][]byte) {
	var found []int
	for i, row := range r.order {
		if row.doubt < doubtful {
			continue
		}
		row.Base, row.clashes = common[0].Base, len(common[0].Apart) > 0
		common = common[1:]
		if row.watched || row.clashes || !r.appliesGivenBase(row) {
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

// Contest returns the indexes of the rows that the merge must compare cell by cell. The parameter theirs
// holds the source's versions of the rows that [Reconciler.Question] returned.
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

// raiseScrutiny raises the level of checking to the given level for the rows in found, and for the rows that
// share an atomic transaction with them, since the outcome of such a transaction depends on all its rows. It
// returns the sorted indices of all these rows.
func (r *Reconciler) raiseScrutiny(found []int, to scrutiny) []int {
	for _, i := range found {
		r.order[i].doubt = to
	}
	for next := 0; next < len(found); next++ { // found grows during the loop
		for _, at := range r.order[found[next]].ops {
			tx := &r.txs[at.tx]
			if tx.doubt == to {
				continue
			}
			tx.doubt = to
			for i := range tx.ops {
				if row := r.rows[string(tx.ops[i].Key)]; row.doubt != to {
					row.doubt = to
					found = append(found, row.index)
				}
			}
		}
	}
	slices.Sort(found)
	return found
}

// opSummary summarizes the source's operations on a row.
type opSummary struct {
	basis      execution.Basis // the highest Basis among the operations' transactions
	flags      operation.Flags // the union of the operations' flags
	onlyDeltas bool            // all operations are deltas
	mayCancel  bool            // some operations may cancel the deltas of others
}

func (r *Reconciler) summarizeOps(row *mergedRow) opSummary {
	s := opSummary{onlyDeltas: len(row.ops) > 0}
	adds, removes, sets := false, false, false
	for _, at := range row.ops {
		tx := &r.txs[at.tx]
		op := &tx.ops[at.op]
		s.basis, s.flags, s.onlyDeltas = max(s.basis, tx.basis), s.flags|op.Flags, s.onlyDeltas && op.Code.IsDelta()
		adds, removes, sets = adds || op.Code == operation.Append || op.Code == operation.Incr, removes ||
			op.Code == operation.Remove, sets || !op.Code.IsDelta()
	}
	s.mayCancel = adds && removes || (adds || removes) && sets
	return s
}

// appliesOnTarget reports whether the source's operations on a row can run unchanged, judging by the target's
// row alone: each is a delta, or finds the values that its author saw.
func (r *Reconciler) appliesOnTarget(row *mergedRow) bool {
	s := r.summarizeOps(row)
	return s.basis == execution.BasisCommon && !s.mayCancel && s.flags == 0 && !r.dropsColumn(row) && r.allPreconditionsHold(row)
}

// appliesGivenBase reports whether the source's operations on a row can simply run on the target. Unlike
// appliesOnTarget, it also uses the row as it was in the merge base.
func (r *Reconciler) appliesGivenBase(row *mergedRow) bool {
	s := r.summarizeOps(row)
	addsUp := s.onlyDeltas && !s.mayCancel && s.flags&operation.Exact == 0 && row.Ours != nil && row.Base != nil && r.changesSets(row)
	return s.basis < execution.BasisOther && !r.dropsColumn(row) &&
		(addsUp || roweffect.Equal(row.Ours, row.Base) && r.allPreconditionsHold(row))
}

// changesSets reports whether each append or remove by the source really changes its list in the merge base:
// appended elements were absent there, and removed elements were present.
func (r *Reconciler) changesSets(row *mergedRow) bool {
	return !slices.ContainsFunc(row.ops, func(at opPosition) bool {
		op := &r.txs[at.tx].ops[at.op]
		return op.Code != operation.Incr && slices.ContainsFunc(op.Fields, func(a operation.Arg) bool {
			has, known := value.Holds(roweffect.Value(row.Base, a.Name), a.Value)
			return known && has == (op.Code == operation.Append)
		})
	})
}

// isAsExpected reports whether the source's operations on a row can run unchanged on the target. It is like
// appliesGivenBase, but also requires the source's row to equal the row that the source's transactions alone
// would produce.
func (r *Reconciler) isAsExpected(row *mergedRow) bool {
	return roweffect.Equal(row.Ours, row.Base) && roweffect.Equal(row.expected, row.Theirs) &&
		!r.dropsColumn(row) && r.allPreconditionsHold(row)
}

// allPreconditionsHold reports whether the preconditions of all operations on a row hold when they run in
// order on the target's row.
func (r *Reconciler) allPreconditionsHold(row *mergedRow) bool {
	current := row.Ours
	for i, at := range row.ops {
		op := &r.txs[at.tx].ops[at.op]
		if !meetsPreconditions(op, current) {
			return false
		}
		if i < len(row.ops)-1 {
			var ok bool
			if current, ok = applyOp(op, current); !ok {
				return false
			}
		}
	}
	return true
}

// meetsPreconditions reports whether the preconditions of op hold in row, which is nil if absent.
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

// applyOp applies op to row without checking preconditions. A nil row is absent, both as argument and as
// result. It returns false if op cannot be applied.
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
