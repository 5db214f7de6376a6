package sqlquery_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// shop generates random rows and queries for a table with a column of each type. It draws values from small
// ranges, so that conditions often match.
type shop struct {
	*rand.Rand
	withExceptions bool // whether some values do not fit their column's type
}

var shopColumns = []string{"part", "n", "price", "name", "day", "at", "paid", "anything", "code"}

func (s shop) oneOf(all ...string) string { return all[s.IntN(len(all))] }

// literal returns a random SQL literal of the column's type.
func (s shop) literal(column string) string {
	switch column {
	case "id", "n":
		return fmt.Sprint(s.IntN(90) - 10)
	case "part":
		return fmt.Sprint(s.IntN(3))
	case "price":
		return fmt.Sprint(s.oneOf("", "", "-"), s.IntN(12), s.oneOf("", ".0", ".1", ".10", ".05", "00000000000000000000.5"))
	case "name": // some names share a prefix longer than an index entry
		return fmt.Sprint("'", s.oneOf("", "a", "A", "é", "0", strings.Repeat("x", 140)), s.oneOf("", "1", "10", "2", "b", " "), "'")
	case "day":
		return fmt.Sprintf("'2024-%02d-%02d'", 1+s.IntN(3), 1+s.IntN(20))
	case "at":
		return fmt.Sprintf("'2024-03-%02dT%02d:00:00%s'", 1+s.IntN(5), s.IntN(4), s.oneOf("Z", "+01:00", "-02:00", ".5Z"))
	case "paid":
		return s.oneOf("TRUE", "FALSE")
	case "code":
		return fmt.Sprintf("x'%s%s'", s.oneOf("", "00", "ff", "01"), s.oneOf("", "00", "ff"))
	}
	return s.literal(s.oneOf("n", "price", "name"))
}

func (s shop) value(column string) string {
	switch {
	case column != "part" && s.IntN(10) == 0:
		return "NULL"
	case s.withExceptions && (column == "price" || column == "n" || column == "day") && s.IntN(60) == 0:
		return s.oneOf("'n/a'", "'soon'")
	}
	return strings.Replace(s.literal(column), "000000000000000000000", "100000000000000000000", 1)
}

func (s shop) insert(table string, from, to int) string {
	var rows []string
	for id := from; id < to; id++ {
		row := fmt.Sprint(id)
		for _, c := range shopColumns {
			row += ", " + s.value(c)
		}
		rows = append(rows, "("+row+")")
	}
	return "PUT " + table + " (id, " + strings.Join(shopColumns, ", ") + ") VALUES " + strings.Join(rows, ", ") + ";"
}

// create creates the tables t and u in each repository. The types of the first columns are inferred from a
// CSV file, so that these columns accept exceptions.
func (s shop) create(t *testing.T, rows int, all ...repo.API) {
	script := ""
	for _, table := range []string{"t", "u"} {
		for _, r := range all {
			_, err := r.Import(t.Context(), strings.NewReader("id,part,n,price\n-1,0,1,1.5\n-2,0,1,2\n"),
				repo.ImportRequest{Table: table, Format: "csv", Key: []string{"id", "part"}})
			must.Do(t, err)
		}
		script += "ALTER TABLE " + table + " ADD name TEXT, ADD day DATE, ADD at TIMESTAMPTZ, ADD paid BOOL, ADD anything ANY, ADD code BYTES;"
	}
	script += s.insert("t", 0, rows) + s.insert("u", 0, 12)
	for _, r := range all {
		execute(t, r, script)
	}
}

