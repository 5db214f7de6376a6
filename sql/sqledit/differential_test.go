package sqledit_test

import (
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

var manyChanges = tier.Flag("changes", 120, "how many random scripts TestChangesAgreeWithSQLite runs")

// TestChangesAgreeWithSQLite runs random scripts in aergo and in plain SQLite, and compares the tables both
// before and after the changes are committed.
func TestChangesAgreeWithSQLite(t *testing.T) {
	w := &statements.Writer{Rand: random.New(t)}
	r := repotest.New(t)
	plain, err := sqlite3.Open(":memory:")
	must.Do(t, err)
	defer plain.Close()
	must.Do(t, statements.UseUnicodeCase(plain))
	runOnBoth := func(script string) (sqliteErr, aergoErr error) {
		if sqliteErr = plain.Exec("SAVEPOINT script; " + script); sqliteErr != nil {
			must.Do(t, plain.Exec("ROLLBACK TO script"))
		}
		must.Do(t, plain.Exec("RELEASE script"))
		_, aergoErr = r.Execute(t.Context(), repo.ExecuteRequest{SQL: script}, nil)
		return sqliteErr, aergoErr
	}
	compareTables := func(script string) {
		t.Helper()
		for _, name := range []string{"t", "u"} {
			want, err := statements.Ask(plain, "SELECT * FROM "+name)
			must.Do(t, err)
			if got := rowsOf(t, r, name); got != want {
				t.Fatalf("%s\n%s is %s\nSQLite has %s", script, name, got, want)
			}
		}
	}
	run := 0
	for n := range manyChanges.For(t) {
		if n%40 == 0 { // start over before numbers outgrow SQLite's range
			script := "DROP TABLE IF EXISTS t; DROP TABLE IF EXISTS u; CREATE TABLE t (" +
				statements.Columns + "); CREATE TABLE u (" + statements.Columns + ");"
			for id := range 30 {
				script += "INSERT INTO t VALUES (" + w.Row(id) + "); INSERT INTO u VALUES (" + w.Row(2*id) + ");"
			}
			sqliteErr, aergoErr := runOnBoth(script)
			must.Do(t, sqliteErr)
			must.Do(t, aergoErr)
		}
		var script []string
		for range 1 + w.IntN(3) {
			script = append(script, w.Change())
		}
		text := strings.Join(script, ";\n")
		sqliteErr, aergoErr := runOnBoth(text)
		if (sqliteErr == nil) != (aergoErr == nil) {
			t.Fatalf("%s\nhere: %v\nSQLite: %v", text, aergoErr, sqliteErr)
		}
		if aergoErr == nil {
			run++
		}
		compareTables(text)
		if n%100 == 99 {
			repotest.Commit(t, r, "so far")
			compareTables("commit")
		}
	}
	if run < manyChanges.For(t)/2 {
		t.Errorf("%d of %d scripts run only", run, manyChanges.For(t))
	}
	repotest.Verify(t, r)
}

func rowsOf(t *testing.T, r repo.API, tableName string) string {
	t.Helper()
	var rows [][]string
	must.Do(t, r.Query(t.Context(), repo.QueryRequest{SQL: "SELECT * FROM " + tableName}, func(row repo.QueryRow) error {
		if row.Columns != nil {
			return nil
		}
		var cells []string
		for _, v := range row.Values {
			cells = append(cells, string(value.AppendJSON(nil, v)))
		}
		rows = append(rows, cells)
		return nil
	}))
	return statements.Answer(rows)
}
