package localweb

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"aergo/format/zipedit"
	"aergo/internal/test/must"
)

func TestAnUploadSharesOnlyWhatWasChosen(t *testing.T) {
	t.Parallel()
	ann, ben := newTeam(t)
	ann.signIn(ann.server.URL())
	book := editBook(t, "", "Prices set A1 sku|price a|10 b|20", "Towns set A1 id|town 1|Oslo", "Pay set A1 Qx7zora", "Pay hide")
	query := "name=shop.xlsx&sheet=Prices&table=prices&more=" + url.QueryEscape(`[{"sheet":"Towns"}]`)
	refuses := func(query, file string, status int, want string) {
		t.Helper()
		if got, text := ann.upload(query, file); got != status || !strings.Contains(text, want) {
			t.Fatalf("%s: %d %s", query, got, text)
		}
	}

	ann.wantPreview(query, book, `"unchosen":"the hidden sheet \"Pay\""`, `"sample"`)
	refuses(query, book, http.StatusConflict, "share=sheets")
	refuses(query+"&share=all", book, http.StatusBadRequest, "workbook or sheets")
	ann.mustUpload(query+"&share=sheets", book)

	const update = "name=shop.xlsx&base=none"
	book = editBook(t, book, "Prices set B2 11", "Towns set B2 Bern")
	refuses(update, book, http.StatusConflict, `"code":"unchosen"`)
	ann.mustUpload(update+"&share=sheets", book)
	book = editBook(t, book, "Prices set C1 cost Qx7cost", "Prices hide-column C")
	refuses(update+"&share=sheets", book, http.StatusConflict, "hidden=true")
	refuses("name=list.xlsx&table=prices&sheet=Prices&base=elsewhere", book, http.StatusConflict, `"code":"hidden"`)

	ann.sync("Pushed")
	ben.signIn(ben.server.URL()).sync("Pulled")
	ben.wantInBook("a|11", "Bern")
	parts, err := zipedit.Inflate([]byte(ben.download("table=prices")))
	must.Do(t, err)
	if strings.Contains(string(parts), "Qx7") {
		t.Error("a colleague's download has the hidden sheet")
	}
}
