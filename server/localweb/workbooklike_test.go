package localweb

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/sheet"
	"aergo/repo"
)

// eachFormat runs a test in which Ann has uploaded rows as the table t, and downloaded them.
func eachFormat(t *testing.T, rows string, test func(t *testing.T, ann *member, mine *labCopy)) {
	t.Helper()
	for _, formats := range [][2]string{{"csv", "csv"}, {"xlsx", "xlsx"}, {"xlsx", "csv"}} {
		t.Run(formats[0]+" as "+formats[1], func(t *testing.T) {
			t.Parallel()
			ann, _ := newTeam(t)
			file := asCSV(rows)
			if formats[0] == "xlsx" {
				file = editBook(t, "", "Lab set A1 "+strings.ReplaceAll(rows, ",", "|"))
			}
			ann.signIn(ann.server.URL()).mustUpload("name=t."+formats[0], file)
			test(t, ann, &labCopy{t, formats[1], ann.download("table=t&format=" + formats[1])})
		})
	}
}

// add types a row into the line with a number, which follows the last one.
func (c *labCopy) add(line int, row string) *labCopy {
	if c.format == "xlsx" {
		c.data = editBook(c.t, c.data, fmt.Sprintf("Lab set A%d %s", line, strings.ReplaceAll(row, ",", "|")))
	} else {
		c.data += row + "\n"
	}
	return c
}

const keylessRows = "Item,Qty,Price nut,5,10 nut,6,11 bolt,5,20 bolt,7,21"

func TestARowWithoutAKeyGetsTheEditsOfADownloadAndOfTheSheet(t *testing.T) {
	t.Parallel()
	eachFormat(t, keylessRows, func(t *testing.T, ann *member, mine *labCopy) {
		ann.typeInto("t", 1, "Price", "12", http.StatusOK)
		ann.commitDraft(http.StatusOK)
		mine.set("B3", "9")
		if mine.format == "csv" {
			ann.wantPreview("base=detect&table=t&name=other.csv", mine.data, `row \"nut, 6, 12\" is deleted`)
		}
		ann.mustUpload("base=detect&name=t."+mine.format, mine.data)
		ann.wantRows("t", "Item,Qty,Price nut,5,10 nut,9,12 bolt,5,20 bolt,7,21")
	})
}

func TestTheSheetHasTheColumnsOfItsCSVFileInOrder(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL()).mustUpload("name=t.csv", asCSV("price,name,sku 7,nut,a 7,nut,b"))
	var w sheet.Window
	must.Do(t, json.Unmarshal([]byte(ann.callSheet("sheet?table=t", "", http.StatusOK)), &w))
	if got := strings.Join(w.Rows[0].Cells, ","); got != "7,nut,a" || !w.Columns[2].Key {
		t.Errorf("the first row is %s, and the last column %+v", got, w.Columns[2])
	}
}

func TestARefusedDraftNamesEachBadCell(t *testing.T) {
	t.Parallel()
	for _, id := range []string{"4", "1"} { // the second disproves the guessed key
		ann := newPartsOwner(t)
		for _, rule := range []string{"column=price&is=min&value=0", "column=item&is=required", "column=item&is=unique"} {
			ann.page("columns?table=parts", "do=rule&"+rule, http.StatusOK)
		}
		ann.page("columns?table=parts", "do=rename-table&name=goods", http.StatusOK)
		before := ann.head()
		ann.typeInto("goods", 0, "price", "-1", http.StatusOK)
		ann.typeInto("goods", 0, "item", "", http.StatusOK)
		ann.typeInto("goods", 1, "price", "11", http.StatusOK)
		ann.typeInto("goods", -1, "id", id, http.StatusOK)
		ann.typeInto("goods", -1, "item", "bolt", http.StatusOK)

		var answer struct{ Bad []sheet.BadCell }
		must.Do(t, json.Unmarshal([]byte(ann.commitDraft(http.StatusConflict)), &answer))
		var got []string
		for _, c := range answer.Bad {
			got = append(got, fmt.Sprint(c.Table, " ", c.Column, " ", c.Row == "new-1"))
		}
		slices.Sort(got)
		if want := []string{"goods item false", "goods item true", "goods price false"}; !slices.Equal(got, want) || ann.head() != before {
			t.Errorf("with the id %s, the bad cells are %+v", id, answer.Bad)
		}
	}
}

const articleRows = "sku,name,price A-007,nut,1 A-008,bolt,2"

func TestReplacingInAllColumnsChangesKeys(t *testing.T) {
	t.Parallel()
	eachFormat(t, articleRows, func(_ *testing.T, ann *member, _ *labCopy) {
		ann.callSheet("draft-replace?table=t", `{"find":"A-","with":"B-"}`, http.StatusOK)
		ann.commitDraft(http.StatusOK)
		ann.wantRows("t", "sku,name,price B-007,nut,1 B-008,bolt,2")
	})
}

func TestTwoNewRowsWithOneKeyAreOneConflict(t *testing.T) {
	t.Parallel()
	for choice, want := range map[string]string{
		"both": "A-009,pin,3 A-009-2,rod,4 A-009-3,cap,5", "mine": "A-009,cap,5 A-009-2,rod,4", "theirs": "A-009,pin,3 A-009-2,rod,4",
	} {
		t.Run(choice, func(t *testing.T) {
			t.Parallel()
			eachFormat(t, articleRows, func(t *testing.T, ann *member, mine *labCopy) {
				ann.runSQL(`INSERT INTO t VALUES ('A-009', 'pin', 3), ('A-009-2', 'rod', 4)`)
				query := "base=detect&name=t." + mine.format
				answer := ann.preview(query, mine.add(4, "A-009,cap,5").data)
				if len(answer.Conflicts) != 1 || answer.Conflicts[0].InFile != "(name cap, price 5)" {
					t.Fatalf("the preview is %+v", answer)
				}
				ann.wantPreview(query, mine.data, `"free_key":"A-009-3"`)
				ann.mustUpload(query+"&"+choice+"="+answer.Conflicts[0].ID, mine.data)

				// The file goes on. Its A-009 must not be taken for the other row.
				ann.mustUpload(query, mine.set("C2", "9").data)
				if choice == "both" {
					ann.wantPreview(query, mine.set("C4", "6").data, `"code":"refused"`, "A-009 has become A-009-3")
				}
				ann.wantRows("t", strings.Replace(articleRows, "nut,1", "nut,9", 1)+" "+want)
			})
		})
	}
}

