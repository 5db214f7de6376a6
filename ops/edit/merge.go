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
	"aergo/internal/problem"
	"aergo/merge"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// ErrConflict says that transactions conflict, in a verb that fails rather than excluding them.
var ErrConflict = problem.New("repo.conflict", "transactions conflict")

// MergeRequest has the settings of a merge.
type MergeRequest struct {
	Source  string   // revision to merge
	Into    ref.Name // target branch; empty for the checked out one
	Mode    object.Mode
	Message string
	DryRun  bool // return the result without changing the branch
	Strict  bool // fail with ErrConflict if a transaction of the source stays undecided, now or from before
	// IsPushed says that another repository has sent the source. Package remote sets it.
	IsPushed bool `json:"-"`
	// Approvals are those of the source's head, which the block of the merge carries. A protected branch
	// needs them.
	Approvals []approval.Approval `json:",omitempty"`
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

// Merge brings the transactions of a source to a target branch, and reports on each of them. It returns its
// report with ErrConflict, too.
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
		out, err = MergeBlock(ctx, c, target, source, req, false)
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

// merging is a merge under way.
type merging struct {
	MergeRequest
	repo   *plumbing.Repository
	ledger *branch.Ledger
	writer store.Writer // a scratch in a dry run
	target ref.Branch
	plan   *merge.Plan
	out    *exchange.Merged
	// settled are the fields of schemas that a commit after the merge sets: see settleSchemas.
	settled map[merge.SchemaField]bool
}

// choosesSide says whether the merge decides conflicts by --ours or --theirs. In edition 0 that leaves
// earlier exclusions alone.
func (m *merging) choosesSide() bool {
	return editions.Of(m.ledger.Edition).RevisitsExclusions && (m.Mode == object.ModeOurs || m.Mode == object.ModeTheirs)
}

// MergeBlock adds the merge of a block to a change of the repository, unless it is a dry run. sameBranch says
// that the source is the same branch in another repository, whose disputes the target takes over.
func MergeBlock(ctx context.Context, c *plumbing.Change, target ref.Branch, source branch.Block, req MergeRequest, sameBranch bool) (exchange.Merged, error) {
	out := exchange.Merged{Target: target.Name, Source: source.ID, DryRun: req.DryRun, Block: target.Head}
	if err := CheckMessage(req.Message); err != nil {
		return out, err
	}
	l, w, err := c.Begin(ctx)
	if err != nil {
		return out, err
	}
	store.Hurry(w)

	m := &merging{MergeRequest: req, repo: c.Repo, ledger: l, writer: w, target: target, out: &out}
	if err := m.makePlan(ctx, source); err != nil {
		return out, err
	}
	if out.UpToDate = m.plan.UpToDate; out.UpToDate {
		err = m.conclude(ctx)
		return out, err
	}
	if err := m.run(ctx, sameBranch); err != nil {
		return out, err
	}

	err = m.conclude(ctx)
	if err == nil && req.DryRun && !out.UpToDate {
		_, _, err = pendingOn(ctx, c.Repo, l, m.writer, target, out.Block)
	}
	if err != nil || req.DryRun || out.UpToDate {
		out.Block, out.Height = target.Head, m.plan.Target.Height
		return out, err
	}
	return out, Advance(ctx, c, target, out.Block)
}

// makePlan finds what the source has for the target.
func (m *merging) makePlan(ctx context.Context, source branch.Block) error {
	l := m.ledger
	head, err := l.Block(ctx, m.target.Head)
	if err != nil {
		return err
	}
	m.out.Height = head.Height
	// A source that is no later than the target cannot move the branch's time forward, whatever the clock
	// says.
	if err := branch.CheckTime(source, m.repo.Now()); err != nil && source.TimeMillis > head.TimeMillis {
		return err
	}

	if m.plan, err = merge.NewPlan(ctx, l.Chain, l.Edition, head, source); err != nil {
		return err
	}
	if m.plan.UpToDate && m.choosesSide() {
		m.plan.Reopen()
	}

	for _, b := range m.plan.Bases {
		m.out.Bases = append(m.out.Bases, b.ID)
	}
	m.out.Overruled, err = explain.Overruled(ctx, l, head, m.plan.Overruled)
	return err
}

// run finds or makes the target's next head, and notes it in the report.
func (m *merging) run(ctx context.Context, sameBranch bool) (err error) {
	if err := plumbing.MayTake(m.ledger.Directory, m.target); err != nil && len(m.Approvals) == 0 && !m.DryRun {
		return err
	}
	if m.DryRun {
		if m.writer, err = store.NewScratch(ctx, m.ledger.Objects); err != nil {
			return err
		}
	}

	out, plan := m.out, m.plan
	if out.FastForward, err = m.mayForward(ctx, sameBranch); err != nil {
		return err
	}
	if !out.FastForward {
		return m.makeBlocks(ctx)
	}
	out.Applied, out.Inherited, out.Dropped = plan.Replayed, plan.Inherited, plan.Dropped
	out.Block, out.Height = plan.Source.ID, plan.Source.Height
	return nil
}

// conclude completes the report. It fails if the merge is strict and leaves something to decide.
func (m *merging) conclude(ctx context.Context) error {
	l, out := m.ledger, m.out
	if !m.plan.UpToDate && !out.FastForward {
		l = Through(l, m.writer)
	}

	left := explain.Undecided{Fresh: uint64(len(out.Excluded)), Inherited: out.Inherited, Before: uint64(len(out.Overruled))}
	if editions.Of(l.Edition).CellMerge {
		after, err := l.Block(ctx, out.Block)
		if err != nil {
			return err
		}
		left, err = explain.Merging{Before: m.plan.Target, Source: m.plan.Source, After: after}.Report(ctx, l, out)
		// A partial clone may lack the objects that the report describes.
		if err != nil && (m.Strict || !plumbing.IsLacking(err) && !errors.Is(err, store.ErrNotFound)) {
			return err
		}
	}
	if !m.Strict {
		return nil
	}
	return refusal(left)
}

// makeBlocks makes the block of the merge, unless there is nothing to put into it.
func (m *merging) makeBlocks(ctx context.Context) error {
	l, out := m.ledger, m.out
	tables, err := keyChanges(ctx, l, m.plan, m.Mode)
	if err != nil {
		return err
	}
	if len(tables) > 0 {
		return m.byCommonKeys(ctx, tables)
	}

	res, err := m.replay(ctx)
	if errors.Is(err, merge.ErrNothing) {
		out.UpToDate = true
		return nil
	}
	var refused *merge.SchemaConflictError
	if errors.As(err, &refused) {
		return m.settleSchemas(ctx, refused)
	}
	if err != nil {
		return err
	}

	made := Through(l, m.writer)
	if len(out.Overruled) > 0 { // the merge may settle some
		if out.Overruled, err = explain.Overruled(ctx, made, res.Block, m.plan.Overruled); err != nil {
			return err
		}
	}
	AddResult(out, res)
	if out.Doubled, err = doubled(ctx, l.Runtime, m.repo.Workers.Workers(), l.State(m.plan.Target), made.State(res.Block)); err != nil {
		return err
	}
	if m.choosesSide() {
		out.Overruled = nil // the choice has decided them
	}
	out.Block, out.Height = res.Block.ID, res.Block.Height
	return nil
}

// mayForward says whether a merge can just move the target to the source's head.
func (m *merging) mayForward(ctx context.Context, sameBranch bool) (bool, error) {
	r, l, head, source := m.repo, m.ledger, m.plan.Target, m.plan.Source

	// Delegates make every block of their branches themselves, and approvals need one that carries them.
	if !m.plan.FastForward || m.Mode != object.ModeExclude || r.Config().Network || len(m.Approvals) > 0 {
		return false, nil
	}
	if !r.IsFiltered() { // which makes no blocks, and so has no values of its own
		if may, err := m.plan.MayForward(ctx, l, m.target.ID); err != nil || !may {
			return false, err
		}
		if bypasses, err := bypassesClosing(ctx, l, head, source); err != nil || bypasses {
			return false, err
		}
		if leaves, err := leavesItsChain(ctx, l, head, source, m.IsPushed); err != nil || leaves {
			return false, err
		}
	}
	if !sameBranch && !editions.Of(l.Edition).CellMerge {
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

// replay makes the block of a planned merge. Unless the request chooses a side, the target's own merge logic
// decides conflicts.
func (m *merging) replay(ctx context.Context) (*merge.Result, error) {
	signer, err := m.repo.Sealer(ctx, m.ledger)
	if err != nil {
		return nil, err
	}

	order := merge.Request{Branch: m.target.ID, Mode: m.Mode, Message: m.Message, Signer: signer, Now: m.repo.Now()}
	order.Extensions = approval.Extensions(m.Approvals)
	order.Settled = m.settled
	if order.Mode == object.ModeExclude {
		if order.Logic, err = m.ledger.MergeLogic(ctx, m.plan.Target, m.target.ID); err != nil {
			return nil, err
		}
		if order.Logic != nil {
			order.Mode = object.ModeResolve
		}
	}
	return merge.Merge(ctx, m.repo.WithProgress(m.ledger, "merging", m.plan.Replayed), m.writer, m.plan, order)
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
