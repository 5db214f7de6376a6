package sqlquery_test

import (
	"strconv"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table/value"
)

// answer runs a query at a revision and returns one line for each row, with | between the values. If the
// query fails, answer returns "error: " and the message.
func answer(t testing.TB, r repo.API, at, sql string) string {
	t.Helper()
	var lines []string
	err := r.Query(t.Context(), repo.QueryRequest{SQL: sql, At: at, Dialect: "aergo"}, func(row repo.QueryRow) error {
		if row.Columns != nil {
			return nil
		}
		var cells []string
		for _, v := range row.Values {
			cells = append(cells, string(value.AppendJSON(nil, v)))
		}
		lines = append(lines, strings.Join(cells, "|"))
		return nil
	})
	if err != nil {
		return "error: " + err.Error()
	}
	return strings.Join(lines, "\n")
}

// cases lists pairs of a statement and its expected result.
type cases [][2]string

func (all cases) check(t *testing.T, r repo.API, at string) {
	t.Helper()
	for _, c := range all {
		if got := answer(t, r, at, c[0]); got != strings.ReplaceAll(c[1], "; ", "\n") {
			t.Errorf("%s\n got %s\nwant %s", c[0], strings.ReplaceAll(got, "\n", "; "), c[1])
		}
	}
}

// load imports tables from CSV texts, keyed by table name. The first column of each is its key.
func load(t testing.TB, r repo.API, tables map[string]string) {
	t.Helper()
	for name, csv := range tables {
		key, _, _ := strings.Cut(csv, ",")
		_, err := r.Import(t.Context(), strings.NewReader(csv), repo.ImportRequest{Table: name, Format: "csv", Key: []string{key}})
		must.Do(t, err)
	}
}

