package execution

import "aergo/repo/object"

// Ruling is the outcome of a merge for one transaction, computed before the transaction runs: which of its
// changes reach the target, and which do not. A transaction without a ruling runs normally, subject to its
// preconditions.
type Ruling struct {
	// Effects are the row changes that are applied in place of the transaction's operations. They have no
	// preconditions, but must still fit the schema unless AllowsMisfits is set.
	Effects []Effect
	// Exclusion names the first cell that the transaction leaves in conflict, or is nil.
	Exclusion *object.Exclusion
	// Left holds the transaction's row changes that the merge leaves out because they conflict. Applying them
	// would set the conflicting cells to the source's values.
	Left []Effect
	// Resolved is set if the target's merge logic decided one of the transaction's cells.
	Resolved bool
	// Wide is set if the ruling's changes touch more cells than the transaction's operations do, as when a
	// deleted row is restored with all its fields.
	Wide bool
	// AllowsMisfits lets the ruling's changes write dropped columns, and values that do not have their
	// column's type. If they do, the merge has marked the definitions of these columns in the schema as
	// conflicts.
	AllowsMisfits bool
}
