package table

import (
	"slices"

	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/value"
)

// Difference returns the amount that an edit adds to a counter. That is next, the new value, minus saw, the
// value that the edit's author saw. The result counts is false unless the column is a counter and the values
// saw, current and next are all numbers. An empty cell is not 0: two people who both fill it in with 40 mean
// 40, not 80.
func Difference(column Column, saw, current, next []byte) (by []byte, counts bool) {
	if !column.Counter || !value.IsNumber(current) {
		return nil, false
	}
	negated, err := value.AppendNegated(nil, saw)
	if err == nil {
		by, err = value.Add(next, negated)
	}
	return by, err == nil
}

// CounterRewriter rewrites edits of counters as additions, so that concurrent edits add up instead of
// conflicting. If Ann changes 20 to 25 while Bob changes 20 to 17, they record +5 and -3, and a merge gives
// 22. Every put that a user enters passes through it.
type CounterRewriter struct {
	View execution.Reader
	// Schema returns the schema of a table, nil if it has none.
	Schema func(table string) (*Schema, error)
	// IsOpen reports whether a field of the row with the given state key has an unresolved conflict. An edit
	// of such a cell chooses a value, and is not an addition.
	IsOpen func(row []byte, field string) (bool, error)
	// Tallies accumulates the edits of counters so far.
	Tallies Tallies
}

// Count turns edits of counters into increments. In the result, each put or replace in specs that edits
// counters is followed by an incr operation, which adds the [Difference] between the new and the old number.
// A put that edits only counters is dropped, so the result may be empty. Operations that are marked Literal,
// Exact or Force are not converted. Fields must be named by column ID. Count does not modify specs, but may
// return it.
func (c *CounterRewriter) Count(specs []Spec) ([]Spec, error) {
	var out []Spec
	var rows map[string]map[string][]byte // by row and field: the counters after the operations so far
	for i, s := range specs {
		schema, k, err := c.counterRow(&s)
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
			rows = map[string]map[string][]byte{}
			out = slices.Clone(specs[:i])
		}
		if rows[string(k)] == nil {
			rows[string(k)], err = c.readCounters(schema, k)
			if err != nil {
				return nil, err
			}
		}
		split, err := c.splitSpec(s, schema, k, rows[string(k)])
		if err != nil {
			return nil, err
		}
		if len(split) > 0 {
			split[0].Update = s.Update
		}
		for j := range split {
			updateCounters(rows[string(k)], &split[j])
		}
		out = append(out, split...)
	}
	if rows == nil {
		return specs, nil
	}
	return out, nil
}

// counterRow returns the schema of the table that the operation s changes, and the state key of the changed
// row. The key is nil if the table has no counter.
func (c *CounterRewriter) counterRow(s *Spec) (*Schema, []byte, error) {
	if s.Call != nil || s.Code == Define || key.CheckTable(s.Table) != nil {
		return nil, nil, nil
	}
	schema, err := c.Schema(s.Table)
	if err != nil || schema == nil || !slices.ContainsFunc(schema.Columns, func(c Column) bool { return c.Counter }) {
		return nil, nil, err
	}
	k, err := key.Row(s.Table, s.Key...)
	if err != nil {
		return nil, nil, nil // Draft reports the invalid key
	}
	return schema, k, nil
}

// readCounters returns a row's counters by field, with nil for an empty cell. The map is empty if the row is
// absent.
func (c *CounterRewriter) readCounters(schema *Schema, k []byte) (map[string][]byte, error) {
	cells := map[string][]byte{}
	row, exists, err := c.View.Row(k)
	for i := range schema.Columns {
		if column := &schema.Columns[i]; column.Counter && exists {
			cells[column.Field()], _ = Lookup(row, column.Field())
		}
	}
	return cells, err
}

// splitSpec returns the operations that replace s, with its writes to counters turned into additions where
// possible. cells holds the current values of the row's counters.
func (c *CounterRewriter) splitSpec(s Spec, schema *Schema, k []byte, cells map[string][]byte) ([]Spec, error) {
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
		saw := s.seenValue(column.Name, current)
		by, counts := Difference(column, saw, current, f.Enc)
		isOpen, err := c.IsOpen(k, f.Name)
		if err != nil {
			return nil, err
		}
		if !counts || isOpen || s.Literal || s.Flags&(Exact|Force) != 0 {
			s.Fields = append(s.Fields, f)
			if !value.Equal(current, f.Enc) {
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
	var split []Spec
	if len(s.Fields)+len(s.Unset) > 0 || len(fields) == 0 {
		split = append(split, s)
	}
	if len(incr.Fields) > 0 {
		split = append(split, incr)
	}
	return split, nil
}

// seenValue returns the value that the author saw in a column: its entry in s.Saw, or else current.
func (s *Spec) seenValue(column string, current []byte) []byte {
	if at := slices.IndexFunc(s.Saw, func(f value.Field) bool { return f.Name == column }); at >= 0 {
		return s.Saw[at].Enc
	}
	return current
}

// updateCounters applies the operation s to cells, the values of a row's counters. A deletion of the row
// clears cells, so that the numbers of a recreated row are written as values and not as increments.
func updateCounters(cells map[string][]byte, s *Spec) {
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
			cells[name], _ = value.Add(current, s.Fields[at].Enc) // if the addition fails, the transaction is refused later
		default:
			cells[name] = s.Fields[at].Enc
		}
	}
}

// Tally summarizes the edits of one counter column in existing rows.
type Tally struct {
	Table, Column string
	Added         uint64 // cells to which a difference was added
	By            []byte // encoded sum of the differences; nil if there are none, or on overflow
	Set           uint64 // cells whose number was written literally
}

// Tallies has a Tally for each counter that was edited, in the order of the first edits.
type Tallies []Tally

// Set records in the tallies that one cell of the given counter column was overwritten with a number instead
// of incremented.
func (t *Tallies) Set(table, column string) { t.Join(Tallies{{Table: table, Column: column, Set: 1}}) }

// Join adds the counts of counter edits in the argument more to t, matching them by table and column.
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
		own.Added += m.Added
		own.Set += m.Set
	}
}
