package pgcheck

import (
	"slices"

	"aergo/format"
	rowkey "aergo/repo/state/key"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/table"
	"aergo/table/value"
)

const codeGenerated = "428C9"

// checkRows tests the constraints that concern one row at a time.
func (x *comparison) checkRows(t *relation) error {
	list := func(t *relation) []*constraint { return slices.Concat(t.types(), t.generated(), t.checks()) }
	return x.eachDue(t, list, func(c *constraint, r *row) error { return c.test(r) })
}

func (t *relation) types() (all []*constraint) {
	for at, column := range t.Columns {
		if !column.IsDeclared {
			continue
		}
		c := &constraint{label: "column " + column.Name, meaning: "type " + column.ID, columns: []int{at}}
		needsOneSpelling := t.needsOneSpelling(at)
		if needsOneSpelling {
			c.meaning = "unique " + c.meaning
		}
		c.test = func(r *row) error {
			v, err := t.decode(at, r.cells[at])
			if err != nil || v == nil || !needsOneSpelling {
				return err
			}
			enc, isSame, err := t.compareCell(at, v, r.cells[at])
			if err != nil || isSame {
				return err
			}
			return pgparse.Errorf(pgparse.CodeInvalidText, "a unique value must be written as %.80q", value.AppendPlain(nil, enc))
		}
		all = append(all, c)
	}
	return all
}

// needsOneSpelling reports whether a key or a rule would take equal values of a column for different ones,
// such as a uuid in capitals and in small letters. For numbers, see [relation.uniques].
func (t *relation) needsOneSpelling(at int) bool {
	switch t.Columns[at].Type {
	case pgtype.UUID, pgtype.Inet, pgtype.BPChar, pgtype.Varchar, pgtype.Name, pgtype.Bool, pgtype.Time, pgtype.Timestamp, pgtype.TimestampZ:
		return slices.ContainsFunc(t.Constraints, func(c *pgschema.Constraint) bool { return c.IsUnique() && slices.Contains(c.Columns, at) })
	}
	return false
}

// compareCell returns the stored form of a column's value v, and reports whether a cell holds it.
func (t *relation) compareCell(at int, v pgtype.Value, cell []byte) (enc []byte, isSame bool, err error) {
	c := &t.Columns[at]
	if enc, err = pgtype.EncodeFor(nil, c.Storage, c.Type, v); err != nil {
		return nil, false, err
	}
	if cell, err = t.in.definitions.Reader().ReadValue(t.in.ctx, cell); err != nil {
		return nil, false, err
	}
	if value.Equal(enc, cell) {
		return enc, true, nil
	}
	// Keys and text columns may store a value in another kind.
	return enc, !format.IsEmpty(enc) && !format.IsEmpty(cell) && slices.Equal(value.AppendPlain(nil, enc), value.AppendPlain(nil, cell)), nil
}

func (t *relation) checks() (all []*constraint) {
	for _, k := range t.Constraints {
		if k.Kind != pgschema.Check || k.Rule != "" {
			continue
		}
		e := t.newExpression(k.Check, pgquery.Column{Name: k.Name, Type: pgtype.Bool})
		test := func(r *row) error {
			holds, err := e.evaluate(r)
			if holds == false {
				return pgparse.Errorf(pgschema.CodeCheck, "(%s) does not hold", k.Check)
			}
			return err
		}
		all = append(all, &constraint{label: "check " + k.Name, meaning: "check " + e.stored, columns: e.inputs, expression: e, test: test})
	}
	return all
}

// generated returns a constraint for each generated column, which is the first of the constraint's columns.
func (t *relation) generated() (all []*constraint) {
	for at, column := range t.Columns {
		if column.Generated == "" {
			continue
		}
		e := t.newExpression(column.Generated, t.columns[at])
		c := &constraint{
			label: "generated column " + column.Name, meaning: "generated " + column.ID + " " + e.stored,
			columns: append([]int{at}, e.inputs...), expression: e,
		}
		c.test = func(r *row) error {
			enc, isCurrent, err := t.generate(c, r)
			if err != nil || isCurrent {
				return err
			}
			return pgparse.Errorf(codeGenerated, "(%s) is %.80s, not %.80s", e.text, value.AppendJSON(nil, enc), value.AppendJSON(nil, r.cells[at]))
		}
		all = append(all, c)
	}
	return all
}

// generate computes a generated column, and reports whether the row has that value.
func (t *relation) generate(c *constraint, r *row) (enc []byte, isCurrent bool, err error) {
	v, err := c.expression.evaluate(r)
	if err != nil {
		return nil, false, err
	}
	return t.compareCell(c.columns[0], v, r.cells[c.columns[0]])
}

// regenerate returns a put for each row of t whose generated columns are out of date. It leaves the rows for
// which they cannot be computed to checkRows.
func (x *comparison) regenerate(t *relation) (puts []table.Spec, _ error) {
	places := map[string]int{}
	err := x.eachDue(t, (*relation).generated, func(c *constraint, r *row) error {
		enc, isCurrent, err := t.generate(c, r)
		if isCurrent || isRowsFault(err) || t.fields[c.columns[0]].InKey {
			return nil
		}
		if err != nil {
			return err
		}

		if _, ok := places[string(r.tuple)]; !ok {
			key, err := rowkey.Decode(slices.Clone(r.tuple))
			if err != nil {
				return err
			}
			places[string(r.tuple)] = len(puts)
			puts = append(puts, table.Spec{Code: table.Put, Table: t.ID, Key: key, Literal: true})
		}
		put := &puts[places[string(r.tuple)]]
		put.Fields = append(put.Fields, value.Field{Name: t.Columns[c.columns[0]].Name, Enc: enc})
		return nil
	})
	return puts, err
}
