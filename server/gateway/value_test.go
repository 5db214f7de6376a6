package gateway

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

// TestLongValuesAreFetched fetches long values, which are stored outside their rows. Only a reader of the row
// may get them, and only with headers that keep a browser from running them.
func TestLongValuesAreFetched(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	g := w.gateway()
	page := strings.Repeat(hostileText+"\n", 2000)
	scan := strings.Repeat("\x00\xff<html>", 20_000)
	words := make([]string, 20_000)
	for i := range words {
		words[i] = "word " + strconv.Itoa(i)
	}
	for _, name := range []string{"codecs", "secret"} {
		fields, err := json.Marshal(map[string]any{
			"page": page, "scan": map[string]string{"$bytes": base64.StdEncoding.EncodeToString([]byte(scan))},
			"words": words, "n": 1, "No. 1/a": "short",
		})
		must.Do(t, err)
		s := &historyBuilder{t: t, r: w.repos[name]}
		s.commit("ada", "letters", `{"op":"put","table":"letters","key":"a b","fields":`+string(fields)+`}`)
	}
	list, err := json.Marshal(words)
	must.Do(t, err)
	at := func(route, repository, field string) string {
		return route + repository + "/-/value?table=letters&key=a+b&field=" + url.QueryEscape(field)
	}
	for _, route := range []string{"/api/v1/repositories/", "/r/"} {
		for field, want := range map[string]struct{ kind, body string }{
			"page": {"text/plain; charset=utf-8", page}, "scan": {"application/octet-stream", scan},
			"words": {"application/json; charset=utf-8", string(list)},
			"n":     {"application/json; charset=utf-8", "1"}, "No. 1/a": {"text/plain; charset=utf-8", "short"},
		} {
			out := get(t, g, "", at(route, "codecs", field))
			h := out.Header()
			if out.Body.String() != want.body || h.Get("Content-Type") != want.kind {
				t.Errorf("%s is %d bytes of %s", field, out.Body.Len(), h.Get("Content-Type"))
			}
			if !strings.Contains(h.Get("Content-Security-Policy"), "sandbox") || h.Get("X-Content-Type-Options") != "nosniff" ||
				(field == "scan") != (h.Get("Content-Disposition") == "attachment") {
				t.Errorf("%s: a browser may run it: %v", field, h)
			}
		}
		if out := tryGet(t, g, "", at(route, "codecs", "nothing")); out.Code != http.StatusNotFound {
			t.Errorf("a field that is not there: %d", out.Code)
		}
		if out := tryGet(t, g, "", at(route, "secret", "page")); out.Code != http.StatusNotFound || strings.Contains(out.Body.String(), "alert(") {
			t.Errorf("a stranger reads a secret: %d", out.Code)
		}
		if out := get(t, g, "ada", at(route, "secret", "page")); out.Body.String() != page ||
			!strings.HasPrefix(out.Header().Get("Cache-Control"), "private") {
			t.Errorf("ada reads %d bytes, kept by %s", out.Body.Len(), out.Header().Get("Cache-Control"))
		}
	}
	row := get(t, g, "", "/r/codecs/-/row?table=letters&key=a+b").Body.String()
	if !strings.Contains(row, `href="/r/codecs/-/value?table=letters&amp;key=a`) || strings.Count(row, "/-/value?") != 3 {
		t.Errorf("the page of the row has no links to its long values:\n%s", row)
	}
}
