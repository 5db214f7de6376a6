package localweb

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/local"
)

// teamWithWorkbook returns a team in which Ann has uploaded prices.xlsx, and Ben has pulled it.
func teamWithWorkbook(t *testing.T) (ann, ben *member) {
	t.Helper()
	book, err := os.ReadFile("../../ops/sheet/testdata/prices.xlsx")
	must.Do(t, err)
	ann, ben = newTeam(t)
	ann.signIn(ann.server.URL()).mustUpload("name=prices.xlsx&sheet=Prices", string(book))
	ann.sync("Pushed")
	ben.signIn(ben.server.URL()).sync("Pulled")
	return ann, ben
}

// download returns the raw bytes of a table's file. Unlike send, it does not unescape HTML.
func (m *member) download(query string) string {
	m.t.Helper()
	status, data := doRequest(m.t, m.client, newRequest(m.t, http.MethodGet, "http://"+m.host+uploadRoute+query, ""))
	if status != http.StatusOK {
		m.t.Fatalf("download %s: %d %s", query, status, data)
	}
	return data
}

// commitFields sets fields of a row of prices, and commits them outside the browser.
func (m *member) commitFields(key, fields string) {
	m.t.Helper()
	m.useRepo(func(r repo.API) error {
		_, err := r.ApplyLines(m.t.Context(), strings.NewReader(`{"op":"put","table":"prices","key":"`+key+`","fields":`+fields+`}`))
		return err
	})
	m.page("commit", "message=Edit", http.StatusOK)
}

func TestWorkbooksSurviveARoundTrip(t *testing.T) {
	t.Parallel()
	ann, ben := teamWithWorkbook(t)
	for format, price := range map[string]string{"xlsx": "77.25", "ods": "88.75"} {
		ben.commitFields("A1", `{"price":`+price+`}`)
		book := ben.download("table=prices&format=" + format)
		if !strings.HasPrefix(book, "PK") {
			t.Fatalf("the %s file begins with %.20q", format, book)
		}

		ann.mustUpload("base=none&table=prices&name=prices."+format, book)
		if got, want := ann.download("table=prices&format=csv"), ben.download("table=prices&format=csv"); got != want {
			t.Errorf("after the %s file, Ann has\n%s\nand Ben has\n%s", format, got, want)
		}
		ann.page("diff", "", http.StatusOK, "$"+price)
	}
}

func TestEncryptionCoversTheListOfDownloads(t *testing.T) {
	t.Parallel()
	ann := &member{t: t, user: local.User{Home: t.TempDir(), Identity: "ann", Encrypt: true}, folder: t.TempDir()}
	r, err := local.Init(t.Context(), ann.folder, ann.user)
	must.Do(t, err)
	must.Do(t, r.Close())
	ann.serve()
	ann.signIn(ann.server.URL()).mustUpload("name=stock.csv", stockFile)
	ann.download("table=stock")

	leaks, err := repotest.Leaks(durable.Disk(filepath.Join(ann.folder, ".aergo")), stockFile)
	if err != nil || len(leaks) > 0 {
		t.Errorf("the repository leaks %q: %v", leaks, err)
	}
	_, preview := ann.send(http.MethodPost, uploadRoute+"name=stock.csv", strings.Replace(stockFile, "20", "21", 1))
	if !strings.Contains(preview, `"versions":[{`) {
		t.Errorf("the preview of an upload does not offer the download: %s", preview)
	}
}

func TestUploadsHaveASizeLimit(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL())
	const limit, header = 16 << 20, "id,text\n1,"
	status, text := ann.send(http.MethodPost, uploadRoute+"name=big.csv", header+strings.Repeat("x", limit+1-len(header)))
	if status != http.StatusRequestEntityTooLarge || !strings.Contains(text, "16 MiB") {
		t.Errorf("an upload of one byte too many: %d %.300s", status, text)
	}
	ann.page("download?table=big", "", http.StatusNotFound)
}
