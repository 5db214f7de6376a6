package resolve

import (
	"cmp"
	"context"
	"fmt"

	"aergo/branch"
	"aergo/format/formats"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/filetext"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// A pick writes values by the names of their columns. If one side has exchanged two headings of a file, the
// other side's values belong under the other name, and only a merge takes them there.

// repickBesideHeadings takes back the pick of items on before, and picks them by a merge, if it has met
// exchanged headings. blank is the report before the pick.
func (o orderStep) repickBesideHeadings(
	ctx context.Context, items []object.Selection, before branch.Block, blank exchange.MergeResult,
) (isDone bool, _ error) {
	seen, err := o.ledger.SignedOn(ctx, items[0].Batch)
	if err != nil {
		return false, plumbing.IgnoreLacking(err)
	}
	file, err := o.findExchangedHeadings(ctx, seen, before)
	if file == nil {
		return false, filetext.IgnoreNoText(err)
	}

	refusal := hint.With(fmt.Errorf("cherry-pick: %w: one side has exchanged headings of %s", edit.ErrConflict, file.Path),
		"nothing was changed; aergo show COMMIT lists the changes: make them in the file")
	o.head = before
	base, ok, err := o.findSharedBase(ctx, seen)
	if !ok {
		return false, cmp.Or(plumbing.IgnoreLacking(err), refusal)
	}
	r := filetext.Ledger{Ledger: o.ledger}
	isReordered, err := filetext.ReordersHeadings(ctx, r, file.Name, base.ID, seen.ID)
	if err != nil {
		return false, cmp.Or(filetext.IgnoreNoText(err), refusal)
	}
	if isReordered { // the merge would not see that
		return false, refusal
	}
	return true, o.pickOnBase(ctx, items, base, blank, refusal)
}

// findExchangedHeadings returns a file whose rows both the branch and the pick have changed, while one of
// them has exchanged its headings. It returns nil if there is none.
func (o orderStep) findExchangedHeadings(ctx context.Context, seen, before branch.Block) (*filetext.File, error) {
	r := filetext.Ledger{Ledger: o.ledger, Present: o.ledger.State(o.head)}
	files, err := filetext.ListFiles(ctx, r, "")
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		if !formats.IsSeparated(file.Format) {
			continue
		}
		isMet, isExchanged := true, false
		for _, step := range [...][2]object.Hash{{before.ID, o.head.ID}, {seen.ID, before.ID}} {
			if isMet, err = r.Differ(ctx, step[0], step[1], file.Table); err != nil {
				return nil, err
			}
			if !isMet {
				break
			}
			is, err := filetext.ExchangesHeadings(ctx, r, file.Name, step[0], step[1])
			if filetext.IgnoreNoText(err) != nil {
				return nil, err
			}
			isExchanged = isExchanged || is
		}
		if isMet && isExchanged {
			return &file, nil
		}
	}
	return nil, nil
}
