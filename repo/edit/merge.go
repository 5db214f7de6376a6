package edit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/approval"
	"aergo/branch/journal"
	"aergo/merge"
	"aergo/repo/exchange"
	"aergo/repo/explain"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/repo/walk"
)

// ErrConflict says that transactions conflict, in a verb that excludes none.
var ErrConflict = errors.New("transactions conflict")

// MergeRequest has the settings of a merge.
type MergeRequest struct {
	Source  string   // revision to merge
	Into    ref.Name // target branch; empty for the checked out one
	Mode    object.Mode
	Message string
	DryRun  bool // return the result without changing the branch
	Strict  bool // fail with ErrConflict if a transaction of the source is left to decide, now or before
	// IsPushed says that another repository has sent the source. Package remote sets it.
	IsPushed bool `json:"-"`
	// Approvals are those of the source's head, which the block of the merge carries. A protected branch needs them.
	Approvals []approval.Approval `json:",omitempty"`
}

// conclude completes the report of a merge. It fails if the merge is strict and leaves something to decide.
func conclude(ctx context.Context, l *branch.Ledger, head, source branch.Block, req MergeRequest, out *exchange.Merged) error {
	left := explain.Undecided{Fresh: uint64(len(out.Excluded)), Inherited: out.Inherited, Before: uint64(len(out.Overruled))}
	if l.Edition >= branch.LawEdition {
		after, err := l.Block(ctx, out.Block)
		if err != nil {
			return err
		}
		left, err = explain.Merging{Before: head, Source: source, After: after}.Report(ctx, l, out)
		// A clone of a part may lack what the words are made of.
		if err != nil && (req.Strict || !plumbing.IsLacking(err) && !errors.Is(err, store.ErrNotFound)) {
			return err
		}
	}
	if !req.Strict {
		return nil
	}
	return refusal(left)
}

// Through returns a ledger that also reads what has gone through a writer.
func Through(l *branch.Ledger, w store.Writer) *branch.Ledger {
	with := *l
	with.Chain, with.Nodes = branch.Chain{Objects: w}, nil
	return &with
}

// refusal returns the error of a strict merge that leaves transactions undecided; nil if it leaves none.
func refusal(left explain.Undecided) error {
	var parts []string
	for _, part := range []struct {
		n    uint64
		text string
	}{
		{left.Fresh, "would be excluded"}, {left.Inherited, "excluded on the source"}, {left.Before, "excluded here before"},
	} {
		if part.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", part.n, part.text))
		}
	}
	if len(parts) == 0 {
		return nil
	}
	return fmt.Errorf("merge: %w: %s", ErrConflict, strings.Join(parts, ", "))
}

// Merge brings the transactions of a source to a target branch, and reports on each of them. It returns its report with
// ErrConflict, too.
func Merge(ctx context.Context, r *plumbing.Repository, req MergeRequest) (exchange.Merged, error) {
	var out exchange.Merged
	err := r.Update(ctx, "merge", func(c *plumbing.Change) error {
		if err := MayAct(ctx, r); err != nil {
			return err
		}
		source, err := r.Resolve(ctx, req.Source)
		if err != nil {
			return err
		}
		target, err := target(ctx, r, req.Into)
		if err != nil {
			return err
		}
		if req.Message == "" {
			req.Message = fmt.Sprintf("Merge %s into %s", req.Source, target.Name)
		}
		out, err = MergeBlock(ctx, r, c, target, source, req, false)
		return err
	})
	explain.CountOpen(ctx, r, &out, err)
	return out, err
}

// target returns a branch, or the checked out one if the name is empty.
func target(ctx context.Context, r *plumbing.Repository, into ref.Name) (ref.Branch, error) {
	if into == "" {
		return r.CurrentBranch(ctx)
	}
	return r.Refs.Branch(ctx, into)
}

