package plumbing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/branch"
	"aergo/internal/dates"
	"aergo/internal/hint"
	"aergo/repo/object"
	"aergo/repo/store"
)

// A time names the newest block that a branch had by then. Imported blocks were all made at once, so they
// count by the times that git has for them. Three rules are tried in order:
//
//  1. The newest block of the chain that was made by then, if the branch had work of its own by then. So
//     nobody can change what a later time names by claiming an early date.
//  2. The newest imported block that git had committed by then. The search also goes behind routine merges,
//     since an origin gets imported blocks only by merging a push.
//  3. If the history seems to begin later, the newest block that its author has dated by then.

// resolveTime returns the block of rev's history that the time in text names. asked is the revision as the
// user wrote it, for error messages.
func (r *Repository) resolveTime(ctx context.Context, l *branch.Ledger, asked, rev, text string) (object.Hash, error) {
	at, ok := dates.Parse(text, r.Opts.Clock())
	if !ok {
		return object.Hash{}, hint.With(fmt.Errorf("%q: %w: @ must be followed by a commit's number or a time, as in master@12 or master@2026-01-31",
			asked, ErrNoRevision), hintRevisions)
	}
	head, err := r.resolveBlock(ctx, l, rev)
	if err != nil {
		return object.Hash{}, err
	}

	s := timeSearch{chain: l.Chain, head: head, millis: at.Last.UnixMilli()}
	id, err := s.find(ctx)
	if errors.Is(err, store.ErrNotFound) {
		return object.Hash{}, hint.With(fmt.Errorf("%q: %w: this clone's history does not go back that far", asked, ErrNoRevision),
			"run aergo fetch --unshallow to get the whole history, or give a later time")
	}
	if err != nil {
		return object.Hash{}, fmt.Errorf("%q: %w", asked, err)
	}
	return id, nil
}

// timeSearch looks for the block that a time names.
type timeSearch struct {
	chain  branch.Chain
	head   branch.Block
	millis int64
}

func (s *timeSearch) isReached(millis uint64) bool {
	return s.millis >= 0 && millis <= uint64(s.millis)
}

func (s *timeSearch) find(ctx context.Context) (_ object.Hash, err error) {
	made := s.head
	for !s.isReached(made.TimeMillis) && !made.Parent.IsZero() {
		if made, err = s.chain.Back(ctx, made, 1); err != nil {
			return object.Hash{}, err
		}
	}
	hasOwnWork, err := s.hasOwnWork(ctx, made)
	if err != nil {
		return object.Hash{}, err
	}
	if hasOwnWork || made.ID == s.head.ID && s.isReached(made.TimeMillis) {
		return made.ID, nil
	}

	id, err := s.findNewest(ctx, func(b datedBlock) (bool, error) {
		return b.isImported() && s.isReached(min(b.imported.CommittedMillis, b.TimeMillis)), nil
	})
	if s.isReached(made.TimeMillis) { // a shallow clone may lack what the search needs
		return cmp.Or(id, made.ID), Ignore(err, store.ErrNotFound)
	}
	if err != nil || !id.IsZero() {
		return id, err
	}
	return s.findAuthored(ctx)
}

// hasOwnWork reports whether b has a state that neither the root nor an import has given it. In doubt it has.
func (s *timeSearch) hasOwnWork(ctx context.Context, b branch.Block) (bool, error) {
	for !b.Parent.IsZero() {
		dated, err := s.describe(ctx, b)
		if err != nil {
			return true, Ignore(err, store.ErrNotFound)
		}
		if dated.isImported() {
			return false, nil
		}
		from := b.Parent
		if dated.isRoutine() {
			from = b.Absorbed
		}
		before, err := s.chain.Block(ctx, from)
		if err != nil || before.Header.State != b.Header.State || dated.authoredMillis > 0 {
			return true, Ignore(err, store.ErrNotFound)
		}
		b = before
	}
	return false, nil
}

// findAuthored applies the third rule. Releases up to 0.5 imported a merge without its date, which only the
// commit that completes the merge may have.
func (s *timeSearch) findAuthored(ctx context.Context) (object.Hash, error) {
	began, messages := s.head.TimeMillis, map[object.Hash]string{} // of the blocks' children
	id, err := s.findNewest(ctx, func(b datedBlock) (bool, error) {
		isUndated := !b.Absorbed.IsZero() && !b.isImported() && !b.isRoutine() && messages[b.ID] != b.message
		if isUndated && s.isReached(b.latestMillis) {
			return false, hint.With(fmt.Errorf("%w: it is not known whether merge %s was made by then", ErrNoRevision, b.ID.Short()),
				"name a commit from aergo log; or run aergo import-git again in a new repository, which keeps the dates of merges")
		}
		began, messages[b.Parent] = min(began, cmp.Or(b.authoredMillis, b.TimeMillis)), b.message
		return b.authoredMillis > 0 && s.isReached(b.authoredMillis), nil
	})
	if err != nil || !id.IsZero() {
		return id, err
	}
	return id, hint.With(fmt.Errorf("%w: the history begins at %s", ErrNoRevision, time.UnixMilli(int64(began)).Format("2006-01-02 15:04")),
		"give a later time; aergo log lists the commits with their times")
}

