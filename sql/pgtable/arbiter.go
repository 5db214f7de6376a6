package pgtable

import (
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// arbiters returns the unique constraints that an ON CONFLICT clause selects, and the selected unique indexes
// that are partial or on expressions. columns lists the conflict target if that has no expressions.
func (t *target) arbiters(columns []int, on *pgparse.Conflict) (constraints []*pgschema.Constraint, indexes []*pgschema.Index, err error) {
	hasOthers := false
	for _, x := range t.Indexes {
		if !x.IsUnique || on.Constraint != "" {
			continue
		}
		hasOthers = true
		if on.Elements == nil || isInferred(x, on) {
			indexes = append(indexes, x)
		}
	}

	if len(columns) == len(on.Elements) {
		constraints, err = t.Arbiters(columns, on.Constraint)
	} else {
		err = pgschema.NoArbiter()
	}
	switch {
	case indexes != nil:
		return constraints, indexes, nil
	case err != nil && hasOthers && (on.Where != nil || columns == nil): // Postgres can prove more than isInferred
		return nil, nil, pgparse.Unsupported("an ON CONFLICT that is not written like its index").
			WithHint("repeat the expressions and the condition of the index, as pg_indexes shows them")
	}
	return constraints, nil, err
}

// isInferred reports whether an ON CONFLICT clause refers to the index x. The clause must list exactly the
// columns and expressions of x, and repeat every conjunct of x's WHERE condition.
func isInferred(x *pgschema.Index, on *pgparse.Conflict) bool {
	var elements []*pgparse.Expr
	for _, e := range x.Elements {
		parsed, err := pgparse.ParseExpr(e.Value)
		if err != nil {
			return false
		}
		elements = append(elements, parsed)
	}
	if !hasAll(elements, on.Elements) || !hasAll(on.Elements, elements) {
		return false
	}
	if x.Where == "" {
		return true
	}
	where, err := pgparse.ParseExpr(x.Where)
	return err == nil && on.Where != nil && hasAll(splitAnd(on.Where), splitAnd(where))
}

func hasAll(have, want []*pgparse.Expr) bool {
	return !slices.ContainsFunc(want, func(a *pgparse.Expr) bool {
		return !slices.ContainsFunc(have, func(b *pgparse.Expr) bool { return sameExpr(a, b) })
	})
}

// sameExpr reports whether two expressions over one table are equal, ignoring any table name before a column.
func sameExpr(a, b *pgparse.Expr) bool {
	switch {
	case a == nil || b == nil:
		return a == b
	case a.Op == pgparse.Column && b.Op == pgparse.Column:
		return a.Names[len(a.Names)-1] == b.Names[len(b.Names)-1]
	}
	return a.IsLike(b, sameExpr)
}

func splitAnd(e *pgparse.Expr) (parts []*pgparse.Expr) {
	if e.Op != pgparse.Operator || e.Text != "and" {
		return []*pgparse.Expr{e}
	}
	for _, arg := range e.Args {
		parts = append(parts, splitAnd(arg)...)
	}
	return parts
}

// indexRows finds rows by a unique index that is partial or on expressions. Such an index is not stored, so
// it is built in memory on first use, and extended with the statement's writes. An entry may be stale, so
// each match is checked against the current row.
type indexRows struct {
	target   *target
	name     string
	entry    func(row []pgtype.Value) (pgtype.Value, error) // returns a Record, or NULL for a row outside the index
	ids      map[string]pgtype.Value
	isLoaded bool
}

// entryBytes is the approximate size of an entry of indexRows, excluding its key and ID.
const entryBytes = 64

func (t *target) newIndexRows(x *pgschema.Index) (*indexRows, error) {
	list, condition := "", "true"
	for _, element := range x.Elements {
		list += ", (" + element.Value + ")"
	}
	if x.Where != "" {
		condition = x.Where
	}
	e, err := pgparse.ParseExpr("CASE WHEN " + condition + " THEN ROW(" + list[2:] + ") END")
	if err != nil {
		return nil, err
	}
	entry, err := t.db.CompileExpr(e, t.columns, pgquery.Column{})
	return &indexRows{target: t, name: x.Name, entry: entry, ids: map[string]pgtype.Value{}}, err
}

// keyOf returns the key of a row in the index, or "" if the row can collide with no other.
func (x *indexRows) keyOf(row []pgtype.Value) (string, error) {
	v, err := x.entry(row[:len(x.target.columns)])
	record, ok := v.(pgtype.Record)
	if !ok || slices.ContainsFunc(record.Values, func(v pgtype.Value) bool { return v == nil }) {
		return "", err
	}
	return string(pgtype.AppendKey(nil, pgtype.RecordType, record)), nil
}

func (x *indexRows) add(row []pgtype.Value) error {
	if err := x.loadExisting(); err != nil {
		return err
	}
	key, err := x.keyOf(row)
	if key == "" {
		return err
	}
	x.ids[key] = row[len(row)-1]
	return x.target.db.reserve(int64(entryBytes + len(key) + pgtype.Size(row[len(row)-1])))
}

// loadExisting adds the rows that existed before the statement. Only the first call has an effect.
func (x *indexRows) loadExisting() (err error) {
	if x.isLoaded {
		return nil
	}
	x.isLoaded = true
	all := pgquery.Request{Values: []int{2 * len(x.target.columns)}}
	for column := range x.target.columns {
		all.Values = append(all.Values, column)
	}
	failed := x.target.Open(all)("", nil, func(row []pgtype.Value) bool {
		err = x.add(row)
		return err == nil
	})
	if failed != nil {
		return failed
	}
	return err
}

func (x *indexRows) find(row []pgtype.Value) ([]pgtype.Value, error) {
	if err := x.loadExisting(); err != nil {
		return nil, err
	}
	if err := x.lock(nil, row); err != nil {
		return nil, err
	}
	want, err := x.keyOf(row)
	if x.ids[want] == nil {
		return nil, err
	}

	existing, err := x.target.findByID(x.ids[want])
	if existing == nil {
		return nil, err
	}
	now, err := x.keyOf(existing)
	if now != want {
		return nil, err
	}
	return existing, nil
}
