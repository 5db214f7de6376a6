package catalogexec

import (
	"context"
	"errors"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/sql/pgparse"
)

// runQuery compiles and runs a query, which has to parse.
func runQuery(t *testing.T, catalog Catalog, sql string, args ...any) ([][]any, error) {
	t.Helper()
	st, err := pgparse.Parse(sql)
	if err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	q, err := Compile(t.Context(), st, catalog, 0)
	if err != nil {
		return nil, err
	}
	return q.Run(args)
}

// wantError checks that err has an SQLSTATE, and a message that contains words.
func wantError(t *testing.T, err error, code, words string) {
	t.Helper()
	var e *pgparse.Error
	if !errors.As(err, &e) {
		t.Errorf("got %v, want error %s with %q", err, code, words)
	} else if e.Code != code || !strings.Contains(e.Message, words) {
		t.Errorf("got error %s %q, want %s with %q", e.Code, e.Message, code, words)
	}
}

// refusal is a query with a gap (@). It runs with valid in the gap, and fails with invalid in it.
type refusal struct{ query, valid, invalid, words string }

func checkRefusals(t *testing.T, code string, refusals []refusal) {
	for _, r := range refusals {
		t.Run(r.words, func(t *testing.T) {
			_, err := runQuery(t, numberCatalog(3), strings.Replace(r.query, "@", r.valid, 1))
			if err != nil {
				t.Errorf("with %q: %v", r.valid, err)
			}
			_, err = runQuery(t, numberCatalog(3), strings.Replace(r.query, "@", r.invalid, 1))
			wantError(t, err, code, r.words)
		})
	}
}

func TestRefusesUnsupportedCalls(t *testing.T) {
	checkRefusals(t, pgparse.CodeUnsupported, []refusal{
		{"SELECT @('A')", "lower", "lowest", "the function lowest in"},
		{"SELECT @('A')", "lower", "shop.lower", "the function shop.lower in"},
		{"SELECT lower(@)", "'A'", "", "lower with 0 arguments"},
		{"SELECT lower(@)", "'A'", "'A', 'B'", "lower with 2 arguments"},
		{"SELECT 1 WHERE @(ARRAY[1]) = 1", "cardinality", "unnest", "unnest here, since it returns rows"},
		{"SELECT generate_series(1, @(ARRAY[1]))", "cardinality", "unnest", "nested functions"},
		{"SELECT chr(@)", "65", "65.5", "numeric as an argument of type integer"},
		{"SELECT substr('abc', @)", "1", "true", "substring with these arguments"},
		{"SELECT regexp_replace('a', 'a', 'b', '@')", "gi", "gm", "the flags gm"},
		{"SELECT format('@', 1)", "%s", "%d", "%d in format"},
		{"SELECT format('@', 1)", "%%", "%", "% in format"},
		{"SELECT max(@) FROM t", "n", "n, n", "max with 2 arguments"},
		{"SELECT string_agg(@)", "'a', ','", "'a'", "string_agg with 1 arguments"},
		{"SELECT @(next) FROM t GROUP BY 1", "abs", "max", "GROUP BY an aggregate"},
		{"SELECT @() OVER ()", "rank", "cume_dist", "cume_dist over this window"},
		{"SELECT rank(@) OVER ()", "", "1", "rank over this window"},
		{"SELECT rank() OVER @ WINDOW w AS ()", "()", "w", "rank over this window"},
		{"SELECT rank() OVER (ORDER BY @(ARRAY[1]))", "cardinality", "unnest", "a window over another one"},
	})
}

