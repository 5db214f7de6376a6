package explain

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/ops/exchange"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// OpenRecord is what a state records about an undecided cell.
type OpenRecord struct {
	Row   string // state key; empty for transactions that wait though no row is in their way
	Field string // as rows have it; empty for whether the row is there
	// Fields is the encoded row as the branch shows it, or would if it were not hidden; nil if there is none.
	Fields   []byte
	IsHidden bool
	Shown    Option
	Others   []Option
}

// Option is a value of an open cell, or a transaction that waits because of the cell.
type Option struct {
	Tx exchange.TxID // zero if the record does not name it
	// Value is encoded, and nil if it is absent. That of a row as a whole is the encoded row.
	Value []byte
	Waits bool
	// IsEarlier says that edition 1 has recorded it.
	IsEarlier bool
}

// Same reports whether two options are the same value of the cell, regardless of their authors.
func (o *OpenRecord) Same(a, b Option) bool {
	switch {
	case a.Waits || b.Waits:
		return a.Tx == b.Tx
	case o.Field == cellmerge.Existence:
		return (a.Value == nil) == (b.Value == nil) && (a.Value == nil || slices.Equal(a.Value, b.Value))
	}
	return value.Equal(a.Value, b.Value)
}

// Compare orders cells by their rows and fields.
func (o *OpenRecord) Compare(other *OpenRecord) int {
	return cmp.Or(cmp.Compare(o.Row, other.Row), cmp.Compare(o.Field, other.Field))
}

// Records are the open cells and waiting transactions of a block.
type Records struct {
	Cells     []*OpenRecord // in the order of rows and fields
	Standings map[cellmerge.Tx]conflicts.Status
	byCell    map[conflictsv1.Cell]*OpenRecord
	byTx      map[exchange.TxID][]*OpenRecord
}

// Cell returns what is open in a cell, nil if nothing is.
func (r *Records) Cell(row, field string) *OpenRecord {
	return r.byCell[conflictsv1.Cell{Key: row, Field: field}]
}

// Against returns the cells that do not show a transaction's value, or are in its way.
func (r *Records) Against(tx exchange.TxID) []*OpenRecord { return r.byTx[tx] }

// Listing returns the cells that list a value of a transaction under the cell merge rules.
func (r *Records) Listing(tx exchange.TxID) []*OpenRecord {
	return slices.DeleteFunc(slices.Clone(r.byTx[tx]), func(o *OpenRecord) bool {
		x, _ := o.Of(tx)
		return x.Waits || x.IsEarlier
	})
}

// Of returns a transaction's alternative to the shown value, and false if it has none.
func (o *OpenRecord) Of(tx exchange.TxID) (Option, bool) {
	if at := slices.IndexFunc(o.Others, func(x Option) bool { return x.Tx == tx }); at >= 0 {
		return o.Others[at], true
	}
	return Option{}, false
}

// RecordsAt reads the records of a block, by whichever edition they were made.
func RecordsAt(ctx context.Context, l *branch.Ledger, b branch.Block) (*Records, error) {
	r := &Records{byCell: map[conflictsv1.Cell]*OpenRecord{}, byTx: map[exchange.TxID][]*OpenRecord{}}
	conflictSet, err := conflicts.Open(ctx, l.State(b))
	if err != nil {
		return nil, err
	}
	if r.Standings, err = conflicts.Statuses(ctx, l.State(b)); err != nil {
		return nil, err
	}
	for _, row := range conflictSet.Rows() {
		for field, cell := range conflictSet.Row(row).Open {
			o := r.cell(row, field)
			o.Shown.Tx = exchange.TxID(cell[0].By)
			for _, a := range cell.Listed() {
				o.Others = append(o.Others, Option{Tx: exchange.TxID(a.By), Value: a.Value})
			}
		}
	}
	for _, tx := range slices.SortedFunc(maps.Keys(r.Standings), cellmerge.Tx.Compare) {
		if s := r.Standings[tx]; s.Waits() {
			o := r.cell(s.Row, s.Field)
			o.Others = append(o.Others, Option{Tx: exchange.TxID(tx), Waits: true})
		}
	}
	if err := r.addEarlier(ctx, l, b); err != nil {
		return nil, err
	}

	r.Cells = slices.SortedFunc(maps.Values(r.byCell), (*OpenRecord).Compare)
	rows, err := readCellRows(ctx, l, b, r.Cells)
	if err != nil {
		return nil, err
	}
	for _, o := range r.Cells {
		o.setRow(rows[o.Row], conflictSet.Row(o.Row))
		for _, x := range o.Others {
			if list := r.byTx[x.Tx]; len(list) == 0 || list[len(list)-1] != o {
				r.byTx[x.Tx] = append(list, o)
			}
		}
	}
	return r, nil
}

