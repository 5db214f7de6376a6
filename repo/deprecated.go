package repo

import "context"

// The names of these types up to aergo 0.3.
type (
	// Deprecated: use FieldBlame.
	Blamed = FieldBlame
	// Deprecated: use Brancher.
	Branching = Brancher
	// Deprecated: use CallResult.
	Called = CallResult
	// Deprecated: use Maintainer.
	Caring = Maintainer
	// Deprecated: use CloneResult.
	Cloned = CloneResult
	// Deprecated: use CommitResult.
	Committed = CommitResult
	// Deprecated: use ContractCaller.
	Contracting = ContractCaller
	// Deprecated: use DirectoryChangeResult.
	DirectoryChanged = DirectoryChangeResult
	// Deprecated: use API.
	Door = API
	// Deprecated: use EraseResult.
	Erased = EraseResult
	// Deprecated: use ExecuteResult.
	Executed = ExecuteResult
	// Deprecated: use FetchResult.
	Fetched = FetchResult
	// Deprecated: use Administrator.
	Governing = Administrator
	// Deprecated: use WidenedColumn.
	Grown = WidenedColumn
	// Deprecated: use ImportResult.
	Imported = ImportResult
	// Deprecated: use SkippedTx.
	Kept = SkippedTx
	// Deprecated: use StorageRepairReport.
	MendReport = StorageRepairReport
	// Deprecated: use MergeResult.
	Merged = MergeResult
	// Deprecated: use Merger.
	Merging = Merger
	// Deprecated: use PendingSummary.
	Prepared = PendingSummary
	// Deprecated: use ReceiptVerdict.
	Promised = ReceiptVerdict
	// Deprecated: use Prover.
	Proving = Prover
	// Deprecated: use PullResult.
	Pulled = PullResult
	// Deprecated: use PushResult.
	Pushed = PushResult
	// Deprecated: use Reader.
	Reading = Reader
	// Deprecated: use RemoteMergeResult.
	RemoteMerged = RemoteMergeResult
	// Deprecated: use ColumnRename.
	Renaming = ColumnRename
	// Deprecated: use RepairResult.
	Repaired = RepairResult
	// Deprecated: use ReplayResult.
	Replayed = ReplayResult
	// Deprecated: use ResetResult.
	ResetDone = ResetResult
	// Deprecated: use NameResolution.
	Resolved = NameResolution
	// Deprecated: use RestoreResult.
	Restored = RestoreResult
	// Deprecated: use RevertResult.
	Reverted = RevertResult
	// Deprecated: use Rewriter.
	Reworking = Rewriter
	// Deprecated: use SchemaChangeResult.
	SchemaChanged = SchemaChangeResult
	// Deprecated: use Settlement.
	Settled = Settlement
	// Deprecated: use Syncer.
	Sharing = Syncer
	// Deprecated: use SubmitResult.
	Submitted = SubmitResult
	// Deprecated: use BatchSubmitter.
	Submitting = BatchSubmitter
	// Deprecated: use UnexecutedBlocks.
	Unexecuted = UnexecutedBlocks
	// Deprecated: use UpgradeResult.
	Upgraded = UpgradeResult
	// Deprecated: use VerifyResult.
	Verified = VerifyResult
	// Deprecated: use Editor.
	Working = Editor
)

// The names of these constants up to aergo 0.3.
const (
	// Deprecated: use TrackedTableField.
	TieField = TrackedTableField
	// Deprecated: use TrackedFilesTable.
	TiesTable = TrackedFilesTable
)

// EditionToTell calls EditionToAnnounce.
//
// Deprecated: use EditionToAnnounce.
func (r *Repo) EditionToTell(ctx context.Context) (req DirectoryChange, needed bool, err error) {
	return r.EditionToAnnounce(ctx)
}

// Mend calls RepairStorage.
//
// Deprecated: use RepairStorage.
func (r *Repo) Mend(ctx context.Context, from ...string) (StorageRepairReport, error) {
	return r.RepairStorage(ctx, from...)
}
