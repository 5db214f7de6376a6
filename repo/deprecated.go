package repo

import "context"

// Blamed is the name of FieldBlame up to aergo 0.3.
//
// Deprecated: use FieldBlame.
type Blamed = FieldBlame

// Branching is the name of Brancher up to aergo 0.3.
//
// Deprecated: use Brancher.
type Branching = Brancher

// Called is the name of CallResult up to aergo 0.3.
//
// Deprecated: use CallResult.
type Called = CallResult

// Caring is the name of Maintainer up to aergo 0.3.
//
// Deprecated: use Maintainer.
type Caring = Maintainer

// Cloned is the name of CloneResult up to aergo 0.3.
//
// Deprecated: use CloneResult.
type Cloned = CloneResult

// Committed is the name of CommitResult up to aergo 0.3.
//
// Deprecated: use CommitResult.
type Committed = CommitResult

// Contracting is the name of ContractCaller up to aergo 0.3.
//
// Deprecated: use ContractCaller.
type Contracting = ContractCaller

// DirectoryChanged is the name of DirectoryChangeResult up to aergo 0.3.
//
// Deprecated: use DirectoryChangeResult.
type DirectoryChanged = DirectoryChangeResult

// Door is the name of API up to aergo 0.3.
//
// Deprecated: use API.
type Door = API

// Erased is the name of EraseResult up to aergo 0.3.
//
// Deprecated: use EraseResult.
type Erased = EraseResult

// Executed is the name of ExecuteResult up to aergo 0.3.
//
// Deprecated: use ExecuteResult.
type Executed = ExecuteResult

// Fetched is the name of FetchResult up to aergo 0.3.
//
// Deprecated: use FetchResult.
type Fetched = FetchResult

// Governing is the name of Administrator up to aergo 0.3.
//
// Deprecated: use Administrator.
type Governing = Administrator

// Grown is the name of WidenedColumn up to aergo 0.3.
//
// Deprecated: use WidenedColumn.
type Grown = WidenedColumn

// Imported is the name of ImportResult up to aergo 0.3.
//
// Deprecated: use ImportResult.
type Imported = ImportResult

// Kept is the name of SkippedTx up to aergo 0.3.
//
// Deprecated: use SkippedTx.
type Kept = SkippedTx

// MendReport is the name of StorageRepairReport up to aergo 0.3.
//
// Deprecated: use StorageRepairReport.
type MendReport = StorageRepairReport

// Merged is the name of MergeResult up to aergo 0.3.
//
// Deprecated: use MergeResult.
type Merged = MergeResult

// Merging is the name of Merger up to aergo 0.3.
//
// Deprecated: use Merger.
type Merging = Merger

// Prepared is the name of PendingSummary up to aergo 0.3.
//
// Deprecated: use PendingSummary.
type Prepared = PendingSummary

// Promised is the name of ReceiptVerdict up to aergo 0.3.
//
// Deprecated: use ReceiptVerdict.
type Promised = ReceiptVerdict

// Proving is the name of Prover up to aergo 0.3.
//
// Deprecated: use Prover.
type Proving = Prover

// Pulled is the name of PullResult up to aergo 0.3.
//
// Deprecated: use PullResult.
type Pulled = PullResult

// Pushed is the name of PushResult up to aergo 0.3.
//
// Deprecated: use PushResult.
type Pushed = PushResult

// Reading is the name of Reader up to aergo 0.3.
//
// Deprecated: use Reader.
type Reading = Reader

// RemoteMerged is the name of RemoteMergeResult up to aergo 0.3.
//
// Deprecated: use RemoteMergeResult.
type RemoteMerged = RemoteMergeResult

// Renaming is the name of ColumnRename up to aergo 0.3.
//
// Deprecated: use ColumnRename.
type Renaming = ColumnRename

// Repaired is the name of RepairResult up to aergo 0.3.
//
// Deprecated: use RepairResult.
type Repaired = RepairResult

// Replayed is the name of ReplayResult up to aergo 0.3.
//
// Deprecated: use ReplayResult.
type Replayed = ReplayResult

// ResetDone is the name of ResetResult up to aergo 0.3.
//
// Deprecated: use ResetResult.
type ResetDone = ResetResult

// Resolved is the name of NameResolution up to aergo 0.3.
//
// Deprecated: use NameResolution.
type Resolved = NameResolution

// Restored is the name of RestoreResult up to aergo 0.3.
//
// Deprecated: use RestoreResult.
type Restored = RestoreResult

// Reverted is the name of RevertResult up to aergo 0.3.
//
// Deprecated: use RevertResult.
type Reverted = RevertResult

// Reworking is the name of Rewriter up to aergo 0.3.
//
// Deprecated: use Rewriter.
type Reworking = Rewriter

// SchemaChanged is the name of SchemaChangeResult up to aergo 0.3.
//
// Deprecated: use SchemaChangeResult.
type SchemaChanged = SchemaChangeResult

// Settled is the name of Settlement up to aergo 0.3.
//
// Deprecated: use Settlement.
type Settled = Settlement

// Sharing is the name of Syncer up to aergo 0.3.
//
// Deprecated: use Syncer.
type Sharing = Syncer

// Submitted is the name of SubmitResult up to aergo 0.3.
//
// Deprecated: use SubmitResult.
type Submitted = SubmitResult

// Submitting is the name of BatchSubmitter up to aergo 0.3.
//
// Deprecated: use BatchSubmitter.
type Submitting = BatchSubmitter

// Unexecuted is the name of UnexecutedBlocks up to aergo 0.3.
//
// Deprecated: use UnexecutedBlocks.
type Unexecuted = UnexecutedBlocks

// Upgraded is the name of UpgradeResult up to aergo 0.3.
//
// Deprecated: use UpgradeResult.
type Upgraded = UpgradeResult

// Verified is the name of VerifyResult up to aergo 0.3.
//
// Deprecated: use VerifyResult.
type Verified = VerifyResult

// Working is the name of Editor up to aergo 0.3.
//
// Deprecated: use Editor.
type Working = Editor

// TieField is the name of TrackedTableField up to aergo 0.3.
//
// Deprecated: use TrackedTableField.
const TieField = TrackedTableField

// TiesTable is the name of TrackedFilesTable up to aergo 0.3.
//
// Deprecated: use TrackedFilesTable.
const TiesTable = TrackedFilesTable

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
