package query

import (
	"bytes"
	"context"
	"slices"

	"aergo/ops/plumbing"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table/migration"
)

// A scope is the part of the states that a history follows: one row, or spans of keys.
type scope struct {
	spans []state.Span
	row   *state.Tracker // nil unless the scope is one row
}

func rowScope(key []byte) scope {
	return scope{spans: []state.Span{{From: key, To: append(slices.Clip(key), 0)}}, row: state.NewTracker(key)}
}

func tableScope(id string) scope {
	return scope{spans: []state.Span{migration.RowSpan(id)}}
}

// rowsScope returns the scope of the rows of all tables that a clone has.
func rowsScope(r *plumbing.Repository) scope {
	if r.Partial().Rows() == nil {
		return scope{spans: []state.Span{{From: []byte{byte(rowkey.KindRow)}, To: []byte{byte(rowkey.KindRow) + 1}}}}
	}
	var all scope
	for _, id := range r.Partial().Tables {
		all.spans = append(all.spans, tableScope(id).spans...)
	}
	return all
}

// diff calls fn for each row of s that differs between two states.
func (s scope) diff(ctx context.Context, before, after state.Tree, fn func(key, old, new []byte) error) error {
	if s.row == nil {
		for _, span := range s.spans {
			if err := state.DiffWithin(ctx, before, after, span, fn); err != nil {
				return err
			}
		}
		return nil
	}

	now, isThere, _, err := s.row.Get(ctx, after)
	if err != nil {
		return err
	}
	then, wasThere, isSame, err := s.row.Get(ctx, before)
	if err != nil || isSame || isThere == wasThere && bytes.Equal(now, then) {
		return err
	}
	return fn(s.spans[0].From, then, now)
}

// differs reports whether a row of s differs between two states.
func (s scope) differs(ctx context.Context, before, after state.Tree) (differs bool, err error) {
	err = s.diff(ctx, before, after, func(_, _, _ []byte) error {
		differs = true
		return errStopWalk
	})
	return differs, plumbing.Ignore(err, errStopWalk)
}
