package merge

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge/hold"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// A row is protected by the references to it only while its table's schema is marked as referenced. The first
// reference sets that mark, and later ones rely on it. No edition forbids its removal, so the revert of the
// first reference removes it, and so does creating the table anew, even if another branch has added a second.
// Whoever makes such a block therefore sets the mark again, and checks the rows that were deleted without it.

// References holds the references between the tables of a state, without the dropped tables.
type References struct {
	schemas   map[string]table.StoredSchema // by ID
	referrers map[string]string             // the name of a table that refers to the table with this ID
}

// ReadReferences reads all schemas of a state.
func ReadReferences(view *branch.Overlay) (References, error) {
	r := References{map[string]table.StoredSchema{}, map[string]string{}}
	return r, view.Rows([]byte{byte(key.KindSchema)}, func(k, row []byte) (bool, error) {
		_, id, _, err := key.Split(k)
		s := table.ReadStoredSchema(bytes.Clone(row))
		if s.IsDropped() {
			return true, err
		}
		r.schemas[id] = s
		for field, v := range s {
			if to := table.ReferencedTable(field, v); to != "" {
				r.referrers[to] = cmp.Or(s.Name(), id)
			}
		}
		return true, err
	})
}

// A LostMark is the mark of a table that a rule still refers to.
type LostMark struct {
	Table string // the table's ID
	Field value.Field
}

// FindLostMarks returns the marks that an earlier state has, and that the state of r lacks but needs.
func (r References) FindLostMarks(ctx context.Context, before state.Tree) (lost []LostMark, _ error) {
	field := table.RuleField(table.ReferencedRule)
	for _, id := range slices.Sorted(maps.Keys(r.referrers)) {
		if s := r.schemas[id]; s[field] != nil || s[table.KeyField] == nil {
			continue
		}
		k, _ := key.Schema(id) // the ID is from a key
		row, _, err := before.Get(ctx, k)
		if err != nil {
			return nil, err
		}
		if mark, had := table.Lookup(row, field); had {
			lost = append(lost, LostMark{id, value.Field{Name: field, Enc: bytes.Clone(mark)}})
		}
	}
	return lost, nil
}

// CheckDeletions fails if after, the state of r, lacks a row of before that its rows still refer to.
func (r References) CheckDeletions(ctx context.Context, before, after state.Tree) error {
	var refusal error
	var faults []hold.Fault
	for _, id := range slices.Sorted(maps.Keys(r.referrers)) {
		err := state.DiffWithin(ctx, before, after, migration.RowSpan(id), func(k, _, row []byte) error {
			if row != nil {
				return nil
			}
			if _, isReferred, err := after.Get(ctx, table.ReferenceCountKey(k)); err != nil || !isReferred {
				return err
			}
			faults = append(faults, hold.Fault{Rows: []string{string(k)}, Words: "it deletes a row that other rows refer to"})
			if refusal != nil {
				return nil
			}
			name, keyText, err := nameRow(ctx, before, k)
			refusal = newConflictError([]SchemaConflict{{
				SchemaField: SchemaField{Table: name},
				Problem:     fmt.Sprintf("row %s would be deleted, although other rows refer to it", keyText),
				Advice: fmt.Sprintf("remove those rows, or the reference with aergo schema %s --drop-rule RULE; commit, and try again",
					hint.Quote(r.referrers[id])),
			}})
			return err
		})
		if err != nil {
			return err
		}
	}
	if refusal == nil {
		return nil
	}
	return hold.Blame(refusal, faults...)
}

// keepReferences keeps the references of the block's result in force, or fails.
func (m *orderBuilder) keepReferences(ctx context.Context) error {
	target, result := state.New(m.writer, m.target.Header.State), m.draft.Run.State()
	r, err := ReadReferences(branch.NewOverlay(ctx, m.ledger.Runtime, result))
	if err != nil {
		return err
	}
	if err := r.CheckDeletions(ctx, target, result); err != nil {
		return err
	}
	lost, err := r.FindLostMarks(ctx, target)
	if err != nil || len(lost) == 0 {
		return err
	}
	if m.IsProtected {
		return newConflictError([]SchemaConflict{{
			SchemaField: SchemaField{lost[0].Table, lost[0].Field.Name},
			Problem:     "the references to it would no longer protect its rows",
			Advice:      "bring the protected branch into yours with aergo merge, and propose again",
		}})
	}

	effects := make([]execution.Effect, len(lost))
	for i, mark := range lost {
		effects[i].Key, _ = key.Schema(mark.Table)
		roweffect.AddField(&effects[i], mark.Field.Name, mark.Field.Enc)
	}
	defer func(n uint64) { m.result.Forced = n }(m.result.Forced) // users see no change
	return m.runEffects(ctx, OneByOne(effects), "Keep the references to tables in force")
}
