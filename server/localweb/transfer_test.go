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

func TestUploadsInAnyFormatHaveTheGuardsOfAdd(t *testing.T) {
	t.Parallel()
	const whole = "id,ean\n001,9783161484100\n002,9783161484101\n003,9783161484102\n004,9783161484103\n"
	tabs := strings.ReplaceAll(whole, ",", "\t")
	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL()).mustUpload("name=books.csv", whole)
	ann.mustUpload("name=few.csv", "id,ean\n001,5\n")

	for _, c := range []struct{ format, file, code string }{
		{"csv", "id,ean\n001,5\n", "most-rows"},
		{"tsv", "id\tean\n001\t5\n", "most-rows"},
		{"tsv", "id\tean\n", "most-rows"},
		{"json", `[{"id":"001","ean":5}]`, "most-rows"},
		{"jsonl", `{"id":"001","ean":5}`, "most-rows"},
		{"yaml", "- id: \"001\"\n  ean: 5\n", "most-rows"},
		{"toml", "[[books]]\nid = \"001\"\nean = 5\n", "most-rows"},
		{"xlsx", ann.download("table=few&format=xlsx"), "most-rows"},
		{"ods", ann.download("table=few&format=ods"), "most-rows"},
		{"tsv", strings.Replace(tabs, "\n001", "\n1", 1), "lost-zeros"},
		{"tsv", "id\tean\n001\t9.78316E+12\n002\t9.78316E+12\n003\t9.78316E+12\n004\t9.78316E+12\n", "converted"},
	} {
		for _, base := range []string{"none", "master"} {
			query := "table=books&base=" + base + "&name=news." + c.format
			if _, text := ann.upload(query, c.file); !strings.Contains(text, `"code":"`+c.code+`"`) || strings.Contains(text, "aergo add") {
				t.Fatalf("%s is not refused as %s: %s", query, c.code, text)
			}
			ann.mustUpload(query+"&force=true", c.file)
			if ann.download("table=books") == whole {
				t.Fatalf("%s with force has changed nothing", query)
			}
			ann.useRepo(func(r repo.API) error { _, err := r.Undo(t.Context()); return err })
		}
	}
}

func TestForcedUploadInAnotherFormatWinsDisputedCells(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL()).mustUpload("name=prices.csv", "id,price\nA1,1\nA2,2\n")
	ann.download("table=prices")
	ann.commitFields("A1", `{"price":3}`)
	ann.commitFields("A2", `{"price":4}`)

	const file = "id\tprice\nA1\t5\nA2\t2\n"
	if _, text := ann.upload("name=prices.tsv", file); !strings.Contains(text, `"code":"disputed"`) {
		t.Fatalf("an upload that changes the same cell: %s", text)
	}
	ann.mustUpload("name=prices.tsv&force=true", file)
	ann.wantFile("prices.csv", "id,price\nA1,5\nA2,4\n")
}

func TestUploadKeepsMostRowsOfATableWithoutASchema(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL())
	for _, key := range []string{"A1", "A2", "A3", "A4", "A5"} {
		ann.commitFields(key, `{"price":1}`)
	}

	const file = "id,price\nA1,2\nA2,2\n"
	if _, text := ann.upload("name=prices.csv", file); !strings.Contains(text, `"code":"most-rows"`) {
		t.Fatalf("an upload of two rows: %s", text)
	}
	if _, text := ann.upload("name=prices.csv&force=true&base=master~1", file); !strings.Contains(text, `"code":"usage"`) {
		t.Fatalf("an upload with a base: %s", text)
	}
	ann.mustUpload("name=prices.csv&force=true", file)
}
