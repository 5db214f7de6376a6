package localweb

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/ref"
)

// signInOwner returns a function that gets a page of the repository as its owner.
func signInOwner(t *testing.T, s *Server) func(page string) string {
	t.Helper()
	owner := newCookieClient(t)
	doRequest(t, owner, newRequest(t, http.MethodGet, s.URL(), ""))
	return func(page string) string {
		t.Helper()
		status, body := doRequest(t, owner, newRequest(t, http.MethodGet, "http://"+s.host()+"/r/shop"+page, ""))
		if status != http.StatusOK {
			t.Fatalf("%s: %d %s", page, status, body)
		}
		return body
	}
}

// wantText fails the test unless page, with its tags removed, contains all of wants.
func wantText(t *testing.T, page string, wants ...string) {
	t.Helper()
	text := strings.Join(strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(page, " ")), " ")
	for _, want := range wants {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in %s", want, text)
		}
	}
}

// propose changes a price on a new branch, and proposes that branch for master.
func propose(t *testing.T, r *repo.Repo, name string) {
	t.Helper()
	repotest.CheckoutNew(t, r, ref.Name(name))
	repotest.Apply(t, r, `{"op":"put","table":"prices","key":"`+name+`","fields":{"price":2}}`)
	repotest.Commit(t, r, "Add "+name)
	_, err := r.Review(t.Context(), proposal.Request{Kind: proposal.Open, Into: "master"})
	must.Do(t, err)
	repotest.Checkout(t, r, "master")
}

func TestFirstPageShowsTablesAndOpenWork(t *testing.T) {
	r := withTable(t, "sku,price\na,1\n")
	get := signInOwner(t, serveTo(t, r))
	wantText(t, get(""), "Tables 1 Conflicts History Proposals Query More Compare ", "prices 1 row sku, price")

	propose(t, r, "nuts")
	wantText(t, get(""), "Proposals 1 Query", "1 proposal is open")
	propose(t, r, "bolts")
	repotest.Apply(t, r, `{"op":"put","table":"prices","key":"a","fields":{"price":3}}`)
	wantText(t, get(""), "2 proposals are open", "1 uncommitted change")
	wantText(t, get("?at=nuts"), "prices 2 rows")

	for _, page := range []string{"", "/-/history", "/-/sheet", "/-/query", "/-/search?q=aergo", "/-/proposals"} {
		if body := get(page); strings.Contains(body, "aergo-files") || strings.Contains(body, "aergo.proposals") {
			t.Errorf("%q shows an internal name:\n%s", page, body)
		}
	}
}

func TestFirstPageCountsConflicts(t *testing.T) {
	s, _ := serve(t)
	get := signInOwner(t, s)
	wantText(t, get(""), "Conflicts 1 History", "1 unresolved conflict")
	wantText(t, get("?at=other"), "Conflicts History")
}

func TestSheetShowsOldCommitsReadOnly(t *testing.T) {
	r := withTable(t, "sku,price\na,1\n")
	repotest.Apply(t, r, `{"op":"put","table":"prices","key":"a","fields":{"price":3}}`)
	repotest.Commit(t, r, "Raise the price")
	s := serveTo(t, r, "Bo")
	wantText(t, signInOwner(t, s)("/-/table?table=prices&at=master~1"), "Old version", "Latest")

	bo := signInGuest(t, s, s.Guests()[0])
	bo.set(bo.window(), 0, "price", "9")
	var old struct {
		sheet.Window
		ReadOnly string `json:"read_only"`
	}
	bo.call("sheet?table=prices&branch=master~1&sort=price", nil, &old)
	if len(old.Rows) != 1 || old.Rows[0].Cells[1] != "1" || old.ReadOnly == "" {
		t.Errorf("the old commit has %+v", old)
	}

	edits := map[string]any{"edits": []sheet.Edit{{Do: sheet.Set, Row: old.Rows[0].ID, Column: "price", Text: "5", At: old.Block}}}
	if status := bo.call("draft?table=prices&branch=master~1", edits, nil); status != http.StatusNotFound {
		t.Errorf("an edit of the old commit is answered with %d", status)
	}
	status, _ := doRequest(t, bo.client, newRequest(t, http.MethodGet, bo.home+"/r/shop/-/table?table=none", ""))
	if status != http.StatusNotFound {
		t.Errorf("an unknown table is answered with %d", status)
	}
	if status := bo.call("sheet?table=prices&branch=nobody", nil, nil); status != http.StatusNotFound {
		t.Errorf("an unknown revision is answered with %d", status)
	}
}
