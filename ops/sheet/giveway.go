package sheet

import (
	"context"
	"errors"
	"slices"

	"aergo/ops/edit"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
)

// findGuesses lets the table's guessed types and key give way to what the user types.
func (g *grid) findGuesses(ctx context.Context) {
	d := g.session
	g.mayLoseKey = d.MayRemoveKeys && edit.KeyGivesWay(ctx, catalog{d}, g.Name, d.head.ID.String())
	for _, c := range g.columns {
		if !c.Key || g.mayLoseKey {
			c.givesWay = func(text []byte) (bool, error) { return edit.TypeGivesWay(g.Name, c.declared, text) }
		}
	}
}

// catalog is an edit.Catalog.
type catalog struct{ *Session }

func (c catalog) Tables(ctx context.Context, at string) ([]query.Table, error) {
	return query.Tables(ctx, c.r, at)
}

func (c catalog) Schema(ctx context.Context, tableName, at string) (*table.Schema, error) {
	t, err := c.reader.Table(ctx, tableName, at)
	if err != nil {
		return nil, err
	}
	return t.Schema, nil
}

// giveUpKeys turns the problems with guessed keys into their removal. A key that a colleague has taken since
// the user typed it stays a problem: the two may have added the same row.
func (d *Session) giveUpKeys(ctx context.Context, changes []*Change) error {
	for _, c := range changes {
		g := d.grids[c.Table]
		if g == nil || !g.mayLoseKey || c.Problem != NoKey && c.Problem != KeyTaken {
			continue
		}
		isNew, err := g.isTakenSince(ctx, c.keyTypedAt, c.newKey)
		if err != nil {
			return err
		}
		if !isNew {
			c.Problem, c.RemovesKey, c.newKey = "", true, nil
		}
	}
	return nil
}

// isTakenSince reports whether the head has a row that the block at lacks.
func (g *grid) isTakenSince(ctx context.Context, at object.Hash, tuple []byte) (bool, error) {
	if tuple == nil {
		return false, nil
	}
	now, err := g.storedRow(ctx, g.session.head.ID, tuple)
	if err != nil {
		return false, err
	}
	then, err := g.storedRow(ctx, at, tuple)
	return now != nil && then == nil, err
}

// DisprovedKeys returns the tables that must get hidden keys before the user's draft can be committed. It
// returns none while the draft has a conflict.
func (d *Session) DisprovedKeys(ctx context.Context) (tables []string, err error) {
	f, err := d.loadDraft(ctx, d.ownDraftName())
	if err != nil {
		return nil, err
	}
	changes, err := d.diffDraft(ctx, f)
	if slices.ContainsFunc(changes, func(c *Change) bool { return c.IsBlocked() && c.Problem != NoTable }) {
		return nil, err
	}
	for _, c := range changes {
		if c.RemovesKey {
			tables = appendNew(tables, c.Table)
		}
	}
	return tables, err
}

// TryWithoutKeys returns the error that would refuse the user's draft. The tables have got hidden keys in the
// uncommitted state of api, which the caller discards after an error. The session is of no further use.
func (d *Session) TryWithoutKeys(ctx context.Context, api importer.API, tables []string) error {
	d.Local = false // the only uncommitted change is that of the keys
	f, err := d.loadDraft(ctx, d.ownDraftName())
	if err != nil {
		return err
	}
	changes, err := d.orderedChanges(ctx, f, tables)
	if err != nil {
		return err
	}
	for _, name := range tables {
		if err := d.grids[name].useHiddenKeys(ctx, api, changes); err != nil {
			return err
		}
	}
	transactions, err := d.transactionsOf(ctx, changes)
	if err != nil {
		return err
	}

	err = api.CheckApply(ctx, transactions)
	if at, ok := errors.AsType[*edit.ApplyError](err); ok && at.Index < len(changes) {
		err = changes[at.Index].wrapError(at.Err)
	}
	if errors.Is(err, edit.ErrRefused) {
		return &BadCellsError{err, d.listBadCells(changes, transactions, err)}
	}
	return err
}

// useHiddenKeys makes the grid keyless, and gives its changes the hidden keys that their rows have in api.
func (g *grid) useHiddenKeys(ctx context.Context, api importer.API, changes []*Change) error {
	key := g.columns[slices.IndexFunc(g.columns, func(c *Column) bool { return c.Key })] // a guess has one
	hidden := map[string][]byte{}
	err := api.Rows(ctx, g.Name, "", func(r query.Row) error {
		hidden[change.PlainText(cellOf(key.Name, nil, nil, r.Data))] = slices.Clone(r.Tuple)
		return nil
	})
	for _, c := range changes {
		if c.Table == g.Name {
			c.tuple, c.newKey = hidden[change.PlainText(cellOf(key.Name, g.Schema.Key, c.tuple, nil))], nil
		}
	}
	g.keyless, key.Key = true, false
	return err
}
