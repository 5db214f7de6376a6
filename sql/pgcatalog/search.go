package pgcatalog

import (
	"slices"
	"sync"
	"time"

	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
)

// builtRows holds the rows of a catalog table. It is safe for concurrent use.
type builtRows struct {
	values  [][]pgtype.Value // never modified
	indexes []columnIndex    // by column
	builtOn content
}

// A columnIndex lists the rows that have each value of a column. It is built by its first search.
type columnIndex struct {
	once sync.Once
	rows map[pgtype.Value][][]pgtype.Value
}

// isIndexed reports whether v is of a kind for which Go's equality is that of SQL.
func isIndexed(v pgtype.Value) bool {
	switch v.(type) {
	case int64, string, bool:
		return true
	}
	return false
}

// find returns the rows that have v in a column, in their order. v must pass isIndexed.
func (b *builtRows) find(column int, v pgtype.Value) [][]pgtype.Value {
	index := &b.indexes[column]
	index.once.Do(func() {
		index.rows = map[pgtype.Value][][]pgtype.Value{}
		for _, row := range b.values {
			if isIndexed(row[column]) {
				index.rows[row[column]] = append(index.rows[row[column]], row)
			}
		}
	})
	return index.rows[v]
}

// search returns the search of a catalog table for some equalities. It uses the one that the fewest rows
// satisfy. So a tool that asks about each of its tables in turn does not read all of them each time.
func (d *Database) search(r *relation, terms []pgquery.Term) pgquery.Search {
	// Tools skip the rows whose xmin they have seen, so every row has to look new.
	full := slices.Concat(make([]any, len(r.columns)), []any{r.oid, time.Now().Unix()})
	return func(_ string, values []pgtype.Value, yield func([]pgtype.Value) bool) error {
		all := d.rowsOf(r)
		rows := all.values
		for i, term := range terms {
			if term.Column >= len(r.columns) || term.Type == pgtype.BPChar || !isIndexed(values[i]) {
				continue
			}
			if found := all.find(term.Column, values[i]); len(found) < len(rows) {
				rows = found
			}
		}

		for _, row := range rows {
			copy(full, row)
			if d.err != nil || !yield(full) {
				break
			}
		}
		return d.err
	}
}
