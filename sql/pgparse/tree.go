// Package pgparse parses statements in the dialect of Postgres into trees. It also accepts aergo's AS OF.
//
// The grammar is separate from that of aergo's SQL, since the two differ in precedence, joins, casts and
// reserved words. The package knows no tables, types or functions. Features of Postgres that aergo cannot run
// are refused by name, with SQLSTATE 0A000.
package pgparse

import (
	"reflect"
	"slices"
	"strings"

	"aergo/sql/lexer"
)

// Statement is a query or a change of rows.
type Statement struct {
	Query  *Query
	Change *Change

	Explains bool  // the statement begins with EXPLAIN
	Writes   bool  // the statement changes rows, perhaps inside WITH
	Lock     *Lock // its last FOR UPDATE or FOR SHARE, if it has any
	Params   int   // the highest n of $n
	IsMixed  bool  // the statement has a function, an operator or a clause that only aergo's dialect has

	Tables  []*Source // the tables and views that it reads or changes, without the queries of WITH
	Targets []*Source // the tables that it changes
}

// Change is an INSERT, an UPDATE or a DELETE.
type Change struct {
	With  []*CommonTable
	Verb  string // insert, update or delete
	Table *Source

	// The next five fields are for an INSERT.
	Columns    []string
	Overriding string // system, user or empty
	Query      *Query // nil for DEFAULT VALUES
	Conflict   *Conflict
	OnKey      string // replace or ignore, for aergo's INSERT OR REPLACE and INSERT OR IGNORE

	Set       []Assignment // the SET of an UPDATE, or of ON CONFLICT DO UPDATE
	From      []*Source    // the FROM of an UPDATE, or the USING of a DELETE
	Where     *Expr        // also the WHERE of ON CONFLICT DO UPDATE
	Returning []Item
}

// Conflict is the target of ON CONFLICT: the elements of an index, a constraint, or neither.
type Conflict struct {
	Elements   []*Expr
	Where      *Expr // selects a partial index
	Constraint string
}

// Assignment is one assignment of a SET clause.
type Assignment struct {
	Columns []string
	IsList  bool // the columns are in brackets, and Value is a row
	Value   *Expr
}

// Strength is the kind of a Lock.
type Strength int

// The strengths, in ascending order.
const (
	ForKeyShare Strength = iota
	ForShare
	ForNoKeyUpdate
	ForUpdate
)

// Lock is FOR UPDATE, FOR SHARE or one of their variants.
type Lock struct {
	Tables      []string // after OF
	Strength    Strength
	NoWait      bool
	SkipsLocked bool
}

// Query is a SELECT, VALUES, or a set operation on two queries.
type Query struct {
	With []*CommonTable

	Select      *Select
	Values      [][]*Expr
	Set         string // union, intersect or except
	All         bool
	Left, Right *Query

	Order         []Term
	Limit, Offset *Expr
	WithTies      bool
	Lock          *Lock

	tokens []lexer.Token // set for a subquery; see IsLike
}

// CommonTable is a query that WITH names.
type CommonTable struct {
	Name           string
	Columns        []string
	IsMaterialized bool
	Query          *Query
	Change         *Change // set instead of Query for INSERT, UPDATE or DELETE

	Uses    int // number of references outside its own query
	OwnUses int // number of references inside its own query, which make it recursive
}

// Select is a SELECT without ORDER BY and LIMIT.
type Select struct {
	Distinct   bool
	DistinctOn []*Expr
	Items      []Item
	From       []*Source
	Where      *Expr
	Group      [][]*Expr // the grouping sets; a plain GROUP BY has one
	Having     *Expr
	Windows    []*Window
}

// Item is a result column of a SELECT, or a star.
type Item struct {
	Value *Expr
	Alias string
}

// Term is an expression to sort by.
type Term struct {
	Value      *Expr
	Descending bool
	NullsFirst bool // as stated, or Postgres' default, in which NULL is the largest value
}

// Source is an element of a FROM clause: a table, a call, a query or a join.
type Source struct {
	Database     string // the name before Schema, if any
	Schema, Name string
	IsTemporary  bool         // the name means a temporary table; not set by the parser
	At           int          // position in the statement, like Error.At
	Common       *CommonTable // set if Name refers to a common table
	Revision     *Expr        // AS OF
	Call         *Expr
	Ordinality   bool
	Query        *Query
	Lateral      bool
	Alias        string
	Columns      []string // aliases for its first columns

	Join        string // inner, left, right or full; a cross join is an inner one without a condition
	Left, Right *Source
	On          *Expr
	Using       []string
	Natural     bool
}

// Op is the type of an expression node. The comment on each constant lists the fields of Expr that it uses.
type Op uint8

// The kinds of expression node. Each comment names the fields that the node uses.
const (
	Null     Op = iota
	Bool        // Text is true or false
	Number      // Text
	String      // Text
	Bits        // Text is x'00'
	Param       // N, from 1
	Default     // in VALUES and after SET
	Column      // Names
	Star        // Names is the qualifier before the star
	Field       // Text of Args[0]; all fields if Text is empty
	Index       // Args[0][Args[1]]
	Slice       // Args[0][Args[1]:Args[2]], where a bound may be nil
	Call        // Text, Args and Call
	Cast        // Args[0] and Type
	Collate     // Args[0] and Text
	Operator    // Text and one or two Args; LIKE is ~~ and ILIKE ~~*
	Is          // Args[0] is Text: null, not null, true, false, unknown, or distinct from Args[1]
	Between     // three Args
	In          // Args[0] is among the other Args, or in Query
	Any         // Args[0] Text ANY of Args[1] or Query
	All         // like Any
	Case        // Args: the operand or nil, pairs of WHEN and THEN, and ELSE or nil
	Array       // Args or Query
	Row         // Args
	Exists      // Query
	Subquery    // Query
)

