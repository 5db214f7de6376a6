package bucket

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"syscall"
	"time"

	"aergo/internal/backoff"
)

// Object stores, git remotes and web sites share one policy. A failure that may pass is retried for about
// seven seconds, in the client that has met it and nowhere above. If it stays, it is an ErrNoResponse or an
// ErrBusy, whose exit codes tell a script to run the command again. Every other failure is reported at once.
const (
	// Tries is the number of attempts at a request that keeps failing in a way that may pass.
	Tries = 14
	// FirstPause is the pause after the first attempt. It doubles, up to a second.
	FirstPause = 50 * time.Millisecond
	// retryTime ends the attempts early if each of them is slow.
	retryTime = 20 * time.Second
)

type transientError struct{ error }

func (e transientError) Unwrap() error { return e.error }

// Transient marks a failure that may pass, for [Retry].
func Transient(err error) error { return transientError{err} }

// Retry calls request until its error is not marked by [Transient], or the attempts are used up. Only tests
// pass another pause than FirstPause.
func Retry(ctx context.Context, pause time.Duration, request func() error) error {
	began := time.Now()
	for try := 1; ; try++ {
		err := request()
		if err == nil {
			return nil
		}
		failure, mayPass := errors.AsType[transientError](err)
		if !mayPass || ctx.Err() != nil {
			return cmp.Or(ctx.Err(), err)
		}
		if try == Tries || time.Since(began) > retryTime {
			return failure.error
		}
		if err := backoff.Sleep(ctx, backoff.Jitter(backoff.Delay(pause, 20*pause, try-1))); err != nil {
			return err
		}
	}
}

// IsTransientStatus reports whether a request that got an HTTP status may succeed a moment later.
func IsTransientStatus(status int) bool {
	switch status {
	case http.StatusRequestTimeout, http.StatusTooManyRequests:
		return true
	case http.StatusNotImplemented, http.StatusInsufficientStorage:
		return false
	}
	return status >= http.StatusInternalServerError
}

// IsTransientFault reports whether a request that got no complete answer may succeed a moment later. A
// machine without a network, an unknown name and a rejected certificate are not worth the wait.
func IsTransientFault(err error) bool {
	_, hasNoAddress := errors.AsType[*net.DNSError](err)
	_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return !hasNoAddress && !isUntrusted && !errors.Is(err, syscall.ENETUNREACH)
}

// isRejection reports whether err proves that a write has not happened, and that another would fail too.
func isRejection(err error) bool {
	return errors.Is(err, ErrRefused) || errors.Is(err, ErrOccupied) || errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
