package problem

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// Exit is the exit code of a process, part of the interface (docs/reference/json.md).
type Exit int

// The exit codes.
const (
	ExitDone         Exit = 0
	ExitNo           Exit = 1 // the answer is no
	ExitUsage        Exit = 2
	ExitNotFound     Exit = 3
	ExitNotPermitted Exit = 4
	ExitIntegrity    Exit = 5
	ExitNetwork      Exit = 6
	ExitBusy         Exit = 7
	ExitStorage      Exit = 8
	ExitRejected     Exit = 9  // by a contract
	ExitBug          Exit = 70 // an error that nobody foresaw
	ExitInterrupted  Exit = 130
)

// Kind is a kind of error: what it is recognised by, and what it means.
type Kind struct {
	// ID names the kind in a protocol. No two kinds share one, and none is given twice.
	ID string
	// Sentinel is what errors of the kind wrap; nil for kinds that are recognised otherwise.
	Sentinel error
	// Exit is the exit code of a command that ends so.
	Exit Exit
	// Code is a word that scripts branch on; several kinds may share one.
	Code string
	// Summary says in the user's words what happened, if errors of the kind have only technical details to
	// tell. See Message.
	Summary string
	// Hint says what to try; it may be empty.
	Hint string
	// Status is the status of an answer over HTTP, 0 for the usual one of Exit.
	Status int
}

var (
	// ErrUsage is wrapped by requests that make no sense.
	ErrUsage = New("usage", "usage")
	// ErrLost is wrapped when the process that serves a repository goes away before it has
	// answered. What was asked may have happened.
	ErrLost = New("rpc.lost", "lost the connection to the daemon before it answered")
	// ErrStopping is wrapped when that process is about to stop. What was asked has not
	// happened.
	ErrStopping = New("rpc.stopping", "the daemon is stopping")
)

// Of returns the kind of an error, with the hint that the error has of its own, if any: the
// outermost method Hint() string that answers. Cancellation counts as an interruption if
// ctx, which is that of the work that failed, is done. An error that nobody foresaw is of
// the kind whose ID is "bug". err is not nil.
func Of(ctx context.Context, err error) Kind {
	k := recognise(ctx, err)
	hint := HintOf(err)
	if hint != "" && k.Exit == ExitBug {
		k.Summary = "" // an error with advice of its own was foreseen
	}

	k = explain(k, err)
	if hint != "" {
		k.Hint = hint
	}
	return k
}

func recognise(ctx context.Context, err error) Kind {
	if errors.Is(err, context.Canceled) && ctx.Err() != nil {
		return interruptedKind()
	}
	if refused, ok := errors.AsType[refusal](err); ok {
		k := refusedKind()
		k.Hint = refused.RefusalHint()
		return k
	}
	for _, k := range Kinds() {
		if k.Sentinel != nil && errors.Is(err, k.Sentinel) {
			return k
		}
	}
	if _, ok := errors.AsType[remoteFailure](err); ok {
		return remoteKind()
	}
	return unforeseenKind()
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

// Kinds returns every kind, in the order in which errors are compared with their sentinels. A kind has no
// sentinel if the program does not link the package that declares it, or if it is recognized otherwise.
func Kinds() []Kind {
	all := slices.Concat(groups()...)
	for i := range all {
		if all[i].Sentinel == nil {
			all[i].Sentinel = sentinels[all[i].ID]
		}
	}
	return append(all, refusedKind(), remoteKind(), interruptedKind(), unforeseenKind())
}

// HTTP returns the status of an answer that reports an error of this kind.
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

// usageError is a request that makes no sense.
type usageError struct{ message string }

func (e *usageError) Error() string        { return e.message }
func (e *usageError) Is(target error) bool { return target == ErrUsage }

// Usagef returns an error that wraps ErrUsage and has a hint, which may be empty.
func Usagef(hint, format string, args ...any) error {
	return WithHint(hint, &usageError{fmt.Sprintf(format, args...)})
}

// hintedError is an error with a better hint than its kind has.
type hintedError struct {
	hint string
	err  error
}

func (e *hintedError) Error() string { return e.err.Error() }
func (e *hintedError) Unwrap() error { return e.err }
func (e *hintedError) Hint() string  { return e.hint }

// WithHint gives an error a hint of its own, and nil for nil.
func WithHint(hint string, err error) error {
	if err == nil {
		return nil
	}
	return &hintedError{hint, err}
}

// HintOf returns the outermost hint among an error and what it wraps.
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
	statusClosed                = 499 // the client has gone away
)
