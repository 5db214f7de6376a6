package vm

import (
	"bytes"
	"context"
	"fmt"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/execution"
)

// The indexes of tables are local to a node, so they must not change anything that a block records. They only
// let a scan skip rows:
//
//   - The scan covers the same prefix as without an index, and the view counts all of it as read. So access
//     lists are the same, and a search still waits for each transaction that adds a row below the prefix.
//   - An index is asked only about the tree at the bottom of the view. The rows that the block or the call
//     has changed since then are all read, unless the view can filter them by the search's conditions. It
//     may also filter the tree's rows if no index answers.
//   - The conditions are tested on every row that is read, so an index may return too many rows. Steps are
//     charged for the rows that meet them.
//
// Each search begins as a plain scan, which is faster for a small table or a LIMIT that is soon reached.

// Indexes gives the searches of contracts access to the indexes of tables. It is safe for concurrent use.
// Package ops/index implements it.
type Indexes interface {
	// Plan returns a lookup for the rows of t whose encoded keys begin with prefix, and that meet all
	// conditions. It returns nil if t has no index for them.
	Plan(t *relation.Table, prefix []byte, where []lang.Condition) IndexLookup
}

// An IndexLookup returns encoded keys in ascending order. They include the key of every row in tree that the
// search matches, and may include others. ok is false if there are more than most keys, or if the index
// cannot be used for any reason.
type IndexLookup func(ctx context.Context, tree state.Tree, most int) (tuples [][]byte, ok bool)

// SetIndexes makes searches use the indexes x; nil means none. It must be called before the runtime is used.
func (rt *Runtime) SetIndexes(x Indexes) { rt.indexes = x }

const (
	// minIndexedRows is the number of rows that a searched key range must have before an index is used for
	// the search.
	minIndexedRows = 512
	// An index is used only if it selects at most one in indexShare rows. Beyond that a scan is as fast.
	indexShare = 16
)

// maySkipRows reports whether an index may serve the search. The table of contracts never uses an index,
// because an upgrade function sees its contract's row in that table without a key, so the position of that
// row depends on how the rows are sorted.
func (q *searcher) maySkipRows() bool { return len(q.Where) > 0 && q.t.Name != ContractTable }

// eachStored calls visit for the rows of the execution.View whose keys are in span. It may skip rows that
// fail the search's conditions.
func (q *searcher) eachStored(span keyRange, visit visitFunc) error {
	var rest *keyRange
	err := span.eachBelow(q.w.view, q.below, func(k, row []byte) (bool, error) {
		if q.read >= max(wastedRows, indexShare*q.matched) && q.maySkipRows() {
			rest = new(span.remainder(k))
			return false, nil
		}
		return visit(k, row)
	})
	if err != nil || rest == nil {
		return err
	}

	rest.narrow = func(ctx context.Context, base state.Tree) ([][]byte, bool) { return q.findKeys(ctx, base, *rest) }
	rest.filter = q.filter()
	return rest.eachBelow(q.w.view, q.below, visit)
}

// filter returns a filter for the search's conditions of equality, and for its bounds of one column.
func (q *searcher) filter() *execution.Filter {
	f, ranked := &execution.Filter{}, q.rankedColumn()
	var columns []int
	for _, c := range q.Where {
		switch {
		case c.Relation == lang.Equal:
			columns, f.Term = append(columns, c.Column), c.Value.Identity(f.Term)
		case c.Column == ranked:
			bound(f, c)
		}
	}

	blank, tableBytes := *q.w.row(q.t, nil, nil), len(key.TablePrefix(q.t.Name))
	rowOf := func(k, data []byte) *relation.Row {
		row := blank
		row.Tuple, row.Data = k[tableBytes:], data
		return &row
	}
	f.TermOf = func(k, data []byte) (term []byte, _ error) {
		row := rowOf(k, data)
		for _, column := range columns {
			v, err := indexableValue(row, column)
			if err != nil {
				return nil, err
			}
			term = v.Identity(term)
		}
		return term, nil
	}
	if ranked >= 0 {
		f.RankOf = func(k, data []byte) ([]byte, error) {
			v, err := indexableValue(rowOf(k, data), ranked)
			return v.Rank(), err
		}
	}
	// Each version of the schema has a Table of its own, whose address is not reused while TermOf is kept.
	f.Name = fmt.Sprintf("%p %t %d %d", blank.Table, blank.HasFiles, columns, ranked)
	return f
}

// rankedColumn returns the first column that the search bounds, or -1. The order of keys serves their column.
func (q *searcher) rankedColumn() int {
	for _, c := range q.Where {
		if isRange(c) && c.Column != q.t.OrderedKeyColumn(len(q.Key)) {
			return c.Column
		}
	}
	return -1
}

// bound narrows the ranks of f to those of the values that may meet c, which are all of one kind.
func bound(f *execution.Filter, c lang.Condition) {
	kind := byte(c.Value.Kind())
	from, to := c.Value.Rank(), []byte{kind + 1}
	if c.Relation == lang.Less || c.Relation == lang.AtMost {
		from, to = []byte{kind}, from
	}
	if bytes.Compare(from, f.From) > 0 {
		f.From = from
	}
	if f.To == nil || bytes.Compare(to, f.To) < 0 {
		f.To = to
	}
}

// findKeys returns the state keys of the rows in a range of a tree that may meet the conditions, or false if
// the range should be scanned instead. If the tree cannot be read, it returns false, and the scan reports the
// error.
func (q *searcher) findKeys(ctx context.Context, tree state.Tree, span keyRange) (keys [][]byte, ok bool) {
	if q.w.rt.indexes == nil {
		return nil, false
	}
	lookup := q.w.rt.indexes.Plan(q.t.Table, q.prefix, q.Where)
	if lookup == nil {
		return nil, false
	}
	rows, err := tree.CountRange(ctx, span.from, span.to)
	if err != nil || rows < minIndexedRows {
		return nil, false
	}
	tuples, ok := lookup(ctx, tree, int(rows/indexShare))
	if !ok {
		return nil, false
	}

	q.entries, q.indexedRows = len(tuples), int(rows)
	for _, tuple := range tuples {
		if k := key.RowFromEncoded(q.t.Name, tuple); span.has(k) {
			keys = append(keys, k)
		}
	}
	return keys, true
}
