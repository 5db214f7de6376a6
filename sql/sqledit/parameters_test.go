package sqledit_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/sql/param"
	"aergo/table/value"
)

// runWith executes a script with parameters and returns its formatted rows, or "error: " and the message.
func runWith(t *testing.T, r repo.API, script string, params []param.Param) string {
	t.Helper()
	var lines []string
	_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: script, Params: params}, func(row repo.QueryRow) error {
		var cells []string
		for _, v := range row.Values {
			cells = append(cells, string(value.AppendJSON(nil, v)))
		}
		if cells != nil {
			lines = append(lines, strings.Join(cells, "|"))
		}
		return nil
	})
	if err != nil {
		return "error: " + err.Error()
	}
	return strings.Join(lines, "; ")
}

func TestParametersBindAsValuesTypedByContext(t *testing.T) {
	r := repotest.New(t)
	run(t, r, stock)
	for _, c := range [][]string{
		{
			"INSERT INTO stock VALUES ($1, $2, $3, $4, $5, $6); SELECT * FROM stock",
			`"10115"|5|1.50|"null"|true|[1,2]`, "1=10115", "2=5", "3=1.5", "4=null", "5=true", "6:=[1,2]",
		},
		{"INSERT INTO stock (id, note) VALUES (:a, :b), (:b, :a); SELECT id FROM stock", `"1.50"; "10115"; "true"`, "a=1.50", "b=true"},
		{"SELECT id FROM stock WHERE id = :id", `"10115"`, "id=10115"},
		{"SELECT id FROM stock WHERE id IN (:a, :b)", `"true"`, "a=1.5", "b=true"},
		{"SELECT id FROM stock WHERE price = $1 AND n BETWEEN $2 AND $3", `"10115"`, "1=1.500", "2=-1", "3=5"},
		{"SELECT count(*) FROM stock WHERE id > :id", "2", "id=1.50"},
		{"SELECT :v, :w + 1, (ARRAY[:w, 8, 9])[2:n] FROM (SELECT 3 AS n) x", `"7"|8|[8,9]`, "v=7", "w:=7"},
		{"SELECT :v, 1 - :n, 0-:n", `"'; DELETE FROM stock; --"|6|5`, "v='; DELETE FROM stock; --", "n=-5"},
		{"SELECT :b, :big * 2", `{"$bytes":""}|18446744073709551616`, `b:={"$bytes":""}`, "big:=9223372036854775808"},
		{"SELECT id FROM stock ORDER BY id DESC LIMIT :n", `"true"`, "n=1"},
		{"SELECT id FROM stock WHERE id = ANY(:ids)", `"true"`, `ids:=["true"]`},
		{
			"UPDATE stock SET n = n + :by, note = :note WHERE id = :id; SELECT n, note FROM stock WHERE id = :id",
			`7|"007"`, "by=2", "note=007", "id=10115",
		},
		{"EXPLAIN UPDATE stock SET n = n - $1 WHERE n = 7", `1|"incr"|"stock"|"10115"|"{\"n\":-2}"`, "1=2"},
		{
			"INSERT INTO stock (id, n) VALUES (:id, 1) ON CONFLICT (id) DO UPDATE SET n = stock.n * :by; SELECT max(n) FROM stock",
			"14", "id=10115", "by=2",
		},
		{"DELETE FROM stock WHERE note IS NOT DISTINCT FROM :none OR note = :note; SELECT count(*) FROM stock", "2", "none:=null", "note=true"},
		{"SELECT * FROM stock AS OF :rev", `error: "12345678": revision not found`, "rev=12345678"},
		{"SELECT :a, :b", "error: line 1, column 12: parameter :b has no value", "a=1"},
		{"SELECT :a", "error: line 1, column 1: no statement uses the parameter b", "a=1", "b=2"},
		{"SELECT :a", "error: line 1, column 8: parameter :a has two values", "a=1", "a=2"},
		{"SELECT * FROM :a", "error: line 1, column 15: a name is missing before $1", "a=stock"},
		{"CREATE TABLE t (id INT PRIMARY KEY CHECK (id > :a))", "error: line 1, column 1: there is no parameter $1", "a=1"},
	} {
		var params []param.Param
		for _, arg := range c[2:] {
			p, err := param.ParseArgument(arg)
			must.Do(t, err)
			params = append(params, p)
		}
		if got := runWith(t, r, c[0], params); got != c[1] {
			t.Errorf("%s\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

func TestParametersOfGo(t *testing.T) {
	at := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)
	params, err := param.Of(5, param.Named("who", "Ada"), 0.1, json.Number("1.50"), at, []int{1, 2}, (*int)(nil), new(true))
	must.Do(t, err)
	got := runWith(t, repotest.New(t), "SELECT :who, $1, $2, $3, $4::timestamptz, $5::int[], $6, $7", params)
	if want := `"Ada"|5|0.1|1.50|"2026-01-31T12:00:00Z"|[1,2]|null|true`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	for _, bad := range []any{struct{}{}, "\xff", json.Number("x")} {
		if _, err := param.Of(bad); err == nil {
			t.Errorf("%#v is taken for a value", bad)
		}
	}
}

func TestParametersHaveABound(t *testing.T) {
	got := runWith(t, repotest.New(t), "SELECT $70000", nil)
	if !strings.Contains(got, "$70000") {
		t.Error(got)
	}
}
