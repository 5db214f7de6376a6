package rewrite

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/value"
)

// drop is the form in which a revert takes back the creation of a table, or of some of its columns.
//
// The plain inverse would remove their definitions, and a merge would then leave other people's rows and
// values without them. So the revert keeps the definitions, and marks them as dropped, as DROP does. Merges
// list a conflict between that mark and work that its author has not seen.
type drop struct {
	fields    []string // the drop marks: table.DroppedField, or those of columns
	unmarked  []string // those of them that the revert has yet to set
	isEmptied bool     // the revert has dropped the table, and deleted its rows
}

func (d *drop) isOfTable() bool { return d != nil && slices.Contains(d.fields, table.DroppedField) }

// hides reports whether a schema field defines a dropped column.
func (d *drop) hides(field string) bool {
	return d != nil && slices.ContainsFunc(d.fields, func(mark string) bool {
		_, id, _ := table.SplitPartField(mark)
		_, of, isPart := table.SplitPartField(field)
		return field == table.ColumnField(id) || isPart && of == id
	})
}

func addDrop(drops map[string]*drop, name, mark string) *drop {
	if drops[name] == nil {
		drops[name] = &drop{}
	}
	drops[name].fields = append(drops[name].fields, mark)
	return drops[name]
}

// listCreated returns the drop marks of the table or columns that the schema after has, and before lacks. A
// table that takes any field keeps its values without their column.
func listCreated(before, after []byte) (marks []string) {
	was, is := table.ReadStoredSchema(before), table.ReadStoredSchema(after)
	if len(was) == 0 && is[table.KeyField] != nil {
		return []string{table.DroppedField}
	}
	if schema, err := table.ParseSchema(before); err != nil || schema.IsOpen() {
		return nil
	}
	for _, id := range is.ColumnIDs() {
		if was[table.ColumnField(id)] == nil && table.HasRoomForParts(id) {
			marks = append(marks, table.DroppedPart.Field(id))
		}
	}
	return marks
}

// findDropped returns the tables and columns that the transactions have created, and that are dropped at head
// already.
func findDropped(ctx context.Context, l *branch.Ledger, head branch.Block, applied []branch.TxTrace) (map[string]*drop, error) {
	drops := map[string]*drop{}
	for i := range applied {
		t := &applied[i]
		for k, e := range t.Effects {
			kind, name, _, err := rowkey.Split(e.Key)
			if err != nil || kind != rowkey.KindSchema {
				continue
			}
			now, _, err := l.State(head).Get(ctx, e.Key)
			if err != nil {
				return nil, err
			}
			for _, mark := range listCreated(t.Before[k], t.After[k]) {
				if v, _ := table.Lookup(now, mark); value.Same(v, value.AppendBool(nil, true)) {
					addDrop(drops, name, mark)
				}
			}
		}
	}
	return drops, nil
}

// addRemoved adds to drops the definitions that the plain inverse, which leads from head to made, removes. It
// reports whether there are any. A table that had rows before it had a schema keeps them, and is not dropped.
func addRemoved(ctx context.Context, l *branch.Ledger, head, made branch.Block, drops map[string]*drop) (found bool, _ error) {
	err := state.DiffWithin(ctx, l.State(made), l.State(head), migration.SchemaSpan(), func(k, left, was []byte) error {
		_, name, _, err := rowkey.Split(k)
		if err != nil {
			return err
		}
		prefix := rowkey.TablePrefix(name)
		rows, err := l.State(made).CountRange(ctx, prefix, rowkey.PrefixEnd(prefix))
		for _, mark := range listCreated(left, was) {
			if mark != table.DroppedField || rows == 0 {
				d := addDrop(drops, name, mark)
				d.unmarked, found = append(d.unmarked, mark), true
			}
		}
		return err
	})
	return found, err
}

// markDrops sets the drop marks of the tables that effects change, or all remaining marks if effects is nil.
// A mark that a rule still forbids waits until other inverses have run.
func (u *reverter) markDrops(w store.Writer, effects []execution.Effect) error {
	for len(u.drops) > 0 {
		var refusal error
		hasMarked := false
		for _, name := range slices.Sorted(maps.Keys(u.drops)) {
			d := u.drops[name]
			changesTable := func(e execution.Effect) bool {
				_, of, _, _ := rowkey.Split(e.Key)
				return of == name
			}
			if len(d.unmarked) == 0 || effects != nil && (!d.isOfTable() || !slices.ContainsFunc(effects, changesTable)) {
				continue
			}
			err := u.addMarks(name, d.unmarked)
			if isRefusal(err) {
				refusal = fmt.Errorf("revert: %w", err)
				continue
			}
			d.unmarked, d.isEmptied, hasMarked = nil, d.isOfTable(), true
			if err == nil && d.isEmptied {
				err = u.deleteRows(w, name)
			}
			if err != nil {
				return err
			}
		}
		if refusal == nil || effects != nil {
			return nil
		}
		if !hasMarked {
			return refusal
		}
	}
	return nil
}

// addMarks adds a transaction that sets drop marks in a table's schema.
func (u *reverter) addMarks(name string, marks []string) error {
	fields := lists.Map(marks, func(mark string) value.Field { return value.Field{Name: mark, Enc: value.AppendBool(nil, true)} })
	return u.define(name, fields...)
}

// deleteRows deletes the rows of a table. Deletions that follow its drop mark belong to the drop, and are
// undone if a conflict is resolved for the table.
func (u *reverter) deleteRows(w store.Writer, name string) error {
	var deletions []table.Op
	prefix := rowkey.TablePrefix(name)
	err := u.overlay.Rows(prefix, func(k, row []byte) (bool, error) {
		op, _ := table.DiffRows(name, bytes.Clone(k[len(prefix):]), bytes.Clone(row), nil)
		deletions = append(deletions, op)
		return true, nil
	})
	if err != nil {
		return err
	}
	for i := range deletions {
		builder := table.NewBuilder(u.pending.Open)
		if err := builder.Add(&deletions[i]); err != nil {
			return err
		}
		if err := u.add(&object.Transaction{Payload: builder.AppendPayload(nil)}); err != nil {
			return err
		}
		if err := u.pending.CloseChunk(w, false); err != nil {
			return err
		}
	}
	return nil
}
