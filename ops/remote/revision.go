package remote

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// resolveAt resolves CloneRequest.At in the remote's history, and returns a branch that ends at that block.
// The branch is named after the remote's branch in the revision, or else after the branch that a clone would
// check out.
func (cl *cloneJob) resolveAt(ctx context.Context, rc *Receiver) (ref.Branch, error) {
	base, back, err := plumbing.SplitAncestor(cl.req.At)
	if err != nil {
		return ref.Branch{}, err
	}
	b, start, err := cl.resolveBase(ctx, rc, base)
	if err != nil {
		return ref.Branch{}, err
	}
	start, err = plumbing.GoBack(ctx, &branch.Ledger{Chain: rc.chain(), Directory: rc.Ledger.Directory}, start, back, base)
	if errors.Is(err, store.ErrNotFound) {
		err = hint.With(fmt.Errorf("%q: %w: the history does not go back that far", cl.req.At, plumbing.ErrNoRevision),
			"go back fewer commits, or clone without --at and list them with aergo log")
	}
	if err != nil {
		return ref.Branch{}, err
	}
	b.Root, b.Head = start.ID, start.ID
	return b, nil
}

// chain returns a Chain that reads received blocks locally, and other blocks from the source.
func (rc *Receiver) chain() branch.Chain { return rc.walker().Chain() }

// resolveBase resolves a revision without ancestor suffixes. It returns the branch to check out, and the
// block.
func (cl *cloneJob) resolveBase(ctx context.Context, rc *Receiver, base string) (ref.Branch, branch.Block, error) {
	name, height, hasHeight := strings.Cut(base, "@")
	b, head, err := cl.findByName(name)
	if digits, isNumber := plumbing.ParseCommitNumber(base); isNumber && err != nil {
		return cl.resolveBase(ctx, rc, "HEAD@"+digits)
	}
	if !hasHeight && (err != nil && plumbing.IsHashPrefix(base) || plumbing.IsPrintedHash(base)) {
		switch found, missing := cl.findByPrefix(ctx, rc, base); {
		case missing == nil:
			head = found
			b, err = cl.chooseBranch()
		case err != nil || !errors.Is(missing, plumbing.ErrNoRevision):
			err = missing
		}
	}
	if err != nil {
		return b, branch.Block{}, err
	}
	if err := rc.prefetch(ctx, exchange.Walk{Heads: []object.Hash{head}, Headers: true}); err != nil {
		return b, branch.Block{}, err
	}
	at, err := rc.chain().Block(ctx, head)
	if err != nil || !hasHeight {
		return b, at, err
	}
	n, err := strconv.ParseUint(height, 10, 64)
	if err != nil {
		return b, at, hint.With(fmt.Errorf("%q: %w: @ must be followed by a commit's number, as in master@12", base, plumbing.ErrNoRevision),
			"the number after @ counts commits from the first; you can also give a branch, a tag or a commit's hash")
	}
	if n > at.Height {
		return b, at, hint.With(fmt.Errorf("%q: %w: its last commit is #%d", base, plumbing.ErrNoRevision, at.Height),
			"the number after @ counts commits from the first; give a smaller one, or a commit's hash")
	}
	at, err = rc.chain().AtHeight(ctx, at, n)
	return b, at, err
}

// findByName looks up a branch or tag of the remote.
func (cl *cloneJob) findByName(name string) (b ref.Branch, head object.Hash, err error) {
	if name == "HEAD" {
		b, err = cl.chooseBranch()
		return b, b.Head, err
	}
	if b, err := branchNamed(cl.refs, ref.Name(name)); err == nil {
		return b, b.Head, nil
	}
	for _, t := range cl.refs.Tags {
		if string(t.Name) == name {
			b, err = cl.chooseBranch()
			return b, t.Block, err
		}
	}
	return b, head, fmt.Errorf("remote: %q: %w", name, plumbing.ErrNoRevision)
}

// findByPrefix returns the only block in the remote's history whose hash starts with prefix.
func (cl *cloneJob) findByPrefix(ctx context.Context, rc *Receiver, prefix string) (found object.Hash, err error) {
	open := append(headsOf(cl.refs.Branches), blocksOf(cl.refs.Tags)...)
	if err := rc.prefetch(ctx, exchange.Walk{Heads: open, Headers: true}); err != nil {
		return found, err
	}
	seen := map[object.Hash]bool{{}: true}
	for len(open) > 0 {
		id := open[len(open)-1]
		open = open[:len(open)-1]
		if seen[id] {
			continue
		}
		seen[id] = true
		if strings.HasPrefix(id.String(), prefix) {
			if !found.IsZero() {
				return found, fmt.Errorf("remote: %q: %w: it matches both %s and %s", prefix, plumbing.ErrAmbiguous, found, id)
			}
			found = id
		}
		b, err := rc.chain().Block(ctx, id)
		if err != nil {
			return found, err
		}
		open = append(open, b.Parent, b.Absorbed)
	}
	if found.IsZero() {
		return found, hint.With(
			fmt.Errorf("remote: %q: %w: no commit on its branches has this hash prefix", prefix, plumbing.ErrNoRevision),
			"check the hash with aergo log --all in the remote repository, or give a branch or tag")
	}
	return found, nil
}
