package conflicts

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"

	"aergo/branch/conflictsv1"
	"aergo/repo/state"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/value"
)

// Set holds the conflict records of a state, and keeps them up to date while transactions run. It is not safe
// for concurrent use, except for calls of Watches while nothing modifies it.
//
// A state may have any number of open cells, so a Set reads the cells of a row when it is first asked about
// that row. As with a bufio.Scanner, the first error is kept: callers must check Err before they use the
// answers.
type Set struct {
	ctx  context.Context
	tree state.Tree
	err  atomic.Pointer[error]

	rows        map[string]cellmerge.Row // rows read or modified so far; Fields is set only for hidden rows
	isComplete  bool                     // rows has every row with open cells
	statuses    map[cellmerge.Tx]Status
	endedByEdit map[string][]cellmerge.Tx // by row, the waiting transactions that an edit abandons; fixed by Open
	// indexed is the state from which the set was opened, if that state has an index of waiting transactions,
	// and nil otherwise. If it is not nil, the field statuses holds only the modified statuses, and
	// endedByEdit is empty.
	indexed *state.Tree

	stored  map[string][]state.Edit // for each modified row, its records in the state
	changed map[cellmerge.Tx]Status // for each modified status, its value in the state
}

const (
	// maxEagerRecords is the largest number of conflict records that Open reads in advance. That many records
	// fill only a few nodes of the state tree. With the records in memory, a large block need not search the
	// state for the records of each row.
	maxEagerRecords = 256
	// cacheBytes is the size of the cache of state tree nodes that is used when many rows are looked up.
	cacheBytes = 64 << 20
	// recordsPerSearch is the number of records that can be read in order in the time of one search.
	recordsPerSearch = 4
)

// Open returns the conflict records of a state. The Set reads with ctx.
func Open(ctx context.Context, tree state.Tree) (*Set, error) {
	k := &Set{
		ctx: ctx, tree: tree, rows: map[string]cellmerge.Row{}, endedByEdit: map[string][]cellmerge.Tx{},
		stored: map[string][]state.Edit{}, changed: map[cellmerge.Tx]Status{},
	}
	records, err := countRecords(ctx, tree, cellPrefix)
	switch {
	case err != nil:
		return nil, err
	case records == 0:
		k.isComplete = true
	case records <= maxEagerRecords:
		k.readAll()
	default:
		k.tree = Cached(tree)
	}

	isIndexed, err := IsIndexed(ctx, tree)
	if err != nil || isIndexed {
		k.indexed = new(Cached(tree))
		k.statuses = map[cellmerge.Tx]Status{}
		return k, cmp.Or(k.Err(), err)
	}
	k.statuses, err = Statuses(ctx, tree)
	for tx, s := range k.statuses {
		if s.Waits() && s.EndsByEdit {
			k.endedByEdit[s.Row] = append(k.endedByEdit[s.Row], tx)
		}
	}
	return k, cmp.Or(k.Err(), err)
}

// ReadFrom makes the Set read from tree with ctx from now on. tree must be a later state to which all the
// Set's Edits have been applied.
func (k *Set) ReadFrom(ctx context.Context, tree state.Tree) {
	k.ctx = ctx
	if !k.isComplete {
		k.tree = Cached(tree)
	}
}

// Cached returns tree with a node cache, for reading the conflict records of many rows. The records' keys are
// hashes, so reading them in row order, or any other useful order, visits the tree's nodes at random.
func Cached(tree state.Tree) state.Tree { return tree.Cached(state.NewCache(nil, cacheBytes)) }

// Err returns the first error in reading the state.
func (k *Set) Err() error {
	if err := k.err.Load(); err != nil {
		return *err
	}
	return nil
}

func (k *Set) fail(err error) {
	if err != nil {
		k.err.CompareAndSwap(nil, new(err))
	}
}

// readAll reads the rows with open cells that have not been read or modified yet.
func (k *Set) readAll() {
	if k.isComplete {
		return
	}
	k.isComplete = true

	open := map[string]map[string]cellmerge.Cell{}
	k.fail(EachCell(k.ctx, k.tree, func(row, field string, cell cellmerge.Cell) {
		if open[row] == nil {
			open[row] = map[string]cellmerge.Cell{}
		}
		open[row][field] = append(open[row][field], cell...)
	}))
	for row, cells := range open {
		if _, known := k.rows[row]; known {
			continue
		}
		r := cellmerge.Row{Open: cells}
		if r.IsHidden() {
			var err error
			r, err = RowOf(k.ctx, k.tree, row, nil, cells)
			k.fail(err)
		}
		k.rows[row] = r
	}
}

