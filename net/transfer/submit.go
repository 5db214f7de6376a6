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

func (m *submit) size() int { return 5 }
func (m *submit) append(b []byte) []byte {
	b = object.AppendText(appendHead(b, m, numberSubmit), string(m.Branch))
	b = object.AppendBytes(object.AppendBytes(b, m.Batch), m.Seal)
	return object.AppendList(b, m.Chunks, object.AppendBytes)
}

func (m *submit) read(r *object.Reader) {
	m.Branch = readOptionalName(r)
	m.Batch, m.Seal = slices.Clone(r.Bytes(object.MaxSizeBytes)), slices.Clone(r.Bytes(object.SealSize))
	for n := r.Array(object.MaxChunks); n > 0 && r.Err() == nil; n-- {
		m.Chunks = append(m.Chunks, slices.Clone(r.Bytes(object.MaxSizeBytes)))
	}
}

func (m *follow) size() int { return 4 }
func (m *follow) append(b []byte) []byte {
	b = object.AppendHash(object.AppendText(appendHead(b, m, numberFollow), string(m.Branch)), m.Batch)
	return object.AppendUint(b, m.Wait.Stage())
}
func (m *follow) read(r *object.Reader) {
	m.Branch, m.Batch, m.Wait = readName(r), r.Hash(), mempool.UntilStage(r.UintMax(mempool.MaxStage))
}

func (m *submitReply) size() int { return 13 }
func (m *submitReply) append(b []byte) []byte {
	b = appendHead(b, m, numberSubmitted)
	b = m.Failed.appendTo(b)
	b = object.AppendText(b, string(m.Branch))
	b = object.AppendHash(b, m.Batch)
	b = object.AppendUint(b, uint64(max(0, slices.Index(states(), m.State))))
	if m.Receipt == nil {
		b = object.AppendArray(b, 0)
	} else {
		b = object.AppendArray(object.AppendArray(b, 1), 2)
		b = object.AppendBytes(object.AppendBytes(b, m.Receipt.Record), m.Receipt.Seal[:])
	}
	b = object.AppendUint(object.AppendHash(b, m.Block), m.Height)
	b = object.AppendExclusions(object.AppendRuns(b, m.Runs), m.SubmitResult.Excluded)
	return object.AppendText(object.AppendBool(b, m.Changed), clip(m.Refusal))
}

func (m *submitReply) read(r *object.Reader) {
	m.Failed.read(r)
	m.Branch, m.Batch = readOptionalName(r), r.Hash()
	m.State = states()[r.UintMax(uint64(len(states())-1))]
	if r.Array(1) == 1 {
		r.ArrayOf(2)
		record, seal := slices.Clone(r.Bytes(object.MaxSizeBytes)), r.Bytes(object.SealSize)
		if r.Err() == nil {
			receipt, err := branch.ReadPoolReceipt(record, seal)
			if err != nil {
				r.Fail("%v", err)
			}
			m.Receipt = &receipt
		}
	}
	m.Block, m.Height, m.Runs = r.Hash(), r.Uint(), r.Runs()
	m.Excluded = r.Exclusions(m.Runs)
	for i := range m.Excluded {
		m.Excluded[i].Key, m.Excluded[i].Found = slices.Clone(m.Excluded[i].Key), slices.Clone(m.Excluded[i].Found)
	}
	m.Changed, m.Refusal = readBool(r), r.Text(maxTextBytes)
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

// submit handles a submit or follow request by calling do. The peer needs only read permission, because the
// batch's author is responsible for the batch, not the peer that delivers it.
func (s *Server) submit(
	ctx context.Context, w *wire, r Repository, do func(context.Context, repo.Submitter) (repo.SubmitResult, error),
) error {
	to, ok := r.(repo.Submitter)
	if !ok {
		return fmt.Errorf("%w: the repository %w", ErrProtocol, repo.ErrNotSubmittable)
	}

	var answer submitReply
	err := keepWaiting(ctx, w, func(ctx context.Context) error {
		out, err := do(ctx, to)
		answer.Failed = refusalOf(err)
		if err == nil {
			answer.SubmitResult = out
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	return w.send(&answer)
}

// Submit implements repo.Submitter. A submission that is repeated after a lost connection is accepted only
// once.
func (c *Client) Submit(ctx context.Context, s repo.Submission) (repo.SubmitResult, error) {
	m := &submit{s}
	if size := len(m.append(nil)); size > c.opts.limits.requestBytes {
		return repo.SubmitResult{}, fmt.Errorf("%w: a submission of %d bytes", ErrTooLarge, size)
	}
	return c.requestSubmission(ctx, m)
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

// Submission implements repo.Submitter.
func (c *Client) Submission(ctx context.Context, name ref.Name, batch object.Hash, until repo.Until) (repo.SubmitResult, error) {
	return c.requestSubmission(ctx, &follow{name, batch, until})
}

func (c *Client) requestSubmission(ctx context.Context, m message) (repo.SubmitResult, error) {
	var out *submitReply
	err := c.withStream(ctx, func(w *wire) error {
		err := w.send(m)
		if err == nil {
			out, err = await[*submitReply](w)
		}
		return err
	})
	if err == nil {
		err = out.Failed.failure()
	}
	if err != nil {
		return repo.SubmitResult{}, err
	}
	return out.SubmitResult, nil
}

var (
	_ repo.Submitter = (*Client)(nil)
	_ repo.Governor  = (*Client)(nil)
)