func TestADraftFollowsItsTable(t *testing.T) {
	t.Parallel()
	ann := newPartsOwner(t)
	ann.mustUpload("name=tools.csv", asCSV(partsRows))
	rename := func(from, to string) { ann.page("columns?table="+from, "do=rename-table&name="+to, http.StatusOK) }
	ann.typeInto("parts", 0, "price", "31", http.StatusOK)
	rename("parts", "goods")
	ann.typeInto("goods", 1, "price", "11", http.StatusOK)
	rename("goods", "wares")
	rename("tools", "goods")
	ann.page("columns?table=wares", "do=key&column=item", http.StatusOK)
	ann.typeInto("parts", 2, "price", "21", http.StatusOK) // from a page that was open all the time

	if got := ann.callSheet("sheet?table=parts", "", http.StatusOK); !strings.Contains(got, `"table":"wares","table_id":"parts"`) {
		t.Errorf("the sheet is %s", got)
	}
	ann.commitDraft(http.StatusOK)
	ann.wantRows("wares", "id,item,price 3,pin,31 1,nut,11 2,bolt,21")
	ann.wantRows("goods", partsRows)
}

func TestThePagesSayThatAnOpenWorkbookIsBehind(t *testing.T) {
	t.Parallel()
	ann := newShopOwner(t)
	wantBehind := func(want bool) {
		t.Helper()
		if got := strings.Contains(ann.page("sheet?table=prices", "", http.StatusOK), "shop.xlsx is behind"); got != want {
			t.Errorf("the page says that the file is behind: %t", got)
		}
	}
	wantBehind(false)
	ann.save("~$shop.xlsx", "\x03Ann")
	ann.typeInto("prices", 0, "price", "11", http.StatusOK)
	ann.commitDraft(http.StatusOK)
	wantBehind(true)

	must.Do(t, os.Remove(filepath.Join(ann.folder, "~$shop.xlsx")))
	ann.page("branches", "do=switch&name=master", http.StatusOK)
	wantBehind(false)
	book, err := os.ReadFile(filepath.Join(ann.folder, "shop.xlsx"))
	must.Do(t, err)
	wantInBook(t, string(book), "a|11|5")
}

func TestAPreviewChecksTheRules(t *testing.T) {
	t.Parallel()
	eachFormat(t, articleRows, func(_ *testing.T, ann *member, mine *labCopy) {
		ann.page("columns?table=t", "do=rule&column=price&is=min&value=0", http.StatusOK)
		mine.set("C2", "-1").set("C3", "-2")
		for _, base := range []string{"detect", "none", "elsewhere", "elsewhere&match=" + url.QueryEscape(`["name"]`)} {
			ann.wantPreview("name=t."+mine.format+"&base="+base, mine.data, `"code":"refused"`, "does not hold")
		}
		ann.wantPreview(countedUpload, "id,left\n1,-1\n", `"code":"refused"`, `"columns"`)
		ann.page("commit", "", http.StatusOK, "Nothing to commit")
	})
}

func TestAPreviewListsTheRowsThatItCounts(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	rows, wider := "id,n", "id,n,note"
	for i := range 12 {
		rows, wider = fmt.Sprintf("%s r%d,1", rows, i), fmt.Sprintf("%s r%d,1,x", wider, i)
	}
	ann.signIn(ann.server.URL()).mustUpload("name=t.csv", asCSV(rows))
	ann.download("table=t")
	for _, base := range []string{"detect", "elsewhere"} {
		var answer struct {
			Tables []struct{ Changed int }
			Sample []struct{}
		}
		must.Do(t, json.Unmarshal([]byte(ann.wantPreview("name=t.csv&base="+base, asCSV(wider))), &answer))
		if answer.Tables[0].Changed != 12 || len(answer.Sample) != 12 {
			t.Errorf("with the base %s, the preview counts %d rows and lists %d", base, answer.Tables[0].Changed, len(answer.Sample))
		}
	}
}

func TestARowThatIsKeptGetsNoResultsOfTheOther(t *testing.T) {
	t.Parallel()
	ann, _ := teamWithOrders(t)
	mine := editBook(t, ann.download("table=orders"), "Orders set A4 77")
	ann.typeInto("orders", -1, "No", "77", http.StatusOK)
	ann.typeInto("orders", -1, "Qty", "9", http.StatusOK)
	ann.commitDraft(http.StatusOK)
	const query = "base=detect&name=orders.xlsx"
	ann.mustUpload(query+"&both="+ann.preview(query, mine).Conflicts[0].ID, mine)
	ann.useRepo(func(r repo.API) error {
		field := func(key, column string) string { return repotest.Field(t, r, "orders", key, column) }
		if got := field("77", "Qty") + " " + field("77", "Total") + " " + field("78", "Qty"); got != "9 null 1" {
			t.Errorf("the quantity and total of 77, and the quantity of 78, are %s", got)
		}
		return nil
	})
}
