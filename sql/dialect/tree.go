package dialect

import (
	"aergo/internal/lists"
	"aergo/sql/lexer"
)

// Kind is the statically inferred type of an expression.
type Kind uint8

// The kinds of SQL value. The comment on each kind says how SQLite represents it.
const (
	Unknown    Kind = iota // any of SQLite's types
	Null                   // NULL and nothing else
	Bool                   // INTEGER, 0 or 1
	Integer                // INTEGER
	Number                 // TEXT, the digits of a number of any length, with the collation exact
	Any                    // TEXT with the collation exact: numbers as in Number, and any other values
	Text                   // TEXT
	Bytes                  // BLOB
	JSON                   // TEXT that is JSON
	Float                  // REAL
	Date                   // TEXT in the canonical form of its type, which sorts chronologically
	Time                   // as Date
	Timestamp              // as Date
	TimestampZ             // TEXT with the collation of dates
	Dated                  // TEXT with the collation of dates: several kinds of dates, or dates and other texts
)

// isExact reports whether values of a kind need aergo's exact functions and collation to be added or
// compared.
func (k Kind) isExact() bool { return k == Number || k == Any }

// isNative reports whether values of a kind are SQLite's integers.
func (k Kind) isNative() bool { return k == Integer || k == Bool }

// Column is a column of a table or of a result.
type Column struct {
	Name string
	Kind Kind
	Odd  bool // some of its values may be exceptions
}

// query is a SELECT: one or more parts joined by UNION and the like.
type query struct {
	at      int // offset in the source
	common  []*commonTable
	parts   []*selectCore
	joins   []string // the compound operators between the parts
	order   []*term
	limit   []*expr // the limit, and the offset if there is one
	columns []Column
	outputs []*expr // the columns as operands, if the query is compared with values
}

// commonTable is a query that WITH names.
type commonTable struct {
	name    token
	columns []token
	hint    string // MATERIALIZED, or NOT MATERIALIZED
	query   *query
	result  []Column
}

// selectCore is a SELECT without ORDER BY and LIMIT, or VALUES.
type selectCore struct {
	values   [][]*expr
	distinct string // DISTINCT, or ALL
	items    []*item
	from     []*source
	where    *expr
	group    []*expr
	having   *expr
	windows  []*window
}

// item is a result column of a SELECT, or a star.
type item struct {
	star  bool
	at    int    // offset of the star in the source
	of    *token // the table of a qualified star, as in accounts.*
	value *expr
	alias *token
	text  string // as written in the source
}

// source is an element of a FROM clause: a table, a query or a join in brackets.
type source struct {
	join      string // the join operator before it
	name      token
	arguments []*expr
	called    bool  // it has an argument list, possibly empty
	revision  *expr // AS OF
	alias     *token
	query     *query
	inner     []*source
	on        *expr
	using     []token

	table   *Table // nil unless it is a table or a table function
	view    *query // the view's query, if it is a view
	columns []Column
}

// term is an expression to sort by.
type term struct {
	value     *expr
	words     string // ASC, DESC, NULLS FIRST, NULLS LAST
	collation string // set by the resolver, to sort exceptions last
	bools     *expr  // the sort key if it is a boolean with exceptions, for which SQLite uses no collation
}

// window is a window definition, after OVER or WINDOW ... AS.
type window struct {
	name      *token // the window's own name, or the name that OVER refers to
	base      *token
	partition []*expr
	order     []*term
	frame     []token
	plain     bool // OVER name, without brackets

	scaled *window // the window to write instead, if the frame is in millionths; see resolveRange
}

// operation is the type of an expression node.
type operation uint8

const (
	opLiteral operation = iota
	opColumn
	opCall
	opPrefix // - + ~ NOT
	opInfix
	opPostfix // ISNULL, NOTNULL
	opBetween
	opIn // IN with a list of expressions, or with a query
	opCase
	opCast
	opCollate
	opExists
	opQuery // a subquery in brackets
	opList  // expressions in brackets
)

// expr is a node of an expression.
type expr struct {
	op    operation
	token token  // the literal, or the token for error positions
	word  string // operator, function, type or collation, in lower case
	names []token
	args  []*expr // an omitted part of CASE is nil
	query *query
	call  *call
	depth int

	// The remaining fields are set after parsing, when names are resolved and types are inferred.
	kind   Kind
	source *source // the source of a column
	as     string  // the column's name, or the function that implements the operation
	wrap   *wrapper
	odd    bool  // its value may be an exception
	guard  guard // written inside wrap

	conversion Conversion // written around wrap
	routine    int        // the Number of the contract's function that it calls
}

// isString reports whether the expression is a string literal.
func (e *expr) isString() bool {
	return e != nil && e.op == opLiteral && e.token.Kind == lexer.String
}

// nameParts returns the unquoted parts of a column's name.
func (e *expr) nameParts() []string { return lists.Map(e.names, token.Unquoted) }

// wrapper is the SQL that is written around an expression.
type wrapper struct{ before, after string }

var (
	// wrapExact makes SQLite compare, sort and group numerically, also in outer queries.
	wrapExact   = wrapper{"( CAST (", "AS TEXT ) COLLATE exact )"}
	wrapJSON    = wrapper{"json (", ")"}      // turns digits into a JSON number
	wrapInteger = wrapper{"int_whole (", ")"} // accepts only integers
	wrapDates   = wrapper{"( (", ") COLLATE " + DateCollation + " )"}
)

// call holds the clauses of a function call, other than its arguments.
type call struct {
	star     bool
	distinct bool
	order    []*term
	filter   *expr
	over     *window
}
