package catalog_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/server/postgres/catalog"
	"aergo/server/postgres/wiretype"
	"aergo/sql/param"
	"aergo/sql/pgparse"
	"aergo/table"
	"aergo/table/value"
)

// client asks a repository as a connection does.
type client struct {
	catalog.Session
	repo *repo.Repo
}

// shop returns a client of a repository with the tables of testdata/shop.sql.
func shop(t testing.TB) *client {
	r := repotest.New(t)
	script, err := os.ReadFile("testdata/shop.sql")
	must.Do(t, err)
	_, err = r.Execute(t.Context(), repo.ExecuteRequest{SQL: string(script)}, func(repo.QueryRow) error { return nil })
	must.Do(t, err)

	settings := map[string]string{"server_version": "15.0", "server_version_num": "150000", "search_path": `"$user", public`}
	return &client{repo: r, Session: catalog.Session{
		User: "ada", Database: "shop",
		Setting:    func(name string) (string, bool) { text, ok := settings[name]; return text, ok },
		Settings:   func() map[string]string { return settings },
		SetSetting: func(name, text string, _ bool) error { settings[name] = text; return nil },
		Tables:     func(ctx context.Context) ([]repo.Table, error) { return r.Tables(ctx, "") },
		Schema:     func(ctx context.Context, name string) (*table.Schema, error) { return r.Schema(ctx, name, "") },
		Query: func(ctx context.Context, sql string, fn func(repo.QueryRow) error) error {
			return r.Query(ctx, repo.QueryRequest{SQL: sql}, fn)
		},
	}}
}

// ask returns the heading and the rows of an answer, as psql --no-align writes them.
func (c *client) ask(ctx context.Context, sql string, params ...[]byte) (lines []string, err error) {
	cat := catalog.New(c.Session)
	st, err := cat.Prepare(ctx, sql)
	if err != nil {
		return nil, err
	}

	var columns []catalog.Column
	head := func(all []catalog.Column) {
		var names []string
		for _, column := range all {
			names = append(names, column.Name)
		}
		columns, lines = all, append(lines, strings.Join(names, "|"))
	}
	add := func(values [][]byte) (err error) {
		var line []byte
		for i, enc := range values {
			if line = append(line, '|'); value.KindOf(enc) == value.KindNull {
				line = append(line, "NULL"...)
			} else if line, err = wiretype.Append(line, columns[i].Type, false, enc); err != nil {
				return err
			}
		}
		lines = append(lines, string(line[1:]))
		return nil
	}
	if st.Own {
		head(st.Columns)
		err = cat.Run(ctx, st, params, add)
		return lines, err
	}

	req := repo.ExecuteRequest{SQL: st.SQL}
	for i, enc := range params {
		req.Params = append(req.Params, param.Param{Name: strconv.Itoa(i + 1), Value: enc})
	}
	_, err = c.repo.Execute(ctx, req, func(row repo.QueryRow) error {
		if row.Columns == nil {
			return add(row.Values)
		}
		var all []catalog.Column
		for _, column := range row.Columns {
			all = append(all, catalog.Column{Name: column.Name, Type: wiretype.Of(column.Type)})
		}
		head(all)
		return nil
	})
	if err != nil {
		err = fmt.Errorf("%w, in %s", err, st.SQL)
	}
	return lines, err
}

// want checks the rows of an answer, which are written with "; " between them.
func (c *client) want(t *testing.T, sql, want string, params ...[]byte) {
	t.Helper()
	lines, err := c.ask(t.Context(), sql, params...)
	if got := strings.Join(lines[min(1, len(lines)):], "; "); err != nil || got != want {
		t.Errorf("%s\n got %s (%v)\nwant %s", sql, got, err, want)
	}
}

func codeOf(err error) string {
	if e := new(pgparse.Error); errors.As(err, &e) {
		return e.Code
	}
	return fmt.Sprint(err)
}

// recordedQuery is a query of a file in testdata, with its answer.
type recordedQuery struct {
	sql    string
	answer []string
}

func recordings(t testing.TB, name string) (all []recordedQuery) {
	text, err := os.ReadFile("testdata/" + name + ".txt")
	must.Do(t, err)
	for _, paragraph := range strings.Split(strings.TrimSuffix(string(text), "\n"), "\n\n")[1:] {
		parts := strings.Split(paragraph, "\n> ")
		all = append(all, recordedQuery{parts[0], parts[1:]})
	}
	return all
}

func TestAnswersAreThoseOfPostgres(t *testing.T) {
	c := shop(t)
	for _, name := range []string{"tools", "values", "tables"} {
		for _, r := range recordings(t, name) {
			got, err := c.ask(t.Context(), r.sql)
			if err != nil {
				got = []string{"error " + codeOf(err)}
			}
			if !slices.Equal(got, r.answer) {
				t.Errorf("%s\n got %q (%v)\nwant %q", r.sql, got, err, r.answer)
			}
		}
	}
}

