package execution

import (
	"errors"

	"aergo/repo/object"
)

// ErrEffect is wrapped when an effect would make its row larger than the limit. The transaction is then
// excluded.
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

// SettledRow lists the settled cells of one row.
type SettledRow struct {
	All    bool // existence and every field
	Fields map[string]bool
}

// NewSettlement returns the settlement of rows, which are indexed by state key. It retains the map.
func NewSettlement(rows map[string]*SettledRow) *Settlement { return &Settlement{rows: rows} }

// Row returns the settled cells of a row, or nil if there are none.
func (s *Settlement) Row(key []byte) *SettledRow {
	if s == nil {
		return nil
	}
	return s.rows[string(key)]
}

// Field reports whether a field is settled. r may be nil.
func (r *SettledRow) Field(name string) bool { return r != nil && (r.All || r.Fields[name]) }

// Settler computes the Settlement of a merge in two passes. The caller first passes every transaction to
// Count, in any order, and then again to Observe, in the order of the merge. dict is the dictionary of the
// transaction's chunk, as prepared by the runtime.
type Settler interface {
	Count(tx *object.Transaction, dict any)
	// Repeats reports whether two counted operations may touch the same row. If not, the second pass is
	// unnecessary.
	Repeats() bool
	Observe(tx *object.Transaction, dict any)
	// Keys returns the sorted state keys of the rows that Decide needs.
	Keys() [][]byte
	// Decide returns the settlement, given the target's rows for Keys before the merge. A nil row is absent.
	Decide(rows [][]byte) *Settlement
}
