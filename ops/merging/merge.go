package merging

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/merge"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/filetext"
	"aergo/ops/plumbing"
	"aergo/ops/spill"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// Merge merges the transactions of a source into a target branch, and reports their outcomes. The report is
// also valid if the error is edit.ErrConflict.
func Merge(ctx context.Context, r *plumbing.Repository, req Request) (exchange.MergeResult, error) {
	var out exchange.MergeResult
	err := r.Update(ctx, "merge", func(c *plumbing.Change) error {
		c.Repeatable = true
		if err := edit.CheckIdentity(ctx, r); err != nil {
			return err
		}
		source, err := r.Resolve(ctx, req.Source)
		if err != nil {
			return err
		}
		target, err := r.BranchOrCurrent(ctx, req.Into)
		if err != nil {
			return err
		}
		req.Message = cmp.Or(req.Message, fmt.Sprintf("Merge %s into %s", req.Source, target.Name))
		out, err = mergeCommitted(ctx, c, target, source, req)
		if err != nil {
			return err
		}
		if out.UpToDate {
			return noteUncommitted(ctx, r, req.Source, source)
		}
		return walk.CheckNotBefore(ctx, r, source)
	})
	if err != nil {
		return out, err
	}
	err = explain.CountOpen(ctx, r, &out)
	return out, err
}

// job holds the state of one merge.
type job struct {
	Request
	repo   *plumbing.Repository
	ledger *branch.Ledger
	writer store.Writer // a scratch store in a dry run
	sealer edit.Sealer
	from   Route
	target ref.Branch
	plan   *merge.Plan
	out    *exchange.MergeResult

	// These describe the repository that has the target, which in a preview may be another.
	decidesAlone bool // see plumbing.Capabilities
	isProtected  bool // the target changes only through proposals
	isApproved   bool // the merge block carries approvals
	isProposed   bool // the source is a proposal

	reports    [][]hold.Fault          // the faults of the earlier attempts
	opened     conflicts.Known         // see merge.Result
	unresolved explain.UndecidedCounts // the conflicts that fail a strict merge
	// resolvedFields are the schema fields that a commit after the merge sets; see prepareSchemas.
	resolvedFields  map[merge.SchemaField]bool
	moves           map[string]movedTable // of this attempt, by table
	files           []filetext.File       // of the target
	hasLogic        bool                  // a resolver decides its conflicts
	failures        map[string]int        // of corrections, by name
	hasDroppedLines bool                  // the head is the block of dropLostLines
	// unrepeated has the holds of incoming migrations that cannot run again; see waitsUnexplained. A hold is
	// empty if a fault names the transaction instead.
	unrepeated map[branch.TxID]object.Hold
	spill      *spill.File // for migrations that run again

	// These bound the detours of makeBlocks. They describe those that have led to this job.
	isRerun      bool         // the merge brings the target's own work back; see takeOverOrder
	hasDiscarded bool         // see discardDoneMigrations
	movedTables  []string     // the tables that have their old keys again
	corrections  []correction // those that the first try has found
	roomMillis   uint64       // when room was made for them; a revert finds these blocks by that time
	restating    restating
	takenKeys    map[string]bool     // those that keymoves.go has emptied
	takenBack    []object.Hash       // see takeBackReimport
	steps        map[branch.TxID]int // by lost edit
}

// choosesSide reports whether the merge resolves conflicts with --ours or --theirs, including the conflicts
// left by earlier merges.
func (m *job) choosesSide() bool {
	return m.Mode == object.ModeOurs || m.Mode == object.ModeTheirs
}

// takesOneBlock reports whether the target accepts an approved merge, and no other block.
func (m *job) takesOneBlock() bool {
	return m.isApproved || m.isProtected
}

// MergeBlock merges source into target as part of c. A dry run only computes the report.
func MergeBlock(ctx context.Context, c *plumbing.Change, target ref.Branch, source Source, req Request) (exchange.MergeResult, error) {
	out := exchange.MergeResult{Target: target.Name, Source: source.ID, DryRun: req.DryRun, Block: target.Head}
	if err := edit.CheckMessage(req.Message); err != nil {
		return out, err
	}
	l, w, err := c.Begin(ctx)
	if err != nil {
		return out, err
	}
	store.UseFastCompression(w)

	m := &job{
		Request: req, repo: c.Repo, ledger: l, writer: w, sealer: c.Repo.Sealer, from: source.From, target: target, out: &out,
		decidesAlone: c.Repo.Capabilities().DecidesAlone,
		isProtected:  plumbing.CheckUnprotected(l.Directory, target) != nil,
		isApproved:   len(req.Approvals) > 0,
		isProposed:   source.IsProposed,
	}
	err = m.makePlan(ctx, source.Block)
	if m.from.isPull() && errors.Is(err, plumbing.ErrBeyond) {
		err = m.forwardOverGap(ctx, c, source.Block, err)
		return out, err
	}
	if err != nil {
		return out, err
	}

	m.Orderer = cmp.Or(m.Orderer, m.ordererForCaller(ctx))
	err = m.run(ctx)
	if err == nil && !req.DryRun {
		err = m.dropEmptyMerges(ctx, c)
	}
	if err == nil && req.DryRun && !out.UpToDate {
		err = edit.CheckPending(ctx, c, m.writer, target, out.Block)
	}
	if err != nil || req.DryRun || out.UpToDate {
		out.Block, out.Height = target.Head, m.plan.Target.Height
		return out, err
	}
	if source.MovesNoBranch {
		return out, nil
	}
	return out, edit.Advance(ctx, c, target, out.Block)
}

