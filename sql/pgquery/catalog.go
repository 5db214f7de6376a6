package pgquery

import (
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
	"aergo/sql/pgtype/numeric"
)

// Column is a column of a table or of an answer.
type Column struct {
	Name        string
	Type        pgtype.Type
	Mod         pgtype.Mod
	IsHidden    bool // it can be named, but is not part of a star
	IgnoresCase bool // it also answers to its name in other capitals, if no column has that name

	fields []pgtype.Field // of a record, if they are known
}

// Relation is something that FROM can name. It has one of Rows, Each, Table and View.
type Relation struct {
	Columns []Column
	// Rows returns all rows of a small table.
	Rows func() ([][]pgtype.Value, error)
	// Each calls yield with each row until it returns false.
	Each  func(yield func(row []pgtype.Value) bool) error
	Table Table
	View  *View
}

// View is a stored query.
type View struct {
	Name, Query string
	Revision    string // of the tables that the query names
	// Fallback returns the view's rows if Query is not valid in the dialect of Postgres. It may be nil.
	Fallback func() (*Relation, error)
}

// Catalog supplies tables and functions that are not the user's.
type Catalog interface {
	// Relation returns a table, or nil if the catalog has none of that name. schema is empty if the statement
	// names none.
	Relation(schema, name string) (*Relation, error)
	// Functions returns the functions of a name, which compete with those of package pgtype.
	Functions(name string) []*pgtype.Function
}

// Store supplies the user's tables. The empty revision is the state that the statement sees.
type Store interface {
	// Relation returns a table or a view, or nil if there is none.
	Relation(schema, name, revision string) (*Relation, error)
	// Functions returns the functions of a name. contract is empty for those that belong to none.
	Functions(contract, name, revision string) ([]*pgtype.Function, error)
	// Target returns a table to change. columns are those that the statement writes: a table that declares no
	// columns takes any.
	Target(schema, name string, columns []string) (*Target, error)
}

// Table is a stored table, whose rows can be searched.
//
// A table with n columns has rows of 2n+1 values. After the columns comes, for each column, the text of a
// stored value that does not fit the column's type and is therefore NULL. The last value is the row's ID, a
// string.
type Table interface {
	// Count returns the number of rows.
	Count() (uint64, error)
	// Key returns the columns that identify a row.
	Key() []int
	// Estimate says how the table would search for the rows that satisfy the terms.
	Estimate(terms []Term) Access
	// Open prepares searches.
	Open(r Request) Search
	// Lock makes the transaction depend on a row as if it had changed the row.
	Lock(id string) error
	// IsLocked reports whether another transaction has locked a row.
	IsLocked(id string) (bool, error)
}

// Term compares a column with a value that each search supplies.
type Term struct {
	Column int
	// Operator is =, <, <=, >, >=, or "in" for a pgtype.Array of values. For the function matches, whose
	// value is a pattern, it is "matches", or "any matches" if other columns are searched too.
	Operator string
	Type     pgtype.Type // of the value, or of the array's elements
}

// Access describes a search.
type Access struct {
	Method string  // "key", "index NAME", "words" or "scan"
	Terms  []int   // the indexes of the terms that spare it reading other rows
	Rows   float64 // about how many it reads
	// Order has the columns by which the rows come sorted. Its first Fixed columns are alike in all of them.
	Order []int
	Fixed int
}

// Request says what the searches of a table return.
type Request struct {
	Values      []int // the positions in a row that have to be set
	Terms       []Term
	IsBackwards bool
	IsVarying   bool   // each search names a revision
	Sieve       *Sieve // may be nil
}

// Sieve tells by one column which rows are still wanted, so that a table need not decode the others. A table
// may ignore it.
type Sieve struct {
	Column int // among the request's Values
	Admits func(v pgtype.Value) bool
}

// Search calls yield with the rows that may satisfy the terms, given their values, until yield returns false.
// It may find too many rows, but never too few. A row is valid until yield returns.
type Search func(revision string, values []pgtype.Value, yield func(row []pgtype.Value) bool) error

// Summarizer is a Table that can add up its rows faster than they can be read one by one.
type Summarizer interface {
	Table
	// Decides reports whether a summary has only the rows that satisfy a term.
	Decides(term Term) bool
	CanMeasure(m Measure) bool
	// Summarize is like a Search, but calls yield once for each set of rows that agree in some columns, with
	// the first of them and their measures. It reports whether it could; if not, it has not called yield.
	Summarize(s Summary, values []pgtype.Value, yield func(row, measures []pgtype.Value)) (bool, error)
}

// Summary says how rows are added up.
type Summary struct {
	Request
	By       []int // the columns in which the rows of a set agree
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
	Operator    byte // '+', '-' or '*'; 0 for none
	Left, Right *Formula
	Column      int // -1 for the number
	Number      numeric.Number
}

// Target is a table that a statement changes.
type Target struct {
	Name string
	Relation
	Rules  []ColumnRule // by column
	Writer Writer
}

// ColumnRule says how a column gets a value that the statement does not give.
type ColumnRule struct {
	Default     string // an expression; empty for NULL
	Generated   string // an expression over the row; empty for an ordinary column
	NeverRounds bool   // a fraction for a column of integers is an error
	IsIdentity  bool   // GENERATED ALWAYS AS IDENTITY
}

// Writer changes the rows of a table. Rows are laid out as in a Table.
type Writer interface {
	// Insert adds a row, and sets its ID.
	Insert(row []pgtype.Value) error
	// Update gives some columns of a row the values that they have in next, and sets the ID of next.
	Update(old, next []pgtype.Value, assigned []Assigned) error
	Delete(old []pgtype.Value) error
	// Reload sets the values of a row that was written to those that the table has stored.
	Reload(row []pgtype.Value) error
	// Conflicts returns a function that finds the row with which a new row collides, or nil. It considers the
	// unique constraints and indexes that the clause selects. columns are its elements, if all are columns.
	Conflicts(columns []int, on *pgparse.Conflict) (func(row []pgtype.Value) ([]pgtype.Value, error), error)
}

// Assigned is a column that an UPDATE sets.
type Assigned struct {
	Column int
	// IsAddition says that the new value is the old one plus an amount that does not depend on the row.
	IsAddition bool
	ReadsRow   bool // the new value is computed from the old row
}
