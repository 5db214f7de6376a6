package translate

import (
	"slices"
	"strconv"
	"strings"

	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/table/value"
)

// expr translates an expression, of which nil has the empty text.
func (t *translator) expr(e *pgparse.Expr) string {
	if e == nil {
		return ""
	}
	return t.count(t.node(e))
}

// parenthesize translates an operand. The two dialects differ in precedence, so an operation gets brackets.
func (t *translator) parenthesize(e *pgparse.Expr) string {
	if e.Op == pgparse.Operator && e.Text == "-" && len(e.Args) == 1 {
		return t.expr(e) // binds tightest in both
	}
	switch e.Op {
	case pgparse.Operator, pgparse.Is, pgparse.Between, pgparse.In, pgparse.Any, pgparse.All:
		return "(" + t.expr(e) + ")"
	}
	return t.expr(e)
}

func (t *translator) node(e *pgparse.Expr) string {
	switch e.Op {
	case pgparse.Null:
		return "NULL"
	case pgparse.Default:
		panic(pgparse.Unsupported("DEFAULT as a value"))
	case pgparse.String:
		return lexer.Literal(e.Text)
	case pgparse.Param:
		return "$" + strconv.Itoa(e.N)
	case pgparse.Column:
		return strings.Join(withoutSchema(e.Names, 2), ".")
	case pgparse.Star:
		return strings.Join(append(withoutSchema(e.Names, 1), "*"), ".")
	case pgparse.Call:
		return t.call(e)
	case pgparse.Cast:
		return t.cast(e.Args[0], e.Type)
	case pgparse.Collate:
		if slices.Contains([]string{"default", "C", "POSIX"}, e.Text) {
			return t.parenthesize(e.Args[0])
		}
		return t.parenthesize(e.Args[0]) + " COLLATE " + pgparse.Identifier(e.Text)
	case pgparse.Operator:
		return t.operation(e)
	case pgparse.Is:
		if e.Text == "distinct" {
			return t.parenthesize(e.Args[0]) + " IS NOT " + t.parenthesize(e.Args[1])
		}
		return t.parenthesize(e.Args[0]) + " IS " + strings.ToUpper(e.Text)
	case pgparse.Between:
		args := t.coerceOperands(e.Args)
		return t.parenthesize(args[0]) + " BETWEEN " + t.parenthesize(args[1]) + " AND " + t.parenthesize(args[2])
	case pgparse.In, pgparse.Any, pgparse.All:
		return t.membership(e)
	case pgparse.Case:
		return t.caseExpr(e.Args)
	case pgparse.Row:
		return "(" + list(e.Args, t.expr) + ")"
	case pgparse.Exists:
		return "EXISTS (" + t.query(e.Query) + ")"
	case pgparse.Subquery:
		return "(" + t.query(e.Query) + ")"
	case pgparse.Array, pgparse.Index, pgparse.Field:
		panic(pgparse.Unsupported("arrays and rows as values in a query about tables"))
	}
	return e.Text
}

// reserved are the words that are names in Postgres, and not in aergo or in its SQLite.
var reserved = [...]string{
	"add", "alter", "autoincrement", "between", "commit", "delete", "drop", "escape", "exists", "glob", "index", "insert",
	"match", "nothing", "raise", "regexp", "set", "transaction", "update", "values",
}

// withoutSchema returns names without public if as many as kept follow it. They have quotes only where they
// need them, since aergo takes an unknown column in quotes for a text that should have had single ones.
func withoutSchema(names []string, kept int) (out []string) {
	if len(names) > kept && names[0] == "public" {
		names = names[1:]
	}
	for _, name := range names {
		if slices.Contains(reserved[:], name) {
			out = append(out, lexer.Quote(name))
		} else {
			out = append(out, pgparse.Identifier(name))
		}
	}
	return out
}

func (t *translator) caseExpr(args []*pgparse.Expr) string {
	var b strings.Builder
	b.WriteString(strings.TrimSpace("CASE " + t.expr(args[0])))
	for i := 1; i+1 < len(args); i += 2 {
		b.WriteString(" WHEN " + t.expr(args[i]) + " THEN " + t.expr(args[i+1]))
	}
	return b.String() + clause("ELSE", t.expr(args[len(args)-1])) + " END"
}

func (t *translator) operation(e *pgparse.Expr) string {
	operator, a := strings.ToUpper(e.Text), e.Args[0]
	if len(e.Args) == 1 {
		return operator + " " + t.parenthesize(a)
	}

	b := e.Args[1]
	switch operator {
	case "AND", "OR":
		side := func(e *pgparse.Expr) string {
			if operator == "AND" && e.Op == pgparse.Operator && e.Text == "or" {
				return t.parenthesize(e)
			}
			return t.expr(e)
		}
		return side(a) + " " + operator + " " + side(b)
	case "~~", "~~*", "!~~", "!~~*", "~", "~*", "!~", "!~*":
		return t.match(e)
	case "^":
		return "power(" + list(e.Args, t.expr) + ")"
	case "+", "-":
		if text := t.dateArithmetic(operator, a, b); text != "" {
			return text
		}
	case "||":
		a, b = t.postgresText(a), t.postgresText(b)
	case "*", "/", "%", "&", "|", "<<", ">>", "->", "->>":
	default:
		if !isComparison(operator) {
			panic(pgparse.Unsupported("the operator %s", operator))
		}
		a, b = t.coerceLiteral(a, b), t.coerceLiteral(b, a)
	}

	if a.Op == pgparse.Operator && a.Text == e.Text && len(a.Args) == 2 && !isComparison(operator) {
		return t.expr(a) + " " + operator + " " + t.parenthesize(b) // brackets would bound the length of a sum
	}
	return t.parenthesize(a) + " " + operator + " " + t.parenthesize(b)
}

