package repo

import (
	"context"

	"aergo/ops/erase"
	"aergo/ops/maintenance"
	"aergo/ops/walk"
)

type (
	// Problem is one fault in the stored files.
	Problem = maintenance.Problem
	// FsckReport counts the stored data, and lists its faults.
	FsckReport = maintenance.FsckReport
	// VerifyRequest holds the options of Verify.
	VerifyRequest = maintenance.VerifyRequest
	// VerifyResult counts the blocks, transactions and signatures that a Verify has found valid.
	VerifyResult = maintenance.VerifyResult
	// GCReport compares a repository before and after a garbage collection.
	GCReport = walk.GCReport
	// Retention says how much history Prune keeps.
	Retention = maintenance.Retention
	// PruneRequest holds the options of Prune.
	PruneRequest = maintenance.PruneRequest
	// PruneReport is the result of Prune.
	PruneReport = maintenance.PruneReport
	// Hold is history that is old enough to be pruned, but that Prune has kept because a merge will need it.
	Hold = maintenance.Hold
	// StorageRepairReport lists the repairs that RepairStorage made and the problems that remain.
	StorageRepairReport = maintenance.RepairReport
	// EraseRequest selects the values that Erase removes.
	EraseRequest = erase.Request
	// Place is where a repository has a text.
	Place = erase.Place
	// EraseResult describes the outcome of Erase.
	EraseResult = erase.Result
)

// ParseRetention reads an age such as 12h, 90d, 4w or 7y, or a number of commits.
func ParseRetention(text string) (Retention, error) { return maintenance.ParseRetention(text) }

// ErrRemains is returned by Erase, beside a result whose Places say where.
var ErrRemains = erase.ErrRemains

// Erase removes the earlier values of a row's fields from the whole history. Their current values stay.
// It fails with ErrRemains if a copy is left that it cannot remove.
func (r *Repo) Erase(ctx context.Context, req EraseRequest) (EraseResult, error) {
	return erase.Erase(ctx, r.in, req)
}
