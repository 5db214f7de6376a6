package translate

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/sql/pgparse"
	"aergo/table"
	"aergo/table/value"
)

// What the translations answer is tested in package catalog. Here are those whose form matters: keys have to
// stay plain for aergo to look them up, and rules are stored as they are written.
func TestFormsOfTranslations(t *testing.T) {
	schema := &table.Schema{Key: []string{"id"}, Columns: []table.Column{{Name: "id", Type: value.TypeInteger}, {Name: "a"}}}
	ctx := Context{Schema: func(string) *table.Schema { return schema }, IsForeign: func(string) bool { return false }}

	for text, want := range map[string]string{
		`SELECT public.t.a FROM public.t WHERE id > -5 AND id < $1 ORDER BY id DESC, a`: `SELECT t.a FROM "t" WHERE id > - 5 AND id < $1 ORDER BY id DESC, a NULLS LAST`,
		`SELECT a."B".match, - -1 FROM t AS OF v1`:                                      `SELECT a."B"."match", - - 1 AS "?column?" FROM "t" AS OF 'v1'`,
		`SELECT shop.total(1)`: `SELECT shop.total(1) AS "total"`,
		`CREATE TABLE public.t (a TEXT CHECK (length(a)>1) DEFAULT 'x'::text)`: `CREATE TABLE t (aergo_row TEXT PRIMARY KEY, a TEXT CHECK (length(a)>1) DEFAULT 'x')`,
		`CREATE TABLE t (a TIME WITHOUT TIME ZONE PRIMARY KEY)`:                `CREATE TABLE t (a TIME PRIMARY KEY)`,
		`CREATE INDEX i ON public.t USING btree (a)`:                           `CREATE INDEX i ON t (a)`,
		`EXPLAIN DELETE FROM t WHERE(a)IS NULL RETURNING id+1`:                 `EXPLAIN DELETE FROM t WHERE a IS NULL RETURNING id + 1 AS "?column?"`,
	} {
		st, err := pgparse.Parse(text)
		must.Do(t, err)
		if got, err := Statement(st, ctx); err != nil || got.SQL != want {
			t.Errorf("%s\n got %s (%v)\nwant %s", text, got.SQL, err, want)
		}
	}
}
