package sqlquery_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ncruces/go-sqlite3"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/statements"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/table/value"
)

var manyQueries = tier.Flag("queries", 400, "how many random queries TestQueriesAgreeWithSQLite asks")

// TestQueriesAgreeWithSQLite compares the answers to random queries with those of a plain SQLite.
func TestQueriesAgreeWithSQLite(t *testing.T) {
	w := &statements.Writer{Rand: random.New(t)}
	r := repotest.New(t)
	plain, err := sqlite3.Open(":memory:")
	must.Do(t, err)
	defer plain.Close()
	must.Do(t, statements.UseUnicodeCase(plain))
	for name, rows := range map[string]int{"t": 60, "u": 25} {
		script := "CREATE TABLE " + name + " (" + statements.Columns + ");\n"
		for id := range rows {
			script += "INSERT INTO " + name + " VALUES (" + w.Row(id) + ");\n"
		}
		must.Do(t, plain.Exec(script))
		repotest.Script(t, r, script)
	}
	answered := 0
	for range manyQueries.For(t) {
		sql := w.Query(2)
		want, err := statements.Ask(plain, sql)
		got, ours := rowsOf(t, r, sql)
		if err != nil {
			if ours == nil {
				t.Fatalf("%s\n got %s\nSQLite says %v", sql, got, err)
			}
			continue
		}
		answered++
		if ours != nil || got != want {
			t.Fatalf("%s\n got %s %v\nwant %s", sql, got, ours, want)
		}
	}
	if answered < manyQueries.For(t)*2/3 {
		t.Errorf("SQLite answers %d of %d only", answered, manyQueries.For(t))
	}
}

func rowsOf(t *testing.T, r repo.API, sql string) (string, error) {
	t.Helper()
	var rows [][]string
	err := r.Query(t.Context(), repo.QueryRequest{SQL: sql, Dialect: "aergo"}, func(row repo.QueryRow) error {
		if row.Columns != nil {
			return nil
		}
		var cells []string
		for _, v := range row.Values {
			cells = append(cells, string(value.AppendJSON(nil, v)))
		}
		rows = append(rows, cells)
		return nil
	})
	if err != nil {
		return "", fmt.Errorf("%s: %w", strings.SplitN(sql, " ", 2)[0], err)
	}
	return statements.Answer(rows), nil
}
