package vm

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/state/key"
)

func TestSearchesByKeyReadOnlyTheirRange(t *testing.T) {
	w := newWorld(t)
	w.set("c", 2, `CREATE TABLE t (k TEXT, n INTEGER, v INTEGER, PRIMARY KEY (k, n));
		CREATE FUNCTION fill() AS FOR i IN 1..500 LOOP INSERT INTO t (k, n, v) VALUES ('a', i, i % 100), ('b' || i, 1, 0); END LOOP; END;
		CREATE FUNCTION last() AS RETURN (SELECT max(n) FROM t WHERE k = 'a'); END;
		CREATE FUNCTION range() AS RETURN (SELECT sum(n) FROM t WHERE k = 'a' AND n BETWEEN 300 AND 302); END;
		CREATE FUNCTION page() AS RETURN [SELECT k FROM t WHERE k > 'b40' ORDER BY k LIMIT 2]; END;
		CREATE FUNCTION sparse() AS
			FOR i IN 1..50 LOOP LET n = (SELECT n FROM t WHERE k = 'a' AND v = 1 ORDER BY n DESC LIMIT 1); END LOOP;
		END;`)
	w.call("c.fill")
	for _, c := range []struct {
		function, want string
		most           int
	}{{"last", "500", 6}, {"range", "903", 8}, {"page", `["b400","b401"]`, 6}, {"sparse", "null", 1000}} {
		w.visited = 0
		w.answers(c.want, "c."+c.function)
		if w.visited > c.most {
			t.Errorf("%s reads %d rows, want at most %d", c.function, w.visited, c.most)
		}
	}
}

// TestSearchesByKeyAgreeWithScans compares random searches with a filtered and sorted scan. Some tables
// contain a row whose key is unusual, such as one with the wrong types or the wrong number of components.
func TestSearchesByKeyAgreeWithScans(t *testing.T) {
	rng := random.New(t)
	odd := [][]key.Component{
		{key.Text("a"), key.Text("2")}, {key.Int(1), key.Int(1)}, {key.Text("a\x00b"), key.Int(1)}, {key.Text("a")},
		{key.Text("b"), key.Int(1), key.Int(1)}, {key.Bytes([]byte("b")), key.Int(1)}, {key.Text("b"), key.Uint(1 << 63)},
	}
	for round := range 3 * len(odd) {
		w := newWorld(t)
		w.set("tables", 2, `CREATE TABLE t (k TEXT, n INTEGER, v INTEGER, PRIMARY KEY (k, n));`)
		if round < len(odd) {
			k, err := key.Row("t", odd[round]...)
			must.Do(t, err)
			w.rows[string(k)] = []byte{0x80}
		}
		w.add("c", lang.Function{Name: "search"}, func(l lang.Ledger, _ []lang.Value) (lang.Value, error) {
			table, err := l.Table("t")
			for i := 0; i < 40 && err == nil; i++ {
				changeRandomRow(t, rng, l, table)
				compareWithScan(t, l, table, randomSearch(rng))
			}
			return lang.Value{}, err
		})
		for range 4 {
			w.answers("null", "c.search")
		}
	}
}

func randomValue(rng *rand.Rand, column int) lang.Value {
	if column == 0 {
		return lang.OfText([]string{"", "a", "ab", "b"}[rng.IntN(4)])
	}
	return lang.OfInt(rng.Int64N(7) - 2)
}

func changeRandomRow(t *testing.T, rng *rand.Rand, l lang.Ledger, table *lang.Table) {
	t.Helper()
	values := []lang.Value{randomValue(rng, 0), randomValue(rng, 1), randomValue(rng, 2)}
	row, err := l.Row(table, values[:2])
	must.Do(t, err)
	switch {
	case row == nil:
		must.Do(t, l.Insert(table, []string{"k", "n", "v"}, values))
	case rng.IntN(2) == 0:
		must.Do(t, l.Delete(table, row))
	default:
		must.Do(t, l.Update(table, row, []string{"v"}, values[2:]))
	}
}

func randomSearch(rng *rand.Rand) (s lang.Search) {
	if rng.IntN(2) == 0 {
		s.Key = []lang.Value{randomValue(rng, 0)}
	}
	column := func() int { return []int{len(s.Key), rng.IntN(3)}[rng.IntN(2)] }
	for range rng.IntN(3) {
		c := column()
		s.Where = append(s.Where, lang.Condition{Column: c, Relation: lang.Relation(rng.IntN(5)), Value: randomValue(rng, c)})
	}
	for range rng.IntN(3) {
		s.Order = append(s.Order, lang.SortKey{Column: column(), Descending: rng.IntN(2) == 0})
	}
	return s
}

func compareWithScan(t *testing.T, l lang.Ledger, table *lang.Table, s lang.Search) {
	t.Helper()
	find := func(s lang.Search, most int) (rows [][3]lang.Value) {
		must.Do(t, l.Rows(table, s, func(r lang.Row) (_ bool, err error) {
			var values [3]lang.Value
			for i := 0; i < len(values) && err == nil; i++ {
				values[i], err = r.Value(i)
			}
			rows = append(rows, values)
			return len(rows) != most, err
		}))
		return rows
	}

	want := slices.DeleteFunc(find(lang.Search{Key: s.Key}, 0), func(row [3]lang.Value) bool {
		return slices.ContainsFunc(s.Where, func(c lang.Condition) bool { return !c.IsMetBy(row[c.Column]) })
	})
	for _, o := range slices.Backward(s.Order) {
		slices.SortStableFunc(want, func(a, b [3]lang.Value) int {
			if o.Descending {
				a, b = b, a
			}
			return lang.Compare(a[o.Column], b[o.Column])
		})
	}
	for _, most := range []int{100, 2} {
		if got, want := fmt.Sprint(find(s, most)), fmt.Sprint(want[:min(most, len(want))]); got != want {
			t.Fatalf("%+v finds %s, want %s", s, got, want)
		}
	}
}
