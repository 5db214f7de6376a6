package history

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// nameFilter holds git's options that select the branches or tags to list. With --list the arguments are
// patterns, and with any other of them the argument is a revision.
type nameFilter struct{ list, merged, unmerged, contains bool }

func (f *nameFilter) add(c *cobra.Command) {
	c.Flags().BoolVarP(&f.list, "list", "l", false, "")
	c.Flags().BoolVar(&f.merged, "merged", false, "")
	c.Flags().BoolVar(&f.unmerged, "no-merged", false, "")
	c.Flags().BoolVar(&f.contains, "contains", false, "")
	c.MarkFlagsMutuallyExclusive("list", "merged", "no-merged", "contains")
}

func (f nameFilter) isSet() bool { return f != nameFilter{} }

// apply returns the names that pass the filter.
func (f nameFilter) apply(ctx context.Context, r repo.API, all []shape.Name, args []string) (passed []shape.Name, _ error) {
	if !f.isSet() || f.list && len(args) == 0 {
		return all, nil
	}
	if f.list {
		return slices.DeleteFunc(all, func(n shape.Name) bool { return !slices.ContainsFunc(args, matcherOf(n.Name)) }), nil
	}
	if len(args) > 1 {
		return nil, cli.Usagef("for example: aergo branch --merged master", "too many arguments, starting with %q", args[1])
	}

	rev, err := r.Resolve(ctx, cli.Arg(args, 0))
	if err != nil {
		return nil, err
	}
	for _, n := range all {
		older, newer := n.Block, rev.ID
		if f.contains {
			older, newer = newer, older
		}
		is, err := isAncestor(ctx, r, older, newer)
		if err != nil {
			return nil, err
		}
		if is != f.unmerged {
			passed = append(passed, n)
		}
	}
	return passed, nil
}

// matcherOf returns a function that reports whether a pattern matches name. As in git, * matches slashes.
func matcherOf(name string) func(pattern string) bool {
	hideSlashes := strings.NewReplacer("/", "\x00").Replace
	return func(pattern string) bool {
		is, _ := path.Match(hideSlashes(pattern), hideSlashes(name)) // a malformed pattern matches nothing
		return is
	}
}

func isAncestor(ctx context.Context, r repo.API, older, newer object.Hash) (bool, error) {
	common, err := r.Resolve(ctx, older.String()+"..."+newer.String())
	if errors.Is(err, repo.ErrNoRevision) { // for example, the tag of an erasure
		return false, nil
	}
	return common.ID == older, err
}
