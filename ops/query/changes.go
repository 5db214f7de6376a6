package query

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// Change is a commit's change to one field of a row.
type Change struct {
	FieldBlame        // Value is the new value; nil if the field was removed
	Before     []byte // the old value, encoded; nil if the field did not exist
	// Version is the block whose state has Value. Unlike Block, it may be one that a merge has brought.
	Version object.Hash
}

// A RowChange is a Change with its row. Field is empty if a row without fields was added or removed.
type RowChange struct {
	Change
	FieldID string // the name under which rows store Field
	Table   string
	Key     []rowkey.Component
	Kind    DifferenceKind // what the commit did to the row
	// Old and New are the whole row before and after the block that has the commit. They are set only if the
	// request asks for them.
	Old, New RowVersion
}

// History calls fn for every change to the fields of a row in the history of revision at, newest first. The
// row need not exist any more.
//
// Each commit is listed with the values that its author saw, unless a merge has left its change out. If a
// merge computes a new value, such as the sum of two additions, the last commit that it applied is listed
// with the values of the merge instead. The same holds if a shallow clone lacks the merged commits' states.
func History(ctx context.Context, r *plumbing.Repository, tableName, key, at string, fn func(Change) error) error {
	if err := CheckCanRead(ctx, r, tableName, at); err != nil {
		return err
	}
	head, err := r.Resolve(ctx, at)
	if err != nil {
		return err
	}
	s, err := StateAt(ctx, r, head.ID.String())
	if err != nil {
		return err
	}
	k, _, err := ParseKeyAt(ctx, s, tableName, key)
	if err != nil {
		return err
	}
	return newHistory(ctx, r, head, s, rowScope(k)).walk(ctx, func(c RowChange) error {
		if c.Field == "" {
			return nil
		}
		return fn(c.Change)
	})
}

// ChangesRequest selects the history of many rows.
type ChangesRequest struct {
	Table    string // empty for all tables
	Rev      string // the newest commit
	Without  string // excludes the commits that are reachable from this revision
	WithRows bool   // set RowChange.Old and RowChange.New
}

// Changes is like History for all rows of a table, or of all tables. Within a commit, it lists them in the
// order of their keys. It reads only the differences between each commit and its parents.
func Changes(ctx context.Context, r *plumbing.Repository, req ChangesRequest, fn func(RowChange) error) error {
	head, err := r.Resolve(ctx, req.Rev)
	if err != nil {
		return err
	}
	s, err := StateAt(ctx, r, head.ID.String())
	if err != nil {
		return err
	}
	rows := rowsScope(r)
	if req.Table != "" {
		if err := CheckCanRead(ctx, r, req.Table, head.ID.String()); err != nil {
			return err
		}
		id, err := s.TableID(ctx, req.Table)
		if err != nil {
			return err
		}
		rows = tableScope(id)
	}

	h := newHistory(ctx, r, head, s, rows)
	h.skipsHidden, h.withRows = req.Table == "", req.WithRows
	if req.Without != "" {
		without, err := r.Resolve(ctx, req.Without)
		if err != nil {
			return err
		}
		h.without = without.ID
	}
	isKnown := req.Table == ""
	err = h.walk(ctx, func(c RowChange) error {
		isKnown = true
		return fn(c)
	})
	if err != nil || isKnown { // a dropped table has a history too
		return err
	}
	return checkTableExists(ctx, r, req)
}

// checkTableExists fails unless the requested table exists at one end of the request, or is uncommitted.
func checkTableExists(ctx context.Context, r *plumbing.Repository, req ChangesRequest) error {
	for _, rev := range []string{req.Rev, req.Without} {
		if _, err := NewReader(r).Table(ctx, req.Table, rev); !errors.Is(err, ErrNoTable) {
			return ctx.Err()
		}
	}
	return fmt.Errorf("table %q: %w", req.Table, ErrNoTable)
}

// A history lists the changes to the rows of a scope.
type history struct {
	*tracer
	schemas     *Schemas    // of the newest commit, whose names the tables and columns get
	without     object.Hash // zero for none
	skipsHidden bool
	withRows    bool
	merged      map[mergedWrite]bool // the changes that were listed with the values of a merge
}

