package mempool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"aergo/branch"
	"aergo/branch/dirtyrows"
	"aergo/format/oplines"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/renumber"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table"
)

// SubmitRequest asks for the submission of operations.
type SubmitRequest struct {
	Remote  string   // name, path or address of a remote; empty for this repository
	Branch  ref.Name // branch of the remote; empty for the name of the branch that is checked out
	Message string
	As      string // identity that signs; empty for the usual one
	// Author names the person who did the work, if that is not the signer. Only the signer vouches for it.
	Author string    `json:",omitempty"`
	Date   time.Time // time that the author states; zero for now
	Wait   Until     // how long to wait after the receipt; zero for UntilFinal
	// FinalAbove lists thresholds for amounts. If a batch exceeds one of them, it is marked as large, and the
	// request waits until the batch is final, whatever Wait says. If the field Each is set, single input
	// lines are marked instead, and package gather waits for them. Amounts are measured when the lines are
	// signed, so a batch that is passed in the field Signed is not measured again.
	FinalAbove []Threshold `json:",omitempty"`
	// Offer has the terms of payment, for a network with fees.
	Offer object.Offer `json:",omitzero"`
	// Transactions come first in the batch, before the transactions that are made from the input lines.
	Transactions [][]table.Spec `json:",omitempty"`
	// Patience is how long to keep resubmitting the batch while the network is busy; 0 for no retries.
	Patience time.Duration `json:",omitempty"`
	// Each makes the input lines independent of each other: a line that cannot be applied is left out, and is
	// reported in SubmittedLines.Lines. If no line is left, no batch is made and no error is returned. The
	// input may have at most MaxEachLines lines.
	Each bool `json:",omitempty"`
	// Hold makes the request only sign the batch, without submitting it. The batch is returned in
	// [SubmittedLines.Signed].
	Hold bool `json:",omitempty"`
	// Signed, if set, is submitted instead of a batch built from lines of operations. It is a batch that an
	// earlier request with Hold has returned. A branch applies the batch once, however often it is submitted.
	Signed *Submission `json:",omitempty"`
}

// SubmittedLines is the status of a submission whose transactions were given as lines of text, each
// describing operations.
type SubmittedLines struct {
	SubmitResult
	Transactions uint64
	Unchanged    uint64 // lines left out, since they would change nothing
	// IsLarge is set if the batch exceeds one of the thresholds in the request's field FinalAbove. It is not
	// set if the request has the option Each, which applies the thresholds to each line of operations instead
	// of the whole batch.
	IsLarge bool `json:",omitempty"`
	// Grown lists the columns whose type is widened to fit a value.
	Grown []edit.WidenedColumn
	// Exceptions are the values that do not fit their column's type, and are therefore stored as texts.
	Exceptions []table.Exceptions `json:",omitempty"`
	// Counters records, for each edited counter column, whether the edits add a difference to the value or
	// overwrite it.
	Counters table.Tallies `json:",omitempty"`
	// Lines has an element for each input line, including blank lines. It is set only if SubmitRequest.Each
	// is set.
	Lines []Line `json:",omitempty"`
	// Signed is the signed batch, which has not been submitted. It is set if the request asks only for
	// signing (SubmitRequest.Hold), and the batch includes at least one input line.
	Signed *Submission `json:",omitempty"`
}

// Wait waits for the submission, and updates its status.
func (s *SubmittedLines) Wait(ctx context.Context, to Submitter, until Until) error {
	after, err := to.Submission(ctx, s.Branch, s.Batch, until)
	if err != nil {
		return err
	}
	s.Update(after)
	return nil
}

// Update replaces the status by a later one. It keeps the first receipt, which the Submitter may have
// discarded since.
func (s *SubmittedLines) Update(after SubmitResult) {
	if given := s.Receipt; given != nil {
		after.Receipt = given
		after.Changed = !after.Held() || !given.Kept(after.Runs, after.Excluded)
	}
	s.SubmitResult = after
}

// LineError says which line, from 1, cannot be applied.
type LineError struct {
	Line int
	Err  error
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }
func (e *LineError) Unwrap() error { return e.Err }