func (r *Records) cell(row, field string) *OpenRecord {
	at := conflictsv1.Cell{Key: row, Field: field}
	if r.byCell[at] == nil {
		r.byCell[at] = &OpenRecord{Row: row, Field: field}
	}
	return r.byCell[at]
}

// CellAt returns a cell in which nothing is open, as a block shows it.
func CellAt(ctx context.Context, l *branch.Ledger, b branch.Block, row, field string) (*OpenRecord, error) {
	o := &OpenRecord{Row: row, Field: field}
	rows, err := readCellRows(ctx, l, b, []*OpenRecord{o})
	o.setRow(rows[row], cellmerge.Row{})
	return o, err
}

// readCellRows reads the rows of some cells, which ascend, in one pass.
func readCellRows(ctx context.Context, l *branch.Ledger, b branch.Block, cells []*OpenRecord) (map[string][]byte, error) {
	var keys [][]byte
	for i, o := range cells {
		if o.Row != "" && (i == 0 || o.Row != cells[i-1].Row) {
			keys = append(keys, []byte(o.Row))
		}
	}
	values, err := l.State(b).GetAll(ctx, keys, 1)
	rows := make(map[string][]byte, len(values))
	for i, v := range values {
		rows[string(keys[i])] = v
	}
	return rows, err
}

// setRow completes a cell by its row: as the table has it, and as it is recorded.
func (o *OpenRecord) setRow(shown []byte, recorded cellmerge.Row) {
	if o.Row == "" {
		return
	}
	if o.Fields, o.IsHidden = shown, recorded.IsHidden(); o.IsHidden {
		o.Fields = recorded.Fields
	}
	if o.Field != cellmerge.Existence || !o.IsHidden {
		o.Shown.Value = cellOf(o.Fields, o.Field)
	}
	for i := range o.Others {
		if x := &o.Others[i]; o.Field == cellmerge.Existence && x.Value != nil && !x.IsEarlier {
			x.Value = o.Fields
		}
	}
}

// cellOf returns a field of an encoded row, or the row.
func cellOf(row []byte, field string) []byte {
	if field == cellmerge.Existence {
		return row
	}
	v, _ := table.Lookup(row, field)
	return v
}

// addEarlier adds the disputes of edition 1. They hold no values: a transaction's is that of the head by
// which it came. One that came by none, or was left out because it belongs together, waits.
func (r *Records) addEarlier(ctx context.Context, l *branch.Ledger, b branch.Block) error {
	list, err := conflictsv1.List(ctx, l.State(b))
	if err != nil || len(list) == 0 {
		return err
	}
	excluded, err := ExcludedAt(ctx, l, b)
	if err != nil {
		return err
	}
	read := NewOperationReader(l)
	for _, d := range list {
		o := r.cell(string(d.Key), d.Field)
		for _, left := range d.Left {
			x := Option{Tx: exchange.TxID{Batch: left.Batch, Index: left.Index}, IsEarlier: true}
			if x.Waits = left.Head.IsZero(); !x.Waits && excluded[x.Tx] {
				if x.Waits, err = isAtomic(ctx, read, x.Tx); err != nil {
					return err
				}
			}
			if !x.Waits {
				if x.Value, err = cellAt(ctx, l, left.Head, d.Key, d.Field); err != nil {
					return err
				}
			}
			o.Others = append(o.Others, x)
		}
	}
	return nil
}

// isAtomic reports whether a transaction is done as a whole or not at all.
func isAtomic(ctx context.Context, read *OperationReader, tx exchange.TxID) (bool, error) {
	batch, err := read.chunks.Chain.Batch(ctx, tx.Batch)
	if err != nil {
		return false, err
	}
	ops, _, err := read.Read(ctx, batch, tx.Index)
	return len(ops) != 1 || ops[0].Flags&(table.Exact|table.Force) != 0, err
}

func cellAt(ctx context.Context, l *branch.Ledger, block object.Hash, row []byte, field string) ([]byte, error) {
	b, err := l.Block(ctx, block)
	if err != nil {
		return nil, err
	}
	fields, _, err := l.State(b).Get(ctx, row)
	return cellOf(fields, field), err
}