func TestWhatIsUnknownIsRefusedByName(t *testing.T) {
	c := shop(t)
	for sql, name := range map[string]string{
		"SELECT * FROM pg_catalog.pg_locks":                      "pg_locks",
		"SELECT * FROM information_schema.attributes":            "attributes",
		"SELECT * FROM pg_stat_activity":                         "pg_stat_activity",
		"SELECT pg_sleep(1)":                                     "pg_sleep",
		"SELECT 'a'::tsvector":                                   "tsvector",
		"SELECT avg(oid) FROM pg_am":                             "avg",
		"SELECT 1 FROM pg_am a FULL JOIN pg_am b ON true":        "FULL JOIN",
		"SELECT 1 FROM pg_class JOIN orders ON true":             "orders",
		"SELECT amname COLLATE \"de_DE\" FROM pg_am":             "de_DE",
		"INSERT INTO orders (id) SELECT oid FROM pg_class":       "catalog",
		"SELECT DISTINCT ON (customer) id FROM orders":           "DISTINCT ON",
		"SELECT array_agg(id) FROM orders":                       "array_agg",
		"SELECT format('%I', note) FROM orders":                  "format",
		"SELECT 1 FROM orders, LATERAL (SELECT id) l":            "LATERAL",
		"SELECT id FROM orders GROUP BY ROLLUP (id)":             "ROLLUP",
		"SELECT id FROM orders FOR UPDATE":                       "FOR UPDATE",
		"SELECT id FROM orders WHERE note SIMILAR TO 'a'":        "SIMILAR TO",
		"SELECT id FROM orders WHERE at - at > interval '1 day'": "interval",
		"SELECT id FROM orders WHERE note @@ 'a'":                "@@",
		"SELECT id FROM orders EXCEPT ALL SELECT 1":              "EXCEPT ALL",
	} {
		if _, err := c.ask(t.Context(), sql); codeOf(err) != pgparse.CodeUnsupported || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", sql, err)
		}
	}
}

func TestTheSQLOfAergoStillWorks(t *testing.T) {
	c := shop(t)
	repotest.Commit(t, c.repo, "first")
	c.want(t, "DELETE FROM public.\"Order Lines\" WHERE line = 2::int", "")
	c.want(t, `SELECT count(*) FROM public."Order Lines" AS OF master l WHERE l."Item" ILIKE 'ä%'`, "1")
	c.want(t, `SELECT l.message, count(*) FROM aergo_log l, orders(l.block) GROUP BY 1`, "first|3")
	c.want(t, "SELECT id FROM [orders] WHERE note IS NOT 'first' AND note GLOB 'R*' LIMIT 0, 5", "3")
	c.want(t, "SELECT count(*) FROM orders WHERE note IS NOT '::'", "3")
	if _, err := c.ask(t.Context(), "SELECT id::int FROM orders WHERE"); codeOf(err) != pgparse.CodeSyntax {
		t.Error(err)
	}
	c.want(t, "SELECT 7 / 2, strftime('%Y', day) FROM orders WHERE id == 1", "3.5|2026")
}

func TestChangesAreTranslated(t *testing.T) {
	c := shop(t)
	c.want(t, `CREATE TABLE public.frame ("index" BIGINT, f FLOAT(53), t TIMESTAMP(6) WITHOUT TIME ZONE, z TIMESTAMP WITH TIME ZONE,
		clock TIME WITHOUT TIME ZONE, s VARCHAR(9) DEFAULT E'a\'b'::character varying)`, "")
	for range 2 {
		c.want(t, `INSERT INTO frame ("index", f, t, z) VALUES (0, 1.5e0, '2026-01-02T03:04:05'::timestamp, '2026-01-02T03:04:05+01:00'::timestamptz)`, "")
	}
	c.want(t, `SELECT "index", f, t, z, s FROM frame`, strings.Repeat("; 0|1.5|2026-01-02 03:04:05|2026-01-02 02:04:05+00|a'b", 2)[2:])
	c.want(t, "SELECT column_name FROM information_schema.key_column_usage WHERE table_name = 'frame'", "aergo_row")

	c.want(t, `CREATE INDEX ix ON public.frame USING btree (s, "index")`, "")
	c.want(t, "SELECT indexdef FROM pg_indexes WHERE indexname !~ 'key$' AND tablename IN ('frame', 'orders')",
		`CREATE INDEX ix ON public.frame USING btree (s, index); CREATE INDEX orders_customer_idx ON public.orders USING btree (customer)`)

	c.want(t, "UPDATE public.orders SET day = day + 1, note = c.name || id::text FROM (SELECT id AS n, name FROM public.customers) c WHERE c.n = customer AND note ILIKE 'R%'", "")
	c.want(t, "INSERT INTO customers (id, name) VALUES (2, 'x') ON CONFLICT (id) DO UPDATE SET name = excluded.name || 1::text", "")
	c.want(t, "DELETE FROM customers WHERE vip = 't' AND id = ANY('{7}')", "")
	c.want(t, "SELECT day, note, (SELECT max(name) FROM customers) FROM orders WHERE id = 3", "2026-02-03|Ada3|x1")
}

