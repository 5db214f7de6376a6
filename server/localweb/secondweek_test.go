package localweb

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/ops/importer/change"
	"aergo/ops/proposal"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/ref"
)

// callSheet calls a route of the sheets, with a POST if it has a body.
func (m *member) callSheet(route, body string, status int) string {
	m.t.Helper()
	method := http.MethodPost
	if body == "" {
		method = http.MethodGet
	}
	req := newRequest(m.t, method, "http://"+m.host+"/api/v1/repositories/shop/-/"+route, body)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Origin", "http://"+m.host)
	got, text := doRequest(m.t, m.client, req)
	if got != status {
		m.t.Fatalf("%s: status %d, want %d: %s", route, got, status, text)
	}
	return text
}

// typeInto types into the row at a position of a table's sheet, or into a new row if that is negative.
func (m *member) typeInto(table string, position int, column, text string, status int) string {
	m.t.Helper()
	var w sheet.Window
	must.Do(m.t, json.Unmarshal([]byte(m.callSheet("sheet?table="+table, "", http.StatusOK)), &w))
	row := fmt.Sprint("new", position)
	if position >= 0 {
		row = w.Rows[position].ID
	}
	edit := fmt.Sprintf(`{"edits":[{"do":"set","row":%q,"column":%q,"text":%q,"formatted":true}]}`, row, column, text)
	return m.callSheet("draft?table="+table, edit, status)
}

func (m *member) commitDraft(status int) string {
	m.t.Helper()
	return m.callSheet("draft-commit", `{"message":"Edit"}`, status)
}

// asGuest returns the guest of m, signed in.
func (m *member) asGuest() *member {
	guest := *m
	return guest.signIn(m.server.Guests()[0].URL)
}

const partsRows = "id,item,price 3,pin,30 1,nut,10 2,bolt,20"

func newPartsOwner(t *testing.T) *member {
	t.Helper()
	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL()).mustUpload("name=parts.csv", asCSV(partsRows))
	return ann
}

func TestOnlyAStatedTypeRefusesInTheSheet(t *testing.T) {
	t.Parallel()
	ann := newPartsOwner(t)
	ann.typeInto("parts", 0, "price", "Ask", http.StatusOK)
	ann.commitDraft(http.StatusOK)
	ann.wantFile("parts.csv", asCSV("id,item,price 3,pin,Ask 1,nut,10 2,bolt,20"))

	ann.typeInto("parts", 0, "price", "31", http.StatusOK)
	ann.commitDraft(http.StatusOK)
	ann.page("columns?table=parts", "do=type&column=price&type=integer", http.StatusOK)
	ann.typeInto("parts", 0, "price", "Ask", http.StatusConflict)
}

func TestAGuessedKeyGivesWayInTheSheet(t *testing.T) {
	t.Parallel()
	for _, id := range []string{"1", "", "x7"} {
		ann := newPartsOwner(t)
		gus := ann.asGuest()
		gus.typeInto("parts", 2, "price", "21", http.StatusOK)
		ann.typeInto("parts", 1, "price", "11", http.StatusOK)
		ann.typeInto("parts", -1, "item", "rod", http.StatusOK)
		ann.typeInto("parts", -1, "id", id, http.StatusOK)
		ann.commitDraft(http.StatusOK)
		gus.commitDraft(http.StatusOK)
		ann.wantFile("parts.csv", asCSV("id,item,price 3,pin,30 1,nut,11 2,bolt,21 "+id+",rod,"))
	}
}

func TestAKeyStaysUnlessItIsDisproved(t *testing.T) {
	t.Parallel()
	ann := newPartsOwner(t)
	gus := ann.asGuest()
	gus.typeInto("parts", -1, "id", "1", http.StatusOK)
	gus.commitDraft(http.StatusConflict) // a guest may not change columns

	ann.typeInto("parts", -1, "id", "4", http.StatusOK)
	ann.runSQL(`INSERT INTO parts (id, item) VALUES (4, 'rod')`)
	ann.commitDraft(http.StatusConflict) // both may mean the same row

	ann.page("columns?table=parts", "do=key&column=id", http.StatusOK)
	ann.typeInto("parts", -1, "id", "1", http.StatusOK)
	ann.commitDraft(http.StatusConflict)
}

func TestDraftsAndDownloadsFollowAnotherKey(t *testing.T) {
	t.Parallel()
	for _, forms := range [][]string{
		{"do=no-key"}, {"do=key&column=item"}, {"do=key&column=item&column=id", "do=no-key"}, {"do=no-key", "do=key&column=item"},
	} {
		ann := newPartsOwner(t)
		for _, form := range forms[:len(forms)-1] {
			ann.page("columns?table=parts", form, http.StatusOK)
		}
		mine := ann.download("table=parts")
		ann.typeInto("parts", 1, "price", "11", http.StatusOK)
		ann.typeInto("parts", 2, "price", "21", http.StatusOK)
		ann.runSQL(`UPDATE parts SET price = 22 WHERE id = 2`)
		ann.page("columns?table=parts", forms[len(forms)-1], http.StatusOK)

		ann.commitDraft(http.StatusConflict)
		ann.typeInto("parts", 2, "price", "23", http.StatusOK)
		ann.commitDraft(http.StatusOK)
		ann.mustUpload("base=detect&name=parts.csv", strings.Replace(mine, "30", "33", 1))
		ann.wantFile("parts.csv", asCSV("id,item,price 3,pin,33 1,nut,11 2,bolt,23"))
	}
}

