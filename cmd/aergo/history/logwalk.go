package history

import (
	"context"
	"regexp"
	"slices"

	"aergo/cmd/aergo/cli"
	"aergo/ops/plumbing"
	"aergo/ops/query"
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
		isAskedFor := len(b.Parents) == 1 && search.Table != "" // a network's bookkeeping in this table
		if o.skipsForwards && !b.StandsFor.IsZero() && !isAskedFor {
			return nil
		}
		if o.noMerges && len(b.Parents) > 1 && (!b.LacksMerged || !b.IsRoutineMerge()) {
			return nil
		}
		matches := func(c query.Commit) bool { return o.grep.MatchString(c.Message) }
		if o.merges && len(b.Parents) < 2 || o.grep != nil && !slices.ContainsFunc(b.Commits(), matches) {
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
	return plumbing.Ignore(err, errListed)
}

func (o *logOptions) hasFilters() bool {
	s := &o.search
	return o.merges || o.grep != nil || s.Table != "" || s.Author != "" || s.Text != "" || !s.Since.IsZero() || !s.Until.IsZero()
}

// compileGrep returns the pattern of --grep, or nil for none. As in git, ^ and $ match at each line.
func compileGrep(pattern string, ignoresCase bool) (*regexp.Regexp, error) {
	if pattern == "" {
		return nil, nil
	}
	flags := "(?m)"
	if ignoresCase {
		flags = "(?mi)"
	}
	re, err := regexp.Compile(flags + pattern)
	if err != nil {
		return nil, cli.Usagef(`put a \ before signs such as ( and +`, "log: --grep %q is no regular expression", pattern)
	}
	return re, nil
}
