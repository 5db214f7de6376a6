package explain

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// OpenRecord is a state's record of an undecided cell.
type OpenRecord struct {
	Row   string // state key; empty for waiting transactions that no row blocks
	Field string // stored name of the field; empty for the row's existence
	// Fields is the encoded row as the branch shows it. For a hidden row, it is the row that the branch would
	// show if the row were visible. It is nil if there is no row.
	Fields   []byte
	IsHidden bool
	// HasRivals says that the conflict's alternatives (Shown and Others) are different rows, which were
	// created under the same key.
	HasRivals bool
	Shown     Option
	Others    []Option
}

// Option is a value of an open cell, or a transaction that waits because of the cell.
type Option struct {
	Tx exchange.TxID // zero if the record names no transaction
	// Value is the encoded value, or nil if the value is absent. For a row as a whole it is the encoded row.
	Value []byte
	Waits bool
	// Dependents are the transactions that wait with this one. Only [Groups.Fold] sets them.
	Dependents []exchange.TxID
	// IsEarlier is true if this candidate value comes from a conflict that was recorded in the format of
	// edition 1.
	IsEarlier bool
	// Source is the head of the merged branch that has the value, if IsEarlier is set and a merge brought it.
	Source object.Hash
	// IsUnknown says that the value is in a block that a shallow clone lacks. It is set only when conflicts
	// are read in order to list them; reading them for any other purpose fails instead.
	IsUnknown bool
}

// Disputes returns the cells in the form that [exchange.Exclusion.ByCell] takes.
func Disputes(cells []*OpenRecord) []branch.Dispute {
	return lists.Map(cells, func(o *OpenRecord) branch.Dispute { return branch.Dispute{Key: []byte(o.Row), Field: o.Field} })
}

// Same reports whether a and b, two [Option] values of a conflicting cell, stand for the same value,
// regardless of their authors.
func (o *OpenRecord) Same(a, b Option) bool {
	switch {
	case a.Waits || b.Waits:
		return a.Tx == b.Tx
	case o.Field == cellmerge.Existence:
		return (a.Value == nil) == (b.Value == nil) && (a.Value == nil || slices.Equal(a.Value, b.Value))
	}
	return value.Equal(a.Value, b.Value)
}

// reason guesses the [object.Reason] that a block gives for excluding a transaction because of this cell.
func (o *OpenRecord) reason() object.Reason {
	switch {
	case o.Row == "":
		return object.ReasonInherited
	case o.Field != cellmerge.Existence:
		return object.ReasonFieldChanged
	case o.Shown.Value == nil:
		return object.ReasonRowGone
	}
	return object.ReasonRowChanged
}

func (o *OpenRecord) isFieldOfRow() bool {
	return o.Field != cellmerge.Existence && o.Row != "" && rowkey.Kind(o.Row[0]) == rowkey.KindRow
}

// Compare orders cells by their rows and fields.
func (o *OpenRecord) Compare(other *OpenRecord) int {
	return cmp.Or(cmp.Compare(o.Row, other.Row), cmp.Compare(o.Field, other.Field))
}

// Records holds the open cells and waiting transactions of a block, for all rows or a subset. It is the one
// form in which the packages above see the conflicts in a state, whichever edition has recorded them.
type Records struct {
	Cells     []*OpenRecord                     // in the order of rows and fields
	Standings map[cellmerge.Tx]conflicts.Status // complete only in the result of RecordsAt
	byCell    map[conflictsv1.Cell]*OpenRecord
	byTx      map[exchange.TxID][]*OpenRecord
}

// Cell returns the record of a cell, or nil if the cell is not open.
func (r *Records) Cell(row, field string) *OpenRecord {
	return r.byCell[conflictsv1.Cell{Key: row, Field: field}]
}

// Against returns the cells with unresolved conflicts that make tx wait, or that show a different value than
// tx wrote.
func (r *Records) Against(tx exchange.TxID) []*OpenRecord { return r.byTx[tx] }

