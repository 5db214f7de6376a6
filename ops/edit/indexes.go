package edit

import (
	"slices"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/table"
)

// dropBrokenIndexes drops indexes on columns that no longer exist, which frees their names. A merge leaves
// such an index if one side declared it and the other dropped the column.
func (ch *schemaChanger) dropBrokenIndexes() error {
	isGone := func(id string) bool {
		return !slices.ContainsFunc(ch.next.Columns, func(c table.Column) bool { return c.Field() == id })
	}
	ch.next.Indexes = slices.DeleteFunc(ch.next.Indexes, func(x table.Index) bool { return slices.ContainsFunc(x.Columns, isGone) })
	return nil
}

// changeIndexes drops and adds the requested indexes.
func (ch *schemaChanger) changeIndexes() error {
	for _, name := range ch.req.DropIndexes {
		at := slices.IndexFunc(ch.next.Indexes, func(x table.Index) bool { return x.Name == name })
		if at < 0 {
			return hint.With(newColumnsError(ch.req.Table, "it has no index %q", name),
				"aergo schema TABLE shows the indexes")
		}
		ch.next.Indexes = slices.Delete(ch.next.Indexes, at, at+1)
	}
	return lists.Each(ch.req.Indexes, ch.addIndex)
}

func (ch *schemaChanger) addIndex(want table.Index) error {
	switch {
	case ch.next.IsOpen() || len(ch.next.Key) == 0:
		return newColumnsError(ch.req.Table, "only a table with declared columns and a key can have an index")
	case slices.ContainsFunc(ch.next.Indexes, func(x table.Index) bool { return x.Name == want.Name }):
		return newColumnsError(ch.req.Table, "it already has an index %q", want.Name)
	}

	x := table.Index{Name: want.Name}
	for _, name := range want.Columns {
		c, ok := ch.next.Column(name)
		if !ok {
			return ch.unknownColumnError(name)
		}
		x.Columns = append(x.Columns, c.Field())
	}
	if !x.IsSound() {
		return newColumnsError(ch.req.Table, "an index needs a valid name and 1 to %d different columns", table.MaxIndexColumns)
	}
	ch.next.Indexes = append(ch.next.Indexes, x)
	return nil
}
