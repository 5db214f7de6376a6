package migrating

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/merge/lineage"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// A migration's transactions merge only with the rows that their author had. So a merge may have to make
// room: it takes the other side's rows back first, and writes the wanted ones afterwards. Each of these
// states must keep the references between tables.

// links has, by the ID of a table, those of the tables that it refers to.
type links map[string][]string

func (l links) add(schemas migration.Schemas) {
	for id, schema := range schemas {
		for field, enc := range schema {
			if to := table.ReferencedTable(field, enc); to != "" && !slices.Contains(l[id], to) {
				l[id] = append(l[id], to)
			}
		}
	}
}

// addLinkedTables adds the tables to w.Tables whose rows must come and go with theirs. It leaves out a table
// that both sides have edited, or that loses a column: the conflicts there are not the migration's to lift.
func (w *Work) addLinkedTables() {
	var edited [2]map[string]bool
	dropped := map[string]bool{}
	for side, steps := range w.steps {
		edited[side] = map[string]bool{}
		for _, x := range steps {
			for op := range x.ops {
				edited[side][op.Table] = edited[side][op.Table] || x.record == nil || x.record.Statements == nil
				dropped[op.Table] = dropped[op.Table] || isDefinition(op) && slices.ContainsFunc(op.Names(), table.IsDropField)
			}
		}
	}
	for hasGrown := true; hasGrown; {
		hasGrown = false
		for child, parents := range w.links {
			for _, parent := range parents {
				for _, id := range [...]string{child, parent} {
					if w.Tables[child] != w.Tables[parent] && !w.Tables[id] && edited[0][id] != edited[1][id] && !dropped[id] {
						hasGrown = w.claim(id) || hasGrown
					}
				}
			}
		}
	}
}

// SortEffects orders writes so that references hold after each: a row is added after the rows of the tables
// that it refers to, and deleted before them.
func (w *Work) SortEffects(effects []execution.Effect) {
	depths := map[string]int{}
	var visit func(id string) int
	visit = func(id string) int {
		if depths[id] == 0 {
			depths[id] = 1 // ends a cycle
			for _, parent := range slices.Sorted(slices.Values(w.links[id])) {
				depths[id] = max(depths[id], visit(parent)+1)
			}
		}
		return depths[id]
	}
	for _, id := range slices.Sorted(maps.Keys(w.Tables)) {
		visit(id)
	}
	depthOf := func(e execution.Effect) int {
		_, id, _, _ := key.Split(e.Key) // a malformed key is refused when it is written
		return depths[id]
	}
	isReferredTo := map[int]bool{}
	for _, parents := range w.links {
		for _, id := range parents {
			isReferredTo[depths[id]] = true
		}
	}
	rank := func(e execution.Effect) int {
		depth := depthOf(e)
		switch {
		case e.Kind != execution.EffectDelete:
			return depth
		case !isReferredTo[depth]: // it frees its unique values
			return 0
		}
		return 4*len(depths) - depth
	}
	slices.SortStableFunc(effects, func(a, b execution.Effect) int { return cmp.Compare(rank(a), rank(b)) })
}

// Additions has, by row and field, the sum of what one side has added.
//
// No write ends an addition: the rules add it to the migration's value. So the room subtracts it. The merge
// then adds it again before it writes the wanted value, since a subtraction alone would count twice when two
// clones have each made this merge, and meet.
type Additions map[string]cells

