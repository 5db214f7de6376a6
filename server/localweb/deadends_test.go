package localweb

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/crawl"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// The tests in this file check that no page leaves its user without a way on.

func (m *member) get(path string) (int, string) {
	return doRequest(m.t, m.client, newRequest(m.t, http.MethodGet, "http://"+m.host+path, "", "Sec-Fetch-Dest", "document"))
}

func wantNone(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(page, text) {
			t.Errorf("there is %q in\n%s", text, page)
		}
	}
}

func TestEveryLinkOfACloneLeadsOn(t *testing.T) {
	t.Parallel()
	ann, ben := teamWithStock(t)
	ann.mustUpload("name=old.csv", "id,n\n1,2\n")
	ann.mustUpload("name=shelves.csv", "id,n\n1,2\n3,4\n")
	ann.sync("Pushed")
	ben.sync("Pulled")

	ben.page("branches", "do=create&name=winter", http.StatusOK)
	ben.commitLines("Winter", `{"op":"put","table":"stock","key":1,"fields":{"price":51}}`, `{"op":"del","table":"stock","key":2}`)
	ben.page("columns?table=old", "do=delete-table&sure=on", http.StatusOK)
	ben.commitLines("Clear", `{"op":"del","table":"shelves","key":1}`)
	ben.page("columns?table=shelves", "do=rename-table&name=racks", http.StatusOK)
	head := regexp.MustCompile(`name="head" value="(\w+)"`).FindStringSubmatch(ben.page("proposals", "title=Winter", http.StatusOK))[1]
	crawl.Links(t, ben.get, "/r/shop/-/proposals/1")

	ann.commitLines("Summer", `{"op":"put","table":"stock","key":1,"fields":{"price":52}}`)
	ben.page("proposals/1", "kind=merge&head="+head, http.StatusOK, "merged as")
	ann.sync("unresolved conflict")
	ann.page("sheet?table=old", "", http.StatusOK, "This version has no table <b>old")
	crawl.Links(t, ben.get, "/r/shop/-/proposals/1", "/r/shop/-/history")
	crawl.Mistakes(t, ann.get, crawl.Links(t, ann.get, "/r/shop/-/proposals/1", "/r/shop", "/r/shop/-/history"))
}

func TestAFailedDownloadIsAPage(t *testing.T) {
	t.Parallel()
	ann, _ := teamWithStock(t)
	const address = "/api/v1/repositories/shop/-/query?format=spreadsheet&sql=SELECT+1+FROM+stock&at=gone"
	if status, page := ann.get(address); status != http.StatusNotFound || !strings.Contains(page, "Show the tables") {
		t.Errorf("a browser gets %d %s", status, page)
	}
	if status, text := ann.send(http.MethodGet, address, ""); status != http.StatusNotFound || !strings.HasPrefix(text, `{"error"`) {
		t.Errorf("a program gets %d %s", status, text)
	}
}

// visits returns a file of four rows, each with three cells that depend on the day.
func visits(day int) (file string) {
	for id := range 4 {
		file += fmt.Sprintf("%d,by %d,for %[2]d,2027-01-0%[2]d\n", id, day)
	}
	return "id,who,why,seen\n" + file
}

func TestConflictsHaveOneCount(t *testing.T) {
	t.Parallel()
	ann, ben := teamWithStock(t)
	ann.mustUpload(`name=visits.csv&key=["id"]`, visits(1))
	ann.sync("Pushed")
	ben.sync("Pulled")
	ann.save("visits.csv", visits(2))
	ben.save("visits.csv", visits(3))
	ben.sync("Pushed")
	ann.sync("12 unresolved conflicts")
	merge := ann.head().String()

	wantCount := func(n string) {
		t.Helper()
		ann.page("conflicts", "", http.StatusOK, n+" conflicts by table", `alarm">`+n+"<")
		ann.page("overview", "", http.StatusOK, n+" unresolved conflicts")
		ann.page("sync", "", http.StatusOK, n+" unresolved conflicts")
		if sheet := ann.callSheet("sheet?table=visits", "", http.StatusOK); !strings.Contains(sheet, `"conflicts":`+n+",") {
			t.Errorf("the sheet lacks %s conflicts: %s", n, sheet)
		}
		for _, page := range []string{"history", "block?rev=" + merge} {
			if other := regexp.MustCompile(`\d conflict`).FindString(ann.page(page, "", http.StatusOK, "had conflicts")); other != "" {
				t.Errorf("%s has a count of its own: %s", page, other)
			}
		}
	}
	wantCount("12")
	ann.page("conflicts", ann.shownConflict()+"&choice=ours", http.StatusOK)
	wantCount("11")
	ann.follow(ann.page("conflicts?rev="+merge, "", http.StatusOK, "12 conflicts"), "Show the present conflicts on master")
}

