package resolver

import (
	"fmt"

	"github.com/ncruces/go-sqlite3"

	"aergo/table"
)

// bind binds the values that rule reads to the parameters of st, and sets the run's limits by their size.
func (s *Session) bind(st *sqlite3.Stmt, rule *Rule) error {
	c := s.current
	s.bound = s.bound[:0]
	input := 0
	for _, r := range rule.refs {
		var d datum
		if r.origin > fromTheirs {
			d = contextDatum(c, r)
		} else {
			d = datumOf(c.lookup(r), &s.scratch)
		}
		if d.decimal && r.integerOpAt >= 0 {
			return s.resolver.errorAt(rule, r.integerOpAt, ErrRun, "%v is %s here, but %s works only on integers: use decimal_add, decimal_sub, decimal_mul, decimal_cmp, decimal_min or decimal_max", r, d.bytes, r.integerOp)
		}
		input += len(d.bytes)
		s.bound = append(s.bound, d)
	}
	s.lengthBytes, s.maxSteps = limitsFor(input)
	s.conn.Limit(sqlite3.LIMIT_LENGTH, s.lengthBytes)
	for i, d := range s.bound {
		if err := bindDatum(st, i+1, d); err != nil {
			return fmt.Errorf("sqlite: %w", err)
		}
	}
	return nil
}

// sides returns the cell's encoded values in ours, theirs and base. A missing value is nil.
func (c *Case) sides() (sides [3][]byte) {
	for i, row := range [...][]byte{c.Ours, c.Theirs, c.Base} {
		sides[i], _ = table.Lookup(row, c.Field)
	}
	return sides
}

// lookup returns the encoded value that a rule reads from base, ours or theirs. It returns nil if the value
// is missing, or its column is dropped.
func (c *Case) lookup(r ref) []byte {
	field := c.Field
	if r.column != "" {
		switch column, stated := c.Schema.Called(r.column); {
		case !stated:
			field = r.column
		case column.Dropped:
			return nil
		default:
			field = column.Field()
		}
	}
	rows := [...][]byte{fromBase: c.Base, fromOurs: c.Ours, fromTheirs: c.Theirs}
	enc, _ := table.Lookup(rows[r.origin], field)
	return enc
}

func bindDatum(st *sqlite3.Stmt, parameter int, d datum) error {
	switch d.typ {
	case sqlite3.INTEGER:
		return st.BindInt64(parameter, d.integer)
	case sqlite3.TEXT:
		return st.BindRawText(parameter, d.bytes)
	case sqlite3.BLOB:
		return st.BindBlob(parameter, d.bytes)
	}
	return st.BindNull(parameter)
}

// contextDatum returns a value that a rule reads from author, tx or cell, and not from a row.
func contextDatum(c *Case, r ref) datum {
	if text, ok := contextValue(c, r).AsText(); ok {
		return datum{typ: sqlite3.TEXT, bytes: []byte(text)}
	}
	return datum{typ: sqlite3.INTEGER, integer: c.TimeMillis}
}
