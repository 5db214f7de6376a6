package repo

import (
	"aergo/ops/exchange"
	"aergo/ops/resolve"
)

type (
	resolveService = resolve.Service
	// ResolveRequest names open cells of a row and their new values, and Decision describes the result.
	ResolveRequest = resolve.Request
	Decision       = resolve.Decision
	// OpenCell is a cell with the value that a branch shows, and Claim is what stands against that.
	OpenCell = exchange.OpenCell
	Claim    = exchange.Claim
	// RepairRequest asks to redo an excluded transaction with each RowChange; Repaired describes the commit.
	RepairRequest = resolve.RepairRequest
	Repaired      = resolve.Repaired
	RowChange     = resolve.RowChange
	// ReplayRequest asks for a replay, Replayed describes it, and Renewal is a call that it had to sign
	// again.
	ReplayRequest = resolve.ReplayRequest
	Replayed      = resolve.Replayed
	Renewal       = resolve.Renewal
)

// ErrNoSuchChange says that a repair sets a field that the transaction does not set.
var ErrNoSuchChange = resolve.ErrNoSuchChange

// ErrSeveral says that a choice fits more than one value.
var ErrSeveral = resolve.ErrSeveral
