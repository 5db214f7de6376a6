package proposal

import (
	"context"
	"errors"
	"slices"
	"time"

	"aergo/branch"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/execution"
)

// Details is a proposal with all its events, and a preview of its merge.
type Details struct {
	Proposal
	Events []Event

	// The remaining fields are set while the proposal is open.

	Commits []Commit // the commits that the merge would bring, in its order
	// Conflicts counts the transactions that the merge would bring and leave undecided. Cells lists the first
	// few of their cells.
	Conflicts uint64
	Cells     []exchange.OpenCell
}

// Commit describes one batch whose transactions, or some of them, the proposed merge would add to the target.
type Commit struct {
	Batch        object.Hash
	Author       object.Identity // the name is stated by the batch, and is not verified
	Signer       string          // the key's holder according to the Directory; empty if unknown
	Time         time.Time
	Message      string
	Transactions uint64 // number of transactions that the merge brings
}

// Proposal returns one proposal of this repository, or of a remote as of the last fetch. For an open proposal
// it runs a trial merge, which takes no lock, needs no key and stores nothing.
func (v Service) Proposal(ctx context.Context, remote string, number uint64) (Details, error) {
	at, err := originOf(ctx, v.in, remote)
	if err != nil {
		return Details{}, err
	}
	p, err := at.readProposal(ctx, number)
	if err != nil {
		return Details{}, err
	}

	out := Details{Proposal: p.Proposal, Events: p.events}
	for i := range out.Events {
		e := &out.Events[i]
		e.Signed = e.signed().verify(at.ledger.Keys, at.ledger.Directory.Lineage) == nil
	}
	if p.plan == nil || p.plan.UpToDate {
		return out, nil
	}

	out.Commits = at.commitsOf(p.plan)
	if err = at.findConflicts(ctx, p, &out); errors.Is(err, execution.ErrResolver) || errors.Is(err, edit.ErrKeyChanged) {
		out.Waits, err = err.Error(), nil
	}
	return out, plumbing.Ignore(err, merge.ErrNothing)
}

func (o *origin) commitsOf(plan *merge.Plan) (out []Commit) {
	positions := map[object.Hash]int{}
	for i := range plan.Spans {
		s := &plan.Spans[i]
		if _, known := positions[s.Batch.ID]; !known {
			positions[s.Batch.ID] = len(out)
			out = append(out, Commit{
				Batch: s.Batch.ID, Author: s.Batch.Author, Signer: o.directory.PersonOf(s.Batch.Author.Key),
				Time: exchange.TimeOf(s.Batch.TimeMillis), Message: s.Batch.Message,
			})
		}
		out[positions[s.Batch.ID]].Transactions += s.Count
	}
	return out
}

// findConflicts runs a trial merge and records its conflicts in out. It does nothing in a partial clone,
// which leaves the check to the repository that merges. A pruned repository is an exception, since it keeps
// the history that the merge needs.
func (o *origin) findConflicts(ctx context.Context, p *proposalState, out *Details) error {
	if !o.repo.Capabilities().MergeBases {
		return nil
	}
	l := o.ledger
	scratch, err := store.NewScratch(ctx, l.Objects)
	if err != nil {
		return err
	}

	// The block is never stored or published, so any key can seal it.
	req := merge.Request{
		Branch: p.target.ID, Now: o.repo.Now(), Signer: branch.Signer{Identity: o.directory.Owner, Private: key.FromSeed(p.Head)},
	}
	req.IsProtected = plumbing.CheckUnprotected(o.directory, p.target) != nil
	if req.Logic, err = l.MergeLogicOf(ctx, p.plan.Target, p.target); err != nil {
		return err
	}
	if req.Logic != nil {
		req.Mode = object.ModeResolve
	}
	made, err := merge.Merge(ctx, l, scratch, p.plan, req)
	var refused *merge.SchemaConflictError
	if errors.As(err, &refused) {
		out.Conflicts = uint64(len(refused.Conflicts))
		return nil
	}
	if rows, ok := errors.AsType[*merge.RowConflictError](err); ok {
		out.Conflicts = uint64(len(rows.Conflicts))
		return nil
	}
	if plumbing.IsLacking(err) { // the branch was pushed after its base had been pruned
		return nil
	}
	if err != nil {
		return err
	}

	var report exchange.MergeResult
	edit.AddResult(&report, made)
	blocks := explain.MergeBlocks{Before: p.plan.Target, Source: p.plan.Source, After: made.Block, Forms: o.repo.Opts.Forms}
	left, err := blocks.Report(ctx, edit.WithWriter(l, scratch), &report)
	out.Conflicts, out.Cells = left.Fresh+left.Inherited, report.Cells
	return err
}

// Between returns the events that were added to the branch of proposals between its heads from and to,
// ordered by proposal and position. from is zero if the branch is new. It is for programs that watch
// branches.
func Between(ctx context.Context, r *plumbing.Repository, from, to object.Hash) ([]Event, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	head, err := l.Block(ctx, to)
	if err != nil {
		return nil, err
	}
	if from.IsZero() {
		root, err := l.AtHeight(ctx, head, 0)
		if err != nil {
			return nil, err
		}
		from = root.ID
	}

	var out, all []Event
	tree := l.State(head)
	err = query.Diff(ctx, r, from.String(), to.String(), tableActs, func(d query.Difference) (err error) {
		if d.Kind != query.Added || len(d.Key) != 2 {
			return nil
		}
		number, _ := d.Key[0].Int()
		if len(all) == 0 || all[0].Number != uint64(number) {
			all, err = eventLog{&tree}.events(ctx, uint64(number))
		}
		if position, _ := d.Key[1].Int(); err == nil && position >= 0 && int(position) < len(all) {
			out = append(out, all[position])
		}
		return err
	})
	return slices.Clip(out), err
}
