package migrating

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/branch/conflicts"
	"aergo/internal/lists"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/value"
)

// Merge holds the states of a merge. Old is the side whose rows are examined, and Other may have migrations
// that it lacks.
type Merge struct {
	Base, Old, Other, Merged state.Tree
	// HoldsTable reports whether the merge leaves out all incoming changes of a table.
	HoldsTable func(id string) bool
	// FindShared returns the state from which both sides have changed a table. That is older than Base if an
	// earlier merge has left changes of the table waiting on the old side.
	FindShared func(id string) (state.Tree, error)
}

// Complete returns the writes that convert what m.Old has contributed. The rules have added the fills.
func (s Site) Complete(ctx context.Context, m Merge) (effects []execution.Effect, _ error) {
	relapses, err := s.findRelapses(ctx, m)
	if err != nil {
		return nil, err
	}
	due := slices.Collect(maps.Keys(relapses))
	err = state.DiffWithin(ctx, m.Old, m.Merged, migration.SchemaSpan(), func(k, _, _ []byte) error {
		due = append(due, string(k))
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.Sort(due)
	for _, k := range slices.Compact(due) {
		found, err := s.completeTable(ctx, m, []byte(k), relapses[k])
		if err != nil {
			return nil, err
		}
		effects = append(effects, found...)
	}
	return effects, nil
}

// completeTable is Complete for the table whose schema has the key k.
func (s Site) completeTable(ctx context.Context, m Merge, k []byte, x *relapse) (effects []execution.Effect, _ error) {
	old, errOld := readSchema(ctx, m.Old, k)
	merged, errMerged := readSchema(ctx, m.Merged, k)
	base, errBase := readSchema(ctx, m.Base, k)
	if err := cmp.Or(errOld, errMerged, errBase); err != nil || len(old) == 0 || len(merged) == 0 {
		return nil, err
	}
	p, err := s.newPlan(k, merged, old)
	if err != nil {
		return nil, err
	}
	t := &tableMerge{plan: p, Merge: m, relapse: x}
	lost := migration.NewConversions(old, merged)
	if len(p.conversions)+len(lost) == 0 && x == nil || m.HoldsTable(p.table) {
		return nil, nil
	}

	for i := range lost {
		if lost[i].IsFill {
			continue
		}
		if err := t.checkReverted(ctx, &lost[i], base); err != nil {
			return nil, err
		}
	}
	if err := t.findOldBase(ctx, base); err != nil {
		return nil, err
	}
	err = p.withConverter(ctx, m.Merged, func() error {
		effects, err = t.complete(ctx)
		return err
	})
	return effects, err
}

type tableMerge struct {
	*plan
	Merge
	hasOldBase bool     // the base lacks the conversions too
	relapse    *relapse // nil if there is none
}

// findOldBase sets t.hasOldBase. If the conversions have waited in an earlier merge, the merge base has them
// and the old side does not. t.Base then becomes the state before them, which shows who has edited a row.
func (t *tableMerge) findOldBase(ctx context.Context, base table.StoredSchema) error {
	due := len(t.conversions)
	isOld := func(s table.StoredSchema) bool { return len(migration.NewConversions(t.schema, s)) >= due }
	t.hasOldBase = isOld(base)
	if t.hasOldBase {
		return nil
	}
	shared, err := t.FindShared(t.table)
	if err != nil {
		return err
	}
	schema, err := readSchema(ctx, shared, []byte(t.key))
	if isOld(schema) {
		t.Base, t.hasOldBase = shared, true
	}
	return err
}

// checkReverted fails if the old side has written in the units of a conversion that the other side has
// undone.
func (t *tableMerge) checkReverted(ctx context.Context, c *migration.Conversion, base table.StoredSchema) error {
	// A conversion that the base lacks has been taken back, unless the other side has picked and reverted it.
	if base[c.Field] == nil {
		if isTakenBack, err := t.isTakenBack(ctx, c); err != nil || isTakenBack {
			return err
		}
	}
	return state.DiffWithin(ctx, t.Other, t.Merged, t.span(), func(k, was, is []byte) error {
		if v := readCells(is)[c.To.ID]; v != nil && !value.Equal(v, readCells(was)[c.To.ID]) {
			return t.refuse(string(k), c, "cannot be converted back")
		}
		return nil
	})
}

func (t *tableMerge) complete(ctx context.Context) (effects []execution.Effect, _ error) {
	if len(t.conversions) == 0 && t.relapse == nil {
		return nil, nil
	}
	rows := map[string]bool{}
	note := func(k, _, _ []byte) error {
		rows[string(k)] = true
		return nil
	}
	if err := state.DiffWithin(ctx, t.Other, t.Merged, t.span(), note); err != nil {
		return nil, err
	}
	if t.hasOldBase {
		if err := state.DiffWithin(ctx, t.Base, t.Old, t.span(), note); err != nil {
			return nil, err
		}
	}
	records, err := conflicts.Open(ctx, t.Merged)
	if err != nil {
		return nil, err
	}
	for part := range slices.Chunk(slices.Sorted(maps.Keys(rows)), rowsAtOnce) {
		all, err := t.readRows(ctx, part)
		if err != nil {
			return nil, err
		}
		for _, r := range all {
			r.open = records.Row(r.key).Open
			found, err := t.completeRow(r)
			if err != nil {
				return nil, err
			}
			effects = append(effects, found...)
		}
	}
	loosen, settle, err := t.settleTypes(ctx, records.Row(t.key).Open)
	return slices.Concat(loosen, effects, settle), cmp.Or(err, records.Err())
}

const rowsAtOnce = 4096

// versions holds a row in the states of a Merge.
type versions struct {
	key                      string
	base, old, other, merged cells
	open                     map[string]cellmerge.Cell
}

func (t *tableMerge) readRows(ctx context.Context, rows []string) (all []versions, err error) {
	keys := lists.Map(rows, func(row string) []byte { return []byte(row) })
	var in [4][][]byte
	for i, tree := range [...]state.Tree{t.Base, t.Old, t.Other, t.Merged} {
		in[i], err = tree.GetAll(ctx, keys, 1)
		if err != nil {
			return nil, err
		}
	}
	for i, row := range rows {
		r := versions{key: row, old: readCells(in[1][i]), other: readCells(in[2][i]), merged: readCells(in[3][i])}
		if t.hasOldBase {
			r.base = readCells(in[0][i])
		}
		all = append(all, r)
	}
	return all, nil
}

// settleTypes returns the writes around those of the rows, for the columns whose new type is in conflict with
// old values. Meanwhile such a column takes any value, so that a revert can take the same way back.
func (t *tableMerge) settleTypes(ctx context.Context, open map[string]cellmerge.Cell) (before, after []execution.Effect, _ error) {
	other, err := readSchema(ctx, t.Other, []byte(t.key))
	if err != nil {
		return nil, nil, err
	}
	for _, id := range t.listColumns() {
		field := table.TypePart.Field(id)
		if open[field] == nil && value.Same(other[field], t.schema[field]) {
			continue
		}
		defined, _ := t.schema.Definition(id)
		loose := defined
		loose.Type, loose.Digits = value.TypeAny, 0
		before = append(before, write(t.key, cells{field: table.TypePart.Value(defined, loose)}, []string{field})...)
		after = append(after, write(t.key, cells(other), []string{field})...)
	}
	return before, after, nil
}

func (t *tableMerge) completeRow(r versions) ([]execution.Effect, error) {
	ofKey := slices.IndexFunc(t.conversions, convertsKey)
	switch {
	case ofKey >= 0:
		return nil, t.refuse(r.key, &t.conversions[ofKey], "was changed under its old key")
	case r.other == nil && t.relapse.affects(r):
		return t.completeRelapsed(r)
	case len(t.conversions) == 0:
		return nil, nil
	case r.open[cellmerge.Existence] != nil:
		return t.completeDeletion(r)
	case r.merged == nil:
		return nil, nil
	case r.other != nil:
		return t.completeEdit(r)
	case slices.ContainsFunc(t.listColumns(), func(field string) bool { return r.open[field] != nil }):
		return nil, t.refuse(r.key, &t.conversions[0], "is in conflict")
	case r.base != nil && differ(t.conversions, r.merged, t.fill(r.old)):
		return nil, t.checkUndeleted(r)
	}
	return t.convertRow(r.key, r.merged)
}

// checkUndeleted checks a row that stays although the other side has deleted it, and that has a value from
// that side. The value must be the converted one of the old side, or else its units are unknown.
func (t *tableMerge) checkUndeleted(r versions) error {
	if r.old != nil {
		expected, err := t.migrate(r.key, r.old, r.merged)
		if err != nil || !differ(t.conversions, expected, r.merged) {
			return err
		}
	}
	return t.refuse(r.key, &t.conversions[0], changedTwice)
}

// completeDeletion lets the old side's deletion win over a side that has only migrated the row.
func (t *tableMerge) completeDeletion(r versions) ([]execution.Effect, error) {
	if r.old != nil || r.base == nil || r.other == nil {
		return nil, t.refuse(r.key, &t.conversions[0], changedTwice)
	}
	expected, err := t.migrate(r.key, r.base, r.other)
	if err != nil {
		return nil, err
	}
	if !maps.EqualFunc(expected, r.other, value.Equal) {
		return nil, nil
	}
	return []execution.Effect{{Key: []byte(r.key), Kind: execution.EffectDelete}}, nil
}

// completeEdit converts a row that both sides have, if the old side has changed what a conversion reads.
func (t *tableMerge) completeEdit(r versions) ([]execution.Effect, error) {
	var due []string
	for _, c := range t.conversions {
		if !c.IsDrawn() && slices.ContainsFunc(c.Fields(), func(f string) bool { return r.isEdited(f) || slices.Contains(due, f) }) {
			due = append(due, c.To.ID)
		}
	}
	if due == nil {
		return nil, nil
	}
	var expected cells
	if r.base != nil {
		var err error
		expected, err = t.migrate(r.key, r.base, r.other)
		if err != nil {
			return nil, err
		}
	}
	old := maps.Clone(r.merged)
	for i, c := range t.conversions {
		field := c.To.ID
		old.set(field, r.old[field])
		isUntouched := expected != nil && value.Equal(expected[field], r.other[field])
		hasOldValue := r.open[field] == nil && value.Equal(r.merged[field], r.old[field])
		if slices.Contains(due, field) && !hasOldValue && (!isUntouched || !r.hasAllEdits(field)) {
			return nil, t.refuse(r.key, &t.conversions[i], changedTwice)
		}
	}
	now, err := t.migrate(r.key, old, r.other)
	return write(r.key, now, slices.DeleteFunc(t.listColumns(), func(f string) bool { return !slices.Contains(due, f) })), err
}

// isEdited reports whether the old side has contributed to a field, be it with the value that the other side
// has.
func (r versions) isEdited(field string) bool {
	return r.open[field] != nil || !value.Equal(r.merged[field], r.other[field]) ||
		r.base != nil && !value.Equal(r.old[field], r.base[field]) && value.Equal(r.old[field], r.other[field])
}

// hasAllEdits reports whether the merge has taken all that the old side has done to a field, and nothing
// else.
func (r versions) hasAllEdits(field string) bool {
	if cell := r.open[field]; cell != nil {
		isThird := func(a cellmerge.Alternative) bool {
			v := cells{}
			v.set(field, a.Value)
			return !value.Equal(v[field], r.old[field]) && !value.Equal(v[field], r.other[field])
		}
		return !slices.ContainsFunc(cell, isThird)
	}
	if value.Equal(r.old[field], r.base[field]) {
		return true
	}
	lacksNumber := func(c cells) bool { return c[field] == nil || !value.IsNumber(c[field]) }
	if slices.ContainsFunc([]cells{r.base, r.old, r.other, r.merged}, lacksNumber) {
		return false
	}
	// The rules have added the old side's increments to the converted value.
	left, errLeft := value.Add(r.merged[field], r.base[field])
	right, errRight := value.Add(r.other[field], r.old[field])
	return errLeft == nil && errRight == nil && value.Equal(left, right)
}