// match translates LIKE, which is case-sensitive only in Postgres, and regular expressions.
func (t *translator) match(e *pgparse.Expr) string {
	not, flags := "", "''"
	if strings.HasPrefix(e.Text, "!") {
		not = "NOT "
	}
	if strings.HasSuffix(e.Text, "*") {
		flags = "'i'"
	}
	if !strings.Contains(e.Text, "~~") {
		return not + "regexp_like(" + list(e.Args, t.expr) + ", " + flags + ")"
	}

	escape := `'\'`
	if len(e.Args) == 3 {
		escape = t.expr(e.Args[2])
	}
	return t.parenthesize(e.Args[0]) + " " + not + "GLOB like_as_glob(" + t.expr(e.Args[1]) + ", " + escape + ", " + flags + ")"
}

// membership translates IN, = ANY and <> ALL.
func (t *translator) membership(e *pgparse.Expr) string {
	left, words := e.Args[0], " IN ("
	if e.Op == pgparse.All && e.Text == "<>" {
		words = " NOT IN ("
	} else if e.Op != pgparse.In && (e.Op != pgparse.Any || e.Text != "=") {
		panic(pgparse.Unsupported("ANY and ALL other than = ANY and <> ALL"))
	}

	candidate := func(e *pgparse.Expr) string { return t.expr(t.coerceLiteral(e, left)) }
	switch {
	case e.Query != nil:
		return t.parenthesize(left) + words + t.query(e.Query) + ")"
	case e.Op == pgparse.In:
		return t.parenthesize(t.coerceLiteral(left, e.Args[1:]...)) + words + list(e.Args[1:], candidate) + ")"
	}

	array, stated := e.Args[1], (*pgparse.Type)(nil)
	for array.Op == pgparse.Cast && array.Type.IsArray {
		array, stated = array.Args[0], array.Type
	}
	switch array.Op {
	case pgparse.Null:
		return "NULL"
	case pgparse.Array:
		if array.Query != nil {
			return t.parenthesize(left) + words + t.query(array.Query) + ")"
		}
		return t.parenthesize(left) + words + list(array.Args, candidate) + ")"
	case pgparse.String:
		return t.parenthesize(left) + words + list(t.elementsOf(array.Text), candidate) + ")"
	case pgparse.Param:
		if t.params[array.N-1] = stated; stated == nil {
			t.params[array.N-1] = &pgparse.Type{Name: nameOf(t.typeOf(left)), IsArray: true}
		}
	}
	// The digits of a decimal are kept only as JSON.
	elements := "SELECT iif(type = 'real', json -> fullkey, value) FROM json_each(" + t.expr(array) + ")"
	return t.parenthesize(left) + words + elements + ")"
}

// elementsOf returns the elements of an array that is written as a string.
func (t *translator) elementsOf(array string) (all []*pgparse.Expr) {
	const elementBytes = 256
	t.spend(elementBytes * pgparse.CountElements(array))
	elements, ok := pgparse.ParseArray(array)
	if !ok {
		panic(pgparse.Errorf(pgparse.CodeInvalidText, "%.60q is not an array", array))
	}
	for _, element := range elements {
		if text, ok := element.(string); ok {
			all = append(all, &pgparse.Expr{Op: pgparse.String, Text: text})
		} else {
			all = append(all, &pgparse.Expr{Op: pgparse.Null})
		}
	}
	return all
}

// dateArithmetic translates + and - on dates and intervals, and returns nothing for other operands.
func (t *translator) dateArithmetic(operator string, a, b *pgparse.Expr) string {
	if isInterval(a) && operator == "+" {
		a, b = b, a
	}
	if isInterval(b) {
		text, times := t.interval(b)
		return "date_add(" + t.expr(a) + ", " + text + ", " + operator + " " + times + ")"
	}
	if t.typeOf(a) != value.TypeDate {
		return ""
	}

	if isDate := t.typeOf(b) == value.TypeDate || b.Op == pgparse.String; isDate && operator == "-" {
		return "CAST((date_part('epoch', " + t.expr(a) + ") - date_part('epoch', " + t.expr(b) + ")) / 86400 AS INTEGER)"
	}
	return "as_date(date_add(" + t.expr(a) + ", '1 day', " + operator + " " + t.parenthesize(b) + "))"
}

// isInterval reports whether an expression is an interval, or a multiple of one.
func isInterval(e *pgparse.Expr) bool {
	if e.Op == pgparse.Operator && (e.Text == "*" || e.Text == "-" && len(e.Args) == 1) {
		return slices.ContainsFunc(e.Args, isInterval)
	}
	return e.Op == pgparse.Cast && e.Type.Name == "interval"
}

// interval returns the text of an interval, and how many times it is taken.
func (t *translator) interval(e *pgparse.Expr) (text, times string) {
	if e.Op == pgparse.Cast {
		return t.expr(e.Args[0]), "1"
	}
	at := slices.IndexFunc(e.Args, isInterval)
	if text, times = t.interval(e.Args[at]); len(e.Args) == 1 {
		return text, "(- " + times + ")"
	}
	return text, "(" + times + " * " + t.parenthesize(e.Args[1-at]) + ")"
}
