package translate

import (
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/table/value"
)

// now is the present in UTC.
const now = "strftime('%Y-%m-%dT%H:%M:%fZ')"

// aergoFunctionName returns what aergo calls a function of Postgres.
func aergoFunctionName(name string, arguments int) string {
	switch name {
	case "btrim":
		return "trim"
	case "char_length", "character_length":
		return "length"
	case "position", "strpos":
		return "instr"
	case "chr":
		return "char"
	case "ascii":
		return "unicode"
	case "extract":
		return "date_part"
	case "bool_and", "every":
		return "min"
	case "bool_or":
		return "max"
	case "json_agg", "jsonb_agg":
		return "json_group_array"
	case "json_build_object", "jsonb_build_object":
		return "json_object"
	case "json_build_array", "jsonb_build_array":
		return "json_array"
	case "date":
		if arguments == 1 {
			return "as_date"
		}
	}
	return name
}

// refuseForeign refuses the functions that need Postgres' arrays or catalog, and format, which means
// something else here.
func (t *translator) refuseForeign(name string) {
	has := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	if slices.ContainsFunc([]string{"pg_", "_pg_", "array_", "generate_", "quote_", "unnest"}, has) ||
		slices.Contains([]string{"format", "cardinality", "string_to_array", "parse_ident", "regexp_replace"}, name) || t.IsForeign(name) {
		panic(pgparse.Unsupported("the function %s in a query about tables", name))
	}
}

func (t *translator) call(e *pgparse.Expr) string {
	if text := t.rewriteCall(e); text != "" {
		return text
	}

	name, contracts := e.Text, e.Names
	if at := strings.LastIndexByte(name, '.'); at >= 0 { // as the catalog lists the function of a contract
		name, contracts = name[at+1:], []string{name[:at]}
	}
	if len(contracts) == 0 {
		t.refuseForeign(name)
		if name = aergoFunctionName(name, len(e.Args)); pgparse.Identifier(name) != name {
			panic(pgparse.Unsupported("the function %s with these arguments", name))
		}
	}
	name = pgparse.Identifier(name)
	for _, contract := range slices.Backward(contracts) {
		name = pgparse.Identifier(contract) + "." + name
	}

	arguments := list(e.Args, t.expr) + t.ordering(e.Call.Order)
	if e.Call.Star {
		arguments = "*"
	} else if e.Call.Distinct {
		arguments = "DISTINCT " + arguments
	}
	text := name + "(" + arguments + ")"

	if e.Call.Filter != nil {
		text += " FILTER (WHERE " + t.expr(e.Call.Filter) + ")"
	}
	switch w := e.Call.Over; {
	case w == nil:
		return text
	case w.Base != "" && w.Partition == nil && w.Order == nil && w.Frame == "":
		return text + " OVER " + lexer.Quote(w.Base) // which may have a frame
	default:
		return text + " OVER " + t.window(w)
	}
}

// rewriteCall translates the calls that become other expressions, and returns nothing for the others.
func (t *translator) rewriteCall(e *pgparse.Expr) string {
	if len(e.Names) > 0 {
		return ""
	}
	if len(e.Args) == 0 {
		return t.niladic(e.Text)
	}

	switch name, n := e.Text, len(e.Args); {
	case name == "greatest" || name == "least":
		return t.extreme(name, t.coerceOperands(e.Args))
	case name == "coalesce" || name == "nullif":
		return name + "(" + list(t.coerceOperands(e.Args), t.expr) + ")"
	case name == "concat" || name == "concat_ws":
		return name + "(" + list(e.Args, t.concatArgument) + ")"
	case name == "starts_with" && n == 2:
		return "(instr(" + list(e.Args, t.expr) + ") = 1)"
	case name == "left" && n == 2 && e.Args[1].Op == pgparse.Number:
		return "substr(" + t.expr(e.Args[0]) + ", 1, " + e.Args[1].Text + ")"
	case name == "right" && n == 2 && e.Args[1].Op == pgparse.Number:
		return "substr(" + t.expr(e.Args[0]) + ", -" + e.Args[1].Text + ", " + e.Args[1].Text + ")"
	case (name == "substring" || name == "substr") && (n == 2 || n == 3) && e.Args[1].Op != pgparse.Number:
		return t.substring(e.Args)
	}
	return ""
}

// substring translates one whose beginning may lie before the text. aergo would count from the end then.
func (t *translator) substring(args []*pgparse.Expr) string {
	if args[1].Op == pgparse.String || t.typeOf(args[1]) == value.TypeText {
		panic(pgparse.Unsupported("substring with a regular expression in a query about tables"))
	}
	from, length := t.expr(args[1]), ""
	if len(args) == 3 {
		length = ", max(" + t.parenthesize(args[2]) + " + min(" + from + ", 1) - 1, 0)"
	}
	return "substr(" + t.expr(args[0]) + ", max(" + from + ", 1)" + length + ")"
}

