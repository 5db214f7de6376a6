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

// The columns of the table Products.
const (
	priceColumn = 2
	stockColumn = 3
)

// week is the first week of three colleagues, on a host that one command has started. They only open links
// that they were sent, and use what the pages show.
type week struct {
	t            *testing.T
	width        int64
	ann, ben, cy *colleague
	download     string // Ben's copy of the workbook
	step         int
	branch       string // where the team works, unless that is master
	master       string // the address of master's commit when that branch began
}

func TestBrowserThreePeopleWorkForAWeek(t *testing.T) {
	program, err := benchrun.Build(t.TempDir())
	must.Do(t, err)
	for _, width := range listWidths(t) {
		t.Run(fmt.Sprint(width), func(t *testing.T) {
			w := &week{t: t, width: width}
			w.uploadWorkbook(startAtTerminal(t, program, "host", "daemon", "--root", ".",
				"--listen", "127.0.0.1:0", "--gateway", "127.0.0.1:0", "--gateway-names", chromium.Host))
			w.leaveMaster()
			w.ben, w.cy = w.invite("ben", w.width), w.invite("cy", phone)
			w.editTogether()
			w.mergeIntoMaster()
			w.takeSuppliersList()
			w.uploadEditedDownload()
			w.settleOversoldArticle()
			w.restoreYesterday()
			w.addSecondComputer()
			w.wantMasterUnchanged()
			w.proposeAndRevert()
			w.removeColleague()
		})
	}
}

// look checks the page that c sees, and saves a numbered screenshot.
func (w *week) look(c *colleague, name string, wants ...string) {
	w.t.Helper()
	w.step++
	c.screenshotAndAudit(fmt.Sprintf("week%d-%02d-%s", w.width, w.step, name))
	text := c.evaluate("document.body.innerText")
	wantContains(w.t, text, wants...)
	if found := jargon.FindString(text); found != "" {
		w.t.Errorf("the page %s shows %q:\n%s", name, found, text)
	}
}

// join opens a link in a browser of its own.
func (w *week) join(link string, width int64, name string, wants ...string) *colleague {
	w.t.Helper()
	origin, _, _ := strings.Cut(link, "/join")
	c := &colleague{newBrowser(w.t).openWindow(width, origin), w}
	c.openLink(link, "#join")
	w.look(c, name, append(wants, "does not use HTTPS")...)
	return c
}

func (w *week) uploadWorkbook(link string) {
	ann := w.join(link, w.width, "first-link", "first administrator")
	ann.fill("#join [name=name]", "ann")
	ann.activate("#join button")
	ann.activate(`.welcome a`)
	ann.fill("main [name=name]", "shop")
	ann.activate("main button.primary")
	w.look(ann, "empty", "Drop a file")

	book := filepath.Join(w.t.TempDir(), "shop.xlsx")
	editInLibreOffice(w.t, book,
		"Products set A1 id|name|price|stock|value 1|Tea|4|20|=C2*D2 2|Rice|3|30|=C3*D3 3|Salt|2|5|=C4*D4",
		"Customers set A1 id|name|town 1|Ida|Oslo 2|Jon|Bern", "Notes set A1 Remember")
	ann.activate(`main a[href*="/upload"]`)
	ann.chooseFile(book)
	ann.tick("Counter: stock")
	ann.tick("Not negative: stock")
	ann.tick("Sheet Customers")
	w.look(ann, "upload", "New table Products: 3 rows", "New table Customers: 2 rows", `also gets the sheet "Notes"`)
	ann.tick("Share the whole workbook")
	ann.activate("[name=commit]")
	w.look(ann, "tables", "Products", "Customers")
	w.ann = ann
}

func (w *week) invite(name string, width int64) *colleague {
	w.ann.goHome()
	w.ann.activate("#invite")
	w.ann.fill("#invite-form [name=name]", name)
	w.ann.activate("#invite-form button")
	w.look(w.ann, "invite-"+name, "Send this link to "+name)
	link := w.ann.shownLink()

	c := w.join(link, width, "welcome-"+name, "ann invites you to shop")
	wantContains(w.t, c.activate("#join button"), "Products")
	w.ann.openLink(link, "[role=alert]")
	w.look(w.ann, "used-link", "has been used")
	return c
}

func (w *week) editTogether() {
	w.ben.openProducts()
	w.ben.typeInto(0, priceColumn, "price", "4.5")
	w.ben.waitForRow(0, "1|Tea|4.5|20|90")
	w.ben.click("#review")
	w.ben.waitForText("#drafts", "4.5")
	w.look(w.ben, "suggested-message")
	w.ben.press("Enter")
	w.ben.waitForText("#about", "1 row committed")

	w.cy.openProducts()
	w.cy.click(cell(0, stockColumn))
	w.cy.waitForText("#card-title", "Tea")
	w.look(w.cy, "card")
	w.cy.closeCard()
	w.cy.typeInto(0, stockColumn, "stock", "-10")
	w.cy.commit()
	w.ben.waitForText("#news", "cy committed")
	w.ben.waitForRow(0, "1|Tea|4.5|10|45")
	w.look(w.ben, "news")
	w.download = w.ben.downloadTable("shop.xlsx")
}

