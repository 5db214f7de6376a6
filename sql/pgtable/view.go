package pgtable

import (
	"context"
	"errors"
	"time"

	"aergo/sql/dialect"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
	"aergo/table/value"
)

// NativeQueryBytes is the memory reserved for a query in aergo's own SQL, whose engine does not reserve
// memory as it grows. The reservation limits how many such queries run concurrently; each has its own memory
// limit.
const NativeQueryBytes = 32 << 20

// errStop ends an iteration when the caller wants no more rows.
var errStop = errors.New("enough rows")

func ignoreStop(err error) error {
	if errors.Is(err, errStop) {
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
	view := &pgquery.View{Name: stored, Query: definition, Revision: revision}
	if !db.isFallback {
		view.Fallback = func() (*pgquery.Relation, error) { return db.nativeView(stored, revision) }
	}
	return &pgquery.Relation{View: view}, nil
}

// ReadView implements sqlquery.Source.PostgresView. The views that it reads do not fall back to aergo's own
// SQL, because an invalid view would otherwise bounce between the two dialects forever.
func ReadView(ctx context.Context, req sqlquery.ViewRequest) (*sqlquery.Builtin, error) {
	now := time.UnixMilli(int64(req.Source.Reader().Repository().Now()))
	env := &pgtype.Env{Transaction: now, Statement: now, Catalog: pgschema.Open(ctx, req.Source).Types()}
	withPlan := func(fn func(plan *Plan) error) error {
		db := Open(ctx, &sqledit.Workspace{Source: req.Source, MemoryBytes: req.MemoryBytes}, Options{Env: env})
		defer db.Close()
		db.isFallback = true
		st, err := pgparse.Parse(selectAll(req.Name, req.Revision))
		if err != nil {
			return err
		}
		plan, err := db.Compile(st, nil)
		if err != nil {
			return err
		}
		return fn(plan)
	}

	b := &sqlquery.Builtin{}
	err := withPlan(func(plan *Plan) error {
		for _, c := range plan.Columns {
			b.Columns = append(b.Columns, sqlquery.Column{Name: c.Name, Type: c.Type.Storage()})
		}
		return nil
	})
	if errors.As(err, new(*pgparse.Error)) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	b.Rows = func(_ []string, yield func(cells ...any) error) error {
		err := withPlan(func(plan *Plan) error {
			_, err := plan.Run(nil, func(row []pgtype.Value) error { return yield(cellsOf(env, plan.Columns, row)...) })
			return err
		})
		if coded := new(pgparse.Error); errors.As(err, &coded) {
			return dialect.ErrorAt("", 0, coded.Help, "in view %s: %s", req.Name, coded.Message)
		}
		return err
	}
	return b, nil
}

// cellsOf converts a row to the cells of a sqlquery.Builtin. A value that aergo cannot store becomes text.
func cellsOf(env *pgtype.Env, columns []pgquery.Column, row []pgtype.Value) []any {
	cells := make([]any, len(row))
	for i, v := range row {
		enc, err := pgtype.Encode(nil, columns[i].Type, v)
		cells[i] = enc
		if err != nil {
			cells[i] = pgtype.Show(env, columns[i].Type, v)
		}
	}
	return cells
}

// selectAll returns a query for all rows of a view. It is valid in both dialects.
func selectAll(name, revision string) string {
	if revision == "" {
		return "SELECT * FROM " + lexer.Quote(name)
	}
	return "SELECT * FROM " + lexer.Quote(name) + " AS OF " + lexer.Literal(revision)
}

// nativeView returns a relation that evaluates a view in aergo's own SQL.
func (db *Database) nativeView(name, revision string) (*pgquery.Relation, error) {
	sql := selectAll(name, revision)
	r := &pgquery.Relation{}
	err := db.workspace.Query(db.ctx, sql+" LIMIT 0", func(row sqlquery.Row) error {
		r.Columns = append(r.Columns, ColumnsOf(row.Columns)...)
		return nil
	})

	r.Each = func(yield func([]pgtype.Value) bool) error {
		if err := db.reserve(NativeQueryBytes); err != nil {
			return err
		}
		defer func() { _ = db.reserve(-NativeQueryBytes) }() // releasing memory cannot fail
		return ignoreStop(db.workspace.Query(db.ctx, sql, func(row sqlquery.Row) error {
			if row.Values == nil {
				return nil
			}
			values, err := ValuesOf(r.Columns, row.Values)
			if err == nil && !yield(values) {
				return errStop
			}
			return err
		}))
	}
	return r, err
}

// ColumnsOf converts the result columns of a query in aergo's own SQL to the columns that Postgres clients
// see.
func ColumnsOf(all []sqlquery.Column) (columns []pgquery.Column) {
	for _, c := range all {
		columns = append(columns, pgquery.Column{Name: c.Name, Type: pgtype.Of(c.Type), Mod: pgtype.NoMod, IgnoresCase: true})
	}
	return columns
}

// ValuesOf decodes a result row of a query in aergo's own SQL. An exception becomes NULL.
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