func TestTheLaterTimeWinsOnASecondBranch(t *testing.T) {
	t.Parallel()
	ann, _ := teamWithStock(t)
	ann.mustUpload(`name=visits.csv&key=["id"]`, visits(1))
	diverge := func(source string, theirs, ours int) string {
		ann.page("branches", "do=create&name="+source, http.StatusOK)
		ann.save("visits.csv", visits(theirs))
		ann.page("commit", "message=Theirs", http.StatusOK)
		ann.page("branches", "do=switch&name=winter", http.StatusOK)
		ann.save("visits.csv", visits(ours))
		ann.page("commit", "message=Ours", http.StatusOK)
		return ann.page("branches?branch=winter", "do=merge&name="+source, http.StatusOK)
	}
	ann.page("branches", "do=create&name=winter", http.StatusOK)
	form := "later=" + regexp.MustCompile(`name="later" value="([^"]+)">Let the later time win`).FindStringSubmatch(diverge("side", 3, 2))[1]
	ann.page("branches", "do=switch&name=master", http.StatusOK)

	wantNone(t, ann.page("conflicts?rev=winter", form, http.StatusOK, "8 conflicts by table"), "Let the later time win")
	ann.page("download?table=visits&at=winter", "", http.StatusOK, "0,by 2,for 2,2027-01-03", "3,by 2,for 2,2027-01-03")
	ann.page("columns?table=visits&branch=winter", "", http.StatusOK, "on conflict: max")
	wantNone(t, ann.page("columns?table=visits", "", http.StatusOK), "on conflict: max")
	ann.page("conflicts?rev=winter", form, http.StatusConflict, "have changed since they were shown")
	ann.page("conflicts?rev=winter", "later=x", http.StatusBadRequest)

	ann.page("branches", "do=switch&name=winter", http.StatusOK)
	if page := diverge("again", 4, 5); !strings.Contains(page, "The rule seen=max settled 4 conflicts") {
		t.Errorf("the next merge says\n%s", page)
	}
}

func TestAnyCommitsCanBeCompared(t *testing.T) {
	t.Parallel()
	ann := newSeasons(t)
	ann.page("diff?to=winter", "", http.StatusOK, "Price 31 (")
	ann.useRepo(func(r repo.API) error {
		for n := range 105 {
			repotest.Apply(t, r, fmt.Sprintf(`{"op":"put","table":"parts","key":2,"fields":{"price":%d}}`, 1000+n))
			repotest.Commit(t, r, fmt.Sprint("Raise ", n))
		}
		return nil
	})

	page := ann.page("history?rev=winter", "", http.StatusOK)
	if compared := ann.follow(page, "Compare"); !strings.Contains(compared, ">888<") {
		t.Errorf("the tab has left the branch:\n%s", compared)
	}
	for link := range strings.SplitSeq("Price 31|Compare with…|Older commits|Older commits|Raise 1", "|") {
		page = ann.follow(page, link)
	}
	if text := visibleText(page); !strings.Contains(text, "201001") || !strings.Contains(text, "3130") {
		t.Errorf("the comparison is\n%s", text)
	}
	if text := visibleText(ann.follow(page, "Swap")); !strings.Contains(text, "100120") {
		t.Errorf("the swapped comparison is\n%s", text)
	}

	// The row's history has a second page, whose newest version can be restored.
	first := ann.page("row?table=parts&key=2", "", http.StatusOK, ">Raise 5<")
	wantNone(t, first, ">Raise 4<")
	second := ann.follow(first, "Older commits")
	wantNone(t, second, ">Raise 5<", "Older commits")
	ann.confirm(ann.follow(second, "Restore this version"))
	ann.wantParts("master", "id,item,price 3,pin,30 1,nut,10 2,bolt,1004")
	ann.page("row?table=parts&key=2&skip=900", "", http.StatusOK, "Newest commits")
}

