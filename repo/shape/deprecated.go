package shape

import (
	"aergo/consensus/lightclient"
	"aergo/repo"
)

// The names of these types up to aergo 0.3. Other shapes embed Prepared, Shared and Submitted
// under these names, because the names of the embedded fields are promised too.
type (
	// Deprecated: use FieldBlame.
	Blamed = FieldBlame
	// Deprecated: use CallResult.
	Called = CallResult
	// Deprecated: use ExecuteResult.
	Executed = ExecuteResult
	// Deprecated: use WidenedColumn.
	Grown = WidenedColumn
	// Deprecated: use PartialClone.
	Lacking = PartialClone
	// Deprecated: use BlockExclusions.
	LeftOut = BlockExclusions
	// Deprecated: use DisputeDetails.
	Listed = DisputeDetails
	// Deprecated: use RepositoryName.
	Named = RepositoryName
	// Deprecated: use PendingSummary.
	Prepared = PendingSummary
	// Deprecated: use ReceiptVerdict.
	Promised = ReceiptVerdict
	// Deprecated: use CallOutcome.
	Ran = CallOutcome
	// Deprecated: use Settlement.
	Settled = Settlement
	// Deprecated: use BatchSummary.
	Shared = BatchSummary
	// Deprecated: use BlockDetails.
	Shown = BlockDetails
	// Deprecated: use FinalityStatus.
	Standing = FinalityStatus
	// Deprecated: use SubmitResult.
	Submitted = SubmitResult
	// Deprecated: use CallOutput.
	Told = CallOutput
	// Deprecated: use TypedName.
	Typed = TypedName
	// Deprecated: use UnexecutedBlocks.
	Unexecuted = UnexecutedBlocks
)

// OfBlamed calls OfFieldBlame.
//
// Deprecated: use OfFieldBlame.
func OfBlamed(b repo.FieldBlame) FieldBlame {
	return OfFieldBlame(b)
}

// OfCalled calls OfCallResult.
//
// Deprecated: use OfCallResult.
func OfCalled(c repo.CallResult) CallResult {
	return OfCallResult(c)
}

// OfExecuted calls OfExecuteResult.
//
// Deprecated: use OfExecuteResult.
func OfExecuted(e repo.ExecuteResult) ExecuteResult {
	return OfExecuteResult(e)
}

// OfLacking calls OfPartialClone.
//
// Deprecated: use OfPartialClone.
func OfLacking(p *repo.Partial) *PartialClone {
	return OfPartialClone(p)
}

// OfLeftOut calls OfBlockExclusions.
//
// Deprecated: use OfBlockExclusions.
func OfLeftOut(b repo.Block) BlockExclusions {
	return OfBlockExclusions(b)
}

// OfListed calls OfDisputeDetails.
//
// Deprecated: use OfDisputeDetails.
func OfListed(c repo.Conflict) DisputeDetails {
	return OfDisputeDetails(c)
}

// OfPrepared calls OfPendingSummary.
//
// Deprecated: use OfPendingSummary.
func OfPrepared(p repo.PendingSummary) PendingSummary {
	return OfPendingSummary(p)
}

// OfShared calls OfBatchSummary.
//
// Deprecated: use OfBatchSummary.
func OfShared(s *repo.SubmittedLines) BatchSummary {
	return OfBatchSummary(s)
}

// OfShown calls OfBlockDetails.
//
// Deprecated: use OfBlockDetails.
func OfShown(b repo.Block) BlockDetails {
	return OfBlockDetails(b)
}

// OfSubmitted calls OfSubmitResult.
//
// Deprecated: use OfSubmitResult.
func OfSubmitted(s repo.SubmitResult) SubmitResult {
	return OfSubmitResult(s)
}

// OfTold calls OfCallOutput.
//
// Deprecated: use OfCallOutput.
func OfTold(t *lightclient.VerifiedCall) CallOutput {
	return OfCallOutput(t)
}

// OfUnexecuted calls OfUnexecutedBlocks.
//
// Deprecated: use OfUnexecutedBlocks.
func OfUnexecuted(u *repo.UnexecutedBlocks) *UnexecutedBlocks {
	return OfUnexecutedBlocks(u)
}
