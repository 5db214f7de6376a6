package simulation

import "aergo/repo/editions"

// knownFault is a combination of operations that the product is known to get wrong. This file is the only
// place that keeps the simulation from generating one.
type knownFault struct {
	fixedIn uint64 // the first edition that gets it right
}

// Faults that frozen editions keep.
var (
	// Two reverts of one addition on different branches both count.
	doubleRevert = knownFault{editions.Edition3}
	// Reordering a list brings back or doubles an element that another branch has removed or moved.
	reorderedList = knownFault{editions.Edition3}
	// A table is dropped although another branch has given it a rule that refers to it.
	droppedTable = knownFault{editions.Edition3}
	// A column is dropped together with a listed value that its remover never saw, or the push of the drop is
	// refused for good.
	droppedColumn = knownFault{editions.Edition3}
	// Two new rows with the same key become one row, with values of both.
	mixedRows = knownFault{editions.Edition3}
	// A merge undoes a call that waits on its source, and does not list it.
	undoneCall = knownFault{editions.Edition3}
	// The revert of a call is lost, and not listed, in a merge that brings both.
	revertedCall = knownFault{editions.Edition3}
)

// avoids reports whether the history has to stay clear of a fault.
func (w *world) avoids(fault knownFault) bool {
	return w.plan.Edition < fault.fixedIn && !w.TryKnownFaults
}
