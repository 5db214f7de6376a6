package merging

import (
	"context"
	"fmt"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/migrating"
	"aergo/ops/plumbing"
	"aergo/table/keytext"
)

// Nothing says whether a computed UPDATE outside a migration is meant for the other side's rows too. If it
// has missed one (migrating.Gap), the incoming one of the two waits until a person says. A pick is refused.

const runOrLeave = "; run it on such rows too, or take the change and leave their values"

// checkUpdates blames the incoming side of each gap.
func (v *Review) checkUpdates(ctx context.Context) error {
	if v.Made != nil && v.Made.IsOrdinary { // a computed UPDATE is not
		return nil
	}
	site := migrating.Site{Repo: v.Repo, Ledger: v.Ledger}
	gaps, err := site.FindGaps(ctx, [...]branch.Block{v.Before, v.merge.plan.Source}, v.After)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	var faults []hold.Fault
	for _, gap := range gaps {
		if gap.Side == 1 {
			faults = append(faults, blameUpdate(gap))
			continue
		}
		for _, row := range gap.Rows {
			words := "an UPDATE of " + gap.Column + " has missed this row" + runOrLeave
			faults = append(faults, hold.Fault{Txs: row.Changes, Rows: []string{row.Key}, Words: words})
		}
	}
	return blameFaults(faults...)
}

// blameUpdate lists incoming statements under the first row that they have missed. If they would overwrite a
// value, it lists them there instead, so that nobody discards it unseen.
func blameUpdate(gap migrating.Gap) hold.Fault {
	f, missed := hold.Fault{Txs: gap.Updates, Rows: []string{gap.Rows[0].Key}, Scope: hold.OneUpdate}, "this row"
	if gap.Contested[0] != "" {
		f.Rows[0], f.Field, missed = gap.Contested[0], gap.Contested[1], "other rows"
	}
	f.Words = "its UPDATE of " + gap.Column + " has missed " + missed + runOrLeave
	return f
}

// checkUpdatesOfDetours is checkUpdates for a merge of several blocks. Its merge block may not show a gap,
// since a detour takes rows away meanwhile.
func (v *Review) checkUpdatesOfDetours(ctx context.Context) error {
	source := v.merge.plan.Source.ID
	if v.After.ID == source || v.After.Parent == v.Before.ID && v.After.Absorbed == source {
		return nil
	}
	return v.checkUpdates(ctx)
}

// checkPickedUpdates refuses a pick that leaves a gap.
func (v *Review) checkPickedUpdates(ctx context.Context) error {
	seen, _, err := v.findSeen(ctx)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	gaps, err := migrating.Site{Repo: v.Repo, Ledger: v.Ledger}.FindGapsOfPick(ctx, seen, v.Before, v.After)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	if gaps == nil {
		return nil
	}
	refusal := fmt.Errorf("%w: an UPDATE of %s has missed %s", edit.ErrRefused, gaps[0].Column, keytext.NameRow(gaps[0].Rows[0].Key))
	return hint.With(refusal, "nothing was changed; make the change again on this branch, or merge, which asks about such rows")
}
