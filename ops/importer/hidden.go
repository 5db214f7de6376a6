package importer

import (
	"context"
	"slices"

	"aergo/format"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/importer/change"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// KeptRows returns the table's deletions of rows that the file keeps because the user has edited them. It
// combines e.Deleted with theirs, the table's changes since the copy.
func (e *Edits) KeptRows(theirs change.List) change.List {
	isRemoved := func(c format.Change) bool { return c.Removed }
	if len(e.Changes) == 0 || len(e.Deleted) == 0 && !slices.ContainsFunc(theirs, isRemoved) {
		return nil
	}
	edited, changed := e.Changes.ByKey(), theirs.ByKey()
	earlier := slices.DeleteFunc(slices.Clone(e.Deleted), func(c format.Change) bool { return changed[string(c.Tuple)] != nil })
	return slices.DeleteFunc(append(earlier, theirs...), func(c format.Change) bool {
		own := edited[string(c.Tuple)]
		return !c.Removed || own == nil || own.Removed
	})
}

// mergeHiddenRows extends the merge m to hidden rows: rows that one person has deleted and another has
// edited, and whose conflict is unresolved. deleted holds the table's deletions of rows that the file has
// kept.
//
// Adding the file brings such a row back, and so resolves its conflict. The file's row predates the other
// person's edit, which its unchanged cells must not overwrite. So the file's row and the hidden row are
// merged by cell, with the deleted row as their base.
func (e *Edits) mergeHiddenRows(ctx context.Context, m *change.MergeResult, deleted change.List, add change.Counters) error {
	if len(deleted) == 0 {
		return nil
	}
	bases, restored := deleted.ByKey(), m.ForTable.ByKey()
	var mine, theirs change.List
	err := e.Table.eachHiddenRow(ctx, func(hidden format.Change) {
		base, inFile := bases[string(hidden.Tuple)], restored[string(hidden.Tuple)]
		if base == nil || inFile == nil || !inFile.Added {
			return
		}
		deletion := change.List{*base}.Where(func(_ *format.Change, f *format.FieldChange) bool {
			f.After = nil // an erasure leaves a placeholder here
			return true
		})
		mine = append(mine, deletion.Then(change.List{*inFile})...)
		theirs = append(theirs, deletion.Then(change.List{hidden})...)
	})

	// The user has not emptied the cells of columns that the file leaves out, nor the cells with formulas.
	mine, theirs = e.WithoutResults(e.File.Within(mine)), e.WithoutResults(e.File.Within(theirs))
	cells := change.Merge(mine, theirs, add)
	m.ForTable = withEmptiedCells(m.ForTable.Then(cells.ForFile), mine)
	m.ForFile, m.Disputed = m.ForFile.Then(cells.ForFile), m.Disputed.With(cells.Disputed)
	return err
}

// withEmptiedCells adds to rows the cells that edits has emptied. A new row does not list its empty cells,
// but a hidden row comes back with every cell that is not listed.
func withEmptiedCells(rows, edits change.List) change.List {
	rows, edited := slices.Clone(rows), edits.ByKey()
	for i, row := range rows {
		if own := edited[string(row.Tuple)]; own != nil {
			emptied := slices.DeleteFunc(slices.Clone(own.Fields), func(f format.FieldChange) bool { return f.After != nil })
			for j := range emptied {
				emptied[j].Before = nil
			}
			rows[i].Fields = slices.Concat(row.Fields, emptied)
		}
	}
	return rows
}

// eachHiddenRow calls fn with a change that adds each hidden row of the table to a file.
func (t *Table) eachHiddenRow(ctx context.Context, fn func(format.Change)) error {
	// Conflicts belong to the last commit, and have its column names.
	committed, err := t.conflicts.Schema(ctx, t.Name, "HEAD")
	if err != nil || committed == nil {
		return plumbing.Ignore(err, query.ErrNoTable)
	}
	fieldOf, nameOf := change.NamesIn(committed).Reversed(), change.NamesIn(t.Schema)

	return t.conflicts.OpenCells(ctx, explain.OpenCellsRequest{Table: t.Name}, func(c exchange.OpenCell) (err error) {
		edited := slices.IndexFunc(c.Others, func(x exchange.Claim) bool { return x.Exists })
		if c.Field != "" || len(c.Key) == 0 || c.Ours.Exists || edited < 0 {
			return nil
		}
		row := format.Change{Added: true}
		if row.Tuple, err = key.Encode(c.Key...); err != nil {
			return err
		}
		for _, f := range c.Others[edited].Fields {
			if value.IsLong(f.Enc) {
				if f.Enc, err = t.from.ReadValue(ctx, f.Enc); err != nil {
					return err
				}
			}
			if name := nameOf[fieldOf[f.Name]]; name != "" && shownValue(f.Enc) != nil {
				row.Fields = append(row.Fields, format.FieldChange{Name: name, After: f.Enc})
			}
		}
		fn(row)
		return nil
	})
}
