//go:build long

package sqledit_test

import (
	"testing"

	"aergo/internal/test/repotest"
)

// TestLongScriptChangesMoreRowsThanItBuffers changes more rows than the writer of a script buffers in memory.
func TestLongScriptChangesMoreRowsThanItBuffers(t *testing.T) {
	r := repotest.New(t)
	steps{
		{"CREATE TABLE t (id INTEGER PRIMARY KEY, n INTEGER)", "CREATE TABLE t 0-0"},
		{
			"INSERT INTO t WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c WHERE x < 60000) SELECT x, x % 7 FROM c",
			"INSERT t 60000-0",
		},
		{"UPDATE t SET n = n + 1 WHERE id > 100; SELECT count(*), sum(n) FROM t", "60000|239897; UPDATE t 59900-0"},
	}.check(t, r)
	repotest.Commit(t, r, "many")
	steps{
		{"SELECT count(*), sum(n) FROM t", "60000|239897"},
		{
			"BEGIN; DELETE FROM t WHERE id > 50000; INSERT INTO t SELECT id + 50000, n FROM t WHERE id <= 10000; COMMIT; SELECT count(*) FROM t",
			"60000; DELETE t 10000-0; INSERT t 10000-0",
		},
	}.check(t, r)
}
