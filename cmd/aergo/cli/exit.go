package cli

import (
	"context"
	"errors"
	"regexp"
	"strings"

	"aergo/branch"
	"aergo/cmd/aergo/ui"
	"aergo/internal/problem"
	"aergo/ops/mempool"
	"aergo/repo/key"
)

// errorClass describes how an error is presented to the user.
type errorClass struct {
	Exit    problem.Exit
	Problem ui.Problem
	Silent  bool // the answer is on stdout already
}

// ErrNo ends a command whose answer, already given, is no.
var ErrNo = errors.New("no")

// Usagef returns an error about a command line that makes no sense, with a hint.
func Usagef(hint, format string, args ...any) error { return problem.Usagef(hint, format, args...) }

// WithHint gives an error a better hint than its kind has.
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

// Classify turns an error into an exit code, a word for scripts and a hint, by the table of
// internal/problem.
func Classify(ctx context.Context, err error) errorClass {
	if errors.Is(err, ErrNo) {
		return errorClass{Exit: problem.ExitNo, Silent: true}
	}
	k := problem.Of(ctx, err)
	message := k.Message(err)
	if k.Exit == problem.ExitInterrupted {
		message = strings.ReplaceAll(message, context.Canceled.Error(), "interrupted") // as people call it
		// Which object was being read at that moment is of no use to the user.
		message = regexp.MustCompile(`\b[a-z ]+ [0-9a-f]{8}: `).ReplaceAllString(message, "")
	}
	p := ui.Problem{
		Code: k.Code, Fault: string(branch.FaultOf(err)), Message: message,
		Hint: k.Hint, RetryAfterMillis: mempool.RetryAfter(err).Milliseconds(),
	}
	return errorClass{Exit: k.Exit, Problem: addCompleted(p, err)}
}
