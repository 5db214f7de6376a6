//go:build browser

package localweb

// This test runs in a real browser: `make interop SUITE=browser`. With AERGO_SCREENSHOTS=DIR it saves
// screenshots in DIR.

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"aergo/internal/test/chromium"
	"aergo/internal/test/repotest"
)

// timeout is how long a step may take on a busy machine.
const timeout = 2 * time.Minute

// browser drives a real browser.
type browser struct {
	t   *testing.T
	ctx context.Context

	mu       sync.Mutex
	problems []string // exceptions and dialogs
}

func newBrowser(t *testing.T) *browser {
	t.Helper()
	ctx := chromium.Start(t, os.Getenv("AERGO_CHROMIUM"))
	w := &browser{t: t, ctx: ctx}
	err := chromedp.Listen(ctx, func(event any) {
		w.mu.Lock()
		defer w.mu.Unlock()
		switch e := event.(type) {
		case *runtime.EventExceptionThrown:
			w.problems = append(w.problems, fmt.Sprintf("exception: %s %+v", e.ExceptionDetails.Text, e.ExceptionDetails.Exception))
		case *page.EventJavascriptDialogOpening:
			w.problems = append(w.problems, "dialog: "+e.Message)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// navigateBy runs an action that loads another page, and returns the text of that page.
func (w *browser) navigateBy(action chromedp.Action[chromedp.Void]) string {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.ctx, timeout)
	defer cancel()
	if _, err := chromedp.RunResponse(ctx, action); err != nil {
		w.t.Fatal(err)
	}
	return w.evaluate("document.body.innerText")
}

func (w *browser) evaluate(expression string) string {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.ctx, timeout)
	defer cancel()
	out, err := chromedp.Run(ctx, chromedp.Evaluate[string](expression))
	if err != nil {
		w.t.Fatal(err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range w.problems {
		w.t.Error(c)
	}
	w.problems = nil
	return out
}

// saveScreenshot saves a screenshot of the page if AERGO_SCREENSHOTS is set.
func (w *browser) saveScreenshot(name string) {
	w.t.Helper()
	folder := os.Getenv("AERGO_SCREENSHOTS")
	if folder == "" {
		return
	}
	data, err := chromedp.Run(w.ctx, chromedp.FullScreenshot(90))
	if err == nil {
		err = os.WriteFile(filepath.Join(folder, name+".jpeg"), data, 0o666)
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

// wantContains fails the test unless text contains all of wants, ignoring case.
func wantContains(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(strings.ToLower(text), strings.ToLower(want)) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

// TestBrowserEditsAndResolves has the owner correct a cell and resolve a conflict in the browser.
func TestBrowserEditsAndResolves(t *testing.T) {
	s, r := serve(t)
	w := newBrowser(t)
	wantContains(t, w.navigateBy(chromedp.Navigate(s.URL())), "shop", "Counted by Ada", "ada")
	if at := w.evaluate("location.pathname"); at != "/r/shop" {
		t.Errorf("the address that signs in stays: %s", at)
	}
	w.navigateBy(chromedp.Click(chromedp.CSS(`a[href$="table=stock"]`)))
	(&sheetDriver{browser: w}).waitForText("#sheet", "apple") // links may move when the rows arrive
	wantContains(t, w.navigateBy(chromedp.Click(chromedp.CSS(`.sheet-foot a[href*="/query?"]`))), "apple")
	wantContains(t, w.navigateBy(chromedp.Navigate("http://"+s.host()+"/r/shop/-/row?table=stock&key=apple")), "count", "8", hostileText)
	w.navigateBy(chromedp.Navigate("http://" + s.host() + "/r/shop/-/row?table=stock&key=pear"))
	w.evaluate(`document.querySelector("details.edit").open = true, ""`)
	w.saveScreenshot("web-edit")
	w.evaluate(`document.querySelectorAll("form[action$=edit] input[name=value]")[0].value = "9", ""`)
	wantContains(t, w.navigateBy(chromedp.Click(chromedp.CSS(`details.edit button`))), "9")
	if got := repotest.Field(t, r, "stock", "pear", "count"); got != "9" {
		t.Errorf("there are %s pears", got)
	}

	wantContains(t, w.navigateBy(chromedp.Click(chromedp.CSS(`nav.tabs a[href$=conflicts]`))), "apple / count", "Take other")
	w.saveScreenshot("web-settle")
	w.evaluate(`document.querySelector("form.choice input[name=value]").value = "10", ""`)
	wantContains(t, w.navigateBy(chromedp.Click(chromedp.CSS(`form.choice .inline button`))), "No conflicts")
	wantCount(t, r, "10")

	// A page of another site makes the browser post the edit form, which must change nothing.
	evil := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprintf(w, `<form method="post" action="http://%s/r/shop/-/edit"><input name="table" value="stock"><input name="key" value="apple">
			<input name="branch" value="master"><input name="field" value="count"><input name="was" value="10"><input name="value" value="0"><button>Win</button></form>`, s.host())
	}))
	defer evil.Close()
	w.navigateBy(chromedp.Navigate(evil.URL))
	wantContains(t, w.navigateBy(chromedp.Click(chromedp.CSS("button"))), "aergo web")
	wantCount(t, r, "10")
}
