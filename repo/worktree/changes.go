package worktree

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/spelling"
	"aergo/contract/value"
	"aergo/repo/state/key"
)

// changes lead from one version of a table to another one: a change for each row that differs. Values are
// as the table writes them, and columns have the names that it has for them now. No method alters its list.
type changes []format.Change

// isSomething says whether a change leaves its row other than it was.
func isSomething(c *format.Change) bool { return c.Added || c.Removed || len(c.Fields) > 0 }

// fieldIn returns what a change does to a column, nil if it does nothing. The change may be nil.
func fieldIn(c *format.Change, column string) *format.FieldChange {
	for i := 0; c != nil && i < len(c.Fields); i++ {
		if c.Fields[i].Name == column {
			return &c.Fields[i]
		}
	}
	return nil
}

func plainText(enc []byte) string { return string(value.AppendPlain(nil, enc)) }

// byKey returns the changes by their encoded keys.
func (all changes) byKey() map[string]*format.Change {
	byKey := make(map[string]*format.Change, len(all))
	for i := range all {
		byKey[string(all[i].Tuple)] = &all[i]
	}
	return byKey
}

// where returns the changes with the cells that fn keeps. It may alter the cell that it is given.
func (all changes) where(fn func(row *format.Change, cell *format.FieldChange) bool) (out changes) {
	for _, c := range all {
		fields := make([]format.FieldChange, 0, len(c.Fields))
		for _, f := range c.Fields {
			if fields = append(fields, f); !fn(&c, &fields[len(fields)-1]) {
				fields = fields[:len(fields)-1]
			}
		}
		if c.Fields = fields; isSomething(&c) {
			out = append(out, c)
		}
	}
	return out
}

// named returns the changes under other names of their columns, and without the columns that have none.
func (all changes) named(names map[string]string) changes {
	return all.where(func(_ *format.Change, f *format.FieldChange) bool {
		f.Name = names[f.Name]
		return f.Name != ""
	})
}

// inverse returns the changes that lead back.
func (all changes) inverse() changes {
	out := all.where(func(_ *format.Change, f *format.FieldChange) bool {
		f.Before, f.After = f.After, f.Before
		return true
	})
	for i := range out {
		out[i].Added, out[i].Removed = out[i].Removed, out[i].Added
	}
	return out
}

// then returns what these changes and the next ones come to together.
func (all changes) then(next changes) changes {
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
			c = joined(&c, &both[i])
		}
		if isSomething(&c) {
			out = append(out, c)
		}
	}
	return out
}

// joined returns what two changes of one row come to.
func joined(a, b *format.Change) format.Change {
	if a.Added && b.Removed {
		return format.Change{}
	}
	c := format.Change{Tuple: a.Tuple, Added: a.Added, Removed: b.Removed, Fields: slices.Clone(a.Fields)}
	for _, f := range b.Fields {
		if first := fieldIn(&c, f.Name); first != nil {
			first.After = f.After
		} else {
			c.Fields = append(c.Fields, f)
		}
	}
	c.Fields = slices.DeleteFunc(c.Fields, func(f format.FieldChange) bool { return spelling.SamePlain(f.Before, f.After) })
	slices.SortFunc(c.Fields, func(a, b format.FieldChange) int { return strings.Compare(a.Name, b.Name) })
	return c
}

