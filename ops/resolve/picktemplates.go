package resolve

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/filetext"
	"aergo/ops/query"
	"aergo/repo/object"
)

// pickWithTemplates picks items. If only the forms of files are in the way, it merges their texts; see
// [filetext.Templates].
func (o orderStep) pickWithTemplates(ctx context.Context, items []object.Selection) error {
	head, report := o.head, *o.out
	refusal := o.pick(ctx, items)
	isOfRows := func(x exchange.Exclusion) bool { return x.Table != query.TrackedFilesTable }
	if !errors.Is(refusal, edit.ErrConflict) || len(o.out.Excluded) == 0 || slices.ContainsFunc(o.out.Excluded, isOfRows) {
		return refusal
	}

	o.head = head
	err := orderStep{o.decisionBuilder, o.kind, &report}.pickBesideTemplates(ctx, items)
	if err == nil {
		*o.out = report
		return nil
	}
	if errors.Is(err, edit.ErrConflict) || errors.Is(err, edit.ErrRefused) {
		return refusal
	}
	return cmp.Or(filetext.IgnoreNoText(err), refusal)
}

func (o orderStep) pickBesideTemplates(ctx context.Context, items []object.Selection) error {
	present := func() filetext.Ledger { return filetext.Ledger{Ledger: o.ledger, Present: o.ledger.State(o.head)} }
	seen, err := o.ledger.SignedOn(ctx, items[0].Batch)
	if err != nil {
		return err
	}
	templates, err := filetext.FindChangedTemplates(ctx, present(), seen.ID, o.head.ID)
	if err != nil {
		return err
	}
	if len(templates) == 0 {
		return filetext.ErrNoText
	}
	if err := o.commitTransactions(ctx, templates.SetBack(), "Prepare the texts of files for a cherry-pick"); err != nil {
		return err
	}
	if err := o.pick(ctx, items); err != nil {
		return err
	}
	forms, err := templates.Merge(ctx, present())
	if err != nil {
		return err
	}
	return o.commitTransactions(ctx, forms, "Merge the texts of files")
}
