package postgres

import (
	"fmt"
	"testing"
)

func TestAStatementMergesWholeUnlessItIsRunRowByRow(t *testing.T) {
	const pay = "UPDATE t SET n = CASE id WHEN 1 THEN %d WHEN %d THEN 100 + %d ELSE n END, s = repeat('x', %d) WHERE id <> %d"
	for name, test := range map[string]struct {
		setting string
		bytes   int
		total   string
	}{"small": {"off", 1, "2000"}, "large": {"off", 50_000, "2000"}, "row by row": {"on", 1, "2020"}} {
		t.Run(name, func(t *testing.T) {
			c := newWorld(t).connect("shop")
			c.do("CREATE TABLE t (id int PRIMARY KEY, n int, s text); INSERT INTO t SELECT id, 100 FROM generate_series(1, 20) id",
				"SET aergo.row_by_row = "+test.setting)
			c.merge("UPDATE t SET n = CASE id WHEN 1 THEN 90 ELSE 110 END WHERE id < 3", fmt.Sprintf(pay, 80, 3, 20, test.bytes, 2))
			c.check("SELECT sum(n) FROM t", test.total, "SET aergo.row_by_row = maybe", "22023")
		})
	}
}