func TestFindAndReplace(t *testing.T) {
	t.Parallel()
	ann, _ := newLab(t, "xlsx", "csv", "")
	inRoomA := "&filter=" + url.QueryEscape(`[{"column":"room","is":"=","text":"A"}]`)
	for _, c := range []struct{ view, body, want string }{
		{inRoomA, `{"find":"ENE","with":"$1ol"}`, `"cells":2`},
		{"", `{"find":"$1","with":""}`, `"cells":2`},
		{"", `{"find":"acetone","with":"x","match_case":true}`, `"cells":0`},
		{"", `{"find":"10","with":"11"}`, `"cells":2`},
		{"", `{"find":"b","with":"C","whole_cell":true}`, `"cells":2`},
		{"", `{"find":"3","with":"4","column":"price"}`, `"cells":2`},
	} {
		if got := ann.callSheet("draft-replace?table=lab"+c.view, c.body, http.StatusOK); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s", c.body, got)
		}
	}
	ann.callSheet("draft-replace?table=lab", `{"find":"","with":"x"}`, http.StatusConflict)
	ann.callSheet("draft-replace?table=lab", `{"find":"1","with":"x","column":"none"}`, http.StatusConflict)
	ann.commitDraft(http.StatusOK)
	ann.wantRows("lab", "compound,room,price,left Acetone,A,11,100 Acetone,C,11,100 Benzol,A,21,100 Toluol,A,40,100 Toluene,C,40,100")
}

func TestFilteredRowsAreDownloadedAndComeBack(t *testing.T) {
	t.Parallel()
	eachLab(t, func(t *testing.T, ann *member, mine *labCopy) {
		view := "table=lab&sort=price&order=descending&filter=" + url.QueryEscape(`[{"column":"room","is":"=","text":"B"}]`)
		if got, want := ann.download(view), asCSV("compound,room,price,left Toluene,B,30,100 Acetone,B,10,100"); got != want {
			t.Fatalf("the filtered rows are\n%s", got)
		}
		mine.data = ann.download(view + "&format=" + mine.format)
		ann.runSQL(`UPDATE lab SET "left" = 70 WHERE compound = 'Toluene'`)
		for _, price := range []string{"11", "12"} {
			ann.mustUpload("base=detect&name=lab+(filtered)."+mine.format, mine.set("C3", price).data)
		}
		ann.wantRows("lab", "compound,room,price,left Acetone,A,10,100 Acetone,B,12,100 Benzene,A,21,100 Toluene,A,30,70 Toluene,B,30,70")
	})
}

func TestAFilteredFileIsNotTakenForOneThatDeletesRows(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	whole := "id,name,n\n"
	for i := 1; i <= 30; i++ {
		whole += fmt.Sprintf("%d,name%[1]d,%[1]d\n", i)
	}
	ann.signIn(ann.server.URL()).mustUpload("name=t.csv", whole)
	ann.download("table=t")
	part := ann.download("table=t&format=csv&filter=" + url.QueryEscape(`[{"column":"n","is":"<=","text":"15"}]`))

	edited := strings.Replace(part, "name2,2\n", "name2,99\n", 1)
	wantNone(t, ann.wantPreview("base=detect&name=t.csv&table=t", edited, `"added":0,"changed":1,"removed":0`), `"question"`)
}

func TestARestoreBringsBackADroppedColumn(t *testing.T) {
	t.Parallel()
	for _, stored := range []string{"csv", "xlsx"} {
		ann, _ := newLab(t, stored, "csv", "")
		restore := func(rev string, wants ...string) {
			var at repo.Position
			ann.useRepo(func(r repo.API) (err error) { at, err = r.Position(t.Context()); return err })
			ann.page("restore?table=lab&rev="+rev, "", http.StatusOK, wants...)
			ann.page("restore?table=lab&rev="+rev, "version="+at.Head.String(), http.StatusOK)
		}
		ann.page("columns?table=lab", "do=drop&column=price&sure=true", http.StatusOK)
		restore("master~2", "brings back the dropped column <b>price</b>")
		ann.wantRows("lab", labRows)
		if stored == "xlsx" {
			wantInBook(t, ann.download("table=lab"), "compound|room|price|left Acetone|A|10|100")
		}

		// A newer column has taken the name.
		ann.page("columns?table=lab", "do=drop&column=price&sure=true", http.StatusOK)
		ann.page("columns?table=lab", "do=add&name=price&type=text", http.StatusOK)
		ann.runSQL(`DELETE FROM lab WHERE compound = 'Benzene'`)
		restore("master~3", "price (restored)", "changes 1 row")
		if got := ann.download("table=lab&format=csv"); !strings.Contains(got, "Benzene,A,20,100,\n") {
			t.Errorf("the table is\n%s", got)
		}
	}
}

