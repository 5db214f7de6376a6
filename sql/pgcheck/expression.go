package pgcheck

import (
	"slices"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// An expression computes a value from a row. It is compiled at its first use.
type expression struct {
	table  *relation
	text   string
	as     pgquery.Column
	stored string // text with the IDs of the columns
	inputs []int

	compiled func([]pgtype.Value) (pgtype.Value, error)
	values   []pgtype.Value
}

func (t *relation) newExpression(text string, as pgquery.Column) *expression {
	e := &expression{table: t, text: text, as: as}
	e.stored, e.inputs = t.StoreExpression(text)
	tree, _ := pgparse.ParseExpr(text)  // compile reports the error
	for _, at := range t.Inputs(tree) { // StoreExpression misses keywords, and other cases
		if !slices.Contains(e.inputs, at) {
			e.inputs = append(e.inputs, at)
		}
	}
	return e
}

func (e *expression) compile() error {
	if e.compiled != nil {
		return nil
	}
	tree, err := pgparse.ParseExpr(e.text)
	if err != nil {
		return err
	}
	if pgschema.Contains(tree, func(n *pgparse.Expr) bool { return n.Query != nil }) { // any writer can set a note
		return pgparse.Unsupported("a subquery in the definition of a table")
	}
	takeSequences(tree)
	e.values = make([]pgtype.Value, len(e.table.columns))
	e.compiled, err = e.table.in.engine.CompileExpr(tree, e.table.columns, e.as)
	return err
}

func (e *expression) evaluate(r *row) (_ pgtype.Value, err error) {
	if err := e.compile(); err != nil {
		return nil, err
	}
	for _, at := range e.inputs {
		if e.values[at], err = e.table.decode(at, r.cells[at]); err != nil {
			return nil, err
		}
	}
	return e.compiled(e.values)
}

// isRepeatable reports whether an expression depends on nothing but its row: not on the clock, a contract or
// the catalog of a connection.
func isRepeatable(text string) bool {
	tree, err := pgparse.ParseExpr(text)
	return err != nil || pgschema.IsImmutable(tree) && !pgschema.Contains(tree, func(n *pgparse.Expr) bool {
		if n.Op == pgparse.Cast {
			t, _, _ := pgtype.Lookup(n.Type.Name, nil, false)
			return strings.HasPrefix(t.Info().Name, "reg")
		}
		isCalled := func(prefix string) bool { return strings.HasPrefix(n.Text, prefix) }
		return n.Op == pgparse.Call && (len(n.Names) > 0 && n.Names[0] != "pg_catalog" ||
			slices.ContainsFunc([]string{"pg_", "has_", "to_reg", "aergo_", "format_type", "obj_", "col_", "user", "version"}, isCalled))
	})
}

// takeSequences returns the stored names of the sequences that an expression draws from. It replaces the
// arguments of nextval by these names, as [sequences] expects them.
func takeSequences(tree *pgparse.Expr) (names []string) {
	pgschema.Contains(tree, func(n *pgparse.Expr) bool {
		if s, _ := pgschema.DrawnSequence(n); s != nil {
			name := pgschema.StoredName(s.Schema, s.Name)
			names, n.Args = append(names, name), []*pgparse.Expr{{Op: pgparse.String, Text: name}}
		}
		return false
	})
	return names
}

// sequences is a [pgquery.Catalog] that has only nextval.
type sequences struct{ definitions *pgschema.Database }

func (sequences) Relation(_, _ string) (*pgquery.Relation, error) { return nil, nil }

func (s sequences) Functions(name string) []*pgtype.Function {
	if name != "nextval" {
		return nil
	}
	known := map[string]pgschema.OwnedSequence{}
	next := func(_ *pgtype.Call, args []pgtype.Value) (_ pgtype.Value, err error) {
		name, _ := args[0].(string)
		if known[name].Sequence == nil {
			if known[name], err = s.definitions.Sequence(name); err != nil {
				return nil, err
			}
		}
		if known[name].Sequence == nil {
			return nil, pgquery.MissingRelation("", name, 0)
		}
		return s.definitions.NextValue(known[name], nil)
	}
	return []*pgtype.Function{{Name: name, Args: []pgtype.Type{pgtype.Text}, Result: pgtype.Int8, IsVolatile: true, Eval: next}}
}
