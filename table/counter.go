package table

import (
	"slices"

	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/value"
)

// Difference returns what an edit adds to a cell: the next value less the one that its author saw. It counts
// only in a counter, and only if those two and the current value are numbers. An empty cell is not 0: two
// people who fill it in with 40 mean 40.
func Difference(column Column, saw, current, next []byte) (by []byte, counts bool) {
	if !column.Counter || !value.IsNumber(current) {
		return nil, false
	}
	less, err := value.AppendNegated(nil, saw)
	if err == nil {
		by, err = value.Add(next, less)
	}
	return by, err == nil
}

// Counting turns edits of counters into additions. Every put that somebody has typed passes through it.
type Counting struct {
	View execution.Reader
	// Schema returns the schema of a table, nil if it has none.
	Schema func(table string) (*Schema, error)
	// IsOpen says whether a merge has left a field open in the row with a state key. An edit of such a cell
	// chooses its value, and adds nothing.
	IsOpen func(row []byte, field string) (bool, error)
	// Tallies has what was done to counters so far.
	Tallies Tallies
}

// Count returns the operations of a transaction with an incr behind each put or replace that edits counters,
// by their Difference. A put that does nothing else is left out, so there may be none. The numbers of an
// operation that is Literal, Exact or Force stay as they are. Fields are named as rows have them; specs do
// not change.
func (c *Counting) Count(specs []Spec) ([]Spec, error) {
	var out []Spec
	var rows map[string]map[string][]byte // the counters of rows by field, as the operations so far leave them
	for i, s := range specs {
		schema, k, err := c.rowOf(&s)
		if err != nil {
			return nil, err
		}
		if k == nil {
			if rows != nil {
				out = append(out, s)
			}
			continue
		}
		if rows == nil {
			rows, out = map[string]map[string][]byte{}, slices.Clone(specs[:i])
		}
		if rows[string(k)] == nil {
			if rows[string(k)], err = c.cells(schema, k); err != nil {
				return nil, err
			}
		}
		made, err := c.split(s, schema, k, rows[string(k)])
		if err != nil {
			return nil, err
		}
		for j := range made {
			advance(rows[string(k)], &made[j])
		}
		out = append(out, made...)
	}
	if rows == nil {
		return specs, nil
	}
	return out, nil
}

// rowOf returns the schema and the state key of an operation's row; no key if its table has no counter.
func (c *Counting) rowOf(s *Spec) (*Schema, []byte, error) {
	if s.Call != nil || s.Code == Define || key.CheckTable(s.Table) != nil {
		return nil, nil, nil
	}
	schema, err := c.Schema(s.Table)
	if err != nil || schema == nil || !slices.ContainsFunc(schema.Columns, func(c Column) bool { return c.Counter }) {
		return nil, nil, err
	}
	k, err := key.Row(s.Table, s.Key...)
	if err != nil {
		return nil, nil, nil // Draft says what is wrong with it
	}
	return schema, k, nil
}

// cells returns the counters of a row by field, nil for an empty one. There are none if there is no row.
func (c *Counting) cells(schema *Schema, k []byte) (map[string][]byte, error) {
	cells := map[string][]byte{}
	row, exists, err := c.View.Row(k)
	for i := range schema.Columns {
		if column := &schema.Columns[i]; column.Counter && exists {
			cells[column.Field()], _ = Lookup(row, column.Field())
		}
	}
	return cells, err
}

// split returns what an operation becomes on a row with some counters.
func (c *Counting) split(s Spec, schema *Schema, k []byte, cells map[string][]byte) ([]Spec, error) {
	if s.Code != Put && s.Code != Replace {
		return []Spec{s}, nil
	}
	incr := Spec{Code: Incr, Table: s.Table, Key: s.Key}
	fields := s.Fields
	s.Fields = nil
	for _, f := range fields {
		current, isCounter := cells[f.Name]
		if !isCounter || !value.IsNumber(f.Enc) {
			s.Fields = append(s.Fields, f)
			continue
		}
		column := schema.Columns[slices.IndexFunc(schema.Columns, func(c Column) bool { return c.Field() == f.Name })]
		saw := s.saw(column.Name, current)
		by, counts := Difference(column, saw, current, f.Enc)
		isOpen, err := c.IsOpen(k, f.Name)
		if err != nil {
			return nil, err
		}
		if !counts || isOpen || s.Literal || s.Flags&(Exact|Force) != 0 {
			if s.Fields = append(s.Fields, f); !value.Equal(current, f.Enc) {
				c.Tallies.Set(s.Table, column.Name)
			}
			continue
		}
		if !value.Equal(saw, f.Enc) {
			incr.Fields = append(incr.Fields, value.Field{Name: f.Name, Enc: by})
			c.Tallies.Join(Tallies{{Table: s.Table, Column: column.Name, Added: 1, By: by}})
		}
		if s.Code == Replace {
			s.Fields = append(s.Fields, value.Field{Name: f.Name, Enc: current})
		}
	}
	var made []Spec
	if len(s.Fields)+len(s.Unset) > 0 || len(fields) == 0 {
		made = append(made, s)
	}
	if len(incr.Fields) > 0 {
		made = append(made, incr)
	}
	return made, nil
}

// saw returns what the author saw in a column, which is its current value unless the Spec says otherwise.
func (s *Spec) saw(column string, current []byte) []byte {
	if at := slices.IndexFunc(s.Saw, func(f value.Field) bool { return f.Name == column }); at >= 0 {
		return s.Saw[at].Enc
	}
	return current
}

// advance does to the counters of a row what an operation does. A row that is made anew has none to count
// from.
func advance(cells map[string][]byte, s *Spec) {
	if s.Code == Del {
		clear(cells)
	}
	for name, current := range cells {
		at := slices.IndexFunc(s.Fields, func(f value.Field) bool { return f.Name == name })
		switch {
		case at < 0 && (s.Code == Replace || slices.Contains(s.Unset, name)):
			cells[name] = nil
		case at < 0:
		case s.Code == Incr && value.IsNumber(current):
			cells[name], _ = value.Add(current, s.Fields[at].Enc) // if that fails, the transaction is refused
		default:
			cells[name] = s.Fields[at].Enc
		}
	}
}

// Tally says what edits have done to the cells of a counter, in rows that were there.
type Tally struct {
	Table, Column string
	Added         uint64 // cells to which a difference was added
	By            []byte // the sum of those differences, encoded; nil if there are none or it is out of range
	Set           uint64 // cells whose number was written itself
}

// Tallies has a Tally for each counter that was edited, in the order of the first edits.
type Tallies []Tally

// Set notes that the number of one more cell was written itself.
func (t *Tallies) Set(table, column string) { t.Join(Tallies{{Table: table, Column: column, Set: 1}}) }

// Join adds what other edits have done.
func (t *Tallies) Join(more Tallies) {
	for _, m := range more {
		at := slices.IndexFunc(*t, func(o Tally) bool { return o.Table == m.Table && o.Column == m.Column })
		if at < 0 {
			*t = append(*t, m)
			continue
		}
		own := &(*t)[at]
		if own.Added == 0 {
			own.By = m.By
		} else if m.Added > 0 {
			own.By, _ = value.Add(own.By, m.By)
		}
		own.Added, own.Set = own.Added+m.Added, own.Set+m.Set
	}
}