// TestDigitsThatAreNoNumbers checks that texts that look like numbers, such as the postal code "02134", stay
// texts in an untyped column that also holds numbers.
func TestDigitsThatAreNoNumbers(t *testing.T) {
	r := repotest.New(t)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"zip":"02134"}}`,
		`{"op":"put","table":"t","key":"b","fields":{"zip":10001}}`, `{"op":"put","table":"t","key":"c","fields":{"zip":"1e5"}}`,
		`{"op":"put","table":"t","key":"d","fields":{"zip":2134}}`)
	cases{
		{"SELECT zip FROM t", `"02134"; 10001; "1e5"; 2134`},
		{"SELECT zip, count(*) FROM t GROUP BY zip ORDER BY zip", `2134|1; 10001|1; "02134"|1; "1e5"|1`},
		{"SELECT coalesce(zip, 0), iif(key = 'a', zip, 5), max(zip), zip + 1 FROM t WHERE key = 'a'", `"02134"|"02134"|"02134"|2135`},
		{"SELECT 5 UNION SELECT zip FROM t WHERE key < 'c' ORDER BY 1", `5; 10001; "02134"`},
		{"SELECT after FROM aergo_diff('t') WHERE key = 'a'", `"02134"`},
	}.check(t, r, "")
}

// TestTablesOfHistory checks that the history functions ignore the case of a table's name, as SQL does, and
// report a missing table.
func TestTablesOfHistory(t *testing.T) {
	r := repotest.New(t)
	repotest.Apply(t, r, `{"op":"put","table":"stock","key":"a","fields":{"n":1}}`)
	repotest.Commit(t, r, "one")
	cases{
		{"SELECT after FROM aergo_diff('Stock', 'HEAD~1', 'HEAD')", "1"},
		{"SELECT after FROM aergo_history('STOCK', 'a')", "1"},
		{"SELECT value FROM aergo_blame('Stock', 'a')", "1"},
		{"SELECT after FROM aergo_diff('stock')", ""},
		{"SELECT after FROM aergo_diff('stok')", `error: table "stok": table not found`},
		{"SELECT after FROM aergo_diff('stok', 'HEAD~1', 'HEAD')", `error: table "stok": table not found`},
	}.check(t, r, "")
	repotest.Apply(t, r, `{"op":"del","table":"stock","key":"a"}`)
	cases{{"SELECT kind FROM aergo_diff('STOCK')", `"removed"`}}.check(t, r, "")
}

// TestScriptsAreBounded runs a script of the maximum size, and one that is a byte longer.
func TestScriptsAreBounded(t *testing.T) {
	r := repotest.New(t)
	longest := "SELECT 1" + strings.Repeat(" ", repo.MaxQueryBytes-len("SELECT 1"))
	cases{{longest, "1"}, {longest + " ", "error: line 1, column 1: the script has more than 16 MiB"}}.check(t, r, "")
}

func TestQueriesComputeExactlyWithDecimalsAndBigIntegers(t *testing.T) {
	r := repotest.New(t)
	load(t, r, map[string]string{
		"p": "id,price,n,note\n1,1.10,5,a\n2,2.675,-3,b\n3,1.1,7,a\n4,100000000000000000.25,2,c\n",
		"w": "id,wei,small\n1,5,1\n2,99999999999999999999999999,2\n3,-99999999999999999999999999,3\n",
	})
	cases{
		{"SELECT sum(price) FROM p", "100000000000000005.125"},
		{"SELECT sum(price), avg(price), total(price) FROM p WHERE id < 4", "4.875|1.625|4.875"},
		{
			"SELECT price * n, price + n, price - n, price / n, price % n, -price FROM p WHERE id = 2",
			"-8.025|-0.325|5.675|-0.891666667|2.675|-2.675",
		},
		{"SELECT round(price, 2), round(price), abs(-price), floor(price), ceil(price) FROM p WHERE id = 2", "2.68|3|2.675|2|3"},
		{"SELECT id FROM p WHERE price = 1.1", "1; 3"},
		{"SELECT id FROM p WHERE price > 2.6749 AND price < 2.6751", "2"},
		{"SELECT id FROM p WHERE price IN (1.100, 2)", "1; 3"},
		{"SELECT id FROM p WHERE price BETWEEN 1.1 AND 2", "1; 3"},
		{"SELECT id FROM p ORDER BY price DESC, id", "4; 2; 1; 3"},
		{"SELECT price, count(*) FROM p GROUP BY price ORDER BY 1", "1.10|2; 2.675|1; 100000000000000000.25|1"},
		{"SELECT DISTINCT price FROM p ORDER BY price LIMIT 2", "1.10; 2.675"},
		{"SELECT min(price), max(price), max(price, n, 3) FROM p WHERE id = 2", "2.675|2.675|3"},
		{
			"SELECT note, sum(price * n) AS s FROM p GROUP BY note HAVING sum(price * n) > 0 ORDER BY s", "\"a\"|13.20; \"c\"|200000000000000000.50",
		},
		{"SELECT x FROM (SELECT price * 2 AS x FROM p) WHERE x > 5 AND x < 6", "5.350"},
		{"SELECT 0.1 + 0.2 = 0.3, 1 = 1.0, 1 < 1.5, 1e3, 100 * 1.1, 1 / 3, 7 / 2, 7 % 4", "true|true|true|1000|110.0|0.333333|3.5|3"},
		{
			"SELECT 9223372036854775807 + 1, -9223372036854775807 - 2, 9223372036854775807 * 10",
			"9223372036854775808|-9223372036854775809|92233720368547758070",
		},
		{"SELECT 99999999999999999999999 + 1, 5 + NULL, 1 / 0, 5 % 0", "100000000000000000000000|null|null|null"},
		{"SELECT a.id FROM p a JOIN p b ON a.n = b.price", ""},
		{
			"SELECT CAST(price AS INTEGER), CAST(price AS TEXT), CAST('12.345' AS DECIMAL(10,2)), CAST(n AS INTEGER) FROM p WHERE id = 2",
			`2|"2.675"|12.35|-3`,
		},
		{
			"SELECT typeof(price), typeof(n), typeof(note), typeof(price * 2), typeof(1.5), 1_000 + 1 FROM p WHERE id = 1",
			`"decimal"|"integer"|"text"|"decimal"|"decimal"|1001`,
		},
		{"SELECT CAST('2026-01-31' AS DATE), '2026-02' > '2026-01-31'", `"2026-01-31"|true`},
		{
			"SELECT coalesce(NULL, price), ifnull(price, 0), iif(n > 0, price, 0), CASE WHEN n < 0 THEN 0 ELSE price END FROM p WHERE id = 1",
			"1.10|1.10|1.10|1.10",
		},
		{"SELECT json_object('p', price, 'n', n), json_group_array(price) FROM p WHERE id = 2", `{"n":-3,"p":2.675}|[2.675]`},
		{"SELECT id, sum(price) OVER (ORDER BY id ROWS 1 PRECEDING) FROM p WHERE id < 4", "1|1.10; 2|3.775; 3|3.775"},
		{"SELECT count(price) FILTER (WHERE price > 2), sum(DISTINCT price) FROM p WHERE id < 4", "1|3.775"},
		{"SELECT count(ALL id), max(ALL id) FROM p WHERE id < 4", "3|3"},
		// Integers of more than 64 bits.
		{"SELECT wei FROM w ORDER BY wei", "-99999999999999999999999999; 5; 99999999999999999999999999"},
		{
			"SELECT sum(wei), max(wei), wei + small FROM w WHERE id = 2",
			"99999999999999999999999999|99999999999999999999999999|100000000000000000000000001",
		},
		{"SELECT id FROM w WHERE wei = 99999999999999999999999999", "2"},
		{"SELECT id FROM w WHERE wei > 99999999999999999999999998", "2"},
		{"SELECT small, wei * small FROM w WHERE wei < 6 ORDER BY id", "1|5; 3|-299999999999999999999999997"},
		{
			"WITH RECURSIVE f(n, x) AS (SELECT 1, 1 UNION ALL SELECT n + 1, x * (n + 1) FROM f WHERE n < 25) SELECT max(x) FROM f",
			"15511210043330985984000000",
		},
	}.check(t, r, "")
}

func TestKeysAndOrder(t *testing.T) {
	r := repotest.New(t)
	load(t, r, map[string]string{"n": "id,v\n1,a\n2,b\n3,c\n10,d\n-5,e\n", "w": "id,v\nA,1\nb,2\nB,3\nc,4\n"})
	_, err := r.Import(t.Context(), strings.NewReader("region,sku,v\neu,1,a\neu,2,b\nus,1,c\nus,3,d\n"),
		repo.ImportRequest{Table: "two", Format: "csv", Key: []string{"region", "sku"}})
	must.Do(t, err)
	cases{
		{"SELECT id FROM n ORDER BY id", "-5; 1; 2; 3; 10"},
		{"SELECT id FROM n ORDER BY id DESC LIMIT 2", "10; 3"},
		{"SELECT id FROM n WHERE id < 3 ORDER BY id DESC", "2; 1; -5"},
		{"SELECT min(id), max(id) FROM n", "-5|10"},
		{"SELECT max(id) FROM n", "10"},
		{"SELECT v FROM n WHERE id = 3 OR id = 10 OR v = 'a' ORDER BY 1", `"a"; "c"; "d"`},
		{"SELECT v FROM n WHERE id IN (10, 2, 2, 7) ORDER BY id DESC", `"d"; "b"`},
		{"SELECT v FROM n WHERE id = '3'", `"c"`},
		{"SELECT v FROM n WHERE id = 3.0", `"c"`},
		{"SELECT v FROM n WHERE id > 2.5 AND id < 9.5", `"c"`},
		{"SELECT v FROM n WHERE id = 'x' OR id = NULL", ""},
		{"SELECT count(*) FROM n WHERE id > 1 AND id <= 10", "3"},
		{"SELECT count(*) FROM n WHERE 1 < id", "3"},
		{"SELECT count(*) FROM n WHERE id BETWEEN -5 AND 2", "3"},
		{"SELECT count(*) FROM n WHERE id > 5 AND id < 2", "0"},
		{"SELECT count(*) AS c FROM n WHERE id = 3 AND v = 'x'", "0"},
		{"SELECT count(*), count(*) FROM n LIMIT 1", "5|5"},
		{"SELECT (SELECT count(*) FROM n) - (SELECT count(*) FROM w WHERE id >= 'B')", "2"},
		{"SELECT id FROM w WHERE id = 'B'", `"B"`},
		{"SELECT id FROM w WHERE id = 'B' COLLATE nocase ORDER BY v", `"b"; "B"`},
		{"SELECT id FROM w WHERE id > 'B' ORDER BY id DESC", `"c"; "b"`},
		{"SELECT v FROM two WHERE region = 'eu' AND sku >= 2", `"b"`},
		{"SELECT v FROM two WHERE region = 'us' ORDER BY sku DESC", `"d"; "c"`},
		{"SELECT v FROM two ORDER BY region DESC, sku", `"c"; "d"; "a"; "b"`},
		{"SELECT v FROM two ORDER BY region DESC, sku DESC", `"d"; "c"; "b"; "a"`},
		{"SELECT v FROM two WHERE sku = 1 ORDER BY region", `"a"; "c"`},
		{"SELECT count(*) FROM two WHERE region = 'eu'", "2"},
		{"SELECT count(*) FROM two WHERE region = 'eu' AND sku < 2", "1"},
		{"SELECT count(*) FROM two WHERE sku = 1", "2"},
		{
			"SELECT a.v, b.v FROM two a LEFT JOIN two b ON b.region = a.region AND b.sku = a.sku + 1 ORDER BY 1",
			`"a"|"b"; "b"|null; "c"|null; "d"|null`,
		},
	}.check(t, r, "")
}

func TestRevisionsAndFields(t *testing.T) {
	r := repotest.New(t)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":1,"x":{"city":"Rome"},"tags":["p","q"]}}`,
		`{"op":"put","table":"t","key":"b","fields":{"n":2.5,"Key":true}}`)
	repotest.Commit(t, r, "first")
	_, err := r.CreateTag(t.Context(), "v1", "", "")
	must.Do(t, err)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":"many"}}`,
		`{"op":"put","table":"t","key":7,"fields":{"n":3}}`, `{"op":"put","table":"later","key":"k","fields":{}}`)
	cases{
		{"SELECT * FROM t AS OF 'v1'", `"a"|null|1|["p","q"]|"Rome"; "b"|true|2.5|null|null`},
		{"SELECT key, n FROM t ORDER BY n", `"b"|2.5; "7"|3; "a"|"many"`},
		{"SELECT key, n FROM t AS OF v1 x WHERE x.n > 2", `"b"|2.5`},
		{"SELECT t.x.city, x.city, \"x.city\" FROM t WHERE x.city IS NOT NULL", `"Rome"|"Rome"|"Rome"`},
		{"SELECT value FROM t, json_each(tags) ORDER BY 1 DESC", `"q"; "p"`},
		{"SELECT tags ->> 1, tags -> 0, json_array(tags, n) FROM t AS OF 'v1' WHERE key = 'a'", `"q"|"p"|[["p","q"],1]`},
		{"SELECT now.key FROM t now LEFT JOIN t('v1') old USING (key) WHERE old.key IS NULL", `"7"`},
		{"SELECT l.height, count(o.key) FROM aergo_log l LEFT JOIN t(l.block) o GROUP BY 1", "0|0; 1|2"},
		{"WITH t AS (SELECT key, n FROM t WHERE n > 2) SELECT count(*) FROM t", "3"},
		{"SELECT name, row_count FROM aergo_tables", `"later"|1; "t"|3`},
		{"SELECT name, row_count FROM aergo_tables('v1')", `"t"|2`},
		{"SELECT name FROM aergo_tags UNION ALL SELECT name FROM aergo_branches WHERE current", `"v1"; "master"`},
		{"SELECT key, field, before, after FROM aergo_diff('t', 'v1')", `"7"|"n"|null|3; "a"|"n"|1|"many"`},
		{"SELECT field, value, height FROM aergo_blame('t', 'a') ORDER BY 1", `"n"|1|1; "tags"|["p","q"]|1; "x.city"|"Rome"|1`},
		{"SELECT count(*) FROM later AS OF 'v1'", `error: line 1, column 22: table "later": table not found`},
		{"SELECT height FROM aergo_log('v1') WHERE height > 0", "1"},
		{"SELECT COUNT(*) FROM Later AS L", "1"},
		{"SELECT * FROM aergo_excluded", ""},
		{"SELECT sum(n) FROM t", "error: line 1, column 1: 'many' is not a number"},
	}.check(t, r, "")
	cases{{"SELECT sum(n), count(*) FROM t", "3.5|2"}, {"SELECT max(height) FROM aergo_log", "1"}}.check(t, r, "v1")
}

