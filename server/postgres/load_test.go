package postgres

import (
	"fmt"
	"testing"

	"aergo/internal/test/repotest"
)

// The server does not execute loaded rows. Verify does, and compares the state, the receipts and the flags,
// and checks the transaction tree.
func TestLoadedRowsGiveTheBlockThatExecutionGives(t *testing.T) {
	rows := func(first int) string { // in no order, and of several costs
		return fmt.Sprintf("INSERT INTO t (id, s) SELECT %d + n * 7 %% 1200, repeat('x', 200 + n %% 200) FROM generate_series(1, 1200) n;", first)
	}
	const (
		plain  = "CREATE TABLE t (id int PRIMARY KEY, s text);"
		ruled  = "CREATE TABLE t (id int PRIMARY KEY, s text NOT NULL CHECK (s <> ''));"
		commit = "SELECT aergo_commit('step')"
	)
	for name, test := range map[string]struct {
		steps []string
		count string
	}{
		"after pending rows": {[]string{plain, "INSERT INTO t VALUES (-1)", rows(0), rows(2000)}, "2401"},
		"old rules":          {[]string{ruled, commit, rows(0) + rows(2000)}, "2400"},
		"pending rules":      {[]string{ruled, rows(0)}, "1200"},
		"new column":         {[]string{ruled, commit, "ALTER TABLE t ADD n int;" + rows(0)}, "1200"},
		"new key":            {[]string{"CREATE TABLE t (id int, s text);" + rows(0) + "ALTER TABLE t ADD PRIMARY KEY (id)"}, "1200"},
		"loaded twice": {
			[]string{plain, rows(0) + "DELETE FROM t WHERE id >= 50;" + rows(50) + "UPDATE t SET s = 'y' WHERE id = 70"}, "1250",
		},
		"edits": {
			[]string{ruled, "ALTER TABLE t ADD n int DEFAULT 1;" + rows(0), commit, "UPDATE t SET s = s || repeat('y', id % 300 + 500)"},
			"1200",
		},
		"additions": {
			[]string{"CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT n, 0 FROM generate_series(1, 66000) n", commit,
				"UPDATE t SET n = n + 5"}, "66000",
		},
		"savepoint": {
			[]string{plain, "BEGIN", rows(0), "SAVEPOINT a", rows(2000), rows(4000), "ROLLBACK TO a", rows(6000), "COMMIT"}, "2400",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			c := w.connect("shop")
			c.run(test.steps...)
			w.commit()
			c.check("SELECT count(*) FROM t", test.count)
			repotest.Sound(t, w.repo)
		})
	}
}
