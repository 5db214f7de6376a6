package translate

import (
	"slices"
	"strconv"
	"strings"

	"aergo/contract/value"
	"aergo/net/postgres/pgsql"
	"aergo/repo/sqlquery/lexeme"
)

// expr translates an expression, of which nil has the empty text.
func (t *translator) expr(e *pgsql.Expr) string {
	if e == nil {
		return ""
	}
	return t.count(t.node(e))
}

// tight translates an operand. The two dialects differ in precedence, so an operation gets brackets.
func (t *translator) tight(e *pgsql.Expr) string {
	if e.Op == pgsql.Operator && e.Text == "-" && len(e.Args) == 1 {
		return t.expr(e) // binds tightest in both
	}
	switch e.Op {
	case pgsql.Operator, pgsql.Is, pgsql.Between, pgsql.In, pgsql.Any, pgsql.All:
		return "(" + t.expr(e) + ")"
	}
	return t.expr(e)
}

func (t *translator) node(e *pgsql.Expr) string {
	switch e.Op {
	case pgsql.Null:
		return "NULL"
	case pgsql.Default:
		panic(pgsql.Unsupported("DEFAULT as a value"))
	case pgsql.String:
		return lexeme.Literal(e.Text)
	case pgsql.Param:
		return "$" + strconv.Itoa(e.N)
	case pgsql.Column:
		return strings.Join(withoutSchema(e.Names, 2), ".")
	case pgsql.Star:
		return strings.Join(append(withoutSchema(e.Names, 1), "*"), ".")
	case pgsql.Call:
		return t.call(e)
	case pgsql.Cast:
		return t.cast(e.Args[0], e.Type)
	case pgsql.Collate:
		if slices.Contains([]string{"default", "C", "POSIX"}, e.Text) {
			return t.tight(e.Args[0])
		}
		return t.tight(e.Args[0]) + " COLLATE " + pgsql.Identifier(e.Text)
	case pgsql.Operator:
		return t.operation(e)
	case pgsql.Is:
		if e.Text == "distinct" {
			return t.tight(e.Args[0]) + " IS NOT " + t.tight(e.Args[1])
		}
		return t.tight(e.Args[0]) + " IS " + strings.ToUpper(e.Text)
	case pgsql.Between:
		args := t.alike(e.Args)
		return t.tight(args[0]) + " BETWEEN " + t.tight(args[1]) + " AND " + t.tight(args[2])
	case pgsql.In, pgsql.Any, pgsql.All:
		return t.membership(e)
	case pgsql.Case:
		return t.choice(e.Args)
	case pgsql.Row:
		return "(" + list(e.Args, t.expr) + ")"
	case pgsql.Exists:
		return "EXISTS (" + t.query(e.Query) + ")"
	case pgsql.Subquery:
		return "(" + t.query(e.Query) + ")"
	case pgsql.Array, pgsql.Index, pgsql.Field:
		panic(pgsql.Unsupported("arrays and rows as values in a query about tables"))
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
			out = append(out, lexeme.Quote(name))
		} else {
			out = append(out, pgsql.Identifier(name))
		}
	}
	return out
}

func (t *translator) choice(args []*pgsql.Expr) string {
	var b strings.Builder
	b.WriteString(strings.TrimSpace("CASE " + t.expr(args[0])))
	for i := 1; i+1 < len(args); i += 2 {
		b.WriteString(" WHEN " + t.expr(args[i]) + " THEN " + t.expr(args[i+1]))
	}
	return b.String() + clause("ELSE", t.expr(args[len(args)-1])) + " END"
}