// TestQueriesReadVeryWideTablesAndLongValues queries a table with a long value, which is stored outside its
// row, and a table with more columns than SQLite supports.
func TestQueriesReadVeryWideTablesAndLongValues(t *testing.T) {
	r := repotest.New(t)
	names, cells := []string{"id"}, []string{"1"}
	for i := range 2_500 {
		names, cells = append(names, "c"+strconv.Itoa(i)), append(cells, strconv.Itoa(i))
	}
	long := strings.Repeat("0123456789", 100_000)
	load(t, r, map[string]string{
		"wide": strings.Join(names, ",") + "\n" + strings.Join(cells, ",") + "\n",
		"docs": "id,text\n1,short\n2," + long + "\n",
	})
	cases{
		{"SELECT id, c7 + c2499, w.c8 FROM wide w WHERE c1000 = 1000", "1|2506|8"},
		{"SELECT count(*) FROM wide", "1"},
		{"SELECT * FROM wide", "error: line 1, column 15: wide has more columns than a query can show"},
		{"SELECT length(text), substr(text, 999999) FROM docs ORDER BY id DESC LIMIT 1", `1000000|"89"`},
		{"SELECT id FROM docs WHERE text LIKE '%8901%'", "2"},
		{"SELECT length(after) FROM aergo_diff('docs') WHERE key = 2", "1000000"},
	}.check(t, r, "")
}

