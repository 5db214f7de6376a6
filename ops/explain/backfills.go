package explain

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/value"
)

// reportBackfills lists the columns that one side's migration has updated, in tables to which the other side
// has added rows.
func (g MergeBlocks) reportBackfills(ctx context.Context, l *branch.Ledger, m *exchange.MergeResult) error {
	m.Backfills = nil
	if m.UpToDate || m.FastForward || len(m.Bases) == 0 {
		return nil
	}
	base, err := l.Block(ctx, m.Bases[0])
	if err != nil {
		return err
	}
	for _, sides := range [...][2]branch.Block{{g.Source, g.Before}, {g.Before, g.Source}} {
		if err := addBackfills(ctx, l, work{base, sides[0]}, work{base, sides[1]}, m); err != nil {
			return err
		}
	}
	return nil
}

// ReportPickedBackfills is the same for a cherry-pick from before to after, whose oldest batch is first.
func ReportPickedBackfills(
	ctx context.Context, l *branch.Ledger, before, after branch.Block, first object.Hash, m *exchange.MergeResult,
) error {
	if !editions.Of(l.Edition).SchemaNotes {
		return nil
	}
	batch, err := l.Batch(ctx, first)
	if err != nil {
		return err
	}
	seen, err := l.Block(ctx, batch.Mark.Block)
	if err != nil {
		return err
	}
	return addBackfills(ctx, l, work{before, after}, work{seen, before}, m)
}

// work is what a side has done between two blocks.
type work struct{ from, to branch.Block }

func addBackfills(ctx context.Context, l *branch.Ledger, own, other work, m *exchange.MergeResult) error {
	tables, err := findOutgrown(ctx, l, own, other)
	if err != nil {
		return err
	}
	if len(tables) == 0 {
		return nil
	}
	past, err := cellwise.TryForward(ctx, l, other.to, own.to)
	if err != nil {
		return err
	}
	changes := past.ReadOnlyIn(own.to.ID, other.to.ID, nil)
	slices.SortFunc(changes, func(a, b *cellwise.Change) int { return a.Position.Compare(b.Position) })
	inserted := map[string]*insertion{}
	for i, c := range changes {
		// The first part of a migration has no mark, and some tools record the version afterwards.
		isMigration := slices.ContainsFunc(changes[i:min(i+2, len(changes))], showsMigration)
		for _, op := range c.Ops {
			if t := tables[op.Table]; t != nil && !c.ByMerge && (op.Code == operation.Put && op.SawRow || op.Code == operation.Incr) {
				t.noteUpdate(op.Fields, isMigration)
			}
		}
		noteInsertions(inserted, c, isMigration)
	}
	if err := addCopies(ctx, l, own, inserted, tables, m); err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(tables)) {
		t := tables[id]
		for _, field := range slices.Sorted(maps.Keys(t.updated)) {
			if c, ok := t.now.Column(field); ok && !c.Dropped {
				m.Backfills = append(m.Backfills, exchange.Backfill{Table: cmp.Or(t.now.Name(), id), Column: c.Name, Rows: t.added})
			}
		}
	}
	return past.Err()
}

func showsMigration(c *cellwise.Change) bool {
	return c.Body.IsTied() || slices.ContainsFunc(c.Ops, func(op operation.Op) bool { return migration.RecordsVersions(op.Table) })
}

// outgrownTable is a table that one side may have migrated, while the other has added rows.
type outgrownTable struct {
	old, now    table.StoredSchema
	fills       []value.Field
	conversions []migration.Conversion
	added       uint64
	updated     map[string]bool
}

func (t *outgrownTable) noteUpdate(fields []operation.Arg, isMigration bool) {
	for _, f := range fields {
		isFill := func(fill value.Field) bool { return fill.Name == f.Name && value.Equal(fill.Enc, f.Value) }
		isRepeated := slices.ContainsFunc(t.fills, isFill) ||
			slices.ContainsFunc(t.conversions, func(c migration.Conversion) bool { return c.To.ID == f.Name }) ||
			t.now[table.NoteField("generated."+f.Name)] != nil
		isNew := t.old[table.ColumnField(f.Name)] == nil && t.now[table.NoteField(query.TypeNote+"."+f.Name)] != nil
		if !isRepeated && (isMigration || isNew) {
			t.updated[f.Name] = true
		}
	}
}

// findOutgrown returns such tables by ID. There are none unless own has changed rows, and has changed a
// schema or recorded a version.
func findOutgrown(ctx context.Context, l *branch.Ledger, own, other work) (map[string]*outgrownTable, error) {
	base, now := l.State(own.from), l.State(own.to)
	changed, migrates, err := listChangedTables(ctx, base, now)
	if err != nil {
		return nil, err
	}
	if !migrates || len(changed) == 0 {
		return nil, nil
	}
	grown, _, err := listChangedTables(ctx, l.State(other.from), l.State(other.to))
	if err != nil {
		return nil, err
	}
	tables := map[string]*outgrownTable{}
	for _, id := range grown {
		prefix := key.TablePrefix(id)
		t, err := readOutgrown(ctx, id, base, now)
		if err != nil {
			return nil, err
		}
		if len(t.old) == 0 {
			continue
		}
		rows := state.Span{From: prefix, To: key.PrefixEnd(prefix)}
		err = state.DiffWithin(ctx, l.State(other.from), l.State(other.to), rows, func(_, was, _ []byte) error {
			if was == nil {
				t.added++
				tables[id] = t
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return tables, nil
}

// listChangedTables returns the tables whose rows differ between two states. migrates is set if a schema
// differs, or a table of versions, which is not listed.
func listChangedTables(ctx context.Context, base, now state.Tree) (ids []string, migrates bool, _ error) {
	for _, kind := range []key.Kind{key.KindSchema, key.KindRow} {
		for rest, more := (state.Span{From: []byte{byte(kind)}, To: []byte{byte(kind) + 1}}), true; more; {
			err := state.DiffWithin(ctx, base, now, rest, func(k, _, _ []byte) error {
				_, id, _, err := key.Split(k)
				if err != nil {
					return err
				}
				if kind == key.KindSchema || migration.RecordsVersions(id) {
					migrates = true
					return nil
				}
				ids, rest.From = append(ids, id), key.PrefixEnd(key.TablePrefix(id))
				return errNextTable
			})
			more = errors.Is(err, errNextTable)
			if err != nil && !more {
				return nil, false, err
			}
		}
	}
	return ids, migrates, nil
}

var errNextTable = errors.New("skip the rest of the table")

func readOutgrown(ctx context.Context, id string, base, own state.Tree) (*outgrownTable, error) {
	k, err := key.Schema(id)
	if err != nil {
		return nil, err
	}
	was, _, err := base.Get(ctx, k)
	if err != nil {
		return nil, err
	}
	is, _, err := own.Get(ctx, k)
	if err != nil {
		return nil, err
	}
	t := &outgrownTable{old: table.ReadStoredSchema(was), now: table.ReadStoredSchema(is), updated: map[string]bool{}}
	t.fills, t.conversions = migration.NewFills(t.now, t.old), migration.NewConversions(t.now, t.old)
	return t, nil
}
