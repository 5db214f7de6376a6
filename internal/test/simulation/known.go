package simulation

import "aergo/repo/editions"

// knownFault is a combination of operations that the product is known to get wrong. This file is the only
// place that keeps the simulation from generating one.
type knownFault struct {
	// fixedIn is the first edition that gets it right. Earlier editions are frozen, with their faults.
	fixedIn uint64
}

// unfixed stands for the edition of a fault that every edition still has.
const unfixed = editions.Latest + 1

var (
	// Two reverts of one addition on different branches both count.
	doubleRevert = knownFault{editions.Edition3}
	// Reordering a list brings back or doubles an element that another branch has removed or moved.
	reorderedList = knownFault{editions.Edition3}
	// A table is dropped although another branch has given it rows, or a rule that refers to it.
	droppedTable = knownFault{editions.Edition3}
	// A working file keeps a value that is erased while the branch still shows it.
	erasedInFile = knownFault{unfixed}
)

// avoids reports whether the history has to stay clear of a fault.
func (w *world) avoids(fault knownFault) bool {
	return w.plan.Edition < fault.fixedIn && !w.TryKnownFaults
}
