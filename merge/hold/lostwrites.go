package hold

import (
	"maps"
	"slices"

	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// auditWrites finds a transaction that deletes a row or sets a cell for the sake of its other parts, while
// the result lacks that change although nobody who has seen it has replaced it. The incoming side is held:
// that transaction, or its rivals.
func (r *round) auditWrites(byRow map[string]rowWork) {
	chosen, isUnlike := r.findChosenValues(), map[*change]bool{}
	for _, row := range slices.Sorted(maps.Keys(byRow)) {
		work := byRow[row]
		for i, s := range work {
			if _, ok := isUnlike[s.Change]; !ok {
				isUnlike[s.Change] = s.IsAtomic && hasUnlikeParts(s.Ops)
			}
			if !isUnlike[s.Change] {
				continue
			}
			at, isLost := r.findLostWrite(work, i, chosen)
			if !isLost {
				continue
			}
			held := []*change{s.Change}
			if r.past.Has(r.Target(), s.Tx) {
				held = slices.DeleteFunc(work.Changes(), func(c *change) bool { return r.past.Has(r.Target(), c.Tx) })
			}
			for _, c := range held {
				r.hold(c, at.conflict(object.FateWaits))
			}
			if len(held) == 0 && s.Op.Code == operation.Del && !r.onlyJudges && r.past.Row(r.Target(), row).Fields == nil {
				// Taking back an earlier deletion has brought the row back.
				r.Carried = append(r.Carried, execution.Effect{Key: []byte(row), Kind: execution.EffectDelete})
				break
			}
		}
	}
}

// findChosenValues returns the values that the signer writes after the merge.
func (r *round) findChosenValues() map[cell][]byte {
	chosen := map[cell][]byte{}
	for _, e := range r.Carried {
		for _, f := range e.Fields {
			chosen[cell{string(e.Key), f.Name}] = f.Value
		}
	}
	return chosen
}

// findLostWrite returns a cell that step i of a row's work sets in vain.
func (r *round) findLostWrite(work rowWork, i int, chosen map[cell][]byte) (_ cell, isLost bool) {
	s, row := work[i], string(work[i].Op.Key)
	merged := r.MergedRow(row).Shown()
	if s.Op.Code == operation.Del {
		restores := func(x step) bool { return x.Op.Code != operation.Del && !r.areConcurrent(x.Tx, s.Tx) }
		return cell{row: row}, merged != nil && !slices.ContainsFunc(work[i+1:], restores)
	}
	if merged == nil || s.Op.Code != operation.Put || !s.Op.SawRow {
		return cell{}, false
	}
	for _, f := range s.Op.Fields {
		at := cell{row, f.Name}
		shown, isChosen := chosen[at]
		if !isChosen {
			shown, _ = rowcodec.Lookup(merged, f.Name)
		}
		replaces := func(x step) bool {
			return (x.Op.Code.IsWholeRow() || x.Op.ValueOf(f.Name) != nil) && !r.areConcurrent(x.Tx, s.Tx) && !x.ByMerge
		}
		wins := func(x step) bool {
			return x.Op.Code == operation.Put && value.Equal(x.Op.ValueOf(f.Name), shown) && r.areConcurrent(x.Tx, s.Tx)
		}
		if shown != nil && !value.Equal(shown, f.Value) && !operation.SeenMatches(f.Seen, f.Value) && !r.IsJoined(row, f.Name) &&
			!slices.ContainsFunc(work[i+1:], replaces) && slices.ContainsFunc(work, wins) {
			return at, true
		}
	}
	return cell{}, false
}
