package workspace

import (
	"errors"
	"net/http"
	"slices"

	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

type branchesView struct {
	notice
	Shown    ref.Name
	Typed    string // the name of a branch that could not be created
	MayMerge bool   // the caller may merge into the shown branch
	Branches []branchItem
	More     int
}

type branchItem struct {
	Name        string // as a revision, such as origin/draft
	Local       ref.Name
	IsRemote    bool
	IsProtected bool
	IsMerged    bool // the shown branch has all its commits
	MayEdit     bool // the caller may try to rename or delete it
	Head        *repo.Block
	HeadID      object.Hash
}

// maxBranchItems limits the branches on the page.
const maxBranchItems = 200

func (s *server) branchesPage(v *gateway.Visit, n notice) (gateway.Answer, error) {
	shown, err := findBranch(v, v.Param("branch"))
	if err != nil {
		return gateway.Answer{}, err
	}
	l, err := v.Repository().Inside().Ledger(v.Context())
	if err != nil {
		return gateway.Answer{}, err
	}

	m := branchesView{notice: n, Shown: shown.Name, MayMerge: checkRight(v, Change, shown) == nil}
	if field(v, "do") == "create" {
		m.Typed = field(v, "name")
	}
	add := func(item branchItem, head object.Hash) {
		if len(m.Branches) == maxBranchItems {
			m.More++
			return
		}
		item.HeadID = head
		if commit, err := v.Commit(head.String()); err == nil { // a shallow clone may lack it
			item.Head = &commit
		}
		item.IsMerged, _ = v.Repository().Inside().IsAncestor(v.Context(), head, shown.Head) // on an error, a merge will report the cause
		m.Branches = append(m.Branches, item)
	}
	for _, b := range v.ListedBranches() {
		isProtected, mayEdit := l.Directory.ProtectionOf(b.ID) != nil, len(m.Branches) < maxBranchItems && checkEditable(v, b) == nil
		add(branchItem{Name: string(b.Name), Local: b.Name, IsProtected: isProtected, MayEdit: mayEdit}, b.Head)
	}
	for _, b := range s.remoteBranches(v) {
		item := branchItem{Name: remoteName(b), IsRemote: true}
		if _, exists := v.Branch(string(b.Name)); !exists {
			item.Local = b.Name
		}
		add(item, b.Head)
	}
	return v.Render(gateway.Page{Template: "branches", Title: "Branches", At: string(shown.Name), Main: m})
}

// remoteBranches returns the branches of origin, or nil if the caller is not the owner.
func (s *server) remoteBranches(v *gateway.Visit) []ref.RemoteBranch {
	if !s.isOwner(v) {
		return nil
	}
	remotes, _ := v.Repository().Remotes(v.Context()) // the Sync page reports the error
	i := slices.IndexFunc(remotes, func(r repo.RemoteInfo) bool { return r.Name == repo.DefaultRemote })
	if i < 0 {
		return nil
	}
	return slices.DeleteFunc(remotes[i].Branches, func(b ref.RemoteBranch) bool { return b.Name == plumbing.ProposalsBranch })
}

func remoteName(b ref.RemoteBranch) string { return string(repo.DefaultRemote + "/" + b.Name) }

func (s *server) changeBranch(v *gateway.Visit) (gateway.Answer, error) {
	shown, err := findBranch(v, v.Param("branch"))
	if err != nil {
		return gateway.Answer{}, err
	}
	typed, err := nameField(v, "name")
	if err != nil {
		return gateway.Answer{}, err
	}
	name, err := ref.ParseName(typed)
	if err != nil {
		return gateway.Answer{}, err
	}

	switch field(v, "do") {
	case "create":
		err = s.createBranch(v, name, shown)
	case "switch":
		err = s.switchBranch(v, name)
	case "merge":
		return s.mergeBranch(v, name, shown)
	case "rename", "delete":
		return s.editBranch(v, name, shown)
	default:
		err = errBadForm
	}
	if s.isOwner(v) { // the branch is checked out now
		name = ""
	}
	return gateway.SeeOther(gateway.Link(v.Name(), "", "at", name)), err
}

func (s *server) createBranch(v *gateway.Visit, name ref.Name, from ref.Branch) error {
	if err := v.RequireSignIn(); err != nil {
		return err
	}
	err := v.Allow(Change, name)
	if gateway.IsDenial(err) && mayBranch(v) {
		return gateway.NewError(http.StatusForbidden, "not-permitted", "you may not create a branch with this name",
			"start the name with "+v.Who().Name+"+")
	}
	if err != nil {
		return err
	}

	return s.As(v, "checkout", func(api repo.API) (err error) {
		if s.isOwner(v) {
			_, err = api.CheckoutNew(v.Context(), name, from.Head.String())
		} else {
			_, err = api.CreateBranch(v.Context(), name, from.Head.String())
		}
		return err
	})
}

// switchBranch checks out a branch, which it first creates if only origin has it.
func (s *server) switchBranch(v *gateway.Visit, name ref.Name) error {
	if err := s.checkOwner(v); err != nil {
		return err
	}
	_, missing := findBranch(v, string(name))
	remote := s.remoteBranches(v)
	i := slices.IndexFunc(remote, func(b ref.RemoteBranch) bool { return b.Name == name })
	if missing != nil && i < 0 {
		return missing
	}

	return s.As(v, "checkout", func(api repo.API) (err error) {
		if missing == nil {
			_, err = api.Checkout(v.Context(), name)
		} else {
			_, err = api.CheckoutNew(v.Context(), name, remoteName(remote[i]))
		}
		return err
	})
}

// mergeBranch merges a branch. It redirects to the conflicts if there are any, to a notice of those in
// workbooks and those that rules have settled, or else to the history.
func (s *server) mergeBranch(v *gateway.Visit, source ref.Name, target ref.Branch) (gateway.Answer, error) {
	from, err := findBranch(v, string(source))
	for _, b := range s.remoteBranches(v) {
		if err != nil && remoteName(b) == string(source) {
			from.Head, err = b.Head, nil
		}
	}
	if err == nil && field(v, "head") != "" {
		err = checkShownHead(v, source, from.Head)
	}
	if err != nil {
		return gateway.Answer{}, err
	}

	next := gateway.Link(v.Name(), "history", "rev", target.Name)
	err = s.change(v, Change, target, "merge", func(api repo.API) error {
		merged, err := api.Merge(v.Context(), repo.MergeRequest{Source: string(source)})
		if err != nil && !errors.Is(err, repo.ErrNothing) {
			return err
		}
		done := ""
		if len(merged.Settled)+len(merged.Workbooks) > 0 {
			done = merged.Block.String()
			next = gateway.Link(v.Name(), "branches", "branch", target.Name, "done", done)
		}
		st, err := api.Status(v.Context())
		if st.Open > 0 {
			next = gateway.Link(v.Name(), "conflicts", "rev", target.Name, "done", done)
		}
		return err
	})
	return gateway.SeeOther(next), err
}
