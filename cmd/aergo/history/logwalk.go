package history

import (
	"container/heap"
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/repo"
	"aergo/repo/diagram"
	"aergo/repo/object"
)

// showsMerged reports whether the log lists the commits that merges brought in. Otherwise it follows first
// parents, and each merge stands for those commits.
func (o *logOptions) showsMerged() bool { return o.graph || o.noMerges || o.all }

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
	if !o.showsMerged() {
		return r.SearchLog(ctx, o.search, fn)
	}

	listed := 0
	err := o.walk(ctx, r, func(b repo.Block) error {
		if o.noMerges && len(b.Parents) > 1 {
			return nil
		}
		return o.ifMatches(ctx, r, b, func(b repo.Block) error {
			if err := fn(b); err != nil {
				return err
			}
			listed++
			if listed == o.search.Limit {
				return errListed
			}
			return nil
		})
	})
	if errors.Is(err, errListed) {
		return nil
	}
	return err
}

// ifMatches calls fn if b passes the filters on tables, authors and times.
func (o *logOptions) ifMatches(ctx context.Context, r repo.API, b repo.Block, fn func(repo.Block) error) error {
	if !o.hasFilters() {
		return fn(b)
	}

	only := o.search
	only.Rev, only.Without = b.ID.String(), ""
	if len(b.Parents) > 0 {
		only.Without = b.Parents[0].String()
	}
	err := r.SearchLog(ctx, only, fn)
	if errors.Is(err, repo.ErrBeyond) { // a shallow clone ends at b, so the search ends there too
		only.Without = ""
		return r.SearchLog(ctx, only, fn)
	}
	return err
}

func (o *logOptions) hasFilters() bool {
	return o.search.Table != "" || o.search.Author != "" || !o.search.Since.IsZero() || !o.search.Until.IsZero()
}

// walk calls fn for the commits of the range through all parents, newest first. A commit is always later than
// its parents, so a queue by time lists children first, and reads no more of the history than fn asks for.
func (o *logOptions) walk(ctx context.Context, r repo.API, fn func(repo.Block) error) error {
	var queue diagram.LatestFirst
	seen := map[object.Hash]bool{}
	enqueue := func(rev string) error {
		return r.SearchLog(ctx, repo.LogRequest{Rev: rev, Without: o.search.Without, Limit: 1}, func(b repo.Block) error {
			if !seen[b.ID] {
				seen[b.ID] = true
				heap.Push(&queue, b)
			}
			return nil
		})
	}

	err := enqueue(o.search.Rev)
	if err != nil {
		return err
	}
	next, err := o.otherHeads(ctx, r)
	for err == nil {
		for _, id := range next {
			if err := enqueue(id.String()); err != nil && !errors.Is(err, repo.ErrBeyond) {
				return err
			}
		}
		if queue.Len() == 0 {
			break
		}
		b := heap.Pop(&queue).(repo.Block)
		next = b.Parents
		err = fn(b)
	}
	return err
}

// otherHeads returns the commits from which the option --all makes the log start, in addition to the
// requested revision.
func (o *logOptions) otherHeads(ctx context.Context, r repo.API) ([]object.Hash, error) {
	if !o.all {
		return nil, nil
	}
	labels, err := loadLabels(ctx, r)
	maps.DeleteFunc(labels, func(_ object.Hash, names []label) bool { return !slices.ContainsFunc(names, label.namesDataCommit) })
	return slices.Collect(maps.Keys(labels)), err
}
