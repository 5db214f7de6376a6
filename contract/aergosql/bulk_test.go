package aergosql

import (
	"fmt"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/internal/test/programs"
	"aergo/table/decimal"
)

// computedRows is a ledger whose tables have many rows. The column n of each is a function of the key.
type computedRows struct {
	*programs.Ledger
	n     func(id int64) lang.Value
	scans int
}

const computedRowCount = bulkAfterRows + 5*rangeRows + 7

func (l *computedRows) Rows(_ *lang.Table, _ lang.Search, fn func(lang.Row) (bool, error)) error {
	l.scans++
	for id := range int64(computedRowCount) {
		if more, err := fn(&resultRow{lang.OfInt(id), l.n(id)}); err != nil || !more {
			return err
		}
	}
	return nil
}

// A traced call adds all rows in sequence.
func TestAggregatesInBulkHaveTheResultsAndStepsOfTheSequence(t *testing.T) {
	scattered := func(id int64) lang.Value { return lang.OfInt(id * 7919 % 10007 * (id%3 - 1) * id) }
	except := func(at int64, v lang.Value) func(int64) lang.Value {
		return func(id int64) lang.Value {
			if id == at {
				return v
			}
			return scattered(id)
		}
	}
	late := func(n int64) func(int64) lang.Value {
		return func(id int64) lang.Value {
			if id < bulkAfterRows+rangeRows || id%5 == 0 {
				return lang.Value{}
			}
			return lang.OfInt(n - id)
		}
	}
	columns := map[string]struct {
		n     func(int64) lang.Value
		scans int // of the first query; 2 if it starts over
	}{
		"integers":          {scattered, 1},
		"NULL at first":     {late(-5), 1},
		"a long sum":        {late(9e17), 1},
		"only NULL":         {func(int64) lang.Value { return lang.Value{} }, 1},
		"an early fraction": {except(3, lang.OfExact(decimal.New(1e17+5, 1))), 1},
		"a late fraction":   {except(computedRowCount-1, lang.OfExact(decimal.New(10, 1))), 2},
		"a late text":       {except(bulkAfterRows+1, lang.OfText(fmt.Sprintf("%999s", "x"))), 2},
	}

	for i, query := range []string{
		"SELECT [count(*), count(n), sum(n), min(n), max(n), max(id)] FROM t", "SELECT avg(n) FROM t HAVING count(*) > 5",
		"SELECT [min(n), max(n)] FROM t", "SELECT count(n) FROM t", "SELECT sum(n + 1) FROM t", "SELECT count(DISTINCT n) FROM t",
		"SELECT sum(n) FROM t WHERE id % 2 = 0", "SELECT sum(n) FROM t GROUP BY id % 2 LIMIT 1", "SELECT max(n) FROM t",
		"SELECT (SELECT sum(o.id) + count(*) FROM t) FROM t o LIMIT 1",
	} {
		p, err := compile(2, "CREATE TABLE t (id INTEGER PRIMARY KEY, n ANY); CREATE FUNCTION f() AS RETURN ("+query+"); END;")
		must.Do(t, err)
		for name, c := range columns {
			l := &computedRows{Ledger: programs.NewLedger(p), n: c.n}
			describe := func(limit int, isTraced bool) (string, int) {
				l.scans = 0
				answer, steps, err := p.Run(l, lang.Invocation{Function: p.Function("f"), Steps: limit, SkipsLines: !isTraced})
				return fmt.Sprint(answer, steps, err), steps
			}
			_, all := describe(lang.DefaultSteps, true)
			for _, limit := range []int{all - 24, all - 23, all - 1, all} {
				want, _ := describe(limit, true)
				if got, _ := describe(limit, false); got != want {
					t.Errorf("%s, of %s, within %d steps:\n got %s\nwant %s", query, name, limit, got, want)
				}
			}
			describe(lang.DefaultSteps, false)
			if i == 0 && l.scans != c.scans {
				t.Errorf("%s: %d scans, want %d", name, l.scans, c.scans)
			}
		}
	}
}