// count returns how many rows are added, changed and removed.
func (all changes) count() (added, changed, removed uint64) {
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

// counters are the columns in which the edits of two people add up.
type counters struct {
	columns map[string]bool
	own     bool // the table's changes are the user's own: one that is like an edit in the file is that edit
}

func countersOf(schema *table.Schema) counters {
	all := counters{columns: map[string]bool{}}
	for i := range schema.Columns {
		if c := &schema.Columns[i]; c.Counter {
			all.columns[c.Name] = true
		}
	}
	return all
}

// sum returns a counter after two edits of one number, and nil if the cell is none or holds anything else.
func (all counters) sum(mine, theirs *format.FieldChange) []byte {
	if !all.columns[mine.Name] || all.own && spelling.SamePlain(mine.After, theirs.After) {
		return nil
	}
	if !value.IsNumber(mine.Before) || !value.IsNumber(mine.After) || !value.IsNumber(theirs.After) {
		return nil
	}
	sum, err := value.AppendNegated(nil, mine.Before)
	for _, n := range [][]byte{mine.After, theirs.After} {
		if err == nil {
			sum, err = value.Add(sum, n)
		}
	}
	if err != nil { // too large for a number, so people decide
		return nil
	}
	return sum
}

// merged is how a file and its table come together that have both changed since one version.
type merged struct {
	forFile  changes // what the file needs to have the table's changes
	forTable changes // what the table needs to have the file's
	disputed []Cell  // have changed in both; the file's values are in forTable
}

// merge is the one comparison of a file's edits with its table's changes, both since the same version.
func merge(mine, theirs changes, add counters) (m merged) {
	edited := mine.byKey()
	for _, c := range theirs {
		switch own := edited[string(c.Tuple)]; {
		case own == nil:
			m.forFile = append(m.forFile, c)
		case own.Removed != c.Removed:
			m.disputed = append(m.disputed, rowOf(c.Tuple, own.Removed, "changed"))
		case !c.Removed:
			m.cells(own, &c, add)
		}
	}
	m.forTable = mine
	if len(theirs) > 0 {
		m.forTable = theirs.inverse().then(mine).then(m.forFile)
	}
	return m
}

// cells merges two changes that both leave their row there.
func (m *merged) cells(mine, theirs *format.Change, add counters) {
	rest := format.Change{Tuple: theirs.Tuple}
	for _, f := range theirs.Fields {
		if own := fieldIn(mine, f.Name); own != nil {
			sum := add.sum(own, &f)
			if sum == nil && !spelling.SamePlain(own.After, f.After) {
				m.disputed = append(m.disputed, cellOf(theirs.Tuple, f.Name, own.After, f.After))
			}
			if sum == nil {
				continue
			}
			f.Before, f.After = own.After, sum
		}
		rest.Fields = append(rest.Fields, f)
	}
	if len(rest.Fields) > 0 {
		m.forFile = append(m.forFile, rest)
	}
}

// Cell is a cell, or a whole row, in which a file and its table differ.
type Cell struct {
	Key   string `json:"key"`
	Field string `json:"field,omitempty"` // empty for a whole row
	// File and Table are the two values. Of a whole row they are words for people, and no values.
	File  string `json:"file"`
	Table string `json:"table"`
	// Deleted is the side that lacks the whole row, "file" or "table".
	Deleted string `json:"deleted,omitempty"`
}

func (c Cell) place() [2]string { return [2]string{c.Key, c.Field} }

func cellOf(tuple []byte, field string, inFile, inTable []byte) Cell {
	return Cell{Key: keyText(tuple), Field: field, File: plainText(inFile), Table: plainText(inTable)}
}

// rowOf returns a row that the file or else the table lacks. other is a word for what it is on the other
// side.
func rowOf(tuple []byte, fileLacks bool, other string) Cell {
	if fileLacks {
		return Cell{Key: keyText(tuple), File: "deleted", Table: other, Deleted: "file"}
	}
	return Cell{Key: keyText(tuple), File: other, Table: "deleted", Deleted: "table"}
}

func keyText(tuple []byte) string {
	comps, err := key.Decode(tuple)
	if err != nil {
		return "?"
	}
	return format.FormatKey(comps)
}

func (c Cell) String() string {
	if c.Field == "" {
		return fmt.Sprintf("row %s is %s in the file and %s in the table", c.Key, c.File, c.Table)
	}
	return fmt.Sprintf("%s %s is %q in the file and %q in the table", c.Key, c.Field, c.File, c.Table)
}

// without returns the changes but for those of some cells and rows.
func (all changes) without(cells []Cell) changes {
	at := byPlace(cells)
	rows := slices.DeleteFunc(slices.Clone(all), func(c format.Change) bool { return at[[2]string{keyText(c.Tuple)}] != nil })
	return rows.where(func(c *format.Change, f *format.FieldChange) bool {
		return at[[2]string{keyText(c.Tuple), f.Name}] == nil
	})
}
