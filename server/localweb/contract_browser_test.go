//go:build browser

package localweb

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

const coinSource = `-- Coins of the farm, which anybody may mint.

CREATE TABLE coins (id TEXT PRIMARY KEY, amount INTEGER NOT NULL DEFAULT 0 CHECK (amount >= 0)) CLOSED;

-- Makes coins for somebody who has none. ` + hostileText + `
CREATE FUNCTION mint(who TEXT, n INTEGER) RETURNS INTEGER AS
  REQUIRE n > 0 ELSE 'there is nothing to mint';
  INSERT INTO coins (id, amount) VALUES (who, n);
  EMIT minted(who, n, caller());
  RETURN n;
END;

-- Tells how many coins somebody has.
CREATE FUNCTION balance(who TEXT) RETURNS INTEGER AS
  RETURN (SELECT amount FROM coins WHERE id = who);
END;
`

// checkLayout fails the test if the page is wider than the window or has an argument field without a label.
// It also saves a screenshot.
func (w *browser) checkLayout(name string, width int64) {
	w.t.Helper()
	const wrong = `(document.documentElement.scrollWidth > innerWidth ? "it is too wide " : "") +
		[...document.querySelectorAll("form.call [name=arg]")].filter((field) => !field.labels.length).map(() => "a label is missing")`
	if what := w.evaluate(wrong); what != "" {
		w.t.Errorf("%s at %d points: %s", name, width, what)
	}
	w.saveScreenshot(fmt.Sprintf("%s-%d", name, width))
}

// TestBrowserCallsAContract works with scripts disabled. It finds a function, tries it with a refused and a
// valid argument, calls it, and reads its event.
func TestBrowserCallsAContract(t *testing.T) {
	s, r := serve(t)
	_, err := r.SetContract(t.Context(), "coin", []byte(coinSource))
	must.Do(t, err)
	repotest.Commit(t, r, "Coins")
	w := newBrowser(t)
	_, err = chromedp.Call(w.ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	must.Do(t, err)
	w.navigateBy(chromedp.Navigate(s.URL()))

	const many = "1000000000000000000000000000000"
	click := func(selector string) string { return w.navigateBy(chromedp.Click(chromedp.CSS(selector))) }
	for _, width := range []int64{390, 1280} {
		who := fmt.Sprint("ben", width)
		fill := func(n string) {
			w.evaluate(fmt.Sprintf(`[%q, %q].forEach((text, i) => document.querySelectorAll("[name=arg]")[i].value = text), ""`, who, n))
		}
		_, err = chromedp.Run(w.ctx, chromedp.EmulateViewport(width, 800))
		must.Do(t, err)

		w.evaluate(`document.querySelector("details.more").open = true, ""`)
		wantContains(t, click(`nav.tabs a[href$=contracts]`), "Coins of the farm", "2 functions")
		w.checkLayout("contracts", width)
		wantContains(t, click(`.cards a`), "mint(who text, n integer)", hostileText)
		w.evaluate(`document.querySelector("#function-mint").open = true, ""`)
		w.checkLayout("contract", width)

		fill("0")
		wantContains(t, click(`#function-mint button[value=try]`), "there is nothing to mint", "line 7 of coin")
		w.checkLayout("refused", width)
		fill(many)
		wantContains(t, click(`button[value=try]`), "Changes it would make", "aergo call coin.mint "+who+" "+many)
		w.checkLayout("tried", width)

		wantContains(t, click(`button[value=call]`), "applied", "coin.minted("+who+", "+many+", ada)", "steps")
		w.checkLayout("called", width)
		if got := repotest.Field(t, r, "coins", who, "amount"); got != many {
			t.Errorf("%s has %s coins", who, got)
		}
		wantContains(t, click(`.outcome a`), "minted who "+who+" n "+many)
	}
}
