package host_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/crawl"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/repo/ref"
	"aergo/server/review"
	"aergo/server/sheets"
	"aergo/server/workspace"
)

// newReviewedShop returns a host with all pages for daily work, and its administrator Lea. Master is
// protected, and the writer Bob has proposed two prices for one row, each on a branch of his own.
func newReviewedShop(t *testing.T) (h *hosttest.Host, lea, bob *hosttest.Visitor) {
	t.Helper()
	h = hosttest.NewShop(t, sheets.Service{}, review.Service{}, &workspace.Service{})
	h.Grant("shop", "role:leads", directory.Admin)
	lea, bob = h.Hire("lea", "leads"), h.Hire("bob", "finance")
	uploadFile(t, bob, "master", "id,price\n1,10\n2,20\n")
	lea.Wants(http.StatusOK, "", "/r/shop/-/protections", url.Values{"branch": {"master"}, "approvals": {"1"}})
	for _, side := range [][2]string{{"bob+dearer", "id,price\n1,11\n3,30\n"}, {"cheaper", "id,price\n1,9\n2,20\n"}} {
		bob.Wants(http.StatusOK, "", "/r/shop/-/branches", url.Values{"do": {"create"}, "name": {side[0]}})
		uploadFile(t, bob, url.QueryEscape(side[0]), side[1])
		bob.Wants(http.StatusOK, "", proposals, fields{"from": side[0]})
	}
	return h, lea, bob
}

func headOf(t *testing.T, h *hosttest.Host, name ref.Name) string {
	return repotest.Branch(t, h.Repository("shop"), name).Head.String()
}

func TestEveryLinkOfAHostLeadsOn(t *testing.T) {
	t.Parallel()
	h, lea, bob := newReviewedShop(t)
	const list = "/r/shop/-/proposals"
	lea.Wants(http.StatusOK, "", proposals+"/1", fields{"kind": "approve", "head": headOf(t, h, "bob+dearer")})
	lea.Wants(http.StatusOK, "", proposals+"/2", fields{"kind": "approve", "head": headOf(t, h, "cheaper")})
	if shown := bob.Wants(http.StatusOK, "", list, nil); strings.Count(shown, `class="ready">approved by lea`) != 2 {
		t.Errorf("both proposals are ready, but the list is %s", shown)
	}
	bob.Wants(http.StatusOK, "merged as", page, url.Values{"kind": {"merge"}, "head": {headOf(t, h, "bob+dearer")}})
	if shown := bob.Wants(http.StatusOK, `class="waits">it conflicts with master`, list, nil); strings.Contains(shown, `"ready"`) {
		t.Errorf("a conflicting proposal is listed as ready: %s", shown)
	}
	bob.Wants(http.StatusOK, "Keep local", "/r/shop/-/branches?branch=cheaper", url.Values{"do": {"merge"}, "name": {"master"}})

	h.Grant("shop", "role:readers", directory.Read)
	for _, who := range []*hosttest.Visitor{bob, h.Hire("dan", "readers")} {
		get := func(path string) (int, string) { return who.Send(http.MethodGet, path, "", "") }
		crawl.Mistakes(t, get, crawl.Links(t, get, page, list+"/2", "/r/shop", "/r/shop?at=cheaper"))
	}
}

func TestCommentsAreRemovedByTheirAuthorOrAnAdministrator(t *testing.T) {
	t.Parallel()
	h, lea, bob := newReviewedShop(t)
	cy := h.Hire("cy", "finance")
	remove := func(place string) url.Values { return url.Values{"kind": {"remove-comment"}, "title": {place}} }
	cy.Wants(http.StatusOK, "Remove this comment", page, url.Values{"kind": {"comment"}, "text": {"Typo"}, "table": {"stock"}, "row": {"1"}})
	cy.Wants(http.StatusOK, "Rude", page, url.Values{"kind": {"comment"}, "text": {"Rude"}})
	cy.Wants(http.StatusOK, "Stays", page, url.Values{"kind": {"comment"}, "text": {"Stays"}})
	lea.Wants(http.StatusOK, "", page, url.Values{"kind": {"request-changes"}, "text": {"No"}})
	if shown := bob.Wants(http.StatusOK, "Typo", page, nil); strings.Contains(shown, "Remove this comment") {
		t.Error("a writer is offered to remove the comments of others")
	}

	bob.Wants(http.StatusForbidden, "", page, remove("1"))
	for _, place := range []string{"0", "4", "99"} { // an objection is no comment
		lea.Wants(http.StatusConflict, "no such comment", page, remove(place))
	}
	cy.Wants(http.StatusOK, "removed a comment", page, remove("1"))
	cy.Wants(http.StatusConflict, "removed already", page, remove("1"))
	bob.Wants(http.StatusOK, "", page, url.Values{"kind": {"close"}})
	lea.Wants(http.StatusOK, `"comments":1,`, proposals+"/1", fields{"kind": "remove-comment", "title": "2"})

	for _, address := range []string{page, proposals + "/1"} {
		if shown := bob.Wants(http.StatusOK, "Stays", address, nil); strings.Contains(shown, "Typo") || strings.Contains(shown, "Rude") {
			t.Errorf("%s still has a removed comment: %s", address, shown)
		}
	}
	d, err := h.Repository("shop").Proposal(t.Context(), "", 1)
	must.Do(t, err)
	if e := d.Events[1]; !e.IsRemoved || !e.Signed || e.Cell != (proposal.Cell{}) {
		t.Errorf("the removed comment is %+v", e)
	}
	repotest.Verify(t, h.Repository("shop"))
}

func TestAHostKeepsTheBranchesThatOthersNeed(t *testing.T) {
	t.Parallel()
	h, lea, bob := newReviewedShop(t)
	const branches = "/r/shop/-/branches"
	rename := url.Values{"do": {"rename"}, "name": {"cheaper"}, "to": {"sale"}}
	lea.Wants(http.StatusForbidden, "master is protected", branches, url.Values{"do": {"delete"}, "name": {"master"}})
	bob.Wants(http.StatusConflict, "proposal 2 needs the branch cheaper", branches, rename)
	bob.Wants(http.StatusOK, "", proposals+"/2", fields{"kind": "close"})
	bob.Wants(http.StatusOK, "<b>sale</b>", branches, rename)

	discard := url.Values{"do": {"delete"}, "name": {"sale"}, "force": {"true"}, "head": {headOf(t, h, "sale")}}
	bob.Wants(http.StatusForbidden, "only an administrator", branches, discard)
	if shown := lea.Wants(http.StatusOK, "<b>master</b>", branches, discard); strings.Contains(shown, "<b>sale</b>") {
		t.Errorf("the branch is still listed: %s", shown)
	}
}
