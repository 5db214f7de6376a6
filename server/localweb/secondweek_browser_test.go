//go:build browser && unix

package localweb

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"aergo/internal/test/benchrun"
	"aergo/internal/test/chromium"
	"aergo/internal/test/must"
	"aergo/internal/test/office"
)

// The columns of the table Lab, in which no column is a key.
const (
	roomColumn   = 1
	purityColumn = 2
	amountColumn = 3
)

// secondWeek is the work of two colleagues on a hand-kept inventory without a key. Ann has a desktop.
type secondWeek struct {
	week
	li  *colleague
	old string // the workbook as it was first uploaded
}

func TestBrowserAWorkbookWithoutAKeyHasASecondWeek(t *testing.T) {
	program, err := benchrun.Build(t.TempDir())
	must.Do(t, err)
	for _, width := range listWidths(t) {
		t.Run(fmt.Sprint(width), func(t *testing.T) {
			w := &secondWeek{week: week{t: t, width: width, step: 50}, old: filepath.Join(t.TempDir(), "lab.xlsx")}
			editInLibreOffice(t, w.old, "Lab set A1 compound|room|purity|amount Acetone|A|99|10 Acetone|B|99|10 Benzene|A|95|20 "+
				"Toluene|A|90|30 Toluene|B|90|30 Xylene|B|95|20")
			w.start(program, w.old)
			w.leaveMaster()
			w.uploadTwice()
			w.mergeIntoMaster()
			w.settleUpload()
			w.uploadOldCopy()
			w.matchList()
			w.replaceAndDownload()
			w.settleOnCard()
			w.changeKey()
			w.restoreColumn()
			w.passDownloadOn()
			w.wantMasterUnchanged()
			w.removeColleague()
		})
	}
}

// start has Ann upload a workbook to a new host, and invite a colleague.
func (w *secondWeek) start(program, book string) {
	link := startAtTerminal(w.t, program, "host", "daemon", "--root", ".",
		"--listen", "127.0.0.1:0", "--gateway", "127.0.0.1:0", "--gateway-names", chromium.Host)
	w.ann = w.join(link, desktop, "first-link")
	w.ann.fill("#join [name=name]", "ann")
	w.ann.activate("#join button")
	w.ann.activate(`.welcome a`)
	w.ann.fill("main [name=name]", "Ann's lab 2027")
	wantContains(w.t, w.ann.activate("main button.primary"), "Anns-lab-2027")
	w.upload(w.ann, book)
	w.look(w.ann, "upload", "No column is a key")
	w.ann.activate("[name=commit]")

	w.goHome(w.ann)
	w.ann.activate("#invite")
	w.ann.fill("#invite-form [name=name]", "李明")
	w.ann.activate("#invite-form button")
	w.look(w.ann, "invite", "Send this link to 李明")
	w.li = w.join(w.ann.shownLink(), w.width, "welcome", "Welcome, 李明")
	w.li.activate("#join button")
}

func (w *secondWeek) goHome(c *colleague) { c.openRepository("Anns-lab-2027") }

func (w *secondWeek) openTable(c *colleague) {
	w.goHome(c)
	c.activate(`.tables a[href*="table="]`)
	c.waitForCursor(0, 0)
}

func (w *secondWeek) upload(c *colleague, path string) {
	w.goHome(c)
	c.activate(`main a[href*="/upload"]`)
	c.chooseFile(path)
}

// choose clicks on a control of the upload's page.
func (c *colleague) choose(selector string) {
	c.do(chromedp.Click(chromedp.CSS(selector)))
	c.waitForPreview()
}

// chooseBase says what the uploaded file is, by the beginning of its description.
func (c *colleague) chooseBase(text string) {
	c.evaluate(fmt.Sprintf(`(list => {
		list.value = [...list.options].find((option) => option.text.startsWith(%q)).value;
		list.dispatchEvent(new Event("change", { bubbles: true }));
	})(document.querySelector("[name=base]")); ""`, text))
	c.waitForPreview()
}

