//go:build browser

package localweb

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"aergo/internal/test/repotest"
)

// enter types over what a field holds, presses Enter, and returns what the next page says.
func (w *worker) enter(field, text string) string {
	w.t.Helper()
	w.evaluate(fmt.Sprintf(`{ const field = document.querySelector(%q); field.focus(); field.select(); "" }`, field))
	return w.lead(chromedp.KeyEvent(text + "\r"))
}

// TestBrowserEnterUsesWhatWasTyped ends each form that has a field by the keyboard.
func TestBrowserEnterUsesWhatWasTyped(t *testing.T) {
	s, r := serve(t)
	w := newWorker(t)
	w.lead(chromedp.Navigate(s.URL()))
	open := func(page string) { w.lead(chromedp.Navigate("http://" + s.host() + "/r/shop/-/" + page)) }

	open("excluded")
	sees(t, w.enter(`form.choice input[name=value]`, "10"), "No conflicts")
	wantCount(t, r, "10") // neither the 8 that was here nor the 7 that was excluded

	open("row?table=stock&key=pear")
	w.evaluate(`document.querySelector("details.edit").open = true, ""`)
	w.enter(`details.edit input[name=value]`, "4")
	w.evaluate(`document.querySelector("details.edit").open = true, document.querySelector("details.edit input[name=value]").value += "1"`)
	sees(t, w.enter(`details.edit input[name=message]`, "A crate came"), "A crate came")
	if got := repotest.Field(t, r, "stock", "pear", "count"); got != "41" {
		t.Errorf("there are %s pears", got)
	}

	open("diff")
	w.enter("form.search input", "plum")
	if got := w.evaluate(`new URLSearchParams(location.search).get("q") ?? ""`); got != "plum" {
		t.Errorf("plum was typed into the search box, and %q is asked for", got)
	}
}
