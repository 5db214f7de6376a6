//go:build browser

package localweb

import (
	"bytes"
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/admin"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/repo/shape"
)

const shopReadme = `# The shop's prices

Ada keeps this list. See [the supplier](https://example.com/) and [this file](README.md).

| column | meaning |
|---|--:|
| price | in euros |

- ` + hostileText + `
- [a script](javascript:alert(1)) ![a tracker](https://example.com/pixel.png)
`

// hostileName is a name for tables and columns that tries to inject a script.
const hostileName = `<img src=x onerror=alert(1)>`

// newShop returns a repository with something to show on every page.
func newShop(t *testing.T) *repo.Repo {
	t.Helper()
	r := withTable(t, "sku,name,price,left\ncoffee,Coffee,7.90,25\nrye,Rye bread,2.10,40\nsalt,Sea salt,0.80,60\ntea,Green tea,4.50,100\n")
	commit := func(message string, lines ...string) {
		t.Helper()
		repotest.Apply(t, r, lines...)
		repotest.Commit(t, r, message)
	}

	var files bytes.Buffer
	packer := filetable.NewPacker(&files)
	must.Do(t, packer.Add(filetable.Header{Path: "README.md", Type: "text/markdown"}, strings.NewReader(shopReadme)))
	must.Do(t, packer.Close())
	_, err := r.PutFiles(t.Context(), &files, filetable.PutRequest{})
	must.Do(t, err)
	_, err = r.SetContract(t.Context(), "coin", []byte(coinSource))
	must.Do(t, err)
	commit(hostileText, fmt.Sprintf(`{"op":"put","table":%[1]q,"key":%[2]q,"fields":{%[1]q:%[2]q,"n":1}}`, hostileName, hostileText))

	var visits []string
	for i := range 600 {
		visits = append(visits, fmt.Sprintf(`{"op":"put","table":"visits","key":%d,"fields":{"n":%d},"force":true}`, i*i%211, i))
	}
	commit("Count the visits", visits...)
	_, err = r.CreateTag(t.Context(), "counted", "", "")
	must.Do(t, err)
	propose(t, r, "nuts")

	repotest.CheckoutNew(t, r, "sale")
	commit("Coffee on sale", `{"op":"put","table":"prices","key":"coffee","fields":{"price":6.90}}`)
	repotest.Checkout(t, r, "master")
	commit("Dearer coffee", `{"op":"put","table":"prices","key":"coffee","fields":{"price":8.40}}`)
	_, err = r.Merge(t.Context(), repo.MergeRequest{Source: "sale"})
	must.Do(t, err)
	return r
}

// fiveDelegates reports a network in which one delegate is offline.
type fiveDelegates struct{ repo.API }

func (fiveDelegates) Network(context.Context) (repo.NetworkInfo, error) {
	n := repo.NetworkInfo{Running: true, Self: "ada", Seated: true, Rests: true}
	for i, name := range []string{"ada", "ben", "cyd", "dora", hostileName} {
		n.Delegates = append(n.Delegates, admin.NetworkDelegate{Name: name, Sits: true, Weight: 1})
		n.Peers = append(n.Peers, admin.NetworkPeer{Name: name, Connected: i != 2, RoundTrip: 12 * time.Millisecond})
	}
	return n, nil
}

// setView changes the window's width and colour scheme, and waits until the page has been drawn.
func (h *sheetDriver) setView(width int64, scheme string) {
	h.t.Helper()
	h.width = width
	h.do(chromedp.EmulateViewport(width, 800, chromedp.EmulateMobile)) // mobile, so scroll bars take no space
	media := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}}
	_, err := chromedp.Call(h.ctx, emulation.SetEmulatedMedia, media)
	must.Do(h.t, err)
	h.await(`new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(() => drawn(""))))`)
}