func (w *secondWeek) uploadTwice() {
	w.openTable(w.li)
	w.download = w.li.downloadTable("lab.xlsx")
	w.openTable(w.ann)
	w.ann.typeInto(0, purityColumn, "purity", "Solid")
	w.ann.waitForText("#review", "1 row")
	w.ann.selectCell(0, purityColumn)
	w.look(w.ann, "text-among-numbers", "kept as a text")
	w.ann.commit()

	editInLibreOffice(w.t, w.download, "Lab set D4 18")
	w.upload(w.li, w.download)
	w.li.activate("[name=commit]")

	renamed := filepath.Join(w.t.TempDir(), "Friday.xlsx")
	must.Do(w.t, os.Rename(w.download, renamed))
	w.download = renamed
	editInLibreOffice(w.t, w.download, "Lab set D5 25")
	w.upload(w.li, w.download)
	w.look(w.li, "second-upload", "0 rows added, 1 changed, 0 removed", "Toluene, A")
	w.li.activate("[name=commit]")
	w.li.waitForRow(0, "Acetone|A|Solid|10")
	w.li.waitForRow(3, "Toluene|A|90|25")
}

func (w *secondWeek) settleUpload() {
	w.openTable(w.ann)
	w.ann.typeInto(1, amountColumn, "amount", "7")
	w.ann.typeInto(4, amountColumn, "amount", "28")
	w.ann.commit()

	editInLibreOffice(w.t, w.download, "Lab set D3 8", "Lab set D6 29")
	w.upload(w.li, w.download)
	w.look(w.li, "upload-conflicts", "2 conflicts to settle", "Acetone, B, 99", "ann")
	w.li.choose("#conflicts fieldset:first-child [value=mine]")
	w.li.choose("#conflicts fieldset:last-child [value=theirs]")
	w.look(w.li, "upload-settled", "All conflicts are settled", "1 changed")
	w.li.activate("[name=commit]")
	w.li.waitForRow(1, "Acetone|B|99|8")
	w.li.waitForRow(4, "Toluene|B|90|28")
}

func (w *secondWeek) uploadOldCopy() {
	w.upload(w.li, w.old)
	w.look(w.li, "first-upload", "Was lab.xlsx edited before", "so it may be an old copy")
	w.li.waitFor(`$("[name=commit]").disabled`, "true")
	w.li.chooseBase("ann's upload")
	w.look(w.li, "unedited-copy", "The file changes no row")
	w.li.chooseBase("My upload")
	w.look(w.li, "old-copy", "would take back 3 changes by 李明, ann", "from “8” back to “10”")
}

func (w *secondWeek) matchList() {
	list := filepath.Join(w.t.TempDir(), "supplier.csv")
	must.Do(w.t, os.WriteFile(list, []byte("compound,purity\nbenzene,97\nToluene,92\n"), 0o666))
	w.upload(w.li, list)
	w.li.choose("#fits button")
	w.li.tick("Match by compound")
	w.look(w.li, "list-ambiguous", "matches the rows")
	w.li.choose("[name=update_all]")
	w.look(w.li, "list-matched", "0 rows added, 3 changed")
	w.li.activate("[name=commit]")
	w.li.waitForRow(2, "Benzene|A|97|18")
}

func (w *secondWeek) replaceAndDownload() {
	w.li.click("#show-replace")
	w.li.fill("#replace [name=find]", "toluene")
	w.li.fill("#replace [name=with]", "Toluol")
	w.li.click("#replace button")
	w.li.waitForRow(4, "Toluol|B|92|28")
	w.look(w.li, "replaced", "Replaced 2 cells")
	w.li.click("#show-replace")
	w.li.commit()

	w.li.click("#find")
	w.li.press("toluol")
	w.li.waitForText("#count", "2 rows found")
	w.li.click(".table-menu summary")
	w.look(w.li, "filtered", "Download the filtered rows")
	text, err := office.Print(w.li.downloadLink(".of-view", "some.xlsx"))
	must.Do(w.t, err)
	wantContains(w.t, text, "amount Toluol|A|92|25 Toluol|B|92|28")
}

func (w *secondWeek) settleOnCard() {
	w.openTable(w.li)
	w.li.typeInto(2, roomColumn, "room", "C")
	w.openTable(w.ann)
	w.ann.typeInto(2, roomColumn, "room", "D")
	w.ann.commit()

	w.li.waitForText("#news", "ann committed")
	box, column := "#choices", roomColumn
	if w.width == phone { // a tap beside the conflict opens the card
		box, column = "#card .question:not([hidden])", 0
	}
	w.li.click(cell(2, column))
	w.li.waitForText(box, "committed")
	w.look(w.li, "conflict")
	w.li.click(box + " button")
	w.li.waitFor(fmt.Sprintf(`!$(%q)?.checkVisibility()`, box), "true")
	if w.width == phone {
		w.li.closeCard()
	}
	w.li.commit()
	w.ann.waitForRow(2, "Benzene|C|97|18")
}