// MergeBlock adds the merge of a block to a change of the repository, unless it is a dry run. sameBranch says that the
// source is the same branch in another repository, whose disputes the target takes over.
func MergeBlock(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, target ref.Branch, source branch.Block, req MergeRequest, sameBranch bool) (exchange.Merged, error) {
	out := exchange.Merged{Target: target.Name, Source: source.ID, DryRun: req.DryRun, Block: target.Head}
	l, w, err := c.Begin(ctx)
	if err != nil {
		return out, err
	}
	store.Hurry(w)
	head, err := l.Block(ctx, target.Head)
	if err != nil {
		return out, err
	}
	out.Height = head.Height
	// What is no later than the target moves no time on, whatever the clock says.
	if err := branch.CheckTime(source, r.Now()); err != nil && source.TimeMillis > head.TimeMillis {
		return out, err
	}
	plan, err := merge.NewPlan(ctx, l.Chain, l.Edition, head, source)
	if err != nil {
		return out, err
	}
	for _, b := range plan.Bases {
		out.Bases = append(out.Bases, b.ID)
	}
	if out.Overruled, err = explain.Overruled(ctx, l, head, plan.Overruled); err != nil {
		return out, err
	}
	if l.Edition > 0 && plan.UpToDate && (req.Mode == object.ModeOurs || req.Mode == object.ModeTheirs) {
		plan.Reopen()
	}
	if plan.UpToDate {
		out.UpToDate = true
		err = conclude(ctx, l, head, source, req, &out)
		return out, err
	}
	if err := plumbing.MayTake(l.Directory, target); err != nil && len(req.Approvals) == 0 && !req.DryRun {
		return out, err
	}
	if req.DryRun {
		if w, err = store.NewScratch(ctx, l.Objects); err != nil {
			return out, err
		}
	}
	moved := target
	forward, err := mayForward(ctx, r, l, head, source, plan, req, sameBranch)
	if err != nil {
		return out, err
	}
	if forward {
		out.FastForward = true
		out.Applied, out.Inherited, out.Dropped = plan.Replayed, plan.Inherited, plan.Dropped
		out.Block, out.Height = source.ID, source.Height
	} else if err := mergeBlocks(ctx, r, l, w, target, head, plan, req, &out); err != nil {
		return out, err
	}
	moved.Head = out.Block
	made := l
	if !forward {
		made = Through(l, w)
	}
	err = conclude(ctx, made, head, source, req, &out)
	if err == nil && req.DryRun && !out.UpToDate {
		_, _, err = pendingOn(ctx, r, l, w, target, moved.Head)
	}
	if err != nil || req.DryRun || out.UpToDate {
		out.Block, out.Height = target.Head, head.Height
		return out, err
	}
	return out, MoveBranch(ctx, r, c, l, w, target, moved)
}

// mergeBlocks makes the block of a merge, unless there is nothing to make one of.
func mergeBlocks(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, w store.Writer, target ref.Branch, head branch.Block, plan *merge.Plan, req MergeRequest, out *exchange.Merged) error {
	tables, err := keyChanges(ctx, l, plan, req.Mode)
	if err != nil {
		return err
	}
	if len(tables) > 0 {
		return mergeByCommonKeys(ctx, r, l, w, target, plan, tables, req, out)
	}
	res, err := replay(ctx, r, l, w, target, head, plan, req)
	if errors.Is(err, merge.ErrNothing) {
		out.UpToDate = true
		return nil
	}
	if err != nil {
		return err
	}
	if len(out.Overruled) > 0 { // the merge may settle some
		if out.Overruled, err = explain.Overruled(ctx, &branch.Ledger{Chain: branch.Chain{Objects: w}}, res.Block, plan.Overruled); err != nil {
			return err
		}
	}
	AddResult(out, res)
	if out.Doubled, err = doubled(ctx, l.Runtime, r.Workers.Workers(), l.State(head), branch.Chain{Objects: w}.State(res.Block)); err != nil {
		return err
	}
	if l.Edition > 0 && (req.Mode == object.ModeOurs || req.Mode == object.ModeTheirs) {
		out.Overruled = nil // the choice of a side has decided them
	}
	out.Block, out.Height = res.Block.ID, res.Block.Height
	return nil
}

// mayForward says whether a merge can just move the target to the source's head.
func mayForward(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, head, source branch.Block, plan *merge.Plan, req MergeRequest, sameBranch bool) (bool, error) {
	// Delegates make every block of their branches themselves, and approvals need one that carries them.
	if !plan.FastForward || req.Mode != object.ModeExclude || r.Config().Network || len(req.Approvals) > 0 {
		return false, nil
	}
	if !r.IsFiltered() { // which makes no blocks, and so has no values of its own
		if may, err := plan.MayForward(ctx, l); err != nil || !may {
			return false, err
		}
		if bypasses, err := bypassesClosing(ctx, l, head, source); err != nil || bypasses {
			return false, err
		}
		if leaves, err := leavesItsChain(ctx, l, head, source, req.IsPushed); err != nil || leaves {
			return false, err
		}
	}
	if !sameBranch && l.Edition < branch.LawEdition {
		// A dispute of another branch must not change rows here: it has decided nothing yet.
		if same, err := sameDisputes(ctx, l, head, source); err != nil || !same {
			return false, err
		}
	}
	return AllNative(ctx, r, l, source)
}

