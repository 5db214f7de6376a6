package repo

import (
	"aergo/ops/exchange"
	"aergo/ops/resolve"
)

type (
	resolveService = resolve.Service
	// ResolveRequest names open cells of a row and their new values.
	ResolveRequest = resolve.Request
	// Decision describes the outcome of Decide.
	Decision = resolve.Decision
	// RowMove is a row that a decision has given a new key.
	RowMove = resolve.RowMove
	// OpenCell is a cell with the value that a branch shows.
	OpenCell = exchange.OpenCell
	// Claim is one of the competing values of a conflicting cell.
	Claim = exchange.Claim
	// RepairRequest asks to redo an excluded transaction with changes of its own.
	RepairRequest = resolve.RepairRequest
	// RepairResult describes the outcome of Repair.
	RepairResult = resolve.RepairResult
	// RowChange is a change of one row in a repair.
	RowChange = resolve.RowChange
	// ReplayRequest asks for a replay of excluded transactions.
	ReplayRequest = resolve.ReplayRequest
	// ReplayResult describes the outcome of Replay.
	ReplayResult = resolve.ReplayResult
	// Renewal is a call that was signed again.
	Renewal = resolve.Renewal
)

// ErrNoSuchChange says that a repair sets a field that the transaction does not set.
var ErrNoSuchChange = resolve.ErrNoSuchChange

// ErrSeveral says that a choice fits more than one value.
var ErrSeveral = resolve.ErrSeveral
