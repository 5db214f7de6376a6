package dialect

import "aergo/sql/lexer"

// Kind is what is known about the values of an expression before it runs.
type Kind uint8

// The kinds.
const (
	Unknown    Kind = iota // whatever SQLite makes of it
	Null                   // NULL and nothing else
	Bool                   // INTEGER, 0 or 1
	Integer                // INTEGER
	Number                 // TEXT, the digits of a number of any length, with the collation exact
	Any                    // TEXT with the collation exact: numbers as in Number, and whatever else there is
	Text                   // TEXT
	Bytes                  // BLOB
	JSON                   // TEXT that is JSON
	Float                  // REAL
	Date                   // TEXT in the canonical form of its type, which sorts as the dates do
	Time                   // likewise
	Timestamp              // likewise
	TimestampZ             // TEXT with the collation of dates
	Dated                  // TEXT with the collation of dates: several kinds of them, or dates and other texts
)

// isExact reports whether values of a kind need functions of ours to be added or compared.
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
	at      int // byte of the source
	common  []*commonTable
	parts   []*selectCore
	joins   []string // words between the parts
	order   []*term
	limit   []*expr // and the offset
	columns []Column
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
	count    string // what all count(*) of the items are, if that is known without reading rows
	into     []Kind // of the columns that an INSERT fills with it
}

// item is a column of a result, or with a star several.
type item struct {
	star  bool
	at    int    // of a star: byte of the source
	of    *token // in accounts.*
	value *expr
	alias *token
	text  string // as written in the source
}

// source is what a FROM names: a table, a query or a join in brackets.
type source struct {
	join      string // words before it
	name      token
	arguments []*expr
	called    bool  // arguments were given, maybe none
	revision  *expr // AS OF
	alias     *token
	query     *query
	inner     []*source
	on        *expr
	using     []token
	keys      [][]byte // encoded, of the only rows that are wanted; nil for all

	isApart      bool   // its columns are called by its name, and no others are called so
	isMain       bool   // columns that are called by no name are its own, beside one that is apart
	isSeenInside bool   // a query inside its own names one of its columns
	table        *Table // nil if it is a common query or none
	view         *query // if its name is that of one
	columns      []Column
}

// term is an expression to sort by.
type term struct {
	value     *expr
	words     string // ASC, DESC, NULLS FIRST, NULLS LAST
	collation string // that a resolver gives it, for exceptions
	bools     *expr  // what it sorts by, if that has exceptions among bools: SQLite asks no collation about those
}

// window is what follows OVER or WINDOW ... AS.
type window struct {
	name      *token // of its own, or of the one that OVER means
	base      *token
	partition []*expr
	order     []*term
	frame     []token
	plain     bool // OVER name, without brackets

	scaled *window // that is written instead, if the frame is in millionths: see resolveRange
}

// operation is what an expression does.
type operation uint8

const (
	opLiteral operation = iota
	opColumn
	opCall
	opPrefix // - + ~ NOT
	opInfix
	opPostfix // ISNULL, NOTNULL
	opBetween
	opIn // a list of expressions, or a query
	opCase
	opCast
	opCollate
	opExists
	opQuery // in brackets
	opList  // in brackets
	opKey   // the encoded key of a row, which no statement can name
	opKept  // what a column is set to, and the column: its exception stays if it was left out and so makes NULL
)

// expr is a node of an expression.
type expr struct {
	does  operation
	token token  // a literal; else where it begins
	word  string // operator, function, type or collation, in lower case
	names []token
	args  []*expr // nil stands for a part of CASE that is missing
	query *query
	call  *call
	depth int
	keyOf *source

	parameter *parameter // that a literal stands for
	bound     any        // its value for SQLite

	// What a resolver finds out.
	kind   Kind
	source *source // of a column
	as     string  // the name of that column, or of the function that does the operation
	wrap   wrapper
	odd    bool  // its value may be an exception
	guard  guard // inside wrap

	instead func(*writer) // writes it, inside guard, if a table does some of its work
}

// isString reports whether the expression is a string literal, or a parameter that has a string as its value.
func (e *expr) isString() bool {
	return e != nil && e.does == opLiteral && e.token.Kind == lexer.String
}

// nameParts returns the unquoted parts of a column's name.
func (e *expr) nameParts() (parts []string) {
	for _, t := range e.names {
		parts = append(parts, t.Unquoted())
	}
	return parts
}

// wrapper is what is written around an expression.
type wrapper uint8

const (
	wrapNone    wrapper = iota
	wrapExact           // a CAST and a collation, by which SQLite compares, sorts and groups by amount, in queries around it, too
	wrapJSON            // json(), by which digits become a number in JSON
	wrapInteger         // a function that takes integers only
	wrapDates           // the collation of dates
)

// call holds the clauses of a function call, other than its arguments.
type call struct {
	star     bool
	distinct bool
	order    []*term
	filter   *expr
	over     *window
}
