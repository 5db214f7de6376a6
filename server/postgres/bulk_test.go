package postgres

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

func wantDetail(t *testing.T, err error, words string) {
	t.Helper()
	if e, ok := errors.AsType[*pgconn.PgError](err); !ok || !strings.Contains(e.Detail+e.Where, words) {
		t.Errorf("got %#v, want an error with %q", err, words)
	}
}

func TestFailedCopyNamesItsRowAndLeavesNothing(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.run("CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL CHECK (n > 0), s text)")
	w.commit()
	var good strings.Builder
	for i := range 3000 { // more than one batch
		fmt.Fprintf(&good, "%d,1,%200d\n", i, i)
	}
	load := func(last string) error {
		_, err := c.PgConn().CopyFrom(t.Context(), strings.NewReader(good.String()+last), "COPY t FROM STDIN CSV")
		return err
	}
	for last, words := range map[string]string{
		"7,1,a": "(id)=(7)", "2999,1,a": "(id)=(2999)", "-1,,a": "(-1, null, a)", "-1,0,a": "(-1, 0, a)", "-1,x,a": "line 3001",
	} {
		wantDetail(t, load(last), words)
	}
	c.run("BEGIN")
	must.Do(t, load(""))
	c.check("SELECT count(*) FROM t", "3000", "ROLLBACK", "ROLLBACK", "SELECT count(*) FROM t", "0")
	if n := w.pending(); n != 0 {
		t.Errorf("%d changes are left", n)
	}
}

func TestNewKeyNamesADuplicateAndIsMergedWhole(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.run("CREATE TABLE t (id int, s text, d numeric); INSERT INTO t SELECT n, repeat('x', 200), n FROM generate_series(1, 2000) n")
	w.commit()
	_, err := c.Exec(t.Context(), "INSERT INTO t VALUES (70); ALTER TABLE t ADD PRIMARY KEY (id)")
	wantDetail(t, err, "(id)=(70)")
	c.check("INSERT INTO t VALUES (NULL); ALTER TABLE t ADD PRIMARY KEY (id)", "23502",
		"INSERT INTO t (d) VALUES (0.5), (0.50); ALTER TABLE t ADD PRIMARY KEY (d)", "23505")

	c.run("SELECT aergo_branch('keys')", "SELECT aergo_switch('keys')",
		`ALTER TABLE t ADD PRIMARY KEY (id); INSERT INTO t SELECT generate_series(3001, 3100);
			ALTER TABLE accounts ADD CHECK (balance < 100)`,
		"SELECT aergo_commit('keys')", "SELECT aergo_switch('master')",
		"INSERT INTO accounts VALUES (3, 'Cy', 500)", "SELECT aergo_commit('Cy')")
	c.run("SELECT aergo_merge('keys')")
	c.check("SELECT count(id) FROM t", "2000")
	repotest.Verify(t, w.repo)
}
