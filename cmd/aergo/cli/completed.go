package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// maxCompleted bounds the list of changes in an error message.
const maxCompleted = 6

// partialError is the error of a command that had made changes before it failed.
type partialError struct {
	error
	done []string
}

func (e *partialError) Unwrap() error { return e.error }

// WithCompleted attaches to an error the changes that the command has already made in a repository.
func WithCompleted(ctx context.Context, r repo.API, err error) error {
	// The list of completed changes matters most after an interrupt, so ignore the cancellation of ctx, but
	// do not wait long for a daemon.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	entries, _ := r.CommandOperations(ctx) // the command's own error matters more
	if i := slices.IndexFunc(entries, func(e oplog.Entry) bool { return e.Verb == "undo" && e.First != 0 }); i >= 0 {
		entries = entries[:i] // the command has taken its steps back
	}
	if len(entries) == 0 {
		return err
	}

	done := slices.Compact(lists.Map(entries, describeOperation))
	slices.Reverse(done)
	if more := len(done) - maxCompleted; more > 0 {
		done = append(done[:maxCompleted], Count(more, "more step", "")+" (see aergo op log)")
	}
	return &partialError{err, done}
}

// addCompleted adds to p the completed changes that WithCompleted attached to err. Error messages are written
// for a single operation, and some promise that nothing was changed, so that promise is removed.
func addCompleted(p ui.Problem, err error) ui.Problem {
	partial, ok := errors.AsType[*partialError](err)
	if !ok {
		return p
	}
	const unchangedNote = "nothing was changed"
	remove := strings.NewReplacer("; "+unchangedNote, "", ": "+unchangedNote, "", unchangedNote+"; ", "")
	p.Message = remove.Replace(p.Message)
	p.Hint = remove.Replace(p.Hint)
	p.Done = partial.done
	return p
}

// describeOperation returns a phrase such as "committed block 3f2a9c1e to master".
func describeOperation(e oplog.Entry) string {
	for _, change := range e.Refs {
		kind, name, _ := strings.Cut(change.Name, "/")
		var b ref.Branch
		switch {
		case kind == "remotes" && e.Verb == "push":
			return "pushed to " + name
		case kind == "remotes" && e.Verb == "fetch":
			return "fetched " + name
		case kind != "branches" || e.Verb == "push" || json.Unmarshal(change.After, &b) != nil:
			continue
		case len(change.Before) == 0:
			return "created branch " + name
		case e.Verb == "merge" || e.Verb == "pull":
			return fmt.Sprintf("merged into %s, now at %s", name, b.Head.Short())
		default:
			return fmt.Sprintf("committed %s to %s", b.Head.Short(), name)
		}
	}
	if len(e.Refs) == 0 && len(e.Pools) > 0 {
		return "updated the uncommitted changes of " + e.Pools[0].Name
	}
	return "finished the step " + e.Verb
}
