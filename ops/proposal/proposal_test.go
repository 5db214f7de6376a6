package proposal_test

import (
	"errors"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
)

func TestAMergeNeedsItsApprovals(t *testing.T) {
	o := newOffice(t)
	o.propose("bob", "nut", 2)
	o.wantStatus(1, "0 of 2 approvals, waiting for @finance")

	o.refuse("bob", proposal.Approve, 1, proposal.ErrRefused)
	o.refuse("mallory", proposal.Comment, 1, repo.ErrNotPermitted)
	o.do("carol", proposal.Approve, 1)
	o.do("carol", proposal.Approve, 1)
	o.wantStatus(1, "1 of 2 approvals, waiting for @finance")

	o.do("dan", proposal.Approve, 1)
	o.refuse("carol", proposal.Merge, 1, proposal.ErrRefused)
	o.do("fay", proposal.Approve, 1)
	o.refuse("bob", proposal.Merge, 1, repo.ErrNotPermitted)

	p := o.do("carol", proposal.Merge, 1)
	if head := repotest.Branch(t, o.home, "master").Head; p.State != proposal.IsMerged || p.Block != head {
		t.Fatalf("got %+v, and master is at %s", p, head.Short())
	}
	o.refuse("carol", proposal.Merge, 1, proposal.ErrRefused)
	repotest.Sound(t, o.home)
}

func TestMergeKeepsTheTargetOfAnotherProposal(t *testing.T) {
	o := newOffice(t)
	o.propose("bob", "nut", 2)
	_, err := o.home.CheckoutNew(t.Context(), "bob+more", "bob+nut")
	must.Do(t, err)
	o.commit("bob", "washer", 3)
	_, err = o.home.Review(t.Context(), proposal.Request{As: "bob", Kind: proposal.Open, Into: "bob+nut"})
	must.Do(t, err)
	repotest.Checkout(t, o.home, "master")

	o.approveAndMerge(1)
	p := o.do("carol", proposal.Merge, 2)
	if head := repotest.Branch(t, o.home, "bob+nut").Head; p.State != proposal.IsMerged || p.Block != head {
		t.Errorf("got %+v, and bob+nut is at %s", p, head.Short())
	}
}

func TestApprovalsLapseAfterNewCommitOrRevocation(t *testing.T) {
	o := newOffice(t)
	o.propose("bob", "nut", 2)
	approve := func() {
		o.do("dan", proposal.Approve, 1)
		o.do("fay", proposal.Approve, 1)
		o.wantStatus(1, "approved by dan and fay")
	}

	approve()
	seen := o.details(1).Head
	o.commit("bob", "nut", 3)
	o.wantStatus(1, "0 of 2 approvals, waiting for @finance")
	_, err := o.home.Review(t.Context(), proposal.Request{As: "dan", Kind: proposal.Approve, Number: 1, Head: seen.Short()})
	if !errors.Is(err, proposal.ErrRefused) {
		t.Fatalf("a head that has passed is approved: %v", err)
	}

	approve()
	o.do("dan", proposal.RequestChanges, 1)
	o.do("carol", proposal.Approve, 1)
	o.wantStatus(1, "changes requested by dan")
	o.refuse("carol", proposal.Merge, 1, proposal.ErrRefused)

	o.Change(o.home, directory.Change{Revoke: "dan"}, directory.Change{Revoke: "fay"})
	o.wantStatus(1, "1 of 2 approvals, waiting for @finance")
}

func TestARevocationLeavesThePastAlone(t *testing.T) {
	o := newOffice(t)
	o.propose("bob", "nut", 2)
	o.approveAndMerge(1)
	o.Change(o.home, directory.Change{Revoke: "fay"})

	repotest.Sound(t, o.home)
	repotest.Sound(t, o.Clone("home", "copy", "carol"))
}

func TestCoauthorCannotApprove(t *testing.T) {
	o := newOffice(t)
	o.propose("bob", "nut", 2)
	o.commit("carol", "nut", 3)
	o.refuse("carol", proposal.Approve, 1, proposal.ErrRefused)
}

func TestClosingAndReopening(t *testing.T) {
	o := newOffice(t)
	o.propose("bob", "nut", 2)
	o.refuse("bob", proposal.Open, 0, proposal.ErrRefused)
	o.refuse("fay", proposal.Close, 1, repo.ErrNotPermitted)
	o.refuse("bob", proposal.Close, 2, proposal.ErrNotFound)

	o.do("bob", proposal.Close, 1)
	o.refuse("dan", proposal.Approve, 1, proposal.ErrRefused)
	o.propose("bob", "washer", 3)
	for all, want := range map[bool]int{false: 1, true: 2} {
		if list, err := o.home.Proposals(t.Context(), proposal.Query{All: all}); err != nil || len(list) != want || list[0].Number != 2 {
			t.Fatalf("all %t: %+v, %v", all, list, err)
		}
	}

	o.do("carol", proposal.Reopen, 1)
	o.approveAndMerge(1)
	o.refuse("bob", proposal.Reopen, 1, proposal.ErrRefused)
}

func TestConflictsAreDecidedInTheProposal(t *testing.T) {
	o := newOffice(t)
	o.propose("carol", "nut", 2)
	o.propose("bob", "nut", 3)
	o.approveAndMerge(1)

	o.do("dan", proposal.Approve, 2)
	o.do("fay", proposal.Approve, 2)
	if d := o.details(2); d.Conflicts != 1 || len(d.Cells) != 1 || d.Mergeable() {
		t.Fatalf("got %+v", d)
	}
	o.refuse("carol", proposal.Merge, 2, proposal.ErrRefused)

	_, err := o.home.Merge(t.Context(), repo.MergeRequest{Source: "master", Mode: object.ModeOurs})
	must.Do(t, err)
	o.approveAndMerge(2)
	repotest.Checkout(t, o.home, "master")
	repotest.WantField(t, o.home, "nut", "n", "3")
	repotest.Sound(t, o.home)
}

