package display

import (
	"context"
	"errors"
	"slices"
	"time"

	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
)

// RowEdit is the change that one commit made to a row.
type RowEdit struct {
	Block   object.Hash // has the new values; see query.Change.Version
	Commit  object.Hash
	Author  string
	Time    time.Time
	Message string
	Fields  []query.FieldDifference // in the order of the table's columns
}

var errEnough = errors.New("enough")

// RowHistory returns the newest edits of a row, or of one of its columns if column is not empty. It reports
// whether there are more than limit.
func (r *Revision) RowHistory(ctx context.Context, tableName, key, column string, limit int) (edits []RowEdit, more bool, err error) {
	t, err := r.Table(ctx, tableName)
	if err != nil {
		return nil, false, err
	}

	positions := map[[2]object.Hash]int{} // by commit and version
	err = query.History(ctx, r.reader.Repository(), tableName, key, r.rev, func(c query.Change) error {
		if column != "" && c.Field != column || IsBlank(c.Before) && IsBlank(c.Value) {
			return nil
		}
		id := [2]object.Hash{c.Commit, c.Version}
		at, ok := positions[id]
		if !ok && len(edits) == limit {
			more = true
			return errEnough
		}
		if !ok {
			at, positions[id] = len(edits), len(edits)
			edits = append(edits, RowEdit{Block: c.Version, Commit: c.Commit, Author: c.Author.Name, Time: c.Time, Message: c.Note})
		}
		edits[at].Fields = append(edits[at].Fields, query.FieldDifference{Name: c.Field, Old: slices.Clone(c.Before), New: slices.Clone(c.Value)})
		return nil
	})

	for _, e := range edits {
		slices.SortStableFunc(e.Fields, func(a, b query.FieldDifference) int { return t.CompareColumns(a.Name, b.Name) })
	}
	return edits, more, plumbing.Ignore(err, errEnough)
}
