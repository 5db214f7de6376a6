package explain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ReceiptVerdict is the verdict on a transaction in the receipt of its submission.
type ReceiptVerdict struct {
	Receipt object.Hash
	Time    time.Time
	Verdict object.Verdict
	Reason  *exchange.Exclusion // nil unless the transaction is excluded
}

// receiptVerdict returns the verdict that a receipt gave on a transaction; nil if no receipt is known.
func receiptVerdict(ctx context.Context, r *plumbing.Repository, name ref.Name, tx exchange.TxID) (*ReceiptVerdict, error) {
	c, err := r.Inbox(name).Load()
	if err != nil {
		return nil, err
	}
	receipt := c.Receipt(tx.Batch)
	if receipt == nil {
		return nil, ctx.Err()
	}
	verdict, known := runset.VerdictOf(receipt.Runs, tx.Index)
	if !known {
		return nil, nil
	}
	out := &ReceiptVerdict{Receipt: receipt.ID, Time: exchange.TimeOf(receipt.TimeMillis), Verdict: verdict}
	for _, x := range receipt.Excluded {
		if x.Index == tx.Index {
			reason := exchange.ExclusionOf(tx.Batch, x)
			out.Reason = &reason
		}
	}
	return out, nil
}

// Select returns the transactions that name refers to: a single transaction (BATCH.INDEX), a whole batch, or
// the transactions applied by a block or a range FROM..TO. The name of a branch or tag always means its
// block, even if it looks like one of the other forms, as 2026.1 does.
func Select(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, name string) ([]object.Selection, error) {
	if isRef(ctx, r, ref.Name(name)) {
		return selectBlock(ctx, r, l, name)
	}

	if from, to, ok := strings.Cut(name, ".."); ok {
		return selectRange(ctx, r, l, from, to)
	}

	prefix, index, _ := strings.Cut(name, ".")
	if n, err := strconv.ParseUint(index, 10, 40); err == nil && plumbing.IsHashPrefix(prefix) {
		batch, err := batchByPrefix(ctx, r, l, prefix)
		if errors.Is(err, plumbing.ErrNoRevision) {
			batch, err = batchOfCommit(ctx, r, l, prefix)
		}
		if err != nil {
			return nil, err
		}
		if n >= batch.Count {
			return nil, hint.With(
				fmt.Errorf("%q: %w: the batch has only %d transactions, numbered from 0", name, plumbing.ErrNoRevision, batch.Count),
				"give a smaller number after the dot; aergo show COMMIT lists a commit's transactions with their IDs")
		}
		return []object.Selection{{Batch: batch.ID, First: n, Count: 1}}, nil
	}

	switch batch, err := batchByPrefix(ctx, r, l, name); {
	case errors.Is(err, plumbing.ErrNoRevision):
		return selectBlock(ctx, r, l, name)
	case err != nil:
		return nil, err
	case batch.Count == 0:
		return nil, hint.With(fmt.Errorf("batch %s: %w: it is empty", batch.ID.Short(), plumbing.ErrNothing),
			"name a commit that changed something; aergo log lists the commits, and aergo show COMMIT their changes")
	default:
		return []object.Selection{{Batch: batch.ID, First: 0, Count: batch.Count}}, nil
	}
}

func isRef(ctx context.Context, r *plumbing.Repository, name ref.Name) bool {
	if _, err := r.Refs.Branch(ctx, name); err == nil {
		return true
	}
	_, err := r.Refs.Tag(ctx, name)
	return err == nil
}

func batchByPrefix(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, prefix string) (branch.Batch, error) {
	id, err := r.BatchByPrefix(ctx, prefix)
	if err != nil {
		return branch.Batch{}, err
	}
	return l.Batch(ctx, id)
}

