package gateway

import (
	"context"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// crawl follows the links of all pages, starting at first, and calls fn for each page. It returns the number
// of URLs found.
func crawl(t *testing.T, g http.Handler, who, first string, fn func(target string, out *httptest.ResponseRecorder)) int {
	t.Helper()
	attribute := regexp.MustCompile(`(?:href|src)="([^"]*)"`)
	seen := map[string]bool{first: true}
	open := []string{first}
	for len(open) > 0 && len(seen) < 900 {
		target := open[0]
		open = open[1:]
		out := tryGet(t, g, who, target)
		fn(target, out)
		if !strings.HasPrefix(out.Header().Get("Content-Type"), "text/html") {
			continue
		}
		for _, m := range attribute.FindAllStringSubmatch(out.Body.String(), -1) {
			to := unescape(m[1])
			to, _, _ = strings.Cut(to, "#")
			if !strings.HasPrefix(to, "/") || strings.HasPrefix(to, "//") {
				if to != "" {
					t.Errorf("%s leads to %q", target, to)
				}
				continue
			}
			if !seen[to] && to != "/signin" {
				seen[to] = true
				open = append(open, to)
			}
		}
	}
	return len(seen)
}

func unescape(s string) string {
	return strings.NewReplacer("&amp;", "&", "&#34;", `"`, "&#39;", "'", "&lt;", "<", "&gt;", ">", "&#43;", "+").Replace(s)
}

// TestEveryLinkLeadsSomewhere follows all links of all repositories. Every link must work, and every HTML
// page must be well formed and free of inline scripts.
func TestEveryLinkLeadsSomewhere(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	g := w.gateway()
	scripts := regexp.MustCompile(`<script[^>]*>`)
	handlers := regexp.MustCompile(`<[^>"]*("[^"]*"[^>"]*)* on[a-z]+=`)
	pages := crawl(t, g, "ada", "/", func(target string, out *httptest.ResponseRecorder) {
		if out.Code != http.StatusOK {
			t.Errorf("%s: %d", target, out.Code)
			return
		}
		if !strings.HasPrefix(out.Header().Get("Content-Type"), "text/html") {
			return
		}
		body := out.Body.String()
		for _, script := range scripts.FindAllString(body, -1) {
			if !strings.HasPrefix(script, `<script src="`+staticPrefix) {
				t.Errorf("%s has the script %s", target, script)
			}
		}
		if strings.Contains(body, "style=") || handlers.MatchString(body) || strings.ContainsAny(body, "\u202e\x1b") ||
			strings.Contains(body, "<img") || strings.Contains(body, "ZgotmplZ") {
			t.Errorf("%s:\n%s", target, body)
		}
		checkWellFormed(t, target, body)
	})
	t.Logf("%d pages", pages)
	if pages < 400 {
		t.Errorf("found %d pages only", pages)
	}
}

// TestRowWithEmptyKeyIsLinkedAndReadable reads a row whose key is the empty string, as importing a file with
// an empty key cell creates.
func TestRowWithEmptyKeyIsLinkedAndReadable(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.addEmpty("nameless").commit("bob", "No name", `{"op":"put","table":"t","key":"","fields":{"n":"held by the row"}}`)
	g := w.gateway()
	if body := get(t, g, "ada", "/r/nameless/-/diff").Body.String(); !strings.Contains(body,
		`/row?table=t&amp;key=&amp;at=`) {
		t.Errorf("no link to the row:\n%s", body)
	}
	for _, target := range []string{"/r/nameless/-/row?table=t&key=", "/api/v1/repositories/nameless/-/get?table=t&key="} {
		if body := get(t, g, "ada", target).Body.String(); !strings.Contains(body, "held by the row") {
			t.Errorf("%s: %s", target, body)
		}
	}
	if out := tryGet(t, g, "ada", "/api/v1/repositories/nameless/-/get?table=t"); out.Code != http.StatusBadRequest {
		t.Errorf("without a key: %d", out.Code)
	}
}

// checkWellFormed fails the test if the elements of a page are not properly nested.
func checkWellFormed(t *testing.T, target, body string) {
	t.Helper()
	dec := xml.NewDecoder(strings.NewReader(body))
	dec.Strict, dec.AutoClose, dec.Entity = false, xml.HTMLAutoClose, xml.HTMLEntity
	for {
		if _, err := dec.Token(); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			t.Errorf("%s: %v in\n%s", target, err, body)
			return
		}
	}
}

