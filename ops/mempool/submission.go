package mempool

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/blobstore"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

var (
	// ErrNoSubmission says that a batch was never submitted here.
	ErrNoSubmission = problem.New("repo.no-submission", "submission not found")
	// ErrFull says that too many bytes of accepted batches wait for a block.
	ErrFull = problem.New("repo.full", "the submission queue is full")
	// ErrNotSubmittable says that a remote accepts no submissions.
	ErrNotSubmittable = problem.New("repo.not-submittable", "does not accept submissions")
)

// MaxSubmissionBytes bounds a batch with its chunks. Larger ones have to be committed and pushed.
const MaxSubmissionBytes = 4 << 20

// Submission is a signed batch for a branch.
type Submission struct {
	Branch ref.Name // empty for a change of the Directory
	Batch  []byte   // encoded record
	Seal   []byte   // signature of the author
	Chunks [][]byte // encoded chunks, in the batch's order
}

// SizeBytes returns the total size of the encoded batch and of the chunks that hold its transactions.
func (s *Submission) SizeBytes() int {
	size := len(s.Batch)
	for _, c := range s.Chunks {
		size += len(c)
	}
	return size
}

// submissionOf returns an accepted batch as it was submitted.
func submissionOf(to ref.Name, a *branch.AcceptedBatch) Submission {
	return Submission{Branch: to, Batch: a.Record, Seal: a.Seal[:], Chunks: a.Data}
}

// SubmissionState is the state of a submission.
type SubmissionState string

// The states of a submission.
const (
	SubmissionAccepted  SubmissionState = "accepted"   // the batch has a receipt, and is in no block yet
	SubmissionSealed    SubmissionState = "sealed"     // a block holds the batch
	SubmissionFinal     SubmissionState = "final"      // the network's delegates have made that block final
	SubmissionRefused   SubmissionState = "refused"    // no later block can hold the batch; Refusal says why
	SubmissionTakenBack SubmissionState = "taken-back" // the block with the batch was undone
)

// Until selects the state that a submission must reach before the caller stops waiting.
type Until uint8

// The states to wait for. The zero value is the one that cannot be overturned. In a repository that its owner
// runs alone, a block is final immediately.
const (
	UntilFinal Until = iota // wait until a final block holds the batch
	UntilBlock              // wait for a block that holds the batch
	UntilNow                // do not wait
)

// MaxStage is the [Until.Stage] of UntilFinal.
const MaxStage = uint64(UntilNow)

// Stage numbers the states in the order in which a submission reaches them, from 0 for UntilNow. The
// protocols carry this number.
func (u Until) Stage() uint64 { return MaxStage - uint64(u) }

// UntilStage is the inverse of [Until.Stage].
func UntilStage(stage uint64) Until { return Until(MaxStage - stage) }

// MarshalJSON implements json.Marshaler.
func (u Until) MarshalJSON() ([]byte, error) { return json.Marshal(u.Stage()) }

// UnmarshalJSON implements json.Unmarshaler.
func (u *Until) UnmarshalJSON(data []byte) error {
	var stage uint64
	err := json.Unmarshal(data, &stage)
	*u = UntilStage(min(stage, MaxStage))
	return err
}

// SubmitResult is the status of a submission.
type SubmitResult struct {
	Branch  ref.Name
	Batch   object.Hash
	State   SubmissionState
	Receipt *branch.PoolReceipt // nil if there is no receipt, or it has been discarded

	// The block that holds the batch, and the verdicts on the batch's transactions, in the order of the
	// transactions.
	Block    object.Hash
	Height   uint64
	Runs     []object.Run
	Excluded []object.Exclusion

	Changed bool   // the verdicts differ from the receipt, or no block holds the batch
	Refusal string // why no block can hold the batch
}

// Verdicts returns the block's verdicts or, if no block holds the batch, the verdicts that the receipt
// predicts.
func (s *SubmitResult) Verdicts() ([]object.Run, []object.Exclusion) {
	if !s.Held() && s.Receipt != nil {
		return s.Receipt.Runs, s.Receipt.Excluded
	}
	return s.Runs, s.Excluded
}

// Exclusions returns the excluded transactions, with reasons in words.
func (s *SubmitResult) Exclusions() []exchange.Exclusion {
	_, list := s.Verdicts()
	out := make([]exchange.Exclusion, len(list))
	for i := range list {
		out[i] = exchange.ExclusionOf(s.Batch, list[i])
	}
	return out
}

// Held reports whether a block holds the batch.
func (s *SubmitResult) Held() bool { return s.State == SubmissionSealed || s.State == SubmissionFinal }

// Settled reports whether the batch has stopped waiting for a block: it is in a block, or can never enter
// one.
func (s *SubmitResult) Settled() bool { return s.State != SubmissionAccepted }

