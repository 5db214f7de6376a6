// Package contention finds, for each node of a block's transaction tree, the rows at which its transactions
// conflict and so wait for each other. It works from declared accesses, and executes nothing.
package contention

import (
	"errors"

	"aergo/dtt"
	"aergo/table/execution"
)

// ErrClaim means that a tree does not belong to the given transactions.
var ErrClaim = errors.New("a cut claims a row that no transaction declares")

// Stage is a group of consecutive transactions that are scheduled together, with the rows that they declare.
type Stage struct {
	Transactions []Transaction
	Rows         []Row
	// Claimed takes the name under which the transaction tree states a row's intermediate value at a cut, and
	// returns that row's index in Rows. It returns false if the name refers to no row.
	Claimed func(name dtt.Unit) (row uint32, ok bool)
}

// Transaction is the declaration of one transaction.
type Transaction struct {
	Accesses []Access // grouped by row, and within a row by unit
	IsAlone  bool
}

// Access is a unit with the mode in which a transaction touches it.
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
	IsContended bool // several transactions touch the row, and at least one changes it
}

// HotRow is a row at which transactions of a block conflict: their accesses to it do not commute.
type HotRow struct {
	Key []byte // the state key; nil for the whole state, which transactions that run alone touch
	// Fields are the first MaxFields conflicting fields, ascending. It is empty if the conflict is on the
	// whole row or its existence.
	Fields []string
}

// HotCount is the number of a node's transactions that conflict with others at a row.
type HotCount struct {
	Row          int // index in Report.Rows
	Transactions int
}

// Report describes the conflicts among the transactions of a block.
type Report struct {
	Meeting int // number of transactions with any conflict
	Rows    []HotRow
	Counts  [][]HotCount  // per node of the tree in depth-first order; highest count first
	Claims  map[int][]int // rows that each cut claims, by node number
}

// Limits on the size of a Report.
const (
	MaxFields = 8  // fields per HotRow
	RootRows  = 16 // rows for the whole block
	// hotStageRows is how many of each stage's most contended rows count towards the block's totals. A row
	// that is not among them in some stage is undercounted.
	hotStageRows = 256
	// hotRowsMax bounds the rows of all nodes together: with many nodes, each keeps fewer than requested.
	hotRowsMax = 1 << 18
)