// TestHostileNamesAreText checks that untrusted names and values are escaped on every page that shows them.
func TestHostileNamesAreText(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	g := w.gateway()
	key := url.QueryEscape(hostileName)
	for _, target := range []string{
		"/r/team/hostile", "/r/team/hostile/-/history", "/r/team/hostile/-/block?rev=master@3",
		"/r/team/hostile/-/diff?from=master@0", "/r/team/hostile/-/table?table=t",
		"/r/team/hostile/-/row?table=t&key=" + key, "/r/team/hostile/-/tx?tx=" + excludedTxOf(t, w, "team/hostile"),
		"/r/team/hostile/-/search?q=" + key, "/r/team/hostile/-/contract?name=" + key,
	} {
		body := get(t, g, "", target).Body.String()
		if !strings.Contains(body, "&lt;script&gt;alert(") {
			t.Errorf("%s does not show it:\n%s", target, body)
		}
	}
	// Error pages repeat parts of the request, and must escape them too.
	for _, target := range []string{
		"/r/team/hostile/-/block?rev=" + key, "/r/" + key, "/r/codecs/-/table?table=" + key, "/r/codecs/-/block?" + key + "=1", "/" + key,
	} {
		out := tryGet(t, g, "", target)
		if out.Code < 400 || out.Code >= 500 || strings.Contains(out.Body.String(), "<script>") {
			t.Errorf("%s: %d %s", target, out.Code, out.Body.String())
		}
	}
	api := get(t, g, "", "/api/v1/repositories/team/hostile/-/rows?table=t")
	if api.Header().Get("Content-Type") != jsonType || api.Header().Get("X-Content-Type-Options") != "nosniff" {
		t.Errorf("%v", api.Header())
	}
}

// TestHeadersOfEveryAnswer checks the security headers, on both successful and failed requests.
func TestHeadersOfEveryAnswer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	g := w.gateway()
	for _, target := range []string{
		"/", "/r/codecs", "/api/v1/repositories", "/api/v1/repositories/codecs/-/dtt.svg",
		"/nowhere", "/api/v1/nowhere", staticPrefix + g.pages.Digest + "/app.js",
	} {
		h := tryGet(t, g, "", target, "Origin", "https://example.com").Header()
		for name, want := range map[string]string{
			"X-Content-Type-Options": "nosniff", "X-Frame-Options": "DENY", "Referrer-Policy": "same-origin",
			"Cross-Origin-Resource-Policy": "same-origin", "Vary": "Accept, Authorization",
			"Access-Control-Allow-Origin": "",
		} {
			if got := h.Get(name); got != want {
				t.Errorf("%s: %s is %q, want %q", target, name, got, want)
			}
		}
		policy := h.Get("Content-Security-Policy")
		if !strings.HasPrefix(policy, "default-src 'none'; ") || !strings.Contains(policy, "frame-ancestors 'none'") ||
			strings.Contains(policy, "script-src 'unsafe") || strings.Contains(policy, "*") {
			t.Errorf("%s: policy %q", target, policy)
		}
		if h.Get("Content-Type") == "" {
			t.Errorf("%s: no type", target)
		}
	}
}