// Reached reports whether the submission has reached the state until. delegated says whether delegates run
// the repository.
func (s *SubmitResult) Reached(until Until, delegated bool) bool {
	switch until {
	case UntilBlock:
		return s.Settled()
	case UntilFinal:
		return s.Settled() && (!delegated || s.State != SubmissionSealed)
	}
	return true
}

// Submitter accepts signed batches. Repositories implement it, and some remotes.
type Submitter interface {
	// Submit accepts a batch, and returns a receipt before any block holds the batch. It is idempotent: a
	// batch that was submitted before gets its existing receipt.
	Submit(ctx context.Context, s Submission) (SubmitResult, error)
	// Submission waits until a submitted batch has progressed as far as the argument until specifies, and
	// returns the batch's status.
	Submission(ctx context.Context, name ref.Name, batch object.Hash, until Until) (SubmitResult, error)
}

// Submit verifies a batch, and executes it on top of the branch's head and the batches accepted before it. It
// stores the batch, and returns a signed receipt with the verdicts. The next block of SealSubmissions
// includes the batch; readers do not see it earlier. Concurrent submissions share a write.
//
// The error wraps ErrNotPermitted if the author may not write on the branch, ErrFull if too many batches are
// waiting, a BusyError if the network is overloaded, branch.ErrAhead if a call is signed too far ahead of the
// clock, ErrTooLarge, branch.ErrInvalid, object.ErrMalformed, or an error of package governance.
func Submit(ctx context.Context, r *plumbing.Repository, s Submission) (SubmitResult, error) {
	release, err := LockRows(ctx, r, s)
	if err != nil {
		return SubmitResult{}, fmt.Errorf("submit: %w", err)
	}
	defer release()
	return SubmitLocked(ctx, r, s)
}

// SubmitLocked is like Submit, for a caller that has called LockRows.
func SubmitLocked(ctx context.Context, r *plumbing.Repository, s Submission) (SubmitResult, error) {
	a, err := readSubmission(ctx, r, s)
	if err == nil {
		err = checkLeastFee(ctx, r, a)
	}
	if err == nil {
		err = checkFiles(ctx, r, a)
	}
	if err == nil {
		err = checkQuota(ctx, r, s, a)
	}
	if err != nil {
		return SubmitResult{}, fmt.Errorf("submit: %w", err)
	}
	out, err := Of(r).submit(ctx, r, s.Branch, a)
	if errors.Is(err, store.ErrNotFound) && r.Capabilities().AwaitsFinality && Of(r).awaitMark(ctx, s.Branch, a.Batch.Mark) {
		out, err = Of(r).submit(ctx, r, s.Branch, a)
	}
	if err != nil {
		return SubmitResult{}, fmt.Errorf("submit: %w", err)
	}
	return out, nil
}

// readSubmission decodes and validates a submission to a branch, like ReadBatch. It normally leaves the
// signature to checkSeals, which verifies a whole group of submissions at once. But it verifies a batch that
// refers to files immediately, because the files are sent to other delegates before checkSeals runs.
func readSubmission(ctx context.Context, r *plumbing.Repository, s Submission) (*branch.AcceptedBatch, error) {
	defer MeterOf(r).Begin(StageDecode)()

	if err := s.Branch.Check(); err != nil {
		return nil, err
	}
	a, l, err := readUnverified(ctx, r, s)
	if err == nil && a.Batch.NamesValues() {
		err = checkSeal(l.Keys, a)
	}
	return a, err
}

// ReadBatch decodes a submission, which may be a change of the Directory. It checks size, lineage and
// signature, but not whether the batch may enter a block.
func ReadBatch(ctx context.Context, r *plumbing.Repository, s Submission) (*branch.AcceptedBatch, error) {
	a, l, err := readUnverified(ctx, r, s)
	if err == nil {
		err = checkSeal(l.Keys, a)
	}
	return a, err
}

// checkSeal checks the signature of a batch.
func checkSeal(keys *key.Cache, a *branch.AcceptedBatch) error {
	if err := keys.Verify(key.Public(a.Batch.Author.Key), key.DomainBatch, a.Batch.Lineage, a.Batch.ID, a.Seal); err != nil {
		return fmt.Errorf("changes %s: %w: %w", a.Batch.ID.Short(), branch.FaultBatchSeal, err)
	}
	return nil
}

// checkSeals returns the errors of the batches that have a bad signature, by their index. It verifies the
// signatures in bulk, which takes half as long as one by one.
func checkSeals(ctx context.Context, l *branch.Ledger, count int, batch func(i int) *branch.AcceptedBatch) (map[int]error, error) {
	if count > 1 {
		v := key.NewVerifier(l.Keys)
		v.Grow(count)
		for i := range count {
			a := batch(i)
			v.Add(key.Public(a.Batch.Author.Key), key.DomainBatch, a.Batch.Lineage, a.Batch.ID, a.Seal)
		}
		if err := v.VerifyAll(ctx, l.Workers.Workers()); !errors.Is(err, key.ErrBadSignature) {
			return nil, err
		}
	}
	bad := map[int]error{}
	for i := range count {
		if err := checkSeal(l.Keys, batch(i)); err != nil {
			bad[i] = err
		}
	}
	return bad, nil
}

