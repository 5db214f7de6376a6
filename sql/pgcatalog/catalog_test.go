package pgcatalog_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/server/postgres/database"
	"aergo/sql/pgcatalog"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// client runs statements on a repository as a Postgres session does.
type client struct {
	pgcatalog.Session
	repo *repo.Repo
	plan *pgtable.Plan // plan of the last statement
}

// newShopClient returns a client of a repository with the tables of testdata/shop.sql.
func newShopClient(t testing.TB) *client {
	r := repotest.New(t)
	script, err := os.ReadFile("testdata/shop.sql")
	must.Do(t, err)
	repotest.Script(t, r, string(script))

	settings := map[string]string{"server_version": "15.0", "server_version_num": "150000", "search_path": `"$user", public`}
	return &client{repo: r, Session: pgcatalog.Session{
		User: "ada", Database: "shop",
		Setting:    func(name string) (string, bool) { text, ok := settings[name]; return text, ok },
		Settings:   func() map[string]string { return settings },
		SetSetting: func(name, text string, _ bool) error { settings[name] = text; return nil },
	}}
}

// query runs a statement in a transaction, and returns the header and the rows of its result in the format of
// psql --no-align.
func (c *client) query(ctx context.Context, sql string, params ...string) (lines []string, err error) {
	st, err := pgparse.Parse(sql)
	if err != nil {
		return nil, err
	}
	db := &database.Database{
		IsOwn: true, Writer: database.PendingWriter{}, WriteBytes: 1 << 20, MemoryBytes: 64 << 20,
		Open: func(context.Context) (*repo.Repo, func(), error) { return c.repo, func() {}, nil },
	}
	defer db.Close()
	tx, err := db.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer tx.Close()

	err = tx.RunStep(ctx, sqledit.Step{Changes: st.Writes, Run: func(ctx context.Context, w *sqledit.Workspace) (err error) {
		system := pgcatalog.New(c.Session).Open(ctx, w)
		env := &pgtype.Env{Catalog: system, Transaction: time.Now(), Statement: time.Now()}
		tables := pgtable.Open(ctx, w, pgtable.Options{Env: env, Catalogs: []pgquery.Catalog{system}})
		defer tables.Close()
		if c.plan, err = tables.Compile(st, nil); err == nil {
			lines, err = run(c.plan, env, params)
		}
		return err
	}})
	if err == nil {
		_, err = tx.Commit(ctx, database.CommitOptions{})
	}
	return lines, err
}

func run(plan *pgtable.Plan, env *pgtype.Env, params []string) (lines []string, err error) {
	values := make([]pgtype.Value, len(plan.Params))
	for i := range min(len(params), len(values)) {
		if values[i], err = pgtype.Parse(env, plan.Params[i], params[i]); err != nil {
			return nil, err
		}
	}
	var names []string
	for _, column := range plan.Columns {
		names = append(names, column.Name)
	}
	lines = []string{strings.Join(names, "|")}
	_, err = plan.Run(values, func(row []pgtype.Value) error {
		cells := slices.Repeat([]string{"NULL"}, len(row))
		for i, v := range row {
			if v != nil {
				cells[i] = pgtype.Show(env, plan.Columns[i].Type, v)
			}
		}
		lines = append(lines, strings.Join(cells, "|"))
		return nil
	})
	return lines, err
}

// define runs statements as repotest.RunScript does.
func (c *client) define(t *testing.T, sql string) {
	repotest.Script(t, c.repo, sql)
}

// want runs sql and checks that its rows, joined by "; ", equal want.
func (c *client) want(t *testing.T, sql, want string, params ...string) {
	t.Helper()
	lines, err := c.query(t.Context(), sql, params...)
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

// recordedQuery is a query from a file in testdata, with its expected result.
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
	c := newShopClient(t)
	for _, name := range []string{"tools", "values", "tables"} {
		for _, r := range recordings(t, name) {
			got, err := c.query(t.Context(), r.sql)
			if err != nil {
				got = []string{"error " + codeOf(err)}
			}
			if !slices.Equal(got, r.answer) {
				t.Errorf("%s\n got %q (%v)\nwant %q", r.sql, got, err, r.answer)
			}
		}
	}
}

func TestRefusalNamesUnsupportedFeature(t *testing.T) {
	c := newShopClient(t)
	for sql, name := range map[string]string{
		"SELECT * FROM pg_catalog.pg_locks":           "pg_locks",
		"SELECT * FROM information_schema.attributes": "attributes",
		"SELECT * FROM pg_stat_bgwriter":              "pg_stat_bgwriter",
		"SELECT 'a'::tsvector":                        "tsvector",
		"SELECT amname COLLATE \"de_DE\" FROM pg_am":  "de_DE",
	} {
		if _, err := c.query(t.Context(), sql); codeOf(err) != pgparse.CodeUnsupported || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", sql, err)
		}
	}
}

