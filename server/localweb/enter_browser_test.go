//go:build browser

package localweb

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"aergo/internal/test/repotest"
)

// enter replaces the content of a field by typing text, presses Enter, and returns the text of the next page.
func (w *browser) enter(field, text string) string {
	w.t.Helper()
	w.evaluate(fmt.Sprintf(`{ const field = document.querySelector(%q); field.focus(); field.select(); "" }`, field))
	return w.navigateBy(chromedp.KeyEvent(text + "\r"))
}

// TestBrowserEnterUsesWhatWasTyped submits each form that has a text field by pressing Enter.
func TestBrowserEnterUsesWhatWasTyped(t *testing.T) {
	s, r := serve(t)
	w := newBrowser(t)
	w.navigateBy(chromedp.Navigate(s.URL()))
	open := func(page string) { w.navigateBy(chromedp.Navigate("http://" + s.host() + "/r/shop/-/" + page)) }

	open("excluded")
	wantContains(t, w.enter(`form.choice input[name=value]`, "10"), "No conflicts")
	wantCount(t, r, "10") // neither the current 8 nor the excluded 7

	open("row?table=stock&key=pear")
	w.evaluate(`document.querySelector("details.edit").open = true, ""`)
	w.enter(`details.edit input[name=value]`, "4")
	w.evaluate(`document.querySelector("details.edit").open = true, document.querySelector("details.edit input[name=value]").value += "1"`)
	wantContains(t, w.enter(`details.edit input[name=message]`, "A crate came"), "A crate came")
	if got := repotest.Field(t, r, "stock", "pear", "count"); got != "41" {
		t.Errorf("there are %s pears", got)
	}

	open("diff")
	w.enter("form.search input", "plum")
	if got := w.evaluate(`new URLSearchParams(location.search).get("q") ?? ""`); got != "plum" {
		t.Errorf("plum was typed into the search box, and %q is asked for", got)
	}
}
