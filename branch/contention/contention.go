// Package contention finds, for each node of a block's transaction tree, the rows at which its transactions
// conflict and so wait for each other. It works from declared accesses, and executes nothing.
package contention

import (
	"errors"

	"aergo/dtt"
	"aergo/table/execution"
)

// ErrClaim means that a transaction tree does not belong to the given transactions: it states an intermediate
// value for a row that none of them declares.
var ErrClaim = errors.New("a cut claims a row that no transaction declares")

// Stage is a group of consecutive transactions that are scheduled together, with the rows that they declare.
type Stage struct {
	Transactions []Transaction
	Rows         []Row
	// Claimed returns the index in Rows of the row that name refers to, or false if it refers to no row. name
	// comes from a [dtt.Claim], by which the transaction tree states a row's intermediate value in advance.
	Claimed func(name dtt.Unit) (row uint32, ok bool)
}

// Transaction describes the accesses that one transaction has declared.
type Transaction struct {
	Accesses []Access // grouped by row, and within a row by unit
	IsAlone  bool
}

// Access is a row or a part of a row ([Unit]), with the mode in which a transaction touches it.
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

// Row is a row that is accessed in a stage, a group of a block's transactions that are scheduled together.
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

// HotCount says, for one row and one node of a transaction tree, how many of the node's transactions conflict
// with other transactions at that row.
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
	// hotStageRows is how many rows count towards the block's totals from each group of consecutive
	// transactions that is executed together. The most contended rows of the group are taken. A row that some
	// group leaves out is undercounted.
	hotStageRows = 256
	// hotRowsMax limits the total number of contended rows ([HotRow]) that are kept for all nodes of a
	// transaction tree. If the tree has many nodes, each node keeps fewer rows than requested.
	hotRowsMax = 1 << 18
)
