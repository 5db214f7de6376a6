package plumbing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"aergo/branch"
	"aergo/internal/dates"
	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

var (
	// ErrNoRevision says that a revision names no block.
	ErrNoRevision = problem.New("repo.no-revision", "revision not found")
	// ErrAmbiguous says that several objects have a hash with this prefix.
	ErrAmbiguous = problem.New("repo.ambiguous", "prefix is ambiguous")
	// ErrDetached says that a tag is checked out, which takes no changes.
	ErrDetached = problem.New("repo.detached", "a tag is checked out, which is read-only")
)

// minPrefix is the length of the shortest hash prefix.
const minPrefix = 4

// RevisionOrHead returns rev, or HEAD if rev is empty, which readers of rows take for the pending state.
func RevisionOrHead(rev string) string { return cmp.Or(rev, "HEAD") }

// Resolve finds the block that a revision names: a branch, a tag, remote/branch, HEAD, a
// unique prefix of 4 or more hex digits of a block's or batch's hash, branch@height, branch@time for the
// newest block that was made by then, or on that day, @{n} or branch@{n} for the head before the last n
// operations, each followed by ~n for the n-th parent or ^ for the first. A date alone is one of HEAD. The
// empty revision is HEAD.
func (r *Repository) Resolve(ctx context.Context, rev string) (branch.Block, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return branch.Block{}, err
	}
	base, back, err := SplitAncestor(rev)
	if err != nil {
		return branch.Block{}, err
	}
	id, err := r.resolveBase(ctx, l, base)
	if err != nil {
		return branch.Block{}, err
	}
	b, err := l.Block(ctx, id)
	if err != nil {
		return branch.Block{}, err
	}
	if b, err = l.Back(ctx, b, back); errors.Is(err, store.ErrNotFound) {
		return branch.Block{}, fmt.Errorf("%q: %w: the history does not go back that far", rev, ErrNoRevision)
	}
	return b, err
}

// SplitAncestor cuts ~n and ^ off a revision. Several of them add up: master~2~1 is master~3, and so is
// master~2^.
func SplitAncestor(rev string) (base string, back uint64, err error) {
	at := strings.IndexAny(rev, "~^")
	if at < 0 {
		return rev, 0, nil
	}
	for rest := rev[at:]; rest != ""; {
		sign := rest[0]
		end := strings.IndexAny(rest[1:], "~^") + 1
		if end == 0 {
			end = len(rest)
		}
		n := uint64(1)
		if number := rest[1:end]; number != "" {
			if n, err = strconv.ParseUint(number, 10, 32); err != nil {
				return "", 0, fmt.Errorf("%q: %w: ~ must be followed by a number, as in master~3", rev, ErrNoRevision)
			}
			if sign == '^' && n > 1 {
				return "", 0, fmt.Errorf("%q: %w: aergo log --graph shows the blocks that a merge took in, by their hashes", rev, ErrNoRevision)
			}
		}
		back += n
		rest = rest[end:]
	}
	return rev[:at], back, nil
}

// resolveBase finds the block that a revision without ~n names.
func (r *Repository) resolveBase(ctx context.Context, l *branch.Ledger, base string) (object.Hash, error) {
	if base == "" || base == "HEAD" || base == "@" {
		return r.CheckedOut(ctx)
	}
	if name, operation, found := strings.Cut(base, "@{"); found {
		return r.resolveOperation(ctx, l, name, operation)
	}
	if name, height, found := strings.Cut(base, "@"); found {
		return r.resolveHeight(ctx, l, name, height)
	}
	remote, name, slash := strings.Cut(base, "/")
	if slash {
		if rb, err := r.RemoteBranch(ctx, remote, name); err == nil {
			return rb.Head, nil
		}
	}
	if name, err := ref.ParseName(base); err == nil {
		if b, err := r.Refs.Branch(ctx, name); err == nil {
			return b.Head, nil
		} else if !errors.Is(err, ref.ErrNotFound) {
			return object.Hash{}, err
		}
		if t, err := r.Refs.Tag(ctx, name); err == nil {
			return t.Block, nil
		} else if !errors.Is(err, ref.ErrNotFound) {
			return object.Hash{}, err
		}
	}
	if dates.IsCalendar(base) {
		return r.resolveTime(ctx, l, base, "HEAD", base)
	}
	if name, _, found := strings.Cut(base, ":"); found {
		return object.Hash{}, fmt.Errorf("%q: %w: it names a block, without a file: aergo export TABLE --at %s writes a table of it", base, ErrNoRevision, cmp.Or(name, "REV"))
	} else if strings.HasPrefix(base, ".") {
		return object.Hash{}, fmt.Errorf("%q: %w: a range is written with two dots, as in master..side", base, ErrNoRevision)
	}
	if slash {
		return object.Hash{}, fmt.Errorf("%q: %w: no branch, no tag, and no branch of a remote", base, ErrNoRevision)
	}
	id, err := r.resolvePrefix(ctx, l, base)
	if _, isTime := dates.Parse(base, time.Time{}); isTime && errors.Is(err, ErrNoRevision) {
		err = fmt.Errorf("%w; for the state at that time, write @{%s}", err, base)
	}
	return id, err
}