type mergedWrite struct {
	batch      object.Hash
	row, field string
}

func newHistory(ctx context.Context, r *plumbing.Repository, head branch.Block, at Snapshot, rows scope) *history {
	return &history{tracer: newTracer(ctx, r, head, rows), schemas: at.Schemas(ctx), merged: map[mergedWrite]bool{}}
}

func (h *history) walk(ctx context.Context, fn func(RowChange) error) error {
	for a := h.next(); a != nil; a = h.next() {
		if !h.without.IsZero() {
			isBefore, err := h.repo.IsAncestor(ctx, a.ID, h.without)
			if err != nil {
				return err
			}
			if isBefore {
				continue
			}
		}
		var stopped error
		err := h.listBlock(ctx, a, func(c RowChange) error {
			stopped = fn(c)
			return stopped
		})
		if err != nil {
			return cmp.Or(stopped, plumbing.IgnoreLacking(err)) // the history of a filtered clone ends here
		}
	}
	return nil
}

// A changedRow is a row that a block has changed.
type changedRow struct {
	key      string // in the state
	kind     DifferenceKind
	changes  []Change
	old, new []byte // as stored
}

// maxPortionCells bounds the changes of one block that are held in memory.
const maxPortionCells = 100_000

// listBlock queues the parents of a, and calls fn for the changes to list for it.
func (h *history) listBlock(ctx context.Context, a *ancestor, fn func(RowChange) error) error {
	parents, err := h.addParents(ctx, a)
	if err != nil || len(parents) == 0 {
		return err
	}

	var portion []changedRow // all of one table
	tableID, cells := "", 0
	flush := func() error {
		err := h.listRows(ctx, a, parents[0], tableID, portion, fn)
		portion, cells = portion[:0], 0
		return err
	}
	err = h.scope.diff(ctx, h.ledger.State(parents[0]), h.ledger.State(a.Block), func(k, old, new []byte) error {
		_, id, _, err := rowkey.Split(k)
		if err != nil || h.skipsHidden && IsHidden(id) {
			return err
		}
		if id != tableID || cells >= maxPortionCells {
			if err := flush(); err != nil {
				return err
			}
		}
		row, err := h.compare(ctx, parents, k, bytes.Clone(old), bytes.Clone(new))
		if len(row.changes) > 0 {
			portion, tableID, cells = append(portion, row), id, cells+len(row.changes)
		}
		return err
	})
	if err != nil {
		return err
	}
	return flush()
}

// compare describes how a block has changed a row of its first parent. It leaves out the values that a merge
// has taken over from its second parent, since these are listed with their own commits.
func (h *history) compare(ctx context.Context, parents []branch.Block, k, old, new []byte) (changedRow, error) {
	row, differences := changedRow{key: string(k), kind: Changed, old: old, new: new}, rowDifferences(old, new)
	switch {
	case old == nil:
		row.kind = Added
	case new == nil:
		row.kind = Removed
	}
	if len(differences) == 0 && row.kind != Changed {
		differences = []FieldDifference{{}}
	}

	if len(parents) == 2 {
		theirs, isThere, err := h.ledger.State(parents[1]).Get(ctx, k)
		if err != nil {
			return changedRow{}, err
		}
		differences = slices.DeleteFunc(differences, func(d FieldDifference) bool {
			taken, _ := table.Lookup(theirs, d.Name)
			return bytes.Equal(taken, d.New) && (d.Name != "" || isThere == (new != nil))
		})
	}
	for _, d := range differences {
		row.changes = append(row.changes, Change{FieldBlame: FieldBlame{Field: d.Name, Value: d.New}, Before: d.Old})
	}
	return row, nil
}