// SignLines reads operations, one on each line, and makes a signed batch of them. The result out has the
// counts of lines and transactions, but no status yet. out is valid even if the error wraps ErrNothing.
func SignLines(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, on BaseState, in io.Reader, req SubmitRequest,
) (s Submission, out SubmittedLines, err error) {
	if req.Signed != nil {
		return *req.Signed, out, nil
	}

	signer, err := r.Signer(ctx, cmp.Or(req.As, r.Opts.Identity))
	if err != nil {
		return s, out, err
	}
	signer.Identity.Name = cmp.Or(req.Author, plumbing.AuthorName(l.Directory, signer.Identity))

	var w *lineWriter
	begin := func() (*lineWriter, error) { return newLineWriter(ctx, r, l, on, req) }
	if req.Each {
		w, out.Lines, err = writeEach(ctx, in, begin)
	} else if w, err = begin(); err == nil {
		err = w.writeAll(in)
		out.IsLarge = w.takeIsLarge()
	}
	if err != nil {
		return s, out, err
	}
	if err := w.enforceConstraints(ctx); err != nil {
		return s, out, err
	}
	if err := w.pending.CloseChunk(w.scratch, true); err != nil {
		return s, out, err
	}

	out.Exceptions, out.Counters = w.normalizer.Exceptions(), w.counter.Take()
	out.Transactions, out.Unchanged, out.Grown = w.pending.Count(), w.unchanged, w.normalizer.Grown()
	if out.Transactions == 0 {
		return s, out, fmt.Errorf("submit: %w: no line would change anything", plumbing.ErrNothing)
	}

	at := edit.CommitRequest{Date: req.Date}.TimeMillis(r.Now())
	s, err = w.sign(ctx, signer, req, on, at)
	return s, out, err
}

// sign signs the transactions that w has finished encoding as one batch, and returns the batch as a
// submission. The batch has the time atMillis, and is based on the block on.Mark.
func (w *lineWriter) sign(
	ctx context.Context, by branch.Signer, req SubmitRequest, on BaseState, atMillis uint64,
) (Submission, error) {
	p, mark := w.pending, on.Mark
	_, record, seal, err := branch.SignBatch(&object.Batch{
		Lineage: w.ledger.Directory.Lineage, Message: req.Message, TimeMillis: atMillis, Mark: object.Mark{Block: mark.ID, Height: mark.Height},
		Count: p.Count(), Chunks: p.Closed, Extensions: req.Offer.AddTo(on.AppendOrigin(p.Extensions())),
	}, by)
	if err != nil {
		return Submission{}, err
	}

	s := Submission{Branch: req.Branch, Batch: record, Seal: seal[:]}
	for _, chunk := range p.Closed {
		data, err := w.scratch.Get(ctx, chunk.Hash)
		if err != nil {
			return Submission{}, err
		}
		s.Chunks = append(s.Chunks, data)
	}
	return s, nil
}

// lineWriter builds transactions from operations. Each transaction is executed on the state that the earlier
// transactions have left.
type lineWriter struct {
	ledger     *branch.Ledger
	overlay    *branch.Overlay
	pending    *branch.PendingBatch
	scratch    *store.Scratch
	state      state.Tree // the state beneath the overlay
	schemas    *query.Schemas
	author     *table.Author
	normalizer *edit.Normalizer
	counter    *edit.CounterWriter
	calls      edit.CallWriter
	meters     []*amountMeter
	sizeBytes  int
	unchanged  uint64

	branch    ref.Name
	checked   state.Tree      // the last state that has met the constraints
	unchecked *dirtyrows.Rows // the changes since; nil if there are no constraints
}

// lineCacheBytes bounds the tree nodes that a lineWriter keeps, if its ledger has no cache. Every line looks
// up a row, and would decode the upper levels again.
const lineCacheBytes = 8 << 20

