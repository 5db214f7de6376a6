package plumbing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/branch"
	"aergo/internal/dates"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/merge"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/repo/words"
)

var (
	// ErrNoRevision means that a revision does not name a block.
	ErrNoRevision = problem.New("repo.no-revision", "revision not found")
	// ErrAmbiguous means that a hash prefix matches several objects.
	ErrAmbiguous = problem.New("repo.ambiguous", "ambiguous hash prefix")
	// ErrDetached means that a change needs a branch, but a tag is checked out.
	ErrDetached = problem.New("repo.detached", "a tag is checked out, which is read-only")
)

// hintRevisions is the hint for a revision that is written in a form that does not exist.
const hintRevisions = "aergo help revisions lists the ways to name a commit"

// minPrefix is the minimum number of hex digits in a hash prefix.
const minPrefix = 4

// minReservedPrefix is the minimum length at which a new branch or tag name is refused for being a prefix of
// a block's hash. Shorter names, such as 2026 or added, match a block by chance too often to be refused.
const minReservedPrefix = 6

// RevisionOrHead returns rev, or "HEAD" if rev is empty. Queries take an empty revision to include the
// pending transactions.
func RevisionOrHead(rev string) string { return cmp.Or(rev, "HEAD") }

// Resolve returns the block that a revision names:
//
//	master, v1, origin/master  a branch, tag or remote-tracking branch
//	HEAD, @, ""                the checked-out block
//	3f2a                       a unique prefix of a block's or batch's hash, 4 digits or more
//	master@12                  the block at height 12
//	#12                        the same for HEAD, as commands print it, unless a branch or tag has this name
//	master@2026-01-31          the newest block up to that time, or to the end of that day; see bydate.go
//	2026-01-31                 the same for HEAD
//	master@{2}, @{2}           the head before the last 2 operations that moved the branch
//	master...side              the newest block that both have; a missing side is HEAD
//
// Each form may be followed by ~n to go back n commits, or by ^ to go back one; see commits.go.
func (r *Repository) Resolve(ctx context.Context, rev string) (branch.Block, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return branch.Block{}, err
	}
	if a, b, found := strings.Cut(rev, "..."); found {
		return r.resolveCommon(ctx, l, a, b)
	}
	base, back, err := SplitAncestor(rev)
	if err != nil {
		return branch.Block{}, err
	}
	b, err := r.resolveBlock(ctx, l, base)
	if err != nil {
		return branch.Block{}, err
	}
	b, err = GoBack(ctx, l, b, back, base)
	if errors.Is(err, store.ErrNotFound) {
		return branch.Block{}, hint.With(fmt.Errorf("%q: %w: the history does not go back that far", rev, ErrNoRevision),
			"go back fewer commits; aergo log lists them")
	}
	return b, err
}

// resolveCommon returns the merge base of two revisions, or the newest if they have several.
func (r *Repository) resolveCommon(ctx context.Context, l *branch.Ledger, a, b string) (branch.Block, error) {
	first, err := r.Resolve(ctx, a)
	if err != nil {
		return branch.Block{}, err
	}
	second, err := r.Resolve(ctx, b)
	if err != nil {
		return branch.Block{}, err
	}
	bases, err := merge.Base(ctx, l.Chain, first, second)
	if err != nil {
		return branch.Block{}, err
	}
	if len(bases) == 0 {
		return branch.Block{}, fmt.Errorf("%q: %w: the two have no commit in common", a+"..."+b, ErrNoRevision)
	}
	return slices.MaxFunc(bases, func(x, y branch.Block) int { return cmp.Compare(x.TimeMillis, y.TimeMillis) }), nil
}