func TestStringsGetTheTypesOfTheirColumns(t *testing.T) {
	c := shop(t)
	c.want(t, "CREATE TABLE v (id INT PRIMARY KEY, ok BOOL, data BYTEA, day DATE, clock TIMESTAMP, at TIMESTAMPTZ, note TEXT)", "")
	c.want(t, `INSERT INTO v (id, ok, data, day, clock, at, note)
		VALUES (1, 't', '\x00ff', '2026-01-31 +01', '2026-01-31 10:00:00+02', '2026-01-31 10:00', 't')`, "")
	c.want(t, `INSERT INTO v VALUES (2, 'no', NULL, to_timestamp(0), to_timestamp(0) + interval '1 day', DATE '2026-01-31', '\x00')`, "")
	c.want(t, `SELECT * FROM v`,
		`1|t|\x00ff|2026-01-31|2026-01-31 10:00:00|2026-01-31 10:00:00+00|t; 2|f|NULL|1970-01-01|1970-01-02 00:00:00|2026-01-31 00:00:00+00|\x00`)

	c.want(t, `UPDATE v SET ok = 'off', "day" = at + interval '1 day' WHERE data = '\x00ff'`, "")
	c.want(t, `SELECT ok, day FROM v WHERE clock = '2026-01-31 10:00-05'::timestamp`, "f|2026-02-01")
}

func TestParametersGetTypes(t *testing.T) {
	c := shop(t)
	text := func(s string) []byte { return value.AppendText(nil, s) }
	amounts, err := value.ParseJSON([]byte("[19.90, 120]"))
	must.Do(t, err)

	for _, each := range []struct {
		sql, types, want string
		params           [][]byte
	}{
		{"SELECT typname FROM pg_type WHERE oid = $1 LIMIT $2", "[oid bigint]", "int8", [][]byte{text("20"), value.AppendInt(nil, 1)}},
		{"SELECT relname FROM pg_class WHERE oid = $1::regclass", "[text]", "orders", [][]byte{text("orders")}},
		{
			"SELECT oid FROM pg_type WHERE typname = ANY($1) AND $2",
			"[name[] boolean]", "25", [][]byte{value.AppendList(nil, text("text")), text("t")},
		},
		{"SELECT id FROM orders WHERE amount = ANY($1)", "[numeric[]]", "1; 3", [][]byte{amounts}},
		{"SELECT id FROM orders WHERE day = $1::date AND id > $2", "[date 0]", "2", [][]byte{text("2026-01-31"), value.AppendInt(nil, 1)}},
	} {
		st, err := catalog.New(c.Session).Prepare(t.Context(), each.sql)
		must.Do(t, err)
		if got := fmt.Sprint(st.Params); got != each.types {
			t.Errorf("%s: the parameters are %s", each.sql, got)
		}
		c.want(t, each.sql, each.want, each.params...)
	}
}

func TestColumnsHaveTheTypesOfPostgres(t *testing.T) {
	st, err := catalog.New(shop(t).Session).Prepare(t.Context(), `SELECT oid, conname, contype, convalidated, conkey, conkey[1] + 1,
		conrelid::regclass, ARRAY[conrelid::regclass], NULL, 1.5, json_build_object(), row_number() OVER () FROM pg_constraint`)
	must.Do(t, err)
	var types []wiretype.OID
	for _, column := range st.Columns {
		types = append(types, column.Type)
	}
	if got := fmt.Sprint(types); got != `[oid name "char" boolean smallint[] integer text text[] text numeric json bigint]` {
		t.Error(got)
	}
}

func TestTheColumnsOfAnIndexAreAVector(t *testing.T) {
	cat := catalog.New(shop(t).Session)
	st, err := cat.Prepare(t.Context(), "SELECT indkey FROM pg_index WHERE indnatts = 2")
	must.Do(t, err)
	var form []byte
	must.Do(t, cat.Run(t.Context(), st, nil, func(values [][]byte) (err error) {
		form, err = wiretype.Append(nil, st.Columns[0].Type, true, values[0])
		return err
	}))
	if got := fmt.Sprintf("%x", form); got != "0000000100000000000000150000000200000000000000020001000000020002" {
		t.Error(got)
	}
}

