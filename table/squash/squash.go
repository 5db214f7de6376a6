// Package squash takes the values that a batch writes and then replaces out of that batch, so that a commit
// publishes only what its diff shows.
//
// Of several writes of a cell, one stays, with the first one's precondition and the last one's value:
//
//	put todo 1 note=hunter2  (saw "call")
//	put todo 1 note=visit    (saw "hunter2")   becomes   put todo 1 note=visit  (saw "call")
//
// Additions stay, and so do the writes that they build on, since a merge repeats them one by one. So do the
// numbers in a transaction of several operations, which may balance each other. Rules and calls can still
// depend on a replaced value, so the caller must check that the batch has the same result as before.
package squash

import (
	"slices"

	"aergo/table"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// A Write is an operation of a batch.
type Write struct {
	table.Op
	IsAtomic  bool // its transaction has other operations too
	IsFixed   bool // its transaction must stay as it is
	IsDropped bool // set by Row
}

// A Place says which of the writes of a cell stays.
type Place int

// The places, in the order in which to try them. A rule may want a value from the start, and a column's type
// may admit it only in the end.
const (
	Natural Place = iota // the first if it creates the row, and else the last
	Last
	First
)

// Row squashes all writes of one row, in their order, and reports whether it has changed any. before is the
// row before the first of them, or nil.
func Row(before []byte, writes []*Write, at Place) (isChanged bool) {
	if slices.ContainsFunc(writes, func(w *Write) bool { return w.IsFixed || w.Flags&(table.Exact|table.Force) != 0 }) {
		return false
	}
	for i, w := range slices.Backward(writes) {
		if w.Code == table.Del || w.Code == table.Replace {
			isChanged, writes = dropOverwritten(before, writes[:i], w), writes[i:]
			break
		}
	}

	byField := map[string][]*Write{}
	for _, w := range writes {
		for _, a := range w.Fields {
			byField[a.Name] = append(byField[a.Name], w)
		}
	}
	for field, all := range byField {
		isChanged = squashCell(field, all, at) || isChanged
	}
	for _, w := range writes {
		w.IsDropped = w.IsDropped || len(w.Fields) == 0 && w.Code == table.Put && w.SawRow
	}
	return isChanged
}

// dropOverwritten drops the writes before last, which deletes or replaces the row.
func dropOverwritten(before []byte, earlier []*Write, last *Write) bool {
	mustStay := func(w *Write) bool { return slices.ContainsFunc(w.Fields, w.mustKeep) }
	if len(earlier) == 0 || (before != nil || last.IsAtomic) && slices.ContainsFunc(earlier, mustStay) {
		return false
	}
	for _, w := range earlier {
		w.IsDropped = true
	}
	switch {
	case before != nil:
		last.RowSeen = rowcodec.VersionOf(before)
	case last.Code == table.Del:
		last.IsDropped = true
	default:
		last.Code, last.RowSeen = table.Insert, nil
	}
	return true
}

func (w *Write) mustKeep(a table.Arg) bool {
	return w.Code.IsDelta() || w.IsAtomic && !value.Absent(a.Value) && value.IsNumber(a.Value)
}

func (w *Write) argument(field string) *table.Arg {
	return &w.Fields[slices.IndexFunc(w.Fields, func(a table.Arg) bool { return a.Name == field })]
}

func squashCell(field string, writes []*Write, at Place) bool {
	if len(writes) < 2 || slices.ContainsFunc(writes, func(w *Write) bool { return w.mustKeep(*w.argument(field)) }) {
		return false
	}
	first, kept := writes[0], writes[len(writes)-1]
	net := table.Arg{Name: field, Seen: first.argument(field).Seen, Value: kept.argument(field).Value}
	if at == First || at == Natural && !first.SawRow {
		kept = first
	}
	*kept.argument(field) = net
	for _, w := range writes {
		if w != kept || value.Absent(net.Value) && net.Seen == nil {
			w.Fields = slices.DeleteFunc(w.Fields, func(a table.Arg) bool { return a.Name == field })
		}
	}
	return true
}
