package gateway

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/repo"
)

func queryURL(repository, sql, more string) string {
	return "/api/v1/repositories/" + repository + "/-/query?sql=" + url.QueryEscape(sql) + more
}

// TestQueriesAnswerInEachFormatAndExplainErrors checks each output format, and the errors for invalid
// queries.
func TestQueriesAnswerInEachFormatAndExplainErrors(t *testing.T) {
	t.Parallel()
	g := newWorld(t).gateway()
	for _, c := range []struct {
		sql, more string
		status    int
		want      string
	}{
		{
			"SELECT code, name FROM codecs WHERE code < '0x0112'", "", 200,
			`{"columns":[{"name":"code","type":"text"},{"name":"name","type":"text"}],"rows":[["0x00","identity"],["0x0111","udp"]],"more":false}`,
		},
		{
			"SELECT code, name FROM codecs",
			"&limit=1", 200, `{"columns":[{"name":"code","type":"text"},{"name":"name","type":"text"}],"rows":[["0x00","identity"]],"more":true}`,
		},
		{"SELECT 1 AS a, NULL AS a, 0.10 AS b", "&format=jsonl", 200, `{"a":1,"a:2":null,"b":0.10}`},
		{`SELECT 1 AS a, 2 AS a, 3 AS "a:2"`, "&format=jsonl", 200, `{"a":1,"a:2":2,"a:2:2":3}`},
		{"SELECT 1 AS a, NULL AS b, 'x, y' AS c", "&format=csv", 200, "a,b,c\n1,,\"x, y\""},
		{"SELECT 1 WHERE false", "", 200, `{"columns":[{"name":"?column?","type":"integer"}],"rows":[],"more":false}`},
		{"SELECT nme FROM codecs", "", 400, "the columns of codecs are"},
		{"SELECT name + 1 FROM codecs", "", 400, "operator does not exist"},
		{"SELECT NULL AS a UNION ALL SELECT 'x'", "&format=csv", 200, "a\n\"\"\nx"},
		{"SELECT '=A1' AS a", "&format=csv", 400, "row 1, column a: in CSV, a spreadsheet would run"},
		{"SELECT 'x' AS a UNION ALL SELECT '=A1'", "&format=csv", 400, "format=csv-as-is"},
		{"SELECT 'x' AS a UNION ALL SELECT '=A1'", "&format=csv&limit=1", 200, "a\nx"},
		{`SELECT 1 AS "=A1"`, "&format=csv", 400, "the header"},
		{"SELECT '=A1' AS a", "&format=csv-as-is", 200, "a\n=A1"},
		{"SELECT '=A1' AS a", "&format=spreadsheet", 200, "\ufeffa\n'=A1"},
		{"SELECT sum(name) FROM codecs", "&format=csv", 400, "sum(text) does not exist"},
		{"SELECT code, median(2.5) AS left FROM codecs WHERE codecs MATCH 'IDENT*' GROUP BY 1", "&format=csv", 200, "code,left\n0x00,2.5"},
		{"CREATE VIEW v AS SELECT 1", "", 400, "CREATE is not allowed here"},
		{"DELETE FROM codecs", "", 400, "DELETE is not allowed here"},
		{
			"SELECT name, 7 / 2 AS n, now() > $1::date AS later FROM codecs WHERE name ILIKE 'IDENT%'",
			`&format=jsonl&params=["2000-01-01"]`, 200, `{"name":"identity","n":3,"later":true}`,
		},
		{"WITH d AS (DELETE FROM codecs) SELECT 1", "", 400, "only queries can be run"},
		{"SELECT 1; SELECT 2", "", 400, "there are 2 statements"},
		{"SELECT * FROM nothing", "", 404, "does not exist"},
		{"SELECT * FROM codecs AS OF 'HEAD@{1}'", "", 404, "no-revision"},
		{"SELECT", "", 400, "without columns"},
		{"SELECT 1", "&dialect=mysql", 400, "there is no SQL dialect"},
		{"SELECT 1; SELECT 2", "", 400, "there are 2 statements"},
		{"SELECT 1", "&format=xml", 400, "format must be json, jsonl, csv, spreadsheet or csv-as-is"},
		{"SELECT 1", "&limit=0", 400, "limit must be a number"},
		{"SELECT * FROM nothing", "&dialect=aergo", 404, "table not found"},
		{"SELECT * FROM codecs AS OF 'nothing'", "", 404, "no-revision"},
	} {
		out := tryGet(t, g, "", queryURL("codecs", c.sql, c.more))
		if body := out.Body.String(); out.Code != c.status || !strings.Contains(body, c.want) {
			t.Errorf("%s%s: %d %s\nwant %d %s", c.sql, c.more, out.Code, body, c.status, c.want)
		}
	}
}

