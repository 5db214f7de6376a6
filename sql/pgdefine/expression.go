package pgdefine

import (
	"slices"
	"strings"
	"time"
	"unicode"

	"aergo/contract/aergosql"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
)

// isConstant reports whether an expression is a literal, perhaps with signs and casts.
func isConstant(x *pgparse.Expr) bool {
	switch x.Op {
	case pgparse.Null, pgparse.Bool, pgparse.Number, pgparse.String:
		return true
	case pgparse.Cast, pgparse.Operator:
		return len(x.Args) == 1 && isConstant(x.Args[0])
	}
	return false
}

func parseExpression(text string) *pgparse.Expression {
	return &pgparse.Expression{Expr: must(pgparse.ParseExpr(text)), Source: text}
}

// showDefault returns a default as Postgres shows it, in the forms that frameworks compare with their models:
// a string has a cast, a call without arguments is in lower case, and CURRENT_DATE and the like are in upper
// case.
func (r *runner) showDefault(c *pgschema.Column, x *pgparse.Expression) string {
	switch {
	case x.Op == pgparse.String && c.Storage.IsNumber():
		return showNumber(must(pgtype.Parse(nil, c.Type, x.Text)), c.Type)
	case x.Op == pgparse.String, x.Op == pgparse.Cast && x.Args[0].Op == pgparse.String && c.Type.Element() != 0:
		return lexer.Literal(pgtype.Show(nil, c.Type, r.evaluate(x.Expr, c.ForQuery()))) + "::" + c.TypeName()
	case x.Op == pgparse.Number, x.Op == pgparse.Operator && x.Text == "-" && len(x.Args) == 1 && x.Args[0].Op == pgparse.Number:
		if v, t, err := pgtype.ParseNumber(x.Source); err == nil {
			return showNumber(v, t)
		}
		return x.Source
	case x.Op != pgparse.Call || len(x.Args) > 0:
		return x.Source
	case strings.HasSuffix(x.Source, "()"):
		return pgparse.Identifier(x.Text) + "()"
	}
	return strings.ToUpper(x.Source)
}

// showNumber formats a number without a cast if it would be parsed back with the type t, and otherwise with a
// cast.
func showNumber(v pgtype.Value, t pgtype.Type) string {
	text := pgtype.Show(nil, t, v)
	if text[0] != '-' && (t == pgtype.Int4 || t == pgtype.Numeric && strings.Contains(text, ".")) {
		return text
	}
	return lexer.Literal(text) + "::" + t.String()
}

func checkImmutable(x *pgparse.Expr, what string) {
	if !pgschema.IsImmutable(x) {
		fail(codeBadDefinition, "%s is not immutable", what)
	}
}

// compile fails unless x is a valid expression over the table's columns whose value can be assigned to the
// column as.
func (e *tableEdit) compile(x *pgparse.Expr, as pgquery.Column) {
	if pgschema.Contains(x, func(n *pgparse.Expr) bool { return n.Query != nil }) {
		fail(pgparse.CodeUnsupported, "cannot use a subquery in the definition of a table")
	}
	e.withRows(func(db *pgtable.Database) { must(db.CompileExpr(x, e.t.QueryColumns(), as)) })
}

func (r *runner) evaluate(x *pgparse.Expr, as pgquery.Column) (v pgtype.Value) {
	r.withRows(func(db *pgtable.Database) { v = must(must(db.CompileExpr(x, nil, as))(nil)) })
	return v
}

// ruleName returns a column's name for use in a rule's condition, quoted if necessary.
func ruleName(name string) string {
	if c, err := aergosql.CompileCheck(name + " = 0"); err == nil && slices.Equal(c.Columns(), []string{name}) {
		return name
	}
	return lexer.Quote(name)
}

// The classes of values for which aergo's table rules compare values in the same way as Postgres.
const (
	numberClass = "number"
	textClass   = "text"
	truthClass  = "truth"
	dateClass   = "date"
)

func classOf(t pgtype.Type) string {
	switch t {
	case pgtype.Int2, pgtype.Int4, pgtype.Int8, pgtype.Numeric:
		return numberClass
	case pgtype.Text, pgtype.Varchar:
		return textClass
	case pgtype.Bool:
		return truthClass
	case pgtype.Date:
		return dateClass
	}
	return ""
}

// translate translates an expression to the language of rules, and returns the class of its value. The class
// is empty if the translation could give different results than Postgres.
func (e *tableEdit) translate(x *pgparse.Expr) (text, class string) {
	switch x.Op {
	case pgparse.Bool:
		return x.Text, truthClass
	case pgparse.Number:
		if !strings.ContainsAny(x.Text, "eE") {
			return x.Text, numberClass
		}
	case pgparse.String:
		return lexer.Literal(x.Text), textClass
	case pgparse.Column:
		if at := findColumn(e.t, x.Names[0]); at >= 0 && len(x.Names) == 1 {
			return ruleName(e.t.Columns[at].Name), classOf(e.t.Columns[at].Type)
		}
	case pgparse.Cast: // pg_dump writes implicit casts explicitly
		wide := map[string]string{"numeric": numberClass, "text": textClass, "varchar": textClass}[x.Type.Name]
		text, class = e.translate(x.Args[0])
		if class == wide && x.Type.Modifiers == nil && !x.Type.IsArray {
			return text, class
		}
	case pgparse.Any:
		if list := arrayElements(x); x.Text == "=" && list != nil { // pg_dump writes IN as = ANY (ARRAY[...])
			return e.translateOperation(&pgparse.Expr{Op: pgparse.In, Args: append(x.Args[:1:1], list...)})
		}
	case pgparse.Is, pgparse.Between, pgparse.In, pgparse.Operator, pgparse.Call:
		return e.translateOperation(x)
	}
	return "", ""
}

