package postgres

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/server/postgres/database"
)

// spillEarly makes transactions leave memory after a few dozen rows.
func spillEarly(o *Options) {
	connect := o.Connect
	o.Connect = func(ctx context.Context, login Login) (*database.Database, error) {
		db, err := connect(ctx, login)
		if err == nil {
			db.WriteBytes = 16 << 10
		}
		return db, err
	}
}

const largeTable = `CREATE TABLE items (id int PRIMARY KEY, cents int, note text);
	INSERT INTO items SELECT n, n * 3, 'item ' || n FROM generate_series(1, 1500) n`

func TestSpilledTransactionsEndAsOthersDo(t *testing.T) {
	steps := []string{
		largeTable,
		"ALTER TABLE items ALTER cents TYPE numeric(8,2) USING cents / 100.0",
		"BEGIN; ALTER TABLE items ADD twice numeric; UPDATE items SET twice = cents * 2; COMMIT",
		"ALTER TABLE items ADD state text NOT NULL DEFAULT 'new', ADD serial serial",
		"UPDATE items SET note = repeat(note, 12000) WHERE id % 300 = 0",
		"UPDATE items SET id = id + 2000",
		"BEGIN; UPDATE items SET cents = 0; ROLLBACK",
		`BEGIN; UPDATE items SET cents = cents + 1; SAVEPOINT a; DELETE FROM items WHERE id % 2 = 0; ROLLBACK TO a;
			UPDATE items SET state = 'old' WHERE id % 3 = 0; SAVEPOINT b; UPDATE items SET twice = NULL WHERE id % 5 = 0; RELEASE a; COMMIT`,
		"ALTER TABLE items ALTER note TYPE int USING 1 / (id - 3400)",
		"UPDATE items SET cents = 1 / (id - 3400)",
		"CREATE TABLE copy AS SELECT id, cents FROM items; ALTER TABLE copy ADD PRIMARY KEY (id)",
		"ALTER TABLE copy ALTER id TYPE bigint USING 7000 - id",
		"CREATE TABLE twice AS SELECT id % 1499 AS id FROM items; ALTER TABLE twice ADD PRIMARY KEY (id)",
		`CREATE TABLE lines (id int PRIMARY KEY, item int REFERENCES items ON DELETE CASCADE);
			INSERT INTO lines SELECT id, id FROM items`,
		"DELETE FROM items WHERE id BETWEEN 2001 AND 2120 OR id = 3500",
	}
	const all = `SELECT md5(string_agg(i::text, ',' ORDER BY id)) FROM items i UNION ALL SELECT count(*)::text FROM items`
	held, spilled := newWorld(t), newWorld(t, spillEarly)
	a, b := held.connect("shop"), spilled.connect("shop")
	for _, step := range append(steps, "SELECT * FROM copy", "SELECT * FROM lines") {
		for _, script := range []string{step, all} {
			if want, got := a.query(script), b.query(script); got != want {
				t.Fatalf("after %s: %.200s, want %.200s", step, got, want)
			}
		}
	}
	b.check("SELECT count(*), sum(cents) FROM items", a.query("SELECT 1379, sum(cents) FROM items"))
	spilled.commit()
	repotest.Verify(t, spilled.repo)
}

func TestSpilledCopyIsWholeOrAbsent(t *testing.T) {
	w := newWorld(t, spillEarly)
	c := w.connect("shop")
	c.run("CREATE TABLE t (id int PRIMARY KEY, s text)")
	w.commit()
	var rows strings.Builder
	for i := range 9000 { // several batches and chunks
		fmt.Fprintf(&rows, "%d,%300d\n", i, i)
	}
	load := func(last string) error {
		_, err := c.PgConn().CopyFrom(t.Context(), strings.NewReader(rows.String()+last), "COPY t FROM STDIN CSV")
		return err
	}
	before := w.disk.Ops()
	wantDetail(t, load("7,a"), "(id)=(7)")
	c.run("BEGIN")
	must.Do(t, load(""))
	if n := w.disk.Ops() - before; n != 0 { // so a kill cannot leave anything either
		t.Errorf("%d writes to the repository before COMMIT", n)
	}
	c.check("COMMIT; SELECT count(*), sum(s::int) FROM t", "COMMIT; 9000|40495500")
	w.commit()
	repotest.Verify(t, w.repo)
}

func TestSpilledTransactionMeetsOtherWriters(t *testing.T) {
	w := newWorld(t, spillEarly)
	large, other := w.connect("shop"), w.connect("shop")
	large.run(largeTable)
	large.run("BEGIN; UPDATE items SET cents = 1 WHERE id > 1")
	other.run("UPDATE items SET cents = 500 WHERE id = 1", "INSERT INTO accounts VALUES (3, 'Cy', 1)")
	large.check("SELECT sum(cents) FROM items", "1999", "COMMIT; SELECT sum(cents) FROM items", "COMMIT; 1999")

	// A command takes no locks, and changes one of the rows that have spilled.
	large.run("BEGIN; UPDATE items SET cents = cents * 2 WHERE id > 1")
	repotest.Apply(t, w.repo, `{"op":"put","table":"items","key":"2","fields":{"cents":10}}`)
	large.check("COMMIT; SELECT cents FROM items WHERE id IN (2, 3) ORDER BY id", "COMMIT; 20; 2")

	large.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT cents FROM items WHERE id = 2; UPDATE items SET cents = 7")
	other.run("UPDATE items SET cents = 11 WHERE id = 2")
	large.check("COMMIT", "40001")
}