// TestQueriesCannotReachUnreadableBranch checks that the queries of bob, who may read only one branch, cannot
// reach another branch.
func TestQueriesCannotReachUnreadableBranch(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	g := w.gateway()
	heads := map[string]string{}
	all, _, err := w.repos["shared"].Branches(t.Context())
	must.Do(t, err)
	for _, b := range all {
		heads[string(b.Name)] = b.Head.String()
	}
	if out := get(t, g, "bob", queryURL("shared", "SELECT name FROM aergo_branches UNION ALL SELECT name FROM aergo_tags",
		"")); !strings.Contains(out.Body.String(), `"rows":[["open"],["open-tag"]]`) {
		t.Error(out.Body)
	}
	for name, head := range heads {
		for _, rev := range []string{name, head, head[:12]} {
			for _, sql := range []string{
				"SELECT count(*) FROM t AS OF 'REV'",
				"SELECT count(*) FROM aergo_log('REV')", "SELECT * FROM aergo_tables('REV')", "SELECT * FROM aergo_columns('REV')",
				"SELECT * FROM aergo_diff('', 'REV')", "SELECT * FROM aergo_diff('', '', 'REV')",
				"SELECT * FROM aergo_excluded('REV')", "SELECT * FROM aergo_history('t', 'a', 'REV')",
				"SELECT * FROM aergo_changes('t', 'REV')", "SELECT * FROM aergo_changes('t', 'REV..open')",
				"SELECT * FROM aergo_diff_t('REV', 'open')", "SELECT * FROM aergo_diff_t('open', 'REV')", "SELECT * FROM aergo_history_t('REV')",
				"SELECT count(*) FROM (SELECT 'REV' AS x) r, aergo_diff_t(r.x, 'open')", "SELECT * FROM aergo_status('REV')",
				"SELECT * FROM aergo_blame('t', 'a', 'REV')", "SELECT count(*) FROM (SELECT 'REV' AS x) r, t(r.x)",
			} {
				out := tryGet(t, g, "bob", queryURL("shared", strings.ReplaceAll(sql, "REV", rev), ""))
				if want := map[bool]int{true: http.StatusOK, false: http.StatusNotFound}[name == "open"]; out.Code != want {
					t.Errorf("%s at %s: %d %s", sql, name, out.Code, out.Body)
				}
			}
		}
	}
}

// TestQueriesAreBounded runs queries that would use unbounded time or memory, and checks that a response that
// fails midway does not look complete.
func TestQueriesAreBounded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	small := w.gateway(func(o *Options) { o.Timeout, o.limits = time.Hour, limits{queryTime: time.Hour, queryMemory: 8 << 20} })
	short := w.gateway(func(o *Options) { o.limits = limits{queryTime: 100 * time.Millisecond} })
	const endless = "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c) SELECT "
	for _, c := range []struct {
		g    *Gateway
		sql  string
		want int
	}{
		{short, endless + "count(*) FROM c", http.StatusServiceUnavailable},
		{small, endless + "count(DISTINCT repeat('x', 200000) || x) FROM c", http.StatusBadRequest},
		{small, "SELECT length(repeat('x', 200000000))", http.StatusBadRequest},
	} {
		if out := tryGet(t, c.g, "", queryURL("codecs", c.sql, "")); out.Code != c.want {
			t.Errorf("%s: %d %s, want %d", c.sql, out.Code, out.Body, c.want)
		}
	}
	const failsLate = endless + "CASE WHEN x < 9 THEN repeat('x', 100000) ELSE repeat('x', 200000000 + x) END FROM c"
	for _, format := range []string{"json", "jsonl", "csv"} {
		if status := statusUnlessBroken(t, small, queryURL("codecs", failsLate, "&format="+format)); status != 0 {
			t.Errorf("%s: an answer that fails ends with %d, as if it were whole", format, status)
		}
		// On a busy machine the deadline can pass before the first row is written.
		status := statusUnlessBroken(t, short, queryURL("codecs", endless+"x FROM c", "&limit=1000000&format="+format))
		if status != 0 && status != http.StatusServiceUnavailable {
			t.Errorf("%s: an answer that takes too long ends with %d, as if it were whole", format, status)
		}
	}
}

// statusUnlessBroken returns the status of the response to target, or 0 if the handler aborts the connection.
func statusUnlessBroken(t *testing.T, g http.Handler, target string) int {
	defer func() {
		if bug := recover(); bug != nil && bug != http.ErrAbortHandler {
			panic(bug)
		}
	}()
	return tryGet(t, g, "", target).Code
}

