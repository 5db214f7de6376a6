package pgtable

import (
	"cmp"
	"context"
	"errors"
	"time"

	"aergo/ops/plumbing"
	rowkey "aergo/repo/state/key"
	"aergo/sql/builtin"
	"aergo/sql/dialect"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
	"aergo/table"
	"aergo/table/value"
)

// nativeQueryBytes is the memory reserved for a query in aergo's own SQL, whose engine does not reserve
// memory as it grows. The reservation limits how many such queries run concurrently; each has its own memory
// limit.
const nativeQueryBytes = 32 << 20

// errStop ends an iteration when the caller wants no more rows.
var errStop = errors.New("enough rows")

// findView returns a view, or nil if there is none.
func (db *Database) findView(name, revision string) (*pgquery.Relation, error) {
	stored, err := db.builtins().View(name, revision)
	if stored.Name == "" {
		return nil, err
	}
	if stored.Dialect == builtin.AergoDialect || stored.Dialect == "" && db.opts.PrefersAergoViews {
		return db.nativeView(stored.Name, revision)
	}
	view := &pgquery.View{Name: stored.Name, Query: stored.Query, Revision: revision}
	if stored.Dialect == "" && !db.isFallback {
		view.Fallback = func() (*pgquery.Relation, error) { return db.nativeView(stored.Name, revision) }
		// The releases that recorded no dialect knew aergo's words only in aergo's dialect.
		st, err := pgparse.Parse(stored.Query)
		if err == nil && st.IsMixed {
			return view.Fallback()
		}
	}
	return &pgquery.Relation{View: view, OID: oidAt(stored.Name, revision)}, nil
}

// NewName implements pgquery.Store.
func (s store) NewName(schema, name, revision string) string {
	_, err := s.reader.Table(s.ctx, pgschema.StoredName(schema, name), revision)
	var renamed interface{ NewName() string }
	if errors.As(err, &renamed) {
		return renamed.NewName()
	}
	return ""
}

// maxNestedEngines limits the changes of engine, since neither sees a cycle that passes through the other.
const maxNestedEngines = 3

// AergoEngine returns the engine of aergo's dialect, which reads the views of Postgres' through this package.
func AergoEngine(source builtin.Source, memoryBytes int64) sqlquery.Engine {
	return aergoEngine(source, memoryBytes, 0)
}

// aergoEngine is AergoEngine for a query inside depth views in aergo's dialect.
func aergoEngine(source builtin.Source, memoryBytes int64, depth int) sqlquery.Engine {
	reader := viewReader{&sqledit.Workspace{Source: source, MemoryBytes: memoryBytes}, depth}
	return sqlquery.Engine{Source: source, MemoryBytes: memoryBytes, PostgresView: reader.read}
}

// viewReader evaluates views in Postgres' dialect for a query in aergo's.
type viewReader struct {
	workspace *sqledit.Workspace
	depth     int
}

func (r viewReader) read(ctx context.Context, v builtin.StoredView, revision string, warnings *sqlquery.Row) (*builtin.Table, error) {
	now := time.UnixMilli(int64(r.workspace.Source.Repo.Now()))
	env := &pgtype.Env{Transaction: now, Statement: now, Catalog: pgschema.Open(ctx, r.workspace.Source).Types()}
	withPlan := func(fn func(plan *Plan) error) error {
		db := Open(ctx, r.workspace, Options{Env: env})
		defer db.Close()
		db.isFallback, db.depth = v.Dialect == "", r.depth
		plan, err := db.CompileSQL(selectAll(v.Name, revision))
		if err != nil {
			return err
		}
		return fn(plan)
	}

	b := &builtin.Table{}
	b.Rows = func(_ []string, yield builtin.Yield) error {
		return inView(v.Name, withPlan(func(plan *Plan) error {
			_, stopped := plan.RunEncoded(nil, func(cells [][]byte) error { return yield(cells...) })
			exceptions, stale, err := plan.db.LeftOut()
			warnings.AddWarnings(sqlquery.Row{LeftOut: exceptions, Stale: stale})
			return cmp.Or(stopped, err)
		}))
	}
	return b, inView(v.Name, withPlan(func(plan *Plan) error {
		for _, c := range plan.Columns {
			b.Columns = append(b.Columns, builtin.Column{Name: c.Name, Type: c.Type.Storage()})
		}
		return nil
	}))
}

