package workspace

import (
	"strings"

	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

type revertView struct {
	notice
	Target  repo.Block
	Branch  ref.Name
	Message string
	// MayKeep is set after a revert has failed because later commits changed some of its cells. The page then
	// offers to keep these changes and revert the rest.
	MayKeep bool
}

func (s *server) revertPage(v *gateway.Visit, n notice) (gateway.Answer, error) {
	b, target, err := revertTarget(v)
	if err != nil {
		return gateway.Answer{}, err
	}

	m := revertView{notice: n, Target: target, Branch: b.Name, Message: field(v, "message")}
	if len(n.Problems) > 0 && n.Problems[0].Code == "conflict" {
		m.MayKeep = true
		n.Problems[0].Hint = "revert only the changes that nobody has touched since, or edit the cells in the table"
	}
	if err := checkRight(v, Change, b); err != nil && len(n.Problems) == 0 {
		m.Problems = []gateway.Problem{v.Explain(err)}
	}
	return v.Render(gateway.Page{Template: "revert", Title: "Revert a commit", Tab: "history", At: string(b.Name), Main: m})
}

func revertTarget(v *gateway.Visit) (b ref.Branch, target repo.Block, err error) {
	b, version, err := findVersion(v)
	if err != nil {
		return b, target, err
	}
	target, err = v.Show(version.String())
	return b, target, err
}

func (s *server) revert(v *gateway.Visit) (gateway.Answer, error) {
	b, target, err := revertTarget(v)
	if err != nil {
		return gateway.Answer{}, err
	}

	var done repo.RevertResult
	message := strings.TrimSpace(field(v, "message"))
	err = s.change(v, Change, b, "revert", func(api repo.API) (err error) {
		if field(v, "keep") != "" {
			done, err = api.RevertUnchanged(v.Context(), target.ID.String(), message)
		} else {
			done.CommitResult, err = api.Revert(v.Context(), target.ID.String(), message)
		}
		return err
	})
	return gateway.SeeOther(gateway.Link(v.Name(), "block", "rev", done.Block)), err
}
