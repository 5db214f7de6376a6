package rewrite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"aergo/branch"
	"aergo/branch/journal"
	"aergo/internal/problem"
	"aergo/merge/lineage"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table"
)

// ErrNoStash means that there is no stash, or no stash with the given number.
var ErrNoStash = problem.New("repo.no-stash", "no stash found")

// Stash is a set of pending transactions that have been set aside.
type Stash struct {
	N            uint64 // the stash's number, from 1; the newest has the highest
	Transactions uint64
	Base         object.Hash // block on which they were pending
	Left         uint64      // transactions that PopStash has left in the stash, since they do not apply
	InTheWay     string      // the rows that block these transactions, each with the reason
	// HasEvents is set by ApplyStash if the stash has additions or calls, which count whenever it is applied.
	HasEvents bool `json:",omitempty"`
}

// stashPrefix begins the names of the pools that hold stashes. A stash never takes the name of an existing
// branch.
const stashPrefix = "stash."

func stashName(n uint64) ref.Name { return ref.Name(stashPrefix + strconv.FormatUint(n, 10)) }

// Stashes returns the stashes, newest first.
func (v Service) Stashes(ctx context.Context) ([]Stash, error) {
	names, err := v.repo.PendingBranches()
	if err != nil {
		return nil, err
	}
	chain, err := v.repo.Chain()
	if err != nil {
		return nil, err
	}
	var all []Stash
	for _, name := range names {
		number, found := strings.CutPrefix(string(name), stashPrefix)
		n, err := strconv.ParseUint(number, 10, 32)
		if !found || err != nil || stashName(n) != name {
			continue
		}
		if _, err := v.repo.Refs.Branch(ctx, name); err == nil {
			continue
		} else if !errors.Is(err, ref.ErrNotFound) {
			return nil, err
		}
		contents, err := v.repo.PendingJournal(name).Load()
		if err != nil {
			return nil, fmt.Errorf("stash %d: %w", n, err)
		}
		if p := plumbing.PendingIn(contents); p != nil {
			all = append(all, Stash{N: n, Transactions: plumbing.CountPending(ctx, chain, p), Base: p.Base})
		}
	}
	slices.SortFunc(all, func(a, b Stash) int { return int(b.N) - int(a.N) })
	return all, nil
}

// StashPending moves the pending transactions of the checked out branch aside.
func (v Service) StashPending(ctx context.Context) (Stash, error) {
	var out Stash
	err := v.repo.Update(ctx, "stash", func(c *plumbing.Change) error {
		c.Repeatable = true
		on, err := edit.ReadCurrent(ctx, c)
		if err != nil {
			return err
		}
		p := on.Pending
		if p == nil {
			return fmt.Errorf("stash: %w: there are no uncommitted changes", plumbing.ErrNothing)
		}
		if out, err = v.nextStash(ctx); err != nil {
			return err
		}
		out.Transactions, out.Base = plumbing.CountPending(ctx, c.Ledger.Chain, p), p.Base
		if p.CountAcknowledged() > 0 { // a pool that no longer applies cannot be committed, and has no other way out
			_, err := c.Ledger.PendingState(ctx, p, on.Head)
			c.DiscardsAcknowledged = errors.Is(err, branch.ErrStale)
		}
		return c.MovePending(on.Branch.Name, on.Pool, stashName(out.N))
	})
	return out, err
}

// nextStash returns a new stash, numbered above all existing stashes. It skips a number if a branch already
// has the name that the stash would get.
func (v Service) nextStash(ctx context.Context) (Stash, error) {
	all, err := v.Stashes(ctx)
	if err != nil {
		return Stash{}, err
	}
	next := Stash{N: 1}
	if len(all) > 0 {
		next.N = all[0].N + 1
	}
	for ; ; next.N++ {
		if _, err := v.repo.Refs.Branch(ctx, stashName(next.N)); errors.Is(err, ref.ErrNotFound) {
			return next, nil
		} else if err != nil {
			return Stash{}, err
		}
	}
}

// PopStash appends the transactions of stash n to the pending transactions of the checked out branch. An n of
// 0 selects the newest stash. Transactions that do not apply stay in the stash. If none applies, nothing
// changes and the error wraps branch.ErrStale.
func (v Service) PopStash(ctx context.Context, n uint64) (Stash, error) {
	var blockingRows string
	out, err := v.consumeStash(ctx, n, func(c *plumbing.Change, s Stash, stashed *branch.PendingBatch) (left *branch.PendingBatch, err error) {
		blockingRows = "" // of an earlier attempt
		on, err := edit.ReadCurrent(ctx, c)
		if err != nil {
			return nil, err
		}
		if err := checkNotApplied(ctx, c, on, s, stashed); err != nil {
			return nil, err
		}
		before := on.Pending
		err = appendWhole(ctx, c, on, stashed)
		excluded, ok := errors.AsType[*branch.ExcludedError](err)
		if errors.As(err, new(wholeRefusal)) || !ok {
			return nil, err
		}
		first := uint64(0)
		if before != nil {
			first = before.Count()
		}
		stay := map[uint64]bool{}
		for _, x := range excluded.Exclusions {
			if x.Index < first { // the failing transaction is not from the stash
				return nil, err
			}
			stay[x.Index-first] = true
		}
		if err := keepShifted(ctx, c, stashed, excluded.Exclusions, stay); err != nil {
			return nil, err
		}
		if err := edit.CompleteGroups(ctx, c.Ledger, stashed, stay); err != nil {
			return nil, err
		}
		if uint64(len(stay)) == stashed.Count() {
			return nil, err
		}
		blockingRows = excluded.Rows()
		part := func(stays bool) (*branch.PendingBatch, error) {
			return edit.FilterPending(ctx, c.Ledger, c.Writer, stashed,
				func(n uint64, _ *object.Transaction, _ *object.Chunk) (bool, error) { return stay[n] == stays, nil })
		}
		apply, err := part(false)
		if err != nil {
			return nil, err
		}
		left, err = part(true)
		if err != nil {
			return nil, err
		}
		return left, appendStashed(ctx, c, on, apply)
	})
	out.InTheWay = blockingRows
	return out, err
}

