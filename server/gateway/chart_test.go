package gateway

import (
	"encoding/json"
	"fmt"
	"html"
	"math"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// salesWorld returns a world whose only repository, sales, has a short history.
func salesWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, repos: map[string]*repo.Repo{}, folders: map[string]billy.Filesystem{}}
	w.may = func(object.Identity, string, Action, ref.Name) bool { return true }

	s := w.addEmpty("sales")
	s.commit("ada", "Notes", `{"op":"put","table":"notes","key":"a","fields":{"text":"first"}}`)
	_, err := s.r.Import(t.Context(), strings.NewReader("id,region,amount\n1,north,10\n"),
		repo.ImportRequest{Table: "order", Format: "csv", Key: []string{"id"}, File: "order.csv"})
	must.Do(t, err)
	repotest.Commit(t, s.r, "First sale")
	s.commit("bob", "South", `{"op":"put","table":"order","key":2,"fields":{"region":"south","amount":5}}`)
	s.commit("ada", "Correction", `{"op":"put","table":"order","key":1,"fields":{"amount":12}}`)
	return w
}

// chartOf returns the columns and rows of a page's chart as text, without the times of commits.
func chartOf(t *testing.T, page string) string {
	t.Helper()
	found := regexp.MustCompile(`data-result="([^"]*)"`).FindStringSubmatch(page)
	if found == nil {
		t.Fatalf("no chart in %s", page)
	}
	var chart chartData
	must.Do(t, json.Unmarshal([]byte(html.UnescapeString(found[1])), &chart))
	for i := range chart.Rows {
		if chart.IsHistory {
			chart.Rows[i] = chart.Rows[i][1:]
		}
	}
	return fmt.Sprint(chart.Columns, chart.Rows, chart.IsCut)
}

func TestChartsHaveTheResult(t *testing.T) {
	t.Parallel()
	w := salesWorld(t)
	g := w.gateway()
	const history = "&over=history"
	for _, c := range []struct{ sql, params, want string }{
		{`SELECT region, amount, NULL AS n FROM "order"`, "", "[region amount n] [[north 12 <nil>] [south 5 <nil>]] false"},
		{`SELECT sum(amount) AS total FROM "order"`, history, "[time total] [[10] [15] [17]] false"},
		{`SELECT sum(amount) AS total FROM "order"`, history + "&at=master~1", "[time total] [[10] [15]] false"},
		{`SELECT min(amount) AS a, max(amount) AS b FROM "order"`, history, "[time a b] [[10 10] [5 10] [5 12]] false"},
		{`SELECT region, sum(amount) FROM "order" GROUP BY 1`, history, "[time north south] [[10 <nil>] [10 5] [12 5]] false"},
		{`SELECT amount FROM "order" WHERE id = 2`, history, "[time amount] [[<nil>] [5] [5]] false"},
	} {
		page := get(t, g, "ada", "/r/sales/-/query?sql="+url.QueryEscape(c.sql)+c.params).Body.String()
		if got := chartOf(t, page); got != c.want {
			t.Errorf("%s%s: %s, want %s", c.sql, c.params, got, c.want)
		}
		if c.params != "" && !strings.Contains(page, "Left out 1 older commit") {
			t.Errorf("%s: the commit without the table is not mentioned", c.sql)
		}
	}

	for _, sql := range []string{`SELECT amount FROM "order"`, `SELECT * FROM "order"`, `SELECT 1,2,3,4,5,6,7,8,9,10,11,12,13`, "SELEC"} {
		if out := tryGet(t, g, "ada", "/r/sales/-/query?sql="+url.QueryEscape(sql)+history); out.Code != http.StatusBadRequest {
			t.Errorf("%s over the history: %d", sql, out.Code)
		}
	}
	if out := tryGet(t, g, "ada", "/r/sales/-/query?sql=SELECT+1&over=time"); out.Code != http.StatusBadRequest {
		t.Errorf("over=time: %d", out.Code)
	}

	g = w.gateway(func(o *Options) { o.limits = limits{rows: 1, chartRows: 1, trendCommits: 2} })
	query := "/r/sales/-/query?sql=" + url.QueryEscape(`SELECT amount FROM "order" WHERE id = 1 OR id = 2`)
	if got := chartOf(t, get(t, g, "ada", query).Body.String()); got != "[amount] [[12]] true" {
		t.Errorf("a chart of one row at most: %s", got)
	}
	page := get(t, g, "ada", "/r/sales/-/query?sql="+url.QueryEscape(`SELECT sum(amount) AS n FROM "order"`)+history).Body.String()
	older := regexp.MustCompile(`href="([^"]*)">Older commits`).FindStringSubmatch(page)
	if older == nil || chartOf(t, get(t, g, "ada", unescape(older[1])).Body.String()) != "[time n] [[10]] false" {
		t.Errorf("the history does not continue from %s", page)
	}
}

