package postgres

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/workertest"
)

func newOrders(t *testing.T, w *world) *client {
	c := w.connect("shop")
	c.run("CREATE TABLE orders (id int PRIMARY KEY, city text, amount bigint, price numeric)",
		`INSERT INTO orders SELECT i, 'city ' || i * 31 % 7, i * 7919 % 1003, nullif(i % 11, 0) * 1.25 FROM generate_series(1, 4000) i`)
	w.commit()
	return c
}

func TestAggregatesOnWorkers(t *testing.T) {
	without := newOrders(t, newWorld(t))
	for name, maxWrites := range map[string]int64{"they live": 0, "they die": 20} {
		t.Run(name, func(t *testing.T) {
			workers, err := workertest.Start(t.Context(), workertest.Options{Folder: t.TempDir(), MaxWrites: maxWrites})
			must.Do(t, err)
			defer workers.Close()
			opts := repotest.Options(t)
			opts.Offloader = workers.Pool
			with := newOrders(t, newWorldWithOptions(t, opts))

			for _, sql := range []string{
				"SELECT city, count(*), count(price), sum(price * amount - 1.5), min(price), max(amount) FROM orders GROUP BY 1 ORDER BY 1",
				"SELECT avg(amount), avg(price) FROM orders WHERE id > 77 AND amount > 500",
				"SELECT sum(amount), min(city) FROM orders WHERE amount < 0",
			} {
				for range 5 {
					workers.Pool.Refresh(t.Context())
					done := workers.Jobs()["aggregate done"]
					with.check(sql, without.query(sql))
					if maxWrites == 0 && workers.Jobs()["aggregate done"] == done {
						t.Errorf("no worker has run %s", sql)
					}
				}
			}

			// A transaction sees its own rows.
			const script = "BEGIN; UPDATE orders SET amount = -5 WHERE id = 9; SELECT min(amount), sum(amount) FROM orders; ROLLBACK"
			with.check(script, without.query(script))
		})
	}
}