// batchOfCommit returns the only batch that a person has written in a commit.
func batchOfCommit(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, rev string) (branch.Batch, error) {
	b, err := query.Of(r).Show(ctx, rev)
	if err != nil {
		return branch.Batch{}, err
	}
	batches := slices.DeleteFunc(b.Batches, func(x query.Batch) bool { return x.IsAutomatic })
	if len(batches) != 1 {
		return branch.Batch{}, hint.With(fmt.Errorf("%q: %w: it has the changes of %d commits", rev, plumbing.ErrNoRevision, len(batches)),
			"name one of those; aergo show "+b.ID.Short()+" lists them")
	}
	return l.Batch(ctx, batches[0].ID)
}

// selectBlock returns all transactions that the block of a revision has applied.
func selectBlock(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, name string) ([]object.Selection, error) {
	b, err := r.Resolve(ctx, name)
	if err != nil {
		return nil, err
	}
	if !plumbing.IsHashPrefix(name) { // HEAD is the commit that the log shows there, not all that its push has brought
		shown, err := r.FindCommit(ctx, b)
		if err != nil {
			return nil, err
		}
		if shown.Absorbed.IsZero() {
			b = shown
		}
	}
	out, err := selectWithMerge(ctx, l, b)
	if err == nil && len(out) == 0 {
		err = hint.With(fmt.Errorf("commit %s: %w: it applied no changes", b.ID.Short(), plumbing.ErrNothing),
			"name a commit that changed something; aergo log lists the commits, and aergo show COMMIT their changes")
	}
	return out, err
}

// selectWithMerge is like selectApplied. But if b ends a merge that has moved rows to a new key, or has made
// room for a correction, it selects all blocks of that merge. Their own batches have the same time of
// writing.
func selectWithMerge(ctx context.Context, l *branch.Ledger, b branch.Block) ([]object.Selection, error) {
	own, err := selectApplied(ctx, l, b)
	if err != nil {
		return nil, err
	}
	hasMerge := !b.Absorbed.IsZero()
	written, isMove, err := readMoveTime(ctx, l, b, hasMerge)
	if err != nil || !isMove {
		return own, err
	}
	all := own
	for !b.Parent.IsZero() {
		b, err = l.Block(ctx, b.Parent)
		if err != nil {
			return nil, err
		}
		at, isMove, err := readMoveTime(ctx, l, b, false)
		if err != nil {
			return nil, err
		}
		isMerge := !hasMerge && !b.Absorbed.IsZero()
		if !isMerge && (!isMove || at != written) {
			break
		}
		earlier, err := selectApplied(ctx, l, b)
		if err != nil {
			return nil, err
		}
		all, hasMerge = append(earlier, all...), hasMerge || isMerge
	}
	if !hasMerge {
		return own, nil
	}
	return all, nil
}

// readMoveTime returns the time of b's batch, if it has just one, which a merge has made outside of its own
// block. With inMerge, it is the time of the last batch that the signer of the merge b has written there.
func readMoveTime(ctx context.Context, l *branch.Ledger, b branch.Block, inMerge bool) (millis uint64, ok bool, _ error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return 0, false, err
	}
	if len(body.Entries) == 0 || !inMerge && (len(body.Orders) > 0 || len(body.Entries) > 1) {
		return 0, false, nil
	}
	batch, err := l.Batch(ctx, body.Entries[len(body.Entries)-1].Batch)
	if err != nil {
		return 0, false, err
	}
	return batch.TimeMillis, batch.ByMerge(), nil
}

// selectRange returns, oldest first, the transactions that were applied in the revision range from..to,
// following only first parents. An empty revision is the checked-out head.
func selectRange(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, from, to string) ([]object.Selection, error) {
	base, err := r.Resolve(ctx, from)
	if err != nil {
		return nil, err
	}
	b, err := r.Resolve(ctx, to)
	if err != nil {
		return nil, err
	}

	var blocks [][]object.Selection
	for b.ID != base.ID {
		shown, err := findRangeStep(ctx, r, base, b)
		if err != nil {
			return nil, err
		}
		if shown.ID != b.ID {
			b = shown
			continue
		}
		if b.Parent.IsZero() || b.Height <= base.Height && b.TimeMillis < base.TimeMillis { // a pushed commit may be higher
			return nil, hint.With(
				fmt.Errorf("%s..%s: %w: the second commit does not descend from the first", from, to, plumbing.ErrNoRevision),
				"write the older commit first, as in master~3..master")
		}
		applied, err := selectApplied(ctx, l, b)
		if err != nil {
			return nil, err
		}
		blocks = append(blocks, applied)
		if b, err = l.Block(ctx, b.Parent); err != nil {
			return nil, err
		}
	}
	slices.Reverse(blocks)
	out := slices.Concat(blocks...)
	if len(out) == 0 {
		return nil, hint.With(fmt.Errorf("%s..%s: %w: these commits applied no changes", from, to, plumbing.ErrNothing),
			"name a range of commits that changed something; aergo log lists the commits")
	}
	return out, nil
}

