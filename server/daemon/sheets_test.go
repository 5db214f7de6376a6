package daemon

import (
	"encoding/json"
	"net/url"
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

func TestAHostRestoresOnTheBranchThatItShows(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	ben := c.hire("ben", "finance")
	commit := func(branch, row, key string) {
		t.Helper()
		ben.Wants(200, `"undo"`, shopAPI+"draft?table=t&branch="+branch,
			`{"edits":[{"do":"set","row":"`+row+`","column":"key","text":"`+key+`"}]}`)
		ben.Wants(200, `"rows":1`, shopAPI+"draft-commit?branch="+branch, `{"message":"Add"}`)
	}
	ben.Wants(200, "winter", "/r/shop/-/branches", url.Values{"do": {"create"}, "name": {"winter"}})
	commit("winter", "new-1", "sled")
	commit("winter", "new-2", "skate")

	ben.Wants(200, "branch=winter", "/r/shop/-/sheet?table=t&branch=winter~1", nil)
	ben.Wants(200, "in a new commit on winter", "/r/shop/-/restore?table=t&rev=winter~1", nil)
	ben.Wants(409, "not in the history of master", "/r/shop/-/restore?table=t&rev=winter~1&branch=master", nil)
	ben.Wants(200, "<option selected>winter<", "/r/shop/-/proposals?branch=winter", nil)
}
