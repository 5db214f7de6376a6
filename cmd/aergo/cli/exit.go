package cli

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/internal/problem"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/local"
)

// errorClass describes how an error is presented to the user.
type errorClass struct {
	Exit    problem.Exit
	Problem ui.Problem
	Silent  bool // print nothing: the answer is already on stdout
}

// ErrNo is returned by a command that has printed a negative answer. It sets the exit code and prints no
// message.
var ErrNo = errors.New("no")

// Usagef returns an error for an invalid command line, with a hint.
func Usagef(hint, format string, args ...any) error { return problem.Usagef(hint, format, args...) }

// WithHint attaches a hint to err, overriding the default hint for its kind.
func WithHint(hint string, err error) error { return problem.WithHint(hint, err) }

// WithDefaultHint gives an error a hint, unless it has one already, as an error from a server may.
func WithDefaultHint(hint string, err error) error {
	if problem.HintOf(err) != "" {
		return err
	}
	return WithHint(hint, err)
}

// LacksKey reports whether an error is about a missing signing key.
func LacksKey(err error) bool { return errors.Is(err, key.ErrNoKey) }

// explainMissingKey improves an error about a missing key in two cases in which no key was lost, as the usual
// hint assumes. At a network's node the daemon has the key that seals blocks, so the real obstacle is that
// the daemon is stopped. And a user who has taken a name that the repository does not know has no key yet.
func explainMissingKey(ctx context.Context, r repo.API, user local.User, err error) error {
	if !LacksKey(err) {
		return err
	}
	if _, missing := user.Keys().Load(ctx, user.Identity); !LacksKey(missing) {
		if n, failed := r.Network(ctx); failed == nil && !n.Running {
			return WithHint("start aergo daemon here, as the user who has the node's key",
				fmt.Errorf("this node's daemon is not running: %w", err))
		}
		return err
	}

	d, failed := r.Directory(ctx)
	isKnown := slices.ContainsFunc(d.Identities, func(i directory.Identity) bool { return i.Name == user.Identity })
	if failed != nil || isKnown || d.Owner.Name == user.Identity {
		return err
	}
	return WithDefaultHint("you have no key for the name "+user.Identity+" yet; run aergo directory key to create one, "+
		"or set AERGO_IDENTITY to an identity whose key you have", err)
}

// Classify maps an error to an exit code, an error code for scripts and a hint, using the table in
// internal/problem.
func Classify(ctx context.Context, err error) errorClass {
	if errors.Is(err, ErrNo) {
		return errorClass{Exit: problem.ExitNo, Silent: true}
	}
	k := problem.Of(ctx, err)
	message := k.Message(err)
	if k.Exit == problem.ExitInterrupted {
		message = strings.ReplaceAll(message, context.Canceled.Error(), "interrupted") // the word that users know
		// Remove the kind and hash of the object that was being read at the interrupt, which are of no use to
		// the user.
		message = regexp.MustCompile(`\b[a-z ]+ [0-9a-f]{8}: `).ReplaceAllString(message, "")
	}
	p := ui.Problem{
		Code: k.Code, Fault: string(branch.FaultOf(err)), Message: message,
		Hint: k.Hint, RetryAfterMillis: mempool.RetryAfter(err).Milliseconds(),
	}
	return errorClass{Exit: k.Exit, Problem: addCompleted(p, err)}
}
