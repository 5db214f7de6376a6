// Package conflicts stores the open conflicts of edition 2 in the state: the values of open cells, the rows
// that a conflicting deletion hides, and the transactions that wait or have waited. The records have system
// keys, which no transaction can reach:
//
//	KindSystem, "cell", row, number   one value of an open cell
//	KindSystem, "hide", row           the fields of a hidden row
//	KindSystem, "wait", batch, index  the status of a transaction
//
// Here row is the first 16 bytes of the SHA-256 of the row's state key. Records with values are encoded like
// rows, so that code that searches rows for long values and files also finds them there.
// docs/spec/merge-rules.md specifies the encoding, and package merge/cellwise computes the records.
package conflicts

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

const (
	cellPrefix = string(byte(key.KindSystem)) + "cell"
	hidePrefix = string(byte(key.KindSystem)) + "hide"
	waitPrefix = string(byte(key.KindSystem)) + "wait"

	// Field names in the record of a value.
	aboutField = "about"
	valueField = "value"
	// rivalField is used instead of aboutField in the record of a row that competes with another row for the
	// same key (see cellmerge.IsRivalRow). The other fields of that record are the row's own fields. No row
	// has a field with this name.
	rivalField = ""
)

func prefixSpan(prefix string) state.Span {
	return state.Span{From: []byte(prefix), To: key.PrefixEnd([]byte(prefix))}
}

func each(ctx context.Context, tree state.Tree, prefix string, fn func(k, record []byte) error) error {
	span := prefixSpan(prefix)
	return tree.Range(ctx, span.From, span.To, fn)
}

func rowID(row string) string {
	id := value.Seen([]byte(row))
	return string(id[:])
}

// appendCellKey appends the state key of a row's numbered record. id is the hash of the row's key.
func appendCellKey(k []byte, id [value.HashSize]byte, number int) []byte {
	return binary.BigEndian.AppendUint32(append(append(k, cellPrefix...), id[:]...), uint32(number))
}

// alternative is the record of one value of an open cell.
type alternative struct {
	row, field string
	cellmerge.Alternative
}

// usualRecordBytes is enough for most records, so that they can be built on the stack.
const usualRecordBytes = 256

func (a *alternative) appendRecord(b []byte) []byte {
	var buf [usualRecordBytes]byte
	about := object.AppendText(object.AppendBytes(object.AppendArray(buf[:0], 4), []byte(a.row)), a.field)
	about = object.AppendUint(object.AppendHash(about, a.By.Batch), a.By.Index)
	if a.field == cellmerge.Existence && cellmerge.IsRivalRow(a.Value) {
		b = value.AppendBytes(object.AppendText(object.AppendArray(b, 2+2*rowcodec.Count(a.Value)), rivalField), about)
		return appendEntries(b, rowcodec.CursorOf(a.Value))
	}

	fields := 1
	if a.Value != nil {
		fields++
	}
	b = value.AppendBytes(object.AppendText(object.AppendArray(b, 2*fields), aboutField), about)
	if a.Value != nil {
		b = append(object.AppendText(b, valueField), a.Value...)
	}
	return b
}

// appendEntries appends the names and values of the fields that remain in the cursor c.
func appendEntries(b []byte, c rowcodec.Cursor) []byte {
	for c.Next() {
		b = append(b, c.Entry...)
	}
	return b
}

func decodeAlternative(record []byte) (alternative, error) {
	return decodeAfter(&alternative{}, record)
}

// decodeAfter decodes a record. Neighbouring records mostly have the same row or field, so it takes these
// strings from the record before if it can.
func decodeAfter(last *alternative, record []byte) (a alternative, err error) {
	var enc []byte
	if c := rowcodec.CursorOf(record); c.Next() && string(c.Name) == rivalField {
		enc, a.Value = c.Value, appendEntries(object.AppendArray(nil, 2*rowcodec.Count(record)-2), c)
	} else {
		enc, _ = rowcodec.Lookup(record, aboutField)
		a.Value, _ = rowcodec.Lookup(record, valueField)
	}
	about, _ := value.AsBytes(enc)
	r := object.NewReader(about)
	r.ArrayOf(4)
	a.row, a.field = reuse(last.row, r.Bytes(object.MaxStateKeyBytes)), reuse(last.field, r.TextBytes(object.MaxNameBytes))
	a.By = cellmerge.Tx{Batch: r.Hash(), Index: r.UintMax(object.MaxBatchItems)}
	var buf [usualRecordBytes]byte
	if !bytes.Equal(a.appendRecord(buf[:0]), record) { // otherwise a truncated value would read as absent
		r.Fail("its encoding is not canonical")
	}
	if err := r.End(); err != nil {
		return a, fmt.Errorf("record of a conflict: %w", err)
	}
	return a, nil
}

