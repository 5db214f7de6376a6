package localweb

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/durable"
	rowkey "aergo/repo/state/key"
)

// BenchmarkSheet measures the sheet's requests on a table of a million rows on disk. As in aergo web, each
// request opens the repository.
func BenchmarkSheet(b *testing.B) {
	file := []byte("id,name,price,left\n")
	for i := range 1_000_000 {
		file = fmt.Appendf(file, "%d,Item %d,%d.%02d,%d\n", i, i*7919%99991, i*31%997, i%100, i%500)
	}
	disk := durable.Disk(b.TempDir())
	r := repotest.Init(b, disk, repotest.Options(b))
	_, err := r.Import(b.Context(), bytes.NewReader(file), repo.ImportRequest{Table: "prices", Format: "csv", Key: []string{"id"}})
	must.Do(b, err)
	repotest.Commit(b, r, "A million")

	opts := repotest.Options(b)
	s, err := Listen(b.Context(), Options{
		Name: "shop", Owner: repotest.Identity("ada"), Open: func(context.Context) (*repo.Repo, error) { return repo.Open(disk, opts) },
	})
	must.Do(b, err)
	defer s.listener.Close()

	const rows = "sheet?table=prices"
	const uniqueFilter = `&filter=[{"column":"left","is":"!=","text":"-#"}]` // keeps all rows, but makes each view distinct
	const one = `{"edits":[{"do":"set","row":"new-1","column":"price","text":"#"}]}`
	edits := make([]string, sheet.MaxCells-1)
	for i := range edits {
		edits[i] = fmt.Sprintf(`{"do":"set","row":"%x","column":"name","text":"New #"}`, rowkey.Append(nil, rowkey.Int(int64(i))))
	}
	full := `{"edits":[` + strings.Join(edits, ",") + "]}"

	n := 0 // replaces "#", to make each request distinct
	for _, c := range []struct{ name, method, route, body string }{
		{"first rows", http.MethodGet, rows, ""},
		{"rows anywhere", http.MethodGet, rows + "&from=#777", ""},
		{"store a cell", http.MethodPost, "draft?table=prices", one},
		{"first sort", http.MethodGet, rows + "&sort=left" + uniqueFilter, ""},
		{"sort numbers", http.MethodGet, rows + "&sort=price" + uniqueFilter, ""},
		{"sort texts", http.MethodGet, rows + "&sort=name&order=descending" + uniqueFilter, ""},
		{"sort and scroll far", http.MethodGet, rows + "&sort=price&from=500000" + uniqueFilter, ""},
		{"filter", http.MethodGet, rows + `&filter=[{"column":"price","is":">","text":"#"}]`, ""},
		{"search a word", http.MethodGet, rows + "&search=item+#", ""},
		{"search a number", http.MethodGet, rows + "&search=#", ""},
		{"sum a column", http.MethodGet, "sheet-sum?table=prices&limit=1000000&left=2&right=2", ""},
		{"fill a draft", http.MethodPost, "draft?table=prices", full},
		{"store a cell in a full draft", http.MethodPost, "draft?table=prices", one},
		{"rows with a full draft", http.MethodGet, rows + "&from=#777", ""},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				n = n%999 + 1
				numbered := strings.NewReplacer("#", fmt.Sprint(n)).Replace
				req := httptest.NewRequest(c.method, "/api/v1/repositories/shop/-/"+numbered(c.route), strings.NewReader(numbered(c.body)))
				req.Header.Set("Authorization", "Bearer "+s.session)
				out := httptest.NewRecorder()
				s.pages.ServeHTTP(out, req)
				if out.Code != http.StatusOK {
					b.Fatal(out.Body)
				}
			}
		})
	}
}