// RemoteBranch returns the branch of a remote, as it was seen last.
func (r *Repository) RemoteBranch(ctx context.Context, remote, name string) (ref.RemoteBranch, error) {
	rn, err := ref.ParseName(remote)
	if err != nil {
		return ref.RemoteBranch{}, err
	}
	bn, err := ref.ParseName(name)
	if err != nil {
		return ref.RemoteBranch{}, err
	}
	return r.Refs.RemoteBranch(ctx, rn, bn)
}

// resolveHeight finds the block of branch@height.
func (r *Repository) resolveHeight(ctx context.Context, l *branch.Ledger, name, height string) (object.Hash, error) {
	n, err := strconv.ParseUint(height, 10, 64)
	if err != nil {
		return r.resolveTime(ctx, l, name+"@"+height, name, height)
	}
	id, err := r.resolveBase(ctx, l, name)
	if err != nil {
		return object.Hash{}, err
	}
	head, err := l.Block(ctx, id)
	if err != nil {
		return object.Hash{}, err
	}
	b, err := l.AtHeight(ctx, head, n)
	if errors.Is(err, store.ErrNotFound) {
		return object.Hash{}, fmt.Errorf("%q: %w: its head is at height %d", name+"@"+height, ErrNoRevision, head.Height)
	}
	return b.ID, err
}

// resolveTime finds the newest block up to a revision that was made by a time, or on a day.
func (r *Repository) resolveTime(ctx context.Context, l *branch.Ledger, asked, rev, text string) (object.Hash, error) {
	at, ok := dates.Parse(text, r.Opts.Clock())
	if !ok {
		return object.Hash{}, fmt.Errorf("%q: %w: @ must be followed by a height or a time, as in master@12 or master@2026-01-31", asked, ErrNoRevision)
	}
	id, err := r.resolveBase(ctx, l, rev)
	if err != nil {
		return object.Hash{}, err
	}
	b, err := l.Block(ctx, id)
	for err == nil && int64(b.TimeMillis) > at.Last.UnixMilli() {
		if b.Parent.IsZero() {
			began := time.UnixMilli(int64(b.TimeMillis)).Format("2006-01-02 15:04")
			return object.Hash{}, fmt.Errorf("%q: %w: the history begins at %s", asked, ErrNoRevision, began)
		}
		b, err = l.Back(ctx, b, 1)
	}
	if errors.Is(err, store.ErrNotFound) {
		return object.Hash{}, fmt.Errorf("%q: %w: the history that is here does not go back that far", asked, ErrNoRevision)
	}
	return b.ID, err
}

// resolvePrefix finds the block whose hash begins with a prefix, or else the block of the current
// branch that contains the batch whose hash does.
func (r *Repository) resolvePrefix(ctx context.Context, l *branch.Ledger, prefix string) (object.Hash, error) {
	missing := fmt.Errorf("%q: %w", prefix, ErrNoRevision)
	if !IsHashPrefix(prefix) {
		return object.Hash{}, missing
	}
	if id, err := object.ParseHash(prefix); err == nil {
		// A whole hash needs no search.
		if info, err := r.Store.Stat(ctx, id); err == nil && info.Kind == object.KindHeader {
			return id, nil
		}
	}
	id, err := r.byPrefix(ctx, prefix, object.KindHeader)
	if !errors.Is(err, ErrNoRevision) {
		return id, err
	}
	batch, err := r.BatchByPrefix(ctx, prefix)
	if err != nil {
		return object.Hash{}, missing
	}
	at, err := r.blockOf(ctx, l, batch)
	if err != nil {
		return object.Hash{}, missing
	}
	return at.ID, nil
}

