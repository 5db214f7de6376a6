// Package reconcile is frozen: it decides the cells of a merge of edition 1, and stored blocks are validated
// by it.
//
// It compares each cell with the common state, and derives from the source's operations how the target must
// change. It reads no blocks: package merge/edition1 supplies the rows. It lies below package table, whose
// Runtime.Reconcile returns a Reconciler.
package reconcile

import (
	"bytes"
	"slices"

	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/roweffect"
)

// Reconciler compares the two sides of a merge cell by cell: the common state says whether a cell is in
// dispute, the transactions say what is done about it. The source's transactions are passed to Add, in
// their order, which numbers them from 0; then it is asked Keys, Doubt, Question, Contest and Decide, in
// this order, and after them Carried and Status. It is used by one goroutine.
type Reconciler struct {
	decoder Decoder
	tables  Schemas
	txs     []mergedTx
	rows    map[string]*mergedRow
	order   []*mergedRow // by key
	// compared are the rows to decide, in the order that Contest gave.
	compared []*mergedRow

	// Memory of many at a time.
	keys   slab[byte]
	ops    slab[operation.Op]
	args   slab[operation.Arg]
	merged slab[mergedRow]
}

// slab allocates small slices from larger arrays, which are freed together.
type slab[T any] struct {
	free []T
	next int // length of the next array
}

// slabItems is the maximum length of a slab's array.
const slabItems = 1 << 10

// alloc returns a slice of n items.
func (s *slab[T]) alloc(n int) []T {
	if len(s.free) < n {
		s.next = min(max(8, 2*s.next), slabItems)
		s.free = make([]T, max(n, s.next))
	}
	out := s.free[:n:n]
	s.free = s.free[n:]
	return out
}

// clone returns a copy of a slice.
func (s *slab[T]) clone(items []T) []T {
	out := s.alloc(len(items))
	copy(out, items)
	return out
}

// mergedTx is a transaction of the source.
type mergedTx struct {
	ops    []operation.Op
	basis  execution.Basis
	byCell bool
	doubt  scrutiny // the greatest of its rows
	// bad is the cell because of which a transaction that has to stay whole is left out.
	bad *mergedCell
}

// needsRuling reports whether a ruling tells what the transaction does: it touches a row that is compared.
func (t *mergedTx) needsRuling() bool { return t.doubt == contested }

// mergedRow is a row that the source's transactions touch.
type mergedRow struct {
	key   []byte
	place int // among all rows, by key
	ops   []opPosition
	execution.RowVersions
	watched  bool // compared whatever the transactions do
	doubt    scrutiny
	clashes  bool        // there are several common states, which differ in the row
	expected []byte      // what the source's transactions make of the common state
	whole    *mergedCell // the row as one, if that is what is decided
	cells    []*mergedCell
}

// opPosition is an operation of a transaction.
type opPosition struct{ tx, op int32 }

// isBefore reports whether an operation comes before another one.
func (p opPosition) isBefore(other opPosition) bool {
	return p.tx < other.tx || p.tx == other.tx && p.op < other.op
}

// mergedCell is a cell that is decided.
type mergedCell struct {
	row    *mergedRow
	field  string
	status execution.CellStatus
	agreed bool   // kept, and both sides have the same
	value  []byte // taken: encoded, absent for none; the row, if it is the row as a whole
	deltas bool   // what the source's operations add, of those behind since and before early, adds up
	since  opPosition
	early  opPosition
	moved  bool // the target has changed it since the common state
	// decided says that somebody on the source has decided a dispute about it since.
	decided bool
	writer  int32 // the transaction that the value is from, -1 if none of these
	reason  object.Reason
	// resolved says that merge logic has given the value, words why it has left the cell as it is.
	resolved bool
	words    string
}

// Decoder reads the operations of transactions.
type Decoder interface {
	// Operations calls take with a transaction's operations, which are valid until it returns.
	Operations(tx *object.Transaction, dict any, take func([]operation.Op))
}

// Schemas reads and merges the cells of schema rows. Package table documents the methods.
type Schemas interface {
	DroppedColumn(field string, cell []byte) (string, bool)
	MergeColumn(field string, base, ours, theirs []byte) ([]byte, bool)
}

// New returns a Reconciler for one merge.
func New(decoder Decoder, tables Schemas) *Reconciler {
	return &Reconciler{decoder: decoder, tables: tables, rows: map[string]*mergedRow{}}
}

// Expect tells of how many transactions Add will tell, more or less.
// What grows while it is filled takes three times the memory.
func (r *Reconciler) Expect(transactions int) {
	r.txs = slices.Grow(r.txs, transactions)
	r.order = slices.Grow(r.order, transactions)
	if len(r.rows) == 0 {
		r.rows = make(map[string]*mergedRow, transactions)
	}
}

// Add tells of a transaction. byCell says that it states cells, of which each may arrive without the others.
func (r *Reconciler) Add(tx *object.Transaction, dict any, basis execution.Basis, byCell bool) {
	r.decoder.Operations(tx, dict, func(ops []operation.Op) {
		number, ops := int32(len(r.txs)), r.ops.clone(ops)
		r.txs = append(r.txs, mergedTx{ops: ops, basis: basis, byCell: byCell})
		for i := range ops {
			row := r.row(ops[i].Key)
			ops[i].Key = row.key
			ops[i].Fields = r.args.clone(ops[i].Fields)
			row.ops = append(row.ops, opPosition{number, int32(i)})
		}
	})
}

// Watch asks for the status of a row's cells though no transaction may touch it.
func (r *Reconciler) Watch(key []byte) { r.row(key).watched = true }

func (r *Reconciler) row(key []byte) *mergedRow {
	if row := r.rows[string(key)]; row != nil {
		return row
	}
	row := &r.merged.alloc(1)[0]
	row.key = r.keys.clone(key)
	r.rows[string(key)] = row
	r.order = append(r.order, row)
	return row
}

// Keys returns the sorted state keys of all rows passed to Add or Watch.
func (r *Reconciler) Keys() [][]byte {
	slices.SortFunc(r.order, func(a, b *mergedRow) int { return bytes.Compare(a.key, b.key) })
	keys := make([][]byte, len(r.order))
	for i, row := range r.order {
		row.place, keys[i] = i, row.key
	}
	return keys
}

// addOp adds to an effect what an operation does to a field.
func addOp(e *execution.Effect, op *operation.Op, arg *operation.Arg) {
	kind := execution.FieldIncr
	switch op.Code {
	case operation.Append:
		kind = execution.FieldAdd
	case operation.Remove:
		kind = execution.FieldRemove
	case operation.Incr:
	default:
		roweffect.AddField(e, arg.Name, arg.Value)
		return
	}
	e.Fields = append(e.Fields, execution.FieldEffect{Name: arg.Name, Kind: kind, Value: arg.Value})
}

// Status returns what becomes of a cell of a row that was compared, by its number in Keys.
func (r *Reconciler) Status(row int, field string) execution.CellStatus {
	at := r.order[row]
	if field == "" && at.whole == nil {
		return execution.CellAgreed // both have the row
	}
	status := execution.CellKept
	for _, c := range at.decidedCells() {
		if c.field != field && c.field != "" {
			continue
		}
		if c.status == execution.CellKept && c.agreed {
			status = max(status, execution.CellAgreed)
		}
		status = max(status, c.status)
	}
	return status
}