// Expr is a node of an expression. Names that had no quotes are in lower case.
type Expr struct {
	Op    Op
	Text  string
	N     int
	At    int // position of a column in the statement, like Error.At
	Names []string
	Args  []*Expr
	Query *Query
	Type  *Type
	Call  *Clauses
}

// Clauses are the parts of an SQL function call other than its arguments, such as DISTINCT, FILTER and OVER.
type Clauses struct {
	Star     bool
	Distinct bool
	Names    []string // the arguments' names, if any argument is named
	Order    []Term
	Within   []Term // WITHIN GROUP
	Filter   *Expr
	Over     *Window
}

// Window is a window definition, after OVER or after WINDOW name AS.
type Window struct {
	Name      string // the name that WINDOW gives it
	Base      string // the name of the window that it extends
	Partition []*Expr
	Order     []Term
	Frame     *Frame

	IsReference bool // written as just the name Base, without brackets
}

// Frame is the frame clause of a window, such as ROWS BETWEEN 1 PRECEDING AND CURRENT ROW.
type Frame struct {
	Unit       string // rows, range or groups
	Start, End Bound
	Exclusion  string // current, group, ties or empty
}

// Bound is an end of a Frame.
type Bound struct {
	Kind   BoundKind
	Offset *Expr // for Preceding and Following
}

// BoundKind is the position of a Bound relative to the current row.
type BoundKind uint8

// The kinds of bounds of a window frame, ordered from the first row of the partition to its last row.
const (
	UnboundedPreceding BoundKind = iota
	Preceding
	CurrentRow
	Following
	UnboundedFollowing
)

// IsLike reports whether two nodes are equivalent. It calls same to compare their subexpressions. Queries are
// equivalent only if they have the same tokens.
func (e *Expr) IsLike(other *Expr, same func(a, b *Expr) bool) bool {
	if e.Op != other.Op || e.Text != other.Text || e.N != other.N || !e.Query.isLike(other.Query) || !slices.Equal(e.Names, other.Names) ||
		!reflect.DeepEqual(e.Type, other.Type) || !slices.EqualFunc(e.Args, other.Args, same) {
		return false
	}
	a, b := e.Call, other.Call
	if a == nil || b == nil {
		return a == b
	}
	return a.Star == b.Star && a.Distinct == b.Distinct && slices.Equal(a.Names, b.Names) && same(a.Filter, b.Filter) &&
		a.Over.isLike(b.Over, same) && areTermsAlike(a.Order, b.Order, same) && areTermsAlike(a.Within, b.Within, same)
}

func (q *Query) isLike(other *Query) bool {
	if q == nil || other == nil || q.tokens == nil {
		return q == other
	}
	isSame := func(a, b lexer.Token) bool { return a.Text == b.Text || a.Word != "" && a.Word == b.Word }
	return slices.EqualFunc(q.tokens, other.tokens, isSame)
}

func (w *Window) isLike(other *Window, same func(a, b *Expr) bool) bool {
	if w == nil || other == nil {
		return w == other
	}
	return w.Base == other.Base && w.IsReference == other.IsReference && reflect.DeepEqual(w.Frame, other.Frame) &&
		slices.EqualFunc(w.Partition, other.Partition, same) && areTermsAlike(w.Order, other.Order, same)
}

func areTermsAlike(a, b []Term, same func(a, b *Expr) bool) bool {
	return slices.EqualFunc(a, b, func(a, b Term) bool {
		return a.Descending == b.Descending && a.NullsFirst == b.NullsFirst && same(a.Value, b.Value)
	})
}

// Type is a type as a statement names it.
type Type struct {
	Schema    string // empty if none is written
	Name      string // as in pg_type: int4 for INTEGER
	Modifiers []int  // the numbers in brackets
	IsArray   bool
}

// SerialBase returns the name of the integer type of a serial type, or "" for other types.
func (t *Type) SerialBase() string {
	if t.IsArray {
		return ""
	}
	return map[string]string{
		"smallserial": "int2", "serial2": "int2", "serial": "int4", "serial4": "int4", "bigserial": "int8", "serial8": "int8",
	}[t.Name]
}

// unnamed is Postgres' name for a result column that has no other name.
const unnamed = "?column?"

// Name returns the name that Postgres gives to the result column.
func (i Item) Name() string {
	if i.Alias != "" {
		return i.Alias
	}
	name, _ := i.Value.name()
	return name
}

// name returns the default name of a result column with the value e, and reports whether a cast around e
// keeps that name.
func (e *Expr) name() (name string, survivesCast bool) {
	switch e.Op {
	case Column:
		return e.Names[len(e.Names)-1], true
	case Star:
		if len(e.Names) > 0 {
			return e.Names[len(e.Names)-1], true
		}
	case Field, Call:
		return e.Text, true
	case Index, Slice, Collate:
		return e.Args[0].name()
	case Cast:
		if name, survivesCast := e.Args[0].name(); survivesCast {
			return name, true
		}
		name, _, _ = strings.Cut(e.Type.Name, " ")
		return name, false
	case Case:
		if otherwise := e.Args[len(e.Args)-1]; otherwise != nil {
			if name, survivesCast := otherwise.name(); survivesCast {
				return name, true
			}
		}
		return "case", false
	case Array:
		return "array", true
	case Row:
		return "row", true
	case Exists:
		return "exists", true
	case Subquery:
		q := e.Query
		for q.Left != nil {
			q = q.Left
		}
		if q.Select == nil {
			return "column1", true
		}
		if len(q.Select.Items) == 1 {
			return q.Select.Items[0].Name(), true
		}
	}
	return unnamed, false
}
