package hosttest

import (
	"fmt"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// reviewer is the identity that approves the proposals of OnMaster.
const reviewer = "reviewer"

// protect lets the reviewer into a repository, and makes its master need one approval.
func (h *Host) protect(name string) {
	h.t.Helper()
	h.Change(name, repotest.Added(reviewer), repotest.Granted(reviewer, "master", directory.Write))
	_, err := h.Repository(name).SetRule(h.t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1})
	must.Do(h.t, err)
}

// OnMaster calls commit, which commits to the checked-out branch of r, and returns the new head of master. If
// master is protected, the commits go to a new branch, which the reviewer approves and r merges.
func (h *Host) OnMaster(r *repo.Repo, commit func()) object.Hash {
	h.t.Helper()
	if !tier.IsProtected() {
		commit()
		return repotest.Head(h.t, r)
	}

	repotest.CheckoutNew(h.t, r, ref.Name(fmt.Sprint("draft", h.drafts.Add(1))))
	commit()
	opened, err := r.Review(h.t.Context(), proposal.Request{Kind: proposal.Open})
	must.Do(h.t, err)
	repotest.Checkout(h.t, r, "master")

	for _, req := range []proposal.Request{{Kind: proposal.Approve, As: reviewer}, {Kind: proposal.Merge}} {
		req.Number = opened.Number
		_, err = r.Review(h.t.Context(), req)
		must.Do(h.t, err)
	}
	return repotest.Head(h.t, r)
}

// Put sets the field n of a row on the master of a repository, and returns the new head.
func (h *Host) Put(name, key string, n int) object.Hash {
	h.t.Helper()
	r := h.Repository(name)
	return h.OnMaster(r, func() { repotest.Put(h.t, r, key, "n", n) })
}
