package edit

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// undecided is what is open where an author writes, by either edition.
type undecided struct {
	disputes *conflictsv1.Undecided
	open     *conflicts.Book
}

func newUndecided(ctx context.Context, l *branch.Ledger, tree state.Tree) (*undecided, error) {
	disputes, err := conflictsv1.NewUndecided(ctx, l.Runtime, tree)
	if err != nil {
		return nil, err
	}
	open, err := conflicts.Open(ctx, tree)
	return &undecided{disputes, open}, err
}

// decides says whether a transaction with some effects decides anything, so that it is worth signing though
// it may change no row. After that it is decided.
func (u *undecided) decides(tx *object.Transaction, dict any, effects []execution.Effect) bool {
	decides := u.disputes.Decides(tx, dict)
	for i := range effects {
		decides = u.open.Watches(effects[i].Key) && u.open.Edit(&effects[i]) || decides
	}
	return decides
}

// bringBack readies operations for rows that a disputed deletion hides. An edit of such a row restores it,
// with the fields of both sides; a deletion confirms that it is gone. It returns what has to be done before
// the operations, each in a transaction of its own.
func (u *undecided) bringBack(specs []table.Spec) (before, ready []table.Spec) {
	if !u.open.IsWatching() {
		return nil, specs
	}
	ready = slices.Clone(specs)
	for i := range ready {
		s := &ready[i]
		k, err := rowkey.Row(s.Table, s.Key...)
		row := u.open.Row(string(k))
		if err != nil || !row.IsHidden() {
			continue
		}
		switch hidden := table.FieldList(row.Fields); {
		case s.Code == table.Del:
			s.Flags = table.Force
		case s.Code == table.Put:
			isNamed := func(f value.Field) bool {
				return slices.Contains(s.Unset, f.Name) || slices.ContainsFunc(s.Fields, func(g value.Field) bool { return g.Name == f.Name })
			}
			s.Fields = append(slices.DeleteFunc(hidden, isNamed), s.Fields...)
		case s.Code.IsDelta():
			before = append(before, table.Spec{Code: table.Put, Table: s.Table, Key: s.Key})
		}
	}
	return before, ready
}
