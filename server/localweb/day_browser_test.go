//go:build browser

package localweb

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

// wait waits until a JavaScript expression is true. Unlike waitFor, it works on pages without a sheet.
func (h *sheetDriver) wait(expression string) {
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
func (h *sheetDriver) activate(selector string) string {
	h.t.Helper()
	return h.navigateBy(chromedp.Click(chromedp.CSS(selector)))
}

func (h *sheetDriver) fill(selector, text string) {
	h.t.Helper()
	h.do(chromedp.Click(chromedp.CSS(selector)), chromedp.KeyEvent(text))
}

// dropFile drops a file on the page, and waits for its preview.
func (h *sheetDriver) dropFile(name, content string) {
	h.t.Helper()
	h.navigateBy(chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`{
		const dataTransfer = new DataTransfer();
		dataTransfer.items.add(new File([%q], %q));
		void document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
	}`, content, name)))
	h.wait(`document.querySelector("#upload").dataset.state === "ready"`)
}

// commitPrice opens the only table, and commits a price in its first row with a button of the dialog.
func (h *sheetDriver) commitPrice(m *member, price, button string) {
	h.t.Helper()
	h.navigateBy(chromedp.Navigate("http://" + m.host + "/r/shop"))
	h.activate(".tables a")
	h.waitFor(`$("#cell-0-2") !== null`, "true")
	h.fill("#cell-0-2", price+"\r")
	h.waitForText("#review", "Commit 1 row")
	h.do(chromedp.Click(chromedp.CSS("#review")))
	h.waitForText("#drafts", price)
	h.fill("#pending input[name=message]", "Price "+price)
	h.click("#pending [name=" + button + "]")
}

func TestBrowserTwoPeopleNeedNoTerminal(t *testing.T) {
	ann, ben := newTeam(t)
	h := newBrowser(t).openWindow(desktop, ann.server.URL())

	h.dropFile("stock.csv", "id,name,price\n1,Ink,50\n2,Pen,20\n")
	wantContains(t, h.evaluate("document.body.innerText"), "New table stock", "Ink")
	h.do(chromedp.Click(chromedp.CSS(`[aria-label="Not negative: price"]`)))
	h.wait(`!document.querySelector("[name=commit]").disabled`)
	h.screenshotAndAudit("upload")
	h.activate("button[name=commit]")
	wantContains(t, h.activate("#sync"), "Pushed")

	h.navigateBy(chromedp.Navigate(ben.server.URL()))
	wantContains(t, h.activate("#sync"), "Pulled")
	h.commitPrice(ben, "71", "commit")
	h.waitForText("#about", "committed and synced")
	h.commitPrice(ann, "75", "only")
	h.waitForText("#about", "not synced yet")
	h.waitForText("#sync", "ahead")
	wantContains(t, h.activate("#sync"), "1 unresolved conflict")
	h.screenshotAndAudit("sync")
	wantContains(t, h.activate(".notice a"), "Ink", "75", "ann", "71", "ben")
	h.screenshotAndAudit("conflicts")
	wantContains(t, h.activate(".theirs button"), "No conflicts", "only on this computer")
	h.activate("#sync")

	h.navigateBy(chromedp.Navigate("http://" + ben.host + "/r/shop"))
	h.activate("#sync")
	h.do(chromedp.Click(chromedp.CSS(".bar summary")))
	h.fill(".new [required]", "notes")
	h.activate(".bar .new button")
	h.activate(".tables a")
	h.waitFor(`$("#cell-0-2") !== null`, "true") // the menu moves when the rows arrive
	h.do(chromedp.Click(chromedp.CSS(".table-menu summary")))
	h.activate(`.table-menu a[href*="/columns"]:first-child`)
	h.fill("#add-column input:not([type=hidden])", "note")
	wantContains(t, h.activate("#add-column button"), "Add column note", "price >= 0")
	h.screenshotAndAudit("columns")
	h.activate(`nav a[href*="/proposals"]`)
	wantContains(t, h.activate("#propose + form button"), "Add column note to stock")

	h.navigateBy(chromedp.Navigate("http://" + ann.host + "/r/shop"))
	h.activate("#sync")
	h.activate(`nav a[href*="/proposals"]`)
	h.activate(".proposals a")
	h.activate("button[value=approve]")
	wantContains(t, h.activate("button[value=merge]"), "merged as", "behind")
	wantContains(t, h.activate("#sync"), "Pulled")
	ann.wantFile("stock.csv", "id,name,price,note\n1,Ink,71,\n2,Pen,20,\n")
}