func TestRevisionsCanBeRead(t *testing.T) {
	c := newShopClient(t)
	repotest.Commit(t, c.repo, "first")
	c.want(t, "DELETE FROM public.\"Order Lines\" WHERE line = 2::int", "")
	c.want(t, `SELECT count(*) FROM public."Order Lines" AS OF master l WHERE l."Item" ILIKE 'ä%'`, "1")
	c.want(t, `SELECT l.message, count(*) FROM aergo_log l, orders(l.block) GROUP BY 1`, "first|3")
	c.want(t, "SELECT count(*) FROM orders AS OF $1 JOIN pg_class ON relname = 'orders'", "3", "master")
}

func TestChangesFollowTheRulesOfPostgres(t *testing.T) {
	c := newShopClient(t)
	c.want(t, "UPDATE public.orders SET day = day + 1, note = c.name || id::text FROM (SELECT id AS n, name FROM public.customers) c WHERE c.n = customer AND note ILIKE 'R%'", "")
	c.want(t, "INSERT INTO customers (id, name) VALUES (2, 'x') ON CONFLICT (id) DO UPDATE SET name = excluded.name || 1::text", "")
	c.want(t, "DELETE FROM customers WHERE vip = 't' AND id = ANY('{7}')", "")
	c.want(t, "SELECT day, note, (SELECT max(name) FROM customers) FROM orders WHERE id = 3", "2026-02-03|Ada3|x1")
}

func TestStringsGetTheTypesOfTheirColumns(t *testing.T) {
	c := newShopClient(t)
	c.define(t, "CREATE TABLE v (id INT PRIMARY KEY, ok BOOL, data BYTEA, day DATE, clock TIMESTAMP, at TIMESTAMPTZ, note TEXT)")
	c.want(t, `INSERT INTO v (id, ok, data, day, clock, at, note)
		VALUES (1, 't', '\x00ff', '2026-01-31 +01', '2026-01-31 10:00:00+02', '2026-01-31 10:00', 't')`, "")
	c.want(t, `INSERT INTO v VALUES (2, 'no', NULL, to_timestamp(0), to_timestamp(0) + interval '1 day', DATE '2026-01-31', '\x00')`, "")
	c.want(t, `SELECT * FROM v`,
		`1|t|\x00ff|2026-01-31|2026-01-31 10:00:00|2026-01-31 10:00:00+00|t; 2|f|NULL|1970-01-01|1970-01-02 00:00:00|2026-01-31 00:00:00+00|\x00`)

	c.want(t, `UPDATE v SET ok = 'off', "day" = at + interval '1 day' WHERE data = '\x00ff'`, "")
	c.want(t, `SELECT ok, day FROM v WHERE clock = '2026-01-31 10:00-05'::timestamp`, "f|2026-02-01")
}

func TestParametersGetTypes(t *testing.T) {
	c := newShopClient(t)
	for _, each := range []struct {
		sql, types, want string
		params           []string
	}{
		{"SELECT typname FROM pg_type WHERE oid = $1 LIMIT $2", "[oid bigint]", "int8", []string{"20", "1"}},
		{"SELECT relname FROM pg_class WHERE oid = $1::regclass", "[regclass]", "orders", []string{"orders"}},
		{"SELECT oid FROM pg_type WHERE typname = ANY($1) AND $2", "[name[] boolean]", "25", []string{"{text}", "t"}},
		{"SELECT id FROM orders WHERE amount = ANY($1)", "[numeric[]]", "1; 3", []string{"{19.90,120}"}},
		{"SELECT id FROM orders WHERE day = $1::date AND id > $2", "[date bigint]", "2", []string{"2026-01-31", "1"}},
	} {
		c.want(t, each.sql, each.want, each.params...)
		if got := fmt.Sprint(c.plan.Params); got != each.types {
			t.Errorf("%s: the parameters are %s", each.sql, got)
		}
	}
}

func TestColumnsHaveTheTypesOfPostgres(t *testing.T) {
	c := newShopClient(t)
	_, err := c.query(t.Context(), `SELECT oid, conname, contype, convalidated, conkey, conkey[1] + 1,
		conrelid::regclass, ARRAY[conrelid::regclass], NULL, 1.5, json_build_object(), row_number() OVER () FROM pg_constraint`)
	must.Do(t, err)
	var types []pgtype.Type
	for _, column := range c.plan.Columns {
		types = append(types, column.Type)
	}
	if got := fmt.Sprint(types); got != `[oid name "char" boolean smallint[] integer regclass regclass[] text numeric json bigint]` {
		t.Error(got)
	}
}

func TestTheColumnsOfAnIndexAreAVector(t *testing.T) {
	newShopClient(t).want(t, "SELECT indkey, pg_typeof(indkey), indkey[0] FROM pg_index WHERE indnatts = 2", "1 2|int2vector|1")
}

