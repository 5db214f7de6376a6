package plumbing

import (
	"context"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/migration"
)

// Constraints interprets the SQL definitions in the notes of schemas, such as a unique index on an
// expression. Blocks ignore notes, so the operations that make a new state ask before they keep it.
type Constraints interface {
	// IsDefinition reports whether a field of a schema row holds such a definition.
	IsDefinition(field []byte) bool
	// Check fails if t breaks a constraint. It ignores violations among the cells that t leaves unchanged.
	Check(ctx context.Context, r *Repository, t Transition) error
	// Regenerate returns the transactions that correct the generated columns which t leaves out of date.
	Regenerate(ctx context.Context, r *Repository, t Transition) ([][]table.Spec, error)
	// NewFiller returns a Filler that takes enum types and sequences from tree, a state of the named branch.
	// The empty name is the checked-out branch.
	NewFiller(ctx context.Context, r *Repository, l *branch.Ledger, tree state.Tree, name ref.Name) Filler
	// NewConverter is like NewFiller for a Converter.
	NewConverter(ctx context.Context, r *Repository, l *branch.Ledger, tree state.Tree, name ref.Name) Converter
}

// A Transition leads from a state to the state that is to replace it.
type Transition struct {
	Ledger        *branch.Ledger // reads the objects of both states
	Before, After state.Tree
	// IsEdit is set if the rows are being written now. Only then do checks apply that read the clock.
	IsEdit bool
	// IsPending lets views lack their tables until the commit, so that a script can drop and reload a table.
	IsPending bool
	// RowsAreChecked leaves only the definitions to check.
	RowsAreChecked bool
	// BlamesAll asks for all violations, as the hold.FaultsOf of the error.
	BlamesAll bool
}

// A Filler computes defaults and generated columns. It is not safe for concurrent use.
type Filler interface {
	// Computes reports whether Fill has anything to do for a table. The schema may be nil.
	Computes(s *table.Schema) bool
	// Fill completes a put, an insert or a replace, which names its table and columns by their IDs. row is
	// the stored row, or nil for a new row.
	Fill(spec *table.Spec, s *table.Schema, row []byte) error
}

// A Converter computes what a migration would have made of a row.
type Converter interface {
	// Convert returns the new value of c's column. fits is false if the expression fails for this row.
	Convert(c *migration.Conversion, tuple, row []byte) (enc []byte, fits bool, err error)
	Close()
}

// A Repeater runs the statements of a migration again, as one transaction.
type Repeater interface {
	Repeat(ctx context.Context, r *Repository, req RepeatRequest) (Repetition, error)
}

// A RepeatRequest names such statements, and the block on whose state they run.
type RepeatRequest struct {
	Ledger     *branch.Ledger
	Head       branch.Block
	Statements []migration.Statement
	FirstBytes int64 // the size of their writes in the first run, from which the limit of this one follows
	// Nodes takes the nodes of the new state that Ledger lacks, and Values its long values.
	Nodes, Values store.Writer
}

// A Repetition is the outcome of such statements.
type Repetition struct {
	Root    object.Hash // of the new state
	Answers object.Hash // of the rows that they have returned
}
