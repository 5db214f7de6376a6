package gateway

import (
	"cmp"
	"fmt"
	"html"
	"net/http"
	"regexp"
	"slices"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway/render"
)

// Place is what a page shows: a version of a repository, and the branch that the page's actions change.
//
// A hash does not tell its branch, since a commit may be in the history of several. So templates make their
// links from the page's Place, which adds the parameter "on" to each link that has a hash.
//
// Every form that posts carries the Place of its page, without a word in its template. See [Visit.Seen].
type Place struct {
	Branch  ref.Name    // has Version in its history; empty if no readable branch has
	Version object.Hash // zero if the page's revision does not exist
	IsOld   bool        // the page shows a tag or a commit, and does not follow Branch
	On      ref.Name    // Branch, unless pages show it by default

	repository string
}

// The parameter by which any page of a repository learns the branch that the user came from. A form has a
// field of that name, and one for the version.
const branchParam, versionField = "on", "version"

// addToForms adds the place to the forms of a rendered page, after the field that package render has added.
func (p *Place) addToForms(page []byte) []byte {
	const hidden = `<input type="hidden" name="%s" value="%s">`
	fields := fmt.Appendf(nil, hidden+hidden, branchParam, html.EscapeString(string(p.Branch)), versionField, p.Version)
	formStart := regexp.MustCompile(fmt.Sprintf(hidden, render.FormField, `\w+`))
	return formStart.ReplaceAllFunc(page, func(start []byte) []byte { return slices.Concat(start, fields) })
}

// Seen returns the branch and the version that the page of the posted form has shown. They are zero if the
// request comes from no page. The branch is the default of the request, in place of the one that is checked
// out by now. Pass the version to [Visit.Block] before reading it.
func (v *Visit) Seen() Place {
	version, _ := object.ParseHash(v.req.PostForm.Get(versionField))
	return Place{Branch: ref.Name(v.req.PostForm.Get(branchParam)), Version: version}
}

// Reading returns a copy of v that reads from r, a scratch copy of the repository.
func (v *Visit) Reading(r Repository) *Visit {
	other := *v
	other.repo = r
	return &other
}

// String returns the name of the repository.
func (p *Place) String() string { return p.repository }

// Locate returns the place of a revision, which is empty for the head of the branch on. The branch of a tag
// or a commit is one whose history has it: if possible on, which may be empty, or else the default branch.
func (v *Visit) Locate(rev, on string) (*Place, error) {
	wanted, _ := v.Branch(cmp.Or(on, v.query[branchParam]))
	if named, ok := v.branchNamed(ref.Name(rev)); ok && on == "" {
		wanted = named
	}
	p := &Place{IsOld: rev != "" && rev != string(wanted.Name), repository: v.visibleName}
	if !p.IsOld {
		rev = wanted.Head.String() // the branch may have moved since the request began
	}
	shown, err := v.Block(rev)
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

// OnBranch returns an API that acts on a branch in place of the one that is checked out. It fails if api
// forwards changes to another process or to a network, which can change only that one.
func (v *Visit) OnBranch(api repo.API, name ref.Name) (repo.API, error) {
	if r, ok := api.(*repo.Repo); ok {
		return repo.Over(r.Inside().OnBranch(name)), nil
	}
	_, current, err := api.Branches(v.ctx)
	if err == nil && current != name {
		err = NewError(http.StatusConflict, "not-checked-out", fmt.Sprintf("branch %s is not checked out", name),
			"switch to it first, or change it in a clone")
	}
	return api, err
}
