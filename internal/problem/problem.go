package problem

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"aergo/internal/hint"
)

// Exit is a process exit code. The codes are part of the public interface (docs/reference/json.md).
type Exit int

// The exit codes.
const (
	ExitDone         Exit = 0
	ExitNo           Exit = 1 // the request was valid, but was declined
	ExitUsage        Exit = 2
	ExitNotFound     Exit = 3
	ExitNotPermitted Exit = 4
	ExitIntegrity    Exit = 5
	ExitNetwork      Exit = 6
	ExitBusy         Exit = 7
	ExitStorage      Exit = 8
	ExitRejected     Exit = 9  // a contract rejected the change
	ExitBug          Exit = 70 // an unexpected error
	ExitInterrupted  Exit = 130
)

// Kind describes a class of errors: how to recognize them, and how to report them.
type Kind struct {
	// ID identifies the kind in protocols. IDs are unique and are never reused.
	ID string
	// Sentinel is the error that all errors of the kind wrap. It is nil for kinds that are recognized in
	// another way.
	Sentinel error
	// Exit is the exit code of a command that fails with this kind.
	Exit Exit
	// Code is a word that scripts branch on; several kinds may share one.
	Code string
	// Summary says in plain language what happened. It is set for kinds whose errors contain only technical
	// details. See Message.
	Summary string
	// Hint says what to try; it may be empty.
	Hint string
	// Status is the HTTP status code, or 0 for the default status of Exit.
	Status int
}

var (
	// ErrUsage is wrapped by errors about invalid requests.
	ErrUsage = New("usage", "usage")
	// ErrLost is wrapped when the process that serves a repository disconnects before it has answered. The
	// request may or may not have taken effect.
	ErrLost = New("rpc.lost", "lost the connection to the daemon before it answered")
	// ErrStopping is wrapped when the process that serves a repository is shutting down. The request has not
	// taken effect.
	ErrStopping = New("rpc.stopping", "the daemon is stopping")
)

// Of returns the kind of err, which must not be nil. If err carries its own hint (see HintOf), that hint
// replaces the kind's. ctx is the context of the failed operation: cancellation counts as an interruption
// only if ctx is done. An error that matches no kind gets the kind whose ID is "bug".
func Of(ctx context.Context, err error) Kind {
	k := classify(ctx, err)
	hint := HintOf(err)
	if hint != "" && k.Exit == ExitBug {
		k.Summary = "" // an error with its own hint is not unexpected
	}

	k = explain(k, err)
	k.Hint = cmp.Or(hint, k.Hint)
	return k
}

func classify(ctx context.Context, err error) Kind {
	if errors.Is(err, context.Canceled) && ctx.Err() != nil {
		return interruptedKind()
	}
	if refused, ok := errors.AsType[refusal](err); ok {
		k := refusedKind()
		k.Hint = refused.RefusalHint()
		return k
	}
	meaning := meaningOf(err, runtime.GOOS)
	for _, k := range Kinds() {
		if k.Sentinel != nil && (errors.Is(err, k.Sentinel) || errors.Is(meaning, k.Sentinel)) {
			return k
		}
	}
	if _, ok := errors.AsType[remoteFailure](err); ok {
		return remoteKind()
	}
	return unexpectedKind()
}

// refusal is an error about a transaction that its table refuses.
type refusal interface {
	error
	RefusalHint() string
}

// remoteFailure is an error that the other side of a connection has reported.
type remoteFailure interface {
	error
	IsRemote()
}

// Kinds returns every kind of error, in the order in which an error is matched against the kinds' sentinel
// errors. A kind has no sentinel if the program does not link the package that declares the sentinel, or if
// errors of that kind are recognized in another way.
func Kinds() []Kind {
	all := slices.Concat(groups()...)
	for i := range all {
		if all[i].Sentinel == nil {
			all[i].Sentinel = sentinels[all[i].ID]
		}
	}
	return append(all, refusedKind(), remoteKind(), interruptedKind(), unexpectedKind())
}

// HTTP returns the HTTP status code for an error of this kind.
func (k Kind) HTTP() int {
	if k.Status != 0 {
		return k.Status
	}
	switch k.Exit {
	case ExitDone:
		return statusOK
	case ExitNo:
		return statusConflict
	case ExitUsage:
		return statusBadRequest
	case ExitNotFound:
		return statusNotFound
	case ExitNotPermitted:
		return statusForbidden
	case ExitNetwork:
		return statusBadGateway
	case ExitBusy:
		return statusServiceUnavailable
	case ExitStorage:
		return statusInsufficientStorage
	case ExitRejected:
		return statusUnprocessableEntity
	}
	return statusInternalServerError
}

// usageError reports an invalid request. It matches ErrUsage.
type usageError struct{ message string }

func (e *usageError) Error() string        { return e.message }
func (e *usageError) Is(target error) bool { return target == ErrUsage }

// Usagef returns an error that wraps ErrUsage and has a hint, which may be empty.
func Usagef(hint, format string, args ...any) error {
	return WithHint(hint, &usageError{fmt.Sprintf(format, args...)})
}

// WithHint wraps err with a hint. It returns nil if err is nil.
func WithHint(advice string, err error) error { return hint.With(err, advice) }

// HintOf returns the outermost non-empty hint in err's chain, or "" if there is none.
func HintOf(err error) string {
	var h interface {
		error
		Hint() string
	}
	for errors.As(err, &h) {
		if hint := h.Hint(); hint != "" {
			return hint
		}
		err = errors.Unwrap(h)
	}
	return ""
}

// HTTP statuses. Every layer imports this package, so it does not import net/http.
const (
	statusOK                    = 200
	statusBadRequest            = 400
	statusForbidden             = 403
	statusNotFound              = 404
	statusConflict              = 409
	statusRequestEntityTooLarge = 413
	statusUnprocessableEntity   = 422
	statusInternalServerError   = 500
	statusBadGateway            = 502
	statusServiceUnavailable    = 503
	statusInsufficientStorage   = 507
	statusClosed                = 499 // the client has disconnected
)