func TestViewsAndFunctionsAreListed(t *testing.T) {
	c := shop(t)
	_, err := c.repo.SetContract(t.Context(), "tax", []byte(`-- Adds the tax.
CREATE FUNCTION gross(net DECIMAL, percent INTEGER) RETURNS DECIMAL AS RETURN net * (100 + percent) / 100; END;`))
	must.Do(t, err)
	repotest.Commit(t, c.repo, "tax")
	c.want(t, "CREATE VIEW public.rush AS SELECT id, amount::int AS whole FROM public.orders WHERE note ILIKE 'r%'", "")

	c.want(t, "SELECT * FROM public.rush", "3|120")
	c.want(t, "SELECT table_type, column_name, data_type FROM information_schema.tables JOIN information_schema.columns USING (table_name) WHERE table_name = 'rush'",
		"VIEW|id|bigint; VIEW|whole|bigint")
	c.want(t, "SELECT definition = pg_get_viewdef('rush'), definition ~ 'whole' FROM pg_views WHERE schemaname = 'public'", "t|t")

	c.want(t, `SELECT proname, proargtypes, pg_get_function_arguments(oid), pg_get_function_result(oid), obj_description(oid, 'pg_proc')
		FROM pg_proc WHERE pronamespace = 2200`, "tax.gross|1700 20|net numeric, percent bigint|numeric|Adds the tax.")
	c.want(t, `SELECT tax.gross(100, 19)::int, public."tax.gross"(200, 19)::int`, "119|238")
}

func TestTheCatalogShowsWhatTheSessionSees(t *testing.T) {
	c := shop(t)
	repotest.Apply(t, c.repo, repotest.PutLine("a", 1))
	oid, err := c.ask(t.Context(), "SELECT 'orders'::regclass::oid")
	must.Do(t, err)

	all := c.Tables
	c.ReadOnly = true
	c.Tables = func(ctx context.Context) ([]repo.Table, error) {
		tables, err := all(ctx)
		return slices.DeleteFunc(tables, func(t repo.Table) bool { return t.Name == "customers" }), err
	}
	c.want(t, "SELECT "+oid[1]+"::regclass, to_regclass('customers')", "orders|NULL")
	c.want(t, "SELECT conname FROM pg_constraint WHERE contype = 'f'", "belongs")
	c.want(t, "SELECT has_table_privilege('orders', 'select'), has_table_privilege('orders', 'insert, update')", "t|f")
	c.want(t, "SELECT column_name, data_type FROM information_schema.columns WHERE table_name = 't'", "key|text; n|bigint")

	gone := errors.New("gone")
	c.Tables = func(context.Context) ([]repo.Table, error) { return nil, gone }
	c.want(t, "SELECT set_config('a', 'b', false), current_setting('a'), count(*) > 0 FROM pg_type", "b|b|t")
	if lines, err := c.ask(t.Context(), "SELECT 'orders'::regclass FROM pg_am"); err != gone || len(lines) > 1 {
		t.Errorf("%q, %v", lines, err)
	}
}

func TestAQueryEndsWithItsMemoryOrItsContext(t *testing.T) {
	c := shop(t)
	c.MemoryBytes = 1 << 20
	if _, err := c.ask(t.Context(), "SELECT * FROM pg_type a, pg_type b"); codeOf(err) != pgparse.CodeLimit {
		t.Error(err)
	}

	c.MemoryBytes = 0
	ctx, cancel := context.WithCancel(t.Context())
	c.SetSetting = func(string, string, bool) error { cancel(); return nil }
	const endless = "SELECT 1 FROM pg_type a, pg_type b, pg_type c, pg_type d, pg_type e, pg_type f WHERE set_config('a', '', true) || a.oid || f.oid = ''"
	if _, err := c.ask(ctx, endless); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// FuzzStatements has no statement panic, in the parser, in the translation or in the catalog.
func FuzzStatements(f *testing.F) {
	c := shop(f)
	c.Tables = func(context.Context) ([]repo.Table, error) { return []repo.Table{{Name: "orders"}}, nil }
	for _, name := range []string{"values", "tables"} {
		for _, r := range recordings(f, name) {
			f.Add(r.sql)
		}
	}
	f.Add("WITH w AS (SELECT 1) UPDATE public.t SET a = $1::int FROM w WHERE b RETURNING *; ")
	f.Add("CREATE TABLE t (a timestamp(3) without time zone DEFAULT 'x'::text)")

	cat := catalog.New(c.Session)
	f.Fuzz(func(t *testing.T, sql string) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if st, err := cat.Prepare(ctx, sql); err == nil && st.Own {
			params := slices.Repeat([][]byte{value.AppendText(nil, "1")}, len(st.Params))
			_ = cat.Run(ctx, st, params, func([][]byte) error { return nil })
		}
	})
}
