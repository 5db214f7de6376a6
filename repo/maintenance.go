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
	// VerifyRequest says what to verify.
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
	// Hold is old history that Prune has kept for a merge.
	Hold = maintenance.Hold
	// StorageRepairReport says what RepairStorage has done and what is still wrong.
	StorageRepairReport = maintenance.RepairReport
	// EraseRequest says what to erase, and EraseResult what was erased.
	EraseRequest = erase.Request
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

// GC removes unreachable objects, except those that an undo of the newest operations would need.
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

// MoveValues moves the long values of tables to the volumes, or back beside the rows.
func (r *Repo) MoveValues(ctx context.Context, toVolumes bool) (GCReport, error) {
	return maintenance.MoveValues(ctx, r.in, toVolumes)
}

// Erase removes the earlier values of a row's fields from the whole history. Their current values stay.
func (r *Repo) Erase(ctx context.Context, req EraseRequest) (EraseResult, error) {
	return erase.Erase(ctx, r.in, req)
}

// Verify executes every block again, oldest first, and checks signatures, rights, orders, verdicts and roots.
func (r *Repo) Verify(ctx context.Context, req VerifyRequest) (VerifyResult, error) {
	return maintenance.Verify(ctx, r.in, req)
}
