package query

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// LogRequest selects blocks of a chain. Its zero value selects all blocks of the checked out branch.
type LogRequest struct {
	Rev     string    // the newest block
	Without string    // excludes the blocks that are reachable from this revision
	Limit   int       // 0 for all
	Table   string    // only blocks that changed this table
	Key     string    // only blocks that changed this row of Table; the row need not exist any more
	Author  string    // only blocks with an author whose name contains this text, ignoring case
	Since   time.Time // only blocks of this time or later
	Until   time.Time // only blocks of this time or earlier
}

// errStopWalk ends a walk early. It is not a failure.
var errStopWalk = errors.New("enough")

// SearchLog calls fn for the blocks that match a request, newest first.
func SearchLog(ctx context.Context, r *plumbing.Repository, req LogRequest, fn func(Block) error) error {
	changed, err := changeFilter(ctx, r, req)
	if err != nil {
		return err
	}
	known, err := ancestorFilter(ctx, r, req.Without)
	if err != nil {
		return err
	}
	wanted := func(b branch.Block) (bool, error) {
		if exchange.TimeOf(b.TimeMillis).Before(req.Since) {
			return false, errStopWalk // no block is older than its parent
		}
		if is, err := known(b.ID); err != nil || is {
			return false, cmp.Or(err, errStopWalk)
		}
		return changed(b)
	}
	n := 0
	err = filteredLog(ctx, r, req.Rev, 0, wanted, func(b Block) error {
		at := b.Authored()
		if at.Before(req.Since) || !req.Until.IsZero() && at.After(req.Until) || !b.hasAuthor(req.Author) {
			return nil
		}
		if err := fn(b); err != nil {
			return err
		}
		n++
		if n == req.Limit {
			return errStopWalk
		}
		return nil
	})
	return plumbing.Ignore(err, errStopWalk)
}

// Authored returns the time of the block's batch, as stated by its author, if the block has exactly one batch
// and no orders. Otherwise it returns the time of the block.
func (b Block) Authored() time.Time {
	if len(b.Batches) == 1 && len(b.Orders) == 0 {
		return b.Batches[0].Time
	}
	return b.Time
}

// hasAuthor reports whether the name of a batch's author contains text, ignoring case. For a block without
// batches it checks the producer's name. An empty text matches every block.
func (b Block) hasAuthor(text string) bool {
	has := func(name string) bool { return strings.Contains(strings.ToLower(name), strings.ToLower(text)) }
	if text == "" || has(b.Producer.Name) && len(b.Batches) == 0 {
		return true
	}
	return slices.ContainsFunc(b.Batches, func(x Batch) bool { return has(x.Author.Name) })
}

// ancestorFilter returns a function that reports whether a block is reachable from rev. If rev is empty, no
// block is.
func ancestorFilter(ctx context.Context, r *plumbing.Repository, rev string) (func(object.Hash) (bool, error), error) {
	if rev == "" {
		return func(object.Hash) (bool, error) { return false, nil }, nil
	}
	head, err := r.Resolve(ctx, rev)
	if err != nil {
		return nil, err
	}
	return func(id object.Hash) (bool, error) { return r.IsAncestor(ctx, id, head.ID) }, nil
}

// changeFilter returns a function that reports whether a block has changed the table or row of a request.
func changeFilter(ctx context.Context, r *plumbing.Repository, req LogRequest) (func(branch.Block) (bool, error), error) {
	if req.Table == "" {
		return func(branch.Block) (bool, error) { return true, nil }, nil
	}
	if err := CheckCanRead(ctx, r, req.Table, ""); err != nil {
		return nil, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	spans, err := spansOf(ctx, r, req)
	if err != nil {
		return nil, err
	}
	var row *state.Tracker
	if req.Key != "" {
		row = state.NewTracker(spans[0].From)
	}
	return func(after branch.Block) (bool, error) {
		if after.Parent.IsZero() {
			return false, nil
		}
		before, err := l.Block(ctx, after.Parent)
		if plumbing.IsLacking(err) {
			return true, nil // the parent is beyond a shallow clone's boundary, so assume a change
		}
		if err != nil {
			return false, err
		}
		if row != nil {
			return rowDiffers(ctx, row, l.State(before), l.State(after))
		}
		for _, span := range spans {
			err := state.DiffWithin(ctx, l.State(before), l.State(after), span, func(_, _, _ []byte) error { return errStopWalk })
			if errors.Is(err, errStopWalk) {
				return true, nil
			}
			if err != nil {
				return false, err
			}
		}
		return false, nil
	}, nil
}

// rowDiffers reports whether a row differs between two states.
func rowDiffers(ctx context.Context, row *state.Tracker, before, after state.Tree) (bool, error) {
	now, isThere, _, err := row.Get(ctx, after)
	if err != nil {
		return false, err
	}
	then, wasThere, same, err := row.Get(ctx, before)
	return !same && (isThere != wasThere || !bytes.Equal(now, then)), err
}

// spansOf returns the spans of state keys that req selects: one row if req.Key is set, and otherwise the
// table's rows and its schema.
func spansOf(ctx context.Context, r *plumbing.Repository, req LogRequest) ([]state.Span, error) {
	s, err := StateAt(ctx, r, plumbing.RevisionOrHead(req.Rev))
	if err != nil {
		return nil, err
	}
	req.Table, err = s.TableID(ctx, req.Table)
	if err != nil {
		return nil, err
	}
	if req.Key == "" {
		rows := rowkey.TablePrefix(req.Table)
		columns, err := rowkey.Schema(req.Table)
		if err != nil {
			return nil, err
		}
		return []state.Span{{From: rows, To: rowkey.PrefixEnd(rows)}, {From: columns, To: append(slices.Clip(columns), 0)}}, nil
	}
	k, _, err := ParseKeyAt(ctx, r, s, req.Table, req.Key)
	if err != nil {
		return nil, err
	}
	return []state.Span{{From: k, To: append(slices.Clip(k), 0)}}, nil
}
