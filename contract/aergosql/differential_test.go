package aergosql

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/ncruces/go-sqlite3"

	"aergo/internal/test/must"
	"aergo/internal/test/programs"
	"aergo/internal/test/random"
	"aergo/internal/test/statements"
	"aergo/internal/test/tier"
	"aergo/table/value"
)

var manyQueries = tier.Flag("queries", 4_000, "how many random queries TestQueriesAgreeWithSQLite asks")

// TestQueriesAgreeWithSQLite compares the answers to random queries with SQLite's. It skips the queries that
// the language refuses: the language supports less, and does not compare a text with a number.
func TestQueriesAgreeWithSQLite(t *testing.T) {
	for edition := range corpora {
		t.Run(fmt.Sprint(edition), func(t *testing.T) { compareWithSQLite(t, edition) })
	}
}

func compareWithSQLite(t *testing.T, edition Edition) {
	t.Helper()
	w := &statements.Writer{Rand: random.New(t)}
	plain, err := sqlite3.Open(":memory:")
	must.Do(t, err)
	defer plain.Close()
	source := ""
	for _, name := range []string{"t", "u"} {
		source += "CREATE TABLE " + name + " (" + statements.Columns + ");\n"
	}
	must.Do(t, plain.Exec(source))
	source += "CREATE FUNCTION fill() AS\n"
	rows := map[string]int{"t": 40, "u": 20}
	for _, name := range []string{"t", "u"} {
		for id := range rows[name] {
			insert := "INSERT INTO " + name + " (id, a, b, c, d, s) VALUES (" + w.Row(id) + ");\n"
			must.Do(t, plain.Exec(insert))
			source += insert
		}
	}
	p, err := compile(1, source+"END;")
	must.Do(t, err)
	l := programs.NewLedger(p)
	_, _, err = run(p, l, "fill")
	must.Do(t, err)

	answered := 0
	for range manyQueries.For(t) {
		sql := w.Query(2)
		rows, _, err := runQuery(edition, l, sql)
		if err != nil {
			continue
		}
		answered++
		want, err := statements.Ask(plain, sql)
		must.Do(t, err)
		cells := make([][]string, len(rows))
		for i, r := range rows {
			for _, v := range r {
				enc, err := v.Append(nil)
				must.Do(t, err)
				cells[i] = append(cells[i], string(value.AppendJSON(nil, enc)))
			}
		}
		if got := statements.Answer(cells); got != want {
			t.Fatalf("%s\n got %s\nwant %s", sql, got, want)
		}
	}
	if answered < manyQueries.For(t)/5 {
		t.Error("only " + strconv.Itoa(answered) + " queries were answered")
	}
}
