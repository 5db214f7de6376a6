package remote

import (
	"errors"

	"aergo/internal/hint"
	"aergo/ops/renumber"
)

// keepAndReset returns the commands that take the current branch back to a commit, and keep its later work.
// That work may have reached a colleague, but the remote would refuse it from them too.
func keepAndReset(commit string) string {
	return "aergo branch after-" + commit + " && aergo reset --hard --force " + commit
}

// advisePusher gives a renumber.Error of the remote's merge a hint for the person who has pushed.
func advisePusher(err error) error {
	before, ok := renumber.ParseBefore(err)
	if !ok {
		return err
	}
	return hint.With(err, "run "+keepAndReset(before)+" && aergo sync; then make the later changes again with the new keys")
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
