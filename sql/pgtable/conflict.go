package pgtable

import (
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// Conflicts implements pgquery.Writer.
func (t *target) Conflicts(columns []int, on *pgparse.Conflict, updates bool) (rowFinder, error) {
	arbiters, indexes, err := t.arbiters(columns, on)
	if err != nil {
		return nil, err
	}
	var finders []rowFinder
	for _, c := range arbiters {
		switch {
		case !slices.Equal(c.Columns, t.Table.Key):
			u := t.newUniqueRows(c)
			t.uniques, finders = append(t.uniques, u), append(finders, u.find)
		case t.keyRows != nil:
			finders = append(finders, t.keyRows.find)
		default:
			finders = append(finders, t.findByKey)
		}
	}
	for _, x := range indexes {
		x.isArbiter, finders = true, append(finders, x.find)
	}

	return func(row []pgtype.Value) ([]pgtype.Value, error) {
		if err := t.checkRow(row); err != nil { // as in Postgres, even if the row is then skipped
			return nil, err
		}
		t.db.workspace.DependOnRules()
		return t.findConflict(finders, row, updates)
	}, nil
}

// A rowFinder returns the row with which a new row collides in one constraint, or nil. It locks the values
// that it looks for.
type rowFinder = func(row []pgtype.Value) ([]pgtype.Value, error)

// findConflict returns the first row that a finder returns. That row is locked only if it is to be updated.
func (t *target) findConflict(finders []rowFinder, row []pgtype.Value, updates bool) (existing []pgtype.Value, err error) {
	isFree := func() bool {
		for i := 0; i < len(finders) && existing == nil && err == nil; i++ {
			existing, err = finders[i](row)
		}
		return existing == nil
	}
	if locks := t.db.opts.Locks; locks != nil {
		locks.Try(isFree)
	} else {
		isFree()
	}
	if existing == nil || err != nil || !updates {
		return existing, err
	}
	return existing, t.db.lock(WritesRow, t.stateKey(existing[len(existing)-1]))
}

// hasLooseKey reports whether equal values can be stored as different keys. A numeric without a scale keeps
// its digits, so 1.5 and 1.50 would be two rows. It returns false for a table with inferred columns, which
// has no index for finding such rows.
func (t *storedTable) hasLooseKey() bool {
	isLoose := func(at int) bool { return t.Columns[at].Type == pgtype.Numeric && t.Columns[at].Mod < 0 }
	return !t.hasInferredColumns && slices.ContainsFunc(t.Table.Key, isLoose)
}

// checkKeyFree rejects a row whose key equals that of another row although it may be spelled differently (see
// hasLooseKey). own is the row's ID, or nil for a new row.
func (t *target) checkKeyFree(row []pgtype.Value, own pgtype.Value) error {
	if t.keyRows == nil || t.db.opts.Explain != nil {
		return nil
	}
	t.db.workspace.DependOnReads()
	other, err := t.keyRows.find(row)
	if other == nil || other[len(other)-1] == own {
		return err
	}
	return t.Violation(t.db.opts.Env, t.Constraints[0], row)
}

// findByKey returns the current row that has the same key as row, or nil.
func (t *target) findByKey(row []pgtype.Value) ([]pgtype.Value, error) {
	if t.hasGeneratedKey() && row[t.Table.Key[0]] == nil {
		return nil, nil
	}
	parts, err := t.keyOf(row)
	if err != nil {
		return nil, err
	}
	if err := t.db.lock(WritesRow, t.stateKey(idOf(parts))); err != nil {
		return nil, err
	}
	return t.findByID(idOf(parts))
}

func (t *target) findByID(id pgtype.Value) ([]pgtype.Value, error) {
	existing := make([]pgtype.Value, 2*len(t.columns)+1)
	if exists, err := t.load(existing, id); !exists {
		return nil, err
	}
	return existing, nil
}

// uniqueRows finds rows by the columns of a unique constraint. It uses an index for the rows from before the
// statement, and a map for the rows that the statement has written. Either may be stale, so each match is
// checked against the current row.
type uniqueRows struct {
	target  *target
	unique  *pgschema.Constraint
	search  pgquery.Search
	written map[string]pgtype.Value // maps the values of written rows to their IDs
}

func (t *target) newUniqueRows(c *pgschema.Constraint) *uniqueRows {
	columns := c.Columns
	r := pgquery.Request{Values: append(slices.Clone(columns), 2*len(t.columns))}
	for _, column := range columns {
		r.Terms = append(r.Terms, pgquery.Term{Column: column, Operator: "=", Type: t.columns[column].Type})
	}
	return &uniqueRows{target: t, unique: c, search: t.Open(r), written: map[string]pgtype.Value{}}
}

func (u *uniqueRows) keyOf(row []pgtype.Value) string {
	var key []byte
	for _, column := range u.unique.Columns {
		key = pgtype.AppendKey(key, u.target.columns[column].Type, row[column])
	}
	return string(key)
}

func (u *uniqueRows) add(row []pgtype.Value) { u.written[u.keyOf(row)] = row[len(row)-1] }

func (u *uniqueRows) find(row []pgtype.Value) ([]pgtype.Value, error) {
	values := pickColumns(row, u.unique.Columns)
	if slices.Contains(values, nil) {
		return nil, nil
	}

	if err := u.target.lockUnique(u.unique, row); err != nil {
		return nil, err
	}
	want := u.keyOf(row)
	id := u.written[want]
	if id == nil {
		err := u.search("", values, func(found []pgtype.Value) bool {
			if u.keyOf(found) == want {
				id = found[len(found)-1]
			}
			return id == nil
		})
		if err != nil || id == nil {
			return nil, err
		}
	}
	existing, err := u.target.findByID(id)
	if existing == nil || u.keyOf(existing) != want {
		return nil, err
	}
	return existing, nil
}
