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

// Most rows that a merge brings need no comparison: each transaction finds in the target what its author saw,
// so neither side has changed what it is about, and it runs as anywhere else. What the target has is read for
// that anyway. Only where this leaves a doubt the common state is looked up, and only where that does, the
// source's.

// doubt is how much has to be known of a row.
type doubt uint8

const (
	noDoubt    doubt = iota
	doubtful         // what the common state has
	questioned       // what the source has, too
	contested        // how they compare, cell by cell
)

// Doubt returns which rows have to be looked up in the common state, given those of Keys as the
// target has them. For all others the transactions mean what they say. sole says that everything
// which the source has done since the common state was told by Add.
func (r *Reconciler) Doubt(ours [][]byte, sole bool) []int {
	isDoubtful := make([]bool, len(r.order))
	var shares sync.WaitGroup
	for from := 0; from < len(r.order); from += doubtShare {
		shares.Go(func() {
			for i := from; i < min(from+doubtShare, len(r.order)); i++ {
				row := r.order[i]
				row.Ours = ours[i]
				isDoubtful[i] = !sole || row.watched || !r.findsOurs(row)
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
	return r.raise(found, doubtful)
}

// doubtShare is how many rows one goroutine looks at.
const doubtShare = 1 << 12

// Question returns which of the rows that Doubt named have to be looked up on the source, given
// their common state, and what they would be there by the transactions alone.
func (r *Reconciler) Question(common []execution.Compared) (rows []int, expected [][]byte) {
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
	rows = r.raise(found, questioned)
	for _, i := range rows {
		row := r.order[i]
		row.expected = row.Base
		for _, at := range row.ops {
			if next, ok := after(&r.txs[at.tx].ops[at.op], row.expected); ok {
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
	found = r.raise(found, contested)
	for _, i := range found {
		r.compared = append(r.compared, r.order[i])
	}
	return found
}

// raise raises the doubt about rows, and about those that a transaction ties to them: what becomes of one
// that stays whole depends on all of them. It returns the places of all, ascending.
func (r *Reconciler) raise(found []int, to doubt) []int {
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

// said is what the source's operations on a row are like.
type said struct {
	basis execution.Basis // the worst of their transactions
	flags operation.Flags // of any
	adds  bool            // all of them only add, or take away
	mends bool            // some may undo what others add: what was not there before was not changed
}

func (r *Reconciler) said(row *mergedRow) said {
	s := said{adds: len(row.ops) > 0}
	puts, takes, sets := false, false, false
	for _, at := range row.ops {
		tx := &r.txs[at.tx]
		op := &tx.ops[at.op]
		s.basis, s.flags, s.adds = max(s.basis, tx.basis), s.flags|op.Flags, s.adds && op.Code.IsDelta()
		puts, takes, sets = puts || op.Code == operation.Append || op.Code == operation.Incr, takes || op.Code == operation.Remove, sets || !op.Code.IsDelta()
	}
	s.mends = puts && takes || (puts || takes) && sets
	return s
}

// findsOurs says whether the source's operations on a row come to the right thing by themselves, as far as
// the target's row tells: each adds to the row, or finds what its author saw.
func (r *Reconciler) findsOurs(row *mergedRow) bool {
	s := r.said(row)
	return s.basis == execution.BasisCommon && !s.mends && s.flags == 0 && !r.drops(row) && r.findAll(row)
}

// isPlain says the same, given the common state as well.
func (r *Reconciler) isPlain(row *mergedRow) bool {
	s := r.said(row)
	addsUp := s.adds && !s.mends && s.flags&operation.Exact == 0 && row.Ours != nil && row.Base != nil && r.changesSets(row)
	return s.basis < execution.BasisOther && !r.drops(row) && (addsUp || roweffect.Same(row.Ours, row.Base) && r.findAll(row))
}

// changesSets says whether each element that the source's operations put in, or take out, was not there, or
// was, in the common state.
func (r *Reconciler) changesSets(row *mergedRow) bool {
	return !slices.ContainsFunc(row.ops, func(at opPlace) bool {
		op := &r.txs[at.tx].ops[at.op]
		return op.Code != operation.Incr && slices.ContainsFunc(op.Fields, func(a operation.Arg) bool {
			has, known := value.Holds(roweffect.Value(row.Base, a.Name), a.Value)
			return known && has == (op.Code == operation.Append)
		})
	})
}

// isAsExpected says the same, given what the source has as well.
func (r *Reconciler) isAsExpected(row *mergedRow) bool {
	return roweffect.Same(row.Ours, row.Base) && roweffect.Same(row.expected, row.Theirs) && !r.drops(row) && r.findAll(row)
}

// findAll says whether each operation on a row finds what its author saw, beginning with the target's.
func (r *Reconciler) findAll(row *mergedRow) bool {
	now := row.Ours
	for i, at := range row.ops {
		op := &r.txs[at.tx].ops[at.op]
		if !finds(op, now) {
			return false
		}
		if i < len(row.ops)-1 {
			var ok bool
			if now, ok = after(op, now); !ok {
				return false
			}
		}
	}
	return true
}

// finds says whether an operation finds in a row, nil for none, what its author saw.
func finds(op *operation.Op, row []byte) bool {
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

// after returns the row that an operation leaves of one, nil for none, and false if it does not fit.
func after(op *operation.Op, row []byte) ([]byte, bool) {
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
