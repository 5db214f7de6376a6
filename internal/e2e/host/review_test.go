package host_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/repotest"
	"aergo/server/review"
)

const (
	proposals = hosttest.ShopAPI + "proposals"
	page      = "/r/shop/-/proposals/1"
)

type fields = map[string]any

// newShop returns a host whose repository has a branch "dearer" that adds the given number of rows. It also
// returns that branch's head.
func newShop(t *testing.T, rows int) (h *hosttest.Host, head string) {
	t.Helper()
	h = hosttest.NewShop(t, review.Service{})
	r := h.Repository("shop")
	repotest.CheckoutNew(t, r, "dearer")

	var lines []string
	for n := range rows {
		lines = append(lines, repotest.PutLine(fmt.Sprintf("row%03d", n), n))
	}
	repotest.Apply(t, r, lines...)
	head = repotest.Commit(t, r, "More rows").Block.String()
	repotest.Checkout(t, r, "master")
	return h, head
}

func TestTheFormShowsThePresentRuleAndDropsNoneUnseen(t *testing.T) {
	t.Parallel()
	h, _ := newShop(t, 1)
	h.Grant("shop", "role:leads", directory.Admin)
	lea := h.Hire("lea", "leads", "finance")

	const to = "/r/shop/-/protections"
	shown := lea.Wants(200, `name="from" value="@finance"`, to, url.Values{"branch": {"master"}, "approvals": {"2"}, "from": {"@finance"}})
	if !strings.Contains(shown, `max="16" value="2"`) {
		t.Errorf("the form lacks the number of approvals: %s", shown)
	}
	form := url.Values{"branch": {"master"}, "approvals": {"1"}}
	lea.Wants(409, "master can only be changed by proposals, with 2 approvals", to, form)
	form.Set("was", "master can only be changed by proposals, with 2 approvals, from @finance among them")
	lea.Wants(200, "master can only be changed by proposals, with 1 approval.", to, form)
}

func TestAProposalFromOpeningToMerge(t *testing.T) {
	t.Parallel()
	h, head := newShop(t, 1)
	h.Grant("shop", "role:leads", directory.Admin)
	lea, ben := h.Hire("lea", "leads"), h.Hire("ben", "finance")

	ben.Wants(403, "not-permitted", hosttest.ShopAPI+"protections", fields{"branch": "master", "approvals": 1})
	lea.Wants(200, "master can only be changed", "/r/shop/-/protections", url.Values{"branch": {"master"}, "approvals": {"1"}})
	ben.Wants(200, `"number":1`, proposals, fields{"from": "dearer", "title": "<b>Dearer"})
	if shown := ben.Wants(200, "&lt;b&gt;Dearer", page, nil); strings.Contains(shown, `value="approve"`) {
		t.Error("the author is offered to approve")
	}
	lea.Wants(200, `value="approve"`, page, nil)

	// A comment from a stale page is accepted, but an approval from a stale page is refused.
	lea.Wants(200, "Why?", page, url.Values{"kind": {"comment"}, "text": {"Why?"}, "head": {"0000000"}, "table": {"t"}, "row": {"row000"}})
	lea.Wants(409, "review it again", proposals+"/1", fields{"kind": "approve", "head": "0000000"})
	lea.Wants(400, "head is missing", proposals+"/1", fields{"kind": "approve"})

	ben.Wants(409, "0 of 1 approval", proposals+"/1", fields{"kind": "merge", "head": head})
	lea.Wants(200, `"approved_by":["lea"]`, proposals+"/1", fields{"kind": "approve", "head": head})
	ben.Wants(200, `"state":"merged"`, proposals+"/1", fields{"kind": "merge", "head": head})
	ben.Wants(200, `{"items":[]}`, proposals, nil)
	ben.Wants(200, `"number":1`, proposals+"?all=true", nil)
}

func TestRequestsThatAreRefused(t *testing.T) {
	t.Parallel()
	h, _ := newShop(t, 1)
	h.Grant("shop", directory.Anyone, directory.Read)
	ben := h.Hire("ben", "finance")

	h.Visitor().Wants(200, `"items"`, proposals, nil)
	h.Visitor().Wants(401, "unauthenticated", proposals, fields{"from": "dearer"})
	ben.Wants(400, "needs from", proposals, fields{"title": "Nothing"})
	ben.Wants(400, "needs from", proposals, fields{"from": "dearer", "kind": "merge"})
	ben.Wants(400, "must be a number", proposals+"/first", nil)
	ben.Wants(400, "must be a number", "/r/shop/-/protections", url.Values{"branch": {"master"}})
	ben.Wants(404, "not found", proposals+"/7", nil)
}

func TestALargeChangeIsShownInPages(t *testing.T) {
	t.Parallel()
	h, _ := newShop(t, 201)
	ben := h.Hire("ben", "finance")
	ben.Wants(200, "", proposals, fields{"from": "dearer"})

	first, second := ben.Wants(200, "skip=200", page, nil), ben.Wants(200, "row200", page+"?skip=200", nil)
	if !strings.Contains(first, "row199") || strings.Contains(first, "row200") || strings.Contains(second, "row199") {
		t.Error("the pages do not meet between the rows 199 and 200")
	}
}
