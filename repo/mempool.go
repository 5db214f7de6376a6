package repo

import (
	"context"

	"aergo/ops/mempool"
	"aergo/repo/object"
	"aergo/repo/ref"
)

type (
	// SealedSubmissions describes a block that was made from submitted batches.
	SealedSubmissions = mempool.SealedSubmissions
	// SealPolicy says when accepted submissions become a block.
	SealPolicy = mempool.SealPolicy
	// Submission is a signed batch for a branch.
	Submission = mempool.Submission
	// SubmissionState is the state of a submission.
	SubmissionState = mempool.SubmissionState
	// Until says which stage a submitted batch must reach before the caller stops waiting.
	Until = mempool.Until
	// SubmitResult is the status of a submission.
	SubmitResult = mempool.SubmitResult
	// Submitter accepts signed batches.
	Submitter = mempool.Submitter
	// SubmitRequest asks for the submission of operations.
	SubmitRequest = mempool.SubmitRequest
	// Threshold says how large an amount a change must move in a column to count as a large change rather
	// than an ordinary change.
	Threshold = mempool.Threshold
	// SubmittedLines is the status of a submission that was built from JSON lines of operations.
	SubmittedLines = mempool.SubmittedLines
)

// The states of a submission.
const (
	// MaxSubmissionBytes bounds the size of a submitted batch, including the chunks that hold its
	// transactions.
	MaxSubmissionBytes  = mempool.MaxSubmissionBytes
	SubmissionAccepted  = mempool.SubmissionAccepted  // the batch has a receipt, and is in no block yet
	SubmissionSealed    = mempool.SubmissionSealed    // a block holds the batch
	SubmissionFinal     = mempool.SubmissionFinal     // the network's delegates have made that block final
	SubmissionRefused   = mempool.SubmissionRefused   // no later block can hold the batch; Refusal says why
	SubmissionTakenBack = mempool.SubmissionTakenBack // the block with the batch was undone
	UntilNow            = mempool.UntilNow            // do not wait
	UntilBlock          = mempool.UntilBlock          // wait for a block that holds the batch
	UntilFinal          = mempool.UntilFinal          // wait until that block is final; the zero value
)

var (
	// ErrClosed says that a repository was used after Close.
	ErrClosed = mempool.ErrClosed
	// ErrNoSubmission says that a batch was never submitted here.
	ErrNoSubmission = mempool.ErrNoSubmission
	// ErrFull says that too many bytes of accepted batches wait for a block.
	ErrFull = mempool.ErrFull
	// ErrNotSubmittable says that a remote accepts no submissions.
	ErrNotSubmittable = mempool.ErrNotSubmittable
)

// Submission waits until the batch id has reached the stage until on a branch, and returns its status.
func (r *Repo) Submission(ctx context.Context, name ref.Name, id object.Hash, until Until) (SubmitResult, error) {
	return mempool.Await(ctx, r.in, name, id, until)
}

// SealSubmissions makes one block of the accepted batches of a branch, in the order of their receipts.
func (r *Repo) SealSubmissions(ctx context.Context, name ref.Name) (SealedSubmissions, error) {
	return mempool.SealSubmissions(ctx, r.in, name)
}

// KeepSealing seals accepted batches into blocks until ctx is done, and then seals one last time.
func (r *Repo) KeepSealing(ctx context.Context, p SealPolicy) error {
	return mempool.RunSealer(ctx, r.in, p)
}

// Submit verifies a batch, and executes it on top of the branch's head and the batches accepted before it.
func (r *Repo) Submit(ctx context.Context, s Submission) (SubmitResult, error) {
	return mempool.Submit(ctx, r.in, s)
}
