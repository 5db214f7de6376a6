package merging

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// A side that has merged a changed key has moved every row away and back. This file keeps a later merge from
// losing rows between these moves.
//
// If both sides have done so, each has created the rows anew, and the merge rules take a row that one has
// edited for deleted by the other. So both first get the same merged rows, as in align.go.

// findDoubleReturns returns the tables that have their key, but whose rows both sides have moved in merges.
func (m *job) findDoubleReturns(ctx context.Context) (found []keyChange, _ error) {
	l, p := m.ledger, m.plan
	if m.movedTables != nil || p.FastForward || !m.bringsMergeWork() {
		return nil, nil
	}
	past, err := cellwise.TryForward(ctx, l, p.Target, p.Source)
	if err != nil {
		return nil, err
	}
	for _, id := range listMovedTables(past.ReadOnlyIn(p.Source.ID, p.Target.ID, nil)) {
		if m.holdsTable(id) || listMovedTables(past.ReadOnlyIn(p.Target.ID, p.Source.ID, map[string]bool{schemaRow(id): true})) == nil {
			continue
		}
		var schemas [3]*table.Schema
		for i, b := range [...]branch.Block{p.Bases[0], p.Target, p.Source} {
			schemas[i], err = readSchema(ctx, l.State(b), id)
			if err != nil {
				return nil, err
			}
		}
		differs := func(s *table.Schema) bool { return s == nil || !slices.Equal(keyFields(s), keyFields(schemas[0])) }
		if !slices.ContainsFunc(schemas[:], differs) {
			key := keyFields(schemas[0])
			found = append(found, keyChange{table: id, base: key, next: key, shared: p.Bases[0], ours: schemas[1], theirs: schemas[2]})
		}
	}
	if plumbing.IsLacking(past.Err()) { // the merge itself may not need that history
		return nil, nil
	}
	return found, past.Err()
}

// bringsMergeWork reports whether an earlier merge has made one of the incoming transactions.
func (m *job) bringsMergeWork() bool {
	return slices.ContainsFunc(m.plan.Spans, func(s branch.Span) bool { return s.Batch.ByMerge() })
}

// listMovedTables returns the tables whose key a merge has set, among some changes.
func listMovedTables(changes []*cellwise.Change) (ids []string) {
	for _, c := range changes {
		if c.ByMerge && len(c.Ops) > 0 && c.Ops[0].Code == operation.Define && c.Ops[0].ValueOf(table.KeyField) != nil {
			ids = append(ids, c.Ops[0].Table)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

func (t *keyChange) isDoubleReturn() bool { return !t.oursRekeyed && !t.theirsRekeyed }

// alignReturned adds to ops what gives both sides of a double return the same rows, and adds the cells that
// both have changed to k.open.
func (k *keySetter) alignReturned(t *keyChange, ops *[2][]table.Spec) error {
	target, source := k.plan.Target, k.plan.Source
	past, err := cellwise.TryForward(k.ctx, k.ledger, target, source)
	if err != nil {
		return err
	}
	mayCount := func(c *cellwise.Change) bool {
		return t.editsAtomically(c) || len(c.Ops) == 1 && c.Ops[0].Table == t.table && c.Ops[0].Code.IsDelta()
	}
	hasTotals := slices.ContainsFunc(past.ReadOnlyIn(target.ID, source.ID, nil), mayCount) &&
		slices.ContainsFunc(past.ReadOnlyIn(source.ID, target.ID, nil), mayCount)

	prefix := rowkey.TablePrefix(t.table)
	err = k.ledger.State(k.plan.Bases[0]).Range(k.ctx, prefix, rowkey.PrefixEnd(prefix), func(at, base []byte) error {
		sides := [...]cellmerge.Row{past.History().Row(target.ID, string(at)), past.History().Row(source.ID, string(at))}
		if sides[0].Open[cellmerge.Existence] != nil || sides[1].Open[cellmerge.Existence] != nil {
			return nil
		}
		tuple := slices.Clone(at[len(prefix):])
		if sides[0].Fields == nil || sides[1].Fields == nil {
			for i, side := range sides {
				if side.Open == nil && bytes.Equal(side.Fields, base) {
					ops[i] = append(ops[i], t.newSpec(table.Del, tuple, nil))
				}
			}
			return nil
		}

		fields, open, overlap := joinRows(base, sides, k.Mode)
		if overlap && hasTotals {
			return k.blameOldSide(t, "changes of both sides set the same cell", nil)
		}
		if len(open) > 0 {
			k.open = append(k.open, &openRow{Row: cellmerge.Row{Open: open}, of: t, oldKey: tuple, newKey: tuple})
		}
		for i := range ops {
			ops[i] = append(ops[i], t.newSpec(table.Del, tuple, nil), t.newSpec(table.Insert, tuple, slices.Clone(fields)))
		}
		return nil
	})
	return cmp.Or(past.Err(), err)
}

// joinRows merges the target's and the source's row by their values. overlap is set if both have changed a
// cell.
func joinRows(base []byte, sides [2]cellmerge.Row, mode object.Mode) (fields []value.Field, open map[string]cellmerge.Cell, overlap bool) {
	open = map[string]cellmerge.Cell{}
	var names []string
	for _, side := range sides {
		names = slices.AppendSeq(append(names, roweffect.FieldNames(side.Fields)...), maps.Keys(side.Open))
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		old, _ := table.Lookup(base, name)
		cell, theirs := sides[0].Cell(name), sides[1].Cell(name)
		isOurs, isTheirs := cell.IsOpen() || !cell.Has(old), theirs.IsOpen() || !theirs.Has(old)
		overlap = overlap || isOurs && isTheirs
		switch {
		case !isOurs, isTheirs && mode == object.ModeTheirs:
			cell = theirs
		case isTheirs && mode != object.ModeOurs:
			cell = slices.Concat(cell, theirs)
		}
		if cell.IsOpen() {
			open[name] = cell
		}
		if cell.Shown() != nil {
			fields = append(fields, value.Field{Name: name, Enc: cell.Shown()})
		}
	}
	return fields, open, overlap
}