func (s shop) condition(of string) string {
	column := s.oneOf(append(shopColumns, "id")...)
	other := func() string {
		switch s.IntN(20) {
		case 0:
			return s.oneOf("NULL", "'n/a'", "'2024-02'", "'2024-03-02 01:00'", "'5'", "2.5")
		case 1:
			return "(SELECT " + s.literal(column) + ")"
		}
		return s.literal(column)
	}
	switch s.IntN(12) {
	case 0:
		return of + column + " IN (" + other() + ", " + other() + ", " + other() + ")"
	case 1:
		return of + column + " BETWEEN " + other() + " AND " + other()
	case 2:
		return of + column + " IN (SELECT " + s.oneOf(column, column, "anything") + " FROM u WHERE id < 3)"
	case 3:
		return other() + s.oneOf(" < ", " = ", " != ") + of + column
	}
	return of + column + s.oneOf(" = ", " = ", " = ", " < ", " <= ", " > ", " >= ") + other()
}

func (s shop) where(of string) string {
	where := " WHERE " + s.condition(of)
	for s.IntN(3) == 0 {
		where += " AND " + s.condition(of)
	}
	return where
}

func (s shop) aggregates() string {
	var all []string
	for range 1 + s.IntN(3) {
		column := "t." + s.oneOf("n", "price", "name", "day", "at", "id")
		all = append(all, s.oneOf(
			"count(*)", "count("+column+")", "min("+column+")", "max("+column+")", "count(DISTINCT "+column+")", "count(*) FILTER (WHERE t.paid)",
			s.oneOf("sum", "avg", "total")+"("+s.oneOf("t.n", "t.price", "t.price * t.n - 1.5", "-t.n + t.id", "t.paid", "t.n / 3", "2")+")",
			"sum(t.price) FILTER (WHERE t.part = 1)", "t.name",
		))
	}
	return strings.Join(all, ", ")
}

// query returns a random query in which $t stands for the table t, and reports whether the order of its rows
// is determined.
func (s shop) query() (sql string, isOrdered bool) {
	by := s.oneOf("t.name", "t.price", "t.part", "t.paid", "t.at", "t.anything", "substr(t.day, 1, 7)", "t.part, t.n")
	on := s.oneOf("n", "price", "name", "day", "at", "anything", "code")
	join := s.oneOf("u JOIN $t", "u LEFT JOIN $t", "$t LEFT JOIN u") + " ON t." + on + " = u." + s.oneOf(on, on, on, "anything", "id")
	switch s.IntN(9) {
	case 0:
		return "SELECT " + s.aggregates() + " FROM $t" + s.oneOf("", s.where("")), true
	case 1, 2:
		return "SELECT " + by + ", " + s.aggregates() + " FROM $t" + s.oneOf("", s.where("")) + " GROUP BY " + by, true
	case 3:
		return "SELECT u.id, t.id FROM " + join + s.oneOf("", s.where("t.")), false
	case 4:
		return "SELECT u.part, count(*), sum(t.price), avg(t.n * u.price), count(t.day) FROM " + join + s.oneOf("",
			s.where("t.")) + " GROUP BY 1", true
	case 5:
		return "SELECT t.id, v.name FROM $t JOIN u v ON v.id = t." + s.oneOf("n", "price") + " AND v.part = t.part", false
	case 6:
		return "SELECT id, (SELECT " + s.oneOf("sum(t.n)", "count(*)", "t.id") + " FROM $t WHERE t." + on + " = u." + on + ") FROM u", true
	}
	return "SELECT id, price, day FROM $t" + s.where("") + s.oneOf("", "", " ORDER BY id DESC, part DESC", " LIMIT 3"), true
}