func TestMethodsAndNames(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	g := w.gateway(func(o *Options) { o.Hosts = []string{"ledger.example", "127.0.0.1", "::1"} })
	for _, method := range []string{
		http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodPatch, http.MethodOptions, http.MethodTrace, "NONSENSE",
	} {
		r := httptest.NewRequest(method, "http://ledger.example/api/v1/repositories/codecs/-/log", nil)
		out := httptest.NewRecorder()
		g.ServeHTTP(out, r)
		if out.Code != http.StatusMethodNotAllowed || out.Header().Get("Allow") != "GET, HEAD" {
			t.Errorf("%s: %d %v", method, out.Code, out.Header())
		}
	}
	for host, want := range map[string]int{
		"ledger.example": 200, "LEDGER.example:8080": 200, "127.0.0.1:80": 200, "[::1]:80": 200, "[::1]": 200, "evil.example": 421, "": 421,
	} {
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.Host = host
		out := httptest.NewRecorder()
		g.ServeHTTP(out, r)
		if out.Code != want {
			t.Errorf("%q: %d, want %d", host, out.Code, want)
		}
	}
}

// TestHistoryPagesListEachBlockOnce reads the graph of a long history page by page. Each block must appear
// once, and after all its children.
func TestHistoryPagesListEachBlockOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := &historyBuilder{t: t, r: w.repos["shared"]}
	for i := range 70 {
		repotest.Checkout(s.t, s.r, "open")
		s.commit("ada", "open "+strconv.Itoa(i), `{"op":"put","table":"t","key":"o`+strconv.Itoa(i)+`","fields":{"n":1}}`)
		repotest.Checkout(s.t, s.r, "master")
		if i%20 == 0 {
			s.merge("open", "merge "+strconv.Itoa(i))
		}
	}
	g := w.gateway()
	block := regexp.MustCompile(`/-/block\?rev=([0-9a-f]{64})">`)
	next := regexp.MustCompile(`href="(/r/shared/-/history\?cursor=[^"]*)"`)
	var order []string
	for target := "/r/shared/-/history"; target != ""; {
		body := get(t, g, "ada", target).Body.String()
		for _, m := range block.FindAllStringSubmatch(body, -1) {
			order = append(order, m[1])
		}
		target = ""
		if m := next.FindStringSubmatch(body); m != nil {
			target = unescape(m[1])
		}
	}
	place := map[string]int{}
	for i, id := range order {
		if _, twice := place[id]; twice {
			t.Errorf("%s twice", id)
		}
		place[id] = i
	}
	total := 0
	for _, head := range []string{"master", "open"} {
		err := s.r.Log(t.Context(), head, 0, func(b repo.Block) error {
			at, there := place[b.ID.String()]
			if !there {
				t.Errorf("%s is not there", b.ID)
			}
			for _, p := range b.Parents {
				if place[p.String()] <= at {
					t.Errorf("%s stands before its child", p)
				}
			}
			total++
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(order) < 70 || total < len(order) {
		t.Errorf("%d blocks in the graph, %d in logs", len(order), total)
	}
}

// TestPagesContainTheirMainInformation checks that each kind of page contains its main information.
func TestPagesContainTheirMainInformation(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	g := w.gateway()
	tx := excludedTx(t, w)
	for target, wants := range map[string][]string{
		"/":                              {"codecs", "Merge spring", "5 branches", "1 tag"},
		"/r/codecs":                      {"master", "shop", "merges by stock", "june-2019", "accounts", "Rules for the stock"},
		"/r/codecs/-/history":            {"Add JSON", "Merge messagepack", "had conflicts", `class="lanes"`, "<path"},
		"/r/codecs/-/history?rev=spring": {"Correct what was counted"},
		"/r/codecs/-/block?rev=master@9": {
			"Merge spring", "Merged from", "both sides changed this field", "<del>", "<ins>", "counted again",
			"Show the conflicting values",
		},
		"/r/codecs/-/block?rev=master@6":               {"5,000 transactions", `<figure class="icicle"`, "critical path", "All changes"},
		"/r/codecs/-/diff?from=june-2019":              {"3 added", "accounts", "More changes"},
		"/r/codecs/-/diff?from=june-2019&table=codecs": {"ZeroNet site address", "0x0201"},
		"/r/codecs/-/tree?rev=master@6&workers=4": {
			"Contended rows", `<svg class="dtt"`, "accounts/exchange", "4 workers", "in parallel",
		},
		"/r/codecs/-/tree?rev=master@0":             {"has no transactions"},
		"/r/codecs/-/table?table=codecs":            {"0x00", "identity", "the first 100 rows"},
		"/r/codecs/-/table?table=stock&at=master@5": {">eu<", ">42<", "null", "10.25"},
		"/r/codecs/-/row?table=codecs&key=0x1000":   {"zeronet", "Prices of March", "ada"},
		"/r/codecs/-/excluded":                      {"aergo_excluded", "field-changed"},
		"/r/codecs/-/tx?tx=" + tx: {
			"what the author saw", "namespace", "zeronet", "both sides changed this field",
			"Correct what was counted", "excluded", "multiaddr", "spring", "applied", "merge by ada",
		},
		"/r/codecs/-/contract?name=stock":                 {"what both sides added counts"},
		"/r/codecs/-/search?q=" + tx[:12]:                 {"commit", "Merge spring"},
		"/r/codecs/-/search?q=" + tx:                      {"transaction", tx[:8]},
		"/r/codecs/-/search?q=0x02":                       {"codecs/0x0200", "codecs/0x0201"},
		"/r/codecs/-/search?q=codecs/0x1000":              {"codecs/0x1000"},
		"/r/codecs/-/search?q=Eu":                         {`stock/["eu","42"]`},
		"/r/codecs/-/search?q=shop":                       {"branch"},
		"/r/codecs/-/search?q=stock":                      {"table", "1 row"},
		"/r/codecs/-/search?q=nobody":                     {"Nothing was found"},
		"/r/codecs/-/search?q=SITE+address":               {"codecs/0x1000", "description: ZeroNet site address"},
		"/r/codecs/-/search?q=counted+again&at=june-2019": {"Nothing was found"},
		"/r/codecs/-/search?q=multihash":                  {"There may be more in"},
	} {
		body := get(t, g, "", target).Body.String()
		for _, want := range wants {
			if !strings.Contains(unescape(body), want) {
				t.Errorf("%s: no %q in %d bytes", target, want, len(body))
			}
		}
	}
}

// TestPagesWorkInPartialClones checks the pages of a shallow clone and of a clone filtered to one table.
func TestPagesWorkInPartialClones(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for name, req := range map[string]repo.CloneRequest{
		"shallow": {From: "codecs", Depth: 1}, "filtered": {From: "codecs", Tables: []string{"codecs"}},
	} {
		opts := repotest.Options(t)
		opts.Clock = func() time.Time { return time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC) } // later than every block
		opts.OpenPath = func(context.Context, string) (*repo.Repo, error) {
			return repo.Open(w.folders["codecs"], repotest.Options(t))
		}
		r, _, err := repo.Clone(t.Context(), faultfs.New(), opts, req)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = r.Close() })
		w.repos[name] = r
	}
	g := w.gateway()
	for _, name := range []string{"shallow", "filtered"} {
		for page, want := range map[string]string{
			"": "master", "/-/history": "Merge spring", "/-/block": "Merge spring", "/-/diff": "Changes",
			"/-/table?table=codecs": "identity", "/-/row?table=codecs&key=0x0200": "JSON (UTF-8-encoded)",
			"/-/search?q=0x0200": "codecs/0x0200",
		} {
			if body := get(t, g, "ada", "/r/"+name+page).Body.String(); !strings.Contains(body, want) {
				t.Errorf("%s%s: no %q in\n%s", name, page, want, body)
			}
		}
	}
	if out := tryGet(t, g, "ada", "/r/filtered/-/row?table=stock&key=eu"); out.Code != http.StatusNotFound ||
		!strings.Contains(out.Body.String(), "not included in this filtered clone") {
		t.Errorf("%d %s", out.Code, out.Body.String())
	}
}
