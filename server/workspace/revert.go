package workspace

import (
	"errors"
	"strings"

	"aergo/ops/rewrite"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

type revertView struct {
	notice
	Target  repo.Block
	Branch  ref.Name
	Message string
	Effect  *effect
	// MayKeep is set if later commits have changed some of the cells, so that the commit cannot be reverted
	// whole. The page then offers to keep these changes and revert the rest.
	MayKeep bool
}

func (s *server) revertPage(v *gateway.Visit, n notice) (gateway.Answer, error) {
	b, version, err := findVersion(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	m := revertView{notice: n, Branch: b.Name, Message: field(v, "message")}
	if m.Target, err = v.Show(version.String()); err != nil {
		return gateway.Answer{}, err
	}

	m.Effect, err = s.try(v, newRevert(v, b, version, false), b.Head)
	m.addProblem(v, err)
	if errors.As(err, new(*rewrite.ChangedError)) {
		m.Problems[0].Message = "later commits have changed some of the same cells"
	}
	if err != nil && v.Explain(err).Code == "conflict" {
		m.Effect, err = s.try(v, newRevert(v, b, version, true), b.Head)
		m.MayKeep, m.Problems[0].Hint = err == nil, "what has changed since can only be edited in the table"
	}
	return v.Render(gateway.Page{Template: "revert", Title: "Revert a commit", Tab: "history", At: string(b.Name), Main: m})
}

// newRevert returns the action that reverts a commit. If keeps is set, it leaves the cells alone that have
// changed since.
func newRevert(v *gateway.Visit, b ref.Branch, commit object.Hash, keeps bool) action {
	message := strings.TrimSpace(field(v, "message"))
	return action{branch: b, command: "revert", run: func(api repo.API) (object.Hash, error) {
		if keeps {
			done, err := api.RevertUnchanged(v.Context(), commit.String(), message)
			return done.Block, err
		}
		done, err := api.Revert(v.Context(), commit.String(), message)
		return done.Block, err
	}}
}

func (s *server) revert(v *gateway.Visit) (gateway.Answer, error) {
	b, version, err := findVersion(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	return s.perform(v, newRevert(v, b, version, field(v, "keep") != ""))
}
