// Package change represents the differences between two versions of a table, and merges the changes of a file
// or of a sheet's draft with those of its table. When both sides changed a cell, it reports the cell instead
// of choosing a value. It accesses neither files nor repositories.
package change

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"aergo/format"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/value"
)

// List holds the changes that turn one version of a table into another, one for each row that differs. It
// uses the table's current column names, and represents values as the table currently does. No method
// modifies a list.
type List []format.Change

// HasEffect reports whether a change has any effect on its row.
func HasEffect(c *format.Change) bool { return c.Added || c.Removed || len(c.Fields) > 0 }

// FieldIn returns the change that c makes to a column, or nil if it makes none. c may be nil.
func FieldIn(c *format.Change, column string) *format.FieldChange {
	for i := 0; c != nil && i < len(c.Fields); i++ {
		if c.Fields[i].Name == column {
			return &c.Fields[i]
		}
	}
	return nil
}

// PlainText formats a value as in a CSV cell.
func PlainText(enc []byte) string { return string(value.AppendPlain(nil, enc)) }

// ByKey returns the changes by their encoded keys.
func (all List) ByKey() map[string]*format.Change {
	byKey := make(map[string]*format.Change, len(all))
	for i := range all {
		byKey[string(all[i].Tuple)] = &all[i]
	}
	return byKey
}

// ByKeyText is like ByKey, for keys as a [Cell] has them.
func (all List) ByKeyText() map[string]*format.Change {
	rows := make(map[string]*format.Change, len(all))
	for i := range all {
		rows[KeyText(all[i].Tuple)] = &all[i]
	}
	return rows
}

// Where returns the changes with only the cells for which fn returns true. fn may modify the cell that it is
// given.
func (all List) Where(fn func(row *format.Change, cell *format.FieldChange) bool) (out List) {
	for _, c := range all {
		fields := make([]format.FieldChange, 0, len(c.Fields))
		for _, f := range c.Fields {
			fields = append(fields, f)
			if !fn(&c, &fields[len(fields)-1]) {
				fields = fields[:len(fields)-1]
			}
		}
		c.Fields = fields
		if HasEffect(&c) {
			out = append(out, c)
		}
	}
	return out
}

// Named returns the changes with their columns renamed by names. Columns that are not in names are dropped.
func (all List) Named(names Names) List {
	return all.Where(func(_ *format.Change, f *format.FieldChange) bool {
		f.Name = names[f.Name]
		return f.Name != ""
	})
}

// Inverse returns the changes that undo the list.
func (all List) Inverse() List {
	out := all.Where(func(_ *format.Change, f *format.FieldChange) bool {
		f.Before, f.After = f.After, f.Before
		return true
	})
	for i := range out {
		out[i].Added, out[i].Removed = out[i].Removed, out[i].Added
	}
	return out
}

// Then returns the combined effect of these changes followed by next.
func (all List) Then(next List) List {
	if len(next) == 0 {
		return all
	}
	both := slices.Concat(all, next)
	slices.SortStableFunc(both, func(a, b format.Change) int { return bytes.Compare(a.Tuple, b.Tuple) })

	out := both[:0]
	for i := 0; i < len(both); i++ {
		c := both[i]
		if i+1 < len(both) && bytes.Equal(c.Tuple, both[i+1].Tuple) {
			i++
			c = compose(&c, &both[i])
		}
		if HasEffect(&c) {
			out = append(out, c)
		}
	}
	return out
}

// compose returns the combined effect of two consecutive changes of one row.
func compose(a, b *format.Change) format.Change {
	if a.Added && b.Removed {
		return format.Change{}
	}
	c := format.Change{Tuple: a.Tuple, Added: a.Added, Removed: b.Removed, Fields: slices.Clone(a.Fields)}
	for _, f := range b.Fields {
		if first := FieldIn(&c, f.Name); first != nil {
			first.After = f.After
		} else {
			c.Fields = append(c.Fields, f)
		}
	}
	c.Fields = slices.DeleteFunc(c.Fields, func(f format.FieldChange) bool { return normalize.SamePlain(f.Before, f.After) })
	slices.SortFunc(c.Fields, func(a, b format.FieldChange) int { return strings.Compare(a.Name, b.Name) })
	return c
}

// Count returns how many rows are added, changed and removed.
func (all List) Count() (added, changed, removed uint64) {
	for i := range all {
		switch {
		case all[i].Added:
			added++
		case all[i].Removed:
			removed++
		default:
			changed++
		}
	}
	return added, changed, removed
}

// Names maps names of columns to other names.
type Names map[string]string

// NamesIn maps the stored field names of a schema to its column names.
func NamesIn(schema *table.Schema) Names {
	names := Names{}
	for i := range schema.Columns {
		names[schema.Columns[i].Field()] = schema.Columns[i].Name
	}
	return names
}

// Reversed returns the inverse map. Of several names with one value it keeps the least.
func (names Names) Reversed() Names {
	out := make(Names, len(names))
	for from, to := range names {
		if other, isTaken := out[to]; !isTaken || from < other {
			out[to] = from
		}
	}
	return out
}

// Clone returns a copy, which is never nil.
func (names Names) Clone() Names { return maps.Collect(maps.All(names)) }
