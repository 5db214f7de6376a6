package admin

import (
	"context"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// A clone that is restored from a backup lacks the later blocks of its own Directory, while its origin has
// commits that cite them. It could not fast-forward to these commits, and a merge would run their calls
// again, even those that have kept an erased value. So it takes the blocks back before it adds another.

// Advance is the move of a remote's branch that a fetch has found.
type Advance struct {
	From, To object.Hash // From is zero for a new branch
}

// findRegained returns the newest version of the ledger's Directory that the fetched commits cite, if the
// owner has made it from the present version. Otherwise it returns the present version.
func findRegained(ctx context.Context, c *plumbing.Change, fetched []Advance) (*directory.Directory, error) {
	newest := c.Ledger.Directory
	for _, a := range fetched {
		cited, err := findCited(ctx, c, a)
		if plumbing.IsLacking(err) { // a shallow clone
			continue
		}
		if err != nil {
			return nil, err
		}
		if cited == nil || cited.Height <= newest.Height {
			continue
		}
		isLater, err := isOwnersSequel(ctx, branch.Chain{Objects: c.Writer}, newest, cited)
		if err != nil {
			return nil, err
		}
		if isLater {
			newest = cited
		}
	}
	return newest, nil
}

// findCited returns the version of the ledger's Directory that the new commits of a branch last cite, or nil.
func findCited(ctx context.Context, c *plumbing.Change, a Advance) (*directory.Directory, error) {
	chain, own := branch.Chain{Objects: c.Writer}, c.Ledger.Directory
	present, err := chain.Block(ctx, own.ID)
	if err != nil {
		return nil, err
	}
	for id := a.To; id != a.From && !id.IsZero(); {
		b, err := chain.Block(ctx, id)
		if err != nil {
			return nil, err
		}
		if b.TimeMillis < present.TimeMillis {
			break
		}
		cited, err := c.Repo.Directories.At(ctx, c.Writer, b.Directory)
		if err != nil {
			return nil, err
		}
		if cited.Genesis == own.Genesis {
			return cited, nil
		}
		id = b.Parent
	}
	return nil, nil
}

// isOwnersSequel reports whether later descends from d by blocks that the owner of d has sealed.
func isOwnersSequel(ctx context.Context, chain branch.Chain, d, later *directory.Directory) (bool, error) {
	id := later.ID
	for height := later.Height; height > d.Height; height-- {
		b, err := chain.Block(ctx, id)
		if err != nil {
			return false, err
		}
		if b.Producer.Key != d.Owner.Key {
			return false, nil
		}
		id = b.Parent
	}
	return id == d.ID, nil
}
