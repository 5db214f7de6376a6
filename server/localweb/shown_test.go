package localweb

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
)

// The tests in this file check that a page commits and delivers what it shows.

// follow returns the page to which the first link with a text leads.
func (m *member) follow(page, text string) string {
	m.t.Helper()
	link := regexp.MustCompile(`href="(/r/[^"#]*)[^"]*"[^>]*>(?:<b>)?` + regexp.QuoteMeta(text) + `\s*<`).FindStringSubmatch(page)
	if link == nil {
		m.t.Fatalf("no link %q in\n%s", text, page)
	}
	status, next := m.send(http.MethodGet, link[1], "")
	if status != http.StatusOK {
		m.t.Fatalf("%s: %d %s", link[1], status, next)
	}
	return next
}

// confirm posts the form of a page that restores or reverts.
func (m *member) confirm(page string) {
	m.t.Helper()
	m.submit(page, `action="/r/shop/-/re`, "", http.StatusOK)
}

func (m *member) head() (head object.Hash) {
	m.useRepo(func(r repo.API) error {
		at, err := r.Position(m.t.Context())
		head = at.Head
		return err
	})
	return head
}

func (m *member) setPrice(id int, price string) {
	m.t.Helper()
	m.useRepo(func(r repo.API) error {
		line := fmt.Sprintf(`{"op":"put","table":"parts","key":%d,"fields":{"price":%s}}`, id, price)
		_, err := r.ApplyLines(m.t.Context(), strings.NewReader(line))
		return err
	})
	m.page("commit", "message=Price+"+price, http.StatusOK)
}

func (m *member) wantParts(branch, rows string) {
	m.t.Helper()
	if got := m.download("table=parts&at=" + branch); got != asCSV(rows) {
		m.t.Errorf("%s has\n%swant %s", branch, got, rows)
	}
}

const winterRows = "id,item,price 3,pin,888 1,nut,10 2,bolt,20"

// newSeasons returns a clone on master. Its branch winter has set the price of pins to 31, and then to 888.
func newSeasons(t *testing.T) *member {
	t.Helper()
	ann := newPartsOwner(t)
	ann.setPrice(2, "19")
	ann.setPrice(2, "20")
	ann.page("branches", "do=create&name=summer", http.StatusOK)
	ann.page("branches", "do=create&name=winter", http.StatusOK)
	ann.setPrice(3, "31")
	ann.setPrice(3, "888")
	ann.page("branches", "do=switch&name=master", http.StatusOK)
	return ann
}

func TestActionsChangeTheBranchThatTheUserCameFrom(t *testing.T) {
	t.Parallel()
	const versions, history = "restore?table=parts&branch=winter", "history?rev=winter"
	const cheapPins, cheapBolts = "id,item,price 3,pin,31 1,nut,10 2,bolt,20", "id,item,price 3,pin,888 1,nut,10 2,bolt,19"
	for _, c := range []struct {
		start, links, winter string
	}{
		{versions, "View|Restore this version", cheapPins},
		{versions, "View|Earlier versions|Restore this version", cheapPins},
		{versions, "View|Latest|Earlier versions|Restore this version", cheapPins},
		{"history", "Price 888|Revert", cheapPins},
		{history, "Price 20|Revert", cheapBolts}, // master has this commit too
		{history, "Price 19|parts|Restore this version", "id,item,price 3,pin,30 1,nut,10 2,bolt,19"},
		{history, "Price 19|Browse tables|an earlier version|History|Price 20|Revert", cheapBolts},
	} {
		ann := newSeasons(t)
		page := ann.page(c.start, "", http.StatusOK)
		for link := range strings.SplitSeq(c.links, "|") {
			page = ann.follow(page, link)
		}
		ann.confirm(page)
		ann.wantParts("winter", c.winter)
		ann.wantParts("master", partsRows)
	}
}

func TestActionsRefuseACommitThatTheBranchLacks(t *testing.T) {
	t.Parallel()
	ann := newSeasons(t)
	for _, page := range []string{"revert?rev=winter~1&branch=master", "restore?table=parts&rev=winter~1&branch=master"} {
		ann.page(page, "version="+ann.head().String(), http.StatusConflict, "not in the history of master")
	}
	ann.page("block?rev=winter~1&on=summer", "", http.StatusOK, `&branch=winter&on=winter">Revert`)
	ann.wantParts("master", partsRows)
	ann.wantParts("winter", winterRows)
}