func (w *week) takeSuppliersList() {
	list := filepath.Join(w.t.TempDir(), "supplier.csv")
	must.Do(w.t, os.WriteFile(list, []byte("id;name;price\n2;Rice;3,25\n4;Oil;7,00\n"), 0o666))
	w.ann.goHome()
	w.ann.activate(`main a[href*="/upload"]`)
	w.ann.chooseFile(list)
	w.look(w.ann, "supplier-fits", "Update Products instead")
	w.ann.do(chromedp.Click(chromedp.CSS("#fits button")))
	w.ann.waitForPreview()
	w.look(w.ann, "supplier", "1 row added, 1 changed, 0 removed", "Also delete")
	w.ann.activate("[name=commit]")
	w.ann.waitForRow(1, "2|Rice|3.25|30|97.5")
	w.ann.waitForRow(2, "3|Salt|2|5|10")
}

// uploadEditedDownload has Ben sell more tea than is left, since his copy lacks Cy's last sale.
func (w *week) uploadEditedDownload() {
	w.cy.openProducts()
	w.cy.typeInto(0, stockColumn, "stock", "-6")
	w.cy.commit()

	editInLibreOffice(w.t, w.download, "Products set D2 3", "Customers set C3 Pisa")
	w.ben.goHome()
	w.ben.activate(`main a[href*="/upload"]`)
	w.ben.chooseFile(w.download)
	w.ben.wait(`!document.querySelector("#problem").hidden && document.querySelector("[name=commit]").disabled`)
	w.look(w.ben, "oversold-file", "stock was 10 when you got the file and is 4 now, so your edit would make it -3")

	editInLibreOffice(w.t, w.download, "Products set D2 7")
	w.ben.chooseFile(w.download)
	w.look(w.ben, "edited-download", "Update of Products: 0 rows added, 1 changed", "Update of Customers: 0 rows added, 1 changed")
	w.ben.activate("[name=commit]")
	w.ben.openProducts()
	w.ben.waitForRow(0, "1|Tea|4.5|1|4.5")
	w.ben.waitForRow(1, "2|Rice|3.25|30|97.5")
}

func (w *week) settleOversoldArticle() {
	w.ben.typeInto(2, stockColumn, "stock", "-4")
	w.cy.openProducts()
	w.cy.typeInto(2, stockColumn, "stock", "-3")
	w.cy.commit()

	w.ben.click("#review")
	w.ben.click("#commit")
	w.ben.waitForText("#pending [role=alert]", "stock")
	w.look(w.ben, "oversold", "Salt")
	w.ben.click("#pending [name=close]")
	w.ben.typeInto(2, stockColumn, "stock", "0")
	w.ben.commit()
	w.ben.waitForRow(2, "3|Salt|2|0|0")
	w.look(w.ben, "settled")

	w.ben.activate(`nav.tabs a[href*="/history"]`)
	w.look(w.ben, "history", "ann", "ben", "cy")
	w.ben.activate(`main a[href*="/block"]`)
	w.look(w.ben, "commit", "Salt")
}

func (w *week) restoreYesterday() {
	list := filepath.Join(w.t.TempDir(), "wrong.csv")
	must.Do(w.t, os.WriteFile(list, []byte("id,price\n1,450\n2,325\n3,200\n"), 0o666))
	w.ann.openProducts()
	w.ann.openTableMenu(`a[href*="/upload"]`)
	w.ann.chooseFile(list)
	w.ann.activate("[name=commit]")
	w.ann.waitForRow(0, "1|Tea|450|1|450")

	w.ann.openTableMenu("#versions")
	w.look(w.ann, "versions", "wrong.csv")
	w.ann.activate("#version-list .restore")
	w.look(w.ann, "restore", "This changes 3 rows")
	w.ann.activate("#restore")
	w.ann.openProducts()
	w.ann.waitForRow(0, "1|Tea|4.5|1|4.5")

	book := w.ann.downloadTable("shop.xlsx")
	editInLibreOffice(w.t, book)
	text, err := office.Print(book)
	must.Do(w.t, err)
	wantContains(w.t, text, "1|Tea|4.5|1|=C2*D2 2|Rice|3.25|30|=C3*D3 3|Salt|2|0|=C4*D4 4|Oil|7|", "2|Jon|Pisa", "Remember")
}

func (w *week) addSecondComputer() {
	laptop := &colleague{newBrowser(w.t).openWindow(w.width, w.ben.evaluate("location.href")), w}
	w.look(laptop, "not-signed-in", "Sign in another device")

	w.ben.goToHost("/account")
	w.look(w.ben, "account", "Your devices")
	w.ben.activate("#add-device")
	w.look(w.ben, "device-link", "on your other device")
	laptop.fill("#paste-link input:not([type=hidden])", w.ben.shownLink())
	wantContains(w.t, laptop.activate("#paste-link button"), "Sign in as ben")
	laptop.activate("#join button")
	laptop.openProducts()
	laptop.typeInto(1, stockColumn, "stock", "+5")
	laptop.commit()
	w.ben.openProducts()
	w.ben.waitForRow(1, "2|Rice|3.25|35|113.75")
}

func (w *week) removeColleague() {
	w.ann.goToHost("/people")
	w.look(w.ann, "people", "ben", "cy")
	w.ann.activate(`#people a[href$="=cy"]`)
	w.ann.do(chromedp.Click(chromedp.CSS("#remove summary")))
	w.look(w.ann, "remove", "Their commits stay")
	wantContains(w.t, w.ann.activate("#remove button"), "removed")

	if text := w.cy.navigateBy(chromedp.Reload()); strings.Contains(text, "Tea") {
		w.t.Errorf("a removed person sees\n%s", text)
	}
	w.look(w.cy, "removed", "Sign in")
	w.ann.goHome()
	wantContains(w.t, w.ann.activate(`nav.tabs a[href*="/history"]`), "cy")
}