// Listing returns the conflicting cells that list a value written by tx among their competing values, as a
// cell-by-cell merge records them. It omits the cells because of which the whole of tx waits unapplied, and
// conflicts from edition 1.
func (r *Records) Listing(tx exchange.TxID) []*OpenRecord {
	return slices.DeleteFunc(slices.Clone(r.byTx[tx]), func(o *OpenRecord) bool {
		x, _ := o.Of(tx)
		return x.Waits || x.IsEarlier
	})
}

// Of returns the value that tx contributes to the conflict, among the values that the table does not show. It
// returns false if tx has no such value.
func (o *OpenRecord) Of(tx exchange.TxID) (Option, bool) {
	return lists.Find(o.Others, func(x Option) bool { return x.Tx == tx })
}

// A detail says how much of the records a reader fills in.
type detail int

const (
	allValues    detail = iota
	knownValues         // a value that a shallow clone lacks is an Option with IsUnknown, and no error
	listedValues        // a record of a field lacks Fields, and the value that the branch shows
	noValues            // the records only tell which transactions are in conflict about which cells
)

// RecordsAt reads all conflict records of a block.
func RecordsAt(ctx context.Context, l *branch.Ledger, b branch.Block) (*Records, error) {
	return readAllRecords(ctx, l, b, allValues)
}

// OutlineAt is like RecordsAt, but needs only the records themselves: it leaves out the values, and the
// transactions that wait for no cell.
func OutlineAt(ctx context.Context, l *branch.Ledger, b branch.Block) (*Records, error) {
	return readAllRecords(ctx, l, b, noValues)
}

func readAllRecords(ctx context.Context, l *branch.Ledger, b branch.Block, d detail) (*Records, error) {
	reader, err := newRecordReader(ctx, l, b, d, false)
	if err != nil {
		return nil, err
	}
	rows, err := conflicts.OpenRows(ctx, reader.tree)
	if err != nil {
		return nil, err
	}
	return reader.read(ctx, reader.withBlockingRows(rows))
}

// RecordsOf is like RecordsAt, but reads the conflict records only of the rows with the given state keys. The
// result still has all conflicts of edition 1, and may have transactions that wait because of other rows.
func RecordsOf(ctx context.Context, l *branch.Ledger, b branch.Block, rows ...string) (*Records, error) {
	return readRecordsOf(ctx, l, b, rows, allValues)
}

func readRecordsOf(ctx context.Context, l *branch.Ledger, b branch.Block, rows []string, d detail) (*Records, error) {
	isIndexed, err := conflicts.IsIndexed(ctx, l.State(b))
	if err != nil {
		return nil, err
	}
	reader, err := newRecordReader(ctx, l, b, d, isIndexed)
	if err != nil {
		return nil, err
	}
	rows = reader.withBlockingRows(rows)
	for i := 0; i < len(rows) && isIndexed; i++ {
		if err := reader.loadWaiting(ctx, rows[i]); err != nil {
			return nil, err
		}
	}
	return reader.read(ctx, rows)
}

// blockingRows returns the rows because of which a transaction in txs waits, at any of the given blocks.
func blockingRows(ctx context.Context, l *branch.Ledger, txs []cellmerge.Tx, blocks ...branch.Block) (rows []string, err error) {
	for _, b := range blocks {
		tree := conflicts.Cached(l.State(b))
		for _, tx := range txs {
			s, err := conflicts.StatusOf(ctx, tree, tx)
			if err != nil {
				return nil, err
			}
			if s.Waits() {
				rows = append(rows, s.Row)
			}
		}
	}
	return rows, nil
}

// recordReader reads the conflict records in a block's state, row by row.
type recordReader struct {
	ledger           *branch.Ledger
	block            branch.Block
	tree             state.Tree
	operations       *OperationReader
	statuses         map[cellmerge.Tx]conflicts.Status
	waiting          map[string][]cellmerge.Tx        // keyed by the blocking row; each list is sorted
	edition1Disputes map[string][]conflictsv1.Dispute // keyed by row
	excluded         map[exchange.TxID]bool           // nil unless there are disputes of edition 1
	detail           detail
}

