//go:build clients

package postgres

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/pgcluster"
	"aergo/internal/test/repotest"
)

// TestDumpsRoundTripBetweenPostgresAndRepository moves databases between Debian's PostgreSQL 15 and
// repositories, with pg_dump, psql and pg_restore. Each copy ends in Postgres, whose dump of it must equal
// that of the original.
func TestDumpsRoundTripBetweenPostgresAndRepository(t *testing.T) {
	cluster := pgcluster.Start(t)
	newDatabase := func(t *testing.T, name string) string {
		runClient(t, "", "psql", "-X", "-c", "CREATE DATABASE "+name, cluster)
		return strings.Replace(cluster, "/postgres?", "/"+name+"?", 1)
	}
	script, err := os.ReadFile("testdata/ordinary.sql")
	must.Do(t, err)
	original := newDatabase(t, "original")
	loadScript(t, string(script), original)
	want := dumpScript(t, original)

	t.Run("out", func(t *testing.T) {
		t.Parallel()
		w, plain, custom := newEmptyWorld(t), newDatabase(t, "plain"), newDatabase(t, "custom")
		loadScript(t, string(script), w.address)
		w.commit()
		loadScript(t, dumpScript(t, w.address), plain)
		compareDumps(t, dumpScript(t, plain), want)
		copyByArchive(t, w.address, custom)
		compareDumps(t, dumpScript(t, custom), want)
	})

	// Postgres rewrites some expressions when it first restores them, so the reference is a restored copy.
	restored := newDatabase(t, "restored")
	loadScript(t, want, restored)
	wantRestored := dumpScript(t, restored)
	for name, restore := range map[string]func(t *testing.T, to string){
		"script":  func(t *testing.T, to string) { loadScript(t, runClient(t, "", "pg_dump", original), to) },
		"inserts": func(t *testing.T, to string) { loadScript(t, dumpScript(t, original, "--column-inserts"), to) },
		"archive": func(t *testing.T, to string) {
			copyByArchive(t, original, to)
			copyByArchive(t, original, to, "--clean", "--single-transaction")
		},
	} {
		t.Run("in by "+name, func(t *testing.T) {
			t.Parallel()
			w, back := newEmptyWorld(t), newDatabase(t, name)
			restore(t, w.address)
			w.commit()
			loadScript(t, dumpScript(t, w.address), back)
			compareDumps(t, dumpScript(t, back), wantRestored)

			w.connect("shop").check(
				"SELECT * FROM best_sales", "Ada|39.80",
				"INSERT INTO customers (id, name) VALUES (1, 'Cy')", "23505",
				"INSERT INTO orders (customer) VALUES (9)", "23503",
				"INSERT INTO orders (customer) VALUES (2) RETURNING id, invoice, state", "4|1030|new",
				`DELETE FROM "Order Lines"`, "23503",
				"UPDATE customers SET id = 7 WHERE id = 2; SELECT count(*) FROM orders WHERE customer = 7", "UPDATE 1; 2",
			)
		})
	}

	t.Run("tables of aergo sql", func(t *testing.T) {
		t.Parallel()
		w, copied := newWorld(t), newDatabase(t, "shop")
		script, err := os.ReadFile("../../sql/pgcatalog/testdata/shop.sql")
		must.Do(t, err)
		const more = `CREATE TABLE Stock (Item TEXT PRIMARY KEY, Price INT CHECK (Price > 0)); INSERT INTO Stock VALUES ('nut', 2);
			CREATE VIEW doubled AS SELECT price * 2 AS twice FROM stock`
		repotest.Script(t, w.repo, string(script)+more)

		shop := w.address
		loadScript(t, dumpScript(t, shop), copied)
		const questions = `TABLE customers; TABLE orders; TABLE "Order Lines"; TABLE "Stock"; TABLE doubled;
			SELECT conname, contype FROM pg_constraint WHERE connamespace = 'public'::regnamespace ORDER BY 1`
		compareDumps(t, loadScript(t, questions, copied), loadScript(t, questions, shop))
	})
}

// runClient runs a Postgres client program and returns its output. Any warning fails the test.
func runClient(t *testing.T, input, name string, args ...string) string {
	t.Helper()
	var complaints strings.Builder
	cmd := exec.CommandContext(t.Context(), filepath.Join(pgcluster.Programs, name), args...)
	cmd.Stdin, cmd.Stderr, cmd.Env = strings.NewReader(input), &complaints, []string{"LC_ALL=C.UTF-8"}
	out, err := cmd.Output()
	if err != nil || complaints.Len() > 0 {
		t.Fatalf("%s: %v\n%s", name, err, complaints.String())
	}
	return string(out)
}

func loadScript(t *testing.T, script, to string) string {
	t.Helper()
	return runClient(t, script, "psql", "-Xq", "-v", "ON_ERROR_STOP=1", to)
}

// dumpScript returns the plain dump of a database, without the lines that differ between two dumps of it.
func dumpScript(t *testing.T, from string, options ...string) string {
	t.Helper()
	dump := runClient(t, "", "pg_dump", append(options, "--no-owner", from)...)
	return regexp.MustCompile(`(?m)^\\(un)?restrict .*\n`).ReplaceAllString(dump, "")
}

func copyByArchive(t *testing.T, from, to string, options ...string) {
	t.Helper()
	archive := runClient(t, "", "pg_dump", "--format=custom", from)
	runClient(t, archive, "pg_restore", append(options, "--no-owner", "--exit-on-error", "--dbname", to)...)
}

func compareDumps(t *testing.T, got, want string) {
	t.Helper()
	gotLines, wantLines := strings.Split(got+"\n(end)", "\n"), strings.Split(want+"\n(end)", "\n")
	for i := range min(len(gotLines), len(wantLines)) {
		if gotLines[i] != wantLines[i] {
			t.Fatalf("line %d\n got %s\nwant %s", i+1, gotLines[i], wantLines[i])
		}
	}
}
