package pgschema

import (
	"cmp"
	"slices"
	"strings"

	rowkey "aergo/repo/state/key"
	"aergo/sql/builtin"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
)

// View is a stored query.
type View builtin.StoredView

// Views returns all views, sorted by name.
func (d *Database) Views() (all []View, err error) {
	err = builtin.EachRecord(d.ctx, d.reader, "", builtin.ViewTable, func(key []rowkey.Component, text string) {
		all = append(all, View(builtin.ParseView(key[0].String(), text)))
	})
	return all, err
}

// Tables returns the stored names of the tables and views that the view reads.
func (v View) Tables() (names []string) {
	v.ReplaceTables(func(name string) string {
		names = append(names, name)
		return ""
	})
	return names
}

// ReplaceTables returns the view's query with its tables renamed. replace receives a stored name, and returns
// the new name, or "" to keep the old one. The function works on tokens, because the query may be in either
// SQL dialect.
func (v View) ReplaceTables(replace func(name string) string) string {
	return v.replaceTables(func(name string, _ lexer.Cursor) string { return replace(name) })
}

// Redirect returns the view's query with each reference to the table tableName replaced by the SQL text
// source. Where the reference has no alias, the table's name becomes the alias.
func (v View) Redirect(tableName, source string) string {
	return v.replaceTables(func(name string, c lexer.Cursor) string {
		switch next := c.Peek(1); {
		case name != tableName:
			return ""
		case next.Word == "as", next.Kind == lexer.Name, next.Kind == lexer.Word && pgparse.Identifier(next.Word) == next.Word:
			return source
		}
		return source + " AS " + c.Peek(0).Text
	})
}

// replaceTables is like ReplaceTables, but also passes replace a cursor at the last token of each name.
func (v View) replaceTables(replace func(name string, at lexer.Cursor) string) string {
	c, _ := lexer.Postgres.Cursor(v.Query)
	common := commonTables(c)
	var out strings.Builder
	copied := 0
	inFrom := []bool{false} // for each open bracket, whether the cursor is in a FROM clause
	for ; c.Pos < len(c.Tokens)-1; c.Pos++ {
		token, before, top := c.Next(), c.Peek(-1).Word, len(inFrom)-1
		startsItem := inFrom[top] && slices.Contains([]string{"from", "join", ",", "(", "only"}, before)
		switch token.Word {
		case "(", "[":
			inFrom = append(inFrom, startsItem)
		case ")", "]":
			inFrom = inFrom[:max(top, 1)]
		case "from":
			inFrom[top] = before != "distinct" && !isInCall(c)
		case "select", "values", "with", "where", "group", "having", "window", "order", "limit", "offset":
			inFrom[top] = false
		case "lateral", "only":
		default:
			if !startsItem || token.Kind != lexer.Word && token.Kind != lexer.Name {
				continue
			}
			name := nameOf(token)
			isCommon := slices.Contains(common, name)
			if c.Peek(1).Word == "." {
				c.Pos += 2
				name, isCommon = StoredName(name, nameOf(c.Peek(0))), false
			}
			if isCommon || c.Peek(1).Word == "(" {
				continue
			}
			if other := replace(name, c); other != "" {
				out.WriteString(v.Query[copied:token.At] + other)
				copied = c.Peek(0).After()
			}
		}
	}
	return out.String() + v.Query[copied:]
}

func nameOf(t lexer.Token) string { return cmp.Or(t.Word, t.Unquoted()) }

// commonTables returns the names of the WITH queries anywhere in a query.
func commonTables(c lexer.Cursor) (names []string) {
	for ; c.Pos < len(c.Tokens); c.Pos++ {
		if !c.Has("as", "(") && !c.Has("as", "materialized") && !c.Has("as", "not") {
			continue
		}
		back := -1
		if c.Peek(back).Word == ")" { // skip the column list
			for c.Pos+back > 0 && c.Peek(back).Word != "(" {
				back--
			}
			back--
		}
		names = append(names, nameOf(c.Peek(back)))
	}
	return names
}

// isInCall reports whether the FROM that comes next separates arguments, as in EXTRACT(year FROM day).
func isInCall(c lexer.Cursor) bool {
	for depth := 0; c.Pos > 0; c.Pos-- {
		switch word := c.Next().Word; {
		case depth == 0 && (word == "(" || word == "select"):
			return word == "("
		case word == ")":
			depth++
		case word == "(":
			depth--
		}
	}
	return false
}
