package localweb

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/ops/sheet"
	"aergo/repo"
)

// The tests in this file check that an action shows its effect first, and then has that effect or none.

// submit posts the first form of a page whose markup has a text, with its hidden fields and the typed ones.
func (m *member) submit(page, text, typed string, status int, wants ...string) string {
	m.t.Helper()
	_, page, _ = strings.Cut(page, "</header>")
	for _, form := range regexp.MustCompile(`(?s)<form[^>]* action="/r/shop/-/([^"]+)".*?</form>`).FindAllStringSubmatch(page, -1) {
		if !strings.Contains(form[0], text) {
			continue
		}
		fields := url.Values{}
		for _, input := range regexp.MustCompile(`type="hidden" name="(\w+)" value="([^"]*)"`).FindAllStringSubmatch(form[0], -1) {
			fields.Add(input[1], input[2])
		}
		return m.page(form[1], fields.Encode()+"&"+typed, status, wants...)
	}
	m.t.Fatalf("no form with %q in\n%s", text, page)
	return ""
}

// storedBytes returns the size of the repository's packs and operation log.
func (m *member) storedBytes() (n int64) {
	must.Do(m.t, filepath.Walk(filepath.Join(m.folder, ".aergo"), func(path string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() && regexp.MustCompile(`packs|oper`).MatchString(strings.TrimPrefix(path, m.folder)) {
			n += info.Size()
		}
		return err
	}))
	return n
}

func TestARevertShowsTheValuesThatItLeaves(t *testing.T) {
	t.Parallel()
	ann := newPartsOwner(t)
	ann.page("columns?table=parts", "do=counter&column=price", http.StatusOK)
	ann.setPrice(3, "25")
	full := ann.head().String()
	ann.setPrice(3, "20")
	revert := "revert?rev=" + ann.head().String()
	ann.setPrice(1, "11")
	ann.setPrice(3, "17")
	ann.confirm(ann.page("restore?table=parts&key=3&rev="+full, "", http.StatusOK))

	stored := ann.storedBytes()
	page := ann.page(revert, "", http.StatusOK, "This changes 1 row", ">25</span></del>", ">30</span></ins>")
	if now := ann.storedBytes(); now != stored || now == 0 {
		t.Errorf("the preview has changed the repository from %d to %d bytes", stored, now)
	}

	ann.setPrice(3, "24")
	page = ann.submit(page, "Revert", "", http.StatusConflict, "would now have another effect", ">29</span></ins>")
	ann.setPrice(2, "21")
	ann.submit(page, "Revert", "", http.StatusOK)
	ann.wantParts("master", "id,item,price 3,pin,29 1,nut,11 2,bolt,21")
}

func TestARevertShowsTheRestThatItCanTakeBack(t *testing.T) {
	t.Parallel()
	ann := newPartsOwner(t)
	both := ann.commitLines("Both", `{"op":"put","table":"parts","key":1,"fields":{"price":11}}`,
		`{"op":"put","table":"parts","key":2,"fields":{"price":21}}`)
	ann.setPrice(2, "22")
	ann.confirm(ann.page("revert?rev="+both, "", http.StatusOK, "This changes 1 row", "Revert the rest"))
	ann.wantParts("master", "id,item,price 3,pin,30 1,nut,10 2,bolt,22")
	if page := ann.page("revert?rev=master@0", "", http.StatusOK); strings.Contains(page, `id="revert"`) {
		t.Errorf("the first commit can be reverted:\n%s", page)
	}
}

func TestARevertedMergeGoesByItsOwnName(t *testing.T) {
	t.Parallel()
	ann := newSeasons(t)
	ann.setPrice(1, "11")
	ann.page("branches", "do=merge&name=winter", http.StatusOK)
	page := ann.follow(ann.follow(ann.page("history", "", http.StatusOK), "Merge winter into master"), "Revert")
	ann.submit(page, "Revert", "", http.StatusOK, `<h1>Revert "Merge winter into master"</h1>`, `into master</a> by`)
	ann.wantParts("master", "id,item,price 3,pin,30 1,nut,11 2,bolt,20")
}