// SplitAncestor splits the suffixes ~n and ^ off a revision. They add up: master~2~1 and master~2^ both yield
// ("master", 3).
func SplitAncestor(rev string) (base string, back uint64, err error) {
	at := strings.IndexAny(rev, "~^")
	if at < 0 {
		return rev, 0, nil
	}
	for rest := rev[at:]; rest != ""; {
		sign := rest[0]
		end := cmp.Or(strings.IndexAny(rest[1:], "~^")+1, len(rest))
		n := uint64(1)
		if number := rest[1:end]; number != "" {
			n, err = strconv.ParseUint(number, 10, 32)
			if err != nil {
				return "", 0, hint.With(fmt.Errorf("%q: %w: ~ must be followed by a number, as in master~3", rev, ErrNoRevision),
					hintRevisions)
			}
			if sign == '^' && n > 1 {
				return "", 0, hint.With(
					fmt.Errorf("%q: %w: a merge's other parents have no short name; find their hashes with aergo log --graph",
						rev, ErrNoRevision), hintRevisions)
			}
		}
		back += n
		rest = rest[end:]
	}
	return rev[:at], back, nil
}

// resolveBlock is like resolveBase, and reads the block.
func (r *Repository) resolveBlock(ctx context.Context, l *branch.Ledger, base string) (branch.Block, error) {
	id, err := r.resolveBase(ctx, l, base)
	if err != nil {
		return branch.Block{}, err
	}
	return l.Block(ctx, id)
}

// resolveBase resolves a revision without ancestor suffixes.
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

	// Try the hash first. CheckNotHash refuses new names that look like a block's hash, but a name can be
	// older than the block, or come from another repository.
	if IsPrintedHash(base) {
		if id, err := r.resolvePrefix(ctx, l, base); !errors.Is(err, ErrNoRevision) {
			return id, err
		}
	}

	remote, name, slash := strings.Cut(base, "/")
	if slash {
		if rb, err := r.RemoteBranch(ctx, remote, name); err == nil {
			return rb.Head, nil
		}
	}
	if name, err := ref.ParseName(base); err == nil {
		if b, err := r.Refs.Branch(ctx, name); err == nil {
			return b.Head, r.checkNotAmbiguous(ctx, name, b.Head)
		} else if !errors.Is(err, ref.ErrNotFound) {
			return object.Hash{}, err
		}
		if t, err := r.Refs.Tag(ctx, name); err == nil {
			return t.Block, r.checkNotAmbiguous(ctx, name, t.Block)
		} else if !errors.Is(err, ref.ErrNotFound) {
			return object.Hash{}, err
		}
	}

	if height, ok := ParseCommitNumber(base); ok {
		return r.resolveHeight(ctx, l, "HEAD", height)
	}
	if dates.IsCalendar(base) {
		return r.resolveTime(ctx, l, base, "HEAD", base)
	}
	if strings.Contains(base, ":") {
		return object.Hash{}, hint.With(fmt.Errorf("%q: %w: it names a file, not a commit", base, ErrNoRevision),
			"give the revision and the file as two arguments; only aergo show takes REV:FILE")
	} else if strings.HasPrefix(base, ".") {
		return object.Hash{}, hint.With(fmt.Errorf("%q: %w: a range is written with two dots, as in master..side", base, ErrNoRevision),
			hintRevisions)
	}
	if slash {
		return object.Hash{}, fmt.Errorf("%q: %w: no branch, tag or remote branch has this name", base, ErrNoRevision)
	}
	id, err := r.resolvePrefix(ctx, l, base)
	if _, isTime := dates.Parse(base, time.Time{}); isTime && errors.Is(err, ErrNoRevision) {
		err = fmt.Errorf("%w; for the commit at that time, write @{%s}", err, base)
	}
	if _, isNumber := ParseCommitNumber("#" + base); isNumber && errors.Is(err, ErrNoRevision) && len(base) < minReservedPrefix {
		err = hint.With(err, fmt.Sprintf("for commit #%s, write %s or @%[1]s", base, hint.Quote("#"+base)))
	}
	return id, err
}

// ParseCommitNumber returns the digits of a commit's number as commands print it, such as #1,024.
func ParseCommitNumber(text string) (digits string, ok bool) {
	printed, ok := strings.CutPrefix(text, "#")
	digits = strings.ReplaceAll(printed, ",", "")
	n, err := strconv.ParseUint(digits, 10, 63)
	return digits, ok && err == nil && (printed == digits || printed == words.Number(int64(n)))
}

