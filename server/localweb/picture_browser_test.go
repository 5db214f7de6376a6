//go:build browser

package localweb

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

const stockList = `article,name,price,left
coffee,"Coffee, 500 g",7.90,25
rye,Rye bread,2.10,40
salt,Sea salt,0.80,60
tea,Green tea,4.50,100
`

// TestBrowserShowsConflict opens a conflict between two authors. `make pictures` saves the page for the
// README.
func TestBrowserShowsConflict(t *testing.T) {
	r := repotest.New(t, "ben")
	_, err := r.Import(t.Context(), strings.NewReader(stockList), repo.ImportRequest{Table: "stock", Format: "csv", Key: []string{"article"}})
	must.Do(t, err)
	repotest.Commit(t, r, "Our stock")

	repotest.CheckoutNew(t, r, "sale")
	repotest.Apply(t, r, `{"op":"put","table":"stock","key":"coffee","fields":{"price":6.90}}`)
	_, err = r.Commit(t.Context(), repo.CommitRequest{Message: "Coffee on sale", As: "ben"})
	must.Do(t, err)

	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, `{"op":"put","table":"stock","key":"coffee","fields":{"price":8.40}}`)
	repotest.Commit(t, r, "Dearer coffee")
	_, err = r.Merge(t.Context(), repo.MergeRequest{Source: "sale"})
	must.Do(t, err)

	const width, height = 860, 520
	w := newBrowser(t)
	h := w.openWindow(width, serveTo(t, r).URL())
	h.do(chromedp.EmulateViewport(width, height, chromedp.EmulateScale(2)))
	w.navigateBy(chromedp.Navigate(w.evaluate(`document.querySelector("a[href$='table=stock']").href`)))
	h.waitForCursor(0, 0)

	h.click(cell(0, 2))
	for _, want := range []string{"8.40", "ada", "6.90", "ben"} {
		h.waitForText("#choices", want)
	}
	h.screenshotAndAudit("conflict")
}