// sameDisputes says whether all open disputes of a source are open on the target, too, about the same rows.
func sameDisputes(ctx context.Context, l *branch.Ledger, target, source branch.Block) (bool, error) {
	theirs, err := l.Disputes(ctx, source)
	if err != nil || len(theirs) == 0 {
		return true, err
	}
	ours, err := l.Disputes(ctx, target)
	if err != nil {
		return false, err
	}
	for i := range theirs {
		if !slices.ContainsFunc(ours, func(d branch.Dispute) bool { return reflect.DeepEqual(d, theirs[i]) }) {
			return false, nil
		}
		here, _, err := l.State(target).Get(ctx, theirs[i].Key)
		if err != nil {
			return false, err
		}
		if there, _, err := l.State(source).Get(ctx, theirs[i].Key); err != nil || !bytes.Equal(here, there) {
			return false, err
		}
	}
	return true, nil
}

// replay makes the block of a planned merge. Unless the request chooses a side, the target's own merge logic decides
// conflicts.
func replay(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, w store.Writer, target ref.Branch, head branch.Block, plan *merge.Plan, req MergeRequest) (*merge.Result, error) {
	signer, err := r.Sealer(ctx, l)
	if err != nil {
		return nil, err
	}
	order := merge.Request{Branch: target.ID, Mode: req.Mode, Message: req.Message, Signer: signer, Now: r.Now()}
	order.Extensions = approval.Extensions(req.Approvals)
	if order.Mode == object.ModeExclude {
		if order.Logic, err = l.MergeLogic(ctx, head, target.ID); err != nil {
			return nil, err
		}
		if order.Logic != nil {
			order.Mode = object.ModeResolve
		}
	}
	return merge.Merge(ctx, r.WithProgress(l, "merging", plan.Replayed), w, plan, order)
}

// AddResult adds the result of a merge to its report.
func AddResult(m *exchange.Merged, res *merge.Result) {
	m.Again = 0
	for _, s := range res.Again {
		m.Again += s.Count
		m.Overruled = slices.DeleteFunc(m.Overruled, func(x exchange.Exclusion) bool {
			return x.Transaction.Batch == s.Batch && x.Transaction.Index >= s.First && x.Transaction.Index < s.First+s.Count
		})
	}
	m.Applied, m.Noop, m.Resolved = res.Applied, res.Noop, res.Resolved
	m.Inherited, m.Dropped, m.Already, m.Forced = res.Inherited, res.Dropped, res.Already, res.Forced
	for _, x := range res.Excluded {
		e := exchange.ExclusionOf(x.Batch, x.Exclusion)
		if e.Partial = x.Partial; e.Partial {
			m.Applied++ // except for some cells
		}
		m.Excluded = append(m.Excluded, e)
	}
}

// MoveBranch adds the move of a branch to a new head to a change, with the branch's pending transactions. The error wraps
// branch.ErrStale if those no longer apply.
func MoveBranch(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, l *branch.Ledger, w store.Writer, from, to ref.Branch) error {
	contents, moved, err := pendingOn(ctx, r, l, w, from, to.Head)
	if err != nil {
		return err
	}
	if moved != nil {
		c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: from.Name, From: contents, Pending: moved})
	}
	c.SetBranch(from, to)
	return nil
}

// pendingOn returns what is pending on a branch, and the same on top of another block; nil if nothing is pending. The error
// wraps branch.ErrStale if it no longer applies there.
func pendingOn(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, w store.Writer, b ref.Branch, to object.Hash) (journal.Contents, *branch.Pending, error) {
	contents, err := r.LoadPending(ctx, b)
	p := plumbing.PendingIn(contents)
	if err != nil || p == nil {
		return contents, nil, err
	}
	moved := plumbing.ClonePending(p)
	head, err := branch.Chain{Objects: w}.Block(ctx, to)
	if err != nil {
		return contents, nil, err
	}
	// Executing the pending transactions again on the new head also checks that they still apply.
	moved.Base, moved.Done = head.ID, branch.Done{}
	if err := l.Materialise(ctx, w, moved, head); err != nil {
		return contents, nil, fmt.Errorf("branch %s: %w", b.Name, err)
	}
	return contents, moved, nil
}

// AllNative says whether a block and all its ancestors may be part of this repository's own chains, so that a branch can
// be moved to it.
func AllNative(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, source branch.Block) (bool, error) {
	v, err := walk.NewValidator(ctx, r, l)
	if err != nil {
		return false, err
	}
	return v.MayStand(ctx, source, r.Now)
}