// findRangeStep returns the block at which a range from base continues, once it has gone back to b. That is b
// itself, unless b stands for a push and base is one of the pushed commits.
func findRangeStep(ctx context.Context, r *plumbing.Repository, base, b branch.Block) (branch.Block, error) {
	if b.Absorbed.IsZero() {
		return b, nil
	}
	isEarlier, err := r.IsAncestor(ctx, base.ID, b.Parent)
	if err != nil {
		return branch.Block{}, err
	}
	if isEarlier {
		return b, nil
	}
	return r.FindCommit(ctx, b)
}

func selectApplied(ctx context.Context, l *branch.Ledger, b branch.Block) ([]object.Selection, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return nil, err
	}
	var out []object.Selection
	for i := range body.Entries {
		for _, run := range body.Entries[i].Runs {
			if run.Verdict.Applied() {
				out = append(out, object.Selection{Batch: body.Entries[i].Batch, First: run.First, Count: run.Count})
			}
		}
	}
	return out, nil
}

// Fate is the verdict on a transaction on one branch.
type Fate struct {
	Branch  ref.Name
	Verdict object.Verdict
	Block   object.Hash // the block with the verdict; zero if the clone lacks it
	Height  uint64
	Reason  *exchange.Exclusion // nil unless the transaction is excluded
	Ran     *CallOutcome        // nil unless the transaction is a call that is applied
	Circumstances
}

// Story describes a transaction, and its verdict on every branch.
type Story struct {
	Transaction exchange.TxID
	Author      object.Identity
	Message     string
	Batch       query.Batch
	Mark        object.Hash // the head on which the author signed the batch
	Fates       []Fate      // by branch; branches without a verdict are left out
	Operations  []exchange.Operation
}

// Why describes a transaction with its verdict on every branch, the deciding blocks, and the reasons.
func (v Service) Why(ctx context.Context, name string) (Story, error) {
	r := v.repo
	s, batch, err := FindTransaction(ctx, r, name)
	if err != nil {
		return Story{}, err
	}
	l := r.Loaded()
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return Story{}, err
	}
	blocks, err := blocksWith(ctx, r, l, batch.ID)
	if err != nil {
		return Story{}, err
	}
	for _, b := range branches {
		f, ok, err := verdictOn(ctx, l, b, batch, s.Transaction, blocks)
		if err != nil {
			return Story{}, err
		}
		if ok {
			s.Fates = append(s.Fates, f)
		}
	}
	if err := addCircumstances(ctx, r, l, &s); err != nil {
		return s, err
	}
	if err := addCalls(ctx, l, &s); err != nil {
		return s, err
	}
	fieldNamerAt(ctx, r, "").renameOperations(s.Operations)
	for i := range s.Fates {
		f := &s.Fates[i]
		names := fieldNamerAt(ctx, r, string(f.Branch))
		names.renameExclusion(f.Reason)
		names.renameConflict(f.Conflict)
	}
	return s, nil
}

// DecidedBy looks up a transaction by name. It returns the transaction's ID, and the hash of the last block
// up to head that gave the transaction a verdict. The hash is zero if there is no such block, or the clone
// lacks it.
func DecidedBy(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, head branch.Block, name string,
) (exchange.TxID, object.Hash, error) {
	s, batch, err := FindTransaction(ctx, r, name)
	if err != nil {
		return exchange.TxID{}, object.Hash{}, err
	}
	blocks, err := blocksWith(ctx, r, l, batch.ID)
	if err != nil {
		return exchange.TxID{}, object.Hash{}, err
	}
	f, _, err := verdictOn(ctx, l, ref.Branch{Head: head.ID}, batch, s.Transaction, blocks)
	return s.Transaction, f.Block, err
}

