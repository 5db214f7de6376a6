package worktree

import (
	"context"
	"reflect"
	"slices"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/keyless"
	"aergo/repo"
)

// Of a file that shows no key, the keys of its copy's rows are kept beside the copy. Each reading of the file gives its
// rows the keys of those that they were.

// recall has the reading of a file know the rows of its copy.
func (t *Tree) recall(w *written) error {
	if w.Rows == "" {
		return nil
	}
	data, err := t.kept(w.Rows)
	if err == nil {
		w.Reading.known, err = keyless.Parse(data)
	}
	return err
}

// remember keeps the keys of what is to be the copy of a file, if that does not show them.
func (t *Tree) remember(w *written, copied content) (err error) {
	if w.Rows = ""; copied.opt.Heads == nil {
		return nil
	}
	if w.Reading.known, err = keyless.Remember(copied.rows); err == nil {
		w.Rows, err = t.keep(w.Reading.known.Bytes())
	}
	return err
}

// identify is remember for a copy whose rows the table has now.
func (t *Tree) identify(ctx context.Context, w *written, data []byte, schema *table.Schema) (err error) {
	if err := t.follow(ctx, &w.Reading); err != nil {
		return err
	}
	if w.Reading.known, err = t.rowsAt(ctx, w.Table, schema, ""); err != nil || w.Reading.known == nil {
		return err
	}
	copied, err := w.readOwn(data, schema)
	if err != nil {
		return err
	}
	return t.remember(w, copied)
}

// rowsAt returns the rows that a table has at some revisions, each as at the first that has it; nil if its files show
// the key.
func (t *Tree) rowsAt(ctx context.Context, tableName string, schema *table.Schema, revs ...string) (*keyless.Known, error) {
	if !keyless.Is(schema.Key) {
		return nil, nil
	}
	known, seen := keyless.Of(schema), map[string]bool{}
	for i, rev := range revs {
		err := t.door.Rows(ctx, tableName, rev, repo.WholeRows(ctx, t.door, func(row repo.Row) error {
			if seen[string(row.Tuple)] {
				return nil
			}
			if i+1 < len(revs) {
				seen[string(row.Tuple)] = true
			}
			return known.Add(row.Tuple, row.Data)
		}))
		if err != nil {
			return nil, err
		}
	}
	return known, nil
}

// matchWith matches the rows of a file that shows no key anew: with those that its copy has after some changes.
func (e *edits) matchWith(version changes) (err error) {
	if len(version) == 0 || e.file.opt.Heads == nil || e.copy.reading.known == nil {
		return nil
	}
	e.file.reading.known, err = e.copy.reading.known.After(e.copy.styled(version.named(reversed(e.copy.names))))
	if err == nil {
		e.file, err = e.file.again(e.file.data, e.file.opt)
	}
	if err != nil {
		return err
	}
	return e.find()
}

// descent is how a file reads if it descends from a certain version. Where it shows no key, that decides which rows
// it has.
type descent struct {
	edits
	saved  changes // since aergo wrote the file last
	byKey  map[string]*format.Change
	undone changes // what aergo has written and the file's rows are matched without
	doubts int     // rows that aergo has added, and in whose stead the file has similar ones
}

func descentOf(e edits, ahead changes) descent {
	saved := ahead.inverse().then(e.changes)
	return descent{edits: e, saved: saved, byKey: saved.byKey()}
}

// before returns how the file that reads as d does so if it was saved without what aergo has written. That is often
// as for the next later version.
func (d descent) before(written, ahead changes, later descent) (descent, error) {
	if d.file.opt.Heads == nil {
		return d, nil
	}
	doubts := 0
	undone := slices.DeleteFunc(slices.Clone(written), func(c format.Change) bool {
		now := d.byKey[string(c.Tuple)]
		// A row that still has all that aergo wrote is that row, also if its empty cells are filled.
		isThere := now == nil || !slices.ContainsFunc(now.Fields, func(f format.FieldChange) bool { return f.Before != nil })
		if c.Added && !isThere && !now.Removed {
			doubts++
		}
		return isThere && !c.Removed
	}).inverse()
	if reflect.DeepEqual(undone, later.undone) {
		return later, nil
	}

	e := d.edits
	err := e.matchWith(ahead.then(undone))
	out := descentOf(e, ahead)
	out.undone, out.doubts = undone, doubts
	return out, err
}

// weigh is the function of that name for a descent. A similar row may be an edit of the one that aergo has added, or
// somebody's own: it only counts where nothing speaks against keeping both.
func (d descent) weigh(written changes, add counters) int {
	score := weigh(written, d.byKey, add) - d.doubts*unseenWeight
	if score >= 0 {
		score += d.doubts
	}
	return score
}
