package resolver

import (
	"fmt"

	"github.com/ncruces/go-sqlite3"

	"aergo/table"
	"aergo/table/value"
)

// cells holds the encoded base, ours and theirs values of the cell that a [Case] is about. A missing value is
// nil.
type cells struct{ base, ours, theirs []byte }

// bind binds the values that rule reads to the parameters of st, and sets the run's limits by their size.
func (s *Session) bind(st *sqlite3.Stmt, rule *Rule) (cells, error) {
	c := s.current
	rows := [originCount][]byte{fromBase: c.Base, fromOurs: c.Ours, fromTheirs: c.Theirs}
	var own [originCount][]byte
	for o, row := range rows[:fromTheirs+1] {
		own[o], _ = table.Lookup(row, c.Field)
	}
	s.bound = s.bound[:0]
	input := 0
	for _, r := range rule.refs {
		var d datum
		switch {
		case r.origin > fromTheirs:
			d = s.contextDatum(r)
		case r.column == "":
			d = datumOf(own[r.origin], &s.scratch)
		default:
			if field, ok := c.fieldOf(r.column); ok {
				enc, _ := table.Lookup(rows[r.origin], field)
				d = datumOf(enc, &s.scratch)
			}
		}
		if d.decimal && r.integerOpAt >= 0 {
			return cells{}, s.resolver.errorAt(rule, r.integerOpAt, ErrRun, "%v is %s here, but %s works only on integers: use decimal_add, decimal_sub, decimal_mul, decimal_cmp, decimal_min or decimal_max", r, d.bytes, r.integerOp)
		}
		input += len(d.bytes)
		s.bound = append(s.bound, d)
	}
	s.lengthBytes, s.maxSteps = limitsFor(input)
	s.setLengthLimit(s.lengthBytes)
	for i, d := range s.bound {
		if err := bindDatum(st, i+1, d); err != nil {
			return cells{}, fmt.Errorf("sqlite: %w", err)
		}
	}
	return cells{base: own[fromBase], ours: own[fromOurs], theirs: own[fromTheirs]}, nil
}

// fieldOf returns the stored field name of the column that a rule names, and false if that column is dropped.
func (c *Case) fieldOf(name string) (string, bool) {
	column, stated := c.Schema.Called(name)
	if !stated {
		return name, true
	}
	return column.Field(), !column.Dropped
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
func (s *Session) contextDatum(r ref) datum {
	c := s.current
	text := func(t string) datum { return datum{typ: sqlite3.TEXT, bytes: []byte(t)} }
	switch r.String() {
	case "author.name":
		return text(c.Author.Name)
	case "author.key":
		return text(c.Author.Key)
	case "author.roles":
		return s.jsonArray(c.Author.Roles)
	case "cell.table_name":
		return text(c.Table)
	case "cell.row_key":
		return s.jsonArray(c.Key)
	case "cell.field":
		return text(c.Schema.NameOf(c.Field))
	}
	return datum{typ: sqlite3.INTEGER, integer: c.TimeMillis}
}

// jsonArray returns texts as a JSON array.
func (s *Session) jsonArray(texts []string) datum {
	elements := make([][]byte, len(texts))
	for i, t := range texts {
		elements[i] = value.AppendText(nil, t)
	}
	return datum{typ: sqlite3.TEXT, bytes: value.AppendJSON(nil, value.AppendList(nil, elements...))}
}
