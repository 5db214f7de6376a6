package edit

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/internal/hint"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// openConflicts holds the open conflicts of the state that is being edited, in the formats of both edition 1
// and edition 2.
type openConflicts struct {
	edition1 *conflictsv1.DecisionFinder
	edition2 *conflicts.Set
}

func loadOpenConflicts(ctx context.Context, l *branch.Ledger, tree state.Tree) (*openConflicts, error) {
	disputes, err := conflictsv1.NewDecisionFinder(ctx, l.Runtime, tree)
	if err != nil {
		return nil, err
	}
	open, err := conflicts.Open(ctx, tree)
	return &openConflicts{disputes, open}, err
}

// watches reports whether a transaction with these effects may change the records of conflicts.
func (u *openConflicts) watches(effects []execution.Effect) bool {
	isWatched := func(e execution.Effect) bool { return u.edition2.Watches(e.Key) }
	return u.edition1.HasConflicts() || u.edition2.IsWatching() && slices.ContainsFunc(effects, isWatched)
}

// resolve updates the set of unresolved conflicts for the row changes (effects) of a transaction, and reports
// whether the transaction resolves a conflict. Such a transaction is worth signing even if it changes no row.
func (u *openConflicts) resolve(tx *object.Transaction, dict any, effects []execution.Effect) (bool, error) {
	resolves := u.edition1.Decides(tx, dict)
	for i := range effects {
		resolves = u.edition2.Watches(effects[i].Key) && u.edition2.ApplyEdit(&effects[i]) || resolves
	}
	return resolves, u.edition2.Err()
}

// checkDerived refuses to compute a cell from one of the values that are in conflict for it. The write would
// count as a choice, and discard the others unseen.
func (u *openConflicts) checkDerived(specs []table.Spec) error {
	for _, s := range specs {
		if !s.IsDerived || !u.edition2.IsWatching() {
			continue
		}
		open := u.edition2.Row(rowOf(s)).Open
		if slices.ContainsFunc(s.Fields, func(f value.Field) bool { return open[f.Name] != nil }) {
			return hint.With(fmt.Errorf("%w: a value of %s from which another would be computed is in conflict", ErrRefused, s.Table),
				"resolve it first; aergo conflicts lists it")
		}
	}
	return u.edition2.Err()
}

// restoreHiddenRows adapts operations on hidden rows, which one side of a merge deleted and the other edited.
// An edit restores such a row with its hidden fields, and a deletion confirms that the row is gone. The
// adapted operations are returned in ready. The operations that are returned in before must run first, each
// as a separate transaction.
func (u *openConflicts) restoreHiddenRows(ctx context.Context, specs []table.Spec, view *branch.Overlay) (before, ready []table.Spec) {
	if !u.edition2.IsWatching() {
		return nil, specs
	}
	ready = slices.Clone(specs)
	for i := range ready {
		s := &ready[i]
		k, err := rowkey.Row(s.Table, s.Key...)
		row := u.edition2.Row(string(k))
		if err != nil || !row.IsHidden() {
			continue
		}
		switch hidden := table.FieldList(row.Fields); {
		case s.Code == table.Del:
			s.Flags = table.Force
		case s.Code == table.Put:
			isNamed := func(f value.Field) bool {
				return slices.Contains(s.Unset, f.Name) ||
					slices.ContainsFunc(s.Fields, func(g value.Field) bool { return g.Name == f.Name })
			}
			hidden = slices.DeleteFunc(hidden, isNamed)
			schema, _ := query.NewSchemas(ctx, view).Of(s.Table) // the write will report an unreadable schema
			if HasMisfits(schema, hidden) && !HasMisfits(schema, s.Fields) {
				s.Flags = table.Force
			}
			s.Fields = append(hidden, s.Fields...)
		case s.Code == table.Insert && len(row.Open) > 1 && !hasValues(s.Fields, hidden):
			// The conflicts in the hidden row's fields would pass to the key's next row.
			before = append(before, table.Spec{Code: table.Del, Table: s.Table, Key: s.Key})
		case s.Code.IsDelta():
			before = append(before, table.Spec{Code: table.Put, Table: s.Table, Key: s.Key})
		}
	}
	return before, ready
}

// hasValues reports whether fields includes all of wanted.
func hasValues(fields, wanted []value.Field) bool {
	return !slices.ContainsFunc(wanted, func(w value.Field) bool {
		return !slices.ContainsFunc(fields, func(f value.Field) bool { return f.Name == w.Name && value.Equal(f.Enc, w.Enc) })
	})
}

// HasMisfits reports whether the schema, which may be nil, refuses one of the stored fields of a row, for
// instance because the field's column has been dropped. Such a field can be written again only by a forced
// operation, and only from edition 3 on.
func HasMisfits(schema *table.Schema, fields []value.Field) bool {
	return slices.ContainsFunc(fields, func(f value.Field) bool {
		return schema.FitsIn(table.TypesEdition, f.Name, f.Enc) != object.ReasonNone
	})
}
