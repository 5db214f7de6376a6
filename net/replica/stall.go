package replica

import (
	"context"
	"time"

	"aergo/repo"
)

const (
	// minProgressBytes must arrive within each wait for a download to go on. Keep-alives are less.
	minProgressBytes = 16 << 10
	// maxDownload ends even a download that advances, since a faulty peer could send just enough for ever.
	// The next attempt resumes it.
	maxDownload = 10 * time.Minute
	// progressChecks is how often a download is looked at within each wait.
	progressChecks = 16
)

// meteredRemote is a remote that counts bytes while they arrive, as a transfer.Client does.
type meteredRemote interface{ ReceivedBytes() uint64 }

// untilStalled returns a context that ends when a download from a remote has made no progress for the time
// wait. So a large block gets through a slow connection, and a silent peer is still given up soon.
func untilStalled(ctx context.Context, from repo.Remote, wait time.Duration) (context.Context, context.CancelFunc) {
	meter, isMetered := from.(meteredRemote)
	if !isMetered {
		return context.WithTimeout(ctx, wait)
	}

	ctx, cancel := context.WithTimeout(ctx, maxDownload)
	counted, lastProgress := meter.ReceivedBytes(), time.Now()
	go func() {
		defer cancel()
		ticker := time.NewTicker(wait / progressChecks)
		defer ticker.Stop()

		for time.Since(lastProgress) < wait {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
			if received := meter.ReceivedBytes(); received-counted >= minProgressBytes {
				counted, lastProgress = received, time.Now()
			}
		}
	}()
	return ctx, cancel
}
