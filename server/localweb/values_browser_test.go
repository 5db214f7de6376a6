//go:build browser

package localweb

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// TestBrowserShowsValuesAsTheWorkbookDoes edits, copies and sums formatted cells, and reads their history.
func TestBrowserShowsValuesAsTheWorkbookDoes(t *testing.T) {
	atBothWidths(t, func(w *browser, width int64) {
		r := withWorkbook(t)
		h := openSheetAsOwner(w, width, serveTo(t, r))
		h.waitForText(cell(1, 2), "$1,200.50")

		// The editor shows all digits. Other programs receive the formatted text, and pasting that text back
		// loses no digits.
		h.press("ArrowRight", "ArrowRight", "ArrowRight", "F2")
		h.waitFor(`document.activeElement.value`, "31.0497237569061%")
		h.press("Escape", "Ctrl+c")
		if got := h.pressInOtherField("", "Ctrl+v"); got != "31.0%" {
			t.Errorf("the clipboard has %q", got)
		}
		h.press("ArrowDown", "Ctrl+v")
		h.waitForText(cell(1, 3), "31.0%")
		h.pressInOtherField("$1,000.25\t31.0%", "Ctrl+c")
		h.press("ArrowUp", "ArrowLeft", "Ctrl+v")
		h.waitForText("#summary", "Sum 1000.560497237569061 Count 2")

		h.press("Escape", "Shift+ArrowDown", "Shift+ArrowDown")
		h.waitForText("#summary", "Sum $2,200.95 Count 3")
		h.screenshotAndAudit("values")
		h.press("Escape", "ArrowRight", "ArrowRight", "2 Mar 2025", "Tab", "Space")
		h.waitFor(`$("#cell-0-5").classList.contains("checked")`, "false")
		h.click(cell(1, 5))
		if width == phone {
			h.click("#field-5")
			h.closeCard()
		}
		h.waitFor(`$("#cell-1-5").classList.contains("checked")`, "true")

		h.press("Ctrl+s", "New prices", "Enter")
		h.waitForText("#about", "2 rows committed")
		wantField(t, r, "A1", "price", "1000.25")
		wantField(t, r, "A1", "since", `"2025-03-02"`)
		wantField(t, r, "A1", "margin", "0.310497237569061")
		wantField(t, r, "A2", "margin", "0.310497237569061")

		h.press("Ctrl+Home", "ArrowRight", "ArrowRight")
		h.click("#show-history")
		h.waitForText("#history h2", "Glue (A1) · price")
		h.waitForText("#history li", "$9.35 $1,000.25ada")
		h.click("#of-row")
		h.waitForText("#history li", "13 Jan 2024 2 Mar 2025")
		h.waitForText("#history li:last-child", hostileText)
		h.screenshotAndAudit("history")
		if width == phone {
			w.navigateBy(chromedp.Navigate(w.evaluate(`document.querySelector("#row-page").href`)))
			h.inspect("formatted-row")
			w.navigateBy(chromedp.Navigate(w.evaluate(`new URL("diff?from=master@0", location).href`)))
			h.inspect("formatted-diff")
		}
	})
}
