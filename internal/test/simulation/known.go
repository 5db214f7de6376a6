package simulation

import "aergo/repo/editions"

// knownFault is a combination of operations that aergo gets wrong in an older edition. All code that keeps
// the simulation from generating such combinations is in this file. Today's faults are in testdata/known.
type knownFault struct {
	name    string
	fixedIn uint64 // the first edition that gets it right
}

// Bugs that remain in older editions, whose rules can no longer be changed.
var (
	// In older editions, if two branches each revert the same increment, their merge subtracts the amount
	// twice.
	doubleRevert = knownFault{"doubleRevert", editions.Edition3}
	// Reordering a list brings back or doubles an element that another branch has removed or moved.
	reorderedList = knownFault{"reorderedList", editions.Edition3}
	// A table is dropped although another branch has given it a rule that refers to it.
	droppedTable = knownFault{"droppedTable", editions.Edition3}
	// In this known fault, dropping a column either also drops a conflicting value that the author of the
	// drop never saw, or makes the push of the drop fail permanently.
	droppedColumn = knownFault{"droppedColumn", editions.Edition3}
	// Two new rows with the same key become one row, with values of both.
	mixedRows = knownFault{"mixedRows", editions.Edition3}
	// A merge undoes a call that waits on the source branch, and does not list it as a conflict.
	undoneCall = knownFault{"undoneCall", editions.Edition3}
	// In older editions, a merge that brings both a contract call and the revert of that call loses the
	// revert, and reports no conflict.
	revertedCall = knownFault{"revertedCall", editions.Edition3}
	// A clone does not count a key as an administrator's if the hub registered it after the clone was made.
	// So its merges exclude that key's changes to a closed contract.
	laterAdministrator = knownFault{"laterAdministrator", editions.Edition3}
	// What was built on a waiting transaction would apply, so the merge is refused.
	appliedDependent = knownFault{"appliedDependent", editions.Edition4}
	// A [clash] may be any of the combinations above.
	clashes = knownFault{"clashes", editions.Edition3}
)

// avoids reports whether the simulated history must avoid the actions that trigger fault, a known bug of
// older editions.
func (w *world) avoids(fault knownFault) bool {
	return w.model.exempts("avoiding "+fault.name, 15, w.plan.Edition < fault.fixedIn && !w.TryKnownFaults)
}