// newRecordReader returns a reader for block b. It loads the statuses of all transactions, unless isLazy is
// set: the caller must then call loadWaiting.
func newRecordReader(ctx context.Context, l *branch.Ledger, b branch.Block, d detail, isLazy bool) (*recordReader, error) {
	r := &recordReader{
		ledger: l, block: b, tree: conflicts.Cached(l.State(b)), operations: NewOperationReader(l), detail: d,
		waiting: map[string][]cellmerge.Tx{}, edition1Disputes: map[string][]conflictsv1.Dispute{},
		statuses: map[cellmerge.Tx]conflicts.Status{},
	}
	add := func(tx cellmerge.Tx, s conflicts.Status) {
		r.statuses[tx] = s
		if s.Waits() && (s.Row != "" || d != noValues) {
			r.waiting[s.Row] = append(r.waiting[s.Row], tx)
		}
	}
	if !isLazy {
		if err := conflicts.EachStatus(ctx, r.tree, add); err != nil {
			return nil, err
		}
	}

	disputes, err := conflictsv1.List(ctx, r.tree)
	if err != nil || len(disputes) == 0 {
		return r, err
	}
	for _, x := range disputes {
		r.edition1Disputes[string(x.Key)] = append(r.edition1Disputes[string(x.Key)], x)
	}
	if d != noValues {
		r.excluded, err = ExcludedAt(ctx, l, b)
	}
	return r, err
}

// loadWaiting reads the transactions that wait because of a row from the state's index.
func (r *recordReader) loadWaiting(ctx context.Context, row string) error {
	txs, err := conflicts.WaitingOn(ctx, r.tree, row)
	for i := 0; i < len(txs) && err == nil; i++ {
		r.statuses[txs[i]], err = conflicts.StatusOf(ctx, r.tree, txs[i])
	}
	r.waiting[row] = txs
	return err
}

// withBlockingRows returns the given rows, plus every row whose conflict keeps a transaction waiting, and
// every row with an unresolved conflict from edition 1. The result is ascending and has no duplicates.
func (r *recordReader) withBlockingRows(rows []string) []string {
	all := slices.Concat(rows, slices.Collect(maps.Keys(r.waiting)), slices.Collect(maps.Keys(r.edition1Disputes)))
	slices.Sort(all)
	return slices.Compact(all)
}

// read returns the conflict records of the rows with the given state keys, which must be distinct. The empty
// key selects the waiting transactions that do not wait because of any particular row.
func (r *recordReader) read(ctx context.Context, rows []string) (*Records, error) {
	out := &Records{Standings: r.statuses, byCell: map[conflictsv1.Cell]*OpenRecord{}, byTx: map[exchange.TxID][]*OpenRecord{}}
	recorded, err := conflicts.RecordedRows(ctx, r.tree, rows)
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		out.addOpenCells(row, recorded[row])
		for _, tx := range r.waiting[row] {
			o := out.cell(row, r.statuses[tx].Field)
			o.Others = append(o.Others, Option{Tx: exchange.TxID(tx), Waits: true})
		}
		if err := r.addEdition1Disputes(ctx, out, r.edition1Disputes[row]); err != nil {
			return nil, err
		}
	}

	out.Cells = slices.SortedFunc(maps.Values(out.byCell), (*OpenRecord).Compare)
	withRows := out.Cells
	switch r.detail {
	case listedValues:
		withRows = slices.DeleteFunc(slices.Clone(withRows), (*OpenRecord).isFieldOfRow)
	case noValues:
		withRows = nil
	}
	shown, err := readCellRows(ctx, r.ledger, r.block, withRows)
	if err != nil {
		return nil, err
	}
	for _, o := range out.Cells {
		o.setRow(shown[o.Row], recorded[o.Row])
		for _, x := range o.Others {
			if x.Tx == (exchange.TxID{}) && r.detail == noValues {
				continue
			}
			if list := out.byTx[x.Tx]; len(list) == 0 || list[len(list)-1] != o {
				out.byTx[x.Tx] = append(list, o)
			}
		}
	}
	return out, nil
}