func TestAChartOverHistoryIsDownloaded(t *testing.T) {
	t.Parallel()
	ann := newSeasons(t)
	sql := url.QueryEscape(`SELECT -sum(price) AS "=sum", max(nullif(price, 888)) FILTER (WHERE id = 3) AS pin FROM parts`)
	page := ann.page("query?over=history&at=winter&sql="+sql, "", http.StatusOK)
	ann.page("branches", "do=switch&name=winter", http.StatusOK)
	ann.setPrice(3, "5") // the download has what the page has shown

	file := regexp.MustCompile(`(?m)^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d|[0-9a-f]{64}`).ReplaceAllString(ann.follow(page, "Download CSV"), "")
	if !strings.Contains(file, "time,commit,author,message,'=sum,pin\n,,ann,Price 888,-918,\n,,ann,Price 31,-61,31\n") {
		t.Errorf("the file is\n%s", file)
	}
}

func TestAMergeTakesTheBranchThatItsPageHasShown(t *testing.T) {
	t.Parallel()
	ann := newSeasons(t)
	form := regexp.MustCompile(`name="head" value="(\w+)"><button name="name" value="winter">`)
	head := form.FindStringSubmatch(ann.page("branches", "", http.StatusOK))[1]
	ann.page("branches", "do=merge&name=winter&head="+ann.head().String(), http.StatusConflict, "winter has changed since")
	ann.page("branches", "do=merge&name=winter&head="+head, http.StatusOK)
	ann.wantParts("master", winterRows)
}

func TestBranchesAreRenamedAndDeleted(t *testing.T) {
	t.Parallel()
	ann := newSeasons(t)
	wantNone(t, ann.page("branches", "", http.StatusOK, `"hidden"> winter<`), `"hidden"> master<`)
	ann.page("branches", "do=rename&name=master&to=trunk", http.StatusConflict, "main branch")
	ann.page("branches", "do=rename&name=winter&to=summer", http.StatusConflict, "choose another name")
	ann.page("branches", "do=rename&name=winter&to=", http.StatusBadRequest)
	ann.page("branches?branch=winter", "do=rename&name=winter&to=frost", http.StatusOK, "New branch from frost")
	ann.wantParts("frost", winterRows)

	// A draft would not follow its branch.
	ann.page("branches", "do=switch&name=summer", http.StatusOK)
	ann.typeInto("parts", 0, "price", "7", http.StatusOK)
	ann.page("branches", "do=rename&name=summer&to=heat", http.StatusConflict, "ann has uncommitted edits on summer")
	ann.page("branches", "do=delete&name=summer", http.StatusConflict, "uncommitted edits")
	ann.callSheet("draft-drop", "{}", http.StatusOK)
	ann.page("branches", "do=rename&name=summer&to=heat", http.StatusOK, "New branch from heat")
	ann.page("branches", "do=delete&name=heat", http.StatusConflict, "switch to another branch first")
	ann.page("branches", "do=delete&name=master", http.StatusConflict, "main branch")
	ann.page("branches", "do=switch&name=master", http.StatusOK)
	wantNone(t, ann.page("branches?branch=heat", "do=delete&name=heat", http.StatusOK), "heat")

	page := ann.page("branches", "do=delete&name=frost", http.StatusConflict, "tick the box")
	ann.page("branches", "do=delete&name=frost&force=true&head="+ann.head().String(), http.StatusConflict, "has changed since")
	head := regexp.MustCompile(`name="head" value="(\w+)"`).FindStringSubmatch(page)[1]
	ann.page("branches", "do=delete&name=frost&force=true&head="+head, http.StatusOK)
	ann.page("branches", "do=delete&name=frost", http.StatusNotFound, "there is no such branch")
	ann.useRepo(func(r repo.API) error {
		left, _, err := r.Branches(t.Context())
		must.Do(t, err)
		if len(left) != 1 {
			t.Errorf("the branches are %v", left)
		}
		return nil
	})
}
