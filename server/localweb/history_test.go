package localweb

import (
	"bytes"
	"html"
	"net/http"
	"os"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// withWorkbook returns a repository whose table of prices has number formats.
func withWorkbook(t *testing.T) *repo.Repo {
	t.Helper()
	book, err := os.ReadFile("../../ops/sheet/testdata/prices.xlsx")
	must.Do(t, err)
	r := repotest.New(t, "ben")
	req := repo.ImportRequest{Table: "prices", Format: "xlsx", Key: []string{"sku"}, Sheet: "Prices", File: "prices.xlsx"}
	_, err = r.Import(t.Context(), bytes.NewReader(book), req)
	must.Do(t, err)
	repotest.Commit(t, r, "Add the prices "+hostileText)
	return r
}

func TestHistoryReadsLikeTheFileAndTheLog(t *testing.T) {
	r := withWorkbook(t)
	repotest.CheckoutNew(t, r, "sale")
	repotest.Apply(t, r, `{"op":"put","table":"prices","key":"A1","fields":{"price":1200.5,"margin":0.31}}`,
		`{"op":"del","table":"prices","key":"A6"}`)
	_, err := r.Commit(t.Context(), repo.CommitRequest{Message: "Dearer glue", As: "ben"})
	must.Do(t, err)
	sale := repotest.Head(t, r)
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, `{"op":"put","table":"prices","key":"A2","fields":{"margin":0.5}}`)
	repotest.Commit(t, r, "Half")
	_, err = r.Merge(t.Context(), repo.MergeRequest{Source: sale.String()})
	must.Do(t, err)
	merge := repotest.Head(t, r).String()
	_, err = r.Commit(t.Context(), repo.CommitRequest{AllowEmpty: true})
	must.Do(t, err)
	repotest.Checkout(t, r, "sale")
	repotest.Apply(t, r, `{"op":"put","table":"prices","key":"A2","fields":{"margin":0.25}}`)
	repotest.Commit(t, r, "A quarter")
	_, err = r.Merge(t.Context(), repo.MergeRequest{Source: "master", Message: "Catch up"})
	must.Do(t, err)
	repotest.Checkout(t, r, "master")

	s, browser := serveTo(t, r), newCookieClient(t)
	doRequest(t, browser, newRequest(t, http.MethodGet, s.URL(), ""))
	for page, c := range map[string]struct{ has, lacks []string }{
		"diff": { // shows the merge, which ada made of ben's changes
			[]string{"<span>ada</span>", `"row-name">Glue<`, `"row-name">Saw<`, ">$9.35<", ">$1,200.50<", ">31.0497237569061%<", ">31.0%<"},
			[]string{">0.31"},
		},
		"diff?from=master@0": {[]string{"Added the file prices.xlsx", ">14 Feb 2024<", "new column price"},
			[]string{"aergo-files", "col."}},
		"excluded?rev=sale":        {[]string{">25.0%<", ">50.0%<"}, nil},
		"history":                  {[]string{"1 merge that brought nothing new", "Dearer glue"}, []string{merge}},
		"history?merges=all":       {[]string{merge}, []string{"brought nothing new"}},
		"row?table=prices&key=A1":  {[]string{`"row-name">Glue<`, ">$9.35<", "<span>ben</span>", "Dearer glue"}, nil},
		"row?table=prices&key=A6":  {[]string{"This row was deleted", ">$18.75<"}, []string{"<summary>Edit"}},
		"row?table=prices&key=A99": {[]string{"Not found"}, nil},
	} {
		_, body := doRequest(t, browser, newRequest(t, http.MethodGet, "http://"+s.host()+"/r/shop/-/"+page, ""))
		if strings.Contains(body, hostileText) {
			t.Errorf("%s has a message as markup", page)
		}
		for _, text := range c.has {
			if !strings.Contains(html.UnescapeString(body), text) {
				t.Errorf("%s lacks %q:\n%s", page, text, body)
			}
		}
		for _, text := range c.lacks {
			if strings.Contains(body, text) {
				t.Errorf("%s has %q", page, text)
			}
		}
	}
}
