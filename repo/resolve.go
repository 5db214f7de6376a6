package repo

import (
	"aergo/repo/exchange"
	"aergo/repo/resolve"
)

type (
	resolving = resolve.Verbs
	// ResolveRequest names open cells of a row and what they are to have, and Decision describes the decision.
	ResolveRequest = resolve.Request
	Decision       = resolve.Decision
	// OpenCell is a cell with the value that a branch shows, and Claim is what stands against that.
	OpenCell = exchange.OpenCell
	Claim    = exchange.Claim
	// RepairRequest asks for an excluded transaction with other values, and Repaired describes its commit.
	RepairRequest = resolve.RepairRequest
	Repaired      = resolve.Repaired
	// RowChange has new values for fields of one row.
	RowChange = resolve.RowChange
)

var (
	// ErrNoSuchChange says that a repair sets a field that the transaction does not set.
	ErrNoSuchChange = resolve.ErrNoSuchChange
	// ErrSeveral says that a choice fits more than one value.
	ErrSeveral = resolve.ErrSeveral
)