func TestAProtectedBranchGetsAProposal(t *testing.T) {
	t.Parallel()
	ann := newSeasons(t)
	ann.useRepo(func(r repo.API) error {
		_, err := r.RemoveRemote(t.Context(), repo.DefaultRemote)
		must.Do(t, err)
		_, err = r.SetRule(t.Context(), proposal.RuleRequest{Branch: "winter", Approvals: 1})
		return err
	})
	const revert, restore = "Price 888|Revert", "Price 31|parts|Restore this version"
	for _, c := range [][2]string{{revert, "ann%2Brevert-1"}, {revert, "ann%2Brevert-2"}, {restore, "ann%2Brestore-1"}} {
		page := ann.page("history?rev=winter", "", http.StatusOK)
		for link := range strings.SplitSeq(c[0], "|") {
			page = ann.follow(page, link)
		}
		ann.submit(page, "Propose to re", "", http.StatusOK, "proposes changes to <b>winter</b>", ">31</span></ins>")
		ann.wantParts(c[1], "id,item,price 3,pin,31 1,nut,10 2,bolt,20")
	}
	ann.asGuest().page("revert?rev=winter", "propose=true&version="+ann.head().String(), http.StatusForbidden)
	ann.page("revert?rev=winter", "propose=true", http.StatusConflict)
	ann.wantParts("winter", winterRows)
	ann.wantParts("master", partsRows)
}

func TestADeletedOrRenamedTableIsRestored(t *testing.T) {
	t.Parallel()
	const cheap = "id,item,price 3,pin,31 1,nut,10 2,bolt,20"
	for _, c := range []struct{ before, after, says, name string }{
		{"", "rename-table", "It keeps the name goods", "goods"},
		{"", "delete-table", "brings back the deleted table, and changes 3 rows", "parts"},
		{"", "rename-table delete-table", "brings back the deleted table", "parts"},
		{"rename-table", "delete-table", "brings back the deleted table", "goods"},
	} {
		ann, name := newPartsOwner(t), "parts"
		change := func(steps string) {
			for step := range strings.FieldsSeq(steps) {
				ann.page("columns?table="+name, "name=goods&sure=true&do="+step, http.StatusOK)
				name = "goods"
			}
		}
		ann.page("branches", "do=create&name=winter", http.StatusOK)
		change(c.before)
		ann.commitLines("Price 31", `{"op":"put","table":"`+name+`","key":3,"fields":{"price":31}}`)
		version, oldName := ann.head().String(), name
		ann.commitLines("Price 888", `{"op":"put","table":"`+name+`","key":3,"fields":{"price":888}}`)
		change(c.after)
		ann.page("branches", "do=switch&name=master", http.StatusOK)

		page := ann.follow(ann.page("sheet?table="+oldName+"&branch="+version, "", http.StatusOK), "Restore this version")
		if !strings.Contains(page, c.says) {
			t.Fatalf("%v: the preview is\n%s", c, page)
		}
		ann.confirm(page)
		if got := ann.download("at=winter&table=" + c.name); got != asCSV(cheap) {
			t.Errorf("%v: the table is\n%s", c, got)
		}
		ann.wantParts("master", partsRows)

		// The list of versions leads to each, under the name of its time.
		_, older, _ := strings.Cut(ann.page("restore?branch=winter&table="+c.name, "", http.StatusOK), "Price 888")
		ann.confirm(ann.follow(ann.follow(older, "View"), "Restore this version"))
		if got := ann.download("at=winter&table=" + c.name); got != asCSV(winterRows) {
			t.Errorf("%v: after a second restore the table is\n%s", c, got)
		}
	}
}

func TestARestoreSaysThatItEndsConflicts(t *testing.T) {
	t.Parallel()
	ann := newSeasons(t)
	before := ann.head().String()
	ann.setPrice(1, "11")
	ann.setPrice(3, "40")
	ann.page("branches", "do=merge&name=winter", http.StatusOK, "Take other")
	if page := ann.page("restore?table=parts&key=1&rev="+before, "", http.StatusOK, "1 row"); strings.Contains(page, "open conflict") {
		t.Errorf("the restore of another row ends a conflict:\n%s", page)
	}
	var w sheet.Window
	must.Do(t, json.Unmarshal([]byte(ann.callSheet("sheet?table=parts", "", http.StatusOK)), &w))
	recall := fmt.Sprintf(`{"edits":[{"do":"recall","row":%q,"from":%q}]}`, w.Rows[0].ID, before)
	if text := ann.callSheet("draft?table=parts", recall, http.StatusConflict); !strings.Contains(text, "price has an open conflict") {
		t.Errorf("the sheet answers %s", text)
	}
	page := ann.page("restore?table=parts&rev="+before, "", http.StatusOK, "This also ends", "open conflict")
	ann.page("conflicts", "", http.StatusOK, "Take other")
	ann.confirm(page)
	ann.page("conflicts", "", http.StatusOK, "No conflicts")
}

