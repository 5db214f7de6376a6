package workspace

import (
	"fmt"
	"net/http"
	"strings"

	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

// editBranch renames or deletes a branch, and returns to the list of branches.
func (s *server) editBranch(v *gateway.Visit, name ref.Name, shown ref.Branch) (gateway.Answer, error) {
	b, err := findBranch(v, string(name))
	if err != nil {
		return gateway.Answer{}, err
	}
	if err := checkEditable(v, b); err != nil {
		return gateway.Answer{}, err
	}
	req, err := parseBranchEdit(v, b)
	if err != nil {
		return gateway.Answer{}, err
	}
	if err := s.checkUnused(v, req); err != nil {
		return gateway.Answer{}, err
	}

	if shown.Name == name {
		shown.Name = req.NewName
	}
	next := gateway.SeeOther(gateway.Link(v.Name(), "branches", "branch", shown.Name))
	if s.Clone == nil {
		_, err = s.Host.EditBranch(v.Context(), v.Who(), v.Name(), req)
		return next, err
	}
	return next, s.As(v, "branch", func(api repo.API) (err error) {
		if req.NewName != "" {
			_, err = api.RenameBranch(v.Context(), name, req.NewName)
		} else {
			_, err = api.DeleteBranch(v.Context(), name, req.Force)
		}
		return err
	})
}

// checkEditable fails if the caller may not change a branch, or if it is the main branch.
func checkEditable(v *gateway.Visit, b ref.Branch) error {
	if err := checkRight(v, Change, b); err != nil {
		return err
	}
	if b.Name == plumbing.MainBranch(v.Branches()) {
		return gateway.NewError(http.StatusConflict, "refused", string(b.Name)+" is the main branch, which cannot be renamed or deleted here",
			"choose another branch")
	}
	return nil
}

func parseBranchEdit(v *gateway.Visit, b ref.Branch) (req repo.BranchEdit, err error) {
	req.Branch = b.Name
	if field(v, "do") == "rename" {
		req.NewName, err = ref.ParseName(strings.TrimSpace(field(v, "to")))
		return req, err
	}
	req.Force = field(v, "force") == "true"
	if req.Force { // nobody has agreed to lose newer commits
		err = checkShownHead(v, b.Name, b.Head)
	}
	return req, err
}

// checkShownHead fails if a branch has moved since the page of the posted form has shown it.
func checkShownHead(v *gateway.Visit, name ref.Name, head object.Hash) error {
	if field(v, "head") == head.String() {
		return nil
	}
	return gateway.NewError(http.StatusConflict, "changed", fmt.Sprintf("%s has changed since the page was shown", name),
		"look at its newest commit, and try again")
}

// checkUnused fails if a proposal needs the branch, or if a draft would be lost unasked. A renamed branch has
// a new ID, and so has none of the old drafts.
func (s *server) checkUnused(v *gateway.Visit, req repo.BranchEdit) error {
	ctx, r := v.Context(), v.Repository().Inside()
	number, err := proposal.FindOpen(ctx, r, req.Branch)
	if err != nil {
		return err
	}
	if number != 0 {
		return gateway.NewError(http.StatusConflict, "shared", fmt.Sprintf("proposal %d needs the branch %s", number, req.Branch),
			"merge or close the proposal first")
	}

	session, err := sheet.Open(ctx, r, &s.sheets, sheet.Viewer{Branch: req.Branch, Who: v.Who()})
	if err != nil {
		return err
	}
	drafts, err := session.StoredDrafts(ctx)
	if err != nil {
		return err
	}
	if len(drafts) > 0 && !req.Force {
		return gateway.NewError(http.StatusConflict, "pending", fmt.Sprintf("%s has uncommitted edits on %s", drafts[0].Name, req.Branch),
			"they must be committed or discarded first")
	}
	return nil
}
