// Package contention counts, for each node of a block's tree, at which rows its transactions wait for each
// other.
//
// It goes by what transactions declare, and refuses to run them or to know how they are read.
package contention

import (
	"errors"

	"aergo/dtt"
	"aergo/table/execution"
)

// ErrClaim says that a tree is not that of the transactions.
var ErrClaim = errors.New("a cut claims what nobody declares")

// Stage is consecutive transactions that may run side by side, with the rows that they declare.
type Stage struct {
	Transactions []Transaction
	Rows         []Row
	// Claimed returns the row that a claim of the tree names, and false if it names none.
	Claimed func(name dtt.Unit) (row uint32, ok bool)
}

// Transaction is what one transaction declares.
type Transaction struct {
	Accesses []Access // those of one row stand together, and among them those of one unit
	IsAlone  bool
}

// Access is how a transaction touches a unit.
type Access struct {
	Unit
	Mode execution.Mode
}

// Unit is a row or a part of it, as in execution.Access.
type Unit struct {
	Field string
	Row   uint32 // index in Stage.Rows
	Part  execution.Part
}

// Row is a row of a stage.
type Row struct {
	Key         []byte
	IsContended bool // several transactions touch it, and one of them changes it
}

// HotRow is a row at which transactions of a block meet: one of them changes it, or a field
// of it, that another one touches, and the two do not commute.
type HotRow struct {
	Key []byte // the state key; nil for the whole state, which transactions that run alone touch
	// Fields are the names of the fields that they meet at, ascending; none if it is the row
	// as a whole, or whether it is there. They are MaxFields at the most.
	Fields []string
}

// HotCount is how many of some transactions meet others at a row.
type HotCount struct {
	Row          int // index in Hotness.Rows
	Transactions int
}

// Hotness tells what the transactions of a block wait for.
type Hotness struct {
	Meeting int // transactions that meet any other
	Rows    []HotRow
	Counts  [][]HotCount  // of each node of the tree in depth-first order, most first
	Claims  map[int][]int // the rows that each cut claims, by the number of its node
}

// Bounds of what is kept.
const (
	MaxFields = 8  // of a HotRow
	RootRows  = 16 // that are kept for the whole block
	// hotStageRows is how many rows of each stage count for the block. A row that is beyond
	// them in some stage is counted too low there.
	hotStageRows = 256
	// hotRowsMax bounds the rows of all nodes together: with many nodes, each keeps fewer than requested.
	hotRowsMax = 1 << 18
)