func TestAMergedVersionOfACellIsRestored(t *testing.T) {
	t.Parallel()
	ann := newSeasons(t)
	ann.setPrice(1, "11")
	ann.page("branches", "do=merge&name=winter", http.StatusOK)

	var w sheet.Window
	var h sheet.History
	must.Do(t, json.Unmarshal([]byte(ann.callSheet("sheet?table=parts", "", http.StatusOK)), &w))
	must.Do(t, json.Unmarshal([]byte(ann.callSheet("sheet-history?table=parts&column=price&row="+w.Rows[0].ID, "", http.StatusOK)), &h))
	if len(h.Commits) != 3 || h.Commits[1].Cells[0].Now != "31" {
		t.Fatalf("the history is %+v", h)
	}
	recall := fmt.Sprintf(`{"edits":[{"do":"recall","row":%q,"column":"price","from":%q}]}`, w.Rows[0].ID, h.Commits[1].Block)
	ann.callSheet("draft?table=parts", recall, http.StatusOK)
	ann.commitDraft(http.StatusOK)
	ann.wantParts("master", "id,item,price 3,pin,31 1,nut,11 2,bolt,20")

	// The row's page offers that version too.
	ann.setPrice(3, "5")
	_, older, _ := strings.Cut(ann.page("row?table=parts&key=3", "", http.StatusOK), "Price 31")
	ann.confirm(ann.follow(older, "Restore this version"))
	ann.wantParts("master", "id,item,price 3,pin,31 1,nut,11 2,bolt,20")
}

func TestProposingStartsFromTheShownBranch(t *testing.T) {
	t.Parallel()
	ann := newSeasons(t)
	ann.useRepo(func(r repo.API) error { _, err := r.RemoveRemote(t.Context(), repo.DefaultRemote); return err })
	for _, links := range []string{"Proposals", "Branches|Propose", "Price 31|Proposals|Include merged and closed proposals"} {
		page := ann.page("history?rev=winter", "", http.StatusOK)
		for link := range strings.SplitSeq(links, "|") {
			page = ann.follow(page, link)
		}
		if !strings.Contains(page, "<option selected>winter<") {
			t.Errorf("%s leads to\n%s", links, page)
		}
	}
}

func TestDownloadsHaveTheShownResults(t *testing.T) {
	t.Parallel()
	book, err := os.ReadFile("../../ops/sheet/testdata/orders.xlsx")
	must.Do(t, err)
	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL()).mustUpload(`name=orders.xlsx&table=orders&sheet=Orders&key=["No"]`, string(book))
	ann.typeInto("orders", 0, "Qty", "10", http.StatusOK)
	for column, text := range map[string]string{"No": "4", "Product": "Rye", "Qty": "7"} {
		ann.typeInto("orders", -1, column, text, http.StatusOK)
	}
	ann.commitDraft(http.StatusOK)

	column := func(file string, i int) (cells string) {
		for line := range strings.Lines(file) {
			cells += strings.Split(strings.TrimSpace(line), ",")[i] + " "
		}
		return strings.TrimSpace(cells)
	}
	large := "&filter=" + url.QueryEscape(`[{"column":"Total","is":">","text":"20"}]`)
	wantInBook(t, ann.download("table=orders&format=xlsx"+large), "|45.00|45.00|", "|35.00|99.50|")
	for view, want := range map[string]string{"": "Total 45 15 4.5 35", large: "Total 45 35"} {
		if got := column(ann.download("table=orders&format=csv"+view), 6); got != want {
			t.Errorf("the download%s has %s, want %s", view, got, want)
		}
	}
	all := ann.download("table=orders&format=csv")
	if got := column(all, 9); got != `Interest "#N/A" 3.31 1.1 "#N/A"` {
		t.Errorf("the results that aergo cannot compute are %s", got)
	}

	// The results are no edits of the person who uploads the file again.
	ann.wantPreview("name=orders.csv&table=orders", all, `"added":0,"changed":0,"removed":0`)
	ann.mustUpload("name=orders.csv&table=orders", strings.Replace(all, "4,Rye,7,", "4,Rye,8,", 1))
	if got := column(ann.download("table=orders&format=csv"), 6); got != "Total 45 15 4.5 40" {
		t.Errorf("after an upload, the download has %s", got)
	}
}

