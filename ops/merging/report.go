package merging

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/store"
)

// report records the merge block in the report.
func (m *job) report(ctx context.Context, res *merge.Result) (err error) {
	l, out := m.ledger, m.out
	withWrites := edit.WithWriter(l, m.writer)
	if len(out.Overruled) > 0 { // the merge may have resolved some of these exclusions
		out.Overruled, err = explain.Overruled(ctx, withWrites, res.Block, m.plan.Overruled)
		if err != nil {
			return err
		}
	}
	AddResult(out, res)
	m.opened = res.Opened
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

// finishReport completes the report. It fails if the merge is strict and leaves a conflict open.
func (m *job) finishReport(ctx context.Context) error {
	l, out := m.ledger, m.out
	if !m.plan.UpToDate && !out.FastForward {
		l = edit.WithWriter(l, m.writer)
	}

	after, err := l.Block(ctx, out.Block)
	if err != nil {
		return err
	}
	blocks := explain.MergeBlocks{Before: m.plan.Target, Source: m.plan.Source, After: after, Forms: m.repo.Opts.Forms, Opened: m.opened}
	if m.from != FromPush || m.DryRun { // a pusher counts for itself
		blocks.CountRows(ctx, l, out)
	}
	left, err := blocks.Report(ctx, l, out)
	if err == nil && m.hasDroppedLines {
		blocks.After, err = l.Block(ctx, after.Parent)
	}
	if err == nil && m.choosesSide() && !out.UpToDate && m.from != FromPush && explain.HasAbsorbed(ctx, l, blocks.After, m.plan.Source) {
		err = blocks.ReportChosenSide(ctx, l, out, WithoutChoice)
	}
	// A partial clone may lack the objects that the report describes.
	if err != nil && (m.Strict || !plumbing.IsLacking(err) && !errors.Is(err, store.ErrNotFound)) {
		return err
	}

	if err == nil {
		out.Inherited = min(out.Inherited, left.Inherited) // the source may have resolved them since
	}

	// Only the transactions that the merge brings count, so that an old conflict does not block other work.
	// If the merge brings nothing, the source's transactions that an earlier merge excluded count too.
	// Failing then holds up no work, and keeps a repeated merge from looking clean.
	if m.plan.Replayed+m.plan.Inherited+m.plan.Dropped > 0 {
		left.Before = 0
	}
	m.unresolved = left
	if !m.Strict {
		return nil
	}
	return cmp.Or(strictMergeError(left), strictWorkbookError(out.Workbooks))
}

func strictWorkbookError(all []exchange.WorkbookConflict) error {
	if len(all) == 0 {
		return nil
	}
	return hint.With(fmt.Errorf("merge: %w in %s, in %s", edit.ErrConflict, all[0].Path, all[0].Subject()),
		"to get both workbooks and resolve it, run aergo merge or aergo pull without --strict")
}

// strictMergeError returns the error of a strict merge that leaves transactions unresolved, or nil if there
// are none.
func strictMergeError(left explain.UndecidedCounts) error {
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
	return fmt.Errorf("merge: %w: %s", edit.ErrConflict, strings.Join(parts, ", "))
}

// WithoutChoice implements [explain.Remerge]. It runs none of this package's checks: one that refuses the
// undecided merge must not hide which values a choice has discarded.
func WithoutChoice(ctx context.Context, l *branch.Ledger, w store.Writer, g explain.MergeBlocks) (branch.Block, error) {
	plan, err := merge.NewPlan(ctx, l.Chain, g.Before, g.Source)
	if err != nil {
		return branch.Block{}, err
	}
	signer := plumbing.ScratchSigner(g.After.Producer)
	made, err := merge.Merge(ctx, l, w, plan, merge.Request{Branch: g.After.Branch, Now: g.After.TimeMillis, Signer: signer})
	if errors.Is(err, merge.ErrNothing) || errors.Is(err, merge.ErrSchemaConflict) {
		return g.Before, nil
	}
	if err != nil {
		return branch.Block{}, err
	}
	return made.Block, nil
}
