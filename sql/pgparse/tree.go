// Package pgparse parses statements in the dialect of Postgres. A query becomes a tree; any other statement
// becomes its tokens, with trees for the queries and expressions among them. It also accepts aergo's AS OF.
//
// The grammar is separate from that of aergo's SQL, since the two differ in precedence, joins, casts and
// reserved words. The package knows no tables, types or functions. Features of Postgres that aergo cannot run
// are refused by name, with SQLSTATE 0A000.
package pgparse

// Statement is a query, or the pieces of another statement.
type Statement struct {
	Query *Query

	Verb   string         // the first word of what is not a query
	With   []*CommonTable // before INSERT, UPDATE or DELETE
	Pieces []Piece

	Tables []*Source // all that FROM names anywhere, without the queries of WITH
	Params int       // the highest n of $n
}

// Piece is a part of a statement other than a query. It has either Word and Text, or one of the other
// fields.
type Piece struct {
	Word  string // a keyword, a sign or a plain name, in lower case
	Text  string // a token as standard SQL writes it
	Glued bool   // no space stands between this token and the one of the piece before
	Expr  *Expr
	Query *Query
	Items []Item
	From  []*Source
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
}

// CommonTable is a query that WITH names.
type CommonTable struct {
	Name      string
	Columns   []string
	Recursive bool
	Query     *Query
}

// Select is a SELECT without ORDER BY and LIMIT.
type Select struct {
	Distinct   bool
	DistinctOn []*Expr
	Items      []Item
	From       []*Source
	Where      *Expr
	Group      []*Expr
	Having     *Expr
	Windows    []*Window
}

// Item is a column of a result, or with a star several.
type Item struct {
	Value *Expr
	Alias string
}

// Term is an expression to sort by.
type Term struct {
	Value      *Expr
	Descending bool
	NullsFirst bool // as stated, or as Postgres has it: NULL is the largest value
}

// Source is what FROM names: a table, a call, a query or a join.
type Source struct {
	Schema, Name string
	IsCommon     bool  // WITH has given the name
	Revision     *Expr // AS OF
	Call         *Expr
	Ordinality   bool
	Query        *Query
	Lateral      bool
	Alias        string
	Columns      []string // other names for its first columns

	Join        string // inner, left, right or full; a cross join is an inner one without a condition
	Left, Right *Source
	On          *Expr
	Using       []string
	Natural     bool
}

// Op is what an expression does. The comments say which fields of an Expr it has.
type Op uint8

// The operations.
const (
	Null     Op = iota
	Bool        // Text is true or false
	Number      // Text
	String      // Text
	Bits        // Text is x'00'
	Param       // N, from 1
	Default     // in VALUES and after SET
	Column      // Names
	Star        // Names are those before the star
	Field       // Text of Args[0]
	Index       // Args[0][Args[1]]
	Call        // Text, Args and Call
	Cast        // Args[0] and Type
	Collate     // Args[0] and Text
	Operator    // Text and one or two Args; LIKE is ~~ and ILIKE ~~*, with what ESCAPE says as a third
	Is          // Args[0] is Text: null, true, false, or distinct from Args[1]
	Between     // three Args
	In          // Args[0] is among the other Args, or in Query
	Any         // Args[0] Text ANY of Args[1] or Query
	All         // likewise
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
	Names []string
	Args  []*Expr
	Query *Query
	Type  *Type
	Call  *Clauses
}

// Clauses are the parts of a call other than its arguments.
type Clauses struct {
	Star     bool
	Distinct bool
	Order    []Term
	Filter   *Expr
	Over     *Window
}

// Window is what follows OVER, or after WINDOW name AS.
type Window struct {
	Name      string // that WINDOW gives it
	Base      string // of the window that it begins with
	Partition []*Expr
	Order     []Term
	Frame     string // ROWS BETWEEN ..., as it is written
}

// Type is a type as a statement names it.
type Type struct {
	Name      string // as pg_type has it: int4 for INTEGER
	Modifiers []int  // the numbers in brackets
	IsArray   bool
}

// unnamed is what Postgres calls a column that has no name.
const unnamed = "?column?"

// Name returns what Postgres calls the column of a result.
func (i Item) Name() string {
	if i.Alias != "" {
		return i.Alias
	}
	name, _ := i.Value.name()
	return name
}

// name returns the name of a column that is an expression, and whether a cast around it leaves that name.
func (e *Expr) name() (name string, firm bool) {
	switch e.Op {
	case Column:
		return e.Names[len(e.Names)-1], true
	case Field, Call:
		return e.Text, true
	case Index, Collate:
		return e.Args[0].name()
	case Cast:
		if name, firm := e.Args[0].name(); firm {
			return name, true
		}
		return e.Type.Name, false
	case Case:
		if otherwise := e.Args[len(e.Args)-1]; otherwise != nil {
			if name, firm := otherwise.name(); firm {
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
		if s := e.Query.Select; s != nil && len(s.Items) == 1 {
			return s.Items[0].Name(), true
		}
	}
	return unnamed, false
}
