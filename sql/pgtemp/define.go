package pgtemp

import (
	"cmp"
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
)

// Defines reports whether a definition is about temporary tables, and so is for Statement.Define. It binds
// the definition's queries.
func (all Tables) Defines(d *pgparse.Definition) (bool, error) {
	readsAny, subjects := all.Bind(d.Tables), d.Subjects()
	isOwn := func(n *pgparse.ObjectName) bool {
		return n.Schema == pgparse.TemporarySchema || all.Has(n.Schema, n.Name)
	}
	switch c := d.Command.(type) {
	case *pgparse.CreateTable, *pgparse.CreateEnum, *pgparse.DefineSequence:
		return subjects[0].Schema == pgparse.TemporarySchema, nil
	case *pgparse.CreateView:
		if readsAny {
			return false, pgparse.Unsupported("views of temporary tables")
		}
		return false, nil
	case *pgparse.Block:
		for _, inner := range c.Definitions {
			if is, err := all.Defines(inner); is || readsAny || err != nil {
				return false, pgparse.Unsupported("temporary tables in DO")
			}
		}
	case *pgparse.Drop:
		if c.Kind == "index" {
			isOwn = func(n *pgparse.ObjectName) bool {
				return n.Schema == pgparse.TemporarySchema || n.Schema == "" && all.hasIndex(n.Name)
			}
		}
	}

	hasOwn := slices.ContainsFunc(subjects, isOwn)
	if hasOwn && len(slices.DeleteFunc(subjects, isOwn)) > 0 {
		return false, pgparse.Unsupported("%s of temporary and other tables at once", d.Tag).WithHint("write a statement for each table")
	}
	return hasOwn, nil
}

func (all Tables) hasIndex(name string) bool {
	for _, t := range all.byName {
		if slices.ContainsFunc(t.Indexes, func(x *pgschema.Index) bool { return x.Name == name }) {
			return true
		}
	}
	return false
}

// Define runs a definition, whose text has sizeBytes. It returns the number of rows that CREATE TABLE AS has
// inserted.
func (s *Statement) Define(db *pgtable.Database, d *pgparse.Definition, sizeBytes int) (uint64, error) {
	s.db = db
	switch c := d.Command.(type) {
	case *pgparse.CreateTable:
		return s.create(c, sizeBytes)
	case *pgparse.Drop:
		if c.Kind == "table" {
			return 0, s.eachTable(d, c.IfExists, func(t *tempTable) error {
				s.set(t.Name, nil)
				return nil
			})
		}
	case *pgparse.Truncate:
		return 0, s.eachTable(d, false, func(t *tempTable) error {
			t.truncate()
			for name := range t.counters {
				if c.Restarts {
					t.counters[name] = new(int64)
				}
			}
			return nil
		})
	case *pgparse.CreateIndex:
		return 0, s.eachTable(d, false, func(t *tempTable) error { return cmp.Or(s.grow(t, sizeBytes), s.createIndex(t, c)) })
	case *pgparse.AlterTable:
		return 0, s.eachTable(d, c.IfExists, func(t *tempTable) error { return cmp.Or(s.grow(t, sizeBytes), s.alter(t, c)) })
	}
	return 0, unsupported("this " + d.Tag)
}

func unsupported(what string) error { return pgparse.Unsupported("%s for temporary tables", what) }

func (s *Statement) eachTable(d *pgparse.Definition, mayLack bool, fn func(t *tempTable) error) error {
	for _, n := range d.Subjects() {
		if s.Before.byName[n.Name] != nil {
			if err := fn(s.edit(n.Name)); err != nil {
				return err
			}
		} else if !mayLack {
			return pgquery.MissingRelation(n.Schema, n.Name, 0)
		}
	}
	return nil
}

// partBytes is the approximate size of the definition of a column or a constraint.
const partBytes = 256

func (s *Statement) grow(t *tempTable, definitionBytes int) error {
	t.definitionBytes += partBytes + definitionBytes
	return s.charge(partBytes + definitionBytes)
}