// ordererForCaller returns the signer of an order that a host makes for a person: it has the host's key and
// the person's name, so that the history credits them. It returns nil for any other merge.
func (m *job) ordererForCaller(ctx context.Context) *branch.Signer {
	k, isServed := m.repo.Opts.Actor.Key()
	record, isKnown := m.ledger.Directory.Record(k)
	if !isServed || !isKnown || !m.decidesAlone || m.plan.UpToDate {
		return nil
	}
	signer, err := m.sealer(ctx, m.ledger)
	if err != nil { // the merge reports it if it needs a block
		return nil
	}
	signer.Identity.Name = record.Identity
	return &signer
}

// makePlan determines which transactions the merge brings.
func (m *job) makePlan(ctx context.Context, source branch.Block) error {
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

	m.plan, err = merge.NewPlan(ctx, l.Chain, head, source)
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
func (m *job) repeatsLastMerge() bool {
	head := m.plan.Target
	if m.choosesSide() || head.Absorbed != m.plan.Source.ID || head.Branch != m.target.ID {
		return false
	}
	lasting := []object.Reason{object.ReasonOurs, object.ReasonSuperseded, object.ReasonInherited}
	mayPass := func(x exchange.Exclusion) bool { return !x.Reason.Conflict() && !slices.Contains(lasting, x.Reason) }
	edition, err := branch.EditionOf(head)
	return err == nil && edition == m.ledger.Edition && !slices.ContainsFunc(m.out.Overruled, mayPass)
}

// run makes the planned merge, checks it, and fills in m.out. It moves no branch. Every merge, dry run and
// preview goes through it.
func (m *job) run(ctx context.Context) (err error) {
	out, plan := m.out, m.plan
	out.UpToDate = plan.UpToDate || m.isEmptyPush()
	if out.UpToDate {
		return m.finishReport(ctx)
	}
	isEitherHead := func(b branch.Block) bool { return b.ID == plan.Target.ID || b.ID == plan.Source.ID }
	if m.Forward.Only && !slices.ContainsFunc(plan.Bases, isEitherHead) {
		return fmt.Errorf("cannot fast-forward %s: %w", m.target.Name, ErrDiverged)
	}

	if err := plumbing.CheckUnprotected(m.ledger.Directory, m.target); err != nil && !m.isApproved && !m.DryRun {
		return err
	}
	if m.DryRun {
		if m.ledger, m.writer, err = edit.NewScratch(ctx, m.ledger); err != nil {
			return err
		}
	}
	m.failures, m.unrepeated = map[string]int{}, map[branch.TxID]object.Hold{}
	m.spill = spill.NewFile(m.repo.Cipher())
	defer m.spill.Close()
	if err := m.makeRightHead(ctx); err != nil {
		return err
	}
	if err := m.dropLostLines(ctx); err != nil {
		return err
	}

	for _, s := range plan.Spans {
		out.Applied -= min(s.Count-plumbing.CountChanges(ctx, m.ledger.Chain, s.Batch)(s.First, s.Count), out.Applied)
	}
	if err := m.finishReport(ctx); err != nil {
		return err
	}
	return m.checkMayHold(ctx)
}

// makeHead fast-forwards or makes the merge's blocks, and records the new head in the report.
func (m *job) makeHead(ctx context.Context) error {
	switch can, err := m.canFastForward(ctx, m.plan.MayForward); {
	case err != nil:
		return err
	case can && !m.Forward.Never:
		return m.forward(ctx)
	case (m.from == FromOrigin || m.from == FromPeer) && m.isCatchingUp():
		return m.mergeOrFollow(ctx)
	case m.from == FromPeer:
		return m.mergePeer(ctx)
	}
	return m.makeBlocks(ctx)
}