// TestColumnsThatChange queries rows that were written before one column was renamed and another dropped.
func TestColumnsThatChange(t *testing.T) {
	r := repotest.New(t)
	load(t, r, map[string]string{"p": "id,price,note\n1,1.10,a\n2,2.20,b\n"})
	repotest.Commit(t, r, "first")
	_, err := r.CreateTag(t.Context(), "v1", "", "")
	must.Do(t, err)
	_, err = r.ChangeSchema(t.Context(),
		repo.SchemaChange{Table: "p", Rename: []repo.ColumnRename{{From: "price", To: "amount"}}, Drop: []string{"note"}})
	must.Do(t, err)
	repotest.Commit(t, r, "second")
	cases{
		{"SELECT * FROM p", "1|1.10; 2|2.20"},
		{"SELECT new.amount - old.price, old.note FROM p new JOIN p AS OF 'v1' old USING (id)", `0.00|"a"; 0.00|"b"`},
		{"SELECT sum(amount) FROM p WHERE amount > 2", "2.20"},
		{"SELECT field, after FROM aergo_history('p', 2) WHERE after > 1 AND after < 3", `"amount"|2.20`},
	}.check(t, r, "")
}

// TestGroupByKeepsNullEmptyAndDifferentlyCasedTextApart groups rows by a text column with missing and empty
// values, values that differ only in case, and a value that looks like a number.
func TestGroupByKeepsNullEmptyAndDifferentlyCasedTextApart(t *testing.T) {
	r := repotest.New(t)
	load(t, r, map[string]string{
		"p": "id,town,n,note\n1,Rome,5,a\n2,Oslo,-3,b\n3,,7,a\n4,Rome,2,\n5,rome,1,c\n6,12,4,c\n7,Ätna,3,d\n8,Rome,5,a\n",
		"q": "town,land\nRome,it\nOslo,no\n",
	})
	// An empty cell of CSV is null, so JSON brings the empty texts.
	const rows = `[{"id":3,"town":"","n":7,"note":"a"},{"id":4,"town":"Rome","n":2,"note":""},{"id":9,"n":8}]`
	_, err := r.Import(t.Context(), strings.NewReader(rows), repo.ImportRequest{Table: "p", Format: "json"})
	must.Do(t, err)
	cases{
		{"SELECT town, count(*), sum(n) FROM p GROUP BY town", `null|1|8; ""|1|7; "12"|1|4; "Oslo"|1|-3; "Rome"|3|12; "rome"|1|1; "Ätna"|1|3`},
		{"SELECT town FROM p GROUP BY town ORDER BY town LIMIT 2", `null; ""`},
		{"SELECT town FROM p GROUP BY town ORDER BY town DESC LIMIT 1", `"Ätna"`},
		{"SELECT town, count(*) FROM p WHERE id > 3 GROUP BY town HAVING count(*) > 1", `"Rome"|2`},
		{
			"SELECT town, group_concat(id), max(id), count(DISTINCT note) FROM p GROUP BY town HAVING sum(n) > 7",
			`null|"9"|9|0; "Rome"|"1,4,8"|8|2`,
		},
		{"SELECT DISTINCT town FROM p ORDER BY town LIMIT 3", `null; ""; "12"`},
		{"SELECT count(*) FROM (SELECT DISTINCT town FROM p)", "7"},
		{"SELECT town, note, count(*) FROM p WHERE town = 'Rome' GROUP BY town, note", `"Rome"|""|1; "Rome"|"a"|2`},
		{"SELECT town COLLATE nocase, count(*) FROM p GROUP BY town COLLATE nocase HAVING count(*) > 1", `"Rome"|4`},
		{"SELECT p.town, land, sum(n) FROM p JOIN q USING (town) GROUP BY p.town", `"Oslo"|"no"|-3; "Rome"|"it"|12`},
		{"SELECT a.town, count(*) FROM p a JOIN p b ON a.note = b.note GROUP BY a.town ORDER BY 2 DESC, 1 LIMIT 2", `"Rome"|7; ""|3`},
	}.check(t, r, "")
}
