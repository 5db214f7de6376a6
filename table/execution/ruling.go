package execution

import "aergo/repo/object"

// Ruling is what a merge has found out about one transaction before it runs: which of its
// cells arrive, and which the target keeps. A transaction without a ruling runs as anywhere
// else, by its preconditions.
type Ruling struct {
	// Effects are what the transaction does. They need no precondition, but still have to fit
	// the schema.
	Effects []Effect
	// Exclusion names the first cell that the transaction leaves in dispute, nil if there is none.
	Exclusion *object.Exclusion
	// Left are the effects by which the cells in dispute would become the source's.
	Left []Effect
	// Resolved says that the target's merge logic has decided a cell of it.
	Resolved bool
	// Wide says that the effects reach further than the transaction's operations: a row that
	// stays against its deletion stays whole.
	Wide bool
}
