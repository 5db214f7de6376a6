package shape

import (
	"aergo/consensus/lightclient"
	"aergo/repo"
)

// Blamed is the name of FieldBlame up to aergo 0.3.
//
// Deprecated: use FieldBlame.
type Blamed = FieldBlame

// Called is the name of CallResult up to aergo 0.3.
//
// Deprecated: use CallResult.
type Called = CallResult

// Executed is the name of ExecuteResult up to aergo 0.3.
//
// Deprecated: use ExecuteResult.
type Executed = ExecuteResult

// Grown is the name of WidenedColumn up to aergo 0.3.
//
// Deprecated: use WidenedColumn.
type Grown = WidenedColumn

// Lacking is the name of PartialClone up to aergo 0.3.
//
// Deprecated: use PartialClone.
type Lacking = PartialClone

// LeftOut is the name of BlockExclusions up to aergo 0.3.
//
// Deprecated: use BlockExclusions.
type LeftOut = BlockExclusions

// Listed is the name of DisputeDetails up to aergo 0.3.
//
// Deprecated: use DisputeDetails.
type Listed = DisputeDetails

// Named is the name of RepositoryName up to aergo 0.3.
//
// Deprecated: use RepositoryName.
type Named = RepositoryName

// Prepared is the name of PendingSummary up to aergo 0.3. Other types of this package embed it under this
// name, because the name of the embedded field is part of the stable API too.
//
// Deprecated: use PendingSummary.
type Prepared = PendingSummary

// Promised is the name of ReceiptVerdict up to aergo 0.3.
//
// Deprecated: use ReceiptVerdict.
type Promised = ReceiptVerdict

// Ran is the name of CallOutcome up to aergo 0.3.
//
// Deprecated: use CallOutcome.
type Ran = CallOutcome

// Settled is the name of Settlement up to aergo 0.3.
//
// Deprecated: use Settlement.
type Settled = Settlement

// Shared is the name of BatchSummary up to aergo 0.3. Other types in this package embed it under this name,
// because the name of the embedded field is part of the stable Go API too.
//
// Deprecated: use BatchSummary.
type Shared = BatchSummary

// Shown is the name of BlockDetails up to aergo 0.3.
//
// Deprecated: use BlockDetails.
type Shown = BlockDetails

// Standing is the name of FinalityStatus up to aergo 0.3.
//
// Deprecated: use FinalityStatus.
type Standing = FinalityStatus

// Submitted is the name of SubmitResult up to aergo 0.3. Other types in this package embed it under this
// name, because the name of the embedded field is part of the Go API too.
//
// Deprecated: use SubmitResult.
type Submitted = SubmitResult

// Told is the name of CallOutput up to aergo 0.3.
//
// Deprecated: use CallOutput.
type Told = CallOutput

// Typed is the name of TypedName up to aergo 0.3.
//
// Deprecated: use TypedName.
type Typed = TypedName

// Unexecuted is the name of UnexecutedBlocks up to aergo 0.3.
//
// Deprecated: use UnexecutedBlocks.
type Unexecuted = UnexecutedBlocks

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