// TestQueryPageShowsResultsWithValuesEscaped checks that the query page shows a result as a table, with all
// values escaped.
func TestQueryPageShowsResultsWithValuesEscaped(t *testing.T) {
	t.Parallel()
	g := newWorld(t).gateway()
	text := strings.ReplaceAll(strings.Trim(hostileText, "\x1b"), "'", "''")
	for _, c := range []struct {
		sql    string
		status int
		want   string
	}{
		{"SELECT tag, count(*) AS n FROM codecs GROUP BY tag ORDER BY n DESC LIMIT 1", 200, `<span class="v text">multihash</span>`},
		{"SELECT </textarea><script>alert(1)</script>", 400, `<p class="bad" role="alert">line 1`},
		{"SELECT '" + text + `' AS "` + strings.ReplaceAll(hostileName, `"`, `""`) + `"`, 200, "&lt;script&gt;alert(1)"},
	} {
		out := tryGet(t, g, "", "/r/codecs/-/query?sql="+url.QueryEscape(c.sql))
		if body := out.Body.String(); out.Code != c.status || !strings.Contains(body, c.want) ||
			strings.Contains(body, "<script>alert") || strings.Contains(body, "<img") {
			t.Errorf("%s: %d %s", c.sql, out.Code, body)
		}
	}
}

func TestQueriesAreInPostgresDialect(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	g := w.gateway()
	want := func(path, text string) {
		t.Helper()
		if body := tryGet(t, g, "", path).Body.String(); !strings.Contains(body, text) {
			t.Errorf("%s lacks %q: %s", path, text, body)
		}
	}
	const half = "SELECT 'is ' || (7 / 2) || '.' AS n"
	page := func(sql string) string { return "/r/codecs/-/query?sql=" + url.QueryEscape(sql) }
	want(page(half), "is 3.<")
	want(page(half)+"&dialect=aergo", "is 3.5.")
	want(queryURL("codecs", half, ""), `is 3."`)
}

func TestQueriesReportSkippedValues(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := w.addEmpty("odd")
	_, err := s.r.Import(t.Context(), strings.NewReader("id,n\n1,5\n2,6\n"),
		repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"id"}})
	must.Do(t, err)
	s.commit("bob", "odd", `{"op":"put","table":"t","key":2,"fields":{"n":"n/a"}}`)
	g := w.gateway()
	for path, want := range map[string]string{
		queryURL("odd", "SELECT sum(n) FROM t", ""): `"rows":[[5]],"more":false,"left_out":[{"table":"t","column":"n","type":"integer","count":1,`,
		"/r/odd/-/query?sql=SELECT+sum(n)+FROM+t":   "Exceptions left out in column n of t: 1",
	} {
		if body := tryGet(t, g, "ada", path).Body.String(); !strings.Contains(body, want) {
			t.Errorf("%s answers %s, want %s", path, body, want)
		}
	}
	for format, want := range map[string]string{"csv": "x\n6\n\"\"\n", "jsonl": "{\"x\":6}\n{\"x\":null}\n"} {
		out := tryGet(t, g, "ada", queryURL("odd", "SELECT n + 1 AS x FROM t", "")+"&format="+format)
		if count := out.Header().Get("Aergo-Left-Out"); count != "1" || out.Body.String() != want {
			t.Errorf("%s leaves out %q and answers %q, want 1 and %q", format, count, out.Body, want)
		}
	}
}

func TestQueryDownloadsAreWholeOrFail(t *testing.T) {
	t.Parallel()
	g := newWorld(t).gateway(func(o *Options) { o.limits.queryRows = 2000 })
	numbers := func(last, value, more string) string {
		return queryURL("codecs", "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < "+last+") SELECT "+value+" FROM n", more)
	}
	for more, want := range map[string]int{"&format=csv": 2001, "&format=spreadsheet": 2001, "&format=jsonl": 2000, "&format=csv&limit=5": 6} {
		if got := strings.Count(get(t, g, "", numbers("2000", "i", more)).Body.String(), "\n"); got != want {
			t.Errorf("%s: %d lines, want %d", more, got, want)
		}
	}
	for path, want := range map[string]int{
		numbers("2001", "i", "&format=csv"):        413,
		numbers("9", "1 / (9 - i)", "&format=csv"): 400,
	} {
		if got := tryGet(t, g, "", path).Code; got != want {
			t.Errorf("%s: status %d, want %d", path, got, want)
		}
	}

	server := httptest.NewServer(g)
	defer server.Close()
	for _, version := range []string{"1.0", "1.1"} {
		conn, err := net.Dial("tcp", server.Listener.Addr().String())
		must.Do(t, err)
		defer conn.Close()
		fmt.Fprintf(conn, "GET %s HTTP/%s\r\nHost: localhost\r\n\r\n", numbers("2001", "printf('%500d', i)", "&format=csv"), version)
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err == nil {
			_, err = io.Copy(io.Discard, response.Body)
		}
		if err == nil {
			t.Errorf("HTTP/%s: a cut answer ends normally", version)
		}
	}
}
