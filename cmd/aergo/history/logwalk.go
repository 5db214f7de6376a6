package history

import (
	"context"
	"errors"
	"slices"

	"aergo/repo"
)

// each calls fn for the selected commits, in the selected order. As in git, the limit applies before
// --reverse.
func (o *logOptions) each(ctx context.Context, r repo.API, fn func(repo.Block) error) error {
	if !o.reverse {
		return o.eachNewestFirst(ctx, r, fn)
	}

	var blocks []repo.Block
	err := o.eachNewestFirst(ctx, r, func(b repo.Block) error {
		blocks = append(blocks, b)
		return nil
	})
	if err != nil {
		return err
	}
	for _, b := range slices.Backward(blocks) {
		if err := fn(b); err != nil {
			return err
		}
	}
	return nil
}

func (o *logOptions) eachNewestFirst(ctx context.Context, r repo.API, fn func(repo.Block) error) error {
	search, listed := o.search, 0
	search.Limit = 0 // skipped merges do not count
	err := r.SearchLog(ctx, search, func(b repo.Block) error {
		if o.skipsForwards && !b.StandsFor.IsZero() {
			if labels := o.labels[b.ID]; labels != nil {
				o.labels[b.StandsFor] = append(labels, o.labels[b.StandsFor]...)
			}
			return nil
		}
		if o.noMerges && len(b.Parents) > 1 && (!b.LacksMerged || !b.IsRoutineMerge()) {
			return nil
		}
		if err := fn(b); err != nil {
			return err
		}
		listed++
		if listed == o.search.Limit {
			return errListed
		}
		return nil
	})
	if errors.Is(err, errListed) {
		return nil
	}
	return err
}

func (o *logOptions) hasFilters() bool {
	return o.search.Table != "" || o.search.Author != "" || !o.search.Since.IsZero() || !o.search.Until.IsZero()
}