// readUnverified is like ReadBatch, but does not verify the signature.
func readUnverified(ctx context.Context, r *plumbing.Repository, s Submission) (*branch.AcceptedBatch, *branch.Ledger, error) {
	if size := s.SizeBytes(); size > MaxSubmissionBytes {
		return nil, nil, fmt.Errorf("submission of %d bytes: %w: the limit is %d", size, plumbing.ErrTooLarge, MaxSubmissionBytes)
	}
	a, err := branch.ReadAcceptedBatch(s.Batch, s.Seal, s.Chunks)
	if err != nil {
		return nil, nil, err
	}
	if err := checkNoLongValues(a); err != nil {
		return nil, nil, fmt.Errorf("changes %s: %w", a.Batch.ID.Short(), err)
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, nil, err
	}
	return a, l, checkRecord(l, a.Batch)
}

// checkRecord refuses a batch that is empty, or was signed for another repository.
func checkRecord(l *branch.Ledger, b branch.Batch) error {
	if b.Count == 0 {
		return hint.With(fmt.Errorf("changes %s: %w: %w: it is empty", b.ID.Short(), branch.ErrInvalid, plumbing.ErrNothing),
			"the submission contains no changes; submit at least one line that changes a row")
	}
	if home := l.Directory.Lineage; b.Lineage != home {
		return hint.With(fmt.Errorf("changes %s: %w: %w: its lineage is %s, but this repository's is %s",
			b.ID.Short(), branch.FaultBatchLineage, branch.ErrForeign, b.Lineage.Short(), home.Short()),
			"nothing was submitted; submit from a clone of the repository that is to receive the change")
	}
	return nil
}

// checkNoLongValues refuses a batch that refers to long values, which are stored outside its chunks and so
// cannot travel in a submission. It also refuses a batch whose record says that it refers to long values or
// files, if no chunk refers to a file.
func checkNoLongValues(a *branch.AcceptedBatch) error {
	if !a.Batch.NamesValues() {
		return nil
	}
	isFile := func(c *object.Chunk) bool { return len(object.FilesIn(c.Names)) > 0 }
	for _, chunk := range a.Chunks {
		if len(object.ValuesIn(chunk.Names)) > 0 || !slices.ContainsFunc(a.Chunks, isFile) {
			return hint.With(fmt.Errorf("%w: a submission cannot contain rows above 63 KiB", plumbing.ErrTooLarge),
				"make the change in a clone, then run aergo commit and aergo push")
		}
	}
	return nil
}

// checkFiles refuses a batch that names files whose contents are not stored locally. Otherwise it sends the
// contents to the other delegates.
func checkFiles(ctx context.Context, r *plumbing.Repository, a *branch.AcceptedBatch) error {
	files, err := FilesOf(a.Batch.Batch, a.Data)
	if err != nil {
		return err
	}
	absent, err := blobstore.FindAbsent(r, files)
	if err != nil {
		return err
	}
	if len(absent) > 0 {
		return hint.With(fmt.Errorf("changes %s: file %s: %w: upload it first, or push a commit",
			a.Batch.ID.Short(), absent[0].Hash.Short(), blobstore.ErrNotHere),
			"the receiver lacks a file that the submission refers to; in a clone, store it with aergo file put, then run aergo "+
				"commit and aergo push")
	}
	return blobstore.Spread(ctx, r, files)
}

// FilesOf returns the files that a batch with these chunks names.
func FilesOf(b *object.Batch, chunks [][]byte) (blobstore.Set, error) {
	files := blobstore.Set{}
	if !b.NamesValues() {
		return files, nil
	}
	for _, data := range chunks {
		named, err := object.NamedFiles(data)
		if err != nil {
			return nil, err
		}
		for _, ref := range named {
			files[ref] = struct{}{}
		}
	}
	return files, nil
}

// checkQuota refuses a batch that would exceed the repository's quota, unless it has been accepted before: a
// client that repeats a submission must not be told that it was refused.
func checkQuota(ctx context.Context, r *plumbing.Repository, s Submission, a *branch.AcceptedBatch) error {
	quotaErr := r.CheckQuota(int64(s.SizeBytes()))
	if quotaErr == nil {
		return nil
	}
	if _, err := currentStatus(ctx, r, s.Branch, a.Batch.ID); err == nil {
		return nil
	}
	return quotaErr
}