func (r *Records) addOpenCells(row string, recorded cellmerge.Row) {
	for field, cell := range recorded.Open {
		o := r.cell(row, field)
		o.Shown.Tx = exchange.TxID(cell[0].By)
		o.HasRivals = field == cellmerge.Existence && cell.HasRivals()
		for _, a := range cell.Listed() {
			o.Others = append(o.Others, Option{Tx: exchange.TxID(a.By), Value: a.Value})
		}
	}
}

func (r *Records) cell(row, field string) *OpenRecord {
	at := conflictsv1.Cell{Key: row, Field: field}
	if r.byCell[at] == nil {
		r.byCell[at] = &OpenRecord{Row: row, Field: field}
	}
	return r.byCell[at]
}

// readCellRows reads the rows of the given cells in one pass. The cells must be sorted by row.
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

// setRow fills in o.Fields and the competing values of the conflicting cell o. The argument shown is the row
// as the table shows it, and the argument recorded is the row's conflict record.
func (o *OpenRecord) setRow(shown []byte, recorded cellmerge.Row) {
	if o.Row == "" {
		return
	}
	o.Fields, o.IsHidden = shown, recorded.IsHidden()
	if o.IsHidden {
		o.Fields = recorded.Fields
	}
	if o.Field != cellmerge.Existence || !o.IsHidden {
		o.Shown.Value = cellOf(o.Fields, o.Field)
	}
	for i := range o.Others {
		if x := &o.Others[i]; o.Field == cellmerge.Existence && x.Value != nil && !x.IsEarlier && !o.HasRivals {
			x.Value = o.Fields
		}
	}
}

// cellOf returns a field of an encoded row, or the whole row if field is cellmerge.Existence.
func cellOf(row []byte, field string) []byte {
	if field == cellmerge.Existence {
		return row
	}
	v, _ := table.Lookup(row, field)
	return v
}

// addEdition1Disputes adds unresolved conflicts in the format of edition 1 (disputes) to the records. That
// format stores no values, so a transaction's value is read from the source head of the merge that brought
// the transaction. A transaction without such a head, or an excluded atomic transaction, is recorded as
// waiting.
func (r *recordReader) addEdition1Disputes(ctx context.Context, to *Records, disputes []conflictsv1.Dispute) error {
	for _, d := range disputes {
		o := to.cell(string(d.Key), d.Field)
		for _, left := range d.Left {
			x, err := r.edition1Option(ctx, &d, left)
			x.IsUnknown = err != nil
			if err != nil && (r.detail != knownValues || ignoreMissing(err) != nil) {
				return err
			}
			o.Others = append(o.Others, x)
		}
	}
	return nil
}

func (r *recordReader) edition1Option(ctx context.Context, d *conflictsv1.Dispute, left conflictsv1.ExcludedTx) (x Option, err error) {
	x = Option{Tx: exchange.TxID{Batch: left.Batch, Index: left.Index}, IsEarlier: true, Source: left.Head, Waits: left.Head.IsZero()}
	if r.detail == noValues {
		return x, nil
	}
	if !x.Waits && r.excluded[x.Tx] {
		if x.Waits, err = isAtomic(ctx, r.operations, x.Tx); err != nil {
			return x, err
		}
	}
	if !x.Waits {
		x.Value, err = r.ledger.RowAt(ctx, left.Head, d.Key)
		x.Value = cellOf(x.Value, d.Field)
	}
	return x, err
}

// isAtomic reports whether a transaction must be applied as a whole or not at all.
func isAtomic(ctx context.Context, read *OperationReader, tx exchange.TxID) (bool, error) {
	ops, _, err := read.Read(ctx, tx)
	return len(ops) != 1 || ops[0].Flags&(table.Exact|table.Force) != 0, err
}
