package resolve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/contract/lang"
	"aergo/contract/vm"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table"
)

// A call names its function by a digest, so it cannot run once the function has been changed. The call's
// author can then sign the call again, in a new batch. That batch depends only on the original call, the
// current function and the signing key. So two clones that sign the same call again make the same batch, and
// a merge counts it once.

// Renewal describes the attempt to sign an excluded call again, because the call could not run in the form in
// which it was first signed.
type Renewal struct {
	Original exchange.TxID
	Author   object.Identity // the author of the original
	Call     table.Call
	// Why is the reason why the call stays excluded. It is empty if the call was signed again.
	Why string
	// IsOthers is true if the call stays excluded because only its author, another user, may sign it.
	IsOthers bool

	Transaction exchange.TxID   // the replacement; zero if the call stays excluded
	Did         edit.CallResult // the replacement's result, events and changes
}

// excludedCall is an excluded transaction that calls a contract.
type excludedCall struct {
	*vm.Call
	originalTx
	steps uint64 // the call's step limit
}

// excludedCalls returns the calls that are excluded at a block, grouped by batch and in batch order.
func excludedCalls(ctx context.Context, l *branch.Ledger, at branch.Block) (map[object.Hash][]excludedCall, error) {
	excluded, err := explain.ExcludedAt(ctx, l, at)
	if err != nil {
		return nil, err
	}

	calls := map[object.Hash][]excludedCall{}
	chunks := branch.ChunkReader{Chain: l.Chain}
	note := func(t branch.StoredTx) error {
		if t.Tx.Kind != object.TransactionCall {
			return nil
		}
		// Skip a call that names a caller other than the author of its batch: that author never made the call
		// in their own name.
		if c, err := vm.ReadCall(t.Tx, l.Runtime.Prepare(t.Chunk.Names)); err == nil && c.Caller == t.Batch.Author.Key {
			calls[t.Batch.ID] = append(calls[t.Batch.ID], excludedCall{c, originalTx{t.Batch, t.Index}, t.Tx.CostLimit})
		}
		return nil
	}
	for _, id := range slices.SortedFunc(maps.Keys(excluded), exchange.TxID.Compare) {
		err := chunks.Each(ctx, id.Batch, []object.Run{{First: id.Index, Count: 1}}, note)
		if plumbing.IgnoreLacking(err) != nil { // a shallow clone may lack old excluded transactions
			return nil, err
		}
	}
	return calls, nil
}

// functionAt returns the function that c calls, as defined at a block, or nil if it does not exist there.
func functionAt(ctx context.Context, l *branch.Ledger, at branch.Block, c *vm.Call) (*lang.Function, error) {
	runtime, knowsCalls := l.Runtime.(*vm.Runtime)
	if !knowsCalls {
		return nil, nil
	}
	found, err := runtime.Find(branch.NewOverlay(ctx, runtime, l.State(at)), c.Contract)
	if _, ok := errors.AsType[*lang.Refusal](err); ok || err == nil && (found == nil || found.Interface == nil) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return found.Function(c.Function), nil
}

// isOutdated reports whether a call needs a new signature to run: either its function has changed, or the
// repository's default identity signed it with a key that is no longer valid.
func (s *replayJob) isOutdated(ctx context.Context, call excludedCall) (bool, error) {
	l := s.ledger
	f, err := functionAt(ctx, l, s.head, call.Call)
	if err != nil || f == nil || f.Digest != call.Digest {
		return f != nil, err
	}
	if l.Directory.KeyState(call.Caller) != directory.Revoked && l.Directory.Bearer(call.Caller).Until >= s.change.Repo.Now() {
		return false, nil
	}

	_, signer, err := s.signers(ctx)
	return err == nil && isEarlierKey(l.Directory, call.Caller, signer.Identity.Key), err
}

// isEarlierKey reports whether the keys other and own differ, but belong or belonged to the same name in the
// Directory.
func isEarlierKey(d *directory.Directory, other, own directory.Key) bool {
	name := d.Bearer(own).Name
	return other != own && name != "" && d.Bearer(other).Name == name
}

// renewalBlock collects excluded contract calls that are signed again, as new transactions that go into one
// block.
type renewalBlock struct {
	sealer, author branch.Signer
	overlay        *branch.Overlay
	originals      []excludedCall
	batches        []branch.Batch
}

// renew signs a call again for the next block, or reports why it stays excluded.
func (s *replayJob) renew(ctx context.Context, call excludedCall) error {
	if s.renewing == nil {
		sealer, author, err := s.signers(ctx)
		if err != nil {
			return err
		}
		overlay := s.view(ctx).WithBlock(branch.After(s.head, s.change.Repo.Now()))
		s.renewing = &renewalBlock{sealer: sealer, author: author, overlay: overlay}
	}

	out := Renewal{
		Original: call.id(), Author: call.batch.Author,
		Call: table.Call{Contract: call.Contract, Function: call.Function, Args: call.Args, Steps: call.steps},
	}
	err := s.checkRenewable(ctx, call, &out)
	if err == nil && out.Why == "" {
		err = s.sign(ctx, call, &out)
	}
	if err != nil {
		return err
	}

	s.out.Calls = append(s.out.Calls, out)
	if out.Why != "" {
		s.out.Excluded = append(s.out.Excluded, exchange.Exclusion{Transaction: out.Original, Reason: object.ReasonContract, Words: out.Why})
		return nil
	}
	s.out.Applied++
	if len(s.renewing.originals) == object.MaxOrderItems {
		return s.sealRenewed(ctx)
	}
	return nil
}