// BatchByPrefix finds the one batch whose hash begins with the prefix.
func (r *Repository) BatchByPrefix(ctx context.Context, prefix string) (object.Hash, error) {
	return r.byPrefix(ctx, prefix, object.KindBatch)
}

// IsHashPrefix says whether s may be the beginning of a hash.
func IsHashPrefix(s string) bool {
	return len(s) >= minPrefix && len(s) <= 2*object.HashSize && strings.Trim(s, "0123456789abcdef") == ""
}

// byPrefix finds the one object of a kind whose hash begins with the prefix.
func (r *Repository) byPrefix(ctx context.Context, prefix string, kind object.Kind) (object.Hash, error) {
	if !IsHashPrefix(prefix) {
		return object.Hash{}, fmt.Errorf("%q: %w: a %s is named by 4 or more hex digits", prefix, ErrNoRevision, kind)
	}
	found, err := r.Store.Prefix(ctx, prefix, 2, kind)
	switch {
	case err != nil:
		return object.Hash{}, err
	case len(found) == 0:
		return object.Hash{}, fmt.Errorf("%q: %w: no %s begins with it", prefix, ErrNoRevision, kind)
	case len(found) == 2:
		return object.Hash{}, fmt.Errorf("%q: %w: %s and %s begin with it", prefix, ErrAmbiguous, found[0], found[1])
	}
	return found[0], nil
}

// blockOf returns the newest block that contains a batch, on the chain that is checked out.
func (r *Repository) blockOf(ctx context.Context, l *branch.Ledger, batch object.Hash) (branch.Block, error) {
	at, err := r.CheckedOut(ctx)
	if err != nil {
		return branch.Block{}, err
	}
	for !at.IsZero() {
		b, err := l.Block(ctx, at)
		if err != nil {
			return branch.Block{}, err
		}
		body, err := l.Body(ctx, b)
		if err != nil {
			return branch.Block{}, err
		}
		for i := range body.Entries {
			if body.Entries[i].Batch == batch {
				return b, nil
			}
		}
		at = b.Parent
	}
	return branch.Block{}, fmt.Errorf("batch %s: %w", batch.Short(), ErrNoRevision)
}

// resolveOperation finds the block of name@{n}: the head of a branch before the last n operations that moved
// it. No name, and HEAD, are the branch that is checked out.
func (r *Repository) resolveOperation(ctx context.Context, l *branch.Ledger, name, operation string) (object.Hash, error) {
	rev := name + "@{" + operation
	operation, closed := strings.CutSuffix(operation, "}")
	if !closed {
		return object.Hash{}, fmt.Errorf("%q: %w: @{ must be followed by a number or a time, and then }, as in master@{1}", rev, ErrNoRevision)
	}
	n, err := strconv.ParseUint(operation, 10, 32)
	if err != nil {
		return r.resolveTime(ctx, l, rev, name, operation)
	}
	if n == 0 {
		return r.resolveBase(ctx, l, name)
	}
	var b ref.Branch
	if name == "" || name == "HEAD" {
		b, err = r.CurrentBranch(ctx)
	} else if b, err = r.Refs.Branch(ctx, ref.Name(name)); errors.Is(err, ref.ErrNotFound) || errors.Is(err, ref.ErrBadName) {
		err = fmt.Errorf("%q: %w: no branch has this name", rev, ErrNoRevision)
	}
	if err != nil {
		return object.Hash{}, err
	}
	for entry, err := range r.Log.List(ctx) {
		if err != nil {
			return object.Hash{}, err
		}
		for _, ch := range entry.Refs {
			if ch.Name != "branches/"+string(b.Name) || len(ch.Before) == 0 {
				continue
			}
			before, _, err := decodeChange[ref.Branch](ch)
			if err != nil {
				return object.Hash{}, fmt.Errorf("operation %d: %w", entry.N, err)
			}
			if n--; n == 0 {
				return before.Head, nil
			}
		}
	}
	return object.Hash{}, fmt.Errorf("%q: %w: the operation log does not go back that far", rev, ErrNoRevision)
}
