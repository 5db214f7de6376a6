//go:build browser

package localweb

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

// wait waits until an expression is true, on a page without a sheet.
func (h *hands) wait(expression string) {
	h.t.Helper()
	got := h.await(fmt.Sprintf(`(async () => {
		for (const end = Date.now() + 60000; !(%s); await new Promise(requestAnimationFrame)) {
			if (Date.now() > end) return document.body.innerText;
		}
		return "";
	})()`, expression))
	if got != "" {
		h.t.Fatalf("%s is false on\n%s", expression, got)
	}
}

// activate clicks a link or a button, and returns the text of the next page.
func (h *hands) activate(selector string) string {
	h.t.Helper()
	return h.lead(chromedp.Click(chromedp.CSS(selector)))
}

func (h *hands) fill(selector, text string) {
	h.t.Helper()
	h.do(chromedp.Click(chromedp.CSS(selector)), chromedp.KeyEvent(text))
}

// commitPrice opens the only table, and commits a price in its first row.
func (h *hands) commitPrice(m *member, price string) {
	h.t.Helper()
	h.lead(chromedp.Navigate("http://" + m.host + "/r/shop"))
	h.activate(".tables a")
	h.until(`$("#cell-0-2") !== null`, "true")
	h.fill("#cell-0-2", price+"\r")
	h.says("#review", "Commit 1 row")
	h.do(chromedp.Click(chromedp.CSS("#review")))
	h.says("#drafts", price)
	h.fill("#pending input[name=message]", "Price "+price+"\r")
	h.says("#about", "not synced yet")
	h.says("#sync", "ahead")
}

func TestBrowserTwoPeopleNeedNoTerminal(t *testing.T) {
	ann, ben := newTeam(t)
	h := newWorker(t).sit(desk, ann.server.URL())

	h.lead(chromedp.Evaluate[chromedp.Void](`{
		const dataTransfer = new DataTransfer();
		dataTransfer.items.add(new File(["id,name,price\n1,Ink,50\n2,Pen,20\n"], "stock.csv"));
		void document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
	}`))
	h.wait(`document.querySelector("#upload").dataset.state === "ready"`)
	sees(t, h.evaluate("document.body.innerText"), "New table stock", "Ink")
	h.look("upload")
	h.activate("button[name=commit]")
	sees(t, h.activate("#sync"), "Pushed")

	h.lead(chromedp.Navigate(ben.server.URL()))
	sees(t, h.activate("#sync"), "Pulled")
	h.commitPrice(ben, "71")
	h.activate("#sync")
	h.commitPrice(ann, "75")
	sees(t, h.activate("#sync"), "1 unresolved conflict")
	h.look("sync")
	sees(t, h.activate(".notice a"), "Ink", "75", "ann", "71", "ben")
	h.look("conflicts")
	sees(t, h.activate(".theirs button"), "No conflicts", "only on this computer")
	h.activate("#sync")

	h.lead(chromedp.Navigate("http://" + ben.host + "/r/shop"))
	h.activate("#sync")
	h.do(chromedp.Click(chromedp.CSS(".bar summary")))
	h.fill(".new [required]", "notes")
	h.activate(".bar .new button")
	h.activate(".tables a")
	h.do(chromedp.Click(chromedp.CSS(".table-menu summary")))
	h.activate(`.table-menu a[href*="/columns"]`)
	h.fill("#add-column input", "note")
	sees(t, h.activate("#add-column button"), "Add column note")
	h.look("columns")
	h.activate(`nav a[href*="/proposals"]`)
	sees(t, h.activate("#propose + form button"), "Add column note to stock")

	h.lead(chromedp.Navigate("http://" + ann.host + "/r/shop"))
	h.activate("#sync")
	h.activate(`nav a[href*="/proposals"]`)
	h.activate(".proposals a")
	h.activate("button[value=approve]")
	sees(t, h.activate("button[value=merge]"), "merged as", "behind")
	sees(t, h.activate("#sync"), "Pulled")
	ann.wantFile("stock.csv", "id,name,price,note\n1,Ink,71,\n2,Pen,20,\n")
}