// findNewest returns the newest block that matches, or zero. It follows first parents and routine merges.
func (s *timeSearch) findNewest(ctx context.Context, matches func(datedBlock) (bool, error)) (object.Hash, error) {
	byTime := func(a, b branch.Block) int {
		return cmp.Or(cmp.Compare(a.TimeMillis, b.TimeMillis), a.ID.Compare(b.ID))
	}
	for queue := []branch.Block{s.head}; len(queue) > 0; {
		b, err := s.describe(ctx, queue[len(queue)-1])
		if err != nil {
			return object.Hash{}, err
		}
		queue = queue[:len(queue)-1]
		is, err := matches(b)
		if err != nil {
			return object.Hash{}, err
		}
		if is {
			return b.ID, nil
		}

		for _, id := range [...]object.Hash{b.Parent, b.Absorbed} {
			if id.IsZero() || id != b.Parent && !b.isRoutine() {
				continue
			}
			parent, err := s.chain.Block(ctx, id)
			if err != nil {
				return object.Hash{}, err
			}
			if at, isQueued := slices.BinarySearchFunc(queue, parent, byTime); !isQueued {
				queue = slices.Insert(queue, at, parent)
			}
		}
	}
	return object.Hash{}, nil
}

// datedBlock is a block with the times that its authors have stated.
type datedBlock struct {
	branch.Block
	imported       object.Imported
	message        string
	authoredMillis uint64 // 0 unless the block is an ordinary commit, or is imported
	latestMillis   uint64 // of its batches
}

func (b datedBlock) isImported() bool { return b.imported.Commit != "" }

func (b datedBlock) isRoutine() bool {
	return !b.Absorbed.IsZero() && !b.isImported() && IsRoutineMessage(b.message)
}

func (s *timeSearch) describe(ctx context.Context, b branch.Block) (datedBlock, error) {
	out := datedBlock{Block: b}
	body, err := s.chain.Body(ctx, b)
	if err != nil {
		return out, err
	}
	if out.imported, err = ImportedBy(ctx, s.chain, b, body); err != nil {
		return out, err
	}
	out.authoredMillis = out.imported.AuthoredMillis
	if len(body.Orders) > 0 {
		order, err := s.chain.Order(ctx, body.Orders[0])
		if err != nil {
			return out, err
		}
		out.message = order.Message
	}
	if out.isImported() || out.isRoutine() {
		return out, nil
	}

	for i := range body.Entries {
		batch, err := s.chain.Batch(ctx, body.Entries[i].Batch)
		if err != nil {
			return out, err
		}
		if !batch.ByMerge() {
			out.latestMillis = max(out.latestMillis, batch.TimeMillis)
		}
		if len(body.Orders) == 0 && len(body.Entries) == 1 {
			out.message, out.authoredMillis = batch.Message, batch.TimeMillis
		}
	}
	return out, nil
}

// ImportedBy returns the commit that a block repeats, or zero. A block that only picks or merges imported
// batches repeats none, since it has another state.
func ImportedBy(ctx context.Context, c branch.Chain, b branch.Block, body *object.Body) (object.Imported, error) {
	if len(body.Orders) == 1 && !b.Absorbed.IsZero() {
		order, err := c.Order(ctx, body.Orders[0])
		if err != nil {
			return object.Imported{}, err
		}
		return object.ImportedIn(order.Extensions), nil
	}
	if len(body.Entries) != 1 || !b.Absorbed.IsZero() {
		return object.Imported{}, nil
	}
	batch, err := c.Batch(ctx, body.Entries[0].Batch)
	if err != nil || batch.Mark.Block != b.Parent {
		return object.Imported{}, err
	}
	return object.ImportedIn(batch.Extensions), nil
}

// IsRoutineMessage reports whether a merge's message is that of joining two copies of a branch.
func IsRoutineMessage(message string) bool {
	rest, isDefault := strings.CutPrefix(message, "Merge ")
	from, into, _ := strings.Cut(rest, " into ")
	isSameName := from == into || strings.HasSuffix(from, "/"+into) || strings.HasSuffix(from, ":"+into)
	return isDefault && into != "" && (isSameName || IsPrintedHash(from))
}