// verdictOn returns the verdict on tx on a branch, with the last block that decided it. It returns false if
// the branch has no verdict. If blocks is not nil, only the bodies of the blocks in it are searched.
func verdictOn(
	ctx context.Context, l *branch.Ledger, b ref.Branch, batch branch.Batch, tx exchange.TxID, blocks map[object.Hash]bool,
) (Fate, bool, error) {
	at, err := l.Block(ctx, b.Head)
	if err != nil {
		return Fate{}, false, err
	}
	runs, err := l.Verdicts(at).Runs(ctx, batch.Mark.Height, batch.ID)
	if err != nil {
		return Fate{}, false, err
	}
	verdict, ok := runset.VerdictOf(runs, tx.Index)
	if !ok {
		return Fate{}, false, nil
	}

	f := Fate{Branch: b.Name, Verdict: verdict}
	for {
		if blocks == nil || blocks[at.ID] {
			body, err := l.Body(ctx, at)
			if err != nil {
				return f, true, plumbing.IgnoreLacking(err) // the block may be beyond the boundary of a shallow clone
			}
			if f.fillFromBlock(at, body, tx) {
				return f, true, nil
			}
		}
		if at.Parent.IsZero() {
			return f, true, nil
		}
		if at, err = l.Block(ctx, at.Parent); err != nil {
			return Fate{}, false, err
		}
	}
}

// fillFromBlock reports whether block b gives tx a verdict. If so, it sets f's block and height to b's, and
// f's reason to the cause of any exclusion.
func (f *Fate) fillFromBlock(b branch.Block, body *object.Body, tx exchange.TxID) bool {
	if !slices.ContainsFunc(body.Entries, func(e object.Entry) bool { return entryDecides(&e, tx) }) {
		return false
	}

	f.Block, f.Height = b.ID, b.Height
	if x, _ := exclusionIn(body, tx); x != nil {
		reason := exchange.ExclusionOf(tx.Batch, *x)
		reason.Partial = f.Verdict == object.VerdictPartial
		f.Reason = &reason
	}
	return true
}

// Transaction returns a transaction's author, message and operations, without its verdicts on the branches.
func (v Service) Transaction(ctx context.Context, name string) (Story, error) {
	s, _, err := FindTransaction(ctx, v.repo, name)
	if err == nil {
		fieldNamerAt(ctx, v.repo, "").renameOperations(s.Operations)
	}
	return s, err
}

// FindTransaction is like [Service.Transaction], but also returns the batch that holds the transaction.
func FindTransaction(ctx context.Context, r *plumbing.Repository, name string) (Story, branch.Batch, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return Story{}, branch.Batch{}, err
	}
	items, err := Select(ctx, r, l, name)
	if err != nil {
		return Story{}, branch.Batch{}, err
	}
	if len(items) != 1 || items[0].Count != 1 {
		return Story{}, branch.Batch{}, hint.With(
			fmt.Errorf("%q: %w: name one transaction, as in 3f2a9c1e.17", name, plumbing.ErrNoRevision),
			"aergo show COMMIT lists a commit's transactions with their IDs")
	}
	batch, err := l.Batch(ctx, items[0].Batch)
	if err != nil {
		return Story{}, branch.Batch{}, err
	}
	s := Story{
		Transaction: exchange.TxID{Batch: batch.ID, Index: items[0].First}, Author: batch.Author, Message: batch.Message,
		Mark: batch.Mark.Block,
		Batch: query.Batch{
			ID: batch.ID, Author: batch.Author, Message: batch.Message, Time: exchange.TimeOf(batch.TimeMillis), Total: batch.Count,
		},
	}
	_, s.Operations, err = NewOperationReader(l).Read(ctx, s.Transaction)
	return s, batch, err
}