// frameFaults is a script that lists the faults that any page can have: user text that became an element,
// tabs that wrap, and controls that extend beyond the window.
const frameFaults = `[
	...document.querySelectorAll("body script, [onerror], img[src=x], img[src^=http], a[href^=javascript]"),
	...[...document.querySelectorAll(".tabs > div > a")].filter((tab, _, tabs) => tab.offsetTop !== tabs[0].offsetTop),
	...[...document.querySelectorAll(".tabs > div > a, button, select")].filter((e) => e.getBoundingClientRect().right > innerWidth),
	...[...document.querySelectorAll(".tabs > div")].filter((tabs) => tabs.scrollWidth > tabs.clientWidth),
].map((e) => e.outerHTML).join("\n")`

// controlsHeight is a script that measures the header, and on a sheet everything but the cells.
const controlsHeight = `(innerHeight - document.querySelector("#scroller")?.offsetHeight || document.querySelector("header").offsetHeight)`

// engineWords matches hashes, and terms that belong under "Technical details".
var engineWords = regexp.MustCompile(`(?i)\b([0-9a-f]{8}|[0-9a-f]{64}|transactions?|batch|blocks?|leaf|height \d+|excluded)\b`)

// inspect checks the page on a wide light screen and on a dark phone. With AERGO_SCREENSHOTS it also checks
// the other two combinations, and saves all four.
func (h *sheetDriver) inspect(name string) {
	h.t.Helper()
	folder := os.Getenv("AERGO_SCREENSHOTS")
	views := []struct {
		width  int64
		scheme string
	}{{desktop, "light"}, {phone, "dark"}, {phone, "light"}, {desktop, "dark"}}
	if folder == "" {
		views = views[:2]
	}

	for _, view := range views {
		h.setView(view.width, view.scheme)
		h.audit(name + ", " + view.scheme)
		if faults := h.evaluate(frameFaults); faults != "" {
			h.t.Errorf("%s at %d:\n%s", name, h.width, faults)
		}
		if h.width == phone && h.evaluate("String("+controlsHeight+" <= innerHeight / 5)") != "true" {
			h.t.Errorf("the controls of %s take more than a fifth of a phone's screen", name)
		}
		if folder != "" {
			data, err := chromedp.Run(h.ctx, chromedp.FullScreenshot(100))
			must.Do(h.t, err)
			must.Do(h.t, os.WriteFile(filepath.Join(folder, fmt.Sprintf("page-%s-%d-%s.png", name, h.width, view.scheme)), data, 0o666))
		}
	}
}