// checkRenewable sets out.Why if the call must not be signed again, regardless of its result.
func (s *replayJob) checkRenewable(ctx context.Context, call excludedCall, out *Renewal) error {
	l, own := s.ledger, s.renewing.author.Identity.Key
	name := call.Contract + "." + call.Function
	switch isEarlier := isEarlierKey(l.Directory, call.Caller, own); {
	case call.Caller != own && !isEarlier:
		out.Why, out.IsOthers = name+": "+vm.Changed, true
		return nil
	case isEarlier && !s.isNamed:
		out.Why = name + ": it was signed with an earlier key of yours; if you made the call, replay it by its ID"
		return nil
	}

	// Type checks catch arguments that no longer fit, but not swapped parameters of the same type. So compare
	// the parameter names.
	mark, err := l.Block(ctx, call.batch.Mark.Block)
	if err != nil {
		return err
	}
	before, err := functionAt(ctx, l, mark, call.Call)
	if err != nil && !plumbing.IsLacking(err) {
		return err
	}
	current, err := functionAt(ctx, l, s.head, call.Call)
	if err == nil && before != nil && before.Digest == call.Digest && parametersMoved(parametersOf(before), parametersOf(current)) {
		out.Why = fmt.Sprintf("%s: its parameters have changed from (%s) to (%s)",
			name, strings.Join(parametersOf(before), ", "), strings.Join(parametersOf(current), ", "))
	}
	return err
}

func parametersOf(f *lang.Function) []string {
	return lists.Map(f.Parameters, func(p lang.Column) string { return p.Name })
}

// parametersMoved reports whether the number of parameters has changed, or a parameter has moved to another
// position.
func parametersMoved(before, after []string) bool {
	for i, name := range before {
		if at := slices.Index(after, name); at >= 0 && at != i {
			return true
		}
	}
	return len(before) != len(after)
}

// sign runs an excluded contract call against the current version of its function, and stores the call,
// signed again, as a new batch. If the call is refused, it sets out.Why instead.
func (s *replayJob) sign(ctx context.Context, call excludedCall, out *Renewal) error {
	c, block := s.change, s.renewing
	p := branch.NewPendingBatch(s.head)
	w := edit.CallWriter{
		Ctx: ctx, Repo: c.Repo, Ledger: c.Ledger, Overlay: block.overlay, Pending: p,
		SignedAt: min(call.TimeMillis, block.overlay.Next().Now),
	}
	var err error
	if out.Did, err = w.Write(&out.Call); errors.Is(err, edit.ErrRefused) {
		out.Why = strings.TrimPrefix(err.Error(), edit.ErrRefused.Error()+": ")
		return nil
	}
	if err := cmp.Or(err, p.CloseChunk(c.Writer, true)); err != nil {
		return err
	}

	originals := append(call.batch.Originals(), object.Original{MarkHeight: call.batch.Mark.Height, Batch: call.batch.ID, Index: call.index})
	author := block.author
	author.Identity.Name = call.batch.Author.Name // keyrings may have different names for the same key
	batch, err := branch.PutBatch(c.Writer, &object.Batch{
		Lineage: call.batch.Lineage, TimeMillis: call.batch.TimeMillis, Mark: call.batch.Mark,
		Scope: call.batch.Scope, Count: p.Count(), Chunks: p.Closed,
		Message:    fmt.Sprintf("Sign %s anew\n\nIn place of %s.%d", s.nameOf(ctx, call.id()), call.batch.ID, call.index),
		Extensions: object.WithOriginals(p.Extensions(), originals[max(0, len(originals)-object.MaxOriginals):]),
	}, author)
	if err != nil {
		return err
	}

	undecided, err := c.Ledger.Undecided(ctx, s.head, batch)
	if err == nil && len(undecided) == 0 { // the same batch was already picked from another branch
		out.Why = fmt.Sprintf("%s.%s: %s.0 already replaces it on this branch", call.Contract, call.Function, batch.ID.Short())
		return s.sealRenewed(ctx) // the overlay has run the call, so start a new one
	}
	out.Transaction = exchange.TxID{Batch: batch.ID}
	block.originals, block.batches = append(block.originals, call), append(block.batches, batch)
	return err
}

// sealRenewed makes the block that drops the original calls and applies their replacements.
func (s *replayJob) sealRenewed(ctx context.Context) error {
	block := s.renewing
	s.renewing = nil
	if block == nil || len(block.batches) == 0 {
		return nil
	}

	drop, pick := object.Order{Kind: object.OrderDrop, Message: s.message}, object.Order{Kind: object.OrderPick, Message: s.message}
	var dropped, picked []branch.Span
	for i, call := range block.originals {
		drop.Items = append(drop.Items, selectOne(call.id()))
		dropped = append(dropped, call.dropSpan())
		pick.Items = append(pick.Items, object.Selection{Batch: block.batches[i].ID, Count: 1})
		picked = append(picked, branch.Span{Batch: block.batches[i], Order: 2, Count: 1})
	}
	if err := s.seal(ctx, block.overlay.Next(), []object.Order{drop, pick}, append(dropped, picked...), block.sealer); err != nil {
		return err
	}
	return s.checkReplayedRows(ctx, s.head)
}
