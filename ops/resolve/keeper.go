package resolve

import (
	"cmp"
	"context"
	"slices"

	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/cellmerge"
)

// Colleagues know a row by the key under which their origin shows it. They may have printed that key, and go
// on using it until they pull. So of the rivals under a key, the published one keeps it. The origin goes on
// showing the row that reached it first, so two people who independently keep both rows get the same result.

// findPublished returns the index of the rival that keeps its key unless the user names one: the oldest of
// those that are published, or else of all.
func (d *decisionBuilder) findPublished(ctx context.Context, row string, rivals []rival) (int, error) {
	heads, err := d.listPublishedHeads(ctx)
	if err != nil {
		return 0, err
	}
	var published []rival
	for _, head := range heads {
		shown, err := d.findShown(ctx, head, row, rivals)
		if plumbing.IgnoreLacking(plumbing.Ignore(err, store.ErrNotFound)) != nil { // a partial clone may lack a branch's rows
			return 0, err
		}
		published = append(published, shown...)
	}
	if published == nil {
		published = rivals
	}
	first := slices.MinFunc(published, func(a, b rival) int {
		return cmp.Or(cmp.Compare(a.batch.TimeMillis, b.batch.TimeMillis), a.origin.Compare(b.origin))
	})
	return slices.IndexFunc(rivals, func(r rival) bool { return r.origin == first.origin }), nil
}

// listPublishedHeads returns the heads of the remotes' branches. A repository that has none is the origin.
func (d *decisionBuilder) listPublishedHeads(ctx context.Context) (heads []object.Hash, _ error) {
	remote, err := d.change.Repo.Refs.AllRemoteBranches(ctx)
	if err == nil && len(remote) == 0 {
		return d.change.Repo.BranchHeads(ctx)
	}
	for _, b := range remote {
		heads = append(heads, b.Head)
	}
	return heads, err
}

// findShown returns the rivals that a block may show under their key.
func (d *decisionBuilder) findShown(ctx context.Context, id object.Hash, row string, rivals []rival) (shown []rival, _ error) {
	head, err := d.ledger.Block(ctx, id)
	if err != nil {
		return nil, err
	}
	there, err := conflicts.Row(ctx, d.ledger.State(head), row)
	if err != nil {
		return nil, err
	}
	if there.Shown() == nil {
		return nil, nil
	}
	for _, r := range rivals {
		runs, err := d.ledger.Verdicts(head).Runs(ctx, r.batch.Mark.Height, r.batch.ID)
		if err != nil {
			return nil, err
		}
		verdict, isDecided := runset.VerdictOf(runs, r.origin.Index)
		isHidden := there.HasRivals() && there.Open[cellmerge.Existence][0].By != cellmerge.Tx(r.origin)
		if isDecided && verdict != object.VerdictExcluded && verdict != object.VerdictDropped && !isHidden {
			shown = append(shown, r)
		}
	}
	if at := slices.IndexFunc(shown, func(r rival) bool { return cellmerge.SameFields(r.fields, there.Shown()) }); at >= 0 {
		return shown[at : at+1], nil // somebody may have chosen there already
	}
	return shown, nil
}
