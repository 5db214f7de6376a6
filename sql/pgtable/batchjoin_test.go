package pgtable_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/sql/builtin"
	"aergo/sql/pgparse"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// shop makes random tables and joins. Its values come from small ranges, so that conditions often match.
type shop struct{ *rand.Rand }

func (s shop) oneOf(all ...string) string { return all[s.IntN(len(all))] }

func (s shop) value(column string) string {
	switch column {
	case "price":
		return fmt.Sprint(s.IntN(12), s.oneOf(".0", ".1", ".10", ".05"))
	case "name":
		return s.oneOf("a", "A", "é", "b") + s.oneOf("", "1", "10")
	case "day":
		return fmt.Sprintf("2024-03-%02d", 1+s.IntN(20))
	case "paid":
		return s.oneOf("true", "false")
	}
	return fmt.Sprint(s.IntN(60) - 10)
}

// create makes the large table t, and u, v and w with a key of two integers, one integer and a text.
func (s shop) create(t *testing.T) *repo.Repo {
	r := repotest.New(t)
	for _, each := range []struct {
		name, key string
		rows      int
	}{{"t", "id", 2500}, {"u", "id,part", 90}, {"v", "id", 40}, {"w", "name", 7}} {
		file := "id,part,name,n,price,day,paid\n"
		for i := range each.rows {
			cells := []string{fmt.Sprint(i), fmt.Sprint(s.IntN(3)), s.value("name")}
			if each.name == "w" {
				cells[2] = []string{"a", "A", "é", "b", "a1", "é10", "c"}[i]
			}
			for _, column := range []string{"n", "price", "day", "paid"} {
				cells = append(cells, s.oneOf("", s.value(column), s.value(column), s.value(column)))
			}
			file += strings.Join(cells, ",") + "\n"
		}
		req := repo.ImportRequest{Table: each.name, Format: "csv", Key: strings.Split(each.key, ",")}
		_, err := r.Import(t.Context(), strings.NewReader(file), req)
		must.Do(t, err)
	}
	return r
}

// join returns a query that joins t with up to two tables. Most joins are on keys, and some only resemble
// such a join.
func (s shop) join() string {
	names, from := []string{"t"}, "t"
	var where []string
	for i := range s.IntN(3) {
		table, name := s.oneOf("u", "v", "v", "w", "t"), fmt.Sprint("x", i)
		on := map[string]string{"u": "$a.id = $b.n AND $b.part = $a.part", "w": "$b.name = $a.name"}[table]
		if on == "" {
			on = "$a.id = $b.n"
		}
		if s.IntN(4) == 0 {
			on = s.oneOf("$a.id = $b.price", "$a.id = $b.n", on+" AND $a.n = $b.n", on+" AND $a.n > 9", on+" AND $b.n > 9", on+" AND $a.id = $b.id")
		}
		on = strings.NewReplacer("$a", name, "$b", s.oneOf(names...)).Replace(on)
		from, names = from+s.oneOf(" JOIN ", " LEFT JOIN ")+table+" "+name+" ON "+on, append(names, name)
	}

	column := func() string { return s.oneOf("id", "n", "price", "name", "day", "paid") }
	for s.IntN(3) == 0 {
		c := column()
		where = append(where, s.oneOf(names...)+"."+c+s.oneOf(" = ", " < ", " <= ", " > ", " >= ", " <> ")+"'"+s.value(c)+"'")
	}
	columns := []string{"t.id"}
	for _, name := range names {
		columns = append(columns, name+"."+s.oneOf(column(), column(), "*"))
	}
	return "SELECT " + strings.Join(columns, ", ") + " FROM " + from + " WHERE " + strings.Join(append(where, "t.id >= 0"), " AND ")
}

// answer returns the encoded rows of a query, its error, and the number of columns with left out values.
func answer(t *testing.T, r *repo.Repo, sql string) (rows []string, leftOut int) {
	err := r.Query(t.Context(), repo.QueryRequest{SQL: sql, LeftOut: true}, func(row repo.QueryRow) error {
		if row.Values != nil {
			rows = append(rows, fmt.Sprintf("%x", row.Values))
		}
		leftOut += len(row.LeftOut)
		return nil
	})
	return append(rows, fmt.Sprint(err)), leftOut
}

func isBatchJoin(t *testing.T, r *repo.Repo, sql string) bool {
	tree, err := pgparse.Parse(sql)
	must.Do(t, err)
	w := &sqledit.Workspace{Source: builtin.Source{Repo: r.Inside()}, MemoryBytes: 64 << 20}
	db := pgtable.Open(t.Context(), w, pgtable.Options{Env: &pgtype.Env{}})
	defer db.Close()
	plan, err := db.Compile(tree, nil)
	must.Do(t, err)
	is, err := plan.IsBatchJoin()
	must.Do(t, err)
	return is
}

// OFFSET 0 keeps a query from running in batches. In the second half, the values that do not fit come late,
// so that the ordinary plan takes over after many rows.
func TestBatchJoinsGiveTheRowsOfTheOrdinaryPlan(t *testing.T) {
	s := shop{random.New(t)}
	r := s.create(t)
	rounds, inBatches := max(120, tier.Rounds(t, 700)), 0
	for i := range rounds {
		if i == rounds/2 {
			repotest.Script(t, r, `PUT t (id, n, day) VALUES (2400, 'n/a', 'soon'), (2450, 100000000000000000000, NULL);
				PUT v (id, price) VALUES (30, '?')`)
		}
		sql := s.join()
		got, gotLeftOut := answer(t, r, sql)
		want, wantLeftOut := answer(t, r, sql+" OFFSET 0")
		if !slices.Equal(got, want) || gotLeftOut != wantLeftOut {
			t.Fatalf("%s\n got %d rows, %d: %.300q\nwant %d rows, %d: %.300q",
				sql, len(got), gotLeftOut, got[len(got)-1], len(want), wantLeftOut, want[len(want)-1])
		}
		if isBatchJoin(t, r, sql) {
			inBatches++
		}
	}
	if inBatches < rounds/4 {
		t.Errorf("only %d of %d queries ran in batches", inBatches, rounds)
	}
}
