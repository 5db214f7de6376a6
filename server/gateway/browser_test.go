//go:build browser

package gateway

// These tests load the pages in a real browser: `make interop SUITE=browser`. With AERGO_SCREENSHOTS=DIR they
// save screenshots in DIR.

import (
	"context"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/fetch"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"aergo/internal/test/chromium"
)

// browser is a real browser connected to a test gateway.
type browser struct {
	t    *testing.T
	ctx  context.Context
	base string

	mu       sync.Mutex
	problems []string
}

// newBrowser starts a gateway for w and a browser. Script exceptions, violations of a page's security policy
// and dialogs all fail the test.
func newBrowser(t *testing.T, w *world) *browser {
	t.Helper()
	server := httptest.NewUnstartedServer(nil)
	server.Config = w.gateway().Server()
	server.Start()
	t.Cleanup(server.Close)
	ctx := chromium.Start(t, os.Getenv("AERGO_CHROMIUM"))
	r := &browser{t: t, base: server.URL}
	if err := chromedp.Listen(ctx, r.recordEvent); err != nil {
		t.Fatal(err)
	}
	r.ctx = ctx
	return r
}

// recordEvent records the browser's exceptions, log entries and dialogs as problems. A dialog is never
// dismissed, so the script that opened it stays blocked.
func (r *browser) recordEvent(event any) {
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		r.recordProblem("exception: " + e.ExceptionDetails.Text)
	case *log.EventEntryAdded:
		if !strings.Contains(e.Entry.Text, "status of 4") { // the tests open error pages on purpose
			r.recordProblem(fmt.Sprintf("%s: %s %s", e.Entry.Level, e.Entry.Text, e.Entry.URL))
		}
	case *page.EventJavascriptDialogOpening:
		r.recordProblem("dialog: " + e.Message)
	}
}

func (r *browser) recordProblem(what string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.problems = append(r.problems, what)
}

// do runs the actions, and fails the test if the browser has reported a problem.
func (r *browser) do(actions ...chromedp.Action[chromedp.Void]) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.ctx, timeout)
	defer cancel()
	if err := chromedp.Do(ctx, actions...); err != nil {
		r.t.Fatal(err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.problems {
		r.t.Error(c)
	}
	r.problems = nil
}

// open opens a page by its address.
func (r *browser) open(path string) {
	r.t.Helper()
	r.do(chromedp.Navigate(r.base + path))
}

// follow clicks on a link and waits for the page that it leads to.
func (r *browser) follow(selector string) {
	r.t.Helper()
	r.navigateBy(chromedp.Click(chromedp.CSS(selector)))
}

// navigateBy runs an action that loads another page, and waits for that page.
func (r *browser) navigateBy(action chromedp.Action[chromedp.Void]) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.ctx, timeout)
	defer cancel()
	if _, err := chromedp.RunResponse(ctx, action); err != nil {
		r.t.Fatal(err)
	}
	r.do()
}

// timeout is how long a step may take on a busy machine.
const timeout = 2 * time.Minute

// observe runs an action and returns its result.
func observe[T any](r *browser, action chromedp.Action[T]) T {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.ctx, timeout)
	defer cancel()
	out, err := chromedp.Run(ctx, action)
	if err != nil {
		r.t.Fatal(err)
	}
	r.do()
	return out
}

// evaluate evaluates an expression on the page.
func evaluate[T any](r *browser, expression string) T {
	r.t.Helper()
	return observe(r, chromedp.Evaluate[T](expression))
}

func (r *browser) text() string {
	return evaluate[string](r, "document.querySelector('main').innerText")
}

// wantText fails the test unless the page's main text contains all of wants, ignoring case.
func (r *browser) wantText(wants ...string) {
	r.t.Helper()
	text := strings.ToLower(r.text())
	for _, want := range wants {
		if !strings.Contains(text, strings.ToLower(want)) {
			r.t.Errorf("%s: no %q in\n%s", evaluate[string](r, "location.href"), want, text)
		}
	}
}

