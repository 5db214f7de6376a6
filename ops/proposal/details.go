package proposal

import (
	"context"
	"slices"
	"time"

	"aergo/merge"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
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
	Backfills []exchange.Backfill `json:",omitempty"`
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
	err = at.previewMerge(ctx, p, &out)
	return out, err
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
