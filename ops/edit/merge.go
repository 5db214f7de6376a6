package edit

import (
	"bytes"
	"cmp"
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
	"aergo/ops/query"
	"aergo/ops/walk"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// ErrConflict means that transactions conflict, in an operation that fails instead of excluding them.
var ErrConflict = problem.New("repo.conflict", "conflicting changes")

// ErrDiverged means that a merge may only fast-forward, but both sides have commits of their own.
var ErrDiverged = problem.New("edit.diverged", "both sides have new commits")

// Forwarding says what a merge does about a target that is merely behind the source. The zero value
// fast-forwards it.
type Forwarding struct {
	Never bool `json:",omitempty"` // make a merge commit anyway
	Only  bool `json:",omitempty"` // fail with ErrDiverged for any other target
}

// MergeRequest holds the options of a merge.
type MergeRequest struct {
	Source  string   // revision to merge
	Into    ref.Name // target branch; empty for the checked-out branch
	Mode    object.Mode
	Message string
	DryRun  bool // return the result without changing the branch
	Strict  bool // fail with ErrConflict if a transaction that the merge brings stays unresolved
	// List asks for the incoming transactions, in MergeResult.Incoming.
	List bool `json:",omitempty"`
	// Forward restricts fast-forwarding.
	Forward Forwarding `json:",omitzero"`
	// IsPushed is set by package remote if another repository has pushed the source.
	IsPushed bool `json:"-"`
	// IsSameBranch is set if the source is the target's counterpart in another repository, whose open
	// conflicts the target adopts. IsFromOrigin is set too if that repository is the one that decides, and
	// IsFromPeer if neither does; see origin.go.
	IsSameBranch, IsFromOrigin, IsFromPeer bool `json:"-"`
	// KeepsEmpty makes a merge block even if the source only adds commits without transactions.
	KeepsEmpty bool `json:"-"`
	// Orderer, if not nil, signs the instruction that authorizes the merge ([object.Order]), which the
	// block's sealer signs by default. Orderer must be allowed to write on every branch.
	Orderer *branch.Signer `json:"-"`
	// Approvals are the approvals of the source's head, which the merge block will carry. A protected branch
	// requires them.
	Approvals []approval.Approval `json:",omitempty"`
}

// strictMergeError returns the error of a strict merge that leaves transactions unresolved, or nil if there
// are none.
//
// Normally only the transactions that the merge brings count, so that an old conflict does not block other
// work. If the merge brings nothing, the source's transactions that an earlier merge excluded count too.
// Failing then holds up no work, and keeps a repeated merge from looking clean.
func strictMergeError(left explain.UndecidedCounts, bringsNothing bool) error {
	if !bringsNothing {
		left.Before = 0
	}
	var parts []string
	for _, part := range []struct {
		n    uint64
		text string
	}{
		{left.Fresh, "in this merge"}, {left.Inherited, "unresolved on the source"}, {left.Before, "unresolved from an earlier merge"},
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

// Merge merges the transactions of a source into a target branch, and reports their outcomes. The report is
// also valid if the error is ErrConflict.
func Merge(ctx context.Context, r *plumbing.Repository, req MergeRequest) (exchange.MergeResult, error) {
	var out exchange.MergeResult
	err := r.Update(ctx, "merge", func(c *plumbing.Change) error {
		if err := CheckIdentity(ctx, r); err != nil {
			return err
		}
		source, err := query.ResolveForChange(ctx, r, req.Source)
		if err != nil {
			return err
		}
		target, err := targetBranch(ctx, r, req.Into)
		if err != nil {
			return err
		}
		if req.Message == "" {
			req.Message = fmt.Sprintf("Merge %s into %s", req.Source, target.Name)
		}
		if out, err = MergeBlock(ctx, c, target, source, req); err != nil || out.UpToDate {
			return err
		}
		return walk.CheckNotBefore(ctx, r, source)
	})
	explain.CountOpen(ctx, r, &out, err)
	return out, err
}

// targetBranch returns the named branch, or the checked-out branch if into is empty.
func targetBranch(ctx context.Context, r *plumbing.Repository, into ref.Name) (ref.Branch, error) {
	if into == "" {
		return r.CurrentBranch(ctx)
	}
	return r.Refs.Branch(ctx, into)
}

// mergeJob holds the state of one merge.
type mergeJob struct {
	MergeRequest
	repo   *plumbing.Repository
	ledger *branch.Ledger
	writer store.Writer // a scratch store in a dry run
	target ref.Branch
	plan   *merge.Plan
	out    *exchange.MergeResult
	// resolvedFields are the schema fields that a commit after the merge sets; see mergeSchemaConflicts.
	resolvedFields map[merge.SchemaField]bool
	strayRounds    int // see maxStrayRounds
}

// choosesSide reports whether the merge resolves conflicts with --ours or --theirs, including the conflicts
// left by earlier merges. Edition 0 never revisits earlier conflicts.
func (m *mergeJob) choosesSide() bool {
	return editions.Of(m.ledger.Edition).RevisitsExclusions && (m.Mode == object.ModeOurs || m.Mode == object.ModeTheirs)
}

// takesOneBlock reports whether the target accepts an approved merge, and no other block.
func (m *mergeJob) takesOneBlock() bool {
	return len(m.Approvals) > 0 || plumbing.CheckUnprotected(m.ledger.Directory, m.target) != nil
}

// MergeBlock merges source into target as part of c. A dry run only computes the report.
func MergeBlock(
	ctx context.Context, c *plumbing.Change, target ref.Branch, source branch.Block, req MergeRequest,
) (exchange.MergeResult, error) {
	out := exchange.MergeResult{Target: target.Name, Source: source.ID, DryRun: req.DryRun, Block: target.Head}
	if err := CheckMessage(req.Message); err != nil {
		return out, err
	}
	l, w, err := c.Begin(ctx)
	if err != nil {
		return out, err
	}
	store.UseFastCompression(w)

	m := &mergeJob{MergeRequest: req, repo: c.Repo, ledger: l, writer: w, target: target, out: &out}
	err = m.makePlan(ctx, source)
	if m.IsSameBranch && errors.Is(err, plumbing.ErrBeyond) {
		err = m.forwardOverGap(ctx, c, source, err)
		return out, err
	}
	if err != nil {
		return out, err
	}
	out.UpToDate = m.plan.UpToDate
	if out.UpToDate {
		err = m.finishReport(ctx)
		return out, err
	}

	isEitherHead := func(b branch.Block) bool { return b.ID == target.Head || b.ID == source.ID }
	if req.Forward.Only && !slices.ContainsFunc(m.plan.Bases, isEitherHead) {
		return out, fmt.Errorf("cannot fast-forward %s: %w", target.Name, ErrDiverged)
	}
	if err := m.run(ctx); err != nil {
		return out, err
	}
	if err := cmp.Or(m.checkNoCallRepeats(ctx), m.enforceConstraints(ctx)); err != nil {
		out.Block, out.Height = target.Head, m.plan.Target.Height
		return out, err
	}

	for _, s := range m.plan.Spans {
		out.Applied -= min(s.Count-plumbing.CountChanges(ctx, l.Chain, s.Batch)(s.First, s.Count), out.Applied)
	}
	err = m.finishReport(ctx)
	if err == nil && req.DryRun && !out.UpToDate {
		_, err = rebasePending(ctx, c, l, m.writer, target, out.Block)
	}
	if err != nil || req.DryRun || out.UpToDate {
		out.Block, out.Height = target.Head, m.plan.Target.Height
		return out, err
	}
	return out, Advance(ctx, c, target, out.Block)
}

// makePlan determines which transactions the merge brings.
func (m *mergeJob) makePlan(ctx context.Context, source branch.Block) error {
	l := m.ledger
	head, err := l.Block(ctx, m.target.Head)
	if err != nil {
		return err
	}
	m.out.Height = head.Height
	// A source whose timestamp lies in the future is harmless if the target's timestamp is at least as late.
	if err := branch.CheckTime(source, m.repo.Now()); err != nil && source.TimeMillis > head.TimeMillis {
		return err
	}

	m.plan, err = merge.NewPlan(ctx, l.Chain, l.Edition, head, source)
	if err != nil {
		return err
	}
	if m.plan.UpToDate && m.choosesSide() {
		m.plan.Reopen()
	}

	for _, b := range m.plan.Bases {
		m.out.Bases = append(m.out.Bases, b.ID)
	}
	m.out.Overruled, err = explain.Overruled(ctx, l, head, m.plan.Overruled)
	m.plan.UpToDate = m.plan.UpToDate || m.repeatsLastMerge()
	if err != nil || m.KeepsEmpty {
		return err
	}
	m.KeepsEmpty, err = m.pusherMustFollow(ctx)
	return err
}

// repeatsLastMerge reports whether the target's head has merged this very source, and nothing has changed
// that could let a waiting transaction apply. A conflict lasts until a branch changes, whereas a contract may
// answer differently at a later time. The editions would retry anyway, and could regroup the conflicts.
func (m *mergeJob) repeatsLastMerge() bool {
	head := m.plan.Target
	if m.choosesSide() || head.Absorbed != m.plan.Source.ID || head.Branch != m.target.ID {
		return false
	}
	lasting := []object.Reason{object.ReasonOurs, object.ReasonSuperseded, object.ReasonInherited}
	mayPass := func(x exchange.Exclusion) bool { return !x.Reason.Conflict() && !slices.Contains(lasting, x.Reason) }
	edition, err := branch.EditionOf(head)
	return err == nil && edition == m.ledger.Edition && !slices.ContainsFunc(m.out.Overruled, mayPass)
}

// run fast-forwards or makes the merge block, and records the new head in the report.
func (m *mergeJob) run(ctx context.Context) (err error) {
	if err := plumbing.CheckUnprotected(m.ledger.Directory, m.target); err != nil && len(m.Approvals) == 0 && !m.DryRun {
		return err
	}
	if m.DryRun {
		m.writer, err = store.NewScratch(ctx, m.ledger.Objects)
		if err != nil {
			return err
		}
	}

	switch can, err := m.canFastForward(ctx, m.plan.MayForward); {
	case err != nil:
		return err
	case can && !m.Forward.Never:
		return m.forward(ctx)
	case (m.IsFromOrigin || m.IsFromPeer) && m.isCatchingUp():
		return m.followIfRefused(ctx, m.mergeOrFollow(ctx))
	}
	return m.followIfRefused(ctx, m.makeBlocks(ctx))
}

// forward records the source as the target's new head.
func (m *mergeJob) forward(ctx context.Context) error {
	out, plan := m.out, m.plan
	out.FastForward = true
	out.Applied = plan.Replayed
	out.Inherited = plan.Inherited
	out.Dropped = plan.Dropped
	out.Block, out.Height = plan.Source.ID, plan.Source.Height
	if m.List {
		return listForwarded(ctx, m.ledger, plan, out)
	}
	return nil
}

// finishReport completes the report. It fails if the merge is strict and leaves a conflict open.
func (m *mergeJob) finishReport(ctx context.Context) error {
	l, out := m.ledger, m.out
	if !m.plan.UpToDate && !out.FastForward {
		l = WithWriter(l, m.writer)
	}

	after, err := l.Block(ctx, out.Block)
	if err != nil {
		return err
	}
	blocks := explain.MergeBlocks{Before: m.plan.Target, Source: m.plan.Source, After: after, Forms: m.repo.Opts.Forms}
	if !m.IsPushed || m.DryRun { // a pusher counts for itself
		blocks.CountRows(ctx, l, out)
	}
	left, err := blocks.Report(ctx, l, out)
	if err == nil && m.choosesSide() && !out.UpToDate && !m.IsPushed && after.Absorbed == m.plan.Source.ID {
		err = blocks.ReportChosenSide(ctx, l, out)
	}
	// A partial clone may lack the objects that the report describes.
	if err != nil && (m.Strict || !plumbing.IsLacking(err) && !errors.Is(err, store.ErrNotFound)) {
		return err
	}
	if !m.Strict {
		return nil
	}
	return strictMergeError(left, m.plan.Replayed+m.plan.Inherited+m.plan.Dropped == 0)
}

// makeBlocks makes the merge block, unless it would be empty. Changed keys, schema conflicts, stray reverts
// and edits of rows that calls create need extra blocks.
func (m *mergeJob) makeBlocks(ctx context.Context) error {
	l, out := m.ledger, m.out
	tables, err := findKeyChanges(ctx, l, m.plan, m.Mode)
	if err != nil {
		return err
	}
	if len(tables) > 0 {
		return m.mergeByBaseKeys(ctx, tables)
	}

	res, err := m.replay(ctx)
	if errors.Is(err, merge.ErrNothing) {
		out.UpToDate = true
		return nil
	}
	var refused *merge.SchemaConflictError
	if errors.As(err, &refused) {
		return m.mergeSchemaConflicts(ctx, refused)
	}
	if err != nil {
		return err
	}

	if misfits := tablesWithMisfits(res); len(misfits) > 0 {
		if tables, err = findKeyChanges(ctx, l, m.plan, m.Mode, misfits...); err != nil {
			return err
		}
		if len(tables) > 0 {
			return m.mergeByBaseKeys(ctx, tables)
		}
	}
	switch strays, err := merge.FindStrayReverts(ctx, WithWriter(l, m.writer), m.plan, res.Block); {
	case err != nil:
		return err
	case len(strays) > 0:
		return m.mergeWithoutStrays(ctx, strays)
	}
	if err := m.checkRowsOfCalls(ctx, res); err != nil {
		return err
	}
	if err := m.checkErased(ctx, res); err != nil {
		return err
	}
	if err := m.checkDrops(ctx, res.Block); err != nil {
		return err
	}
	lost, err := m.findLostEdit(ctx, res)
	if err != nil {
		return err
	}
	if lost != nil {
		return m.mergeInSteps(ctx, lost)
	}
	return m.report(ctx, res)
}

// report records the merge block in the report.
func (m *mergeJob) report(ctx context.Context, res *merge.Result) (err error) {
	l, out := m.ledger, m.out
	withWrites := WithWriter(l, m.writer)
	if len(out.Overruled) > 0 { // the merge may have resolved some of these exclusions
		out.Overruled, err = explain.Overruled(ctx, withWrites, res.Block, m.plan.Overruled)
		if err != nil {
			return err
		}
	}
	AddResult(out, res)
	if m.List {
		if err := listMerged(ctx, withWrites, res.Entries, out); err != nil {
			return err
		}
	}
	out.Doubled, err = findDuplicateKeys(ctx, l.Runtime, m.repo.Workers.Workers(), l.State(m.plan.Target), withWrites.State(res.Block))
	if err != nil {
		return err
	}
	if m.choosesSide() {
		out.Overruled = nil // choosing a side has resolved the exclusions
	}
	out.Block, out.Height = res.Block.ID, res.Block.Height
	return nil
}

// canFastForward reports whether the merge can simply move the target to the source's head. allows is the
// plan's MayForward, or its CanForward.
func (m *mergeJob) canFastForward(
	ctx context.Context, allows func(context.Context, *branch.Ledger, ref.Branch) (bool, error),
) (bool, error) {
	r := m.repo
	l := m.ledger
	head := m.plan.Target
	source := m.plan.Source

	// In a network, only the delegates may make a branch's blocks. A merge with approvals also needs a new
	// block, to carry them.
	if !m.plan.FastForward || m.Mode != object.ModeExclude || !r.Capabilities().DecidesAlone || len(m.Approvals) > 0 {
		return false, nil
	}
	if !r.IsFiltered() { // a filtered clone can only fast-forward, and has no changes of its own
		if may, err := allows(ctx, l, m.target); err != nil || !may {
			return false, err
		}
		if bypasses, err := bypassesClosing(ctx, l, head, source); err != nil || bypasses {
			return false, err
		}
		if leaves, err := m.leavesItsChain(ctx, head, source); err != nil || leaves {
			return false, err
		}
	}
	if !m.IsSameBranch && !editions.Of(l.Edition).CellMerge {
		// Do not fast-forward to a source that has unresolved conflicts which this branch lacks. Such
		// conflicts must not change this branch's rows.
		if same, err := sharesConflicts(ctx, l, head, source); err != nil || !same {
			return false, err
		}
	}
	if can, err := m.canAdopt(ctx, source); err != nil || !can || !m.IsPushed {
		return can, err
	}
	// Others may rely on the keys that calls have given to rows here.
	return plumbing.NewRenumberChecker(l).KeepsKeys(ctx, head, source)
}

// sharesConflicts reports whether every open conflict of source is also open on target, with the same row.
func sharesConflicts(ctx context.Context, l *branch.Ledger, target, source branch.Block) (bool, error) {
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

// replay makes the block of the planned merge. Unless the request chooses a side, the target's merge logic,
// if any, resolves conflicts.
func (m *mergeJob) replay(ctx context.Context) (*merge.Result, error) {
	signer, err := m.repo.Sealer(ctx, m.ledger)
	if err != nil {
		return nil, err
	}

	order := merge.Request{Branch: m.target.ID, Mode: m.Mode, Message: m.Message, Signer: signer, Now: m.repo.Now()}
	order.Orderer = m.Orderer
	order.KeepsEmpty = m.KeepsEmpty
	order.Extensions = approval.Extensions(m.Approvals)
	order.Settled = m.resolvedFields
	order.IsProtected = plumbing.CheckUnprotected(m.ledger.Directory, m.target) != nil
	if order.Mode == object.ModeExclude {
		order.Logic, err = m.ledger.MergeLogicOf(ctx, m.plan.Target, m.target)
		if err != nil {
			return nil, err
		}
		if order.Logic != nil {
			order.Mode = object.ModeResolve
		}
	}
	return merge.Merge(ctx, m.repo.WithProgress(m.ledger, "merging", m.plan.Replayed), m.writer, m.plan, order)
}

// AddResult adds the result of a merge to its report.
func AddResult(m *exchange.MergeResult, res *merge.Result) {
	m.Again = 0
	for _, s := range res.Again {
		m.Again += s.Count
		m.Overruled = slices.DeleteFunc(m.Overruled, func(x exchange.Exclusion) bool {
			return x.Transaction.Batch == s.Batch && x.Transaction.Index >= s.First && x.Transaction.Index < s.First+s.Count
		})
	}
	m.Applied = res.Applied
	m.Noop = res.Noop
	m.Resolved = res.Resolved
	m.Inherited = res.Inherited
	m.Dropped = res.Dropped
	m.Already = res.Already
	m.Forced = res.Forced
	m.Excluded = slices.Grow(m.Excluded, len(res.Excluded))
	for _, x := range res.Excluded {
		e := exchange.ExclusionOf(x.Batch, x.Exclusion)
		e.Partial = x.Partial
		if e.Partial {
			m.Applied++ // the transaction was applied except for some cells
		}
		m.Excluded = append(m.Excluded, e)
	}
}
