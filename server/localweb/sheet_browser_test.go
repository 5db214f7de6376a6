//go:build browser

package localweb

// With AERGO_AXE=FILE, the source of axe-core, these stories also audit what they see:
// `make interop SUITE=accessibility`.

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

const priceList = "sku;name;price;left\n" +
	"a1;Glue;9,35;10\n" +
	"b2;Éclair;12,50;3\n" +
	"c3;<img src=x onerror=alert(1)>;0,99;\n" +
	"d4;Twine, 50 m;4,00;120\n"

func wantField(t *testing.T, r repo.API, key, field, want string) {
	t.Helper()
	if got := repotest.Field(t, r, "prices", key, field); got != want {
		t.Errorf("%s of %s is %s, want %s", field, key, got, want)
	}
}

// ownSheet signs the owner in, who follows the link to the table.
func ownSheet(w *worker, width int64, s *Server) *hands {
	h := w.sit(width, s.URL())
	w.lead(chromedp.Navigate(w.evaluate(`document.querySelector("a[href$='table=prices']").href`)))
	h.cursorAt(0, 0)
	return h
}

func TestBrowserSheetByKeyboard(t *testing.T) {
	atBothWidths(t, func(w *worker, width int64) {
		r := withTable(t, priceList)
		h := ownSheet(w, width, serveTo(t, r))
		h.row(2, "c3|<img src=x onerror=alert(1)>|0,99|")

		// Typing replaces, F2 and Enter amend, Escape leaves alone, and Enter returns to where Tab began.
		// A cell that is pasted into a text brings no line break along.
		h.elsewhere(" stick\n", "Ctrl+c")
		h.press("ArrowRight", "F2", "Ctrl+v", "Tab", "9,5", "Enter", "Enter", "never", "Escape")
		h.row(0, "a1|Glue stick|9,50|10")
		h.row(1, "b2|Éclair|12,50|3")
		h.cursorAt(1, 1)

		// What is no number comes back.
		h.press("ArrowRight", "cheap", "Enter")
		h.says("#alert", "for example, type 1234,56")
		h.until(`document.activeElement.value`, "cheap")
		h.look("refused")
		h.press("11", "ArrowDown")
		h.row(1, "b2|Éclair|11,00|3")

		h.press("Shift+ArrowDown", "Shift+ArrowRight", "Delete")
		h.row(3, "d4|Twine, 50 m||")
		h.press("Ctrl+z")
		h.row(3, "d4|Twine, 50 m|4,00|120")
		h.press("Ctrl+y", "Ctrl+z", "Ctrl+z")
		h.row(1, "b2|Éclair|12,50|3")

		// From a spreadsheet: quotes, lines, and what looks like a formula or a number.
		h.elsewhere("e5\t\"Two\nlines, \"\"quoted\"\"\"\t1,5\t\nf6\t=1+1\t2\t7\ng7\t007\t\t\n", "Ctrl+c")
		h.press("Ctrl+ArrowDown", "ArrowDown", "Home", "Ctrl+v")
		h.row(4, `e5|Two ↵ lines, "quoted"|1,50|`)
		h.press("Ctrl+c")
		if got, want := h.elsewhere("", "Ctrl+v"), "e5\t\"Two\nlines, \"\"quoted\"\"\"\t1,50\t\nf6\t=1+1\t2,00\t7\ng7\t007\t\t"; got != want {
			t.Errorf("the clipboard has %q", got)
		}

		// Rows are typed faster than they are stored.
		h.press("Ctrl+ArrowDown", "ArrowDown", "h8", "Tab", "Nails", "Enter", "i9", "Tab", "Tacks", "Enter")
		h.row(8, "i9|Tacks||")
		h.press("Ctrl+Home", "ArrowDown", "Shift+Space", "Delete")
		h.says("#review", "Commit 7 rows")
		h.look("pending")
		wantField(t, r, "a1", "price", "9.35")

		h.press("Ctrl+s", "Prices of March")
		h.says("#drafts", "Glue stick")
		h.look("commit")
		h.press("Enter")
		h.says("#about", "7 rows committed")
		h.row(1, "c3|<img src=x onerror=alert(1)>|0,99|")
		wantField(t, r, "a1", "price", "9.50")
		wantField(t, r, "f6", "name", `"=1+1"`)
		wantField(t, r, "g7", "name", `"007"`)

		h.press("Ctrl+f", "TACK", "Enter")
		h.row(0, "i9|Tacks||")
		h.press("Escape", "Tab")
		h.until(`document.activeElement.textContent`, "Query this table")

		// A browser reports late that a dialog has closed. By then the keyboard may be elsewhere, and stays
		// there.
		h.press("Ctrl+s")
		h.says("#drafts", "You have no uncommitted changes")
		focused := h.await(`new Promise((resolve) => {
			const dialog = document.querySelector("#pending");
			dialog.close();
			const first = document.activeElement.id;
			document.querySelector("#find").focus();
			dialog.addEventListener("close", () => resolve(first + ", " + document.activeElement.id));
		})`)
		if focused != "grid, find" {
			t.Errorf("after the dialog the keyboard was at %s", focused)
		}
	})
}