// reuse returns b as a string, without allocating if it equals s.
func reuse(s string, b []byte) string {
	if s == string(b) {
		return s
	}
	return string(b)
}

// Records returns the records for the open cells of a row, in key order.
func Records(row string, r cellmerge.Row) []state.Edit { return appendRecords(nil, row, r) }

func appendRecords(out []state.Edit, row string, r cellmerge.Row) []state.Edit {
	if len(r.Open) == 0 {
		return out
	}
	fields := make([]string, 0, 8)
	fields = slices.AppendSeq(fields, maps.Keys(r.Open))
	slices.Sort(fields)

	first, id := len(out), value.Seen([]byte(row))
	for _, field := range fields {
		out = appendCell(out, id, len(out)-first, &OpenCell{row, field, r.Open[field]})
	}
	if r.IsHidden() {
		out = append(out, state.Edit{Key: []byte(hidePrefix + rowID(row)), Value: r.Fields})
	}
	return out
}

// appendCell appends the records of one open cell. id is the hash of its row's key. The records of a row are
// numbered in the order of its fields, and first is the number of records before this cell.
func appendCell(out []state.Edit, id [value.HashSize]byte, first int, c *OpenCell) []state.Edit {
	for i, a := range c.Cell {
		var buf [usualRecordBytes]byte
		k := appendCellKey(buf[:0], id, first+i)
		both, n := bytes.Clone((&alternative{c.Row, c.Field, a}).appendRecord(k)), len(k)
		out = append(out, state.Edit{Key: both[:n:n], Value: both[n:]})
	}
	return out
}

// EachCell calls fn for each open cell of a state. The cells of a row are adjacent, but the rows come in no
// useful order. The slice cell is valid only during the call.
func EachCell(ctx context.Context, tree state.Tree, fn func(row, field string, cell cellmerge.Cell)) error {
	var last alternative
	var cell cellmerge.Cell
	err := each(ctx, tree, cellPrefix, func(_, record []byte) error {
		a, err := decodeAfter(&last, record)
		if len(cell) > 0 && (a.row != last.row || a.field != last.field) {
			fn(last.row, last.field, cell)
			cell = cell[:0]
		}
		last, cell = a, append(cell, a.Alternative)
		return err
	})
	if err == nil && len(cell) > 0 {
		fn(last.row, last.field, cell)
	}
	return err
}

// Cells returns the open cells of a row as they are recorded, by field; nil if it has none.
func Cells(ctx context.Context, tree state.Tree, row string) (open map[string]cellmerge.Cell, err error) {
	err = each(ctx, tree, cellPrefix+rowID(row), func(_, record []byte) error {
		a, err := decodeAlternative(record)
		lists.Put(&open, a.field, append(open[a.field], a.Alternative))
		return err
	})
	return open, err
}

// RowOf combines a row as its table shows it (nil if absent) with its open cells. If the two disagree on a
// shown value, the table wins: merge logic may have changed it.
func RowOf(ctx context.Context, tree state.Tree, row string, shown []byte, open map[string]cellmerge.Cell) (cellmerge.Row, error) {
	out := cellmerge.Row{Fields: shown, Open: open}
	if out.IsHidden() {
		hidden, _, err := tree.Get(ctx, []byte(hidePrefix+rowID(row)))
		return cellmerge.Row{Fields: hidden, Open: open}, err
	}
	for field, cell := range open {
		if v, _ := rowcodec.Lookup(shown, field); field != cellmerge.Existence && !value.Equal(v, cell.Shown()) {
			out.Open = cellmerge.ReplaceShown(out.Open, field, v)
		}
	}
	return out, nil
}

// Row returns a row of a state with its open cells.
func Row(ctx context.Context, tree state.Tree, row string) (cellmerge.Row, error) {
	shown, _, err := tree.Get(ctx, []byte(row))
	if err != nil {
		return cellmerge.Row{}, err
	}
	open, err := Cells(ctx, tree, row)
	if err != nil {
		return cellmerge.Row{}, err
	}
	return RowOf(ctx, tree, row, shown, open)
}

// AnyOpen reports whether a state has open cells.
func AnyOpen(ctx context.Context, tree state.Tree) (bool, error) {
	c := tree.Cursor(ctx)
	found := c.Seek([]byte(cellPrefix)) && bytes.HasPrefix(c.Key(), []byte(cellPrefix))
	return found, c.Err()
}

