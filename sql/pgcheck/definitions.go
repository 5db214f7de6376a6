package pgcheck

import (
	"errors"
	"slices"
	"strings"

	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/sql/builtin"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
)

// checkDefinitions fails if definitions no longer fit together, as when one branch drops a sequence from
// which a new default of the other draws.
func (x *comparison) checkDefinitions() error {
	if !x.redefines {
		return nil
	}
	now, err := x.after.findFlaws(x.transition, x.changedIDs)
	if err != nil || now == nil {
		return err
	}
	old, err := x.before.findFlaws(x.transition, x.changedIDs)
	if err != nil {
		return err
	}
	for _, flaw := range now {
		if slices.ContainsFunc(old, func(o definitionFlaw) bool { return o.ConstraintError == flaw.ConstraintError }) {
			continue
		}
		if !x.transition.BlamesAll {
			return &flaw.ConstraintError
		}
		if err := x.blameDefinition(flaw); err != nil {
			return err
		}
	}
	return nil
}

// A definitionFlaw is a definition that Postgres would refuse.
type definitionFlaw struct {
	edit.ConstraintError
	subject  string // describes the definition
	mentions string // has the names of the other objects that are involved
}

// A survey collects the definitions of a snapshot that Postgres would refuse.
type survey struct {
	*snapshot
	flaws  []definitionFlaw
	owners map[string]owner // by stored name
	err    error            // the first failure to read
}

// An owner is a relation that has a name.
type owner struct {
	kind, name string
	table      string // of an index
}

func (o owner) String() string {
	if o.table != "" {
		return o.kind + " " + o.name + " of table " + o.table
	}
	return o.kind + " " + o.name
}

// findFlaws returns the flaws that changes of the tables with the given IDs, or of views, can have caused.
func (s *snapshot) findFlaws(in plumbing.Transition, changed map[string]bool) ([]definitionFlaw, error) {
	const namesPerTable = 6
	tables, err := s.definitions.Tables()
	v := &survey{snapshot: s, owners: make(map[string]owner, namesPerTable*len(tables))}
	v.note("", err)
	for _, t := range tables {
		if changed[t.ID] || t.MayShareSequence || slices.ContainsFunc(t.Constraints, isLooseReference) {
			v.inspectTable(t.ID)
		}
		v.claimNames(t)
	}
	sequences, err := s.definitions.Sequences()
	v.note("", err)
	for _, each := range sequences {
		v.claim(each.Name, owner{kind: "sequence", name: each.Name})
	}
	if in.IsPending {
		return v.flaws, v.err
	}
	views, err := s.definitions.Views()
	v.note("", err)
	for _, view := range views {
		v.inspectView(view)
	}
	return v.flaws, v.err
}

// note records the error, if any, of a definition.
func (v *survey) note(subject string, err error, mentions ...string) {
	const advice = "change or drop that definition first, with a Postgres client: aergo sql --serve"
	if coded, ok := errors.AsType[*pgparse.Error](err); ok {
		refusal := edit.ConstraintError{Text: subject + ": " + coded.Message, Code: coded.Code, Advice: advice}
		v.flaws = append(v.flaws, definitionFlaw{refusal, subject, coded.Missing + " " + strings.Join(mentions, " ")})
	} else if v.err == nil {
		v.err = err
	}
}

func (v *survey) claim(name string, by owner) {
	if other, isTaken := v.owners[name]; isTaken {
		v.note(by.String(), pgparse.Errorf("42P07", "%s has the same name", other), other.String())
	}
	v.owners[name] = by
}

// claimNames claims the names of a table and of its indexes, if it was defined in Postgres' dialect.
func (v *survey) claimNames(t *pgschema.Table) {
	if !slices.ContainsFunc(t.Columns, func(c pgschema.Column) bool { return c.IsDeclared }) {
		return
	}
	v.claim(t.Name, owner{kind: "table", name: t.Name})
	schema, _, err := v.definitions.SplitName(t.Name)
	v.note("", err)
	for name := range t.IndexNames {
		v.claim(pgschema.StoredName(schema, name), owner{"index", name, t.Name})
	}
}

func (v *survey) inspectTable(id string) {
	t, err := v.table(id)
	v.note("", err)
	if t == nil {
		return
	}

	prefix := "table " + t.Name + ": "
	for _, c := range slices.Concat(t.generated(), t.checks(), t.uniques()) {
		if isRepeatable(c.expression.text) {
			v.note(prefix+c.label, c.expression.compile())
		}
	}
	for _, c := range t.Constraints {
		if isLooseReference(c) {
			_, _, err := t.referenceKeys(c)
			v.note(prefix+"foreign key "+c.Name, err, c.Table)
		}
	}
	for at, c := range t.Columns {
		if c.Default != "" && c.IsDeclared {
			v.note(prefix+"default of "+c.Name, t.inspectDefault(at))
		}
	}
}

func (t *relation) inspectDefault(at int) error {
	text := t.Columns[at].Default
	if isRepeatable(text) {
		return t.newExpression(text, t.columns[at]).compile()
	}
	tree, err := pgparse.ParseExpr(text)
	if err != nil {
		return err
	}
	for _, name := range takeSequences(tree) {
		s, err := t.in.definitions.Sequence(name)
		if err != nil {
			return err
		}
		if s.Sequence == nil {
			return pgquery.MissingRelation("", name, 0)
		}
	}
	return nil
}

// inspectView looks for the tables and columns of a view. Other errors, and missing system tables, may only
// mean that the view needs the catalog of a connection.
func (v *survey) inspectView(view pgschema.View) {
	if view.Dialect != builtin.PostgresDialect {
		return
	}
	v.claim(view.Name, owner{kind: "view", name: view.Name})
	_, err := v.engine.CompileSQL("SELECT * FROM " + lexer.Quote(view.Name))
	coded, ok := errors.AsType[*pgparse.Error](err)
	if !ok || strings.HasPrefix(coded.Missing, "pg_") || strings.HasPrefix(coded.Missing, "information_schema.") {
		return
	}
	if slices.Contains([]string{pgparse.CodeUndefinedTable, pgparse.CodeUndefinedColumn, "42702"}, coded.Code) {
		v.note("view "+view.Name, err, view.Query)
	}
}