// listRows finds the commits of a that have changed some rows of one table, and calls fn for the changes.
func (h *history) listRows(
	ctx context.Context, a *ancestor, parent branch.Block, tableID string, rows []changedRow, fn func(RowChange) error,
) error {
	if len(rows) == 0 {
		return nil
	}
	cells := make(suspects, len(rows))
	for _, row := range rows {
		for i := range row.changes {
			cells[row.key] = append(cells[row.key], suspect{row.changes[i].Field, &row.changes[i].FieldBlame})
		}
	}
	if err := h.attribute(ctx, a, cells); err != nil {
		return err
	}
	schema, err := h.schemas.Shown(tableID)
	if err != nil {
		return err
	}

	out := RowChange{Table: h.schemas.TableName(tableID)}
	if h.withRows {
		if out.Old.Schema, err = pastSchemas(ctx, h.ledger, h.ledger.State(parent)).Shown(tableID); err != nil {
			return err
		}
		if out.New.Schema, err = pastSchemas(ctx, h.ledger, h.ledger.State(a.Block)).Shown(tableID); err != nil {
			return err
		}
	}
	fates := mergeFates{ledger: h.ledger, block: a, rows: cells, verdicts: VerdictsAt(h.ledger, a.via)}
	for _, row := range rows {
		_, _, tuple, _ := rowkey.Split([]byte(row.key)) // listBlock has split it before
		if out.Key, err = rowkey.Decode(tuple); err != nil {
			return err
		}
		if h.withRows {
			out.Old.Stored, out.New.Stored = row.old, row.new
		}
		for _, c := range row.changes {
			isLeftOut, err := fates.isLeftOut(ctx, row.key, c)
			if err != nil {
				return err
			}
			w := mergedWrite{c.Batch, row.key, c.Field}
			if isLeftOut || h.merged[w] || row.kind == Changed && schema.IsEmptyCell(c.Field, c.Before) && schema.IsEmptyCell(c.Field, c.Value) {
				continue
			}
			if !a.Absorbed.IsZero() && !c.Batch.IsZero() {
				h.merged[w] = true
			}
			out.Change, out.Kind, out.FieldID = c, row.kind, c.Field
			out.Before, out.Value = schema.ShowCell(c.Field, c.Before), schema.ShowCell(c.Field, c.Value)
			out.Field, out.Version = presentName(schema, c.Field), a.ID
			if err := fn(out); err != nil {
				return err
			}
		}
	}
	return nil
}

// presentName returns the name of the column that rows store as field. It may have been renamed.
func presentName(schema *table.Schema, field string) string {
	if schema == nil {
		return field
	}
	for i := range schema.Columns {
		if c := &schema.Columns[i]; c.Field() == field {
			return c.Name
		}
	}
	return field
}

// mergeFates tells what became of a block's changes to some rows when it was merged into the chain.
type mergeFates struct {
	ledger   *branch.Ledger
	block    *ancestor
	rows     suspects
	verdicts VerdictReader           // at the block that merged it
	writes   map[string][]fieldWrite // nil until it is needed
}

func isAppliedWhole(v object.Verdict) bool { return v.Applied() && v != object.VerdictPartial }

// isLeftOut reports whether c, a change of the row with the state key k, did not apply.
func (f *mergeFates) isLeftOut(ctx context.Context, k string, c Change) (bool, error) {
	if f.block.isOnChain() || c.Batch.IsZero() {
		return false, nil
	}
	verdicts, err := f.verdicts.Runs(ctx, c.Batch)
	if err != nil || !slices.ContainsFunc(verdicts, func(run object.Run) bool { return !isAppliedWhole(run.Verdict) }) {
		return false, err
	}

	if f.writes == nil {
		body, err := f.ledger.Body(ctx, f.block.Block)
		if err != nil {
			return false, err
		}
		if f.writes, err = fieldWrites(ctx, f.ledger, f.block.Block, body, slices.Collect(maps.Keys(f.rows))); err != nil {
			return false, err
		}
	}
	w, _ := lastWrite(f.writes[k], c.Field)
	if verdict, _ := runset.VerdictOf(verdicts, w.index); isAppliedWhole(verdict) {
		return false, nil
	}
	row, isThere, err := f.ledger.State(f.block.via).Get(ctx, []byte(k))
	if c.Field == "" {
		_, wasThere, failed := f.ledger.State(f.block.Block).Get(ctx, []byte(k))
		return isThere != wasThere, cmp.Or(err, failed)
	}
	shown, _ := table.Lookup(row, c.Field)
	return !bytes.Equal(shown, c.Value), err
}
