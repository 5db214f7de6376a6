package plumbing

import (
	"context"
	"errors"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/store"
)

// A repository seals its own chain, so it makes a merge even where git would fast-forward. People never see
// such a forward. If A and B were pushed on top of X, and the origin has made the forward M of them, then
// HEAD is B, and HEAD~1 is A:
//
//	X ------- M   chain
//	 \       /
//	  A --- B     history

// ExtendHead adds a suffix such as ~1 or @3 to the hash of a branch's head. ~ then counts as it does from
// the branch's name, and not from that very block.
func ExtendHead(hash, suffix string) string {
	if suffix == "" || suffix[0] == '@' {
		return hash + suffix
	}
	return hash + "@{0}" + suffix
}

// GoBack returns the commit n steps before b in its history. base is the revision that named b: only its hash
// means b itself even if it is a forward.
func GoBack(ctx context.Context, l *branch.Ledger, b branch.Block, n uint64, base string) (_ branch.Block, err error) {
	if n == 0 {
		return b, nil
	}
	shown := b
	if base == "" || !strings.HasPrefix(b.ID.String(), base) {
		if shown, err = findCommit(ctx, l, b); err != nil {
			return shown, err
		}
	}
	for range n {
		if shown, err = l.Back(ctx, shown, 1); err != nil {
			return shown, err
		}
		if shown, err = findCommit(ctx, l, shown); err != nil {
			return shown, err
		}
	}

	// The chain's own block for that commit is preferred, since a branch can be reset to it.
	onChain, err := l.Back(ctx, b, n)
	if errors.Is(err, store.ErrNotFound) {
		return shown, nil
	}
	if err != nil {
		return shown, err
	}
	listed, err := findCommit(ctx, l, onChain)
	if listed.ID == shown.ID {
		return onChain, err
	}
	return shown, err
}

// FindCommit returns the block that a history shows in place of b. That is b itself, unless b has only
// bookkeeping or is a forward: a routine merge that has the state of one parent, apart from bookkeeping,
// whose history has all commits of the other.
func (r *Repository) FindCommit(ctx context.Context, b branch.Block) (branch.Block, error) {
	return findCommit(ctx, r.Loaded(), b)
}

func findCommit(ctx context.Context, l *branch.Ledger, b branch.Block) (branch.Block, error) {
	for b.Absorbed.IsZero() {
		isSkipped, err := IsBookkeeping(ctx, l, b)
		if err != nil || !isSkipped {
			return b, err
		}
		parent, err := l.Block(ctx, b.Parent)
		if err != nil {
			return b, IgnoreLacking(err)
		}
		if lacks, err := LacksBody(ctx, l, parent.ID); err != nil || lacks {
			return b, err
		}
		b = parent
	}
	for _, ids := range [...][2]object.Hash{{b.Absorbed, b.Parent}, {b.Parent, b.Absorbed}} {
		parent, err := l.Block(ctx, ids[0])
		if err != nil {
			return b, IgnoreLacking(err)
		}
		if parent.Header.State != b.Header.State && !IsGoverned(l) {
			continue
		}
		is, err := IsForward(ctx, l, b, ids[0], ids[1])
		if err != nil {
			return b, IgnoreLacking(err)
		}
		if is {
			return findCommit(ctx, l, parent)
		}
	}
	return b, nil
}

// CommitID returns the hash by which a history lists the data of a block. That is id itself unless it is a
// forward, and also if that cannot be told, since a block's own hash names it too.
func (r *Repository) CommitID(ctx context.Context, id object.Hash) object.Hash {
	l, err := r.Ledger(ctx)
	if err != nil {
		return id
	}
	b, err := l.Block(ctx, id)
	if err != nil {
		return id
	}
	if shown, err := r.FindCommit(ctx, b); err == nil && shown.Header.State == b.Header.State {
		return shown.ID
	}
	return id
}

// IsForward reports whether the merge b is a forward to one of its parents.
func IsForward(ctx context.Context, l *branch.Ledger, b branch.Block, to, other object.Hash) (bool, error) {
	if isMissing, err := LacksBody(ctx, l, to); err != nil || isMissing {
		return false, err
	}
	if is, err := isRoutineMerge(ctx, l, b); err != nil || !is {
		return false, err
	}
	if has, err := IsAncestor(ctx, l, other, to); err != nil || has {
		return has, err
	}

	block, err := l.Block(ctx, other)
	if err != nil {
		return false, err
	}
	shown, err := findCommit(ctx, l, block)
	if err != nil || shown.ID == other {
		return false, err
	}
	return IsAncestor(ctx, l, shown.ID, to)
}

// isRoutineMerge reports whether the merge b only joins two copies of a branch, and leaves no conflict.
func isRoutineMerge(ctx context.Context, l *branch.Ledger, b branch.Block) (bool, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return false, err
	}
	if len(body.Orders) == 0 || slices.ContainsFunc(body.Entries, func(e object.Entry) bool { return len(e.Excluded) > 0 }) {
		return false, nil
	}
	order, err := l.Order(ctx, body.Orders[0])
	if err != nil {
		return false, err
	}
	return object.ImportedIn(order.Extensions).Commit == "" && IsRoutineMessage(order.Message), nil
}

// LacksBody reports whether a shallow clone has only the header of a block. It has the bodies of the commits
// that its merges have brought, even if it lacks their states.
func LacksBody(ctx context.Context, l *branch.Ledger, id object.Hash) (bool, error) {
	b, err := l.Block(ctx, id)
	if err != nil {
		return false, err
	}
	has, err := l.Objects.Has(ctx, b.Header.Entries)
	return !has, err
}

// IsGoverned reports whether a governor runs the ledger, or the ledger that it was cloned from.
func IsGoverned(l *branch.Ledger) bool {
	for d := l.Directory; d != nil; d = d.Source() {
		if n := d.Network(); n != nil {
			return n.Governor != ""
		}
	}
	return false
}

// IsBookkeeping reports whether a block has nothing but a network's own calls of its governor.
func IsBookkeeping(ctx context.Context, l *branch.Ledger, b branch.Block) (bool, error) {
	if !b.Absorbed.IsZero() || !IsGoverned(l) {
		return false, nil
	}
	body, err := l.Body(ctx, b)
	if err != nil || len(body.Orders) > 0 {
		return false, IgnoreLacking(err)
	}
	for i := range body.Entries {
		if batch, err := l.Batch(ctx, body.Entries[i].Batch); err != nil || !batch.IsSystem() {
			return false, IgnoreLacking(err)
		}
	}
	return len(body.Entries) > 0, nil
}
