package syntax

import "aergo/contract/lang"

// Expr is an expression.
type Expr interface {
	// Parts calls fn for each direct subexpression. It does not descend into subqueries.
	Parts(fn func(Expr))
}

// The expressions.
type (
	// Literal is a constant value.
	Literal struct{ Value lang.Value }

	// Variable is a parameter, or a variable that LET, FOR or CATCH has declared.
	Variable struct {
		Slot int
		Name string
		At   int
	}

	// Column refers to a column of a row. Table is the qualifying table name or alias, and may be empty.
	Column struct {
		Table, Name string
		At, End     int
	}

	// Unary is an operator before one operand.
	Unary struct {
		Op string // - or NOT
		X  Expr
	}

	// Binary is a binary operator of SQL. The operators include IS and IS NOT, which are like = and <> but
	// treat NULL as an ordinary value.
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

	// In is X [NOT] IN (List), IN (Query), or IN Among, where Among evaluates to a list.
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

	// Case is a CASE expression. If Operand is nil, each When is a condition; otherwise each is compared with
	// Operand.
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

	// Builtin is a call of a built-in function. Name is in lower case.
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
		Number   int // index in the query's Aggregates
	}

	// Scalar is a subquery that yields one value.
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

	// Element is an expression that indexes a list, as in list[index].
	Element struct{ List, Index Expr }

	// OwnFunction is a call of a function that a formula's [Vocabulary] adds to the language.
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
	Union         *Query // the next SELECT of a UNION, which has no ORDER BY of its own
	All           bool   // the next SELECT is joined by UNION ALL
	At            int
}

// Item is an entry of a select list: an expression, table.* or *.
type Item struct {
	X    Expr // nil for *
	Text string
	Name string
	Star string // the table of table.*; empty for a plain *
}

// Source is a table in a FROM clause, joined to the preceding tables.
type Source struct {
	Table, Alias string
	On           []Expr // joined by AND
	Left         bool   // the join is a LEFT JOIN
	At           int
}

// Ordering is a term of ORDER BY: an expression, or a reference to a select item.
type Ordering struct {
	X          Expr
	Item       int // index of the select item, or -1
	Descending bool
}
