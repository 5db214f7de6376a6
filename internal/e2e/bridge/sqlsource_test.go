package bridge_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/bridge/sqlsource"
	"aergo/internal/test/must"
)

func TestSQLSourceSelectsFromFileReadOnlyWithinSizeLimit(t *testing.T) {
	path := filepath.Join(t.TempDir(), "odd ?#% name.db")
	db, err := sqlsource.Open(path, "")
	must.Do(t, err)
	defer db.Close()
	if _, err := db.Select(t.Context(), 99, "SELECT 1"); err == nil {
		t.Fatal("a file that is not there answers")
	}

	must.Do(t, os.WriteFile(path, nil, 0o600))
	_, err = db.Exec(`CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT, price REAL, day DATE, photo BLOB, nothing_);
		INSERT INTO t VALUES (9007199254740993, 'it''s', 0.25, '2026-01-31', x'41', NULL)`)
	must.Do(t, err)

	query := "SELECT * FROM t WHERE name = " + db.Parameter(2) + " AND price < " + db.Parameter(1)
	found, err := db.Select(t.Context(), 99, query, 1, "it's")
	must.Do(t, err)
	if got, _ := json.Marshal(found.Rows); string(got) != `[[9007199254740993,"it's",0.25,"2026-01-31","QQ==",null]]` {
		t.Errorf("found %s", got)
	}

	if _, err := db.Select(t.Context(), 20, "SELECT * FROM t"); !errors.Is(err, sqlsource.ErrTooLarge) {
		t.Errorf("past the limit: %v", err)
	}
	if _, err := db.Select(t.Context(), 99, "DELETE FROM t RETURNING id"); err == nil || sqlsource.IsDataError(err) {
		t.Errorf("a query that writes: %v", err)
	}
	if _, err := db.Exec("INSERT INTO t (id) VALUES (9007199254740993)"); !sqlsource.IsDataError(err) {
		t.Errorf("a key twice: %v", err)
	}
}

func TestDatabaseErrorsHidePassword(t *testing.T) {
	for _, address := range []string{"postgres://ada:sesame@127.0.0.1/shop", "postgres://ada:sesame@[/shop", "mysql://ada:sesame@127.0.0.1"} {
		db, err := sqlsource.Open(address, "")
		if err != nil && strings.Contains(err.Error(), "sesame") || err == nil && db.Name != "postgres://127.0.0.1/shop" {
			t.Errorf("%s: %v, %v", address, db, err)
		}
	}
}
