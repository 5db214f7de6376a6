package localweb

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/internal/test/must"
	"aergo/ops/sheet"
)

// The tests in this file check that a sheet and its downloads behave like the user's workbook. LibreOffice
// has saved the workbooks in testdata.

func newBookOwner(t *testing.T, name string) *member {
	t.Helper()
	book, err := os.ReadFile("testdata/" + name)
	must.Do(t, err)
	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL()).mustUpload("table=book&name="+name, string(book))
	return ann
}

func (m *member) readSheet(query string) (w sheet.Window) {
	m.t.Helper()
	must.Do(m.t, json.Unmarshal([]byte(m.callSheet("sheet?formatted=true&"+query, "", http.StatusOK)), &w))
	if w.IsCalculating { // the page asks again too
		return m.readSheet(query)
	}
	return w
}

// wantShown checks the rows of the table book, as the sheet shows them in a view.
func (m *member) wantShown(view string, want ...string) {
	m.t.Helper()
	var got []string
	for _, row := range m.readSheet("table=book&" + view).Rows {
		if row.Shown == nil {
			row.Shown = row.Cells
		}
		got = append(got, strings.Join(row.Shown, "|"))
	}
	if got, want := strings.Join(got, "\n"), strings.Join(want, "\n"); got != want {
		m.t.Errorf("the sheet shows\n%s\nwant\n%s", got, want)
	}
}

func TestANewRowGoesAboveTheTotals(t *testing.T) {
	t.Parallel()
	ann := newBookOwner(t, "invoice.xlsx")
	for column, text := range map[string]string{"Item": "Oats", "Qty": "7", "Price": "1"} {
		ann.typeInto("book", -1, column, text, http.StatusOK)
	}
	ann.commitDraft(http.StatusOK)
	ann.wantShown("", "Café|5|45|225", "Rye|2|4|8", "Tea|3|10|30", "Oats|7|1|7")
	if sum := ann.callSheet("sheet-sum?table=book&left=3&right=3", "", http.StatusOK); !strings.Contains(sum, `"sum":"270"`) {
		t.Errorf("the column's sum is %s", sum)
	}
	wantInBook(t, ann.download("table=book"), "Oats|7|1|=B5*C5 Subtotal|||=SUM(D2:D5) VAT|||=D6*0.2 Total|||=D6+D7")
}

func TestARuleOnAFormulaIsRefused(t *testing.T) {
	t.Parallel()
	ann := newBookOwner(t, "invoice.xlsx")
	ann.page("columns?table=book", "do=rule&column=Total&is=max&value=500", http.StatusBadRequest, "computes Total")
	ann.page("columns?table=book", "do=rule&is=check&value=Qty*Price<=500", http.StatusOK)
	ann.typeInto("book", 0, "Qty", "20", http.StatusOK)
	ann.commitDraft(http.StatusConflict)
}

func TestADownloadMarksItsAccents(t *testing.T) {
	t.Parallel()
	ann := newBookOwner(t, "invoice.xlsx")
	const marked = "\ufeffItem,Qty,Price,Total\nCafé,5,45,225\n"
	for _, view := range []string{"&search=caf", ""} {
		file := ann.download("table=book&format=csv" + view)
		if !strings.HasPrefix(file, marked) {
			t.Errorf("the download%s is %q", view, file)
		}
		ann.wantPreview("base=detect&name=book.csv&table=book", file, `"added":0,"changed":0,"removed":0`)
	}

	const own = "id,town\n1,Zürich\n"
	ann.mustUpload("name=towns.csv", own)
	if file, asCSV := ann.download("table=towns"), ann.download("table=towns&format=csv"); file != own || asCSV != "\ufeff"+own {
		t.Errorf("the table's own file is %q, and as CSV %q", file, asCSV)
	}
}