func sortedLines(text string) string {
	lines := strings.Split(text, "\n")
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// newIndexedRepo returns a repository that can store indexes, and the folder that holds them.
func newIndexedRepo(t testing.TB) (r *repo.Repo, derived string) {
	opts := repotest.Options(t)
	opts.DerivedPath = t.TempDir()
	return repotest.Init(t, faultfs.New(), opts), opts.DerivedPath
}

// TestAllWaysOfReadingAgree runs random queries on two repositories with the same history, only one of which
// has indexes. Both must give the same answer as SQLite does when it scans all rows without any optimization
// by aergo.
func TestAllWaysOfReadingAgree(t *testing.T) {
	for _, odd := range []bool{false, true} {
		s := shop{random.New(t), odd}
		indexed, _ := newIndexedRepo(t)
		plain := repotest.New(t)
		const rows = 280
		s.create(t, rows, indexed, plain)
		execute(t, indexed, "CREATE INDEX ON t (paid, price); CREATE INDEX ON t (part, name, n); CREATE INDEX ON t ("+
			strings.Join(shopColumns[1:], "); CREATE INDEX ON t (")+")")

		both := func(do func(r *repo.Repo)) { do(indexed); do(plain) }
		change := func(from int) {
			script := s.insert("t", from, from+3) + fmt.Sprintf("DELETE FROM t WHERE id = %d;", s.IntN(rows))
			for _, c := range shopColumns[1:] {
				script += fmt.Sprintf("PUT t (id, part, %s) SELECT id, part, %s FROM t WHERE id %% 97 = %d;", c, s.value(c), s.IntN(97))
			}
			both(func(r *repo.Repo) { execute(t, r, script) })
		}
		commit := func(r *repo.Repo) { repotest.Commit(t, r, "rows") }
		steps := []func(){
			func() {},
			func() { both(commit); change(1000) },
			func() {
				both(commit)
				both(func(r *repo.Repo) { repotest.CheckoutNew(t, r, "side") })
				change(2000)
				both(commit)
			},
			func() { both(func(r *repo.Repo) { repotest.Checkout(t, r, "master") }); change(3000); both(commit) },
			func() {
				both(func(r *repo.Repo) { _, err := r.Merge(t.Context(), repo.MergeRequest{Source: "side"}); must.Do(t, err) })
			},
		}
		for i, step := range steps {
			step()
			for range manyQueries.For(t) / 50 {
				at := ""
				if i > 1 {
					at = s.oneOf("", "", "side", "HEAD~1")
				}
				sql, isOrdered := s.query()
				compareAccessPaths(t, indexed, plain, at, sql, isOrdered)
			}
		}
	}
}

func compareAccessPaths(t *testing.T, indexed, plain *repo.Repo, at, sql string, isOrdered bool) {
	t.Helper()
	ask := func(r *repo.Repo, table string) string {
		got := answer(t, r, at, strings.ReplaceAll(sql, "$t", table))
		switch {
		case strings.HasPrefix(got, "error: "):
			return got[strings.LastIndex(got, ": "):]
		case !isOrdered:
			return sortedLines(got)
		}
		return got
	}

	want := ask(plain, "(SELECT * FROM t LIMIT -1 OFFSET 0) t")
	for name, r := range map[string]*repo.Repo{"with indexes": indexed, "without": plain} {
		if got := ask(r, "t"); got != want {
			t.Fatalf("%s at %q, %s:\n got %.900s\nwant %.900s",
				sql, at, name, strings.ReplaceAll(got, "\n", "; "), strings.ReplaceAll(want, "\n", "; "))
		}
	}
}

func TestBareColumnBesideNullExtremeComesFromLastRow(t *testing.T) {
	r := repotest.New(t)
	execute(t, r, "CREATE TABLE t (id INT PRIMARY KEY, name TEXT, n INT); INSERT INTO t (id, name) VALUES (1, 'a'), (2, 'b'), (3, 'a')")
	for _, extreme := range []string{"min(n)", "max(n)", "max(DISTINCT n)"} {
		compareAccessPaths(t, r, r, "", "SELECT name, "+extreme+" FROM $t GROUP BY n", true)
	}
}

func TestHashedSearchKeepsADescendingOrder(t *testing.T) {
	r := repotest.New(t)
	execute(t, r, "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t SELECT i, i % 3 FROM generate_series(1, 2000) i")
	cases{{"SELECT DISTINCT (SELECT t.id FROM t WHERE t.n = u.n ORDER BY id DESC LIMIT 1) FROM t u", "1999; 2000; 1998"}}.check(t, r, "")
}