// arrayElements returns the elements of the ARRAY[...] that follows ANY, or nil.
func arrayElements(x *pgparse.Expr) []*pgparse.Expr {
	if len(x.Args) != 2 {
		return nil
	}
	list := x.Args[1]
	if list.Op == pgparse.Cast && list.Type.Name == "text" && list.Args[0].Op == pgparse.Array {
		list = list.Args[0]
	}
	if list.Op != pgparse.Array {
		return nil
	}
	return list.Args
}

// literalOf returns the text of x, and reports whether x is a string literal, possibly cast to typeName.
func literalOf(x *pgparse.Expr, typeName string) (string, bool) {
	if x.Op == pgparse.Cast && x.Type.Name == typeName && !x.Type.IsArray {
		x = x.Args[0]
	}
	return x.Text, x.Op == pgparse.String
}

// translateOperand is like translate, for an operand that follows an operand of previousClass. After a date,
// a date literal becomes a text, since rules compare dates as texts.
func (e *tableEdit) translateOperand(x *pgparse.Expr, previousClass string) (text, class string) {
	if day, ok := literalOf(x, "date"); ok && previousClass == dateClass {
		if _, err := time.Parse(time.DateOnly, day); err == nil {
			return lexer.Literal(day), dateClass
		}
	}
	return e.translate(x)
}

// translateCall is like translate, for a call of the named function. args are the translated arguments, and
// the parameter of is the class of values, such as number or text, that they all have.
func translateCall(name string, args []string, of string) (text, class string) {
	list := "(" + strings.Join(args, ", ") + ")"
	switch isUnary := len(args) == 1; {
	case isUnary && of == textClass && (name == "length" || name == "char_length"):
		return "length" + list, numberClass
	case isUnary && of == textClass && (name == "btrim" || name == "ltrim" || name == "rtrim"):
		return strings.TrimPrefix(name, "b") + list, of
	case isUnary && of == numberClass && name == "abs", len(args) > 1 && name == "coalesce":
		return name + list, of
	}
	return "", ""
}

// isCaseless reports whether a LIKE pattern means the same in rules, where LIKE ignores case and has no
// escapes.
func isCaseless(pattern *pgparse.Expr) bool {
	text, ok := literalOf(pattern, "text")
	return ok && !strings.ContainsFunc(text, func(r rune) bool { return r == '\\' || unicode.IsLetter(r) || r > unicode.MaxASCII })
}

func (e *tableEdit) translateOperation(x *pgparse.Expr) (text, class string) {
	var args []string
	for i, arg := range x.Args {
		text, own := e.translateOperand(arg, class)
		if own == "" || i > 0 && own != class {
			return "", ""
		}
		if len(arg.Args) > 0 && arg.Op != pgparse.Cast && arg.Op != pgparse.Call {
			text = "(" + text + ")"
		}
		args, class = append(args, text), own
	}

	operator := strings.ToUpper(x.Text)
	isOneOf := func(operators ...string) bool {
		return x.Op == pgparse.Operator && slices.Contains(operators, operator)
	}
	switch {
	case x.Op == pgparse.Call && len(x.Names) == 0:
		return translateCall(x.Text, args, class)
	case x.Op == pgparse.Is && (x.Text == "null" || x.Text == "not null"):
		return args[0] + " IS " + operator, truthClass
	case x.Op == pgparse.Between && x.Text == "":
		return args[0] + " BETWEEN " + args[1] + " AND " + args[2], truthClass
	case x.Op == pgparse.In && x.Text == "":
		return args[0] + " IN (" + strings.Join(args[1:], ", ") + ")", truthClass
	case len(args) == 1 && (isOneOf("NOT") && class == truthClass || isOneOf("-") && class == numberClass):
		return operator + " " + args[0], class
	case len(args) < 2:
	case isOneOf("AND", "OR") && class == truthClass, isOneOf("+", "-", "*") && class == numberClass:
		return strings.Join(args, " "+operator+" "), class
	case isOneOf("~~", "!~~") && class == textClass && isCaseless(x.Args[1]):
		return args[0] + map[string]string{"~~": " LIKE ", "!~~": " NOT LIKE "}[operator] + args[1], truthClass
	case isOneOf("=", "<>"), isOneOf("<", "<=", ">", ">=") && class != truthClass:
		return args[0] + " " + operator + " " + args[1], truthClass
	}
	return "", ""
}
