package workspace

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"

	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

// An action is a change that a form asks for. If it may destroy something, its page first tries it and shows
// the [effect]. The form has the effect that it would have had on the version of its page, or none.
type action struct {
	branch  ref.Branch
	command string                              // its name in the operation log
	run     func(repo.API) (object.Hash, error) // returns its commit, or zero if nothing has changed
	table   string                              // if set, the browser goes on to its columns, and not to the commit
}

// newAction returns the action that commits the changes of stage.
func newAction(v *gateway.Visit, b ref.Branch, command string, stage stageFunc) action {
	return action{branch: b, command: command, run: func(api repo.API) (object.Hash, error) {
		return commitChanges(v.Context(), api, func() (string, error) { return stage(v, api) })
	}}
}

// findOwnBranch returns a free name for the branch from which the caller proposes the action. It returns ""
// if the caller can change the action's branch itself.
func (a action) findOwnBranch(v *gateway.Visit) (ref.Name, error) {
	err := checkRight(v, Change, a.branch)
	needsProposal := errors.Is(err, plumbing.ErrProtected) || gateway.IsDenial(err)
	isNode := v.Repository().Inside().Capabilities().AwaitsFinality // which changes only the branch that is checked out
	if !needsProposal || !mayBranch(v) || isNode {
		return "", err
	}
	for n := 1; ; n++ {
		name := fmt.Sprintf("%s+%s-%d", v.Who().Name, a.command, n)
		if _, isTaken := v.Branch(name); !isTaken {
			return ref.Name(name), nil
		}
	}
}

// try returns the effect of an action on a version of its branch. It stores nothing.
func (s *server) try(v *gateway.Visit, a action, version object.Hash) (e *effect, err error) {
	own, err := a.findOwnBranch(v)
	if err != nil {
		return nil, err
	}
	a.branch.Head = version
	tryIn := func(scratch *plumbing.Repository) error {
		trial := repo.Over(scratch)
		err := scratch.SetFirstBranch(v.Context(), a.branch)
		if err == nil && own != "" {
			_, err = trial.CheckoutNew(v.Context(), own, version.String())
		}
		if err != nil {
			return err
		}
		commit, err := a.run(trial)
		if err != nil {
			return err
		}
		e, err = readEffect(v.Reading(trial), version, commit, own != "")
		return err
	}
	tryAs := func(api repo.API) error {
		return api.(gateway.Repository).Inside().OnBranch(a.branch.Name).Try(v.Context(), tryIn)
	}

	if s.Clone != nil { // the pages' own repository signs for its owner
		err = tryAs(v.Repository())
	} else {
		err = s.As(v, a.command, tryAs)
	}
	return e, err
}

// perform carries out an action, or proposes it if the form says so.
func (s *server) perform(v *gateway.Visit, a action) (gateway.Answer, error) {
	if field(v, "propose") != "" {
		return s.propose(v, a)
	}
	var commit object.Hash
	err := s.change(v, Change, a.branch, a.command, func(api repo.API) (err error) {
		if err := s.checkEffect(v, a, api); err != nil {
			return err
		}
		commit, err = a.run(api)
		return err
	})
	if a.table != "" {
		return gateway.SeeOther(gateway.Link(v.Name(), "columns", "table", a.table, "branch", a.branch.Name, "done", hashParam(commit))), err
	}
	return gateway.SeeOther(gateway.Link(v.Name(), "block", "rev", cmp.Or(commit, a.branch.Head))), err
}

var errOtherEffect = gateway.NewError(http.StatusConflict, "changed",
	"someone has committed since the page was shown, and this would now have another effect", "check the changes, and try again")

// checkEffect refuses an action whose effect differs from the one that its page has shown. Other commits
// since then do not matter, or nobody could revert on a busy branch.
func (s *server) checkEffect(v *gateway.Visit, a action, api repo.API) error {
	seen := v.Seen().Version
	now, err := api.Position(v.Context())
	if err != nil {
		return err
	}
	if seen.IsZero() || seen == now.Head {
		return nil
	}
	present, err := s.try(v, a, now.Head)
	if err != nil {
		return err
	}
	if _, err := v.Block(seen.String()); err != nil { // it has been taken back, or the caller may not read it
		return errOtherEffect
	}
	shown, err := s.try(v, a, seen)
	if err != nil || shown.digest != present.digest || shown.Conflicts != present.Conflicts {
		return errOtherEffect
	}
	return nil
}

// propose commits an action on a new branch, which starts at the version that the page has shown, and opens a
// proposal for it.
func (s *server) propose(v *gateway.Visit, a action) (gateway.Answer, error) {
	name, err := a.findOwnBranch(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	if name == "" { // the branch takes the change itself by now
		return gateway.Answer{}, errOtherEffect
	}
	seen, err := v.Block(v.Seen().Version.String())
	if err != nil {
		return gateway.Answer{}, errOtherEffect
	}
	var own ref.Branch
	err = s.As(v, "branch", func(api repo.API) (err error) {
		own, err = api.CreateBranch(v.Context(), name, seen.ID.String())
		return err
	})
	if err != nil {
		return gateway.Answer{}, err
	}

	var opened proposal.Proposal
	err = s.change(v, Change, own, a.command, func(api repo.API) (err error) {
		if _, err := a.run(api); err != nil {
			return err
		}
		opened, err = api.Review(v.Context(), proposal.Request{Kind: proposal.Open, From: name, Into: a.branch.Name})
		return err
	})
	return gateway.SeeOther(gateway.Link(v.Name(), fmt.Sprint("proposals/", opened.Number))), err
}

// addProblem shows err, unless it is nil or the failure of the last form is shown already.
func (n *notice) addProblem(v *gateway.Visit, err error) {
	if err != nil && len(n.Problems) == 0 {
		n.Problems = []gateway.Problem{v.Explain(err)}
	}
}