func TestDroppingShowsWhatIsLost(t *testing.T) {
	t.Parallel()
	ann, _ := teamWithOrders(t)
	before, columns := ann.head(), ann.page("columns?table=orders", "", http.StatusOK)
	ann.submit(columns, "Delete table", "do=delete-table", http.StatusOK, "This deletes 3 rows")
	page := ann.page("columns?table=orders", "do=drop&column=Status", http.StatusOK, "Drop column Status of orders?")
	if strings.Contains(page, "lose an input") {
		t.Errorf("no formula reads Status:\n%s", page)
	}
	page = ann.page("columns?table=orders", "do=drop&column=Qty", http.StatusOK, "The formulas of Total, Running, Interest lose an input")
	if ann.head() != before {
		t.Fatal("a preview has made a commit")
	}
	ann.submit(page, "Drop column", "", http.StatusOK, "Committed", "Drop column Qty of orders")

	// A name means the column that the page has shown, and a deletion spares a row that it has not shown.
	ann.page("columns?table=orders", "do=rename&column=Status&name=Qty", http.StatusOK)
	ann.submit(columns, `value="Qty"`, "do=rename&name=Amount", http.StatusConflict, "would now have another effect")
	page = ann.page("columns?table=orders", "do=delete-table", http.StatusOK)
	ann.commitLines("Late", `{"op":"put","table":"orders","key":4,"fields":{"Product":"Rye"}}`)
	ann.submit(page, "Delete table", "", http.StatusConflict, "would now have another effect")
	ann.submit(ann.page("columns?table=orders", "do=delete-table", http.StatusOK, "4 rows"), "Delete table", "", http.StatusOK)
	ann.page("columns?table=orders", "", http.StatusNotFound)
}

func TestAFormActsOnTheBranchOfItsPageAfterASwitch(t *testing.T) {
	t.Parallel()
	ann := newSeasons(t)
	const source = "CREATE TABLE notes (id TEXT PRIMARY KEY);\nCREATE FUNCTION note(who TEXT) AS INSERT INTO notes (id) VALUES (who); END;\n"
	for _, name := range []string{"master", "winter"} {
		ann.page("branches", "do=switch&name="+name, http.StatusOK)
		ann.useRepo(func(r repo.API) error {
			_, err := r.SetContract(t.Context(), "log", []byte(source))
			repotest.Commit(t, r, "Notes")
			return err
		})
	}
	contract, proposals := ann.page("contract?name=log", "", http.StatusOK), ann.page("proposals", "", http.StatusOK, "your commits on winter")
	ann.page("branches", "do=switch&name=master", http.StatusOK)
	before := ann.head()

	ann.submit(strings.ReplaceAll(contract, "/-/try", "/-/call"), "note", "arg=sled", http.StatusOK)
	ann.page("row?table=notes&key=sled&at=winter", "", http.StatusOK)
	ann.submit(proposals, "Propose to origin", "", http.StatusOK, ">888<")
	ann.page("proposals?branch=summer", "", http.StatusOK, "your commits on summer")
	if ann.head() != before {
		t.Error("master has moved")
	}
}

func TestASheetResolvesOnNoOtherBranchThroughADaemon(t *testing.T) {
	t.Parallel()
	_, r := serve(t)
	_, err := r.CreateBranch(t.Context(), "copy", "master")
	must.Do(t, err)
	ada := (&member{t: t}).signIn(serveWithAPI(t, r, nodeAPI{r}).URL())
	row, at := ada.shownRow()
	body := fmt.Sprintf(`{%s,%s,"column":"count","text":"10"}`, row, at)
	if text := ada.callSheet("decide?table=stock&branch=copy", body, http.StatusConflict); !strings.Contains(text, "not-checked-out") {
		t.Errorf("the answer is %s", text)
	}
	wantCount(t, r, "8")
	ada.callSheet("decide?table=stock&branch=master", body, http.StatusOK)
	wantCount(t, r, "10")
}

func TestTheVersionsOfATableIncludeMergedOnes(t *testing.T) {
	t.Parallel()
	ann := newSeasons(t)
	ann.page("branches", "do=merge&name=winter", http.StatusOK)
	ann.page("branches", "do=switch&name=summer", http.StatusOK)
	ann.setPrice(1, "11")
	ann.page("branches", "do=merge&name=master", http.StatusOK)
	_, older, _ := strings.Cut(ann.page("restore?table=parts", "", http.StatusOK, "Price 31"), "Price 31")
	ann.confirm(ann.follow(older, "Restore this version"))
	ann.wantParts("summer", "id,item,price 3,pin,31 1,nut,10 2,bolt,20")

	for i := range 45 {
		ann.commitLines("Later", fmt.Sprintf(`{"op":"put","table":"parts","key":1,"fields":{"price":%d}}`, 100+i))
	}
	first := ann.page("restore?table=parts", "", http.StatusOK)
	both := first + ann.follow(first, "Older versions")
	if versions, current := strings.Count(both, `<li class="spread">`), strings.Count(both, ">Current<"); versions != 53 || current != 1 {
		t.Errorf("the pages list %d versions, of which %d are current", versions, current)
	}
	ann.page("restore?table=parts&older=x", "", http.StatusBadRequest)
}