func TestBrowserSheetByMouseAndFinger(t *testing.T) {
	atBothWidths(t, func(w *worker, width int64) {
		r := withTable(t, priceList)
		repotest.CheckoutNew(t, r, "other")
		repotest.Apply(t, r, `{"op":"put","table":"prices","key":"b2","fields":{"price":13.00,"left":5}}`)
		repotest.Commit(t, r, "Theirs")
		repotest.Checkout(t, r, "master")
		repotest.Apply(t, r, `{"op":"put","table":"prices","key":"b2","fields":{"price":14.00,"left":4}}`)
		repotest.Commit(t, r, "Ours")
		_, err := r.Merge(t.Context(), repo.MergeRequest{Source: "other"})
		must.Do(t, err)

		s := serveTo(t, r, "Bo", "Cy")
		cy := come(t, s, s.Guests()[1])
		cy.set(cy.window(), 0, "price", "9,99")
		h := w.sit(width, s.Guests()[0].URL)

		// What a merge has left open: by one click, and by a typed value.
		h.click(cell(1, 2))
		h.says("#choices", "13,00")
		h.look("conflict")
		h.click("#choices button:nth-child(2)")
		h.row(1, "b2|Éclair|13,00|4")
		h.open(1, 3)
		h.press("Backspace", "6", "Enter")
		h.until(`$("#only-conflicts").hidden`, "true")
		wantField(t, r, "b2", "left", "6")

		// Bo sees what Cy has pending, types another price, and Cy is faster.
		h.click(cell(0, 2))
		h.says("#about", "Uncommitted edit by Cy: “9,99”")
		h.look("others")
		h.press("ArrowDown")
		h.open(0, 2)
		h.press("Backspace", "Backspace", "50")
		h.click(cell(3, 1))
		h.row(0, "a1|Glue|9,50|10")
		cy.commit()
		h.click("#only-conflicts")
		h.says("#count", "1 row found")
		h.click(cell(0, 2))
		h.says("#choices", "9,99 committed")
		h.click("#choices button")
		h.says("#count", "0 rows")
		h.click("#only-conflicts")

		h.click("#grid .head [aria-colindex='4']")
		h.row(1, "d4|Twine, 50 m|4,00|120")
		h.click("#arrange")
		h.click("#add-filter")
		h.press("Shift+Tab", "Shift+Tab", "name", "Tab", "Tab", "l")
		h.says("#count", "3 rows found")
		h.look("filter")
		h.click("#filters button")
		h.says("#count", "4 rows")
		h.click("#arrange")

		h.click("#add")
		h.press("e5", "Tab", "Nails", "Enter")
		if h.row(4, "e5|Nails||"); width == desk {
			h.drag(cell(0, 1), cell(1, 2))
			h.until(`document.querySelectorAll("[aria-selected=true]").length`, "4")
		} else {
			h.click(cell(1, 1))
		}
		h.click("#delete")
		h.until(`!!$(".deleted")`, "true")
		h.click("#undo")
		h.until(`!!$(".deleted")`, "false")

		h.click("#review")
		h.says("#drafts", "Nails")
		h.press("By Bo")
		h.click("#pending [name=commit]")
		h.says("#about", "2 rows committed")
		wantField(t, r, "a1", "price", "9.50")
	})
}

// TestBrowserSheetScrolls has more rows than a page could be tall.
func TestBrowserSheetScrolls(t *testing.T) {
	const rows = 300_000
	file := []byte("sku,name\n")
	for i := range rows {
		file = fmt.Appendf(file, "%d,n%d\n", i+1, i+1)
	}
	h := ownSheet(newWorker(t), desk, serveTo(t, withTable(t, string(file))))

	h.press("Ctrl+End")
	h.row(rows-1, "300000|n300000")
	h.press("last", "Enter")
	h.row(rows-1, "300000|last")
	h.look("end")

	h.evaluate(`document.querySelector("#scroller").scrollTop /= 2, ""`)
	h.row(rows/2, "150001|n150001")
	h.click(cell(rows/2, 1))
	h.cursorAt(rows/2, 1)
	h.until(`document.querySelectorAll("[role=row]").length < 50`, "true")
}