func TestRefusesUnsupportedExpressions(t *testing.T) {
	checkRefusals(t, pgparse.CodeUnsupported, []refusal{
		{"SELECT NULL::@", "text", "polygon", "the type polygon"},
		{"SELECT true::@", "int", "numeric", "a cast from boolean to numeric"},
		{"SELECT '2026-01-01'::@", "text", "date", "values of the type date"},
		{"SELECT 'a' COLLATE @", `"C"`, "german", "the collation german"},
		{"SELECT @'00'", "", "x", "bit strings"},
		{"SELECT @ IS NULL", "1", "ROW(1, 2)", "IS NULL for a row"},
		{"SELECT coalesce(@)", "1", "ROW(1, 2)", "a choice between rows"},
		{"SELECT coalesce(array_agg(@)) FROM t", "n", "t", "a choice between rows"},
		{"SELECT ARRAY[@]", "1", "ARRAY[1]", "arrays of integer[]"},
		{"SELECT 2 @ 3", "*", "^", "the operator ^ between integer and integer"},
		{"SELECT 2 @ 3", "&", "&&", "the operator && between integer and integer"},
		{"SELECT @ = NULL", "1", "ROW(1, 2)", "the operator = between record and record"},
		{"SELECT 1 || @", "'2'", "2", "the operator || between integer and integer"},
		{"SELECT true @ true", "=", "+", "the operator + between boolean and boolean"},
		{"SELECT 1.5 @ 1", "+", "&", "the operator & between numeric and integer"},
	})
}

func TestRefusesUnsupportedQueries(t *testing.T) {
	checkRefusals(t, pgparse.CodeUnsupported, []refusal{
		{"SELECT n FROM t @", "", "AS OF v1", "AS OF"},
		{"SELECT 1 FROM t a @ JOIN t b ON true", "LEFT", "FULL", "FULL JOIN"},
		{"WITH RECURSIVE r(n) AS (SELECT 1 UNION SELECT n FROM r @) SELECT n FROM r", "", "LIMIT 1", "in a recursive union"},
		{"SELECT @ UNION SELECT NULL", "1", "ROW(1, 2)", "rows as values in a union"},
		{"SELECT 1 @ ALL SELECT 1", "UNION", "EXCEPT", "EXCEPT ALL"},
		{"SELECT 1 AS x UNION SELECT 2 ORDER BY @", "x", "x + 1", "ORDER BY of a union"},
	})
}

func TestRefusesWrongShapes(t *testing.T) {
	checkRefusals(t, pgparse.CodeSyntax, []refusal{
		{"SELECT @(DISTINCT 'a')", "max", "lower", "lower is not an aggregate"},
		{"SELECT (SELECT @)", "1", "1, 2", "returns 2 columns, but must return one"},
		{"SELECT 1 UNION SELECT @", "1", "1, 2", "one query has 1 columns, and the other 2"},
		{"VALUES (1, 2), (@)", "3, 4", "3", "differ in length"},
	})
	checkRefusals(t, pgparse.CodeGrouping, []refusal{
		{"SELECT 1 FROM t WHERE @(next) > 0", "abs", "max", "the aggregate max is not allowed"},
		{"SELECT 1 WHERE @ > 0", "1", "rank() OVER ()", "a window function is not allowed"},
		{"SELECT 1 FROM t HAVING @ > 0", "count(*)", "rank() OVER ()", "HAVING cannot contain"},
		{"SELECT n, count(*) FROM t @", "GROUP BY n", "", "neither in GROUP BY"},
		{"SELECT 1 FROM t HAVING @ > 0", "max(n)", "n", "neither in GROUP BY"},
	})
	checkRefusals(t, pgparse.CodeCardinality, []refusal{
		{"SELECT (SELECT n FROM t LIMIT @)", "1", "2", "returns several rows"},
	})
}

