package sqledit

import (
	"slices"
	"strings"

	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/table"
	"aergo/table/migration"
)

// A computed UPDATE is described on the operation for its first row: see migration.Update. Its statement
// reaches every clone, so it is kept only if a merge can use it, and it cannot hold a secret.

// unrecordedWords keep a statement out of a record, since they give other values each time.
var unrecordedWords = []string{"random", "gen_random_uuid", "uuid_generate_v4", "nextval", "setval", "default"}

// describeUpdate returns the encoded migration.Update for a statement that sets the named columns of a
// table.
func describeUpdate(tableName, id string, schema *table.Schema, sets []string, st migration.Statement) string {
	u := migration.Update{Table: id}
	for _, name := range sets {
		c, ok := schema.Called(name)
		if !ok {
			c.Name = name
		}
		u.Sets = append(u.Sets, c.Field())
	}

	tokens := slices.Collect(lexer.Postgres.Tokens(st.SQL))
	canRepeat, mentions, readsAny := true, 0, schema == nil || schema.IsOpen()
	for i, token := range tokens {
		if token.Kind != lexer.Word && token.Kind != lexer.Name {
			continue
		}
		name := token.Unquoted()
		canRepeat = canRepeat && !slices.Contains(unrecordedWords, strings.ToLower(name))
		if strings.EqualFold(name, tableName) && (i+1 == len(tokens) || tokens[i+1].Text != ".") {
			mentions++
		}
		for j := 0; !readsAny && j < len(schema.Columns); j++ {
			if c := schema.Columns[j]; strings.EqualFold(c.Name, name) {
				u.Reads = union(u.Reads, []string{c.Field()})
				readsAny = schema.Note("generated."+c.Field()) != ""
			}
		}
	}
	if readsAny || mentions > 1 {
		u.Reads = nil
	}
	// A rank or a share of the total is right for neither side's rows alone.
	if canRepeat && mentions <= 1 && !HashesLiteral(st.SQL) {
		u.Statement = &st
	}
	return u.Encode()
}

// DescribeUpdate returns the value for table.Spec.Update if the current statement is an UPDATE of a table,
// and names no rows by one of its keys. It returns "" after the first call.
func (w *Workspace) DescribeUpdate(name, id string, schema *table.Schema, keys func() [][]string) string {
	s := w.step
	if s == nil || w.isUpdateDescribed || s.isRepeated || s.Sets == nil || s.Writes[0] != name {
		return ""
	}
	w.isUpdateDescribed = true
	if slices.ContainsFunc(keys(), func(key []string) bool { return isNamedBy(key, s.Named) }) {
		return ""
	}
	return describeUpdate(name, id, schema, s.Sets, s.Describe())
}

// SetsFromOtherTables reports whether the current statement is an UPDATE that takes values from other tables.
func (w *Workspace) SetsFromOtherTables() bool { return w.step != nil && w.step.SetsFromOthers }

func isNamedBy(key, named []string) bool {
	return len(key) > 0 && !slices.ContainsFunc(key, func(column string) bool {
		return !slices.ContainsFunc(named, func(name string) bool { return strings.EqualFold(name, column) })
	})
}

// listNamed returns the columns for which a condition lists the values that they may have.
func listNamed(e *pgparse.Expr) []string {
	switch {
	case e == nil:
		return nil
	case e.Op == pgparse.Operator && e.Text == "and":
		return slices.Concat(listNamed(e.Args[0]), listNamed(e.Args[1]))
	case e.Op == pgparse.Operator && e.Text == "or":
		right := listNamed(e.Args[1])
		return slices.DeleteFunc(listNamed(e.Args[0]), func(name string) bool { return !slices.Contains(right, name) })
	case e.Op == pgparse.In, e.Op == pgparse.Any && e.Text == "=":
		if column := e.Args[0]; column.Op == pgparse.Column && e.Query == nil {
			return column.Names[len(column.Names)-1:]
		}
	}
	return listPinned(e)
}

// hasColumns reports whether an expression reads any column.
func hasColumns(e *pgparse.Expr) bool {
	return e != nil && (e.Op == pgparse.Column || e.Query != nil || slices.ContainsFunc(e.Args, hasColumns))
}