// isTaken reports whether a table or index has a name, which is an error unless isTolerant is set.
func (s *Statement) isTaken(name string, isTolerant bool) (bool, error) {
	isTaken := s.Before.byName[name] != nil || s.Before.hasIndex(name)
	if isTaken && !isTolerant {
		return true, pgparse.Errorf("42P07", "relation %q already exists", name)
	}
	return isTaken, nil
}

func (s *Statement) create(c *pgparse.CreateTable, sizeBytes int) (uint64, error) {
	if isTaken, err := s.isTaken(c.Name.Name, c.IfNotExists); isTaken {
		return 0, err
	}
	if len(s.Before.byName) == maxTables {
		return 0, pgparse.Errorf(pgparse.CodeLimit, "a connection can have at most %d temporary tables", maxTables).WithHint("run DISCARD TEMP")
	}
	t := &tempTable{Table: pgschema.Table{Name: c.Name.Name}, onCommit: c.OnCommit, counters: map[string]*int64{}}
	t.truncate()
	s.set(t.Name, t)
	if err := s.grow(t, sizeBytes); err != nil {
		return 0, err
	}

	if c.Query != nil {
		return s.fill(t, c)
	}
	if c.Like != nil {
		if err := s.copyDefinition(t, c.Like); err != nil {
			return 0, err
		}
	}
	return 0, s.extend(t, c.Columns, c.Constraints)
}

// fill gives a new table the columns and rows of its query.
func (s *Statement) fill(t *tempTable, c *pgparse.CreateTable) (uint64, error) {
	plan, err := s.db.Compile(&pgparse.Statement{Query: c.Query}, nil)
	if err != nil {
		return 0, err
	}
	if len(c.ColumnNames) > len(plan.Columns) {
		return 0, pgparse.Errorf(pgparse.CodeSyntax, "too many column names were specified")
	}
	for i, col := range plan.Columns {
		if i < len(c.ColumnNames) {
			col.Name = c.ColumnNames[i]
		}
		if err := s.addColumn(t, pgschema.Column{Name: col.Name, Type: col.Type, Mod: col.Mod}); err != nil {
			return 0, err
		}
	}
	w, err := s.newWriter(t)
	if err != nil || c.HasNoData {
		return 0, err
	}
	count, err := plan.Run(nil, func(row []pgtype.Value) error { return w.Insert(append(slices.Clip(row), nil)) })
	return count, cmp.Or(err, s.db.Quotes().Refuse())
}

func (s *Statement) alter(t *tempTable, c *pgparse.AlterTable) error {
	for _, a := range c.Actions {
		var err error
		switch {
		case a.Kind == pgparse.AddConstraint:
			err = s.extend(t, nil, a.Constraints)
		case a.Kind != pgparse.AddColumn:
			err = unsupported("ALTER TABLE other than ADD")
		case !a.IsTolerant || t.Column(a.Column.Name) < 0:
			err = s.extend(t, []*pgparse.ColumnDefinition{a.Column}, a.Constraints)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// createIndex builds only unique indexes. Joins hash the rows by other columns as they need them.
func (s *Statement) createIndex(t *tempTable, c *pgparse.CreateIndex) error {
	if isTaken, err := s.isTaken(c.Name, c.IfNotExists); isTaken {
		return err
	}
	unique := &pgparse.Constraint{Name: c.Name, Kind: string(pgschema.Unique)}
	for _, e := range c.Elements {
		if _, err := s.db.CompileExpr(e.Value.Expr, t.QueryColumns(), pgquery.Column{}); err != nil {
			return err
		}
		if e.Value.Op == pgparse.Column {
			unique.Columns = append(unique.Columns, e.Value.Names[0])
		}
	}
	if c.Name != "" {
		t.Indexes = append(t.Indexes, &pgschema.Index{Name: c.Name})
	}

	switch {
	case !c.IsUnique:
		return nil
	case c.Where != nil || len(unique.Columns) < len(c.Elements):
		return unsupported("unique indexes that are partial or on expressions")
	}
	return s.extend(t, nil, []*pgparse.Constraint{unique})
}
