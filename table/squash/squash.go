// Package squash takes the values that a batch writes and then replaces out of that batch, so that a commit
// publishes only what its diff shows.
//
// Of several writes of a cell, one stays, with the first one's precondition and the last one's value:
//
//	put todo 1 note=hunter2  (saw "call")
//	put todo 1 note=visit    (saw "hunter2")   becomes   put todo 1 note=visit  (saw "call")
//
// An element that is appended to a list and then removed goes too. Increments stay, and so do the writes that
// they build on: each is an event such as a sale, which a merge admits or excludes by itself, and which still
// counts if a later deletion loses a conflict. So do the numbers in a transaction of several operations,
// which may balance each other, and an edit or deletion that is booked in another table, which shows a merge
// what the booking builds on. Rules and calls can still depend on a replaced value, so the caller must check
// that the batch has the same result as before.
package squash

import (
	"bytes"
	"slices"

	"aergo/table"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// A Write is an operation of a batch.
type Write struct {
	table.Op
	IsAtomic  bool // its transaction has other operations too
	IsBooked  bool // one of them changes a number in another table, as when a cancellation returns stock
	IsFixed   bool // its transaction must stay as it is
	isDropped bool
}

// FindBookings returns the tables in which the operations of one transaction change numbers.
func FindBookings(ops []table.Op) (tables []string) {
	isNumber := func(a table.Arg) bool { return !value.Absent(a.Value) && value.IsNumber(a.Value) }
	for _, op := range ops {
		if op.Code != table.Define && !slices.Contains(tables, op.Table) && slices.ContainsFunc(op.Fields, isNumber) {
			tables = append(tables, op.Table)
		}
	}
	return tables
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
		var old []byte
		if !writes[0].Code.IsWholeRow() {
			old, _ = table.Lookup(before, field)
		}
		isChanged = squashCell(field, old, all, at) || isChanged
	}
	return isChanged
}

// IsVoid reports whether the write has been dropped, or has nothing left to do.
func (w *Write) IsVoid() bool {
	return w.isDropped || len(w.Fields) == 0 && (w.Code == table.Put && w.SawRow || w.Code.IsDelta())
}

// dropOverwritten drops the writes before last, which deletes or replaces the row.
func dropOverwritten(before []byte, earlier []*Write, last *Write) bool {
	isBooked := func(w *Write) bool { return w.IsBooked }
	mustStay := func(w *Write) bool { return slices.ContainsFunc(w.Fields, w.mustKeep) }
	if len(earlier) == 0 || last.IsBooked && slices.ContainsFunc(earlier, isBooked) ||
		(before != nil || last.IsAtomic) && slices.ContainsFunc(earlier, mustStay) {
		return false
	}
	for _, w := range earlier {
		w.isDropped = true
	}
	switch {
	case before != nil:
		last.RowSeen = rowcodec.VersionOf(before)
	case last.Code == table.Del:
		last.isDropped = true
	default:
		last.Code, last.RowSeen = table.Insert, nil
	}
	return true
}

func (w *Write) mustKeep(a table.Arg) bool {
	return w.Code == table.Incr || w.IsBooked && w.SawRow || w.IsAtomic && !value.Absent(a.Value) && value.IsNumber(a.Value)
}

func (w *Write) argument(field string) *table.Arg {
	return &w.Fields[slices.IndexFunc(w.Fields, func(a table.Arg) bool { return a.Name == field })]
}

func (w *Write) omit(field string) {
	w.Fields = slices.DeleteFunc(w.Fields, func(a table.Arg) bool { return a.Name == field })
}

// squashCell squashes each run of writes between those that must stay. old is the value before all of them.
func squashCell(field string, old []byte, writes []*Write, at Place) (isChanged bool) {
	for len(writes) > 0 {
		end := slices.IndexFunc(writes, func(w *Write) bool { return w.mustKeep(*w.argument(field)) })
		if end < 0 {
			end = len(writes)
		}
		run, last := writes[:end], end-1
		for last >= 0 && run[last].Code.IsDelta() {
			last--
		}

		var base *table.Arg // the value on which the run's last changes of a list build
		if last >= 0 {
			base, old = squashValues(field, old, run[:last+1], at), nil
		}
		isChanged = squashElements(field, old, base, run[last+1:]) || isChanged || last > 0
		writes = writes[min(end+1, len(writes)):]
	}
	return isChanged
}

// squashValues keeps one of the writes, of which the last sets the field, and returns its argument, if any.
func squashValues(field string, old []byte, writes []*Write, at Place) *table.Arg {
	first, kept := writes[0], writes[len(writes)-1]
	if first == kept {
		return kept.argument(field)
	}
	net := table.Arg{Name: field, Seen: first.argument(field).Seen, Value: kept.argument(field).Value}
	if first.Code.IsDelta() {
		net.Seen = operation.SeenHash(old)
	} else if at == First || at == Natural && !first.SawRow {
		kept = first
	}
	for _, w := range writes {
		if w != kept {
			w.omit(field)
		}
	}
	if value.Absent(net.Value) && net.Seen == nil {
		kept.omit(field)
		return nil
	}
	*kept.argument(field) = net
	return kept.argument(field)
}

// squashElements leaves out the elements that writes remove from a list, unless the list old has them. base
// is the batch's own value of the list, or nil.
func squashElements(field string, old []byte, base *table.Arg, writes []*Write) (isChanged bool) {
	appended := map[string][]*Write{}
	for _, w := range writes {
		element := w.argument(field).Value
		if w.Code == table.Append {
			appended[string(element)] = append(appended[string(element)], w)
			continue
		}

		isOwn := len(appended[string(element)]) > 0
		for _, earlier := range appended[string(element)] {
			earlier.omit(field)
		}
		delete(appended, string(element))
		if base != nil && value.Contains(base.Value, element) {
			rest := slices.DeleteFunc(slices.Collect(value.Elements(base.Value)), func(e []byte) bool { return bytes.Equal(e, element) })
			base.Value, isOwn = value.AppendList(nil, rest...), true
		}
		if isOwn && !value.Contains(old, element) {
			w.omit(field)
		}
		isChanged = isChanged || isOwn
	}
	return isChanged
}
