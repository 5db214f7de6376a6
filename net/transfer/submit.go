package transfer

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// submit is the message that submits a signed batch. It is answered by a submitReply before the batch is in a
// block. A batch without a branch is a change of the Directory, and is answered only once it is final.
type submit struct{ repo.Submission }

// follow is the message that requests the status of a submitted batch. It is answered by a submitReply,
// immediately or when the batch reaches the state in Wait.
type follow struct {
	Branch ref.Name
	Batch  object.Hash
	Wait   repo.Until
}

// submitReply reports the status of a batch, or why it was rejected.
type submitReply struct {
	Failed refusal // Code is empty on success
	repo.SubmitResult
}

// states returns the states of a submission, indexed by their numbers on the wire.
func states() []repo.SubmissionState {
	return []repo.SubmissionState{
		"", repo.SubmissionAccepted, repo.SubmissionSealed, repo.SubmissionRefused, repo.SubmissionTakenBack, repo.SubmissionFinal,
	}
}

func (m *submit) fields(c *coder) {
	c.begin(numberSubmit, 5)
	c.optionalName(&m.Branch)
	c.copiedBytes(&m.Batch, object.MaxSizeBytes)
	c.copiedBytes(&m.Seal, object.SealSize)
	c.List(&m.Chunks, object.MaxChunks, func(chunk *[]byte) { c.copiedBytes(chunk, object.MaxSizeBytes) })
}

func (m *follow) fields(c *coder) {
	c.begin(numberFollow, 4)
	c.name(&m.Branch)
	c.Hash(&m.Batch)
	stage := m.Wait.Stage()
	c.UintMax(&stage, mempool.MaxStage)
	if c.IsDecoding() {
		m.Wait = mempool.UntilStage(stage)
	}
}

func (m *submitReply) fields(c *coder) {
	c.begin(numberSubmitted, 13)
	c.refusal(&m.Failed)
	c.optionalName(&m.Branch)
	c.Hash(&m.Batch)
	state := max(0, slices.Index(states(), m.State))
	c.UintMax(&state, len(states())-1)
	if c.IsDecoding() {
		m.State = states()[state]
	}
	if c.optional(m.Receipt != nil) {
		c.Array(2)
		c.Field(&m.Receipt, appendReceipt, readReceipt)
	}
	c.Hash(&m.Block)
	c.Uint(&m.Height)
	c.Field(&m.Runs, object.AppendRuns, (*object.Reader).Runs)
	c.Field(&m.Excluded, object.AppendExclusions, func(r *object.Reader) []object.Exclusion {
		all := r.Exclusions(m.Runs)
		for i := range all {
			all[i].Key, all[i].Found = slices.Clone(all[i].Key), slices.Clone(all[i].Found)
		}
		return all
	})
	c.Bool(&m.Changed)
	c.sentence(&m.Refusal)
}

func appendReceipt(b []byte, receipt *branch.PoolReceipt) []byte {
	return object.AppendBytes(object.AppendBytes(b, receipt.Record), receipt.Seal[:])
}

func readReceipt(r *object.Reader) *branch.PoolReceipt {
	receipt, err := branch.ReadPoolReceipt(slices.Clone(r.Bytes(object.MaxSizeBytes)), r.Bytes(object.SealSize))
	if err != nil {
		r.Fail("%v", err)
	}
	return &receipt
}

// submitTo hands a batch to a branch, or to the Directory.
func submitTo(ctx context.Context, to repo.Submitter, s repo.Submission) (repo.SubmitResult, error) {
	if s.Branch != "" {
		return to.Submit(ctx, s)
	}
	governor, ok := to.(repo.Governor)
	if !ok {
		return repo.SubmitResult{}, fmt.Errorf("the Directory %w", repo.ErrNotSubmittable)
	}
	done, err := governor.Govern(ctx, s)
	return repo.SubmitResult{Batch: done.Batch, State: repo.SubmissionFinal, Block: done.Block, Height: done.Height}, err
}

// submit handles a submit, a submitGroup or a follow. The peer needs only read permission, because the
// batch's author is responsible for the batch, not the peer that delivers it.
func (s *Server) submit(ctx context.Context, w *wire, r Repository, request message) error {
	to, ok := r.(repo.Submitter)
	if !ok {
		return fmt.Errorf("%w: the repository %w", ErrProtocol, repo.ErrNotSubmittable)
	}

	var replies []message
	err := keepWaiting(ctx, w, func(ctx context.Context) error {
		switch m := request.(type) {
		case *submit:
			replies = []message{replyOf(submitTo(ctx, to, m.Submission))}
		case *submitGroup:
			replies = submitAll(ctx, to, m.Submits)
		case *follow:
			if w.version >= versionGroups {
				replies = []message{replyOf(followBriefly(ctx, to, m))}
			} else {
				replies = []message{replyOf(to.Submission(ctx, m.Branch, m.Batch, m.Wait))}
			}
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	return w.send(replies...)
}

func replyOf(out repo.SubmitResult, err error) *submitReply {
	if err != nil {
		return &submitReply{Failed: refusalOf(err)}
	}
	return &submitReply{SubmitResult: out}
}

// Govern implements repo.Governor. A change that is repeated after a lost connection is applied only once.
func (c *Client) Govern(ctx context.Context, s repo.Submission) (repo.DirectoryChangeResult, error) {
	s.Branch = ""
	out, err := c.Submit(ctx, s)
	if err == nil && (out.Batch != object.Sum(s.Batch) || !out.Held()) {
		err = fmt.Errorf("%w: the response is for a different change", ErrProtocol)
	}
	return repo.DirectoryChangeResult{Block: out.Block, Height: out.Height, Batch: out.Batch}, err
}

var (
	_ repo.Submitter = (*Client)(nil)
	_ repo.Governor  = (*Client)(nil)
)