func TestOnlyTheOwnerDiscardsAnotherDraft(t *testing.T) {
	t.Parallel()
	ann := newPartsOwner(t)
	gus := ann.asGuest()
	gus.typeInto("parts", 0, "price", "1", http.StatusOK)
	ann.typeInto("parts", 1, "price", "2", http.StatusOK)
	key, err := ann.user.Key(t.Context())
	must.Do(t, err)
	public := key.Public()
	gus.callSheet(fmt.Sprintf("draft-drop?of=%x", public[:]), "{}", http.StatusForbidden)

	var drafts struct{ Items []sheet.Draft }
	must.Do(t, json.Unmarshal([]byte(ann.callSheet("drafts", "", http.StatusOK)), &drafts))
	ann.callSheet("draft-drop?of="+drafts.Items[0].Discard, "{}", http.StatusOK)
	if got := ann.callSheet("drafts", "", http.StatusOK); strings.Contains(got, "Gus") || !strings.Contains(got, "ann") {
		t.Errorf("the drafts are %s", got)
	}
}

func TestNoPageNamesARowByItsHiddenKeyAlone(t *testing.T) {
	t.Parallel()
	ann, _ := newLab(t, "csv", "csv", "")
	var benzene string
	ann.useRepo(func(r repo.API) error {
		return r.Rows(t.Context(), "lab", "", func(row repo.Row) error {
			if strings.Contains(string(row.Data), "Benzene") {
				benzene = change.KeyText(row.Tuple)
			}
			return nil
		})
	})
	onBranch := func(name ref.Name, statements ...string) {
		ann.page("branches", "do=create&from=master&name="+string(name), http.StatusOK)
		for _, statement := range statements {
			ann.runSQL(statement)
		}
		ann.page("branches", "do=switch&name=master", http.StatusOK)
	}
	onBranch("other", `UPDATE lab SET price = 5 WHERE room = 'A'`)
	ann.runSQL(`UPDATE lab SET price = 6 WHERE compound = 'Benzene'`)
	ann.runSQL(`DELETE FROM lab WHERE compound = 'Toluene'`)
	ann.useRepo(func(r repo.API) error { _, err := r.Merge(t.Context(), repo.MergeRequest{Source: "other"}); return err })
	onBranch("third", `UPDATE lab SET price = 7 WHERE room = 'B'`)
	ann.useRepo(func(r repo.API) error {
		_, err := r.Review(t.Context(), proposal.Request{Kind: proposal.Open, From: "third", Into: "master", Title: "Seven"})
		return err
	})
	ann.page("columns?table=lab", "do=key&column=compound", http.StatusBadRequest, "(Acetone, B, 10, 100)")

	// Follow the links from some pages, and look at the text without its markup.
	alone, markup := regexp.MustCompile(`.{0,60}\d{7}-[a-z2-7]{6}\b( [^(]|[^ ]|$).{0,30}`), regexp.MustCompile(`(?s)<[^>]*>`)
	link := regexp.MustCompile(`href="/r/shop/-/((?:block|row|tx|diff|conflicts|revert|restore|proposals/)[^"#]*)`)
	queue := []string{"history", "conflicts", "search?q=benz", "proposals/1", "restore?table=lab", "row?table=lab&key=" + benzene}
	for i := 0; i < len(queue) && i < 150; i++ {
		_, text := ann.send(http.MethodGet, "/r/shop/-/"+queue[i], "")
		if found := alone.FindString(markup.ReplaceAllString(text, "")); found != "" {
			t.Errorf("%s shows %q", queue[i], found)
		}
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			if !slices.Contains(queue, m[1]) {
				queue = append(queue, m[1])
			}
		}
	}
	if len(queue) < 30 {
		t.Errorf("only %d pages were found", len(queue))
	}
}

func TestARenamedWorkbookOfSeveralTablesIsUploadedAgain(t *testing.T) {
	t.Parallel()
	ann := newShopOwner(t)
	book := ann.download("table=prices")
	ann.runSQL(`UPDATE Towns SET town = 'Rome' WHERE id = 1`)
	ann.runSQL(`UPDATE prices SET "left" = "left" - 2 WHERE sku = 'a'`)
	ann.page("columns?table=prices", "do=rename&column=price&name=cost", http.StatusOK)
	for i, edit := range []string{"Prices set C2 4", "Towns set B3 Pisa", "Prices set A5 d|40|1", "Prices set B5 41", "Notes set A2 Soon"} {
		book = editBook(t, book, edit)
		ann.mustUpload(fmt.Sprintf("base=detect&name=week%d.xlsx", i), book)
	}
	ann.wantInBook("sku|cost|left a|10|2 b|20|5 c|30|5 d|41|1", "1|Rome 2|Pisa", "Remember Soon")
}
