package cellwise

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/migration"
	"aergo/table/value"
)

// Move describes changes that run on another state than they were made for: a cherry-pick, a revert, a
// stash, or pending transactions whose branch has moved. They were made for From, run on To, and give Result.
//
// A drop or a new type has no precondition on the work that it hides. A merge finds the conflict, but moved
// changes would count as made with knowledge of that work. So Review looks for the merge's objections
// (schemareview.go), with the moved changes as side 0, and the way from From to To as side 1. Validation
// never runs it.
type Move struct {
	From, To, Result state.Tree
	// IsRevert is set if the changes undo a part of the way from From to To, which then is no objection.
	IsRevert bool
	// IsCompleted is set if the rows of To have been given the fills and conversions that the changes bring.
	IsCompleted bool
}

// MoveError is a conflict between a change of a schema and other work.
type MoveError struct {
	object.Exclusion        // the row or schema that holds the work
	Table            string // the table's ID
	problem          string
}

func (e *MoveError) Error() string { return e.problem }

// Review returns a *MoveError for the first objection. It reads rows only of tables that may have one.
func (m Move) Review(ctx context.Context, runtime branch.Runtime) error {
	changed := map[string]bool{}
	for _, other := range []state.Tree{m.From, m.Result} {
		err := state.DiffWithin(ctx, m.To, other, migration.SchemaSpan(), func(k, _, _ []byte) error {
			changed[string(k)] = true
			return nil
		})
		if err != nil {
			return err
		}
	}
	for _, k := range slices.Sorted(maps.Keys(changed)) {
		if err := m.reviewTable(ctx, runtime, k); err != nil {
			return err
		}
		if err := m.ReviewMigration(ctx, []byte(k)); err != nil {
			return err
		}
	}
	return nil
}

func (m Move) reviewTable(ctx context.Context, runtime branch.Runtime, k string) error {
	r, base, err := m.readSchemas(ctx, k)
	if err != nil {
		return err
	}
	isNew := func(side int, fields ...string) bool {
		return slices.ContainsFunc(fields, func(f string) bool { return !value.Same(base[f], r.schemas[side][f]) })
	}
	for side := range 2 {
		r.listPossibleObjections(runtime, side, isNew)
		// A merge moves the rows to a new key, which nothing does here.
		if base[table.KeyField] != nil && r.schemas[1-side][table.KeyField] != nil && isNew(1-side, table.KeyField) {
			r.objections = append(r.objections, &objection{side: side})
		}
	}

	for _, o := range r.objections {
		if isNew(o.side, o.fields...) {
			return o.newMoveError(r, object.Exclusion{Reason: object.ReasonRowChanged, Key: []byte(k)})
		}
		if err := m.reviewRows(ctx, r, o); err != nil {
			return err
		}
	}
	return nil
}

// readVersions returns a schema as From, To and Result have it.
func (m Move) readVersions(ctx context.Context, k []byte) (versions [3]table.StoredSchema, _ error) {
	for i, tree := range []state.Tree{m.From, m.To, m.Result} {
		row, _, err := tree.Get(ctx, k)
		if err != nil {
			return versions, err
		}
		versions[i] = table.ReadStoredSchema(row)
	}
	return versions, nil
}

// readSchemas returns the schemas that the two sides would have as branches, and their base.
func (m Move) readSchemas(ctx context.Context, k string) (r *tableReview, base table.StoredSchema, err error) {
	versions, err := m.readVersions(ctx, []byte(k))
	if err != nil {
		return nil, nil, err
	}
	base, to, result := versions[0], versions[1], versions[2]
	moved := maps.Clone(base)
	for _, field := range slices.Concat(differingFields(to, result), differingFields(result, to)) {
		moved[field] = result[field]
		if m.IsRevert {
			base[field] = to[field]
		}
	}
	for _, s := range []table.StoredSchema{base, moved} {
		maps.DeleteFunc(s, func(_ string, v []byte) bool { return v == nil })
	}

	r = &tableReview{key: k, schemas: [2]table.StoredSchema{markRemoved(base, moved), markRemoved(base, to)}}
	_, r.name, _, err = key.Split([]byte(k))
	return r, base, err
}

// markRemoved marks the table and the columns as dropped if s has removed their definitions from base, as the
// revert of their addition does. It returns s.
func markRemoved(base, s table.StoredSchema) table.StoredSchema {
	yes := value.AppendBool(nil, true)
	if base[table.KeyField] != nil && s[table.KeyField] == nil {
		s[table.DroppedField] = yes
	}
	for _, id := range base.ColumnIDs() {
		if field := table.ColumnField(id); s[field] == nil {
			s[field], s[table.DroppedPart.Field(id)] = base[field], yes
		}
	}
	return s
}

// reviewRows returns a *MoveError if the objection's side has done work on a row, and Result still holds it.
func (m Move) reviewRows(ctx context.Context, r *tableReview, o *objection) error {
	from, to := m.To, m.Result
	if o.side == 1 {
		from, to = m.From, m.To
	}
	fill := migration.Fill(r.schemas[o.side], o.id)
	return state.DiffWithin(ctx, from, to, migration.RowSpan(r.name), func(k, before, after []byte) error {
		// The schema has judged the values of a moved row, except in a restored one, which keeps them all.
		if !o.isWork(r, after, before) || o.side == 0 && o.part != "" && before == nil {
			return nil
		}
		left, exists, err := m.Result.Get(ctx, k)
		if err != nil || !exists || !o.isWork(r, left, before) {
			return err
		}
		if v, _ := table.Lookup(left, o.id); m.IsRevert && value.Equal(v, fill) && fill != nil { // a merge or the default has put it there
			return nil
		}
		if m.IsRevert && o.part == "" && before != nil && gainsOnlyFills(r.schemas[1], before, left) {
			return nil
		}
		at := object.Exclusion{Reason: object.ReasonFieldChanged, Key: bytes.Clone(k), Field: o.id}
		if o.part == "" {
			at.Reason = object.ReasonRowChanged
		}
		return o.newMoveError(r, at)
	})
}

// gainsOnlyFills reports whether a row is as it was, but for the fills of further columns.
func gainsOnlyFills(schema table.StoredSchema, was, is []byte) bool {
	rest := slices.DeleteFunc(table.FieldList(is), func(f value.Field) bool {
		_, had := table.Lookup(was, f.Name)
		return !had && value.Same(f.Enc, migration.Fill(schema, f.Name))
	})
	return slices.EqualFunc(rest, table.FieldList(was), func(a, b value.Field) bool { return a.Name == b.Name && value.Same(a.Enc, b.Enc) })
}

func (o *objection) newMoveError(r *tableReview, at object.Exclusion) error {
	own := r.schemas[o.side]
	subject, verb, work := "table "+cmp.Or(own.Name(), r.name), "dropped", "its schema"
	if o.part != "" {
		c, _ := own.Column(o.id)
		subject = "column " + c.Name + " of " + subject
	}
	if o.part != table.DroppedPart && !r.schemas[1-o.side].IsDropped() {
		verb = "redefined"
	}
	if kind, _, tuple, _ := key.Split(at.Key); kind == key.KindRow {
		components, _ := key.Decode(tuple)
		work = "row " + keytext.Format(components)
	}
	format := [2]string{"%s has been %s, but this would change %s", "%s would be %s, but %s has other changes"}[o.side]
	return &MoveError{Exclusion: at, Table: r.name, problem: fmt.Sprintf(format, subject, verb, work)}
}
