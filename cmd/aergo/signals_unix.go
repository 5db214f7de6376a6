//go:build unix

package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// interruptContext returns a context that is canceled by SIGINT or SIGTERM. A second signal terminates the
// process immediately. It also ignores SIGXFSZ, so that exceeding the file size limit is a write error, like
// a full disk, and does not kill the process.
func interruptContext(ctx context.Context) (context.Context, func()) {
	signal.Ignore(syscall.SIGXFSZ)
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}
