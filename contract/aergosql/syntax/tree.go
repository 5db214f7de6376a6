package syntax

import "aergo/contract/lang"

// Expr is an expression.
type Expr interface {
	// Parts calls fn for the expressions inside, but not for those of queries.
	Parts(fn func(Expr))
}

// The expressions.
type (
	// Literal is a value as it is written.
	Literal struct{ Value lang.Value }

	// Variable is a parameter, or what LET, FOR or CATCH has named.
	Variable struct {
		Slot int
		Name string
		At   int
	}

	// Column is a field of a row of a query. Table, which may be empty, is what the query calls its table.
	Column struct {
		Table, Name string
		At, End     int
	}

	// Unary is an operator before one operand.
	Unary struct {
		Op string // - or NOT
		X  Expr
	}

	// Binary has the operators of SQL, IS [NOT] among them, where = and <> take NULL for a value.
	Binary struct {
		Op   string
		X, Y Expr
	}

	// IsNull is X IS [NOT] NULL.
	IsNull struct {
		X   Expr
		Not bool
	}

	// Between is X [NOT] BETWEEN Low AND High.
	Between struct {
		X, Low, High Expr
		Not          bool
	}

	// In is X [NOT] IN (List), IN (Query), or IN Among, which comes to a list.
	In struct {
		X     Expr
		List  []Expr
		Query *Query
		Among Expr
		Not   bool
	}

	// Like is X [NOT] LIKE Pattern.
	Like struct {
		X, Pattern Expr
		Not        bool
	}

	// Case is CASE. Without an operand each condition is one.
	Case struct {
		Operand    Expr
		When, Then []Expr
		Otherwise  Expr
	}

	// Cast is CAST(X AS To).
	Cast struct {
		X    Expr
		To   string
		Size *Size
	}

	// Builtin is a function of the language, by its name in small letters.
	Builtin struct {
		Name string
		Args []Expr
		At   int
	}

	// Aggregate is a function of all rows of a group.
	Aggregate struct {
		Name     string
		Arg      Expr // nil for count(*)
		Distinct bool
		Number   int // in its query
	}

	// Scalar is a query for one value.
	Scalar struct {
		Query *Query
		At    int
	}

	// Exists asks whether a query has any row.
	Exists struct{ Query *Query }

	// List is [Elements], or [Query].
	List struct {
		Elements []Expr
		Query    *Query
	}

	// Element is List[Index].
	Element struct{ List, Index Expr }

	// OwnFunction is a function of a formula's vocabulary.
	OwnFunction struct {
		Name string
		Args []Expr
	}
)

// Query is a SELECT.
type Query struct {
	Distinct      bool
	Items         []Item
	From          []Source
	Where         []Expr // joined by AND
	Group         []Item
	Having        Expr
	Order         []Ordering
	Limit, Offset Expr
	Aggregates    []*Aggregate
	Union         *Query // that follows, without an order of its own
	All           bool   // by UNION ALL
	At            int
}

// Item is a column of a query's answer, or all columns of a table, or of all tables.
type Item struct {
	X    Expr // nil for *
	Text string
	Name string
	Star string // whose columns; empty for all
}

// Source is a table that a query reads, joined to those before it.
type Source struct {
	Table, Alias string
	On           []Expr // joined by AND
	Left         bool   // LEFT JOIN: also without a row that fits
	At           int
}

// Ordering is what rows are sorted by: an expression, or an item of the answer.
type Ordering struct {
	X          Expr
	Item       int // -1 for none
	Descending bool
}
