//go:build browser

package localweb

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/repo"
)

const hostileMarkup = "<img src=x onerror=alert(1)>"

// withProposal returns a repository with a price list. Its branch master needs one approval, and bob has
// proposed a change to it.
func withProposal(t *testing.T) *repo.Repo {
	r, err := withTable(t, priceList).As(t.Context(), repotest.Options(t, "bob"))
	must.Do(t, err)
	t.Cleanup(func() { _ = r.Close() })

	bob := []directory.Change{repotest.Added("bob"), repotest.Granted("bob", "*", directory.Propose)}
	_, err = r.ChangeDirectory(t.Context(), repo.DirectoryChange{Changes: bob})
	must.Do(t, err)
	_, err = r.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1})
	must.Do(t, err)

	repotest.CheckoutNew(t, r, "dearer")
	repotest.Apply(t, r, `{"op":"put","table":"prices","key":"c3","fields":{"price":1.25,"name":"Pins"}}`)
	_, err = r.Commit(t.Context(), repo.CommitRequest{Message: "Dearer " + hostileMarkup, As: "bob"})
	must.Do(t, err)
	_, err = r.Review(t.Context(), proposal.Request{Kind: proposal.Open, As: "bob"})
	must.Do(t, err)
	repotest.Checkout(t, r, "master")
	return r
}

// follow activates a link or a button, and returns the text of the next page. On a desktop it uses only Tab
// and Enter.
func (h *sheetDriver) follow(selector string) string {
	h.t.Helper()
	if h.width == phone {
		return h.navigateBy(chromedp.Click(chromedp.CSS(selector)))
	}

	for range 60 {
		h.press("Tab")
		if h.evaluate(fmt.Sprintf(`String(document.activeElement.matches(%q))`, selector)) == "true" {
			return h.navigateBy(chromedp.KeyEvent("\r"))
		}
	}
	h.t.Fatalf("Tab does not lead to %s", selector)
	return ""
}

func TestBrowserSheetsAreReviewed(t *testing.T) {
	atBothWidths(t, func(w *browser, width int64) {
		r := withProposal(t)
		h := w.openWindow(width, serveTo(t, r).URL())
		wantContains(t, h.follow(`nav a[href*="/proposals"]`), "Dearer "+hostileMarkup, "0 of 1 approval")
		h.evaluate(`document.querySelectorAll("details").forEach((e) => e.open = true), ""`)
		h.screenshotAndAudit("proposals")

		wantContains(t, h.follow(".proposals a"), "Not ready", "Pins")
		h.follow(`.ask[href*="field=price"]`)
		h.screenshotAndAudit("ask")
		h.press("Net? " + hostileMarkup) // the field has the focus
		wantContains(t, h.follow(".thread button"), "on price", "Net? "+hostileMarkup)

		wantContains(t, h.follow("button[value=approve]"), "Ready to merge", "approved by ada")
		h.screenshotAndAudit("approved")
		wantContains(t, h.follow("button[value=merge]"), "merged as")
		h.screenshotAndAudit("merged")
		wantField(t, r, "c3", "price", "1.25")
	})
}