// appendStashed appends stashed transactions to the pending ones, as part of c.
func appendStashed(ctx context.Context, c *plumbing.Change, on edit.Current, stashed *branch.PendingBatch) error {
	c.Pools = nil // of an earlier attempt
	p, err := concatPending(c.Writer, on.Pending, stashed)
	if err != nil {
		return err
	}
	if err := setPending(ctx, c, on, p, on.Head); err != nil {
		return err
	}
	err = checkPopped(ctx, c, on, stashed)
	if err != nil && !errors.Is(err, lineage.ErrOtherRow) {
		return wholeRefusal{err}
	}
	return err
}

// wholeRefusal is a refusal of a stash that leaves no part of it to apply.
type wholeRefusal struct{ error }

func (e wholeRefusal) Unwrap() error { return e.error }

// keepShifted adds to stay the stashed transactions that move rows between keys together with one that does
// not apply.
func keepShifted(
	ctx context.Context, c *plumbing.Change, stashed *branch.PendingBatch, refused []object.Exclusion, stay map[uint64]bool,
) error {
	l, keys := edit.WithWriter(c.Ledger, c.Writer), map[string]bool{}
	for _, x := range refused {
		if x.Key != nil {
			keys[string(x.Key)] = true
		}
	}
	base, err := l.Block(ctx, stashed.Base)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	after, err := l.PendingState(ctx, stashed, base)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	isRefused := maps.Clone(keys)
	if err := lineage.AddShifted(ctx, l, keys, base, after); err != nil {
		return plumbing.IgnoreLacking(err)
	}
	return edit.EachPending(ctx, l, stashed, func(n uint64, tx *object.Transaction, in *object.Chunk) error {
		if tx.Kind != object.TransactionOperations || !tx.IsSaved() {
			return nil
		}
		ops, err := table.NewDecoder(table.NewDict(in.Names)).Decode(tx.Payload)
		if slices.ContainsFunc(ops, func(op table.Op) bool { return keys[string(op.Key)] && !isRefused[string(op.Key)] }) {
			stay[n] = true
		}
		return err
	})
}

// checkPopped checks the transactions from a stash, which setPending has just added to c, like pending ones
// whose branch has moved.
func checkPopped(ctx context.Context, c *plumbing.Change, on edit.Current, popped *branch.PendingBatch) (err error) {
	if len(c.Pools) == 0 || c.Pools[0].Pending == nil {
		return nil
	}
	l := edit.WithWriter(c.Ledger, c.Writer)
	m := branch.PendingMove{Moved: popped, Head: on.Head}
	if m.All, err = concatPending(c.Writer, on.Pending, popped); err != nil {
		return err
	}
	if m.Before, err = l.PendingState(ctx, cmp.Or(on.Pending, branch.NewPendingBatch(on.Head)), on.Head); err != nil {
		return err
	}
	if m.After, err = l.PendingState(ctx, c.Pools[0].Pending, on.Head); err != nil {
		return err
	}
	return l.CheckMove(ctx, c.Writer, m)
}

// DropStash deletes stash n, or the newest stash if n is 0.
func (v Service) DropStash(ctx context.Context, n uint64) (Stash, error) {
	return v.consumeStash(ctx, n, func(*plumbing.Change, Stash, *branch.PendingBatch) (*branch.PendingBatch, error) { return nil, nil })
}

// consumeStash calls fn with a stash, and removes the stash except for the transactions that fn returns.
func (v Service) consumeStash(
	ctx context.Context, n uint64, fn func(*plumbing.Change, Stash, *branch.PendingBatch) (left *branch.PendingBatch, err error),
) (Stash, error) {
	var out Stash
	err := v.repo.Update(ctx, "stash", func(c *plumbing.Change) (err error) {
		c.Repeatable = true
		var contents journal.Contents
		if out, contents, err = v.loadStash(ctx, n); err != nil {
			return err
		}
		left, err := fn(c, out, contents.Pending)
		if err != nil {
			return err
		}
		if left != nil {
			out.Left = plumbing.CountPending(ctx, c.Ledger.Chain, left)
			out.Transactions -= min(out.Left, out.Transactions)
		}
		c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: stashName(out.N), From: contents, Pending: left})
		return nil
	})
	return out, err
}

// loadStash returns stash n, or the newest if n is 0, and its pool.
func (v Service) loadStash(ctx context.Context, n uint64) (s Stash, contents journal.Contents, _ error) {
	all, err := v.Stashes(ctx)
	if err != nil {
		return s, contents, err
	}
	at := slices.IndexFunc(all, func(s Stash) bool { return n == 0 || s.N == n })
	if at < 0 && n == 0 {
		return s, contents, fmt.Errorf("stash: %w", ErrNoStash)
	}
	if at < 0 {
		return s, contents, fmt.Errorf("stash %d: %w", n, ErrNoStash)
	}
	contents, err = v.repo.PendingJournal(stashName(all[at].N)).Load()
	return all[at], contents, err
}
