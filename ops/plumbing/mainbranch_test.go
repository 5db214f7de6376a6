package plumbing_test

import (
	"testing"

	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

func TestMainBranchIsMasterOrMainOrTheOldest(t *testing.T) {
	for _, c := range []struct {
		want     ref.Name
		branches []ref.Branch
	}{
		{"master", nil},
		{"master", []ref.Branch{{Name: "main"}, {Name: "master", Nonce: 1, Parent: "main"}}},
		{"main", []ref.Branch{{Name: "fix"}, {Name: "main", Nonce: 1}}},
		{"main", []ref.Branch{{Name: "fix"}, {Name: "main", Nonce: 1, Parent: "master"}}},
		{"trunk", []ref.Branch{{Name: "main", Nonce: 1, Parent: "trunk"}, {Name: "trunk"}}},
		{"trunk", []ref.Branch{{Name: "ben+trunk", Nonce: 1}, {Name: "trunk"}}},
		{"trunk", []ref.Branch{{Name: "fix", Parent: "trunk"}, {Name: "trunk", Nonce: 1, Parent: "trunk"}}},
		{"fix", []ref.Branch{{Name: plumbing.ProposalsBranch}, {Name: "fix", Nonce: 1, Parent: "trunk"}}},
	} {
		if got := plumbing.MainBranch(c.branches); got != c.want {
			t.Errorf("the main branch of %v is %s, want %s", c.branches, got, c.want)
		}
	}
}
