package sheet

import (
	"context"
	"slices"

	"aergo/format"
	"aergo/ops/amounts"
	"aergo/ops/draft"
	"aergo/ops/importer/change"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// describeEdited fills in c for an edit or deletion of an existing row. It leaves c.Kind empty if nothing
// would change. The draft is merged with the table by [change.Merge], as a working file is.
func (g *grid) describeEdited(ctx context.Context, c *Change, r *draft.Row) (err error) {
	if c.tuple, err = tupleOf(r.ID); err != nil {
		return err
	}
	if c.stored, err = g.storedRow(ctx, g.session.head.ID, c.tuple); err != nil {
		return err
	}
	row := &rowSides{
		grid: g, atHead: c.stored,
		mine: format.Change{Tuple: c.tuple, Removed: !r.Deleted.IsZero()}, theirs: format.Change{Tuple: c.tuple, Removed: c.stored == nil},
	}
	if row.mine.Removed {
		err = row.readDeletion(ctx, r.Deleted)
	} else {
		err = row.readCells(ctx, r)
	}
	if err != nil {
		return err
	}

	row.merge(c)
	c.Name = g.label(c.tuple, c.stored)
	c.Title = g.title(c.Name, c.stored)
	if row.mine.Removed {
		return nil
	}
	return g.describeNewKey(c, r)
}

// rowSides holds the changes that a draft and its table have made to a row since the draft's author saw it.
type rowSides struct {
	*grid
	atHead, seen []byte // the stored row, or nil
	mine, theirs format.Change
}

func (s *rowSides) readSeen(ctx context.Context, at object.Hash) (err error) {
	s.seen = s.atHead
	if at != s.session.head.ID {
		s.seen, err = s.storedRow(ctx, at, s.mine.Tuple)
	}
	return err
}

// readTheirs adds the table's change of a field, if any, and returns the value that the author saw.
func (s *rowSides) readTheirs(field string) []byte {
	before, _ := table.Lookup(s.seen, field)
	after, _ := table.Lookup(s.atHead, field)
	if !sameValue(before, after) && change.FieldIn(&s.theirs, field) == nil {
		s.theirs.Fields = append(s.theirs.Fields, format.FieldChange{Name: field, Before: before, After: after})
	}
	return before
}

func (s *rowSides) readDeletion(ctx context.Context, at object.Hash) error {
	if err := s.readSeen(ctx, at); err != nil {
		return err
	}
	for _, f := range slices.Concat(table.FieldList(s.seen), table.FieldList(s.atHead)) {
		s.readTheirs(f.Name)
	}
	return nil
}

// readCells reads the edited cells. Unlike in a file, each cell has a base of its own.
func (s *rowSides) readCells(ctx context.Context, r *draft.Row) error {
	for _, column := range s.columns {
		cell, typed := r.Cell(column.field)
		if !typed {
			continue
		}
		if err := s.readSeen(ctx, cell.At); err != nil {
			return err
		}
		if !column.Key {
			s.mine.Fields = append(s.mine.Fields, format.FieldChange{Name: cell.Field, Before: s.readTheirs(cell.Field), After: cell.Value})
		}
	}
	return nil
}

// merge stores in c the change that the table lacks, and its conflicts.
func (s *rowSides) merge(c *Change) {
	var theirs change.List
	if change.HasEffect(&s.theirs) {
		theirs = change.List{s.theirs}
	}
	m := change.Merge(change.List{s.mine}, theirs, s.counters)
	isDisputed := func(field string) bool {
		return slices.ContainsFunc(m.Disputed, func(x change.Cell) bool { return x.Field == field })
	}

	switch {
	case s.mine.Removed && isDisputed(""):
		c.Kind, c.Problem = Deleted, Overtaken
		return
	case isDisputed(""): // show the edits in the row as the author saw it
		c.stored, c.Problem, m.ForTable = s.seen, Gone, change.List{s.mine}
	case s.mine.Removed:
		if len(m.ForTable) > 0 {
			c.Kind = Deleted
		}
		return
	}

	lacking := m.ForTable.ByKey()[string(c.tuple)]
	for _, column := range s.columns {
		if now, both := s.findEqualChange(column.field); both != nil {
			x := newCellChange(column, c.tuple, now, now)
			x.Clash, x.Both = true, column.text(both)
			c.Kind, c.Cells = Changed, append(c.Cells, x)
		} else if f := change.FieldIn(lacking, column.field); f != nil && !sameValue(f.Before, f.After) {
			x := newCellChange(column, c.tuple, f.Before, f.After)
			x.Clash = isDisputed(column.field)
			c.Kind, c.Cells = Changed, append(c.Cells, x)
		}
	}
}

// findEqualChange returns the number by which both sides have replaced an amount, and the result if both
// changes count, as two sales do. both is nil for any other cell.
func (s *rowSides) findEqualChange(field string) (now, both []byte) {
	mine, theirs := change.FieldIn(&s.mine, field), change.FieldIn(&s.theirs, field)
	if mine == nil || theirs == nil || !sameValue(mine.After, theirs.After) || s.counters.Columns[field] ||
		!amounts.Is(s.Name, s.Schema, field) {
		return nil, nil
	}
	by, counts := table.Difference(table.Column{Counter: true}, mine.Before, theirs.After, mine.After)
	if !counts {
		return nil, nil
	}
	both, err := value.Add(theirs.After, by)
	if err != nil {
		return nil, nil // only one of them can count
	}
	return mine.After, both
}
