package daemon

import (
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/server/people"
)

// proposalFixture is a company in which master needs one approval and ben has proposed a change from a clone.
// Ben, cyd and fay are in @finance.
type proposalFixture struct {
	*company
	ben, cyd, fay *visitor
	clone         *repo.Repo // ben's clone
	head          string
}

func newProposalFixture(t *testing.T) *proposalFixture {
	t.Helper()
	t.Parallel()
	c := newCompany(t, nil)
	p := &proposalFixture{company: c, ben: c.hire("ben", "finance"), cyd: c.hire("cyd", "finance"), fay: c.hire("fay", "finance")}
	must.Do(t, c.d.hosting.Use(t.Context(), "shop", func(r *repo.Repo) error {
		_, err := r.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1})
		return err
	}))

	var err error
	c.addMachineKey(p.ben, "ben", "bob")
	p.clone, err = c.clone(c.d, "bob", "shop")
	must.Do(t, err)
	repotest.Put(t, p.clone, "pen", "n", 3)
	opened, err := p.clone.Review(t.Context(), proposal.Request{Remote: "origin", Kind: proposal.Open})
	must.Do(t, err)
	p.head = opened.Head.String()
	return p
}

func (p *proposalFixture) act(v *visitor, kind string, status int, says string) {
	p.t.Helper()
	v.Wants(status, says, shopAPI+"proposals/1", map[string]string{"kind": kind, "head": p.head})
}

func TestAuthorsCannotApproveWithAnotherKey(t *testing.T) {
	p := newProposalFixture(t)
	p.act(p.ben, "approve", 409, "and so cannot approve it")
	if page := p.ben.Wants(200, "ben, 1 change", "/r/shop/-/proposals/1", nil); strings.Contains(page, `value="approve"`) {
		t.Error("ben's page has the button")
	}

	p.hire("sam", "sales").Wants(404, "", shopAPI+"proposals/1", nil)
	p.act(p.hire("eve"), "approve", 404, "")
}

// A revoked person's approval does not count, even before the revocation has reached the Directory in the
// background. That can be slow with many repositories; this test stops it altogether.
func TestAMergeWaitsForARevocation(t *testing.T) {
	for name, merge := range map[string]func(p *proposalFixture){
		"on the pages": func(p *proposalFixture) { p.act(p.cyd, "merge", 409, "0 of 1 approval") },
		"from a clone": func(p *proposalFixture) {
			_, err := p.clone.Review(p.t.Context(), proposal.Request{Remote: "origin", Kind: proposal.Merge, Number: 1})
			if err == nil || !strings.Contains(err.Error(), "0 of 1 approval") {
				p.t.Errorf("the error is %v", err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProposalFixture(t)
			p.act(p.fay, "approve", 200, `"approved_by":["fay"]`)

			p.d.hosting.stop()
			p.do(people.Request{Verb: people.Revoke, Person: "fay"})
			merge(p)
		})
	}
}

func TestPostgresDoesNotGoRoundARule(t *testing.T) {
	p := newProposalFixture(t)
	before := p.cyd.Wants(200, "", shopAPI+"get?table=t&key=from+shop", nil)

	for _, script := range []string{
		"UPDATE t SET n = 2", "INSERT INTO t (key, n) VALUES ('ink', 1)", "BEGIN; DELETE FROM t; COMMIT",
		"CREATE TABLE u (id INTEGER PRIMARY KEY)", "DROP TABLE t",
	} {
		client := p.connectAs(p.cyd, "shop")
		if got := client.query(script); got != "42501" || !strings.Contains(strings.Join(client.notices, ""), "is protected") {
			t.Errorf("%s: %s %q", script, got, client.notices)
		}
	}
	if after := p.cyd.Wants(200, "", shopAPI+"get?table=t&key=from+shop", nil); after != before {
		t.Errorf("the row is %s", after)
	}
}

func TestAJobReportsAStatusOverHTTP(t *testing.T) {
	p := newProposalFixture(t)
	p.grant("shop", "role:heads", directory.Admin)
	boss := p.hire("boss", "heads")
	rule := map[string]any{"branch": "master", "approvals": 1, "statuses": []string{"tests"}}
	p.cyd.Wants(403, "", shopAPI+"protections", rule)
	boss.Wants(200, `"statuses":["tests"]`, shopAPI+"protections", rule)
	boss.Wants(200, `"statuses":["tests"]`, shopAPI+"protections", map[string]any{"branch": "master", "approvals": 1, "from": []string{"fay"}})
	p.act(p.fay, "approve", 200, `{"name":"tests","state":"missing","required":true}`)
	p.act(p.fay, "merge", 409, "the status tests is missing")

	report := func(v *visitor, head, link string, status int, says string) {
		t.Helper()
		v.Wants(status, says, shopAPI+"proposals/1", map[string]string{"kind": "pass", "status": "tests", "head": head, "link": link})
	}
	report(p.cyd, "", "", 400, "head is missing")
	report(p.cyd, p.head, "javascript:alert(1)", 400, "not a web address")
	report(p.ben, p.head, "", 409, "cannot report its status")
	report(p.cyd, p.head, "https://ci.example.org/1?a=1&b=2", 200, `"approved_by":["fay"]`)
	p.fay.Wants(200, `<a href="https://ci.example.org/1?a=1&amp;b=2"`, "/r/shop/-/proposals/1", nil)
	p.act(p.fay, "merge", 200, `"state":"merged"`)
}