// saveScreenshot saves a screenshot of the page if AERGO_SCREENSHOTS is set.
func (r *browser) saveScreenshot(name string) {
	r.t.Helper()
	folder := os.Getenv("AERGO_SCREENSHOTS")
	if folder == "" {
		return
	}
	data := observe(r, chromedp.FullScreenshot(90))
	if err := os.WriteFile(filepath.Join(folder, name+".jpeg"), data, 0o666); err != nil {
		r.t.Fatal(err)
	}
}

// setViewport sets the size of the window in pixels.
func (r *browser) setViewport(width, height int64) {
	r.t.Helper()
	r.do(chromedp.EmulateViewport(width, height))
}

func (r *browser) setColorScheme(name string) {
	r.t.Helper()
	media := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: name}}}
	if _, err := chromedp.Call(r.ctx, emulation.SetEmulatedMedia, media); err != nil {
		r.t.Fatal(err)
	}
}

// TestBrowserReadsALedger clicks through the pages as a user who explores the history of a repository.
func TestBrowserReadsALedger(t *testing.T) {
	w := newWorld(t)
	r := newBrowser(t, w)
	r.open("/")
	r.wantText("codecs", "Merge spring")
	r.saveScreenshot("home")
	r.follow(`a[href="/r/codecs"]`)
	r.wantText("Latest", "accounts", "merges by stock")
	r.follow(`a[href="/r/codecs/-/history"]`)
	r.wantText("Add JSON", "june-2019")
	if n := evaluate[int](r, "document.querySelectorAll('svg.lanes circle').length"); n < 13 {
		t.Errorf("%d blocks in the graph", n)
	}
	r.saveScreenshot("history")
	r.follow(".graph li:first-child .subject a")
	r.wantText("Merge spring", "both sides changed this field", "counted again")
	if del, ins := evaluate[int](r, "document.querySelectorAll('.diff del').length"),
		evaluate[int](r, "document.querySelectorAll('.diff ins').length"); del == 0 || ins == 0 {
		t.Errorf("%d old values, %d new ones", del, ins)
	}
	r.saveScreenshot("block")
	r.open("/r/codecs/-/tx?tx=" + excludedTx(t, w))
	r.wantText("what the author saw", "namespace", "zeronet", "multiaddr")
	r.wantText("Technical details", "Status by branch", "spring", "applied")
	r.open("/r/codecs/-/tree?rev=master@6")
	if size := evaluate[[]float64](r, "(b => [b.width, b.height])(document.querySelector('svg.dtt').getBoundingClientRect())"); size[0] < 600 || size[1] < size[0]/5 { // eight lanes and two text lines: 248 by 1,200
		t.Errorf("the tree is %v pixels large", size)
	}
	if fill := evaluate[string](r, "getComputedStyle(document.querySelector('svg.dtt rect')).fill"); fill == "rgb(0, 0, 0)" {
		t.Error("the tree has no colours")
	}
	r.saveScreenshot("tree")
	r.open("/r/codecs/-/row?table=codecs&key=0x1000")
	r.wantText("as of this commit", "History")
	r.saveScreenshot("row")
	r.open("/r/codecs/-/diff?from=june-2019&to=master&table=codecs")
	r.saveScreenshot("diff")
}

// pressSlash dispatches the key "/" as a DOM event. If the driver typed the key, the page could not keep it
// out of the field that gets the focus.
func pressSlash(ctx context.Context, t *chromedp.Target) (chromedp.Void, error) {
	_, err := chromedp.Evaluate[bool](`document.dispatchEvent(new KeyboardEvent("keydown", { key: "/" }))`)(ctx, t)
	return chromedp.Void{}, err
}

