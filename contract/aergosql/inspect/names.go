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
	inScope []syntax.Source     // tables in scope for the current expression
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

// checkExpressions checks the expressions in list, and their subqueries, with tables added to the scope.
func (c *nameChecker) checkExpressions(tables []syntax.Source, list ...syntax.Expr) {
	before := c.inScope
	defer func() { c.inScope = before }()
	c.inScope = slices.Concat(before, tables)
	var walk func(syntax.Expr)
	walk = func(x syntax.Expr) {
		switch x := x.(type) {
		case *syntax.Variable:
			for _, s := range tables {
				if slices.Contains(c.columns(s.Table), x.Name) {
					c.fail(x.At, "rename the variable, or write "+s.Alias+"."+x.Name+" for the column",
						"%s is both a variable and a column of %s", x.Name, s.Table)
				}
			}
		case *syntax.Column:
			c.checkColumn(x)
		}
		c.checkQuery(syntax.QueryOf(x))
		x.Parts(walk)
	}
	syntax.Each(walk, list...)
}

// checkColumn checks a name that is not a variable.
func (c *nameChecker) checkColumn(x *syntax.Column) {
	if x.Table == "" {
		for _, s := range c.inScope {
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
	for _, s := range slices.Backward(c.inScope) {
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

func (c *nameChecker) checkQuery(q *syntax.Query) {
	for ; q != nil; q = q.Union {
		c.checkExpressions(nil, q.Limit, q.Offset)
		var list []syntax.Expr
		q.Parts(func(x syntax.Expr) { list = append(list, x) })
		c.checkExpressions(q.From, list...)
	}
}

func (c *nameChecker) checkStatement(s syntax.Statement) {
	switch s := s.(type) {
	case *syntax.Require:
		c.checkExpressions(nil, s.Condition, s.Words)
	case *syntax.Let:
		c.checkExpressions(nil, s.X)
		if s.Call != nil {
			c.checkExpressions(nil, s.Call.Args...)
		}
	case *syntax.If:
		c.checkExpressions(nil, s.Conditions...)
	case *syntax.ForRows:
		c.checkQuery(s.Query)
		c.noteLoopColumns(s)
	case *syntax.ForValues:
		c.checkExpressions(nil, s.Over, s.Last)
	case *syntax.Insert:
		c.checkQuery(s.Query)
		c.checkColumnsExist(s.Table, s.Offset, s.Columns...)
		c.checkExpressions(nil, slices.Concat(s.Rows...)...)
	case *syntax.Update:
		c.checkColumnsExist(s.Table, s.Source.At, s.Columns...)
		c.checkExpressions([]syntax.Source{s.Source}, slices.Concat(s.Values, s.Where)...)
	case *syntax.Delete:
		c.checkExpressions([]syntax.Source{s.Source}, s.Where...)
	case *syntax.Emit:
		c.checkExpressions(nil, s.Args...)
	case *syntax.Call:
		c.checkExpressions(nil, s.Args...)
	case *syntax.Return:
		c.checkExpressions(nil, s.X)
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