func TestRefusesUnknownNames(t *testing.T) {
	checkRefusals(t, pgparse.CodeUndefinedColumn, []refusal{
		{"SELECT @ FROM t", "n", "m", "column m does not exist"},
		{"SELECT @.n FROM t", "t", "u", "column u.n does not exist"},
		{"SELECT (t).@ FROM t", "n", "m", "record has no field m"},
		{"SELECT (@).n FROM t", "t", "ARRAY(SELECT t)", "record[] has no field n"},
		{"SELECT 1 FROM t u(@)", "a, b", "a, b, c", "u has 2 columns, but 3 names are given"},
		{"WITH w(@) AS (SELECT 1) SELECT a FROM w", "a", "a, b", "a query has 1 columns, but 2 names are given"},
		{"SELECT 1 FROM t JOIN t u(n, m) USING (@)", "n", "m", "column m of USING"},
		{"SELECT 1 FROM t JOIN t u(n, m) USING (@)", "n", "next", "column next of USING"},
		{"SELECT n FROM t ORDER BY @", "1", "0", "no column 0"},
		{"SELECT n FROM t ORDER BY @", "1", "2", "no column 2"},
	})
	checkRefusals(t, pgparse.CodeAmbiguousColumn, []refusal{
		{"SELECT @ FROM t a, t b", "a.n", "n", "column n is ambiguous: several tables have it"},
	})
	checkRefusals(t, pgparse.CodeUndefinedTable, []refusal{
		{"SELECT @.* FROM t", "t", "u", "no table for u.*"},
		{"SELECT (SELECT @) FROM (SELECT 1) t", "t.*", "*", "no table for *"},
	})
}

func TestRefusesWrongTypes(t *testing.T) {
	checkRefusals(t, pgparse.CodeTypeMismatch, []refusal{
		{"SELECT 1 = @", "1", "true", "integer and boolean do not match"},
		{"SELECT cardinality(@)", "ARRAY[1]", "1", "an array is needed, not integer"},
		{"SELECT ROW(1, 2) IS DISTINCT FROM ROW(1, @)", "2", "true", "the fields of two rows"},
		{"SELECT to_json(x) FROM (SELECT NULL AS x UNION ALL SELECT @) s", "1", "ROW(1, 2)", "the fields of two rows"},
	})
	checkRefusals(t, pgparse.CodeInvalidText, []refusal{
		{"SELECT '@'::bool", "yes", "maybe", "not a value of type boolean"},
		{"SELECT '@'::int", "1", "one", "not a value of type integer"},
		{"SELECT '@'::numeric", "1.5", "1,5", "not a value of type numeric"},
		{"SELECT '@'::json", "{}", "{", "not a value of type json"},
		{"SELECT '@'::int[]", "{1}", "{1", "not a value of type integer[]"},
	})
}

func TestRefusesWrongValues(t *testing.T) {
	checkRefusals(t, pgparse.CodeInvalidArgument, []refusal{
		{"SELECT generate_series(1, 2, @)", "1", "0", "the step of a series must not be 0"},
		{"SELECT substr('abc', 1, @)", "0", "-1", "the length of a substring is negative"},
		{"SELECT split_part('a,b', ',', @)", "1", "0", "must not be 0"},
		{"SELECT format('%s'@)", ", 1", "", "too few arguments"},
		{"SELECT format('@', NULL)", "%L", "%I", "too few arguments"},
		{"SELECT json_build_object(@)", "'a', 1", "'a'", "in pairs"},
		{"SELECT json_build_object(@, 1)", "'a'", "NULL", "in pairs"},
		{"SELECT 1 LIMIT @", "0", "-1", "is negative"},
		{"SELECT 1 OFFSET @", "0", "-1", "is negative"},
	})
	checkRefusals(t, pgparse.CodeOutOfRange, []refusal{
		{"SELECT (@)::int2", "32767", "32768", "range of smallint"},
		{"SELECT (@)::int2", "-32768", "-32769", "range of smallint"},
		{"SELECT 2147483647 + @", "0", "1", "range of integer"},
		{"SELECT 9223372036854775807 + @", "0", "1", "range of bigint"},
		{"SELECT @::int8", "9223372036854775807.4", "9223372036854775807.5", "range of bigint"},
		{
			"WITH RECURSIVE r(i, x) AS (SELECT 0, 9.9 UNION ALL SELECT i + 1, x * x FROM r WHERE i < @) SELECT x FROM r",
			"2", "17", "range of numeric",
		},
	})
	checkRefusals(t, pgparse.CodeDivisionByZero, []refusal{
		{"SELECT 1 / @", "1", "0", "division by zero"},
		{"SELECT 1.5 % @", "1", "0", "division by zero"},
	})
	checkRefusals(t, pgparse.CodeInvalidPattern, []refusal{
		{"SELECT 'a' ~ '@'", "(a)", "(a", "missing closing )"},
		{"SELECT 'a' LIKE '@' ESCAPE '!'", "a!!", "a!", "ends with its escape character"},
	})
}