// RemoteBranch returns the remote-tracking branch remote/name.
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

// resolveHeight resolves name@height. If height is not a number, it is taken as a time.
func (r *Repository) resolveHeight(ctx context.Context, l *branch.Ledger, name, height string) (object.Hash, error) {
	n, err := strconv.ParseUint(height, 10, 64)
	if err != nil {
		return r.resolveTime(ctx, l, name+"@"+height, name, height)
	}
	head, err := r.resolveBlock(ctx, l, name)
	if err != nil {
		return object.Hash{}, err
	}
	b, err := l.AtHeight(ctx, head, n)
	if errors.Is(err, store.ErrNotFound) {
		return object.Hash{}, hint.With(fmt.Errorf("%q: %w: its last commit is #%d", name+"@"+height, ErrNoRevision, head.Height),
			"the number after @ counts commits from the first; give a smaller one, or a hash from aergo log")
	}
	return b.ID, err
}

// resolvePrefix returns the block whose hash starts with prefix. Failing that, it looks for a batch with that
// prefix, and returns the block of the current branch that contains it.
func (r *Repository) resolvePrefix(ctx context.Context, l *branch.Ledger, prefix string) (object.Hash, error) {
	missing := fmt.Errorf("%q: %w", prefix, ErrNoRevision)
	if !IsHashPrefix(prefix) {
		return object.Hash{}, missing
	}
	if id, err := object.ParseHash(prefix); err == nil {
		// A full hash needs no search.
		if info, err := r.Store.Stat(ctx, id); err == nil && info.Kind == object.KindHeader {
			return id, nil
		}
	}
	id, err := r.findByPrefix(ctx, prefix, object.KindHeader)
	if !errors.Is(err, ErrNoRevision) {
		return id, err
	}
	batch, err := r.BatchByPrefix(ctx, prefix)
	if err != nil {
		return object.Hash{}, missing
	}
	at, err := r.findBlockOfBatch(ctx, l, batch)
	if err != nil {
		return object.Hash{}, missing
	}
	return at.ID, nil
}

// BatchByPrefix returns the only batch whose hash starts with prefix.
func (r *Repository) BatchByPrefix(ctx context.Context, prefix string) (object.Hash, error) {
	return r.findByPrefix(ctx, prefix, object.KindBatch)
}

// IsHashPrefix reports whether s has the form of an abbreviated or full hash.
func IsHashPrefix(s string) bool {
	return len(s) >= minPrefix && len(s) <= 2*object.HashSize && strings.Trim(s, "0123456789abcdef") == ""
}

// IsPrintedHash reports whether s has the form of a hash with at least as many digits as aergo prints. Such a
// revision is looked up as a block first, and only then as a branch or tag.
func IsPrintedHash(s string) bool { return len(s) >= len(object.Hash{}.Short()) && IsHashPrefix(s) }

// CheckNotHash returns a *ref.NameError if a new branch or tag would hide a block whose hash begins with its
// name.
func (r *Repository) CheckNotHash(ctx context.Context, name ref.Name) error {
	if len(name) < minReservedPrefix || !IsHashPrefix(string(name)) {
		return nil
	}
	if _, err := r.Ledger(ctx); err != nil { // opens the store
		return err
	}
	found, err := r.Store.Prefix(ctx, string(name), 1, object.KindHeader)
	if err != nil || len(found) == 0 {
		return err
	}
	return hint.With(&ref.NameError{Name: string(name), Rule: "must not be the beginning of a commit's hash"},
		"choose a name with other characters too, such as v"+string(name))
}