func TestARefusedDraftLeavesTheGuessedKey(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		position            int
		column, wrong, good string
	}{{-1, "price", "-1", "5"}, {-1, "item", "nut", "rod"}, {2, "price", "-1", "21"}} {
		ann := newPartsOwner(t)
		ann.page("columns?table=parts", "do=rule&column=price&is=min&value=0", http.StatusOK)
		ann.page("columns?table=parts", "do=rule&column=item&is=unique", http.StatusOK)
		before := ann.head()
		ann.typeInto("parts", -1, "id", "1", http.StatusOK)
		ann.typeInto("parts", c.position, c.column, c.wrong, http.StatusOK)
		if text := ann.commitDraft(http.StatusConflict); !strings.Contains(text, "of parts") {
			t.Errorf("the refusal is %s", text)
		}
		ann.typeInto("parts", c.position, c.column, c.good, http.StatusOK)
		ann.callSheet("draft-commit", `{"message":"`+strings.Repeat("x", object.MaxMessageBytes+1)+`"}`, http.StatusBadRequest)
		if ann.head() != before {
			t.Fatalf("%v: a refused draft has made a commit", c)
		}
		ann.page("columns?table=parts", "do=rule&column=price&is=max&value=99", http.StatusOK) // nothing is left uncommitted
		ann.wantFile("parts.csv", asCSV(partsRows))

		ann.commitDraft(http.StatusOK)
		if got := ann.download("table=parts"); strings.Count(got, "\n1,") != 2 || !strings.Contains(got, c.good) {
			t.Errorf("%v: the table is\n%s", c, got)
		}
	}
}

func TestTheSheetHasTheColumnsOfItsWorkbookInOrder(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	wantColumns := func(want string) {
		t.Helper()
		var w sheet.Window
		must.Do(t, json.Unmarshal([]byte(ann.callSheet("sheet?table=lab", "", http.StatusOK)), &w))
		var names []string
		for _, c := range w.Columns {
			names = append(names, c.Name)
		}
		if got := strings.Join(names, "|"); got != want {
			t.Errorf("the sheet has %s, want %s", got, want)
		}
		wantInBook(t, ann.download("table=lab"), want)
	}
	ann.signIn(ann.server.URL()).mustUpload(`name=lab.xlsx&key=["room","name"]`, editBook(t, "", "Lab set A1 name|price|room a|7|A b|5|A"))
	wantColumns("name|price|room")
	ann.mustUpload("name=lab.xlsx&base=none", editBook(t, "", "Lab set A1 price|note|room|name 7|x|A|a 5|y|A|b"))
	wantColumns("price|note|room|name")
	ann.page("columns?table=lab", "do=add&name=left&type=text", http.StatusOK)
	ann.page("columns?table=lab", "do=rename&column=note&name=remark", http.StatusOK)
	wantColumns("price|remark|room|name|left")
	ann.useRepo(func(r repo.API) error {
		_, err := r.ChangeSchema(t.Context(), repo.SchemaChange{Table: "lab", Order: []string{"left", "remark"}})
		return err
	})
	ann.page("commit", "message=Order", http.StatusOK)
	wantColumns("price|remark|room|name|left") // the workbook keeps its own order
}

func TestAnEmptyBoxResolvesNoConflict(t *testing.T) {
	t.Parallel()
	ann, ben := teamWithStock(t)
	ann.save("stock.csv", strings.Replace(stockFile, "50", "51", 1))
	ben.save("stock.csv", strings.Replace(stockFile, "50", "52", 1))
	ben.sync("Pushed")
	ann.sync("unresolved conflict")

	shown := ann.shownConflict("Use this value", "Empty the cell")
	for _, typed := range []string{"", "+"} {
		ann.page("conflicts", shown+"&choice=typed&value="+typed, http.StatusBadRequest, "no value was typed", "Use this value")
	}
	ann.page("conflicts", shown+"&choice=empty&value=7", http.StatusOK, "No conflicts")
	ann.wantFile("stock.csv", "id;name;price\n2;Pen;20\n1;Ink;\n")
}
