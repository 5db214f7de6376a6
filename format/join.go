package format

import (
	"fmt"
	"slices"

	"aergo/format/arena"
	"aergo/table/value"
)

// Part is one of several files that together form a table.
type Part struct {
	Name  string
	Table *Table

	from int // number of lines in the earlier parts
}

// Join returns one table with the rows of all parts, which must have the same key columns. A column keeps its
// type if all parts agree on it. If they give it two types of numbers or of dates, it gets the wider type,
// and otherwise the type any. Errors about the joined table name the part that they concern.
func Join(parts []Part) (*Table, error) {
	t := &Table{encoded: true, parts: parts, keys: parts[0].Table.keys}
	t.objects.isAny = !slices.ContainsFunc(parts, func(p Part) bool { return !p.Table.objects.isAny })
	lines := 0
	for i := range parts {
		p := &t.parts[i]
		p.from = lines
		for _, n := range p.Table.notes {
			t.notes = append(t.notes, p.Name+": "+n)
		}
		for _, c := range p.Table.Columns() {
			at := ColumnIndex(t.columns, c.Name)
			if at < 0 {
				c.Position = len(t.columns)
				t.columns = append(t.columns, c)
				continue
			}
			has := &t.columns[at]
			if wider := has.Type.Join(c.Type); has.Type != c.Type && wider.HasExceptions() {
				has.Type = wider
			} else if has.Type != c.Type {
				has.Type = value.TypeAny
			}
		}
		last := 0
		err := p.Table.Each(func(row int, tuple, body []byte) error {
			line := p.Table.Line(row)
			last = max(last, line)
			dst := t.rows.Reserve(len(tuple) + len(body) + 3*arena.MaxHead)
			dst = arena.AppendCell(arena.AppendLine(dst, p.from+line), tuple, false)
			t.rows.Commit(arena.AppendCell(dst, body, false))
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", p.Name, err)
		}
		lines += last
		p.Table = nil // free the part's rows, which have been copied
	}
	return t, nil
}

// locateLine maps a line number in a table that was concatenated from several files to the name of the line's
// file, and the line's number in that file.
func (t *Table) locateLine(line int) (part string, number int) {
	i := len(t.parts) - 1
	for i > 0 && t.parts[i].from >= line {
		i--
	}
	return t.parts[i].Name, line - t.parts[i].from
}

// DescribeLine names the line of row i, and its file if the table was joined from several.
func (t *Table) DescribeLine(i int) string {
	if t.parts == nil {
		return fmt.Sprintf("line %d", t.Line(i))
	}
	name, line := t.locateLine(t.Line(i))
	return fmt.Sprintf("%s: line %d", name, line)
}

// duplicateError returns the error for a key that occurs twice. line is the line number of the repetition,
// and first is the line number of the earlier occurrence.
func (t *Table) duplicateError(line, first int, key string) error {
	if t.parts == nil {
		return &Error{Line: line, Err: NewError(ErrDuplicate, "key %s is already on line %d", key, first)}
	}
	name, line := t.locateLine(line)
	other, first := t.locateLine(first)
	return fmt.Errorf("%s: %w",
		name, &Error{Line: line, Err: NewError(ErrDuplicate, "key %s is already on line %d of %s", key, first, other)})
}
