package pgtemp

import (
	"slices"

	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// reader implements pgquery.Table.
type reader struct {
	*tempTable
	env *pgtype.Env
}

// storedType returns the type of a column's stored values. Enums are stored as texts, since ALTER TYPE can
// renumber their labels.
func (t *tempTable) storedType(column int) pgtype.Type {
	if t.Columns[column].Type.Scalar().IsEnum() {
		return pgtype.Text
	}
	return t.Columns[column].Type
}

// keyOf returns the values of a stored row in a unique constraint, or "" if one of them is NULL.
func (t *tempTable) keyOf(c *pgschema.Constraint, stored []pgtype.Value) string {
	var key []byte
	for _, at := range c.Columns {
		if stored[at] == nil {
			return ""
		}
		key = pgtype.AppendKey(key, t.storedType(at), stored[at])
	}
	return string(key)
}

// load returns a stored row in the layout of a pgquery.Table. A column that is newer than the row is NULL.
func (r reader) load(stored []pgtype.Value) (row []pgtype.Value, err error) {
	last := len(stored) - 1
	row = make([]pgtype.Value, 2*len(r.Columns)+1)
	row[len(row)-1] = stored[last]
	for i, v := range stored[:last] {
		if v != nil && r.storedType(i) != r.Columns[i].Type {
			if v, err = pgtype.Parse(r.env, r.Columns[i].Type, v.(string)); err != nil {
				return nil, err
			}
		}
		row[i] = v
	}
	return row, nil
}

func (r reader) Count() (uint64, error)      { return uint64(r.rows.Len()), nil }
func (r reader) Key() []int                  { return r.Table.Key }
func (reader) Lock(string) error             { return nil }
func (reader) IsLocked(string) (bool, error) { return false, nil }

// findUnique returns a unique constraint whose columns all have a term with =, and the positions of these
// terms.
func (r reader) findUnique(terms []pgquery.Term) (*pgschema.Constraint, []int) {
	for _, c := range r.Constraints {
		var used []int
		for _, at := range c.Columns {
			used = append(used, slices.IndexFunc(terms, func(k pgquery.Term) bool {
				return k.Column == at && k.Operator == "=" && pgquery.IsHashable(r.storedType(at), k.Type)
			}))
		}
		if c.IsUnique() && !slices.Contains(used, -1) {
			return c, used
		}
	}
	return nil, nil
}

func (r reader) Estimate(terms []pgquery.Term) pgquery.Access {
	if c, used := r.findUnique(terms); c != nil {
		return pgquery.Access{Method: "key", Terms: used, Rows: 1}
	}
	return pgquery.Access{Method: "scan", Rows: float64(r.rows.Len())}
}

func (r reader) Open(req pgquery.Request) pgquery.Search {
	c, used := r.findUnique(req.Terms)
	return func(_ string, values []pgtype.Value, yield func([]pgtype.Value) bool) (err error) {
		visit := func(_ string, stored []pgtype.Value) bool {
			var row []pgtype.Value
			row, err = r.load(stored)
			return err == nil && yield(row)
		}
		if c == nil {
			r.rows.Scan(visit)
			return err
		}

		wanted := make([]pgtype.Value, len(r.Columns))
		for i, at := range c.Columns {
			wanted[at] = values[used[i]]
		}
		if stored, ok := r.unique[c].Get(r.keyOf(c, wanted)); ok {
			visit("", stored)
		}
		return err
	}
}
