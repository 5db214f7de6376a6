package pgquery

import (
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
	"aergo/sql/pgtype/numeric"
)

// Column is a column of a table or of a query result.
type Column struct {
	Name        string
	Type        pgtype.Type
	Mod         pgtype.Mod
	IsHidden    bool   // the column can be named, but * omits it
	IgnoresCase bool   // the name is matched case-insensitively if no column matches exactly
	IsAny       bool   // the column's texts stand for values of any type; see anyvalues.go
	Origin      Origin // set for a result column that copies a column of a table or a view
	IsGenerated bool   // the column, or the one that it copies, is computed from the others of its row

	fields  []pgtype.Field // the fields of a record column, if known
	isLoose bool           // see expr.isLoose
}

// Origin is a column as the catalog knows it: attrelid and attnum of pg_attribute.
type Origin struct {
	OID    int64
	Number int
}

// Relation is a table or view that FROM can name. Exactly one of Each, Open, Table and View is set.
type Relation struct {
	Columns []Column
	OID     int64 // 0 if the catalog does not describe these columns
	// Each calls yield with each row until yield returns false.
	Each func(yield func(row []pgtype.Value) bool) error
	// Open is like the method of Table, for rows in memory. The terms are equalities, and a row has one
	// value for each column.
	Open  func(r Request) Search
	Table Table
	View  *View
	// Target is set if the table of a Catalog can be changed.
	Target func() (*Target, error)
}

// View is a stored query.
type View struct {
	Name, Query string
	Revision    string // the revision at which the query reads its tables
	// Fallback is set only for a view that does not record its dialect. It returns the view's rows if Query
	// is not valid in the dialect of Postgres.
	Fallback func() (*Relation, error)
}

// Catalog supplies system tables and functions.
type Catalog interface {
	// Relation returns a table, or nil if the catalog has none of that name. schema is empty if the statement
	// names none.
	Relation(schema, name string) (*Relation, error)
	// Functions returns the overloads with the given name. They compete with the built-in functions of
	// package pgtype.
	Functions(name string) []*pgtype.Function
}

// Store supplies the user's tables. If the revision argument of a method is empty, the method reads the state
// on which the statement runs.
type Store interface {
	// Relation returns a table or a view, or nil if there is none.
	Relation(schema, name, revision string) (*Relation, error)
	// Functions returns the overloads with the given name. contract is empty for functions that belong to no
	// contract.
	Functions(contract, name, revision string) ([]*pgtype.Function, error)
	// Target returns a table to change. columns lists the columns that the statement writes; a table that
	// declares no columns accepts any name.
	Target(schema, name string, columns []string) (*Target, error)
	// NewName returns the present name of a table that was renamed, or "".
	NewName(schema, name, revision string) string
	// History returns a built-in table such as aergo_diff_orders, or nil if the name means none. An argument
	// that is not a literal is empty.
	History(name string, arguments []string, revision string) (*History, error)
}

// History is the diff or the history of a table. Its arguments are revisions.
type History struct {
	Columns   []Column
	TakesAsOf bool // AS OF can give the only argument
	Rows      func(arguments []string, yield func(row []pgtype.Value) bool) error
}

// Table is a stored table, whose rows can be searched.
//
// A table with n columns has rows of 2n+1 values. The first n are the values of the columns. The next n hold
// each column's exception: if a stored value does not fit the column's type, the column is NULL and the
// exception is the value's text; but see [Exception]. The last value is the row's ID, a string.
type Table interface {
	// Count returns the number of rows.
	Count() (uint64, error)
	// Key returns the columns that identify a row.
	Key() []int
	// Estimate describes how the table would search for the rows that satisfy the conditions in terms.
	Estimate(terms []Term) Access
	// Open returns a function that runs the requested search, and may be called repeatedly.
	Open(r Request) Search
	// Lock makes the transaction depend on a row as if it had changed the row.
	Lock(id string) error
	// IsLocked reports whether another transaction has locked a row.
	IsLocked(id string) (bool, error)
}

// Term is a search condition that compares a column with a value. The value is not part of the Term, but is
// passed each time the search runs.
type Term struct {
	Column int
	// Operator is =, <, <=, >, >=, or "in" for a pgtype.Array of values. For the function matches, whose
	// value is a pattern, it is "matches", or "any matches" if other columns are searched too.
	Operator string
	Type     pgtype.Type // the type of the value, or of the array's elements
}

