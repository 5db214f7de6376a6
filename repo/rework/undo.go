package rework

import (
	"context"
	"fmt"

	"aergo/repo/oplog"
	"aergo/repo/plumbing"
)

// UndoRequest says how many of the last operations are taken back.
type UndoRequest struct {
	Count uint64 // 0 for as many as came after To
	To    uint64 // number of the operation that stays the last one
}

// UndoMany takes back several operations as one, so that an undo brings all of them back. It returns them,
// newest first.
func (v Verbs) UndoMany(ctx context.Context, req UndoRequest) ([]oplog.Entry, error) {
	last, err := v.in.Log.Last(ctx)
	if err = plumbing.Ignore(err, oplog.ErrNotFound); err != nil {
		return nil, err
	}
	switch {
	case req.Count > last.N:
		return nil, fmt.Errorf("undo %d: %w: %d operations have been recorded", req.Count, plumbing.ErrNothing, last.N)
	case req.Count == 0 && req.To >= last.N:
		return nil, fmt.Errorf("undo: %w: the last operation is %d", plumbing.ErrNothing, last.N)
	case req.Count == 0:
		return v.in.UndoSeveral(ctx, func(e oplog.Entry) bool { return e.N > req.To })
	}
	left := req.Count // others may have done something since
	return v.in.UndoSeveral(ctx, func(oplog.Entry) bool { left--; return left > 0 })
}