func (t *translator) operation(e *pgsql.Expr) string {
	operator, a := strings.ToUpper(e.Text), e.Args[0]
	if len(e.Args) == 1 {
		return operator + " " + t.tight(a)
	}

	b := e.Args[1]
	switch operator {
	case "AND", "OR":
		side := func(e *pgsql.Expr) string {
			if operator == "AND" && e.Op == pgsql.Operator && e.Text == "or" {
				return t.tight(e)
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
		a, b = t.spelled(a), t.spelled(b)
	case "*", "/", "%", "&", "|", "<<", ">>", "->", "->>":
	default:
		if !isComparison(operator) {
			panic(pgsql.Unsupported("the operator %s", operator))
		}
		a, b = t.beside(a, b), t.beside(b, a)
	}

	if a.Op == pgsql.Operator && a.Text == e.Text && len(a.Args) == 2 && !isComparison(operator) {
		return t.expr(a) + " " + operator + " " + t.tight(b) // brackets would bound the length of a sum
	}
	return t.tight(a) + " " + operator + " " + t.tight(b)
}

// match translates LIKE, which is case-sensitive only in Postgres, and regular expressions.
func (t *translator) match(e *pgsql.Expr) string {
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
	return t.tight(e.Args[0]) + " " + not + "GLOB like_as_glob(" + t.expr(e.Args[1]) + ", " + escape + ", " + flags + ")"
}

// membership translates IN, = ANY and <> ALL.
func (t *translator) membership(e *pgsql.Expr) string {
	left, words := e.Args[0], " IN ("
	if e.Op == pgsql.All && e.Text == "<>" {
		words = " NOT IN ("
	} else if e.Op != pgsql.In && (e.Op != pgsql.Any || e.Text != "=") {
		panic(pgsql.Unsupported("ANY and ALL other than = ANY and <> ALL"))
	}

	candidate := func(e *pgsql.Expr) string { return t.expr(t.beside(e, left)) }
	switch {
	case e.Query != nil:
		return t.tight(left) + words + t.query(e.Query) + ")"
	case e.Op == pgsql.In:
		return t.tight(t.beside(left, e.Args[1:]...)) + words + list(e.Args[1:], candidate) + ")"
	}

	array, stated := e.Args[1], (*pgsql.Type)(nil)
	for array.Op == pgsql.Cast && array.Type.IsArray {
		array, stated = array.Args[0], array.Type
	}
	switch array.Op {
	case pgsql.Null:
		return "NULL"
	case pgsql.Array:
		if array.Query != nil {
			return t.tight(left) + words + t.query(array.Query) + ")"
		}
		return t.tight(left) + words + list(array.Args, candidate) + ")"
	case pgsql.String:
		return t.tight(left) + words + list(t.elementsOf(array.Text), candidate) + ")"
	case pgsql.Param:
		if t.params[array.N-1] = stated; stated == nil {
			t.params[array.N-1] = &pgsql.Type{Name: nameOf(t.typeOf(left)), IsArray: true}
		}
	}
	// The digits of a decimal are kept only as JSON.
	elements := "SELECT iif(type = 'real', json -> fullkey, value) FROM json_each(" + t.expr(array) + ")"
	return t.tight(left) + words + elements + ")"
}

// elementsOf returns the elements of an array that is written as a string.
func (t *translator) elementsOf(array string) (all []*pgsql.Expr) {
	const elementBytes = 256
	t.spend(elementBytes * pgsql.CountElements(array))
	elements, ok := pgsql.ParseArray(array)
	if !ok {
		panic(pgsql.Errorf(pgsql.CodeInvalidText, "%.60q is not an array", array))
	}
	for _, element := range elements {
		if text, ok := element.(string); ok {
			all = append(all, &pgsql.Expr{Op: pgsql.String, Text: text})
		} else {
			all = append(all, &pgsql.Expr{Op: pgsql.Null})
		}
	}
	return all
}

// dateArithmetic translates + and - on dates and intervals, and returns nothing for other operands.
func (t *translator) dateArithmetic(operator string, a, b *pgsql.Expr) string {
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

	if isDate := t.typeOf(b) == value.TypeDate || b.Op == pgsql.String; isDate && operator == "-" {
		return "CAST((date_part('epoch', " + t.expr(a) + ") - date_part('epoch', " + t.expr(b) + ")) / 86400 AS INTEGER)"
	}
	return "as_date(date_add(" + t.expr(a) + ", '1 day', " + operator + " " + t.tight(b) + "))"
}

// isInterval says whether an expression is an interval, or a multiple of one.
func isInterval(e *pgsql.Expr) bool {
	if e.Op == pgsql.Operator && (e.Text == "*" || e.Text == "-" && len(e.Args) == 1) {
		return slices.ContainsFunc(e.Args, isInterval)
	}
	return e.Op == pgsql.Cast && e.Type.Name == "interval"
}

// interval returns the text of an interval, and how many times it is taken.
func (t *translator) interval(e *pgsql.Expr) (text, times string) {
	if e.Op == pgsql.Cast {
		return t.expr(e.Args[0]), "1"
	}
	at := slices.IndexFunc(e.Args, isInterval)
	if text, times = t.interval(e.Args[at]); len(e.Args) == 1 {
		return text, "(- " + times + ")"
	}
	return text, "(" + times + " * " + t.tight(e.Args[1-at]) + ")"
}
