package importer

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch/erasure"
	"aergo/format"
	"aergo/internal/hint"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/normalize"
	"aergo/table/value"
)

// Erased recognizes a table's erased values in a late copy. The versions that had them are gone, so the
// hashes in the erasures' tags decide.
type Erased struct {
	Rows    map[string][]string // the keys of the rows that have had a value, by its column and hash
	Columns map[string][]string // the columns in which a row has had such values, by its key
}

func inColumn(name string, h object.Hash) string { return h.String() + name }

// ReadErased returns the erased values of t, or nil if it has none. all are the repository's erasures.
func ReadErased(ctx context.Context, r Reader, all *erasure.Set, t *Table) *Erased {
	e, isOwn := &Erased{Rows: map[string][]string{}, Columns: map[string][]string{}}, map[string]bool{}
	for v := range all.Values() {
		if _, isKnown := isOwn[v.Table]; !isKnown {
			isOwn[v.Table] = t.isCalled(ctx, r, v.Table)
		}
		if row, column := change.KeyText([]byte(v.Key)), t.Schema.NameOf(v.Field); isOwn[v.Table] {
			e.Rows[inColumn(column, v.Hash)] = append(e.Rows[inColumn(column, v.Hash)], row)
			if !slices.Contains(e.Columns[row], column) {
				e.Columns[row] = append(e.Columns[row], column)
			}
		}
	}
	if len(e.Rows) == 0 {
		return nil
	}
	return e
}

// isRestoredBy reports whether a change of the table may write an erased value. e may be nil.
func (e *Erased) isRestoredBy(c *format.Change, schema *table.Schema) bool {
	if e == nil {
		return false
	}
	row, equal := change.KeyText(c.Tuple), map[string]int{} // by the key of an erased row
	return slices.ContainsFunc(c.Fields, func(f format.FieldChange) bool {
		if shownValue(f.After) == nil || value.KindOf(f.After) == value.KindBool { // a flag returns by chance
			return false
		}
		column, _ := schema.Column(f.Name)
		fitted, _ := normalize.Fit(f.After, column.Type, int(column.Digits))
		long, _ := value.AppendLong(nil, fitted, nil) // a row holds only this reference to a long value
		for _, stored := range slices.CompactFunc([][]byte{f.After, fitted, long}, slices.Equal) {
			for _, had := range e.Rows[inColumn(f.Name, object.Sum(stored))] {
				equal[had]++ // a row without a key returns under a new one, so most of its erased cells must agree
				if had == row || hiddenkey.Is(schema.Key) && 2*equal[had] > len(e.Columns[had]) {
					return true
				}
			}
		}
		return false
	})
}

// Ask returns the question about the changes that a file makes, or nil if they write no erased value.
func (e *Erased) Ask(file *Edits, changes change.List) *copies.Question {
	back := slices.DeleteFunc(slices.Clone(changes), func(c format.Change) bool { return !e.isRestoredBy(&c, file.Table.Schema) })
	if len(back) == 0 {
		return nil
	}
	part := "erased values: " + file.NameRows(back.Cells()).Summary()
	return &copies.Question{Changes: len(back), Parts: []string{part}, Answers: []copies.Answer{copies.After}}
}

// check is Ask for an import.
func (e *Erased) check(file *Edits, changes change.List) error {
	q := e.Ask(file, changes)
	if q == nil {
		return nil
	}
	return hint.With(fmt.Errorf("%w: %s", copies.ErrQuestion, q.Reason()),
		"take these values out of the file; if the table is to have them, give --as-is")
}