func (w *secondWeek) changeKey() {
	w.li.typeInto(5, amountColumn, "amount", "19")
	w.ann.openTableMenu(`a[href*="/columns"]`)
	w.ann.do(chromedp.Click(chromedp.CSS("#key [value=compound]")))
	w.ann.activate("#key [value=key]")
	w.look(w.ann, "key-refused", "Acetone, A, Solid", "Acetone, B")
	w.ann.do(chromedp.Click(chromedp.CSS("#key [value=compound]")), chromedp.Click(chromedp.CSS("#key [value=room]")))
	w.ann.activate("#key [value=key]")
	w.ann.activate("#key [value=no-key]")
	w.look(w.ann, "key-removed", "Remove the key", "has no key")

	w.openTable(w.li)
	w.li.commit()
	w.li.waitForRow(5, "Xylene|B|95|19")
}

func (w *secondWeek) restoreColumn() {
	w.ann.do(chromedp.Click(chromedp.CSS("main .items li:nth-child(3) summary")))
	w.ann.activate("main .items li:nth-child(3) [value=drop]")
	w.look(w.ann, "drop-column", "Drop column purity")
	w.ann.activate("#confirm")
	w.openTable(w.ann)
	w.ann.waitForRow(0, "Acetone|A|10")
	w.ann.openTableMenu("#versions")
	w.ann.activate("#version-list .restore")
	w.look(w.ann, "restore-column", "brings back the dropped column purity")
	w.ann.activate("#restore")
	w.openTable(w.ann)
	w.ann.waitForRow(0, "Acetone|A|Solid|10")
	w.ann.activate(`nav.tabs a[href*="/history"]`)
	w.look(w.ann, "history", "李明")
}

// passDownloadOn has Ann sell something, and give her download to a colleague who has an older one.
func (w *secondWeek) passDownloadOn() {
	w.openTable(w.ann)
	w.ann.openTableMenu(`a[href*="/columns"]`)
	w.ann.do(chromedp.Click(chromedp.CSS("main .items li:nth-child(4) summary")))
	w.ann.activate("main .items li:nth-child(4) [value=counter]")
	w.openTable(w.li)
	w.li.downloadTable("own.xlsx")
	w.openTable(w.ann)
	w.ann.typeInto(0, amountColumn, "amount", "4")
	w.ann.commit()
	passed := w.ann.downloadTable("passed.xlsx")

	editInLibreOffice(w.t, passed, "Lab set B3 E")
	w.upload(w.li, passed)
	w.li.waitFor(`$("[name=base]").selectedOptions[0].text.startsWith("ann's copy")`, "true") // by its stamp
	w.look(w.li, "colleagues-copy", "0 rows added, 1 changed")
	w.li.activate("[name=commit]")
	w.li.waitForRow(0, "Acetone|A|Solid|4")
}

func (w *secondWeek) removeColleague() {
	w.openTable(w.li)
	w.li.typeInto(0, amountColumn, "amount", "1")
	w.li.waitForText("#review", "1 row")

	w.goHome(w.ann)
	w.ann.activate("#invite")
	w.ann.do(chromedp.Click(chromedp.CSS(`#members [aria-label="Remove 李明"]`)))
	w.ann.activate(`#members details[open] [value=none]`)
	w.li.waitForText("#alert", "You no longer have access")
	w.look(w.li, "locked-out")

	w.openTable(w.ann)
	w.ann.click("#review")
	w.ann.waitForText("#drafts", "no longer has access")
	w.look(w.ann, "left-draft", "Discard 李明's edits")
	w.ann.click("#drafts .discard")
	w.ann.click("#drafts .discard")
	w.ann.waitFor(`!$("#drafts .discard")`, "true")
	w.ann.click("#pending [name=close]")

	w.ann.goToHost("/people")
	w.ann.activate(`#people a[href*="=u--"]`)
	w.ann.do(chromedp.Click(chromedp.CSS("#remove summary")))
	w.ann.activate("#remove button")
	w.li.navigateBy(chromedp.Reload())
	w.look(w.li, "removed")
	wantContains(w.t, strings.ToLower(w.li.evaluate("document.body.innerText")), "you were removed from this host")
}