func TestADownloadHasTheColumnsInTheOrderOfTheSheet(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL()).mustUpload("name=book.xlsx", editBook(t, "", "S set A1 Item|Id|Qty Tea|A-1|3 Tea|A-2|4"))
	for _, view := range []string{"", "&search=tea"} {
		if got := ann.download("table=book&format=csv" + view); got != asCSV("Item,Id,Qty Tea,A-1,3 Tea,A-2,4") {
			t.Errorf("the download%s is %q", view, got)
		}
	}
	wantInBook(t, ann.download("table=book&format=xlsx&search=tea"), "Item|Id|Qty Tea|A-1|3")
}

func TestDurationsAreTypedAndAddedUp(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"hours.xlsx", "hours.ods"} {
		ann := newBookOwner(t, name)
		ann.typeInto("book", 0, "Long", "39:00", http.StatusOK)
		ann.typeInto("book", 1, "Short", "39:30", http.StatusOK)
		for column, text := range map[string]string{"id": "4", "Long": "25:00", "Short": "0:15"} {
			ann.typeInto("book", -1, column, text, http.StatusOK)
		}
		ann.commitDraft(http.StatusOK)
		ann.wantShown("", "1|39:00|1:00|1 Mar 2024|40:00", "2|30:00|39:30|2 Mar 2024|69:30",
			"3|45:00|3:00|3 Mar 2024|48:00", "4|25:00|0:15||25:15")

		filtered := ann.download("table=book&format=xlsx&search=Mar")
		wantInBook(t, filtered, "1|39:00|1:00|1 Mar 2024|40:00 2|30:00|39:30|2 Mar 2024|69:30")
		ann.wantPreview("base=detect&name=book+(filtered).xlsx", filtered, `"added":0,"changed":0,"removed":0`)
	}
}

func TestAHeaderOfTwoRowsNamesTheColumns(t *testing.T) {
	t.Parallel()
	for _, header := range []string{"Name|Q1||Q2 |Plan|Done|Goal|Sold", "Name|Score||Goal|Sold |Plan|Done"} {
		ann, _ := newTeam(t)
		book := editBook(t, "", "S set A1 "+header+" Ann|1|2|3|4 Bo|5|6|7|8")
		ann.signIn(ann.server.URL()).mustUpload("name=book.xlsx", book)
		ann.wantRows("book", "Name,Plan,Done,Goal,Sold Ann,1,2,3,4 Bo,5,6,7,8")

		ann.typeInto("book", 0, "Done", "9", http.StatusOK)
		ann.commitDraft(http.StatusOK)
		ann.page("columns?table=book", "do=rename&column=Name&name=Who", http.StatusOK)
		wantInBook(t, ann.download("table=book"), strings.Replace(header, "Name", "Who", 1)+" Ann|1|9|3|4")
		ann.page("columns?table=book", "do=drop&sure=true&column=Done", http.StatusOK)
		ann.mustUpload("name=book.xlsx", editBook(t, ann.download("table=book"), "S set B4 50"))
		ann.wantRows("book", "Who,Plan,Goal,Sold Ann,1,3,4 Bo,50,7,8")
	}
}

func TestAnEditKeepsALinkThatOnlyDisplaysTheOldValue(t *testing.T) {
	t.Parallel()
	f, err := excelize.OpenReader(strings.NewReader(editBook(t, "", "S set A1 id|name 1|Charlie 2|Bo")))
	must.Do(t, err)
	must.Do(t, f.SetCellHyperLink("S", "B2", "S!A3", "Location", excelize.HyperlinkOpts{Display: new("Charlie")}))
	book, err := f.WriteToBuffer()
	must.Do(t, errors.Join(err, f.Close()))

	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL()).mustUpload("name=book.xlsx", book.String())
	ann.typeInto("book", 0, "name", "Chuck", http.StatusOK)
	ann.commitDraft(http.StatusOK)
	wantInBook(t, ann.download("table=book"), "1|Chuck<S!A3>")
}
