package remote

import (
	"cmp"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/ops/renumber"
	"aergo/repo/editions"
	"aergo/repo/ref"
)

// keepAndReset returns the commands that take the current branch back to a commit, and keep its later work.
// That work may have reached a colleague, but the remote would refuse it from them too.
func keepAndReset(commit string) string {
	return "aergo branch after-" + commit + " && aergo reset --hard --force " + commit
}

// advisePusher gives a remote's refusal a hint for the person who has pushed. The error's own hint is for
// someone who merges in the remote.
func advisePusher(r *plumbing.Repository, remote, target ref.Name, err error) error {
	if before := renumber.CommitBefore(err); before != "" {
		return hint.With(err, "run "+keepAndReset(before)+" && aergo sync; then make the later changes again with the new keys")
	}

	switch {
	case errors.Is(err, merging.ErrRepeatedCall):
		return hint.With(err, fmt.Sprintf("to leave it out and keep your later changes, run aergo fetch, aergo reset %s/%s and aergo sync",
			cmp.Or(remote, DefaultName), target))
	case errors.Is(err, merge.ErrLostRevert):
		return hint.With(err, "to keep the remote's values here and in every conflict, run aergo push --take-other; "+
			"if the call then still counts, reverse it with another call")
	case errors.Is(err, merging.ErrStrayRevert), errors.Is(err, merge.ErrWrongResult):
		return hint.With(err, "run aergo pull to merge here first, resolve the conflicts that aergo conflicts lists, then push again")
	case errors.Is(err, merging.ErrViolation):
		return hint.With(err, "change the rows or the definition here, run aergo commit, then push again")
	case errors.Is(err, branch.ErrUpgrade), editions.Of(r.Config().Edition).NeedsUpgrade && branch.FaultOf(err) == branch.FaultLater:
		return hint.With(err,
			"the remote's owner, or every delegate, must run aergo upgrade there with this version or a newer one; then push again")
	case errors.Is(err, branch.ErrUnknownExtension):
		return hint.With(err, "the commit is valid, but the remote runs an older version of aergo; ask its operator to install a newer one")
	}
	return err
}

// advisePuller gives a renumber.Error of a pull its hint. The remote's calls are accepted, so the local calls
// have to come after them.
func advisePuller(err error) error {
	var found *renumber.Error
	if !errors.As(err, &found) {
		return err
	}
	return hint.With(err, "run aergo sync, which has the remote give your own new rows other keys; if you may not push, run "+
		keepAndReset(found.Fork.Short())+" && aergo pull")
}
