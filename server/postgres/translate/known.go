package translate

import (
	"cmp"
	"slices"
	"strings"

	"aergo/sql/pgparse"
	"aergo/table/value"
)

// columnInfo describes a column as far as that is possible without resolving the whole query.
type columnInfo struct {
	typ   value.Type // any if it is not known
	isKey bool       // it is never NULL
}

// column looks for a column in the tables of the SELECT that it stands in. It knows nothing where a query or
// a function among them could have that column, too.
func (t *translator) column(e *pgparse.Expr) (found columnInfo) {
	if e.Op != pgparse.Column {
		return columnInfo{}
	}
	name, of := e.Names[len(e.Names)-1], ""
	if len(e.Names) > 1 {
		of = e.Names[len(e.Names)-2]
	}

	isOuter := false
	for sources := slices.Clone(t.from); len(sources) > 0; sources = sources[1:] {
		t.spend(1 << 6)
		switch s := sources[0]; {
		case s.Join != "":
			sources, isOuter = append(sources, s.Left, s.Right), isOuter || s.Join != "inner"
		case of != "" && of != cmp.Or(s.Alias, s.Name):
		case s.Query != nil || s.Call != nil || s.Revision != nil || s.Columns != nil || s.IsCommon:
			return columnInfo{}
		default:
			schema := t.Schema(s.Name)
			if column, ok := schema.Column(name); ok {
				found = columnInfo{column.Type, slices.Contains(schema.Key, name)}
			}
		}
	}
	found.isKey = found.isKey && !isOuter
	return found
}

// typesOfCasts are the types that values get by casts. Texts, of which Postgres has many, are not among them.
var typesOfCasts = [...]struct {
	name string
	typ  value.Type
}{
	{"bool", value.TypeBool}, {"bytea", value.TypeBytes},
	{"int8", value.TypeInteger}, {"int4", value.TypeInteger}, {"int2", value.TypeInteger},
	{"numeric", value.TypeDecimal}, {"float8", value.TypeDecimal}, {"float4", value.TypeDecimal},
	{"date", value.TypeDate}, {"time", value.TypeTime}, {"timestamp", value.TypeTimestamp}, {"timestamptz", value.TypeTimestampZ},
}

func typeByName(name string) value.Type {
	for _, c := range typesOfCasts {
		if c.name == name {
			return c.typ
		}
	}
	return value.TypeAny
}

// nameOf returns what a cast calls a type.
func nameOf(typ value.Type) string {
	for _, c := range typesOfCasts {
		if c.typ == typ {
			return c.name
		}
	}
	return "text"
}

func wrapInCast(e *pgparse.Expr, to value.Type) *pgparse.Expr {
	return &pgparse.Expr{Op: pgparse.Cast, Args: []*pgparse.Expr{e}, Type: &pgparse.Type{Name: nameOf(to)}}
}

// typeOf returns the type of an expression where that is plain to see, and any elsewhere.
func (t *translator) typeOf(e *pgparse.Expr) value.Type {
	t.spend(1 << 4)
	switch e.Op {
	case pgparse.Column:
		return t.column(e).typ
	case pgparse.Number:
		return value.TypeDecimal
	case pgparse.Cast:
		return typeByName(e.Type.Name)
	case pgparse.Bool, pgparse.Is, pgparse.Between, pgparse.In, pgparse.Any, pgparse.All, pgparse.Exists:
		return value.TypeBool
	case pgparse.Operator:
		if isComparison(e.Text) || strings.Contains(e.Text, "~") && len(e.Args) > 1 || slices.Contains([]string{"and", "or", "not"}, e.Text) {
			return value.TypeBool
		}
		if strings.Contains("*/%^", e.Text) ||
			strings.Contains("+-", e.Text) && t.isNumber(e.Args[len(e.Args)-1]) && (len(e.Args) == 1 || t.isNumber(e.Args[0])) {
			return value.TypeDecimal
		}
		if strings.Contains("+-", e.Text) && len(e.Args) == 2 && isInterval(e.Args[1]) {
			if typ := t.typeOf(e.Args[0]); typ != value.TypeDate {
				return typ
			}
			return value.TypeTimestamp
		}
	case pgparse.Call:
		switch {
		case slices.Contains([]string{"count", "sum", "avg", "abs", "round", "floor", "ceil", "length", "extract", "date_part"}, e.Text):
			return value.TypeDecimal
		case e.Text == "now", e.Text == "current_timestamp", e.Text == "to_timestamp":
			return value.TypeTimestampZ
		case e.Text == "localtimestamp":
			return value.TypeTimestamp
		case e.Text == "current_date", e.Text == "date" && len(e.Args) == 1:
			return value.TypeDate
		case (e.Text == "min" || e.Text == "max") && len(e.Args) == 1:
			return t.typeOf(e.Args[0])
		}
	}
	return value.TypeAny
}

func (t *translator) isNumber(e *pgparse.Expr) bool {
	typ := t.typeOf(e)
	return typ == value.TypeInteger || typ == value.TypeDecimal
}

// coerceLiteral returns an expression as it is compared with others. A string has no type in Postgres: beside
// a bool 't' is true, and beside a number '2' is 2.
func (t *translator) coerceLiteral(e *pgparse.Expr, others ...*pgparse.Expr) *pgparse.Expr {
	if e.Op != pgparse.String {
		return e
	}
	for _, other := range others {
		if typ := t.typeOf(other); typ == value.TypeBool || typ == value.TypeBytes {
			return wrapInCast(e, typ)
		} else if value.IsDecimal([]byte(e.Text)) && t.isNumber(other) {
			return &pgparse.Expr{Op: pgparse.Number, Text: e.Text}
		}
	}
	return e
}

// coerceOperands returns expressions as they are compared with each other.
func (t *translator) coerceOperands(all []*pgparse.Expr) []*pgparse.Expr {
	out := make([]*pgparse.Expr, len(all))
	for i, e := range all {
		out[i] = t.coerceLiteral(e, all...)
	}
	return out
}

func isComparison(operator string) bool {
	return slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, operator)
}