// TestBrowserSearchShortcutAndBranchChooserNavigate checks features that need the page's script: the search
// shortcut, choosing a branch, and times.
func TestBrowserSearchShortcutAndBranchChooserNavigate(t *testing.T) {
	w := newWorld(t)
	r := newBrowser(t, w)
	r.open("/r/codecs")
	r.do(chromedp.WaitVisible(chromedp.CSS("html.ready")), pressSlash)
	if focused := evaluate[string](r, "document.activeElement.name"); focused != "q" {
		t.Errorf("%q has the cursor after /", focused)
	}
	r.navigateBy(chromedp.KeyEvent("0x0200\r"))
	r.wantText("Results for “0x0200”", "codecs/0x0200")
	r.follow(".found a")
	r.wantText("JSON (UTF-8-encoded)")
	r.open("/r/codecs/-/history")
	r.do(chromedp.WaitVisible(chromedp.CSS("html.ready")))
	choose := `(s => { s.value = "spring"; return s.dispatchEvent(new Event("change")) })(document.querySelector("form.choose select"))`
	r.navigateBy(func(ctx context.Context, t *chromedp.Target) (chromedp.Void, error) {
		_, err := chromedp.Evaluate[bool](choose)(ctx, t)
		return chromedp.Void{}, err
	})
	r.wantText("History of spring", "Correct what was counted")
	if zone := evaluate[string](r, "document.querySelector('time').title"); !strings.HasSuffix(zone, "UTC") {
		t.Errorf("times are not the reader's: %q", zone)
	}
}

// readabilityScript computes by how many pixels a page is wider than its window, and the lowest contrast
// between any text and its background (WCAG 2.1, relative luminance).
const readabilityScript = `(() => {
  const parts = (c) => c.match(/[\d.]+/g).map(Number);
  const light = (c) => { const [r, g, b] = parts(c).map((v) => (v /= 255) <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4); return 0.2126 * r + 0.7152 * g + 0.0722 * b; };
  const behind = (e) => { for (; e; e = e.parentElement) { const c = getComputedStyle(e).backgroundColor; if (parts(c).length === 3) return c; } return "rgb(255, 255, 255)"; };
  let least = 99, where = "";
  for (const e of document.querySelectorAll("body *:not(svg *)")) {
    if (![...e.childNodes].some((n) => n.nodeType === 3 && n.data.trim()) || !e.checkVisibility()) continue;
    const [a, b] = [light(getComputedStyle(e).color), light(behind(e))];
    const contrast = (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05);
    if (contrast < least) [least, where] = [contrast, e.outerHTML.slice(0, 120)];
  }
  return { tooWide: document.documentElement.scrollWidth - innerWidth, contrast: least, where, dark: light(getComputedStyle(document.body).backgroundColor) < 0.2 };
})()`

// TestBrowserReadsOnAnyScreen checks the width and contrast of every kind of page, on a phone and on a
// desktop screen, in the light and the dark scheme.
func TestBrowserReadsOnAnyScreen(t *testing.T) {
	w := newWorld(t)
	r := newBrowser(t, w)
	tx := excludedTx(t, w)
	pages := map[string]string{
		"home": "/", "overview": "/r/codecs", "history": "/r/codecs/-/history",
		"block": "/r/codecs/-/block?rev=master@9", "payments": "/r/codecs/-/block?rev=master@6",
		"diff": "/r/codecs/-/diff?from=june-2019&to=master&table=codecs", "tree": "/r/codecs/-/tree?rev=master@6",
		"table": "/r/codecs/-/table?table=codecs", "stock": "/r/codecs/-/table?table=stock&at=master@5",
		"row": "/r/codecs/-/row?table=codecs&key=0x1000", "tx": "/r/codecs/-/tx?tx=" + tx,
		"contract": "/r/codecs/-/contract?name=stock", "search": "/r/codecs/-/search?q=0x02",
		"missing": "/r/codecs/-/block?rev=nobody", "hostile": "/r/team/hostile",
		"hostile-block": "/r/team/hostile/-/block?rev=master@3", "hostile-tx": "/r/team/hostile/-/tx?tx=" + excludedTxOf(t, w, "team/hostile"),
		"hostile-table": "/r/team/hostile/-/table?table=t",
	}
	for _, scheme := range []string{"light", "dark"} {
		r.setColorScheme(scheme)
		for _, screen := range []struct {
			name          string
			width, height int64
		}{{"phone", 360, 740}, {"desktop", 1280, 900}} {
			r.setViewport(screen.width, screen.height)
			for name, path := range pages {
				r.open(path)
				got := evaluate[struct {
					TooWide  float64 `json:"tooWide"`
					Contrast float64 `json:"contrast"`
					Where    string  `json:"where"`
					Dark     bool    `json:"dark"`
				}](r, readabilityScript)
				if got.TooWide > 0 || got.Contrast < 4.5 || got.Dark != (scheme == "dark") {
					t.Errorf("%s on a %s, %s: %+v", path, screen.name, scheme, got)
				}
				r.saveScreenshot(name + "-" + screen.name + "-" + scheme)
			}
		}
	}
}

