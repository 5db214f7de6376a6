package syntax

import (
	"slices"
	"strings"

	"aergo/contract/lang"
)

// Condition is a parsed boolean expression over the columns of a row.
type Condition struct {
	X Expr

	text    string
	columns []*Column
}

// ParseCondition parses a condition on the columns of one row. The error is a *lang.Error.
func ParseCondition(text string) (*Condition, error) {
	p, err := newParser(text, First)
	if err != nil {
		return nil, err
	}
	c := &Condition{text: text}
	if c.X, err = p.parseExpr(); err != nil {
		return nil, err
	}
	if p.current().kind != tokenEnd {
		return nil, p.expected("the end of the condition")
	}
	var walk func(Expr)
	walk = func(x Expr) {
		if QueryOf(x) != nil {
			err = lang.ErrorAt(text, 0, "to check other rows, use REQUIRE in a function", "a row condition cannot read other rows")
		}
		switch x := x.(type) {
		case *Builtin:
			if signatures[x.Name].AsksLedger {
				err = lang.ErrorAt(text, x.At, "use REQUIRE in a function instead",
					"a row condition cannot depend on the caller or the time")
			}
		case *Column:
			if x.Table != "" { // a.b is a nested field, not a table's column
				x.Name, x.Table = x.Table+"."+x.Name, ""
			}
			c.columns = append(c.columns, x)
		}
		x.Parts(walk)
	}
	walk(c.X)
	slices.SortFunc(c.columns, func(a, b *Column) int { return a.At - b.At })
	if err == nil && NeverBool(c.X) {
		err = lang.ErrorAt(text, 0, "compare it with something", "this is not a condition")
	}
	if err == nil && len(c.columns) == 0 {
		err = lang.ErrorAt(text, 0, "", "the condition names no column")
	}
	if err != nil {
		return nil, err
	}
	return c, nil
}

// NeverBool reports whether the form of x suggests that it yields a number or a text, and not a bool.
func NeverBool(x Expr) bool {
	switch x := x.(type) {
	case *Literal:
		return x.Value.Kind() != lang.Bool && x.Value.Kind() != lang.Null
	case *Binary:
		return slices.Contains([]string{"+", "-", "*", "/", "%", "||"}, x.Op)
	case *Unary:
		return x.Op != "NOT"
	case *Cast:
		return true
	case *Builtin:
		return !slices.Contains([]string{"coalesce", "ifnull", "nullif", "least", "greatest"}, x.Name)
	}
	return false
}

// Column returns the column's name if the condition consists of a single column and nothing else.
func (c *Condition) Column() (name string, alone bool) {
	x, alone := c.X.(*Column)
	if !alone {
		return "", false
	}
	return x.Name, true
}

// Columns returns the distinct names of the columns that the condition reads.
func (c *Condition) Columns() []string {
	var names []string
	for _, x := range c.columns {
		if !slices.Contains(names, x.Name) {
			names = append(names, x.Name)
		}
	}
	return names
}

// Spaced returns the text of the condition with a space between each column name and a word that touches it,
// as in NOT"a".
func (c *Condition) Spaced() string {
	isWord := func(at int) bool { return at >= 0 && at < len(c.text) && (isLetter(c.text[at]) || isDigit(c.text[at])) }
	out, from := "", 0
	for _, x := range c.columns {
		out += c.text[from:x.At]
		if isWord(x.At - 1) {
			out += " "
		}
		out += c.text[x.At:x.End]
		if isWord(x.End) {
			out += " "
		}
		from = x.End
	}
	return out + c.text[from:]
}

// Renamed returns the text of the condition with each column name replaced by to(name). Blocks depend on this
// text, so it adds no space where a name loses its quotes: compile the result of Spaced first.
func (c *Condition) Renamed(to func(name string) string) string {
	out, from := "", 0
	for _, x := range c.columns {
		out += c.text[from:x.At] + QuoteName(to(x.Name))
		from = x.End
	}
	return out + c.text[from:]
}

// QuoteName returns name as an identifier, in double quotes if necessary.
func QuoteName(name string) string {
	if t, err := lex(name, 0, First); err == nil && len(t) == 2 && t[0].kind == tokenWord && !isReserved(t[0]) {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}
