package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

// findBranch returns the named branch if the caller may read it. An empty name means the default branch.
func findBranch(v *gateway.Visit, name string) (ref.Branch, error) {
	b, ok := v.Branch(name)
	if !ok || b.Name == plumbing.ProposalsBranch {
		return b, gateway.NewError(http.StatusNotFound, "no-revision", "there is no such branch", "choose one from the list of branches")
	}
	return b, nil
}

// findVersion returns the commit in the parameter "rev", and the branch that an action on it changes. That
// branch has the commit in its history, or the action would bring in changes that nobody has merged.
func findVersion(v *gateway.Visit) (b ref.Branch, version object.Hash, err error) {
	rev, err := v.RequireParam("rev")
	if err != nil {
		return b, version, err
	}
	at, err := v.Locate(rev, v.Param("branch"))
	if err != nil {
		return b, version, err
	}
	b, err = findBranch(v, cmp.Or(v.Param("branch"), string(at.Branch)))
	if err == nil && b.Name != at.Branch {
		err = gateway.NewError(http.StatusConflict, "refused", "this commit is not in the history of "+string(b.Name),
			"open it from the history of its own branch")
	}
	return b, at.Version, err
}

// isOwner reports whether the caller owns the clone, and so may use its remotes, working files and HEAD.
func (s *server) isOwner(v *gateway.Visit) bool { return s.Clone != nil && v.MayEdit() }

func (s *server) checkOwner(v *gateway.Visit) error {
	if s.isOwner(v) {
		return nil
	}
	return gateway.NewError(http.StatusForbidden, "not-permitted",
		"only the owner of a clone can do this, on their own computer", "ask the person who started aergo web")
}

// isCurrent reports whether a branch is checked out.
func isCurrent(v *gateway.Visit, name ref.Name) bool {
	head, err := v.Repository().Inside().Head(v.Context())
	return err == nil && head.Branch == name
}

// checkRight returns an error unless the caller may perform action on a branch, and the branch is not
// protected.
func checkRight(v *gateway.Visit, action gateway.Action, b ref.Branch) error {
	if err := v.RequireSignIn(); err != nil {
		return err
	}
	if err := v.Allow(action, b.Name); err != nil {
		return err
	}
	l, err := v.Repository().Inside().Ledger(v.Context())
	if err != nil {
		return err
	}
	return plumbing.CheckUnprotected(l.Directory, b)
}

// change calls fn with an API that signs for the caller, and whose current branch is b.
func (s Options) change(v *gateway.Visit, action gateway.Action, b ref.Branch, command string, fn func(repo.API) error) error {
	if err := checkRight(v, action, b); err != nil {
		return err
	}

	// A daemon's users share the uncommitted changes of a branch, so their changes must not interleave.
	lock, _ := s.Locks.LoadOrStore(v.Name(), new(sync.Mutex))
	lock.(*sync.Mutex).Lock()
	defer lock.(*sync.Mutex).Unlock()

	return s.As(v, command, func(api repo.API) error {
		api, err := v.OnBranch(api, b.Name)
		if err != nil {
			return err
		}
		return fn(api)
	})
}

// cleanStatus refuses a branch with uncommitted changes, which a page's commit would include under its own
// message and signature.
func cleanStatus(ctx context.Context, api repo.API) (repo.Status, error) {
	st, err := api.Status(ctx)
	if err == nil && st.Pending > 0 {
		err = gateway.NewError(http.StatusConflict, "pending", fmt.Sprintf("%s has uncommitted changes from the command line", st.Branch),
			"commit them first, and try again")
	}
	return st, err
}

// commitChanges calls stage to make changes, and commits them. The branch must have no other uncommitted
// changes. If staging or committing fails, the changes are discarded. It returns the zero hash if stage has
// changed nothing.
func commitChanges(ctx context.Context, api repo.API, stage func() (message string, err error)) (object.Hash, error) {
	if _, err := cleanStatus(ctx, api); err != nil {
		return object.Hash{}, err
	}

	commit, err := stageAndCommit(ctx, api, stage)
	if err != nil {
		if failed := discardChanges(ctx, api); failed != nil {
			err = errors.Join(err, failed)
		}
	}
	return commit, err
}

// discardChanges discards the uncommitted changes, even if the request has been cancelled.
func discardChanges(ctx context.Context, api repo.API) error {
	_, err := api.Restore(context.WithoutCancel(ctx), repo.RestoreRequest{})
	return plumbing.Ignore(err, repo.ErrNothing)
}

func stageAndCommit(ctx context.Context, api repo.API, stage func() (message string, err error)) (object.Hash, error) {
	message, err := stage()
	if err != nil {
		return object.Hash{}, err
	}
	done, err := api.Commit(ctx, repo.CommitRequest{Message: message, Squashes: true})
	return done.Block, plumbing.Ignore(err, repo.ErrNothing)
}