// checkNotAmbiguous fails with ErrAmbiguous if name, the name of a branch or tag, is also a prefix of another
// block's hash. The parameter named is the block that the branch or tag points to.
//
// With a thousand blocks, one in 65 names like b440 matches by chance, and that must not break a script. So
// in a command a name shorter than minReservedPrefix only causes a warning, as in git. A daemon refuses such
// a name: its callers see no warning, and any writer may have created the name. A name that is a year always
// means the branch or tag.
func (r *Repository) checkNotAmbiguous(ctx context.Context, name ref.Name, named object.Hash) error {
	text := string(name)
	if !IsHashPrefix(text) || isYear(text) {
		return nil
	}
	found, err := r.Store.Prefix(ctx, text, 2, object.KindHeader)
	found = slices.DeleteFunc(found, func(h object.Hash) bool { return h == named })
	if err != nil || len(found) == 0 {
		return err
	}

	if len(text) < minReservedPrefix && r.Capabilities().Attended {
		r.Opts.Note(fmt.Sprintf("%s is taken as a branch or tag; for the commit whose hash begins so, write %s", name, found[0].Short()))
		return nil
	}
	return hint.With(fmt.Errorf("%q: %w: it is a branch or tag, and the start of the hash of another commit", text, ErrAmbiguous),
		fmt.Sprintf("write %s for the commit, or %s for the branch or tag, which is best renamed", found[0].Short(), named.Short()))
}

// isYear reports whether s is a year from 1900 to 2099.
func isYear(s string) bool {
	year, err := strconv.Atoi(s)
	return err == nil && len(s) == 4 && year >= 1900 && year <= 2099
}

// findByPrefix returns the only object of the given kind whose hash starts with prefix.
func (r *Repository) findByPrefix(ctx context.Context, prefix string, kind object.Kind) (object.Hash, error) {
	if !IsHashPrefix(prefix) {
		return object.Hash{}, fmt.Errorf("%q: %w: a %s hash needs at least 4 hex digits", prefix, ErrNoRevision, kind)
	}
	found, err := r.Store.Prefix(ctx, prefix, 2, kind)
	switch {
	case err != nil:
		return object.Hash{}, err
	case len(found) == 0:
		return object.Hash{}, fmt.Errorf("%q: %w: no %s hash begins with it", prefix, ErrNoRevision, kind)
	case len(found) == 2:
		return object.Hash{}, fmt.Errorf("%q: %w: it matches both %s and %s", prefix, ErrAmbiguous, found[0], found[1])
	}
	return found[0], nil
}

// findBlockOfBatch returns the newest block of the checked-out chain that contains batch.
func (r *Repository) findBlockOfBatch(ctx context.Context, l *branch.Ledger, batch object.Hash) (branch.Block, error) {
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
		if slices.ContainsFunc(body.Entries, func(e object.Entry) bool { return e.Batch == batch }) {
			return b, nil
		}
		at = b.Parent
	}
	return branch.Block{}, fmt.Errorf("batch %s: %w", batch.Short(), ErrNoRevision)
}

// resolveOperation resolves name@{n}, the head of a branch before the last n operations that moved it. An
// empty name or HEAD means the current branch. operation is the text after "@{".
func (r *Repository) resolveOperation(ctx context.Context, l *branch.Ledger, name, operation string) (object.Hash, error) {
	rev := name + "@{" + operation
	operation, closed := strings.CutSuffix(operation, "}")
	if !closed {
		return object.Hash{}, hint.With(fmt.Errorf("%q: %w: @{ must be followed by a number or a time, and then }, as in master@{1}",
			rev, ErrNoRevision), hintRevisions)
	}
	n, err := strconv.ParseUint(operation, 10, 32)
	isUpstream := strings.EqualFold(operation, "u") || strings.EqualFold(operation, "upstream")
	if err != nil && !isUpstream {
		return r.resolveTime(ctx, l, rev, name, operation)
	}
	if n == 0 && !isUpstream {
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
	if isUpstream {
		return r.resolveUpstream(ctx, rev, b)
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
			n--
			if n == 0 {
				return before.Head, nil
			}
		}
	}
	return object.Hash{}, hint.With(fmt.Errorf("%q: %w: the operation log does not go back that far", rev, ErrNoRevision),
		"give a smaller number; aergo op log lists the commands that have moved branches")
}