// TestQueryExamplesRun runs the examples for a table whose name is a keyword, in a repository whose first
// table is internal.
func TestQueryExamplesRun(t *testing.T) {
	t.Parallel()
	w := salesWorld(t)
	s := &historyBuilder{t: t, r: w.repos["sales"]}
	s.commit("ada", "No notes", `{"op":"del","table":"notes","key":"a"}`)
	g := w.gateway()

	page := get(t, g, "ada", "/r/sales/-/query").Body.String()
	placeholder := regexp.MustCompile(`placeholder="(SELECT[^"]*)"`).FindStringSubmatch(page)[1]
	get(t, g, "ada", "/r/sales/-/query?sql="+url.QueryEscape(unescape(placeholder)))

	examples := regexp.MustCompile(`<li><a href="(/r/sales/-/query[^"]*)"`).FindAllStringSubmatch(page, -1)
	if len(examples) != 4 {
		t.Errorf("%d examples in %s", len(examples), page)
	}
	for _, example := range examples {
		chartOf(t, get(t, g, "ada", unescape(example[1])).Body.String())
	}
}

func TestSearchNamesTheTablesThatItHadNoTimeFor(t *testing.T) {
	t.Parallel()
	g := salesWorld(t).gateway(func(o *Options) { o.limits.searchTime = -1 })
	out := get(t, g, "ada", "/r/sales/-/search?q=south")
	if !strings.Contains(out.Body.String(), "table=order&amp;from=south") || out.Header().Get("ETag") != "" {
		t.Errorf("%v %s", out.Header(), out.Body)
	}
}

// TestIcicleDividesTheWidthByWork draws a large leaf beside a thousand small ones.
func TestIcicleDividesTheWidthByWork(t *testing.T) {
	root := repo.ScheduleNode{Kind: "parallel", Children: []repo.ScheduleNode{{Kind: "leaf", Count: 1, Cost: 3000}}}
	for range 1000 {
		root.Children = append(root.Children, repo.ScheduleNode{Kind: "leaf", Count: 1, Cost: 1})
	}
	boxes := newIcicle(repo.Schedule{Root: root}).Boxes
	if len(boxes) > 50 || boxes[1].Width != 75 {
		t.Errorf("%d boxes, and the large leaf is %+v", len(boxes), boxes[1])
	}

	end := 0.0
	for _, box := range boxes[1:] {
		if math.Abs(box.X-end) > 1e-6 {
			t.Errorf("%+v does not begin at %v", box, end)
		}
		end += box.Width
	}
	if math.Abs(end-100) > 1e-6 {
		t.Errorf("the leaves end at %v%%", end)
	}

	for range 2 * icicleLevels {
		root = repo.ScheduleNode{Kind: "series", Children: []repo.ScheduleNode{root}}
	}
	if deep := newIcicle(repo.Schedule{Root: root}); len(deep.Boxes) != icicleLevels || !deep.IsCut {
		t.Errorf("a deep tree has %d boxes", len(deep.Boxes))
	}
}