// AnyStatus reports whether a state has the status of any transaction.
func AnyStatus(ctx context.Context, tree state.Tree) (bool, error) {
	n, err := countRecords(ctx, tree, waitPrefix)
	return n > 0, err
}

// Differing returns the rows whose conflict records differ between two states, perhaps with duplicates.
func Differing(ctx context.Context, a, b state.Tree) (rows []string, err error) {
	add := func(record []byte) error {
		if record == nil {
			return nil
		}
		alt, err := decodeAlternative(record)
		rows = append(rows, alt.row)
		return err
	}
	err = state.DiffWithin(ctx, a, b, prefixSpan(cellPrefix), func(_, was, is []byte) error {
		if is == nil {
			is = was
		}
		return add(is)
	})
	if err != nil {
		return nil, err
	}
	err = state.DiffWithin(ctx, a, b, prefixSpan(hidePrefix), func(k, _, _ []byte) error {
		first, _, err := b.Get(ctx, binary.BigEndian.AppendUint32(append([]byte(cellPrefix), k[len(hidePrefix):]...), 0))
		if err != nil {
			return err
		}
		return add(first) // if b has no such record, the first diff has found the row
	})
	return rows, err
}

// Status records whether a transaction is in effect on a branch, is waiting for a user's decision, or was
// given up. A transaction has a Status only if it is waiting, or has waited on some branch.
type Status struct {
	cellmerge.Decision
	// IsAbsent is set if the transaction is not in effect.
	IsAbsent bool
	// EndsByEdit is set if the transaction is given up as soon as someone writes the cell whose conflict
	// makes it wait.
	EndsByEdit bool
	// Row and Field identify the blocking cell. Both are empty if there is none.
	Row, Field string
}

// Waits reports whether the transaction awaits a decision.
func (s Status) Waits() bool { return s.IsAbsent && s.Said != cellmerge.GivenUp }

func waitKey(tx cellmerge.Tx) []byte {
	return binary.BigEndian.AppendUint64(append([]byte(waitPrefix), tx.Batch[:]...), tx.Index)
}

func (s Status) encode() []byte {
	flags := uint64(0)
	for bit, is := range [...]bool{s.IsAbsent, s.EndsByEdit} {
		if is {
			flags |= 1 << bit
		}
	}
	b := object.AppendUint(object.AppendUint(object.AppendArray(nil, 5), s.Round), uint64(s.Said))
	return object.AppendText(object.AppendBytes(object.AppendUint(b, flags), []byte(s.Row)), s.Field)
}

// Statuses returns all transaction statuses that a state records.
func Statuses(ctx context.Context, tree state.Tree) (map[cellmerge.Tx]Status, error) {
	out := map[cellmerge.Tx]Status{}
	return out, EachStatus(ctx, tree, func(tx cellmerge.Tx, s Status) { out[tx] = s })
}

// EachStatus calls fn with the statuses that a state records, in ascending order of their transactions.
func EachStatus(ctx context.Context, tree state.Tree, fn func(cellmerge.Tx, Status)) error {
	return each(ctx, tree, waitPrefix, func(k, record []byte) error {
		tx, errKey := decodeTx(k[len(waitPrefix):])
		s, err := decodeStatus(record)
		if errKey == nil && err == nil {
			fn(tx, s)
		}
		return cmp.Or(errKey, err)
	})
}

func decodeStatus(record []byte) (Status, error) {
	r := object.NewReader(record)
	r.ArrayOf(5)
	s := Status{Decision: cellmerge.Decision{Round: r.Uint(), Said: cellmerge.DecisionKind(r.UintMax(uint64(cellmerge.Displaced)))}}
	flags := r.UintMax(3)
	s.IsAbsent, s.EndsByEdit = flags&1 != 0, flags&2 != 0
	s.Row, s.Field = string(r.Bytes(object.MaxStateKeyBytes)), r.Text(object.MaxNameBytes)
	if err := r.End(); err != nil {
		return Status{}, fmt.Errorf("record of a waiting transaction: %w", err)
	}
	return s, nil
}

// decodeTx decodes a transaction ID from the suffix of a state key.
func decodeTx(k []byte) (cellmerge.Tx, error) {
	if len(k) != object.HashSize+8 {
		r := object.NewReader(nil)
		r.Fail("its key is not a transaction ID")
		return cellmerge.Tx{}, fmt.Errorf("record of a waiting transaction: %w", r.End())
	}
	return cellmerge.Tx{Batch: object.Hash(k), Index: binary.BigEndian.Uint64(k[object.HashSize:])}, nil
}
