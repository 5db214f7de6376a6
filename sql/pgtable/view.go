package pgtable

import (
	"errors"

	"aergo/sql/lexer"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
	"aergo/sql/sqlquery"
	"aergo/table/value"
)

// NativeQueryBytes is reserved for a query in aergo's own SQL, whose engine does not ask as it grows. That
// bounds how many run at once, and each has a limit of its own.
const NativeQueryBytes = 32 << 20

// errEnough ends an answer of which no more rows are wanted.
var errEnough = errors.New("enough rows")

func ignoreEnough(err error) error {
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// findView returns a view, or nil if there is none.
func (db *Database) findView(name, revision string) (*pgquery.Relation, error) {
	stored, definition, err := db.builtins().View(name, revision)
	if stored == "" {
		return nil, err
	}
	return &pgquery.Relation{View: &pgquery.View{
		Name: stored, Query: definition, Revision: revision,
		Fallback: func() (*pgquery.Relation, error) { return db.nativeView(stored, revision) },
	}}, nil
}

// nativeView returns the rows that a view has in aergo's own SQL.
func (db *Database) nativeView(name, revision string) (*pgquery.Relation, error) {
	sql := "SELECT * FROM " + lexer.Quote(name)
	if revision != "" {
		sql += " AS OF " + lexer.Literal(revision)
	}
	r := &pgquery.Relation{}
	err := db.workspace.Query(db.ctx, sql+" LIMIT 0", func(row sqlquery.Row) error {
		r.Columns = append(r.Columns, ColumnsOf(row.Columns)...)
		return nil
	})

	r.Each = func(yield func([]pgtype.Value) bool) error {
		if err := db.reserve(NativeQueryBytes); err != nil {
			return err
		}
		defer func() { _ = db.reserve(-NativeQueryBytes) }() // returning cannot fail
		return ignoreEnough(db.workspace.Query(db.ctx, sql, func(row sqlquery.Row) error {
			if row.Values == nil {
				return nil
			}
			values, err := ValuesOf(r.Columns, row.Values)
			if err == nil && !yield(values) {
				return errEnough
			}
			return err
		}))
	}
	return r, err
}

// ColumnsOf returns the columns of an answer in aergo's own SQL as Postgres clients see them.
func ColumnsOf(all []sqlquery.Column) (columns []pgquery.Column) {
	for _, c := range all {
		columns = append(columns, pgquery.Column{Name: c.Name, Type: pgtype.Of(c.Type), Mod: pgtype.NoMod, IgnoresCase: true})
	}
	return columns
}

// ValuesOf decodes a row of an answer in aergo's own SQL. An exception becomes NULL.
func ValuesOf(columns []pgquery.Column, row [][]byte) ([]pgtype.Value, error) {
	values := make([]pgtype.Value, len(columns))
	for i := range min(len(columns), len(row)) {
		var ok bool
		values[i], ok = decode(columns[i].Type, row[i])
		if !ok && value.KindOf(row[i]) != value.KindText {
			return nil, errMisfit(columns[i], row[i])
		}
	}
	return values, nil
}