// TestBrowserEveryPageShowsItsTextAndNoInternalNames opens each kind of page, with hostile text wherever
// users can write. With AERGO_AXE it also audits them. Each page is a subtest, so that -run can choose it.
func TestBrowserEveryPageShowsItsTextAndNoInternalNames(t *testing.T) {
	r := newShop(t)
	s := serveWithAPI(t, r, fiveDelegates{r})
	head, err := r.Show(t.Context(), "master")
	must.Do(t, err)
	h := newBrowser(t).openWindow(desktop, s.URL())

	query := func(sql string) string { return "/-/query?sql=" + url.QueryEscape(sql) }
	hostile := url.QueryEscape(hostileName)
	for _, page := range []struct{ name, path, want string }{
		{"home", "/../..", "Repositories"},
		{"overview", "", hostileText},
		{"old-overview", "?at=counted", "latest version"},
		{"sheet", "/-/table?table=prices", "Green tea"},
		{"old-sheet", "/-/table?at=counted&table=" + hostile, hostileText},
		{"row", "/-/row?table=prices&key=coffee", "Dearer coffee"},
		{"conflicts", "/-/excluded", "6.90"},
		{"upload", "/-/upload", "file"},
		{"columns", "/-/columns?table=prices", "price"},
		{"new-table", "/-/new-table", "Key column"},
		{"branches", "/-/branches", "nuts"},
		{"uncommitted", "/-/commit", "commit"},
		{"revert", "/-/revert?rev=counted~1", hostileText},
		{"sync", "/-/sync", "sync"},
		{"history", "/-/history", hostileText},
		{"compare", "/-/diff?from=counted~2&to=counted~1", hostileText},
		{"commit", "/-/block?rev=master", "Conflicts"},
		{"tree", "/-/tree?rev=counted", "in parallel"},
		{"transaction", "/-/tx?tx=" + shape.TxID(head.Excluded[0].Transaction), "Coffee on sale"},
		{"proposals", "/-/proposals", "Add nuts"},
		{"proposal", "/-/proposals/1", "nuts"},
		{"query", "/-/query", hostileName},
		{"chart", query(`SELECT name, price FROM prices`), "Rye bread"},
		{"hostile-chart", query(`SELECT * FROM "`+hostileName+`"`) + "&chart=pie", hostileText},
		{"trend", query(`SELECT name, price FROM prices`) + "&over=history", "Dearer coffee"},
		{"search", "/-/search?q=alert", hostileText},
		{"files", "/-/files?path=README.md", hostileText},
		{"contract", "/-/contract?name=coin", hostileText},
		{"contracts", "/-/contracts", "coin"},
		{"events", "/-/events?contract=coin", "no events"},
		{"network", "/-/network", hostileName},
		{"error", "/-/block?rev=" + hostile, hostileName},
	} {
		t.Run(page.name, func(sub *testing.T) {
			h.t = sub
			defer func() { h.t = t }()

			text := h.navigateBy(chromedp.Navigate("http://" + s.host() + "/r/shop" + page.path))
			if strings.HasSuffix(page.name, "sheet") {
				h.waitForCursor(0, 0)
				text = h.evaluate("document.body.innerText")
			}
			wantContains(sub, text, page.want)
			if strings.Contains(text, "aergo-files") || strings.Contains(text, "aergo.proposals") {
				sub.Errorf("an internal name is shown in\n%s", text)
			}
			if word := engineWords.FindString(text); word != "" && page.name != "tree" && page.name != "network" {
				sub.Errorf("%q is shown in\n%s", word, text)
			}
			h.inspect(page.name)
		})
	}

	t.Run("readme", func(t *testing.T) {
		h.navigateBy(chromedp.Navigate("http://" + s.host() + "/r/shop"))
		got := h.evaluate(`[...document.querySelectorAll(".readme :is(h3, td.right, a)")].map((e) => e.getAttribute("href") ?? e.textContent).join("|")`)
		if want := "The shop's prices|https://example.com/|/r/shop/-/files?path=README.md|in euros"; got != want {
			t.Errorf("the README has %s, want %s", got, want)
		}
	})

	t.Run("ctrl-enter", func(t *testing.T) {
		h.navigateBy(chromedp.Navigate("http://" + s.host() + "/r/shop/-/query"))
		h.evaluate(`document.querySelector("textarea").value = "SELECT sku, price FROM prices LIMIT 2"; document.querySelector("textarea").focus(); ""`)
		h.navigateBy(func(context.Context, *chromedp.Target) (chromedp.Void, error) {
			h.press("Ctrl+Enter")
			return chromedp.Void{}, nil
		})

		const chart = `(({ config, data }) => [config.type, data.labels, data.datasets[0].data].join(" "))(Chart.getChart(document.querySelector("canvas")))`
		if got := h.evaluate(chart); got != "bar coffee,rye 8.4,2.1" {
			t.Errorf("the chart is %s", got)
		}
		h.evaluate(`(list => { list.value = "count"; list.dispatchEvent(new Event("change", { bubbles: true })) })(document.querySelector("[name=y]")); ""`)
		h.navigateBy(chromedp.Navigate(h.evaluate("location.href")))
		if got := h.evaluate(chart); got != "bar coffee,rye 1,1" {
			t.Errorf("after a reload the chart is %s", got)
		}
	})

	t.Run("empty", func(*testing.T) {
		h.navigateBy(chromedp.Navigate(serveTo(t, repotest.New(t)).URL()))
		h.inspect("empty")

		m := &member{t: t, user: local.User{Home: t.TempDir(), Identity: "ann"}, folder: t.TempDir()}
		m.serveNewFolder()
		h.navigateBy(chromedp.Navigate(m.server.URL()))
		h.inspect("start")
		wantContains(t, h.activate("[value=init]"), "your first table")
	})
}
