//go:build browser

package localweb

import (
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
)

// openArticles returns Ann, and her browser at the sheet of the table t, whose prices must not be negative.
func openArticles(t *testing.T) (*member, *sheetDriver) {
	t.Helper()
	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL()).mustUpload("name=t.csv", asCSV(articleRows))
	ann.page("columns?table=t", "do=rule&column=price&is=min&value=0", http.StatusOK)
	window := *ann
	window.serve() // a link signs in only once
	h := newBrowser(t).openWindow(1100, window.server.URL())
	h.activate(".tables a")
	h.waitForCursor(0, 0)
	return ann, h
}

func TestBrowserMarksBadCellsAndFollowsARename(t *testing.T) {
	ann, h := openArticles(t)
	const marked = `[...document.querySelectorAll("#grid .refused")].map((cell) => cell.id).sort()`
	h.press("End", "-1", "Enter", "-2", "Enter")
	h.waitForText("#review", "Commit 2 rows")
	h.press("Ctrl+s")
	h.waitForText("#drafts", "A-008")
	h.press("Enter")
	h.waitForText("#drafts", "does not hold")
	h.evaluate(`URL.createObjectURL = (blob) => (blob.text().then((text) => (window.saved = text)), "#"), HTMLAnchorElement.prototype.click = () => {}, ""`)
	h.click("#pending [name=save]")
	h.waitFor(`window.saved?.split("\r\n")[1]`, `"t","A-007","changed","price","1","-1"`)
	h.click("#pending [name=close]")
	h.waitFor(marked, "cell-0-2,cell-1-2")
	h.press("Ctrl+Home", "End")
	h.waitForText("#about", "Refused: check")
	h.screenshotAndAudit("bad-cells")
	h.press("5", "Enter")
	h.waitFor(marked, "cell-1-2")

	h.navigateBy(chromedp.Evaluate[chromedp.Void](`void fetch("columns?table=t", { method: "POST", body: new URLSearchParams("do=rename-table&name=goods") })`))
	h.waitForText("#sheet h1 + div nav", "goods")
	h.waitForRow(0, "A-007|nut|5")

	ann.save(".~lock.t.csv#", ",ann,here,01.01.2027 10:00,;")
	h.press("ArrowDown", "End", "6", "Enter")
	h.waitForRow(1, "A-008|bolt|6")
	h.press("Ctrl+s")
	h.waitForText("#drafts", "A-008")
	h.press("Enter")
	h.waitForText("#behind", "t.csv is behind")
	h.screenshotAndAudit("behind")
}

func TestBrowserKeepsBothNewRows(t *testing.T) {
	ann, h := openArticles(t)
	mine := ann.download("table=t")
	h.press("Ctrl+ArrowDown", "ArrowDown", "ArrowRight", "rod", "Enter")
	h.waitForRow(2, "A-009|rod|")
	ann.runSQL(`INSERT INTO t VALUES ('A-009', 'pin', 3)`)
	h.waitForRow(3, "A-009|rod|")
	h.selectCell(3, 0)
	h.waitForText("#choices", "Keep both")
	h.click("#choices button")
	h.waitForRow(3, "A-010|rod|")
	ann.commitDraft(http.StatusOK)

	h.dropFile("t.csv", mine+"A-009,cap,5\n")
	wantContains(t, h.evaluate("document.body.innerText"), "1 conflict to settle", "your row becomes A-009-2")
	h.screenshotAndAudit("keep-both")
	h.click("#conflicts input[value=both]")
	h.wait(`!document.querySelector("[name=commit]").disabled`)
	h.activate("button[name=commit]")
	h.waitForText("#count", "5 rows")
	wantContains(t, ann.download("table=t"), "A-009,pin,3", "A-009-2,cap,5", "A-010,rod,")
}
