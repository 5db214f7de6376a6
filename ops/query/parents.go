package query

import (
	"context"
	"fmt"
	"strings"

	"aergo/branch"
	"aergo/ops/plumbing"
)

// HEAD~1 has two readings. Resolve follows the branch's chain, on which a whole push is one step, and
// programs rely on that. People follow the parents that show prints. If A and B were pushed on top of X, and
// the origin has made the forward M of them, HEAD~1 is X on the chain, but A in the history:
//
//	X ------- M   chain
//	 \       /
//	  A --- B     history

// ResolveForChange is like [plumbing.Repository.Resolve], for an operation that changes the repository. It
// fails with plumbing.ErrAmbiguous if the two readings of ~n and ^ lead to different commits.
func ResolveForChange(ctx context.Context, r *plumbing.Repository, rev string) (branch.Block, error) {
	b, err := r.Resolve(ctx, rev)
	if err != nil {
		return branch.Block{}, err
	}
	return b, CheckOneReading(ctx, r, rev)
}

// CheckOneReading makes the check of [ResolveForChange], for a caller that resolves the revision itself.
func CheckOneReading(ctx context.Context, r *plumbing.Repository, rev string) error {
	for side := range strings.SplitSeq(rev, "...") {
		if err := compareReadings(ctx, r, side); err != nil {
			return err
		}
	}
	return nil
}

func compareReadings(ctx context.Context, r *plumbing.Repository, rev string) error {
	base, back, err := plumbing.SplitAncestor(rev)
	if err != nil {
		return err
	}
	if back == 0 {
		return nil
	}
	onChain, err := r.Resolve(ctx, rev)
	if err != nil {
		return err
	}
	listed, err := FindCommit(ctx, r, onChain)
	if err != nil {
		return err
	}
	shown, err := findShownAncestor(ctx, r, base, back)
	if err != nil {
		return err
	}
	if shown.ID == listed.ID {
		return nil
	}

	e := &readingsError{rev: rev, shown: shown.ID.Short(), onChain: onChain.ID.Short()}
	if e.shownTitle, err = quoteTitle(ctx, r, shown); err != nil {
		return err
	}
	if e.chainTitle, err = quoteTitle(ctx, r, listed); err != nil {
		return err
	}
	if listed.ID != onChain.ID {
		e.chainTitle = ", which ends with " + listed.ID.Short() + e.chainTitle + ","
	}
	return e
}

// findShownAncestor goes back from a revision through the first parents that show prints, at most to the
// root.
func findShownAncestor(ctx context.Context, r *plumbing.Repository, rev string, back uint64) (branch.Block, error) {
	b, err := r.Resolve(ctx, rev)
	if err != nil {
		return branch.Block{}, err
	}
	if rev == "" || !strings.HasPrefix(b.ID.String(), rev) { // show prints a forward if its hash is given
		if b, err = FindCommit(ctx, r, b); err != nil {
			return branch.Block{}, err
		}
	}
	for ; back > 0 && !b.Parent.IsZero(); back-- {
		if b, err = r.Loaded().Block(ctx, b.Parent); err != nil {
			return branch.Block{}, err
		}
		if b, err = FindCommit(ctx, r, b); err != nil {
			return branch.Block{}, err
		}
	}
	return b, nil
}

// quoteTitle returns the subject and author of a commit, to follow its hash, or "" if the clone lacks them.
func quoteTitle(ctx context.Context, r *plumbing.Repository, b branch.Block) (string, error) {
	described, err := describeBody(ctx, r.Loaded(), b)
	if err != nil {
		return "", plumbing.IgnoreLacking(err)
	}
	c := described.Commits()[0]
	subject, _, _ := strings.Cut(c.Message, "\n")
	return fmt.Sprintf(" (%.60q by %s)", subject, c.Author), nil
}

// readingsError names the two commits that a revision may mean.
type readingsError struct {
	rev                 string
	shown, shownTitle   string
	onChain, chainTitle string
}

func (e *readingsError) Error() string {
	return fmt.Sprintf("%q is ambiguous: it is %s%s in the log, but %s%s if each push counts as one step",
		e.rev, e.shown, e.shownTitle, e.onChain, e.chainTitle)
}

func (e *readingsError) Hint() string {
	return fmt.Sprintf("write %s or %s instead; aergo show %[1]s prints the first", e.shown, e.onChain)
}

func (e *readingsError) Unwrap() error { return plumbing.ErrAmbiguous }
