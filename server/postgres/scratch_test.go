package postgres

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/jackc/pgx/v5"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

func (w *world) scratchFolder(name string) string {
	d := w.server.scratch
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.all[name].folder
}

func TestScratchDatabaseLeavesNoTrace(t *testing.T) {
	w := newWorld(t)
	const name, quoted = "test_shop:master", `"test_shop:master"` // as Django names it
	const state = "SELECT count(*) FROM aergo_log; SELECT name FROM aergo_branches; SELECT name FROM aergo_tables"
	before := w.query(state)
	admin := w.connect("postgres")
	admin.check("CREATE DATABASE "+quoted+" WITH ENCODING = 'UTF-8' TEMPLATE template0", "CREATE DATABASE",
		"CREATE DATABASE "+quoted, "42P04", "SELECT datname FROM pg_database WHERE datname LIKE 'test%'", name)

	c, folder := w.connect(name), w.scratchFolder(name)
	c.check("SELECT count(*) FROM aergo_tables", "0", "SELECT current_database()", name,
		"CREATE TABLE t (id serial PRIMARY KEY, n int UNIQUE); INSERT INTO t (n) VALUES (5) RETURNING id", "CREATE TABLE; 1",
		"INSERT INTO t (n) VALUES (5)", "23505", "DROP DATABASE "+quoted, "55006")
	other := w.connect(name)
	other.check("TABLE t", "1|5")
	must.Do(t, other.Close(t.Context()))
	must.Do(t, c.Close(t.Context()))

	admin.check("DROP DATABASE "+quoted, "DROP DATABASE", "DROP DATABASE "+quoted, "3D000", "DROP DATABASE IF EXISTS "+quoted, "DROP DATABASE")
	if _, err := w.dial(func(c *pgx.ConnConfig) { c.Database = name }); err == nil {
		t.Error("a dropped database takes connections")
	}
	admin.check("CREATE DATABASE "+quoted, "CREATE DATABASE")
	w.connect(name).check("SELECT count(*) FROM aergo_tables", "0", "BEGIN", "BEGIN", "CREATE TABLE t (n int)", "CREATE TABLE")
	admin.check("DROP DATABASE "+quoted+" WITH (FORCE)", "DROP DATABASE", "CREATE DATABASE kept", "CREATE DATABASE")
	if got := w.query(state); got != before || w.pending() != 0 {
		t.Errorf("the repository has changed from %s to %s", before, got)
	}

	kept := w.scratchFolder("kept")
	w.stop()
	for _, path := range []string{folder, kept} {
		if _, err := os.Stat(path); !os.IsNotExist(err) {
			t.Errorf("%s is left: %v", path, err)
		}
	}
}

func TestScratchDatabasesAreRefused(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.check("CREATE DATABASE shop", "42P04", `CREATE DATABASE "shop:fees"`, "42P04", "CREATE DATABASE postgres", "42P04",
		"DROP DATABASE shop", "0A000", `DROP DATABASE IF EXISTS "shop/master"`, "0A000",
		"CREATE DATABASE a TEMPLATE shop", "0A000", "CREATE DATABASE a ENCODING 'LATIN1'", "0A000", "CREATE DATABASE", "42601",
		"BEGIN", "BEGIN", "CREATE DATABASE a", "25001", "ROLLBACK", "ROLLBACK",
		"SET default_transaction_read_only = on", "SET", "CREATE DATABASE a", "25006", "RESET ALL", "RESET")
	for i := range maxScratchDatabases {
		c.succeed("CREATE DATABASE d" + strconv.Itoa(i))
	}
	c.check("CREATE DATABASE a", "54000")
}

func TestScratchDatabaseIsEncryptedLikeTheRepository(t *testing.T) {
	const planted = "the-planted-secret"
	for _, encrypts := range []bool{false, true} {
		opts := repotest.Options(t)
		opts.Encrypt = encrypts
		w := newWorldWithOptions(t, opts)
		w.connect("postgres").run("CREATE DATABASE tests")
		c := w.connect("tests")
		c.run("CREATE TABLE t (id serial PRIMARY KEY, note text)", "CREATE INDEX ON t (note)", "INSERT INTO t (note) VALUES ('"+planted+"')")
		c.check("SELECT id FROM t WHERE note = '"+planted+"'", "1")

		isFound := false
		must.Do(t, filepath.WalkDir(w.scratchFolder("tests"), func(path string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() {
				return err
			}
			data, err := os.ReadFile(path)
			isFound = isFound || bytes.Contains(data, []byte(planted))
			return err
		}))
		if isFound == encrypts {
			t.Errorf("encrypted: %v; the text is readable: %v", encrypts, isFound)
		}
	}
}
