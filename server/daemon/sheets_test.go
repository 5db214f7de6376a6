package daemon

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

// A sheet can be edited only by an identity whose key the daemon holds. The routes themselves are tested in
// server/sheets.
func TestSheetsNeedAKeyThatTheDaemonHolds(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	visitors := map[string]*visitor{"bob": c.visitor(), "cy": c.visitor()} // the daemon has only bob's key
	for name, v := range visitors {
		c.changeDirectory("shop", repotest.Added(name), repotest.Granted(name, "*", directory.Write))
		var err error
		v.Token, err = TokensOf(c.root).Add(repotest.Identity(name))
		must.Do(t, err)
	}

	const edit = `{"edits":[{"do":"set","row":"new-1","column":"key","text":"pen"},{"do":"set","row":"new-1","column":"n","text":"4"}]}`
	visitors["cy"].Wants(200, "no key to sign with", shopAPI+"sheet?table=t", nil)
	visitors["cy"].Wants(403, "no key to sign with", shopAPI+"draft?table=t", edit)
	visitors["bob"].Wants(200, `"undo"`, shopAPI+"draft?table=t", edit)
	visitors["bob"].Wants(200, `"rows":1`, shopAPI+"draft-commit", `{"message":"Pens"}`)
	visitors["cy"].Wants(200, `"author":"bob"`, shopAPI+"blame?table=t&key=pen", nil)
}

func TestAHostComputesFormulasAndOffersLists(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	ben := c.hire("ben", "finance")
	book, err := os.ReadFile("../../ops/sheet/testdata/orders.xlsx")
	must.Do(t, err)

	upload := shopAPI + "table-file?name=orders.xlsx&table=orders&sheet=Orders&share=workbook&key=%5B%22No%22%5D"
	var preview struct{ Head string }
	must.Do(t, json.Unmarshal([]byte(ben.Wants(200, "", upload, string(book))), &preview))
	ben.Wants(200, `"commit"`, upload+"&head="+preview.Head, string(book))
	ben.Wants(200, `"undo"`, shopAPI+"draft?table=orders",
		`{"edits":[{"do":"set","row":"new-1","column":"Product","text":"Rye"},{"do":"set","row":"new-1","column":"Qty","text":"7"},`+
			`{"do":"number","row":"new-1"}]}`)

	window := `"calculating"`
	for strings.Contains(window, `"calculating"`) { // each request waits for the results
		window = ben.Wants(200, "", shopAPI+"sheet?table=orders&from=3", nil)
	}
	if !strings.Contains(window, `["4","Rye","7","","","5","35","63.5",`) {
		t.Errorf("the new row is in %s", window)
	}
	ben.Wants(200, `"sent"`, shopAPI+"sheet-choices?table=orders&column=Status", nil)
}
