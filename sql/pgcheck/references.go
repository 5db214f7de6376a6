package pgcheck

import (
	"slices"
	"strings"

	"aergo/merge/hold"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

func isLooseReference(c *pgschema.Constraint) bool {
	return c.Kind == pgschema.ForeignKey && c.Rule == ""
}

// checkReferences tests the foreign keys from and to a changed table.
func (x *comparison) checkReferences(t *relation) error {
	for _, c := range t.Constraints {
		if err := x.checkReference(t, c); err != nil {
			return err
		}
	}
	if t.Schema.Note(pgschema.ReferencedNote) == "" {
		return nil
	}

	incoming, err := x.after.definitions.ReferencesTo(t.Table)
	if err != nil {
		return err
	}
	for _, r := range incoming {
		child, err := x.after.table(r.From.ID)
		if child != nil && !slices.Contains(x.changed, child) {
			err = x.checkReference(child, r.Constraint)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// referenceKeys returns the two sides of a foreign key, converted to the types in which they are compared.
func (t *relation) referenceKeys(c *pgschema.Constraint) (from, to *expression, _ error) {
	parent, err := t.in.table(c.Table)
	if err != nil {
		return nil, nil, err
	}
	if parent == nil {
		return nil, nil, pgparse.Errorf(pgparse.CodeUndefinedTable, "table %s does not exist", c.Table)
	}
	columns, exist := parent.ReferencedColumns(c)
	isTarget := func(u *pgschema.Constraint) bool { return u.IsUnique() && pgschema.SameColumns(u.Columns, columns) }
	if !exist || !slices.ContainsFunc(parent.Constraints, isTarget) {
		return nil, nil, pgparse.Errorf("42830", "table %s has no unique constraint on the referenced columns", parent.Name)
	}

	var ours, theirs []string
	for i, at := range columns {
		a, b := &t.Columns[c.Columns[i]], &parent.Columns[at]
		cast, err := commonCast(a.Type, b.Type)
		if err != nil {
			return nil, nil, err
		}
		ours, theirs = append(ours, pgparse.Identifier(a.Name)+cast), append(theirs, pgparse.Identifier(b.Name)+cast)
	}
	return t.newKey(strings.Join(ours, ", "), "true"), parent.newKey(strings.Join(theirs, ", "), "true"), nil
}

// commonCast returns the cast, if any, under which equal values of two types have the same digest.
func commonCast(a, b pgtype.Type) (string, error) {
	equals, err := pgtype.FindOperator("=", a, b)
	if err != nil || a == b {
		return "", err
	}
	common, err := pgtype.CommonType("a foreign key", equals.Args...)
	return "::" + common.Info().Name, err
}

// checkReference fails if a child has no parent, among the keys that children have gained or parents lost.
func (x *comparison) checkReference(child *relation, c *pgschema.Constraint) error {
	if !isLooseReference(c) {
		return nil
	}
	from, to, err := child.referenceKeys(c)
	if isStatementError(err) { // see checkDefinitions
		return nil
	}
	if err != nil {
		return err
	}
	doubted, err := x.findDoubtedKeys(c, from, to)
	if err != nil {
		return err
	}

	err = x.find(to, doubted, func(d digest, _ *row) error {
		delete(doubted, d)
		return nil
	})
	if err != nil {
		return err
	}
	return x.find(from, doubted, func(d digest, orphan *row) error {
		missing := pgparse.Errorf(pgschema.CodeForeignKey, "there is no row in %s with %s", to.table.Name, from.show(orphan))
		key := &constraint{label: "foreign key " + c.Name, columns: c.Columns}
		if x.transition.BlamesAll {
			return x.blameRow(child, orphan.tuple, key, missing, hold.Fault{Rows: []string{doubted[d]}, Fields: to.table.IDs(to.inputs)})
		}
		return child.refuse(orphan.tuple, key.label, missing)
	})
}

// findDoubtedKeys returns the keys that may lack a parent, each with a row that has gained or lost it.
func (x *comparison) findDoubtedKeys(c *pgschema.Constraint, from, to *expression) (map[digest]string, error) {
	doubted := map[digest]string{}
	add := func(key *expression, r, other *row) error {
		if r == nil || !differ(r, other, key.inputs) {
			return nil
		}
		d, ok, err := key.digest(r)
		if ok {
			doubted[d] = key.table.stateKey(r.tuple)
		}
		if isRowsFault(err) {
			return nil
		}
		return err
	}

	isNew, err := x.isNewReference(c, from, to)
	if err != nil {
		return nil, err
	}
	if isNew {
		return doubted, from.table.eachRow(func(r *row) error { return add(from, r, nil) })
	}
	if err := x.eachChange(from.table, func(old, now *row) error { return add(from, now, old) }); err != nil {
		return nil, err
	}
	return doubted, x.eachChange(to.table, func(old, now *row) error { return add(to, old, now) })
}

func (x *comparison) isNewReference(c *pgschema.Constraint, from, to *expression) (bool, error) {
	if !x.redefines {
		return false, nil
	}
	child, err := x.before.table(from.table.ID)
	if !keepsColumns(child, from.table, from.inputs) {
		return true, err
	}
	parent, err := x.before.table(to.table.ID)
	isSame := func(o *pgschema.Constraint) bool {
		return o.Table == c.Table && slices.Equal(o.Key, c.Key) && slices.Equal(child.IDs(o.Columns), from.table.IDs(c.Columns))
	}
	return !keepsColumns(parent, to.table, to.inputs) || !slices.ContainsFunc(child.Constraints, isSame), err
}