// TakeBackRows returns the writes that give one of two heads the rows of common again, and what they
// subtract. lines has both sides' work on each row. A row with additions is deleted instead if the other head
// lacks it, since they would keep it from being deleted.
func (w *Work) TakeBackRows(
	ctx context.Context, side int, heads [2]state.Tree, common state.Tree, lines map[string][2]lineage.Line,
) ([]execution.Effect, Additions, error) {
	effects, err := FindEffects(ctx, w.Tables, heads[side], common)
	if err != nil {
		return nil, nil, err
	}
	byRow, taken := indexByRow(effects), Additions{}
	for row, both := range lines {
		sums, isSet := sumAdditions(both[side])
		if len(sums) == 0 || len(both[1-side]) == 0 {
			continue
		}
		old, _, errOld := common.Get(ctx, []byte(row))
		_, isOwn, errOwn := heads[side].Get(ctx, []byte(row))
		_, isKept, errKept := heads[1-side].Get(ctx, []byte(row))
		if err := cmp.Or(errOld, errOwn, errKept); err != nil {
			return nil, nil, err
		}
		switch {
		case old == nil || !isOwn:
			continue
		case !isKept:
			byRow[row] = execution.Effect{Key: []byte(row), Kind: execution.EffectDelete}
			continue
		}

		e, was := byRow[row], readCells(old)
		for field, sum := range sums {
			back, err := value.AppendNegated(nil, sum)
			if err != nil {
				return nil, nil, err
			}
			addFirst(&e, row, field, back)
			if isSet[field] {
				roweffect.AddField(&e, field, was[field])
			}
		}
		byRow[row], taken[row] = e, sums
	}
	return listByRow(byRow), taken, nil
}

// AddAgain extends the writes that lead to the state wanted, so that they first make the additions.
func (a Additions) AddAgain(ctx context.Context, effects []execution.Effect, wanted state.Tree) ([]execution.Effect, error) {
	byRow := indexByRow(effects)
	for row, sums := range a {
		now, exists, err := wanted.Get(ctx, []byte(row))
		if err != nil {
			return nil, err
		}
		if !exists {
			continue
		}
		schema, err := readSchemaOfRow(ctx, wanted, row)
		if err != nil {
			return nil, err
		}
		e, values := byRow[row], readCells(now)
		for field, sum := range sums {
			if column, _ := schema.Column(field); column.Dropped { // it takes no writes, and no longer counts
				continue
			}
			addFirst(&e, row, field, sum)
			roweffect.AddField(&e, field, values[field])
			byRow[row] = e
		}
	}
	return listByRow(byRow), nil
}

func readSchemaOfRow(ctx context.Context, tree state.Tree, row string) (table.StoredSchema, error) {
	_, id, _, err := key.Split([]byte(row))
	if err != nil {
		return nil, err
	}
	return readSchemaOfTable(ctx, tree, id)
}

// addFirst makes an addition the only change of a field so far.
func addFirst(e *execution.Effect, row, field string, amount []byte) {
	e.Key, e.Fields = []byte(row), slices.DeleteFunc(e.Fields, func(f execution.FieldEffect) bool { return f.Name == field })
	e.Fields = append(e.Fields, execution.FieldEffect{Name: field, Kind: execution.FieldIncr, Value: amount})
}

// sumAdditions returns the sums of a line's additions, and the fields that it sets. It leaves out a sum that
// is too large for a number, for which the migration then waits.
func sumAdditions(line lineage.Line) (sums cells, isSet map[string]bool) {
	sums, isSet = cells{}, map[string]bool{}
	var tooLarge []string
	for _, s := range line {
		for _, f := range s.Op.Fields {
			if s.Op.Code != operation.Incr {
				isSet[f.Name] = true
			} else if sums[f.Name] == nil {
				sums[f.Name] = f.Value
			} else if sum, err := value.Add(sums[f.Name], f.Value); err == nil {
				sums[f.Name] = sum
			} else {
				tooLarge = append(tooLarge, f.Name)
			}
		}
	}
	maps.DeleteFunc(sums, func(field string, _ []byte) bool { return slices.Contains(tooLarge, field) })
	return sums, isSet
}

func indexByRow(effects []execution.Effect) map[string]execution.Effect {
	byRow := map[string]execution.Effect{}
	for _, e := range effects {
		byRow[string(e.Key)] = e
	}
	return byRow
}

// listByRow returns effects in the order of their rows, each with its fields in order.
func listByRow(byRow map[string]execution.Effect) (effects []execution.Effect) {
	for _, row := range slices.Sorted(maps.Keys(byRow)) {
		slices.SortStableFunc(byRow[row].Fields, func(a, b execution.FieldEffect) int { return cmp.Compare(a.Name, b.Name) })
		effects = append(effects, byRow[row])
	}
	return effects
}
