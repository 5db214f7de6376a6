package vm

import (
	"bytes"
	"fmt"
	"slices"
	"sort"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/repo/state/key"
	"aergo/table/execution"
)

// index holds the rows under a key prefix, as they were before a call. It serves all searches of one form:
// searches that filter and sort by the same columns, whatever values they compare with. The rows are sorted
// by the columns with equality conditions, and then by the search's order or, if it has no order, by a column
// with a range condition.
type index struct {
	columns  []lang.SortKey
	equal    int  // number of leading columns with equality conditions
	hasRange bool // the last column is for a range condition, not for an order

	scans    int // table scans that searches of this form have cost so far
	wasted   int // rows read without a match that do not yet add up to a scan
	isFilled bool
	entries  []indexEntry
}

// addWaste counts the rows that a search read through a stored index of the table, but that did not match.
// Each time the count reaches scanRows, the size of a whole scan, it is recorded as one scan of the table. So
// a call that keeps repeating the search eventually builds its own index in memory, which bounds the call's
// time.
func (x *index) addWaste(rows, scanRows int) {
	x.wasted += rows
	if x.wasted >= scanRows {
		x.scans++
		x.wasted = 0
	}
}

// indexEntry is a row of an index.
type indexEntry struct {
	key, tuple, data []byte
	by               []lang.Value // the row's values in the index's columns
}

// indexCache holds the indexes that one call has built.
type indexCache struct {
	byForm  map[string]*index
	entries int // total over all indexes
}

// maxIndexEntries is the number of entries above which a call discards its indexes before it builds another.
const maxIndexEntries = 1 << 21

// get returns the index for the searches under prefix that have the same form as s: they compare the same
// columns for equality, and have the same order or the same range column. A new index is not filled yet.
func (all *indexCache) get(prefix []byte, s lang.Search) *index {
	x := &index{}
	for _, c := range s.Where {
		if c.Relation == lang.Equal {
			x.columns = append(x.columns, lang.SortKey{Column: c.Column})
		}
	}
	x.equal, x.columns = len(x.columns), append(x.columns, s.Order...)
	if at := slices.IndexFunc(s.Where, isRange); at >= 0 && len(s.Order) == 0 {
		x.columns, x.hasRange = append(x.columns, lang.SortKey{Column: s.Where[at].Column}), true
	}

	form := fmt.Sprint(x.columns, x.equal, x.hasRange, string(prefix))
	if had := all.byForm[form]; had != nil {
		return had
	}
	if all.byForm == nil || all.entries > maxIndexEntries {
		all.byForm, all.entries = map[string]*index{}, 0
	}
	all.byForm[form] = x
	return x
}

func isRange(c lang.Condition) bool { return c.Relation != lang.Equal }

// fill reads the table's rows into the in-memory index x and sorts them, unless x is already filled.
func (all *indexCache) fill(x *index, view execution.View, t *openTable, prefix []byte) error {
	if x.isFilled {
		return nil
	}

	err := view.Rows(prefix, func(k, data []byte) (bool, error) {
		k = bytes.Clone(k)
		_, _, tuple, err := key.Split(k)
		if err != nil {
			return false, err
		}
		e, err := x.entryOf(k, &relation.Row{Table: t.Table, Tuple: tuple, Data: data, HasFiles: true})
		x.entries = append(x.entries, e)
		return err == nil, err
	})
	if err != nil {
		return err
	}

	slices.SortFunc(x.entries, x.compare)
	x.isFilled, all.entries = true, all.entries+len(x.entries)
	return nil
}

func (x *index) entryOf(k []byte, r *relation.Row) (e indexEntry, err error) {
	e = indexEntry{key: k, tuple: r.Tuple, data: r.Data, by: make([]lang.Value, len(x.columns))}
	for i := 0; i < len(e.by) && err == nil; i++ {
		e.by[i], err = indexableValue(r, x.columns[i].Column)
	}
	return e, err
}

// compare orders entries by the index's columns, and then by key.
func (x *index) compare(a, b indexEntry) int {
	for i := range x.columns {
		if c := x.compareAt(i, a.by[i], b.by[i]); c != 0 {
			return c
		}
	}
	return byKey(a, b)
}

func (x *index) compareAt(column int, a, b lang.Value) int {
	if x.columns[column].Descending {
		a, b = b, a
	}
	return lang.Compare(a, b)
}

func byKey(a, b indexEntry) int { return bytes.Compare(a.key, b.key) }

// find returns a superset of the entries that match s. The search must filter and sort by the columns for
// which the index was built.
func (x *index) find(s lang.Search) []indexEntry {
	found, column := x.entries, 0
	for _, c := range s.Where {
		if !isRange(c) {
			found, column = x.narrow(found, column, c), column+1
		}
	}
	for _, c := range s.Where {
		if isRange(c) && c.Column == x.columns[column].Column {
			found = x.narrow(found, column, c)
		}
	}
	return found
}

// narrow returns the entries that lie within the bound of the condition c. entries must be sorted by
// x.columns[column].
func (x *index) narrow(entries []indexEntry, column int, c lang.Condition) []indexEntry {
	from := sort.Search(len(entries), func(i int) bool { return x.compareAt(column, entries[i].by[column], c.Value) >= 0 })
	to := sort.Search(len(entries), func(i int) bool { return x.compareAt(column, entries[i].by[column], c.Value) > 0 })
	if c.Relation == lang.Equal {
		return entries[from:to]
	}

	if c.Relation == lang.Less || c.Relation == lang.Greater {
		from, to = to, from
	}
	if wantsLess := c.Relation == lang.Less || c.Relation == lang.AtMost; wantsLess != x.columns[column].Descending {
		return entries[:to]
	}
	return entries[from:]
}
