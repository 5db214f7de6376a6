package explain

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/ops/exchange"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/value"
)

// reportBackfills lists the columns that one side has added and then filled outside a recorded migration, if
// the other side has added rows. Those rows have no value of that kind. It leaves out the columns of a
// computed UPDATE, about which the merge asks.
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
		tables, err := findOutgrown(ctx, l.State(base), l.State(sides[0]), l.State(sides[1]), l.State(g.After))
		if err != nil {
			return err
		}
		if len(tables) == 0 {
			continue
		}
		past, err := cellwise.TryForward(ctx, l, sides[1], sides[0])
		if err != nil {
			return err
		}
		m.Backfills = append(m.Backfills, listBackfills(tables, past.ReadOnlyIn(sides[0].ID, sides[1].ID, nil))...)
		if err := past.Err(); err != nil {
			return err
		}
	}
	return nil
}

// outgrownTable is a table whose schema one side has changed, while the other has added rows.
type outgrownTable struct {
	old, now table.StoredSchema
	added    uint64
}

func findOutgrown(ctx context.Context, base, own, other, merged state.Tree) (map[string]*outgrownTable, error) {
	tables := map[string]*outgrownTable{}
	err := state.DiffWithin(ctx, base, own, migration.SchemaSpan(), func(k, was, _ []byte) error {
		_, id, _, err := key.Split(k)
		if err != nil {
			return err
		}
		if was == nil {
			return nil
		}
		is, _, err := merged.Get(ctx, k) // it lacks the columns of a migration that waits
		if err != nil {
			return err
		}
		t := &outgrownTable{old: table.ReadStoredSchema(slices.Clone(was)), now: table.ReadStoredSchema(slices.Clone(is))}
		return state.DiffWithin(ctx, base, other, migration.RowSpan(id), func(_, was, _ []byte) error {
			if was == nil {
				t.added++
				tables[id] = t
			}
			return nil
		})
	})
	return tables, err
}

func listBackfills(tables map[string]*outgrownTable, changes []*cellwise.Change) (all []exchange.Backfill) {
	found, isComputed, isRecorded := map[[2]string]bool{}, map[[2]string]bool{}, false
	for _, c := range cellwise.InOrder(changes) {
		isRecorded = migration.ReadRecord(c.Body.Extensions) != nil || isRecorded && c.Body.IsTied()
		for _, u := range migration.ReadUpdates(c.Body.Extensions) {
			for _, field := range u.Sets {
				isComputed[[2]string{u.Table, field}] = true
			}
		}
		for _, op := range c.Ops {
			t := tables[op.Table]
			if t == nil || isRecorded || c.ByMerge || op.Code != operation.Put || !op.SawRow || !c.Body.IsTied() && !migration.IsDeclared(t.now) {
				continue
			}
			for _, f := range op.Fields {
				if t.isFilledBy(f) {
					found[[2]string{op.Table, f.Name}] = true
				}
			}
		}
	}
	for _, at := range slices.SortedFunc(maps.Keys(found), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		t := tables[at[0]]
		if c, ok := t.now.Column(at[1]); ok && !c.Dropped && !isComputed[at] {
			all = append(all, exchange.Backfill{Table: cmp.Or(t.now.Name(), at[0]), Column: c.Name, Rows: t.added})
		}
	}
	return all
}

// isFilledBy reports whether a write gives a new column a value that the schema does not give to all rows.
func (t *outgrownTable) isFilledBy(f operation.Arg) bool {
	isConverted := func(c migration.Conversion) bool { return c.To.ID == f.Name }
	return t.old[table.ColumnField(f.Name)] == nil && t.now[table.NoteField("generated."+f.Name)] == nil &&
		!value.Equal(f.Value, migration.Fill(t.now, f.Name)) && !slices.ContainsFunc(migration.NewConversions(t.now, t.old), isConverted)
}
