package plumbing

import (
	"cmp"
	"slices"

	"aergo/repo/ref"
)

// MainBranch returns the name of the main branch among a repository's branches: the branch that proposals are
// for, and into which other branches are expected to be merged.
//
// No release stores that name, and HEAD only shows where somebody works at the moment. So the main branch is
// master if that exists. Otherwise it is a branch that was not created from another branch: main, or else the
// oldest. Without any branches, the result is DefaultBranch.
func MainBranch(branches []ref.Branch) ref.Name {
	if len(branches) == 0 {
		return DefaultBranch
	}

	rank := func(b ref.Branch) int {
		switch {
		case b.Name == DefaultBranch:
			return 0
		case b.Name == ProposalsBranch:
			return 4
		case b.Name == "main" && (b.Parent == DefaultBranch || !isDerived(b)): // master is gone, if this rank matters
			return 1
		case !isDerived(b):
			return 2
		}
		return 3
	}
	return slices.MinFunc(branches, func(a, b ref.Branch) int {
		// A branch's nonce is the time of its creation.
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Nonce, b.Nonce), cmp.Compare(a.Name, b.Name))
	}).Name
}

// isDerived reports whether b was created from another branch, and has not replaced that branch since.
func isDerived(b ref.Branch) bool { return b.Parent != "" && b.Parent != b.Name }