func TestSpilledMigrationMerges(t *testing.T) {
	w := newWorld(t, spillEarly)
	c := w.connect("shop")
	c.run(largeTable, "SELECT aergo_commit('items')", "SELECT aergo_branch('euros')", "SELECT aergo_switch('euros')",
		`BEGIN; ALTER TABLE items ALTER cents TYPE numeric(8,2) USING cents / 100.0;
			ALTER TABLE items ADD twice numeric; UPDATE items SET twice = cents * 2; COMMIT`,
		"SELECT aergo_commit('euros')", "SELECT aergo_switch('master')",
		"INSERT INTO items VALUES (0, 250, 'late')", "SELECT aergo_commit('late')", "SELECT aergo_merge('euros')")
	c.check("SELECT cents, twice FROM items WHERE id IN (0, 1500) ORDER BY id", "2.50|5.00; 45.00|90.00")
	repotest.Verify(t, w.repo)
}

func TestTooManyRowsThatWaitForOthersAreRefused(t *testing.T) {
	w := newWorld(t, spillEarly)
	c := w.connect("shop")
	c.run(largeTable, "CREATE TABLE lines (id int PRIMARY KEY, item int REFERENCES items DEFERRABLE INITIALLY DEFERRED)")
	insert := func(early int) string {
		return fmt.Sprintf(`BEGIN; INSERT INTO lines SELECT n, 2000 + n FROM generate_series(1, %d) n;
			INSERT INTO items SELECT generate_series(2001, 3000); COMMIT`, early)
	}
	if got := c.query(insert(1000)); !strings.HasSuffix(got, "54000") {
		t.Error(got)
	}
	c.check("SELECT count(*) FROM items", "1500")
	c.run(insert(100))
	c.check("SELECT count(*) FROM lines JOIN items ON item = items.id", "100")
}

func TestFailureOfTheTemporaryFileEndsOnlyTheTransaction(t *testing.T) {
	w := newWorld(t, spillEarly, func(o *Options) { o.Report = func(Report) {} })
	c := w.connect("shop")
	t.Setenv("TMPDIR", t.TempDir()+"/missing")
	if _, err := c.Exec(t.Context(), largeTable); err == nil || !strings.Contains(err.Error(), "temporary file") {
		t.Error(err)
	}
	c.check("SELECT count(*) FROM accounts", "2")
	if n := w.pending(); n != 0 {
		t.Errorf("%d changes are left", n)
	}
}

// The long values are so many that the merge spills too, and the first row's value with them.
func TestLargeDataStepMergesWithItsLongValues(t *testing.T) {
	const fill = `ALTER TABLE items ADD short text; ALTER TABLE items ADD long text;
		UPDATE items SET short = repeat(md5(cents::text), 150), long = repeat(md5(cents::text), 2500)`
	for _, before := range []string{"", "UPDATE items SET note = 'seen' WHERE id = 1;"} {
		w := newWorld(t, spillEarly)
		c := w.connect("shop")
		c.run(largeTable, "DELETE FROM items WHERE id > 300", "SELECT aergo_commit('items')", "SELECT aergo_branch('texts')",
			"SELECT aergo_switch('texts')", "BEGIN; "+before+fill+"; COMMIT", "SELECT aergo_commit('texts')", "SELECT aergo_switch('master')",
			"INSERT INTO items VALUES (0, 250, 'late'); UPDATE items SET cents = 1 WHERE id = 200; DELETE FROM items WHERE id = 100",
			"SELECT aergo_commit('late')", "SELECT aergo_merge('texts')")
		c.check(`SELECT count(*), count(*) FILTER (WHERE short = repeat(md5(cents::text), 150) AND long = repeat(md5(cents::text), 2500))
			FROM items`, "300|300")
		repotest.Verify(t, w.repo)
	}
}

// The conversion fills several chunks. Its statement is needed only because a data step follows.
func TestLargeConversionRunsAgainBeforeADataStep(t *testing.T) {
	w := newWorld(t, spillEarly)
	c := w.connect("shop")
	c.run(largeTable, "SELECT aergo_commit('items')", "SELECT aergo_branch('texts')", "SELECT aergo_switch('texts')",
		"ALTER TABLE items ALTER cents TYPE text USING repeat(md5(cents::text), 50)",
		"BEGIN; ALTER TABLE items ADD copy text; UPDATE items SET copy = cents; COMMIT", "SELECT aergo_commit('texts')",
		"SELECT aergo_switch('master')", "INSERT INTO items VALUES (0, 0, 'late')", "SELECT aergo_commit('late')", "SELECT aergo_merge('texts')")
	c.check("SELECT count(*) FROM items WHERE copy = repeat(md5((id * 3)::text), 50)", "1501")
	repotest.Verify(t, w.repo)
}

func TestMigrationWaitsIfItWouldWriteFarMoreThanAtFirst(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.run("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (0, 1)", "SELECT aergo_commit('t')",
		"SELECT aergo_branch('side')", "SELECT aergo_switch('side')",
		"BEGIN; ALTER TABLE t ADD s text; UPDATE t SET s = repeat('x', n); COMMIT", "SELECT aergo_commit('s')", "SELECT aergo_switch('master')",
		"INSERT INTO t SELECT generate_series(1, 280), 1000000", "SELECT aergo_commit('late')")
	c.query("SELECT aergo_merge('side')")
	c.check("SELECT * FROM t WHERE id = 0", "0|1")
	if got := c.query("SELECT * FROM aergo_conflicts"); !strings.Contains(got, "limited to 256 MiB") {
		t.Error(got)
	}
}
