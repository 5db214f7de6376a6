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
	// Verified counts the blocks, transactions and signatures that a Verify has found valid.
	Verified = maintenance.Verified
	// GCReport compares a repository before and after a garbage collection.
	GCReport = walk.GCReport
	// MendReport says what Mend has done and what is still wrong.
	MendReport = maintenance.RepairReport
	// EraseRequest says what to erase, and Erased what was erased.
	EraseRequest = erase.Request
	// Erased describes the outcome of Erase.
	Erased = erase.Erased
)

// Fsck reads every stored byte, and reports damaged packs, refs, pools and logs, and missing objects.
func (r *Repo) Fsck(ctx context.Context) (FsckReport, error) {
	return maintenance.Fsck(ctx, r.in)
}

// Mend repairs a damaged repository, with missing objects from its remotes or from the given paths.
func (r *Repo) Mend(ctx context.Context, from ...string) (MendReport, error) {
	return maintenance.Repair(ctx, r.in, from...)
}

// GC removes unreachable objects, except those that an undo of the newest operations would need.
func (r *Repo) GC(ctx context.Context) (GCReport, error) {
	return maintenance.GC(ctx, r.in)
}

// MoveValues moves the long values of tables to the volumes, or back beside the rows.
func (r *Repo) MoveValues(ctx context.Context, toVolumes bool) (GCReport, error) {
	return maintenance.MoveValues(ctx, r.in, toVolumes)
}

// Erase removes the earlier values of a row's fields from the whole history. Their current values stay.
func (r *Repo) Erase(ctx context.Context, req EraseRequest) (Erased, error) {
	return erase.Erase(ctx, r.in, req)
}

// Verify executes every block again, oldest first, and checks signatures, rights, orders, verdicts and roots.
func (r *Repo) Verify(ctx context.Context, req VerifyRequest) (Verified, error) {
	return maintenance.Verify(ctx, r.in, req)
}