// postgresText returns an expression as a text, if Postgres spells its values otherwise than aergo does.
func (t *translator) postgresText(e *pgparse.Expr) *pgparse.Expr {
	if typ := t.typeOf(e); typ != value.TypeBool && typ != value.TypeTimestamp && typ != value.TypeTimestampZ {
		return e
	}
	return wrapInCast(e, value.TypeText)
}

// concatArgument translates an argument of concat, for which true is t.
func (t *translator) concatArgument(e *pgparse.Expr) string {
	if t.typeOf(e) == value.TypeBool {
		return "substr(" + t.toText(e) + ", 1, 1)"
	}
	return t.expr(t.postgresText(e))
}

func (t *translator) niladic(name string) string {
	switch name {
	case "now", "current_timestamp", "transaction_timestamp", "statement_timestamp", "clock_timestamp":
		return "as_timestamptz(" + now + ")"
	case "localtimestamp":
		return "as_timestamp(" + now + ")"
	case "current_date":
		return "as_date(" + now + ")"
	case "current_time", "localtime":
		return "as_time(" + now + ")"
	case "random":
		return "((random() & 1099511627775) * 0.0000000000009094947)" // 40 bits, by a little less than 2^-40
	case "current_user", "session_user", "current_role", "user":
		if t.User != "" {
			return lexer.Literal(t.User)
		}
	}
	return ""
}

// extreme translates greatest and least, which skip NULL as min and max of several values do not.
func (t *translator) extreme(name string, args []*pgparse.Expr) string {
	all := list(args, t.expr)
	if len(args) == 1 {
		return "(" + all + ")"
	}
	each := list(args, func(e *pgparse.Expr) string { return t.count("coalesce(" + t.expr(e) + ", " + all + ")") })
	if name == "least" {
		return "min(" + each + ")"
	}
	return "max(" + each + ")"
}

func (t *translator) cast(e *pgparse.Expr, to *pgparse.Type) string {
	if to.IsArray {
		panic(pgparse.Unsupported("arrays as values in a query about tables"))
	}
	if e.Op == pgparse.Param && t.params[e.N-1] == nil {
		t.params[e.N-1] = to
	}

	switch typ := typeByName(to.Name); {
	case typ == value.TypeBool:
		return t.toBool(e)
	case typ == value.TypeInteger && (e.Op == pgparse.Param || t.typeOf(e) == typ):
		return "CAST(" + t.expr(e) + " AS INTEGER)"
	case typ == value.TypeInteger:
		return "CAST(round(" + t.expr(e) + ") AS INTEGER)" // aergo would cut
	case typ == value.TypeDecimal && to.Name == "numeric" && to.Modifiers != nil:
		return "CAST(" + t.expr(e) + " AS DECIMAL(" + list(to.Modifiers, strconv.Itoa) + "))"
	case typ == value.TypeDecimal:
		return "CAST(" + t.expr(e) + " AS DECIMAL)"
	case typ.IsDate():
		return "as_" + to.Name + "(" + t.expr(dateLiteral(e, typ)) + ")"
	}

	switch to.Name {
	case "text", "varchar", "bpchar", "name", "uuid":
		if len(to.Modifiers) > 0 {
			return "substr(" + t.toText(e) + ", 1, " + strconv.Itoa(to.Modifiers[0]) + ")"
		}
		return t.toText(e)
	case "json", "jsonb":
		return "json(" + t.expr(e) + ")"
	case "bytea", "blob":
		if digits, isHex := strings.CutPrefix(e.Text, `\x`); isHex && e.Op == pgparse.String {
			if _, err := hex.DecodeString(digits); err != nil {
				panic(pgparse.Errorf(pgparse.CodeInvalidText, "%.60q is not a value of type bytea", e.Text))
			}
			return "x'" + digits + "'"
		}
		return "CAST(" + t.expr(e) + " AS BLOB)"
	case "interval":
		panic(pgparse.Unsupported("an interval that is not added to a date or subtracted from one"))
	}
	panic(pgparse.Unsupported("the type %s in a query about tables", to.Name))
}

func (t *translator) toText(e *pgparse.Expr) string {
	switch t.typeOf(e) {
	case value.TypeBool:
		return "CASE " + t.parenthesize(e) + " WHEN TRUE THEN 'true' WHEN FALSE THEN 'false' END"
	case value.TypeTimestamp:
		return "replace(" + t.expr(e) + ", 'T', ' ')"
	case value.TypeTimestampZ:
		return "(replace(as_timestamp(" + t.expr(e) + "), 'T', ' ') || '+00')"
	}
	return "CAST(" + t.expr(e) + " AS TEXT)"
}

func (t *translator) toBool(e *pgparse.Expr) string {
	switch typ := t.typeOf(e); {
	case e.Op == pgparse.String:
		truth, ok := pgparse.ParseBool(e.Text)
		if !ok {
			panic(pgparse.Errorf(pgparse.CodeInvalidText, "%.60q is not a value of type boolean", e.Text))
		}
		return strconv.FormatBool(truth)
	case typ == value.TypeBool, e.Op == pgparse.Param:
		return t.parenthesize(e)
	}
	return "(CAST(" + t.expr(e) + " AS INTEGER) <> 0)" // which fails for a text
}
