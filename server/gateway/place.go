package gateway

import (
	"cmp"
	"fmt"
	"slices"

	"aergo/repo/object"
	"aergo/repo/ref"
)

// Place is what a page shows: a version of a repository, and the branch that the page's actions change.
//
// A hash does not tell its branch, since a commit may be in the history of several. So templates make their
// links from the page's Place, which adds the parameter "on" to each link that has a hash.
type Place struct {
	Branch  ref.Name    // has Version in its history; empty if no readable branch has
	Version object.Hash // zero if the page's revision does not exist
	IsOld   bool        // the page shows a tag or a commit, and does not follow Branch
	On      ref.Name    // Branch, unless pages show it by default

	repository string
}

// branchParam is the parameter by which any page of a repository learns the branch that the user came from.
const branchParam = "on"

// String returns the name of the repository.
func (p *Place) String() string { return p.repository }

// Locate returns the place of a revision, which is empty for the head of the branch on. The branch of a tag
// or a commit is one whose history has it: if possible on, which may be empty, or else the default branch.
func (v *Visit) Locate(rev, on string) (*Place, error) {
	wanted, _ := v.branchOrHome(cmp.Or(on, v.query[branchParam]))
	if named, ok := v.branchNamed(ref.Name(rev)); ok && on == "" {
		wanted = named
	}
	p := &Place{IsOld: rev != "" && rev != string(wanted.Name), repository: v.visibleName}
	if !p.IsOld {
		rev = wanted.Head.String() // the branch may have moved since the request began
	}
	shown, err := v.resolveBlock(rev)
	if err != nil {
		return p, err
	}

	home, _ := v.homeBranch()
	candidates := append([]ref.Branch{wanted, home}, v.ListedBranches()...)
	i := slices.IndexFunc(candidates, func(b ref.Branch) bool {
		has, _ := v.repo.Inside().IsAncestor(v.ctx, shown.ID, b.Head) // in doubt, no action is offered on b
		return has
	})
	if i >= 0 {
		p.Branch = candidates[i].Name
	}
	if p.Branch != home.Name {
		p.On = p.Branch
	}
	p.Version = shown.ID
	return p, nil
}

// Link is like the function Link. A link with a hash stays on the place's branch.
func (p *Place) Link(page string, pairs ...any) string {
	if slices.ContainsFunc(pairs, func(param any) bool { return isHash(fmt.Sprint(param)) }) {
		pairs = append(pairs, branchParam, p.On)
	}
	return Link(p.repository, page, pairs...)
}

// linkFrom is the templates' function link. from is the page's Place, or the name of any repository.
func linkFrom(from any, page string, pairs ...any) string {
	if p, ok := from.(*Place); ok {
		return p.Link(page, pairs...)
	}
	return Link(fmt.Sprint(from), page, pairs...)
}