func TestViewsAndFunctionsAreListed(t *testing.T) {
	c := newShopClient(t)
	_, err := c.repo.SetContract(t.Context(), "tax", []byte(`-- Adds the tax.
CREATE FUNCTION gross(net DECIMAL, percent INTEGER) RETURNS DECIMAL AS RETURN net * (100 + percent) / 100; END;`))
	must.Do(t, err)
	repotest.Commit(t, c.repo, "tax")
	c.define(t, "CREATE VIEW rush AS SELECT id, CAST(amount AS BIGINT) AS whole FROM orders WHERE note GLOB 'R*'")

	c.want(t, "SELECT * FROM public.rush", "3|120")
	c.want(t, "SELECT table_type, column_name, data_type FROM information_schema.tables JOIN information_schema.columns USING (table_name) WHERE table_name = 'rush'",
		"VIEW|id|bigint; VIEW|whole|bigint")
	c.want(t, "SELECT definition = pg_get_viewdef('rush'), definition ~ 'whole' FROM pg_views WHERE schemaname = 'public'", "t|t")

	c.want(t, `SELECT proname, proargtypes, pg_get_function_arguments(oid), pg_get_function_result(oid), obj_description(oid, 'pg_proc')
		FROM pg_proc WHERE pronamespace = 2200`, "tax.gross|1700 20|net numeric, percent bigint|numeric|Adds the tax.")
	c.want(t, `SELECT tax.gross(100, 19)::int, public."tax.gross"(200, 19)::int`, "119|238")
}

func TestDefinitionsSpellNamesAsTheyAreStored(t *testing.T) {
	c := newShopClient(t)
	c.define(t, `CREATE TABLE Stock (id INT PRIMARY KEY, Price INT CONSTRAINT positive CHECK (Price > 0), Date DATE, Count INT);
		CREATE VIEW a AS SELECT stock.PRICE AS price, CAST(Date AS date) AS d, count(Count) AS n FROM stock GROUP BY 1, 2;
		CREATE VIEW b AS SELECT price, 'price' AS word FROM a`)
	c.want(t, "SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'positive'", `CHECK (("Price" > 0))`)
	c.want(t, "SELECT pg_get_viewdef('a')",
		` SELECT "Stock"."Price" AS "Price", CAST("Date" AS date) AS d, count("Count") AS n FROM "Stock" GROUP BY 1, 2;`)
	c.want(t, "SELECT pg_get_viewdef('b')", ` SELECT "Price", 'price' AS word FROM a;`)
}

func TestTheCatalogShowsWhatTheSessionSees(t *testing.T) {
	c := newShopClient(t)
	repotest.Apply(t, c.repo, repotest.PutLine("a", 1))
	oid, err := c.query(t.Context(), "SELECT 'orders'::regclass::oid")
	must.Do(t, err)

	c.ReadOnly = true
	c.want(t, "SELECT "+oid[1]+"::regclass, to_regclass('nothing')", "orders|NULL")
	c.want(t, "SELECT has_table_privilege('orders', 'select'), has_table_privilege('orders', 'insert, update')", "t|f")
	c.want(t, "SELECT column_name, data_type FROM information_schema.columns WHERE table_name = 't'", "key|text; n|bigint")
	c.want(t, "SELECT set_config('a', 'b', false), current_setting('a'), count(*) > 0 FROM pg_type", "b|b|t")
}

func TestAQueryEndsWithItsContext(t *testing.T) {
	c := newShopClient(t)
	ctx, cancel := context.WithCancel(t.Context())
	c.SetSetting = func(string, string, bool) error { cancel(); return nil }
	const endless = "SELECT 1 FROM pg_type a, pg_type b, pg_type c, pg_type d, pg_type e, pg_type f WHERE set_config('a', '', true) || a.oid || f.oid = ''"
	if _, err := c.query(ctx, endless); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// FuzzStatements checks that no statement makes the parser, the engine or the catalog panic.
func FuzzStatements(f *testing.F) {
	c := newShopClient(f)
	for _, name := range []string{"values", "tables"} {
		for _, r := range recordings(f, name) {
			f.Add(r.sql)
		}
	}
	f.Add("WITH w AS (SELECT 1) UPDATE public.t SET a = $1::int FROM w WHERE b RETURNING *; ")

	f.Fuzz(func(t *testing.T, sql string) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		c.query(ctx, sql, "1", "1")
	})
}

func TestNewTablesOfTheCatalogYield(t *testing.T) {
	text, err := os.ReadFile("relations.txt")
	must.Do(t, err)
	shadowing := regexp.MustCompile(`(?m)^pg_catalog\.\w+ \d+ [rv]$`).FindAll(text, -1)
	if len(shadowing) != 67 {
		t.Errorf("%d tables hide a user's table, and not the 67 of the first catalog; mark a new one with ?", len(shadowing))
	}
}
