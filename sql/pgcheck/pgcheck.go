// Package pgcheck enforces the definitions of package pgschema that no rule of a table covers: declared
// types, generated columns, most checks, unique indexes that are partial or on expressions, and foreign keys
// to other columns than a key.
//
// It compares two states, so it does not matter which operation has made the second. A constraint is tested
// on the rows in which one of its columns has changed, and on all rows if its definition has. The other row
// of a duplicate or a reference is found through package index.
package pgcheck

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/sql/builtin"
	"aergo/sql/pgschema"
	"aergo/table"
)

// Constraints implements [plumbing.Constraints].
type Constraints struct{}

// IsDefinition implements [plumbing.Constraints].
func (Constraints) IsDefinition(field []byte) bool {
	topic, _, _ := bytes.Cut(bytes.TrimPrefix(field, []byte(table.NoteField(""))), []byte("."))
	switch string(topic) {
	case pgschema.TypeNote, pgschema.DefaultNote, pgschema.GeneratedNote, pgschema.ConstraintNote, pgschema.IndexNote:
		return table.IsNoteField(string(field))
	}
	return false
}

// Check implements [plumbing.Constraints].
func (c Constraints) Check(ctx context.Context, r *plumbing.Repository, t plumbing.Transition) error {
	return c.compare(ctx, r, t, func(x *comparison) error {
		if err := x.checkDefinitions(); err != nil {
			return err
		}
		if t.RowsAreChecked || x.faults != nil {
			return nil
		}
		for _, check := range []func(*relation) error{x.checkRows, x.checkUnique, x.checkReferences} {
			for _, changed := range x.changed {
				if err := check(changed); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// Regenerate implements [plumbing.Constraints].
func (c Constraints) Regenerate(ctx context.Context, r *plumbing.Repository, t plumbing.Transition) (all [][]table.Spec, _ error) {
	err := c.compare(ctx, r, t, func(x *comparison) error {
		for _, changed := range x.changed {
			puts, err := x.regenerate(changed)
			if err != nil {
				return err
			}
			all = slices.AppendSeq(all, slices.Chunk(puts, 1))
		}
		return nil
	})
	return all, err
}

// A comparison holds the two states of a transition.
type comparison struct {
	before, after *snapshot
	transition    plumbing.Transition
	changed       []*relation     // the tables of after whose rows or definitions may have changed
	changedIDs    map[string]bool // likewise, of either state
	redefines     bool            // a schema, a view or another object has changed
	bad           edit.BadRowsError
	faults        []hold.Fault   // only if the transition asks for them
	redefinitions []redefinition // cache of listRedefinitions
}

func (c Constraints) compare(ctx context.Context, r *plumbing.Repository, t plumbing.Transition, fn func(*comparison) error) error {
	source := builtin.Source{Repo: r}
	x := &comparison{before: open(ctx, source, t.Ledger, t.Before), after: open(ctx, source, t.Ledger, t.After), transition: t}
	defer x.before.close()
	defer x.after.close()
	if err := x.findChanged(); err != nil {
		return err
	}
	err := fn(x)
	if err == nil && x.faults != nil {
		return hold.Blame(x.bad.First, x.faults...)
	}
	if x.bad.First == nil || t.BlamesAll {
		return err
	}
	return &x.bad
}

func (x *comparison) findChanged() error {
	ids := map[string]bool{}
	x.changedIDs = ids
	if err := x.addChangedTables(ids, rowkey.KindSchema); err != nil {
		return err
	}
	x.redefines = len(ids) > 0
	if err := x.addChangedTables(ids, rowkey.KindRow); err != nil {
		return err
	}
	x.redefines = x.redefines || ids[pgschema.ObjectTable] || ids[builtin.ViewTable]

	if ids[pgschema.ObjectTable] { // an enum type may have lost a label
		all, err := x.after.definitions.Tables()
		if err != nil {
			return err
		}
		for _, t := range all {
			ids[t.ID] = true
		}
	}
	for _, id := range slices.Sorted(maps.Keys(ids)) {
		t, err := x.after.table(id)
		if err != nil {
			return err
		}
		if t != nil {
			x.changed = append(x.changed, t)
		}
	}
	return nil
}

var errNextTable = errors.New("skip the rest of the table")

// addChangedTables adds the IDs of the tables whose schemas or rows differ. It reads one difference a table.
func (x *comparison) addChangedTables(ids map[string]bool, kind rowkey.Kind) error {
	rest := state.Span{From: []byte{byte(kind)}, To: []byte{byte(kind) + 1}}
	for {
		err := state.DiffWithin(x.after.ctx, x.before.tree, x.after.tree, rest, func(k, _, _ []byte) error {
			_, id, _, err := rowkey.Split(k)
			ids[id] = true
			if err != nil || kind == rowkey.KindSchema {
				return err
			}
			rest.From = rowkey.PrefixEnd(rowkey.TablePrefix(id))
			return errNextTable
		})
		if !errors.Is(err, errNextTable) {
			return err
		}
	}
}