// Access describes how a table would find the rows of a search, and how many rows it would read.
type Access struct {
	Method string  // "key", "index NAME", "words" or "scan"
	Terms  []int   // the indexes of the terms that narrow the search
	Rows   float64 // the estimated number of rows read
	// Order lists the columns by which the rows are sorted. Its first Fixed columns have the same value in
	// all rows.
	Order []int
	Fixed int
}

// Request describes the searches to run on a table.
type Request struct {
	Values      []int // the row positions that the search must fill
	Terms       []Term
	IsBackwards bool
	IsVarying   bool   // each search names a revision
	Sieve       *Sieve // may be nil
}

// Sieve is a filter on one column that lets a table skip decoding unwanted rows. A table may ignore it.
type Sieve struct {
	Column int // must be one of Request.Values
	Admits func(v pgtype.Value) bool
}

// Search calls yield with the rows that may satisfy a list of search conditions ([Term]), until yield returns
// false. values holds the values with which the conditions compare their columns. A Search may find too many
// rows, but never too few. A row is valid until yield returns.
type Search func(revision string, values []pgtype.Value, yield func(row []pgtype.Value) bool) error

// Summarizer is a Table that can aggregate its rows faster than they can be read one by one.
type Summarizer interface {
	Table
	// Decides reports whether Summarize applies the search condition term exactly, so that the caller need
	// not test it again.
	Decides(term Term) bool
	CanMeasure(m Measure) bool
	// Summarize is like a Search, but calls yield once for each group of rows that agree in the columns s.By,
	// with the group's first row and the values of the aggregates in s.Measures. If the table cannot
	// summarize the rows, Summarize returns false without calling yield.
	Summarize(s Summary, values []pgtype.Value, yield func(row, measures []pgtype.Value)) (bool, error)
}

// Summary describes how a Summarizer groups and aggregates rows.
type Summary struct {
	Request
	By       []int // the columns to group by
	Measures []Measure
	MaxBytes int
}

// Measure is an aggregate of a set of rows: count, an int64; sum, a numeric; or min or max of a column.
type Measure struct {
	Function string
	Of       *Formula // nil for count(*)
}

// Formula is a column, a number, or exact arithmetic on two formulas.
type Formula struct {
	Operator    byte // '+', '-' or '*'; 0 for a column or a number
	Left, Right *Formula
	Column      int // -1 if the formula is Number
	Number      numeric.Number
	MaxInteger  int64 // a table does not summarize rows for which the operator gives more; 0 for no limit
}

// Target is a table that a statement changes.
type Target struct {
	Name string
	Relation
	Rules      []ColumnRule // indexed by column
	Writer     Writer
	HasSoftKey bool // the key of Table is no constraint
}

// ColumnRule says how a column gets a value that the statement does not give.
type ColumnRule struct {
	Default     string // an expression; empty for NULL
	Generated   string // an expression over the row; empty for an ordinary column
	NeverRounds bool   // a fraction for a column of integers is an error
	IsIdentity  bool   // GENERATED ... AS IDENTITY
	IsAlways    bool   // GENERATED ALWAYS AS IDENTITY
}

// Writer changes the rows of a table. Rows are laid out as in a Table.
type Writer interface {
	// Insert adds a row, and sets its ID. It does not retain the slice.
	Insert(row []pgtype.Value) error
	// Claim is called for each row that an UPDATE or DELETE has found, and reports whether to go on with it.
	Claim(row []pgtype.Value, deletes bool) (bool, error)
	// Update changes the existing row old: each column in assigned gets its value from the row next. It also
	// stores the row's ID in next.
	Update(old, next []pgtype.Value, assigned []Assigned) error
	Delete(old []pgtype.Value) error
	// Reload replaces the values of a row that was just written with the values that the table stored.
	Reload(row []pgtype.Value) error
	// Conflicts returns a function that looks for an existing row with which a new row collides. The function
	// returns that row, or nil if there is none. It checks the unique constraints and indexes that the ON
	// CONFLICT clause selects. columns lists the conflict target if the target consists only of plain
	// columns. updates is set for DO UPDATE.
	Conflicts(columns []int, on *pgparse.Conflict, updates bool) (func(row []pgtype.Value) ([]pgtype.Value, error), error)
}

// Assigned is a column that an UPDATE sets.
type Assigned struct {
	Column int
	// IsAddition is set if the new value is the old value plus an amount that does not depend on the row.
	IsAddition bool
	ReadsRow   bool // the new value is computed from the old row
	ReadsOwn   bool // and from the old value
}
