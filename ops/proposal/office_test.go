package proposal_test

import (
	"errors"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/ref"
)

// office is a repository that ada owns. bob may propose, carol and dan may write, and fay, who has the role
// finance, may read. A merge into master needs two approvals, one of them from finance.
type office struct {
	*repotest.World
	t    *testing.T
	home *repo.Repo
}

func newOffice(t *testing.T) *office {
	t.Helper()
	t.Parallel()
	w := repotest.NewWorld(t)
	w.Opts.Keys = repotest.Keyring(t, "ada", "bob", "carol", "dan", "fay", "mallory")
	o := &office{World: w, t: t, home: w.Init("home", "ada")}

	repotest.Put(t, o.home, "bolt", "price", 1)
	fay := repotest.Added("fay")
	fay.Add.Roles = []string{"finance"}
	w.Change(o.home, repotest.Added("bob"), repotest.Added("carol"), repotest.Added("dan"), fay,
		repotest.Granted("bob", "*", directory.Propose), repotest.Granted("carol", "*", directory.Write),
		repotest.Granted("dan", "*", directory.Write), repotest.Granted("fay", "*", directory.Read))
	o.setRule(2, "@finance")
	return o
}

func (o *office) setRule(approvals uint64, from ...string) {
	o.t.Helper()
	_, err := o.home.SetRule(o.t.Context(), proposal.RuleRequest{Branch: "master", Approvals: approvals, From: from})
	must.Do(o.t, err)
}

// commit sets the price in a row of the checked-out branch, and commits it as the identity who.
func (o *office) commit(who, row string, price int) {
	o.t.Helper()
	repotest.Apply(o.t, o.home, repotest.PutLine(row, price))
	_, err := o.home.Commit(o.t.Context(), repo.CommitRequest{Message: "Change " + row, As: who})
	must.Do(o.t, err)
}

// propose checks out a new branch, commits a price on it as the identity who, and opens a proposal for it.
func (o *office) propose(who, row string, price int) proposal.Proposal {
	o.t.Helper()
	_, err := o.home.CheckoutNew(o.t.Context(), ref.Name(who+"+"+row), "master")
	must.Do(o.t, err)
	o.commit(who, row, price)
	return o.do(who, proposal.Open, 0)
}

func (o *office) try(who string, kind proposal.Kind, number uint64) (proposal.Proposal, error) {
	return o.home.Review(o.t.Context(), proposal.Request{As: who, Kind: kind, Number: number, Text: "said " + who})
}

func (o *office) do(who string, kind proposal.Kind, number uint64) proposal.Proposal {
	o.t.Helper()
	p, err := o.try(who, kind, number)
	must.Do(o.t, err)
	return p
}

func (o *office) refuse(who string, kind proposal.Kind, number uint64, want error) {
	o.t.Helper()
	if _, err := o.try(who, kind, number); !errors.Is(err, want) {
		o.t.Fatalf("%s by %s: got %v, want %v", kind, who, err, want)
	}
}

// approveAndMerge has dan and fay approve a proposal, and carol merge it.
func (o *office) approveAndMerge(number uint64) proposal.Proposal {
	o.t.Helper()
	o.do("dan", proposal.Approve, number)
	o.do("fay", proposal.Approve, number)
	return o.do("carol", proposal.Merge, number)
}

func (o *office) details(number uint64) proposal.Details {
	o.t.Helper()
	d, err := o.home.Proposal(o.t.Context(), "", number)
	must.Do(o.t, err)
	return d
}

func (o *office) wantStatus(number uint64, want string) {
	o.t.Helper()
	if d := o.details(number); d.Standing() != want {
		o.t.Fatalf("proposal %d stands at %q, want %q", number, d.Standing(), want)
	}
}
