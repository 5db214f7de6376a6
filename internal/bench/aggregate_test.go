package bench

import (
	"fmt"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table"
	"aergo/table/value"
)

// BenchmarkContractAggregate adds up a table inside a contract. -cpu 1,2 shows the gain of a second core.
func BenchmarkContractAggregate(b *testing.B) {
	const rows = 200_000
	r := repotest.New(b)
	fill := fmt.Sprintf(`CREATE TABLE sales (id int PRIMARY KEY, amount int, items int, note text);
		INSERT INTO sales SELECT n, n %% 1000, n %% 7, 'sale ' || n FROM generate_series(1, %d) n`, rows)
	_, err := r.Execute(b.Context(), repo.ExecuteRequest{SQL: fill, Dialect: "postgres"}, nil)
	must.Do(b, err)
	_, err = r.SetContract(b.Context(), "report", []byte(`
		CREATE FUNCTION one() AS RETURN (SELECT sum(amount) FROM sales); END;
		CREATE FUNCTION four() AS RETURN (SELECT sum(amount) + min(amount) * max(items) * sum(items) FROM sales); END;`))
	must.Do(b, err)
	repotest.Commit(b, r, "Sales")

	for _, function := range []string{"one", "four"} {
		b.Run(function, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				out, err := r.Call(b.Context(), repo.CallRequest{Call: table.Call{Contract: "report", Function: function, Steps: lang.MaxSteps}})
				must.Do(b, err)
				if got := string(value.AppendJSON(nil, out.Result)); got != "99900000" {
					b.Fatalf("the sum is %s", got)
				}
			}
		})
	}
}
