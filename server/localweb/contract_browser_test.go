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

// fits fails if the page is wider than the window, or has a field without a label, and leaves a picture of
// it.
func (w *worker) fits(name string, width int64) {
	w.t.Helper()
	const wrong = `(document.documentElement.scrollWidth > innerWidth ? "it is too wide " : "") +
		[...document.querySelectorAll("form.call [name=arg]")].filter((field) => !field.labels.length).map(() => "a label is missing")`
	if what := w.evaluate(wrong); what != "" {
		w.t.Errorf("%s at %d points: %s", name, width, what)
	}
	w.picture(fmt.Sprintf("%s-%d", name, width))
}

// TestBrowserCallsAContract finds a function, is refused, tries it, calls it and reads its event, without
// scripts.
func TestBrowserCallsAContract(t *testing.T) {
	s, r := serve(t)
	_, err := r.SetContract(t.Context(), "coin", []byte(coinSource))
	must.Do(t, err)
	repotest.Commit(t, r, "Coins")
	w := newWorker(t)
	_, err = chromedp.Call(w.ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	must.Do(t, err)
	w.lead(chromedp.Navigate(s.URL()))

	const many = "1000000000000000000000000000000"
	click := func(selector string) string { return w.lead(chromedp.Click(chromedp.CSS(selector))) }
	for _, width := range []int64{390, 1280} {
		who := fmt.Sprint("ben", width)
		fill := func(n string) {
			w.evaluate(fmt.Sprintf(`[%q, %q].forEach((text, i) => document.querySelectorAll("[name=arg]")[i].value = text), ""`, who, n))
		}
		_, err = chromedp.Run(w.ctx, chromedp.EmulateViewport(width, 800))
		must.Do(t, err)

		w.evaluate(`document.querySelector("details.more").open = true, ""`)
		sees(t, click(`nav.tabs a[href$=contracts]`), "Coins of the farm", "2 functions")
		w.fits("contracts", width)
		sees(t, click(`.cards a`), "mint(who text, n integer)", hostileText)
		w.evaluate(`document.querySelector("#function-mint").open = true, ""`)
		w.fits("contract", width)

		fill("0")
		sees(t, click(`#function-mint button[value=try]`), "there is nothing to mint", "line 7 of coin")
		w.fits("refused", width)
		fill(many)
		sees(t, click(`button[value=try]`), "Changes it would make", "aergo call coin.mint "+who+" "+many)
		w.fits("tried", width)

		sees(t, click(`button[value=call]`), "applied", "coin.minted("+who+", "+many+", ada)", "steps")
		w.fits("called", width)
		if got := repotest.Field(t, r, "coins", who, "amount"); got != many {
			t.Errorf("%s has %s coins", who, got)
		}
		sees(t, click(`.outcome a`), "minted who "+who+" n "+many)
	}
}
