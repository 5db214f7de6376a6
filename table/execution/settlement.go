package execution

import (
	"errors"

	"aergo/repo/object"
)

// ErrEffect is wrapped when a transaction's change to a row ([Effect]) would make the row larger than the
// limit. The transaction is then excluded.
var ErrEffect = errors.New("effect does not fit the row")

// Settlement lists the cells that a merge can leave untouched, found before any transaction runs. A cell (a
// field of a row, or its existence) is settled if the merged transactions together do not change it, or if
// the target already holds their final value. Preconditions and effects on a settled cell are skipped.
//
// Suppose the source changes a price from 10 to 12 and back to 10, while the target changes it to 15. Run one
// by one, the source's edits would conflict with 15, although on balance they change nothing. Settling the
// cell keeps 15 without a conflict.
//
// A nil *Settlement settles nothing.
type Settlement struct{ rows map[string]*SettledRow }

// SettledRow lists the cells of one row that a merge can leave untouched. See [Settlement].
type SettledRow struct {
	All    bool // existence and every field
	Fields map[string]bool
}

// NewSettlement returns a [Settlement], which lists the cells that a merge need not change. The map rows is
// indexed by state key, and is retained.
func NewSettlement(rows map[string]*SettledRow) *Settlement { return &Settlement{rows: rows} }

// Row returns the cells of a row that the merge need not change, or nil if there are none.
func (s *Settlement) Row(key []byte) *SettledRow {
	if s == nil {
		return nil
	}
	return s.rows[string(key)]
}

// Field reports whether the named field is settled, that is, whether the merge can leave it untouched (see
// [Settlement]). r may be nil.
func (r *SettledRow) Field(name string) bool { return r != nil && (r.All || r.Fields[name]) }

// Settler finds the cells that a merge can leave untouched ([Settlement]), in two passes. The caller first
// passes every transaction to Count, in any order, and then again to Observe, in the order of the merge. dict
// is the dictionary of names to which the transaction's payload refers, as prepared by the runtime.
type Settler interface {
	Count(tx *object.Transaction, dict any)
	// Repeats reports whether two of the operations passed to Count may touch the same row. If not, the
	// second pass, with Observe, is unnecessary.
	Repeats() bool
	Observe(tx *object.Transaction, dict any)
	// Keys returns the sorted state keys of the rows that Decide needs.
	Keys() [][]byte
	// Decide returns the cells that the merge can leave untouched. rows holds the target's row before the
	// merge for each key that Keys returned, or nil if the row is absent.
	Decide(rows [][]byte) *Settlement
}
