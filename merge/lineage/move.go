package lineage

import (
	"bytes"
	"cmp"
	"slices"

	"aergo/merge/cellwise"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// IsMove reports whether c deletes a row and adds one to the same table, and does nothing else.
func IsMove(c *cellwise.Change) bool {
	if len(c.Ops) != 2 || c.Ops[0].Table != c.Ops[1].Table {
		return false
	}
	a, b := &c.Ops[0], &c.Ops[1]
	return a.Code == operation.Del && b.MakesRow() || a.MakesRow() && b.Code == operation.Del
}

// isCorrection reports whether c gives a row of a saved file another key. Adding a file joins a deleted and a
// new row in one transaction for no other reason, unless rows refer to the key.
func isCorrection(c *cellwise.Change) bool { return IsMove(c) && c.Body.IsSaved() }

// changesKey reports whether the transaction of a deletion adds the same values under another key, as a
// statement does that sets the key.
func (t *Tracer) changesKey(deletion Operation) bool {
	if len(deletion.Ops) < 2 {
		return false
	}
	added, isKnown := t.added[deletion.Tx]
	if !isKnown {
		added = map[tableRow]string{}
		for i := range deletion.Ops {
			if op := &deletion.Ops[i]; op.MakesRow() && len(op.Fields) > 0 {
				added[tableRow{op.Table, string(encodeFields(op))}] = string(op.Key)
			}
		}
		t.added[deletion.Tx] = added
	}
	key, isAdded := added[tableRow{deletion.Op.Table, string(t.before(deletion).Fields)}]
	return isAdded && key != deletion.key()
}

// tableRow holds the encoded values of a row, without its key.
type tableRow struct{ table, fields string }

// An Arrival creates a row again under another key, because a rival has kept the old one.
type Arrival struct {
	Operation
	Creator cellmerge.Tx // it has created the row under the old key
	choice  uint64       // the index of the transaction that has given that key to the rival
}

// ListArrivals returns the rows to which an operation gives other keys, if it chooses between the rivals
// under a key and keeps them all.
func (t *Tracer) ListArrivals(choice Operation) (found []Arrival) {
	if choice.Op.Code != operation.Replace || choice.ByMerge {
		return nil
	}
	rivals := t.before(choice).Open[cellmerge.Existence]
	if !rivals.HasRivals() {
		return nil
	}
	byCreator := t.readArrivals(choice)
	for i, rival := range rivals {
		// One transaction may have created several rows, and each arrives just after its own choice.
		all := byCreator[rival.By]
		at, _ := slices.BinarySearchFunc(all, choice.Index, func(a Arrival, index uint64) int { return cmp.Compare(a.Index, index) })
		isOwn := at < len(all) && all[at].Op.Table == choice.Op.Table && all[at].choice == choice.Index
		if isOwn && (i == 0 || rival.By != rivals[i-1].By) {
			found = append(found, all[at])
		}
	}
	return found
}

// keepsBoth reports whether an operation separates the rivals under a key. That move is recorded, so nothing
// need be guessed about it.
func (t *Tracer) keepsBoth(o Operation) bool {
	_, _, isArrival := o.Body.MovedRow()
	return isArrival || t.ListArrivals(o) != nil
}

// readArrivals returns those of a choice's block, in order and by their creators.
func (t *Tracer) readArrivals(choice Operation) map[cellmerge.Tx][]Arrival {
	block := choice.Position.Block
	if t.arrivals[block] != nil {
		return t.arrivals[block]
	}
	byCreator, choices := map[cellmerge.Tx][]Arrival{}, map[string]uint64{} // the last choice in each table
	for _, c := range cellwise.InOrder(t.sides.ReadOnlyIn(block, t.past.Before(choice.Tx), nil)) {
		if len(c.Ops) != 1 {
			continue
		}
		op := &c.Ops[0]
		if batch, index, isMove := c.Body.MovedRow(); isMove {
			creator := cellmerge.Tx{Batch: batch, Index: index}
			byCreator[creator] = append(byCreator[creator], Arrival{Operation{c, op}, creator, choices[op.Table]})
		} else if op.Code == operation.Replace {
			choices[op.Table] = c.Index
		}
	}
	t.arrivals[block] = byCreator
	return byCreator
}

// FindMove concerns a step that has chosen between the rivals under a key. If it has kept them all, and given
// the one that seen meant another key, FindMove returns the operation that creates it there. Otherwise it
// returns nil.
func (t *Tracer) FindMove(choice, seen Step) *Operation {
	if choice.Event != Chooses {
		return nil
	}
	for _, arrival := range t.ListArrivals(choice.Operation) {
		if t.meant(seen, arrival.Creator) {
			return &arrival.Operation
		}
	}
	return nil
}

// FindDepartures returns the transactions with which a line takes a row to another key. Among rivals, that is
// the row which seen meant.
func (t *Tracer) FindDepartures(l Line, seen Step) (found []*cellwise.Change) {
	for _, s := range l {
		if s.isGone && s.Event == Moves || !s.ByMerge && s.Event == Chooses && t.FindMove(s, seen) != nil {
			found = append(found, s.Change)
		}
	}
	return found
}

// meant reports whether a step meant the row that a transaction has created under its key.
func (t *Tracer) meant(s Step, creator cellmerge.Tx) bool {
	if s.Row != (Row{}) {
		return s.Row.Tx == creator
	}
	if row := t.before(s.Operation); row.HasRivals() {
		return row.Open[cellmerge.Existence][0].By == creator
	}
	return t.past.Saw(s.Tx, creator)
}

// correction holds the state keys between which a transaction moves a row.
type correction struct {
	index    uint64
	from, to []byte
}

// readCorrection needs a transaction for which IsMove is true.
func readCorrection(c *cellwise.Change) correction {
	from, to := bytes.Clone(c.Ops[0].Key), bytes.Clone(c.Ops[1].Key)
	if c.Ops[1].Code == operation.Del {
		from, to = to, from
	}
	return correction{c.Index, from, to}
}

// Destination returns the state key to which a step takes its row by correcting the key, or "".
func (s Step) Destination() string {
	if !s.isGone || !isCorrection(s.Change) {
		return ""
	}
	return string(readCorrection(s.Change).to)
}
