package pgtemp

import (
	"cmp"
	"reflect"
	"slices"

	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

const codeBadTable = "42P16"

// extend adds columns and constraints to a table, and writes its rows again to fill and check them.
func (s *Statement) extend(t *tempTable, columns []*pgparse.ColumnDefinition, constraints []*pgparse.Constraint) error {
	first := len(t.Columns)
	for _, d := range columns {
		if err := s.declareColumn(t, d); err != nil {
			return err
		}
	}
	for _, k := range constraints {
		if err := s.addConstraint(t, k); err != nil {
			return err
		}
	}
	var initial []func(row []pgtype.Value) (pgtype.Value, error)
	described := t.QueryColumns()
	for i, c := range t.Columns[first:] {
		var over []pgquery.Column
		if c.Generated != "" {
			over = described
		}
		e, err := pgparse.ParseExpr(cmp.Or(c.Generated, c.Default, "NULL"))
		if err != nil {
			return err
		}
		compute, err := s.compile(e, over, described[first+i])
		if err != nil {
			return err
		}
		initial = append(initial, compute)
	}

	rows := t.rows.Values()
	t.truncate()
	w, err := s.newWriter(t)
	if err != nil {
		return err
	}
	for _, stored := range rows {
		row, err := w.load(stored)
		if err != nil {
			return err
		}
		for i, compute := range initial {
			if row[first+i], err = compute(row); err != nil {
				return err
			}
		}
		if err := w.put(row); err != nil {
			return err
		}
	}
	return nil
}

func (s *Statement) declareColumn(t *tempTable, d *pgparse.ColumnDefinition) error {
	c, named := pgschema.Column{Name: d.Name, NotNull: d.NotNull}, d.Type
	switch {
	case named.SerialBase() != "":
		named = &pgparse.Type{Name: named.SerialBase()}
		t.addCounter(&c)
	case d.Identity != nil && !reflect.ValueOf(d.Identity.SequenceOptions).IsZero():
		return unsupported("options of identity columns")
	case d.Identity != nil:
		c.Identity = pgschema.IdentityByDefault
		if d.Identity.IsAlways {
			c.Identity = pgschema.IdentityAlways
		}
		t.addCounter(&c)
	case d.Generated != nil:
		c.Generated = d.Generated.Source
	case d.Default != nil:
		c.Default = d.Default.Source
	}

	null := &pgparse.Expr{Op: pgparse.Cast, Type: named, Args: []*pgparse.Expr{{Op: pgparse.Null}}}
	plan, err := s.db.Compile(&pgparse.Statement{Query: &pgparse.Query{Values: [][]*pgparse.Expr{{null}}}}, nil)
	if err != nil {
		return err
	}
	c.Type, c.Mod = plan.Columns[0].Type, plan.Columns[0].Mod
	return s.addColumn(t, c)
}

func (t *tempTable) addCounter(c *pgschema.Column) {
	t.counters[c.Name] = new(int64)
	c.NotNull, c.Default = true, nextFunction+"("+lexer.Literal(t.Name)+", "+lexer.Literal(c.Name)+")"
}

func (s *Statement) addColumn(t *tempTable, c pgschema.Column) error {
	if t.Column(c.Name) >= 0 {
		return pgparse.Errorf("42701", "column %q specified more than once", c.Name)
	}
	if c.Type.Scalar() == pgtype.RecordType {
		return pgparse.Errorf(codeBadTable, "column %q has pseudo-type record", c.Name)
	}
	c.IsDeclared = true
	t.Columns = append(t.Columns, c)
	return s.grow(t, 0)
}

func (s *Statement) addConstraint(t *tempTable, k *pgparse.Constraint) error {
	c := &pgschema.Constraint{Kind: pgschema.Kind(k.Kind), IsDeclared: true}
	switch {
	case c.Kind == pgschema.ForeignKey, k.IsDeferrable, k.Index != "":
		return unsupported("foreign keys, DEFERRABLE or USING INDEX")
	case c.Kind == pgschema.PrimaryKey && t.Key != nil:
		return pgparse.Errorf(codeBadTable, "multiple primary keys for table %q are not allowed", t.Name)
	case c.Kind == pgschema.Check:
		c.Check = k.Check.Source
	}
	for _, name := range k.Columns {
		at := t.Column(name)
		if at < 0 {
			return pgparse.Errorf(pgparse.CodeUndefinedColumn, "column %q named in key does not exist", name)
		}
		c.Columns = append(c.Columns, at)
		if c.Kind == pgschema.PrimaryKey {
			t.Key, t.Columns[at].NotNull = c.Columns, true
		}
	}
	c.Name = cmp.Or(k.Name, pgschema.ConstraintName(t.Name, c.Kind, k.Columns, func(name string) bool { return t.Constraint(name) != nil }))
	t.Constraints = append(t.Constraints, c)
	return s.grow(t, 0)
}

// copyDefinition runs the clause LIKE of a new table.
func (s *Statement) copyDefinition(t *tempTable, like *pgparse.Like) (err error) {
	var from *pgschema.Table
	if like.Table.IsTemporary {
		from = &s.Before.byName[like.Table.Name].Table
	} else if from, err = s.db.Definition(pgschema.StoredName(like.Table.Schema, like.Table.Name)); from == nil {
		return cmp.Or(err, pgquery.MissingRelation(like.Table.Schema, like.Table.Name, 0))
	}

	for _, old := range from.Columns {
		c := pgschema.Column{Name: old.Name, Type: old.Type, Mod: old.Mod, NotNull: old.NotNull}
		switch isIdentity := old.Identity != pgschema.NoIdentity; {
		case old.IsHidden:
			continue
		case isIdentity && like.Including["identity"]:
			if q := old.Sequence; q != nil && (q.Start != 1 || q.Increment != 1) {
				return unsupported("options of identity columns")
			}
			c.Identity = old.Identity
			t.addCounter(&c)
		case old.Generated != "" && like.Including["generated"]:
			c.Generated = old.Generated
		case !isIdentity && like.Including["defaults"]:
			c.Default = old.Default
		}
		if err := s.addColumn(t, c); err != nil {
			return err
		}
	}
	return s.copyConstraints(t, from, like.Including)
}

func (s *Statement) copyConstraints(t *tempTable, from *pgschema.Table, including map[string]bool) error {
	if including["indexes"] && slices.ContainsFunc(from.Indexes, func(x *pgschema.Index) bool { return x.IsUnique }) {
		return unsupported("unique indexes that are partial or on expressions")
	}
	for _, c := range from.Constraints {
		k := &pgparse.Constraint{Kind: string(c.Kind)}
		switch {
		case c.IsUnique() && including["indexes"]:
			k.Columns = from.Names(c.Columns)
		case c.Kind == pgschema.Check && including["constraints"]:
			k.Name, k.Check = c.Name, &pgparse.Expression{Source: c.Check}
		default:
			continue
		}
		if err := s.addConstraint(t, k); err != nil {
			return err
		}
	}
	return nil
}
