package proposal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/branch"
	"aergo/merge"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
)

// Details is a proposal with all its events, and a preview of its merge.
type Details struct {
	Proposal
	Events []Event
	// Settled lists the conflicts that the rules of columns have ended in its merge, or would end.
	Settled []exchange.Settlement `json:",omitempty"`
	// Statements are those that its commits have recorded.
	Statements []query.RecordedStatement `json:",omitempty"`

	// The remaining fields are set while the proposal is open.

	Commits []Commit // the commits that the merge would bring, in its order
	// Conflicts counts the transactions that the merge would bring and leave undecided. Cells lists the first
	// few of their cells.
	Conflicts uint64
	Cells     []exchange.OpenCell
	Workbooks []exchange.WorkbookConflict `json:",omitempty"` // Conflicts counts these too
	Backfills []exchange.Backfill         `json:",omitempty"`
	Remedy    Remedy                      `json:",omitempty"`
	// AwaitsRules says that the rules of columns end all conflicts once the target is merged into the
	// proposal. They cannot in the merge itself, since the target is protected.
	AwaitsRules bool `json:",omitempty"`
	// Discards lists the commits of the target that the merge would discard, wholly or in part, because a
	// conflict was resolved against them on the proposal's branch.
	Discards []Discard `json:",omitempty"`
	// Untried, if not empty, is a sentence that says why the merge could not be tried here. Conflicts and
	// Discards then mean nothing.
	Untried string `json:",omitempty"`
}

// Notes returns the sentences that say what the merge does apart from bringing the commits.
func (d *Details) Notes() (notes []string) {
	for _, c := range d.Workbooks {
		notes = append(notes, c.String())
	}
	for _, b := range d.Backfills {
		notes = append(notes, b.String())
	}
	for _, s := range d.Settled {
		if d.State == IsOpen {
			notes = append(notes, s.Forecast())
		} else {
			notes = append(notes, s.String())
		}
	}
	if d.Untried != "" {
		notes = append(notes, d.Untried)
	}
	if d.AwaitsRules {
		notes = append(notes, fmt.Sprintf("The rules of columns end all conflicts once %s is merged into the proposal; "+
			"a protected branch takes only what was approved", d.Into))
	}
	return notes
}

// Remedy is how the author of a proposal gets past its conflicts. It is empty if there are none.
type Remedy string

// The values of [Remedy].
const (
	MergeTarget Remedy = "merge-target" // merge the target into the proposal's branch
	NewBranch   Remedy = "new-branch"   // merge the proposal's branch into a new one from the target, and propose that
)

// Discard is the part of a commit that a merge would discard. Transactions counts only that part.
type Discard struct {
	Commit
	Tables []string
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
		if e.Stale {
			e.StandsFor = at.standsFor(ctx, e.Head)
		}
		if e.IsRemoved {
			e.Text, e.Cell = "", Cell{}
		}
	}
	out.Statements, err = query.Of(v.in).Statements(ctx, p.Base.String(), p.Head.String())
	if err != nil && !errors.Is(err, plumbing.ErrNoRevision) && !plumbing.IsLacking(err) { // its commits may be gone
		return Details{}, err
	}
	if !p.Block.IsZero() {
		out.Settled, err = explain.ListSettled(ctx, at.ledger, p.Block)
		return out, err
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
			out = append(out, o.commitOf(s.Batch))
		}
		out[positions[s.Batch.ID]].Transactions += s.Count
	}
	return out
}

func (o *origin) commitOf(b branch.Batch) Commit {
	return Commit{
		Batch: b.ID, Author: b.Author, Signer: o.directory.PersonOf(b.Author.Key), Time: exchange.TimeOf(b.TimeMillis), Message: b.Message,
	}
}

// groupDiscards returns the commits of the discarded transactions, oldest first.
func (o *origin) groupDiscards(ctx context.Context, discarded explain.Discarded) ([]Discard, error) {
	byBatch := map[object.Hash]*Discard{}
	for tx, tables := range discarded {
		d := byBatch[tx.Batch]
		if d == nil {
			batch, err := o.ledger.Batch(ctx, tx.Batch)
			if err != nil {
				return nil, err
			}
			d = &Discard{Commit: o.commitOf(batch)}
			byBatch[tx.Batch] = d
		}
		d.Transactions++
		d.Tables = slices.Compact(slices.Sorted(slices.Values(append(d.Tables, tables...))))
	}

	var all []Discard
	for _, d := range byBatch {
		all = append(all, *d)
	}
	slices.SortFunc(all, func(a, b Discard) int { return cmp.Or(a.Time.Compare(b.Time), a.Batch.Compare(b.Batch)) })
	return all, nil
}

// Between returns the events that were added to the branch of proposals between its heads from and to,
// ordered by proposal and position, after those of the kind Require. from is zero if the branch is new. It is
// for programs that watch branches.
func Between(ctx context.Context, r *plumbing.Repository, from, to object.Hash) ([]Event, error) {
	l, head, err := r.LedgerAndBlock(ctx, to)
	if err != nil {
		return nil, err
	}
	var base branch.Block
	if from.IsZero() {
		base, err = l.AtHeight(ctx, head, 0)
	} else {
		base, err = l.Block(ctx, from)
	}
	if err != nil {
		return nil, err
	}

	required, err := diffEvents(ctx, tableRequired, l.State(base), l.State(head), false)
	if err != nil {
		return nil, err
	}
	required = slices.DeleteFunc(required, func(e Event) bool { return e.Kind != Require }) // a row has gone, as by an undo
	acts, err := diffEvents(ctx, tableActs, l.State(base), l.State(head), true)
	return slices.Concat(required, acts), err
}