func TestAProposalFromAClone(t *testing.T) {
	o := newOffice(t)
	clone := o.Clone("home", "carol", "carol")
	open := proposal.Request{Remote: "origin", Kind: proposal.Open}

	// The protection of master does not apply to a clone's own master, so carol can commit there.
	for _, price := range []int{2, 3} {
		repotest.Put(t, clone, "nut", "price", price)
		if p, err := clone.Review(t.Context(), open); err != nil || p.Number != 1 || p.From != "carol+master" || p.Needed != 2 {
			t.Fatalf("got %+v, %v", p, err)
		}
	}
	o.approveAndMerge(1)

	must.Do(t, errorOf(clone.Fetch(t.Context(), "", "")))
	_, err := clone.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	if d, err := clone.Proposal(t.Context(), "origin", 1); err != nil ||
		d.State != proposal.IsMerged || len(d.Events) != 4 || !d.Events[1].Signed {
		t.Fatalf("got %+v, %v", d, err)
	}
	if _, err := clone.Review(t.Context(), open); !errors.Is(err, repo.ErrNothing) {
		t.Fatalf("nothing is proposed: %v", err)
	}

	repotest.Put(t, clone, "nut", "price", 4)
	if p, err := clone.Review(t.Context(), open); err != nil || p.Number != 2 || p.From != "carol+master" {
		t.Fatalf("got %+v, %v", p, err)
	}
	repotest.Sound(t, clone)
}

func TestABranchWithoutARuleMayBeMergedByHand(t *testing.T) {
	o := newOffice(t)
	o.setRule(0)
	p := o.propose("bob", "nut", 2)
	o.wantStatus(1, "needs no approval")

	_, err := o.home.Merge(t.Context(), repo.MergeRequest{Source: string(p.From), Into: "master"})
	must.Do(t, err)
	o.wantStatus(1, "merged")
}

func TestCommentsAndTheirBounds(t *testing.T) {
	o := newOffice(t)
	o.propose("bob", "nut", 2)
	before := repotest.Branch(t, o.home, proposal.Branch).Head
	cell := proposal.Cell{Table: "t", Row: "nut", Field: "n"}

	for _, c := range []struct {
		text string
		cell proposal.Cell
		want error
	}{
		{strings.Repeat("x", proposal.MaxTextBytes), cell, nil},
		{strings.Repeat("x", proposal.MaxTextBytes+1), cell, repo.ErrTooLarge},
		{" ", cell, proposal.ErrBadAct},
		{"\xff", cell, proposal.ErrBadAct},
		{"where?", proposal.Cell{Table: "t", Row: "screw"}, repo.ErrNoRow},
		{"where?", proposal.Cell{Table: "t", Row: "nut", Field: "m"}, proposal.ErrBadAct},
		{"where?", proposal.Cell{Table: "u"}, repo.ErrNoTable},
	} {
		_, err := o.home.Review(t.Context(), proposal.Request{As: "fay", Kind: proposal.Comment, Number: 1, Text: c.text, Cell: c.cell})
		if !errors.Is(err, c.want) {
			t.Errorf("%.10q: got %v, want %v", c.text, err, c.want)
		}
	}

	after := repotest.Branch(t, o.home, proposal.Branch).Head
	for from, want := range map[object.Hash]int{before: 1, {}: 2} {
		events, err := proposal.Between(t.Context(), o.home.Inside(), from, after)
		if err != nil || len(events) != want || events[want-1].Cell != cell || events[want-1].Name != "fay" {
			t.Fatalf("%d events, %v", len(events), err)
		}
	}

	_, err := o.home.GC(t.Context())
	must.Do(t, err)
	if d := o.details(1); d.Comments != 1 || !d.Events[1].Signed {
		t.Fatalf("%d comments", d.Comments)
	}
}

func TestACommitDoesNotPassForAnothers(t *testing.T) {
	o := newOffice(t)
	o.propose("bob", "nut", 2)
	repotest.Apply(t, o.home, repotest.PutLine("nut", 3))
	_, err := o.home.Commit(t.Context(), repo.CommitRequest{Message: "Trust me", As: "bob", Author: "fay"})
	must.Do(t, err)

	var got []string
	strangers := proposal.Commit{Author: object.Identity{Name: "fay"}}
	for _, c := range append(o.details(1).Commits, strangers) {
		got = append(got, c.By())
	}
	if want := "bob, fay (signed by bob), fay (signed by an unknown key)"; strings.Join(got, ", ") != want {
		t.Errorf("the commits are by %q", got)
	}
}

func TestAFullProposalCanOnlyEnd(t *testing.T) {
	for _, end := range []proposal.Kind{proposal.Merge, proposal.Close} {
		t.Run(string(end), func(t *testing.T) {
			o := newOffice(t)
			o.propose("bob", "nut", 2)
			o.do("dan", proposal.Approve, 1)
			must.Do(t, proposal.Fill(t.Context(), o.home.Inside(), 1, proposal.MaxActs-1))

			o.do("fay", proposal.Approve, 1)
			o.refuse("fay", proposal.Comment, 1, repo.ErrTooLarge)
			o.refuse("carol", proposal.Approve, 1, repo.ErrTooLarge)
			o.do("carol", end, 1)
			o.refuse("carol", proposal.Reopen, 1, repo.ErrTooLarge)
		})
	}
}
