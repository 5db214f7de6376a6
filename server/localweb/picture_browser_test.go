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

// TestBrowserShowsDay uploads a table, edits it, and reviews the edit on a phone. `make pictures` saves the
// pages for the guide.
func TestBrowserShowsDay(t *testing.T) {
	const width = 860
	ann, _ := newTeam(t)
	h := newBrowser(t).openWindow(width, ann.server.URL())
	h.do(chromedp.EmulateViewport(width, 480))
	h.dropFile("stock.csv", stockList)
	for _, box := range []string{"Counter", "Not negative"} {
		h.do(chromedp.Click(chromedp.CSS(`[aria-label="` + box + `: left"]`)))
	}
	h.wait(`!document.querySelector("[name=commit]").disabled`)
	h.evaluate(`document.querySelector("#summary").scrollIntoView(), scrollBy(0, -12), ""`)
	h.screenshotAndAudit("upload")
	h.activate("button[name=commit]")
	h.activate("#sync")

	h.do(chromedp.Click(chromedp.CSS(".bar summary")))
	h.fill(".new [required]", "spring")
	h.activate(".bar .new button")
	h.activate(".tables a")
	h.do(chromedp.EmulateViewport(width, 460))
	h.click(cell(0, 2))
	h.press("8.40", "Enter", "ArrowDown", "ArrowRight", "55", "Enter", "ArrowUp")
	h.waitForText("#only-pending", "2 rows edited by you")
	h.waitForText("#about", "is a counter")
	h.screenshotAndAudit("draft")
	h.click(".table-menu summary")
	h.waitForText("#left-out", "leaves out your uncommitted edits")
	h.press("Escape", "Ctrl+s", "Spring prices", "Enter")
	h.waitForText("#about", "committed and synced")

	h.navigateBy(chromedp.Navigate("http://" + ann.host + "/r/shop/-/proposals"))
	wantContains(t, h.activate("#propose + form button"), "Sea salt", "0.80")
	h.width = phone
	h.do(chromedp.EmulateViewport(phone, 640, chromedp.EmulateMobile))
	h.screenshotAndAudit("review")
}