func TestRefusesWrongArguments(t *testing.T) {
	_, err := runQuery(t, numberCatalog(0), "SELECT $1::int, $2::int[]", int64(1), ArrayOf(int64(2)))
	must.Do(t, err)

	_, err = runQuery(t, numberCatalog(0), "SELECT $1::int, $2::int[]", int64(1))
	wantError(t, err, pgparse.CodeNoParameter, "no parameter $2")
	_, err = runQuery(t, numberCatalog(0), "SELECT $1::int", ArrayOf(int64(2)))
	wantError(t, err, pgparse.CodeTypeMismatch, "an array and its parameter")
}

// The valid values are far below the limits, so that the test stays fast.
func TestRefusesLargeResults(t *testing.T) {
	long := "'" + strings.Repeat("a", 4097) + "'" // its square is just above maxTextBytes
	checkRefusals(t, pgparse.CodeLimit, []refusal{
		{"SELECT generate_series(0, @)", "9", "1048576", "too much memory"},
		{"SELECT replace(" + long + ", 'a', @)", "'b'", long, "too much memory"},
		{"SELECT regexp_replace(" + long + ", 'a', @)", "'b'", long, "too much memory"},
		{"SELECT array_to_string(array_agg(NULL::text), '', @) FROM generate_series(1, 4097)", "'b'", long, "too much memory"},
		{"SELECT 'a' ~ '@'", "[a]", "[" + strings.Repeat("a", maxPatternBytes) + "]", "too much memory"},
	})
}

func TestRefusesToExceedItsMemory(t *testing.T) {
	st, err := pgparse.Parse("SELECT n FROM t")
	must.Do(t, err)
	run := func(rows numberCatalog) error {
		q, err := Compile(t.Context(), st, rows, 32<<10)
		must.Do(t, err)
		_, err = q.Run(nil)
		return err
	}
	must.Do(t, run(10))
	wantError(t, run(1000), pgparse.CodeLimit, "too much memory")
}

func TestCanceledQueryEndsEarly(t *testing.T) {
	const rows = 10_000
	st, err := pgparse.Parse("SELECT n FROM t")
	must.Do(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	q, err := Compile(ctx, st, numberCatalog(rows), 0)
	cancel()
	must.Do(t, err)

	if got, err := q.Run(nil); !errors.Is(err, context.Canceled) || got != nil || q.in.steps >= rows {
		t.Errorf("got %d rows and %v after %d steps", len(got), err, q.in.steps)
	}
}

// brokenCatalog fails to find any table or object.
type brokenCatalog struct {
	numberCatalog
	err error
}

func (c brokenCatalog) Relation(string, string) ([]Column, func() [][]any, error) {
	return nil, nil, c.err
}
func (c brokenCatalog) OID(Type, string) (int64, error) { return 0, c.err }

// An error of the catalog keeps its words, and its SQLSTATE if it has one.
func TestErrorOfTheCatalogEndsTheQuery(t *testing.T) {
	for _, sql := range []string{"SELECT 1 FROM t", "SELECT 't'::regclass"} {
		_, err := runQuery(t, brokenCatalog{err: pgparse.Errorf(pgparse.CodeUndefinedTable, "no such table")}, sql)
		wantError(t, err, pgparse.CodeUndefinedTable, "no such table")
		_, err = runQuery(t, brokenCatalog{err: errors.New("cannot read")}, sql)
		wantError(t, err, pgparse.CodeInvalidArgument, "cannot read")
	}
}
