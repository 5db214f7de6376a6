package sqledit_test

import (
	"testing"

	"aergo/internal/test/repotest"
)

func TestReturningYieldsInsertedUpdatedAndDeletedRows(t *testing.T) {
	r := repotest.New(t)
	steps{
		{"CREATE TABLE t (id INT PRIMARY KEY, n INT DEFAULT 7, price DECIMAL(8,2), day DATE)", "CREATE TABLE t 0-0"},
		{
			"INSERT INTO t (id, price) VALUES (3, 1.5), ('1', 2), (2, NULL) RETURNING *",
			"3|7|1.50|null; 1|7|2.00|null; 2|7|null|null; INSERT t 3-0",
		},
		{"INSERT INTO t (id) SELECT id + 10 FROM t WHERE id = 1 RETURNING t.id, n * 2 AS twice", "11|14; INSERT t 1-0"},
		{"INSERT OR IGNORE INTO t (id) VALUES (1), (4) RETURNING id", "4; INSERT t 1-0"},
		{
			"INSERT INTO t (id, n) VALUES (4, 1), (5, 1), (1, 0) ON CONFLICT (id) DO UPDATE SET n = t.n + excluded.n WHERE excluded.n > 0 RETURNING id, n",
			"4|8; 5|1; INSERT t 2-0",
		},
		{"UPDATE t AS x SET n = 8 WHERE id IN (3, 4) RETURNING x.id, n", "3|8; 4|8; UPDATE t 2-1"},
		{"UPDATE t SET id = 20, n = n + 1 WHERE id = 2 RETURNING id, n", "20|8; UPDATE t 1-0"},
		{"UPDATE t SET n = 0 WHERE false RETURNING id", "UPDATE t 0-0"},
		{
			"WITH t2(id) AS (VALUES (5), (11)) DELETE FROM t WHERE id IN (TABLE t2) RETURNING id, n, (SELECT count(*) FROM t2)",
			"5|1|2; 11|7|2; DELETE t 2-0",
		},
		{"BEGIN; UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n; DELETE FROM t WHERE id = 1 RETURNING n; ROLLBACK", "8; 8"},

		{"DELETE FROM t RETURNING count(*)", "error: line 1, column 1: aggregate functions are not allowed in RETURNING"},
		{"DELETE FROM t RETURNING cost", `error: line 1, column 25: column "cost" does not exist`},
		{"SELECT id FROM t", "1; 3; 4; 20"},

		{"CREATE TABLE days (day DATE PRIMARY KEY, n INT); INSERT INTO days VALUES ('2026-01-31', 1)", "CREATE TABLE days 0-0; INSERT days 1-0"},
		{"CREATE TABLE sizes (size DECIMAL PRIMARY KEY, n INT); INSERT INTO sizes VALUES (1.5, 1)", "CREATE TABLE sizes 0-0; INSERT sizes 1-0"},
		{"REPLACE INTO sizes VALUES (1.50, 2) RETURNING n", "2; INSERT sizes 1-0"},
		{"REPLACE INTO days VALUES ('2026-01-31', 2) RETURNING *", `"2026-01-31"|2; INSERT days 1-0`},
	}.check(t, r)
}
