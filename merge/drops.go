package merge

import (
	"bytes"
	"context"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/migration"
)

// With --ours or --theirs, a table and its rows are dropped or restored by separate transactions. This file
// keeps them together.

func (m *orderBuilder) choosesSide() bool {
	return m.Mode == object.ModeOurs || m.Mode == object.ModeTheirs
}

// completeDrops deletes the rows that a merge leaves in a table which the chosen side has dropped. The
// edition leaves them if it finds no conflict to decide, as when one side has decided an earlier conflict for
// the drop, and the other has decided one against it.
func (m *orderBuilder) completeDrops(ctx context.Context, p *Plan) error {
	if !m.choosesSide() || m.IsProtected {
		return nil
	}
	chosen, other := m.ledger.State(p.Target), m.ledger.State(p.Source)
	if m.Mode == object.ModeTheirs {
		chosen, other = other, chosen
	}

	var deletions []execution.Effect
	result := m.draft.Run.State()
	err := eachChangedSchema(ctx, other, chosen, func(name string, _, schema []byte) error {
		k, _ := key.Schema(name) // the name is from a key
		merged, _, err := result.Get(ctx, k)
		if err != nil || !table.ReadStoredSchema(schema).IsDropped() || !table.ReadStoredSchema(merged).IsDropped() {
			return err
		}
		return state.DiffWithin(ctx, chosen, result, migration.RowSpan(name), func(row, before, _ []byte) error {
			if before == nil {
				deletions = append(deletions, execution.Effect{Key: bytes.Clone(row), Kind: execution.EffectDelete})
			}
			return nil
		})
	})
	if err != nil || len(deletions) == 0 {
		return err
	}
	return m.runEffects(ctx, OneByOne(deletions), "Delete the rows of the tables that the chosen side has dropped")
}

// checkTablesRestored fails if --ours or --theirs should restore a dropped table, but a rule has refused the
// transaction that restores its schema. Earlier transactions have already restored the table's rows, which
// would be left without their schema.
func (m *orderBuilder) checkTablesRestored(ctx context.Context, result state.Tree) error {
	if !m.choosesSide() {
		return nil
	}
	for _, x := range m.result.Excluded {
		kind, name, _, err := key.Split(x.Key)
		if err != nil || kind != key.KindSchema || x.Reason != object.ReasonRule {
			continue
		}
		schema, _, err := result.Get(ctx, x.Key)
		if err != nil {
			return err
		}
		prefix := key.TablePrefix(name)
		rows, err := result.CountRange(ctx, prefix, key.PrefixEnd(prefix))
		if err != nil {
			return err
		}
		if rows > 0 && table.ReadStoredSchema(schema).IsDropped() {
			return newConflictError([]SchemaConflict{{
				SchemaField: SchemaField{name, table.DroppedField},
				Problem:     "it cannot be restored: " + string(x.Found),
				Advice:      "merge without --keep-local and --take-other, then run aergo resolve",
			}})
		}
	}
	return nil
}