// RecordedRows is like RecordedRow for many rows. If they make up a large share of the rows with open cells,
// it reads all records in order, which is cheaper than searching for each.
func RecordedRows(ctx context.Context, tree state.Tree, rows []string) (map[string]cellmerge.Row, error) {
	records, err := countRecords(ctx, tree, cellPrefix)
	if err != nil {
		return nil, err
	}
	k := &Set{ctx: ctx, tree: tree, rows: map[string]cellmerge.Row{}}
	if records <= recordsPerSearch*uint64(len(rows)) {
		k.readAll()
	}
	for i := 0; i < len(rows) && !k.isComplete; i++ {
		k.Row(rows[i])
	}
	return k.rows, k.Err()
}

// Rows returns the state keys of the rows with open cells, ascending. It reads all records.
func (k *Set) Rows() []string {
	k.readAll()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(k.rows)), func(row string) bool { return k.rows[row].Open == nil })
}

// Row returns the open cells of a row, and its fields if it is hidden.
func (k *Set) Row(row string) cellmerge.Row {
	r, known := k.rows[row]
	if known || k.isComplete {
		return r
	}
	r, err := RecordedRow(k.ctx, k.tree, row)
	k.fail(err)
	if r.Open != nil {
		k.rows[row] = r
	}
	return r
}

// Status returns the status of tx, or the zero value if it has never waited.
func (k *Set) Status(tx cellmerge.Tx) Status {
	s, known := k.statuses[tx]
	if !known && k.indexed != nil {
		var err error
		s, err = StatusOf(k.ctx, *k.indexed, tx)
		k.fail(err)
	}
	return s
}

// endingWith returns the waiting transactions that may be abandoned when row is edited. The result reflects
// the state at the time that Open was called.
func (k *Set) endingWith(row string) []cellmerge.Tx {
	if k.indexed == nil {
		return k.endedByEdit[row]
	}
	txs, err := heldTxs(k.ctx, *k.indexed, endingPrefix(row))
	k.fail(err)
	return txs
}

// IsWatching reports whether there may be any row whose changes affect the conflict records; see
// [Set.Watches].
func (k *Set) IsWatching() bool {
	return !k.isComplete || k.indexed != nil || len(k.rows)+len(k.endedByEdit) > 0
}

// Watches reports whether a transaction's changes to row must be passed to ApplyEdit or ApplyCall, so that
// the conflict records stay up to date.
func (k *Set) Watches(row []byte) bool {
	if k.endingWith(string(row)) != nil {
		return true
	}
	if r, known := k.rows[string(row)]; known || k.isComplete {
		return r.Open != nil
	}
	_, isOpen, err := k.tree.Get(k.ctx, appendCellKey(nil, value.Seen(row), 0))
	k.fail(err)
	return isOpen
}

// SetRow replaces the open cells of a row.
func (k *Set) SetRow(row string, r cellmerge.Row) {
	if _, known := k.stored[row]; !known {
		k.stored[row] = Records(row, k.Row(row))
	}
	if len(r.Open) == 0 {
		r.Open = nil
	}
	if !r.IsHidden() {
		r.Fields = nil
	}

	// Unless all rows have been read, a row whose conflicts are all resolved keeps an empty entry, so that
	// its old records are not read again.
	k.rows[row] = r
	if r.Open == nil && k.isComplete {
		delete(k.rows, row)
	}
}

// SetStatus sets the status of tx. s may name a cell that keeps tx from being applied; that cell is stored
// only if tx waits.
func (k *Set) SetStatus(tx cellmerge.Tx, s Status) {
	if !s.Waits() {
		s = Status{Decision: s.Decision, IsAbsent: s.IsAbsent}
	}
	was := k.Status(tx)
	if was == s {
		return
	}
	if _, isChanged := k.changed[tx]; !isChanged {
		k.changed[tx] = was
	}
	k.statuses[tx] = s
}

// Decide records a user's decision about a transaction that is not applied on the branch. It does nothing if
// tx is applied.
func (k *Set) Decide(tx cellmerge.Tx, kind cellmerge.DecisionKind) {
	if s := k.Status(tx); s.IsAbsent && (s.Waits() || kind == cellmerge.Done) {
		k.SetStatus(tx, Status{Decision: s.Next(kind), IsAbsent: kind == cellmerge.GivenUp})
	}
}

