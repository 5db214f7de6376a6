//go:build browser && unix

package localweb

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"aergo/internal/test/benchrun"
	"aergo/internal/test/must"
)

func TestBrowserNewcomersAskAtASharedFolder(t *testing.T) {
	program, err := benchrun.Build(t.TempDir())
	must.Do(t, err)
	for _, width := range []int64{desktop, phone} {
		t.Run(fmt.Sprint(width), func(t *testing.T) {
			w := &week{t: t, width: width, step: 50}
			start := func(person string) *colleague {
				return &colleague{newBrowser(t).openWindow(width, startAtTerminal(t, program, person, "web", "--no-browser")), new(week)}
			}
			folder := filepath.Join(t.TempDir(), "shop")
			w.ann = start("ann")
			w.ann.activate("[value=init]")
			w.ann.dropFile("Products.csv", "id,name,price\n1,Tea,4\n2,Rice,3\n")
			w.ann.activate("[name=commit]")
			w.ann.activate("#share")
			w.ann.fill("[name=address]", folder)
			w.ann.activate("main button.primary")

			w.ben = start("ben")
			w.letIn(w.ben, folder, "Let ben in?")
			w.ben.changePrice(0, "5", "committed and synced")
			laptop := start("ann")
			w.letIn(laptop, folder, "will act as ann")
			laptop.changePrice(1, "6", "committed and synced")

			w.ann.do(chromedp.Click(chromedp.CSS(`[aria-label="Remove ben"]`)))
			w.look(w.ann, "remove", "Another computer of ann")
			w.ann.activate("details[open] [value=remove]")
			w.ben.changePrice(0, "7", "committed")
			w.ben.activate("#sync")
			w.look(w.ben, "removed", "not")

			w.ann.activate("#sync")
			w.ann.openOwnProducts()
			w.ann.waitForRow(0, "1|Tea|5")
			w.ann.waitForRow(1, "2|Rice|6")
		})
	}
}

// letIn has a newcomer clone a shared folder and ask for access, which Ann gives after comparing the code.
func (w *week) letIn(c *colleague, folder, question string) {
	const code = `document.querySelector(".short-code").textContent`
	c.fill("[name=address]", folder)
	c.activate("[value=clone]")
	w.look(c, "ask", "Ask ann for access")
	c.activate("[value=ask]")
	w.look(c, "code", "Tell ann this code")

	w.ann.activate(".trail .name")
	w.ann.activate("#invite")
	w.look(w.ann, "request", question, c.evaluate(code))
	w.ann.activate("[value=accept]")
}

func (c *colleague) openOwnProducts() {
	c.t.Helper()
	c.activate(".trail .name")
	c.activate(".tables a")
	c.waitForCursor(0, 0)
}

func (c *colleague) changePrice(row int, price, outcome string) {
	c.t.Helper()
	c.openOwnProducts()
	c.typeInto(row, priceColumn, "price", price)
	c.commit()
	c.waitForText("#about", outcome)
}