// TestBrowserNeedsNoScript checks that the pages work with scripts disabled.
func TestBrowserNeedsNoScript(t *testing.T) {
	w := newWorld(t)
	r := newBrowser(t, w)
	if _, err := chromedp.Call(r.ctx, emulation.SetScriptExecutionDisabled,
		emulation.SetScriptExecutionDisabledParams{Value: true}); err != nil {
		t.Fatal(err)
	}
	r.open("/r/codecs/-/history?rev=spring")
	shown := observe(r, chromedp.Text(chromedp.CSS("form.choose button")))
	subject := observe(r, chromedp.Text(chromedp.CSS(".graph .subject")))
	if shown != "Show" || !strings.Contains(subject, "Correct what was counted") {
		t.Errorf("%q, %q", shown, subject)
	}
	r.navigateBy(chromedp.Click(chromedp.CSS("form.choose button")))
	title := observe(r, chromedp.Title())
	if !strings.HasPrefix(title, "History") {
		t.Errorf("title %q", title)
	}
}

// TestBrowserShowsPrivateRepositoryOnlyAfterSignIn checks that a private repository is visible only after
// signing in with a token.
func TestBrowserShowsPrivateRepositoryOnlyAfterSignIn(t *testing.T) {
	w := newWorld(t)
	r := newBrowser(t, w)
	r.open("/r/secret")
	r.wantText("there is no repository", "secret")
	r.answerChallenges("any", "token-of-ada")
	r.open("/signin")
	r.wantText("You are ada")
	r.follow("main a")
	r.wantText("secret", "shared", "codecs")
	r.follow(`a[href="/r/secret"]`)
	if who := evaluate[string](r, "document.querySelector('.who').innerText"); who != "ada" {
		t.Errorf("signed in as %q", who)
	}
}

// answerChallenges types a name and a password whenever the browser asks for them.
func (r *browser) answerChallenges(name, password string) {
	r.t.Helper()
	err := chromedp.Listen(r.ctx, func(event any) {
		switch e := event.(type) {
		case *fetch.EventRequestPaused:
			go func() {
				_, _ = chromedp.Call(r.ctx, fetch.ContinueRequest, fetch.ContinueRequestParams{RequestID: e.RequestID})
			}()
		case *fetch.EventAuthRequired:
			go func() {
				answer := &fetch.AuthChallengeResponse{
					Response: fetch.AuthChallengeResponseResponseProvideCredentials, Username: name, Password: password,
				}
				_, _ = chromedp.Call(r.ctx, fetch.ContinueWithAuth, fetch.ContinueWithAuthParams{RequestID: e.RequestID, AuthChallengeResponse: answer})
			}()
		}
	})
	if err == nil {
		_, err = chromedp.Call(r.ctx, fetch.Enable, fetch.EnableParams{HandleAuthRequests: new(true)})
	}
	if err != nil {
		r.t.Fatal(err)
	}
}
