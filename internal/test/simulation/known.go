package simulation

import "aergo/repo/editions"

// knownFault is a combination of operations that the product is known to get wrong. This file is the only
// place that keeps the simulation from generating one.
type knownFault struct {
	fixedIn uint64 // the first edition that gets it right
}

// Bugs that remain in older editions, whose rules can no longer be changed.
var (
	// Two reverts of one addition on different branches both count.
	doubleRevert = knownFault{editions.Edition3}
	// Reordering a list brings back or doubles an element that another branch has removed or moved.
	reorderedList = knownFault{editions.Edition3}
	// A table is dropped although another branch has given it a rule that refers to it.
	droppedTable = knownFault{editions.Edition3}
	// A column is dropped together with a conflicting value that the author of the drop never saw, or the
	// push of the drop is refused permanently.
	droppedColumn = knownFault{editions.Edition3}
	// Two new rows with the same key become one row, with values of both.
	mixedRows = knownFault{editions.Edition3}
	// A merge undoes a call that waits on the source branch, and does not list it as a conflict.
	undoneCall = knownFault{editions.Edition3}
	// A merge that brings both a call and its revert loses the revert, and does not list it as a conflict.
	revertedCall = knownFault{editions.Edition3}
)

// avoids reports whether the history must not trigger fault.
func (w *world) avoids(fault knownFault) bool {
	return w.plan.Edition < fault.fixedIn && !w.TryKnownFaults
}
