package worker

import (
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table/value"
)

func newOrders(t testing.TB, p *Pool, rows int) *repo.Repo {
	t.Helper()
	var csv strings.Builder
	csv.WriteString("id,city,amount,price\n")
	for i := range rows {
		price := fmt.Sprintf("%d.%02d", i*7919%1000-300, i%100)
		if i%11 == 0 {
			price = ""
		}
		fmt.Fprintf(&csv, "%d,city %d,%d,%s\n", i, i*31%17, i*7919%100_003, price)
	}

	r := repotest.Init(t, faultfs.New(), optionsWith(t, p))
	_, err := r.Import(t.Context(), strings.NewReader(csv.String()), repo.ImportRequest{Table: "orders", Format: "csv", Key: []string{"id"}})
	must.Do(t, err)
	repotest.Commit(t, r, "Orders")
	return r
}

func query(t testing.TB, r *repo.Repo, sql string) string {
	t.Helper()
	var out []byte
	must.Do(t, r.Query(t.Context(), repo.QueryRequest{SQL: sql}, func(row repo.QueryRow) error {
		for _, v := range row.Values {
			out = append(value.AppendJSON(out, v), ' ')
		}
		out = append(out, '\n')
		return nil
	}))
	return string(out)
}

const byCity = "SELECT city, count(*), count(price), sum(amount), sum(price * amount - 1.5), min(price), max(amount) FROM orders GROUP BY 1"

func TestAggregatesAreTheSameWithAndWithoutWorkers(t *testing.T) {
	const rows = 40_000
	p := startPool(t, startWorker(t), startWorker(t))
	with, without := newOrders(t, p, rows), newOrders(t, nil, rows)

	// compare checks that a query has the same result with and without workers. It returns the number of jobs
	// that the workers ran, and the number of columns that were missing from their caches.
	compare := func(t *testing.T, sql string) (jobs, misses int) {
		t.Helper()
		jobs, misses = counter(t, p, "done"), counter(t, p, "miss")
		if got, want := query(t, with, sql), query(t, without, sql); got != want {
			t.Errorf("%s:\n%s\nwithout workers:\n%s", sql, got, want)
		}
		return counter(t, p, "done") - jobs, counter(t, p, "miss") - misses
	}

	t.Run("same answers", func(t *testing.T) {
		for _, sql := range []string{
			byCity,
			"SELECT sum(price), max(city) FROM orders WHERE id >= 777 AND id < 39000 AND amount > 5000",
			"SELECT city, avg(amount) FROM orders WHERE city IN ('city 3', 'city 5') GROUP BY 1",
			"SELECT sum(amount), min(price) FROM orders WHERE amount < 0",
		} {
			if jobs, _ := compare(t, sql); jobs < 2 {
				t.Errorf("%s: %d jobs", sql, jobs)
			}
		}
	})

	t.Run("caches outlast an edit", func(t *testing.T) {
		if _, misses := compare(t, byCity); misses > 0 {
			t.Errorf("the second run lacked %d columns", misses)
		}
		for _, r := range []*repo.Repo{with, without} {
			commit(t, r, `{"op":"put","table":"orders","key":20000,"fields":{"amount":987654321}}`)
		}
		if _, misses := compare(t, byCity); misses == 0 || misses > 4 {
			t.Errorf("after an edit of one row, the workers lacked %d columns", misses)
		}
	})

	t.Run("an erasure outdates the caches", func(t *testing.T) {
		for _, r := range []*repo.Repo{with, without} {
			commit(t, r, `{"op":"put","table":"orders","key":20000,"fields":{"amount":1}}`)
			_, err := r.Erase(t.Context(), repo.EraseRequest{Table: "orders", Key: "20000", Reason: "asked"})
			must.Do(t, err)
		}
		if _, misses := compare(t, byCity); misses < 100 {
			t.Errorf("after an erasure, the workers lacked only %d columns", misses)
		}
	})

	t.Run("a killed worker", func(t *testing.T) {
		p.opts.Addresses = []string{startProcess(t, "kill 6")} // dies on a request or the result of its first job
		p.Refresh(t.Context())
		wantUp(t, p, 1)
		compare(t, byCity)
		wantUp(t, p, 0)
	})

	t.Run("small tables stay", func(t *testing.T) {
		p.opts.Addresses, p.opts.MinRows = []string{startWorker(t)}, rows+1
		p.Refresh(t.Context())
		if jobs, _ := compare(t, byCity); jobs > 0 {
			t.Errorf("%d jobs", jobs)
		}
	})
}
