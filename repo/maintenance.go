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

// Fsck reads every stored byte, and reports damaged packs, refs, pools and logs, and missing objects.
func (r *Repo) Fsck(ctx context.Context) (FsckReport, error) {
	return maintenance.Fsck(ctx, r.in)
}

// RepairStorage repairs a damaged repository, with missing objects from its remotes or from the given paths.
func (r *Repo) RepairStorage(ctx context.Context, from ...string) (StorageRepairReport, error) {
	return maintenance.Repair(ctx, r.in, from...)
}

// GC removes unreachable objects, except for objects that an undo of the newest operations would need.
func (r *Repo) GC(ctx context.Context) (GCReport, error) {
	return maintenance.GC(ctx, r.in)
}

// ParseRetention reads an age such as 12h, 90d, 4w or 7y, or a number of commits.
func ParseRetention(text string) (Retention, error) { return maintenance.ParseRetention(text) }

// Prune removes the transactions and states of old blocks, and collects garbage while others go on writing.
// The repository becomes shallow, and earlier operations can no longer be undone.
func (r *Repo) Prune(ctx context.Context, req PruneRequest) (PruneReport, error) {
	return maintenance.Prune(ctx, r.in, req)
}

// MoveValues moves the long values of tables, which are stored outside their rows. It moves them to the
// volumes (separate folders or object stores) if toVolumes is set, and otherwise back to the storage that
// holds the rows.
func (r *Repo) MoveValues(ctx context.Context, toVolumes bool) (GCReport, error) {
	return maintenance.MoveValues(ctx, r.in, toVolumes)
}

// ErrRemains is returned by Erase, beside a result whose Places say where.
var ErrRemains = erase.ErrRemains

// Erase removes the earlier values of a row's fields from the whole history. Their current values stay.
// It fails with ErrRemains if a copy is left that it cannot remove.
func (r *Repo) Erase(ctx context.Context, req EraseRequest) (EraseResult, error) {
	return erase.Erase(ctx, r.in, req)
}

// Verify executes every block again, oldest first, and checks signatures, rights, orders, verdicts and roots.
func (r *Repo) Verify(ctx context.Context, req VerifyRequest) (VerifyResult, error) {
	return maintenance.Verify(ctx, r.in, req)
}
