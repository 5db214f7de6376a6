// Package inspect finds likely mistakes in a contract's syntax tree, without running it. Its findings are
// advice for the author. No block depends on them, so a later release may report more.
//
// It looks at one contract at a time, and reads no rows.
package inspect

import (
	"slices"
	"strings"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// Names returns an error for an undefined name, and for a variable that has the same name as a column of a
// table in scope, because a reader would confuse the two. table returns the columns of a table, or nil if the
// table does not exist yet, in which case its columns are not checked. The error is a *lang.Error or comes
// from table.
func Names(p *syntax.Program, table func(name string) ([]string, error)) error {
	for _, f := range p.Functions {
		c := nameChecker{source: p.Source, edition: p.Edition, table: table, loops: map[string][]string{}}
		syntax.EachStatement(f.Body, func(s syntax.Statement) {
			if c.err == nil {
				c.checkStatement(s)
			}
		})
		if c.err != nil {
			return c.err
		}
	}
	return nil
}

// nameChecker resolves the names in one function.
type nameChecker struct {
	source  string
	edition syntax.Edition
	table   func(name string) ([]string, error)
	loops   map[string][]string // columns of each FOR loop's row; nil if unknown
	err     error
}

func (c *nameChecker) fail(at int, help, format string, args ...any) {
	if c.err == nil {
		c.err = lang.ErrorAt(c.source, at, help, format, args...)
	}
}

// columns returns the columns of a table, nil if they are not known.
func (c *nameChecker) columns(name string) []string {
	names, err := c.table(name)
	if err != nil && c.err == nil {
		c.err = err
	}
	return names
}

// checkColumnsExist fails if the named table lacks any of the wanted columns.
func (c *nameChecker) checkColumnsExist(name string, at int, wanted ...string) {
	columns := c.columns(name)
	for _, w := range wanted {
		if columns != nil && !slices.Contains(columns, w) {
			c.fail(at, "its columns are "+strings.Join(columns, ", "), "table %s has no column %s", name, w)
		}
	}
}

// checkName checks x if it is a variable or a column.
func (c *nameChecker) checkName(x syntax.Expr, in scope) {
	switch x := x.(type) {
	case *syntax.Variable:
		for _, s := range in.own {
			if slices.Contains(c.columns(s.Table), x.Name) {
				c.fail(x.At, "rename the variable, or write "+s.Alias+"."+x.Name+" for the column",
					"%s is both a variable and a column of %s", x.Name, s.Table)
			}
		}
	case *syntax.Column:
		c.checkColumn(x, in.tables)
	}
}

// checkColumn checks a name that is not a variable.
func (c *nameChecker) checkColumn(x *syntax.Column, tables []syntax.Source) {
	if x.Table == "" {
		for _, s := range tables {
			if columns := c.columns(s.Table); columns == nil || slices.Contains(columns, x.Name) {
				return
			}
		}
		help, word := "", strings.ToLower(x.Name)
		signature, isFunction := syntax.SignatureOf(word)
		switch {
		case x.At < len(c.source) && c.source[x.At] == '"':
			help = "write text in single quotes: '" + x.Name + "'"
		case signature.AsksLedger && signature.Most == 0 && signature.Since <= c.edition:
			help = "write " + x.Name + "()"
		case !isFunction && syntax.AdviceForFunction(word, c.edition) != "":
			help = syntax.AdviceForFunction(word, c.edition)
		case len(c.loops[x.Name]) > 0:
			help = "it is a row: write " + x.Name + "." + c.loops[x.Name][0]
		}
		c.fail(x.At, help, "there is no variable or column %s here", x.Name)
		return
	}
	for _, s := range slices.Backward(tables) {
		if s.Alias == x.Table {
			c.checkColumnsExist(s.Table, x.At, x.Name)
			return
		}
	}
	columns, loop := c.loops[x.Table]
	switch {
	case !loop:
		c.fail(x.At, "", "there is no table or row %s here", x.Table)
	case columns != nil && !slices.Contains(columns, x.Name):
		c.fail(x.At, "its columns are "+strings.Join(columns, ", "), "row %s has no column %s", x.Table, x.Name)
	}
}

func (c *nameChecker) checkStatement(s syntax.Statement) {
	switch s := s.(type) {
	case *syntax.Insert:
		c.checkColumnsExist(s.Table, s.Offset, s.Columns...)
	case *syntax.Update:
		c.checkColumnsExist(s.Table, s.Source.At, s.Columns...)
	}
	eachExpression(s, c.checkName)
	if loop, ok := s.(*syntax.ForRows); ok {
		c.noteLoopColumns(loop)
	}
}

// noteLoopColumns records the columns of the row variable of a FOR loop.
func (c *nameChecker) noteLoopColumns(s *syntax.ForRows) {
	columns, again := c.loops[s.Name]
	known := !again || columns != nil
	for _, it := range s.Query.Items {
		known = known && it.X != nil
		columns = append(columns, it.Name)
	}
	if !known {
		columns = nil
	}
	c.loops[s.Name] = columns
}