// ApplyEdit updates the conflict records for e, a user's change to one row, and reports whether that change
// resolves a conflict.
func (k *Set) ApplyEdit(e *execution.Effect) (decides bool) {
	row := string(e.Key)
	for _, tx := range k.endingWith(row) {
		s := k.Status(tx)
		field := s.Field
		writes := func(f execution.FieldEffect) bool { return f.Name == field && f.Kind <= execution.FieldUnset }
		if s.Waits() && (field == cellmerge.Existence || e.Kind != execution.EffectFields || slices.ContainsFunc(e.Fields, writes)) {
			k.Decide(tx, cellmerge.GivenUp)
			decides = true
		}
	}
	if open := k.Row(row).Open; open != nil {
		k.SetRow(row, cellmerge.Row{Open: cellmerge.OpenAfterEdit(open, e)})
		decides = decides || len(k.rows[row].Open) < len(open)
	}
	return decides
}

// ApplyCall updates the conflict records for e, a change that a contract call makes to a row. A call resolves
// no conflict, since it has not seen the conflicting values.
func (k *Set) ApplyCall(e *execution.Effect) {
	if open := k.Row(string(e.Key)).Open; open != nil {
		k.SetRow(string(e.Key), cellmerge.Row{Open: cellmerge.OpenAfterCall(open, e)})
	}
}

// Edits returns the state edits for the conflict records that have changed since Edits was last called, in
// key order.
func (k *Set) Edits() []state.Edit {
	edits := slices.Grow([]state.Edit(nil), 2*len(k.stored))
	for row, was := range k.stored {
		if len(was) == 0 {
			edits = appendRecords(edits, row, k.rows[row])
			continue
		}
		gone := make(map[string][]byte, len(was))
		for _, e := range was {
			gone[string(e.Key)] = e.Value
		}
		for _, e := range Records(row, k.rows[row]) {
			if !bytes.Equal(gone[string(e.Key)], e.Value) {
				edits = append(edits, e)
			}
			delete(gone, string(e.Key))
		}
		for id := range gone {
			edits = append(edits, state.Edit{Key: []byte(id), Delete: true})
		}
	}
	for tx, was := range k.changed {
		if k.indexed != nil {
			edits = append(edits, heldEdits(tx, was, k.statuses[tx])...)
		}
		if s := k.statuses[tx]; s == (Status{}) {
			edits = append(edits, state.Edit{Key: waitKey(tx), Delete: true})
		} else {
			edits = append(edits, state.Edit{Key: waitKey(tx), Value: s.encode()})
		}
	}
	clear(k.stored)
	clear(k.changed)
	if len(edits) == 0 {
		return nil
	}
	slices.SortFunc(edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })
	return edits
}

// Disputes returns the open conflicts of a state, including conflicts recorded by edition 1, sorted by row
// and field. Each cell comes with the transactions whose values it lists but does not show, or that wait
// because of it.
func Disputes(ctx context.Context, tree state.Tree) ([]conflictsv1.Dispute, error) {
	out, err := conflictsv1.List(ctx, tree)
	if err != nil {
		return nil, err
	}
	k, err := Open(ctx, tree)
	if err != nil {
		return nil, err
	}
	k.readAll()
	statuses, err := Statuses(ctx, tree)
	if err != nil {
		return nil, err
	}
	byCell := map[conflictsv1.Cell][]conflictsv1.ExcludedTx{}
	add := func(row, field string, tx cellmerge.Tx) {
		if c := (conflictsv1.Cell{Key: row, Field: field}); tx != (cellmerge.Tx{}) {
			byCell[c] = append(byCell[c], conflictsv1.ExcludedTx{Batch: tx.Batch, Index: tx.Index})
		}
	}
	for row, r := range k.rows {
		for field, cell := range r.Open {
			for _, a := range cell.Listed() {
				add(row, field, a.By)
			}
		}
	}
	for tx, s := range statuses {
		if s.Waits() && s.Row != "" {
			add(s.Row, s.Field, tx)
		}
	}
	for c, left := range byCell {
		slices.SortFunc(left, conflictsv1.ExcludedTx.Compare)
		out = append(out, conflictsv1.Dispute{Key: []byte(c.Key), Field: c.Field, Left: slices.Compact(left)})
	}
	slices.SortStableFunc(out, func(a, b conflictsv1.Dispute) int { return a.Cell().Compare(b.Cell()) })
	return out, k.Err()
}