// newLineWriter returns a lineWriter whose transactions are based on the state in the argument on.
// req.Transactions have already been added to the returned writer.
func newLineWriter(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, on BaseState, req SubmitRequest) (*lineWriter, error) {
	l = plumbing.AsUpgraded(l) // only an upgraded repository accepts the batch
	scratch, err := store.NewScratch(ctx, l.Objects)
	if err != nil {
		return nil, err
	}
	p := branch.NewPendingBatch(on.Mark)
	l.SetTime(p, r.Now())

	nodes := l.Nodes
	if nodes == nil {
		nodes = state.NewBriefCache(l.Objects, lineCacheBytes)
	}
	tree := l.State(on.Head).Cached(nodes)
	overlay := branch.NewOverlay(ctx, renumber.GuardSubmission(l.Runtime), tree).WithRows(on.Changes).WithBlock(p.Next(on.Head))
	w := &lineWriter{
		ledger: l, overlay: overlay, pending: p, scratch: scratch, state: tree, author: table.NewAuthor(p.Open).Follow(l.Edition),
		calls: edit.CallWriter{Ctx: ctx, Repo: r, Ledger: l, Overlay: overlay, Pending: p, As: req.As}, branch: req.Branch,
	}
	if err := w.watchConstraints(ctx, on); err != nil {
		return nil, err
	}
	w.dropCaches(ctx)

	for _, threshold := range req.FinalAbove {
		meter, err := newAmountMeter(threshold, branch.NewOverlay(ctx, l.Runtime, tree).WithRows(on.Changes), w.schemas)
		if err != nil {
			return nil, err
		}
		w.meters = append(w.meters, meter)
	}

	for _, specs := range req.Transactions {
		if err := w.write(specs); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// dropCaches discards the writer's cached information about tables.
func (w *lineWriter) dropCaches(ctx context.Context) {
	w.schemas = query.NewSchemas(ctx, w.overlay)
	w.normalizer = edit.NewNormalizer(ctx, w.state, w.overlay)
	w.normalizer.ComputeColumns(ctx, w.calls.Repo, w.ledger, w.state, w.branch)
	w.counter = edit.NewCounterWriter(ctx, w.normalizer, w.state)
}

// writeAll writes lines up to the first that cannot be applied, which is a LineError.
func (w *lineWriter) writeAll(in io.Reader) error {
	return oplines.Read(in, w.schemas.KeyTypes, func(line int, specs []table.Spec) error {
		if err := w.write(specs); err != nil {
			return &LineError{line, err}
		}
		return nil
	})
}

func (w *lineWriter) write(specs []table.Spec) error {
	if c := specs[0].Call; c != nil {
		before := w.pending.Open.SizeBytes()
		if _, err := w.calls.Write(c); err != nil {
			return err
		}
		return w.finishTransaction(w.pending.Open.SizeBytes() - before)
	}
	before, specs, err := w.normalizer.Normalize(specs)
	if err != nil {
		return err
	}
	for _, define := range before {
		if _, err := w.add([]table.Spec{define}); err != nil {
			return err
		}
	}
	changed, err := w.counter.Write(specs, w.add)
	if err == nil && !changed {
		w.unchanged++
	}
	return err
}

// add appends a transaction with the operations in specs, which are already normalized, to the batch that is
// being built. It skips a transaction that changes nothing.
func (w *lineWriter) add(specs []table.Spec) (changed bool, err error) {
	p := w.pending
	payload, err := w.author.AppendPayload(nil, w.overlay, edit.DeclareForcedRows(w.overlay, specs))
	if errors.Is(err, table.ErrRowTooLarge) {
		return false, hint.With(fmt.Errorf("%w for a submission", edit.WithRowName(specs, err)),
			"aergo submit cannot send a row of this size; use aergo apply FILE, aergo commit and aergo push instead")
	}
	if err != nil {
		return false, edit.WrapRefusal(err)
	}
	tx := object.Transaction{Payload: payload}
	changed, excluded, err := w.overlay.Try(&tx, w.ledger.Runtime.Prepare(p.Open.Names()))
	switch {
	case err != nil:
		return false, err
	case excluded != nil && excluded.Reason == object.ReasonRule:
		return false, edit.Refusal(excluded) // this error names the rule
	case excluded != nil:
		return false, fmt.Errorf("%w: %s", edit.ErrRefused, excluded.Reason)
	case !changed:
		return false, nil
	}
	p.Open.Add(&tx)
	return true, w.finishTransaction(len(payload))
}

// finishTransaction adds the transaction that was just written to the submission's totals. It lets each of
// w.meters measure the amounts that the transaction moves, and adds sizeBytes to the submission's size. It
// closes the current chunk of transactions if that chunk is full.
func (w *lineWriter) finishTransaction(sizeBytes int) error {
	for _, meter := range w.meters {
		if err := meter.measure(w.overlay); err != nil {
			return err
		}
	}

	w.sizeBytes += sizeBytes
	if w.sizeBytes > MaxSubmissionBytes {
		return hint.With(fmt.Errorf("%w: a submission is limited to %d bytes", plumbing.ErrTooLarge, MaxSubmissionBytes),
			"make the change in a clone, then run aergo commit and aergo push")
	}
	p := w.pending
	closed := len(p.Closed)
	if err := p.CloseChunk(w.scratch, false); err != nil {
		return err
	}
	if len(p.Closed) > closed {
		w.author = table.NewAuthor(p.Open).Follow(w.ledger.Edition)
	}
	return nil
}

// takeIsLarge reports whether the transactions that were written since the previous call of takeIsLarge
// exceed a threshold for large batches.
func (w *lineWriter) takeIsLarge() (isLarge bool) {
	for _, meter := range w.meters {
		isLarge = meter.takeIsLarge() || isLarge
	}
	return isLarge
}

// CheckReceipt checks that the reply out refers to the submission s, and that the receipt in the reply has a
// valid signature.
func CheckReceipt(l *branch.Ledger, s Submission, out SubmitResult) error {
	if out.Batch != object.Sum(s.Batch) || out.Branch != s.Branch {
		return fmt.Errorf("submit: %w: the reply is for a different submission", branch.FaultReceipt)
	}
	if out.Receipt == nil {
		return nil // the batch was decided earlier, and its receipt discarded
	}
	if out.Receipt.Batch != out.Batch || out.Receipt.Lineage != l.Directory.Lineage {
		return fmt.Errorf("submit: %w: the receipt is for a different batch", branch.FaultReceipt)
	}
	if err := out.Receipt.Verify(); err != nil {
		return fmt.Errorf("submit: %w: %w", branch.FaultReceiptSeal, err)
	}
	return nil
}
