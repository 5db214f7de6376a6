//go:build !unix

package main

import (
	"context"
	"os"
	"os/signal"
)

// interruptContext returns a context that is canceled by an interrupt signal. A second signal terminates the
// process immediately.
func interruptContext(ctx context.Context) (context.Context, func()) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}