// inView converts the error of a view in Postgres' dialect to an error of aergo's.
func inView(name string, err error) error {
	coded, ok := errors.AsType[*pgparse.Error](err)
	if !ok {
		return err
	}
	out := dialect.ErrorAt("", 0, coded.Help, "in view %s: %s", name, coded.Message)
	out.Err = errors.Join(dialect.ErrStatement, coded)
	return out
}

// EncodeResult appends v as a value of aergo's type t.Storage(). A value that aergo cannot store becomes
// text.
func EncodeResult(dst []byte, env *pgtype.Env, t pgtype.Type, v pgtype.Value) []byte {
	if e, ok := v.(*pgquery.Exception); ok {
		return append(dst, e.Stored...)
	}
	if v == nil || t.Storage() != value.TypeText {
		if enc, err := pgtype.Encode(dst, t, v); err == nil {
			return enc
		}
	}
	return value.AppendText(dst, pgtype.Show(env, t, v))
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
	if db.depth == maxNestedEngines {
		return nil, pgparse.Errorf(pgparse.CodeLimit, "view %q refers to itself, or nested views change their dialect too often", name).
			WithHint("write the views in one dialect, with CREATE OR REPLACE VIEW")
	}
	engine := aergoEngine(db.workspace.Source, db.workspace.MemoryBytes, db.depth+1)

	sql := selectAll(name, revision)
	r := &pgquery.Relation{OID: oidAt(name, revision)}
	err := engine.ReadView(db.ctx, sql+" LIMIT 0", func(row sqlquery.Row) error {
		r.Columns = append(r.Columns, ColumnsOf(row.Columns)...)
		return nil
	})

	r.Each = func(yield func([]pgtype.Value) bool) error {
		if err := db.reserve(nativeQueryBytes); err != nil {
			return err
		}
		defer func() { _ = db.reserve(-nativeQueryBytes) }() // releasing memory cannot fail
		number := int64(0)
		return plumbing.Ignore(engine.ReadView(db.ctx, sql, func(row sqlquery.Row) error {
			if row.Values == nil {
				db.inViews.AddWarnings(row)
				return nil
			}
			number++
			values, err := db.decodeViewRow(name, r.Columns, number, row.Values)
			if err == nil && !yield(values) {
				return errStop
			}
			return err
		}), errStop)
	}
	return r, err
}

// decodeViewRow decodes the row with the given number of a view in aergo's own SQL.
func (db *Database) decodeViewRow(view string, columns []pgquery.Column, number int64, row [][]byte) (_ []pgtype.Value, err error) {
	values := make([]pgtype.Value, len(columns))
	for i, c := range columns[:min(len(columns), len(row))] {
		var ok bool
		if values[i], ok = pgtype.Decode(c.Type, row[i]); ok {
			continue
		}
		values[i], err = db.exception(row[i], func(enc []byte) error {
			if value.KindOf(enc) != value.KindText {
				return errMisfit(c, enc)
			}
			column, key := &table.Column{Name: c.Name, Type: c.Type.Storage()}, rowkey.Append(nil, rowkey.Int(number))
			db.inViews.LeftOut = table.AddException(db.inViews.LeftOut, view, column, key, enc)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return values, nil
}

// ColumnsOf converts the result columns of a query in aergo's own SQL to the columns that Postgres clients
// see.
func ColumnsOf(all []sqlquery.Column) (columns []pgquery.Column) {
	for _, c := range all {
		columns = append(columns, pgquery.Column{
			Name: c.Name, Type: pgtype.Of(c.Type), Mod: pgtype.NoMod, IgnoresCase: true, IsAny: c.Type == value.TypeAny,
		})
	}
	return columns
}

// ValuesOf decodes the result of a procedure, whose values have the types of their columns.
func ValuesOf(columns []pgquery.Column, row [][]byte) []pgtype.Value {
	values := make([]pgtype.Value, len(columns))
	for i, c := range columns {
		values[i], _ = pgtype.Decode(c.Type, row[i])
	}
	return values
}
