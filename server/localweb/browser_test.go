//go:build browser

package localweb

// This test works in a real browser: `make interop SUITE=browser`. With AERGO_SCREENSHOTS=DIR it leaves
// pictures of what it sees.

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

// worker is somebody at a browser.
type worker struct {
	t   *testing.T
	ctx context.Context

	mu         sync.Mutex
	complaints []string // scripts that ran or failed
}

func newWorker(t *testing.T) *worker {
	t.Helper()
	ctx := chromium.Start(t, os.Getenv("AERGO_CHROMIUM"))
	w := &worker{t: t, ctx: ctx}
	err := chromedp.Listen(ctx, func(event any) {
		w.mu.Lock()
		defer w.mu.Unlock()
		switch e := event.(type) {
		case *runtime.EventExceptionThrown:
			w.complaints = append(w.complaints, fmt.Sprintf("exception: %s %+v", e.ExceptionDetails.Text, e.ExceptionDetails.Exception))
		case *page.EventJavascriptDialogOpening:
			w.complaints = append(w.complaints, "dialog: "+e.Message)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// lead does what leads to another page, and returns what that says.
func (w *worker) lead(action chromedp.Action[chromedp.Void]) string {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.ctx, timeout)
	defer cancel()
	if _, err := chromedp.RunResponse(ctx, action); err != nil {
		w.t.Fatal(err)
	}
	return w.evaluate("document.body.innerText")
}

func (w *worker) evaluate(expression string) string {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.ctx, timeout)
	defer cancel()
	out, err := chromedp.Run(ctx, chromedp.Evaluate[string](expression))
	if err != nil {
		w.t.Fatal(err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range w.complaints {
		w.t.Error(c)
	}
	w.complaints = nil
	return out
}

// picture leaves a picture, if somebody wants to have it.
func (w *worker) picture(name string) {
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

// sees fails unless a page says all of it.
func sees(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(strings.ToLower(text), strings.ToLower(want)) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

// TestBrowserEditsAndSettles goes the way of an owner who corrects a cell and decides a conflict.
func TestBrowserEditsAndSettles(t *testing.T) {
	s, r := serve(t)
	w := newWorker(t)
	sees(t, w.lead(chromedp.Navigate(s.URL())), "shop", "Counted by Ada", "ada")
	if at := w.evaluate("location.pathname"); at != "/r/shop" {
		t.Errorf("the address that signs in stays: %s", at)
	}
	w.lead(chromedp.Click(chromedp.CSS(`a[href$="table=stock"]`)))
	sees(t, w.lead(chromedp.Click(chromedp.CSS(`.sheet-foot a[href*="/query?"]`))), "apple")
	sees(t, w.lead(chromedp.Navigate("http://"+s.host()+"/r/shop/-/row?table=stock&key=apple")), "count", "8", hostileText)
	w.lead(chromedp.Navigate("http://" + s.host() + "/r/shop/-/row?table=stock&key=pear"))
	w.evaluate(`document.querySelector("details.edit").open = true, ""`)
	w.picture("web-edit")
	w.evaluate(`document.querySelectorAll("form[action$=edit] input[name=value]")[0].value = "9", ""`)
	sees(t, w.lead(chromedp.Click(chromedp.CSS(`details.edit button`))), "9")
	if got := repotest.Field(t, r, "stock", "pear", "count"); got != "9" {
		t.Errorf("there are %s pears", got)
	}

	sees(t, w.lead(chromedp.Click(chromedp.CSS(`nav.tabs a[href$=conflicts]`))), "apple / count", "Take theirs")
	w.picture("web-settle")
	w.evaluate(`document.querySelector("form.choice input[name=value]").value = "10", ""`)
	sees(t, w.lead(chromedp.Click(chromedp.CSS(`form.choice .inline button`))), "No conflicts")
	wantCount(t, r, "10")

	// A page of another site has the browser send the same form.
	evil := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprintf(w, `<form method="post" action="http://%s/r/shop/-/edit"><input name="table" value="stock"><input name="key" value="apple">
			<input name="branch" value="master"><input name="field" value="count"><input name="was" value="10"><input name="value" value="0"><button>Win</button></form>`, s.host())
	}))
	defer evil.Close()
	w.lead(chromedp.Navigate(evil.URL))
	sees(t, w.lead(chromedp.Click(chromedp.CSS("button"))), "aergo web")
	wantCount(t, r, "10")
}
