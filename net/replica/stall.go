package replica

import (
	"context"
	"time"

	"aergo/internal/backoff"
	"aergo/repo"
)

const (
	// minProgressBytes is the least that a download must receive within each wait period to count as
	// progress. It exceeds the traffic of keep-alives.
	minProgressBytes = 16 << 10
	// maxDownload limits the total time of a download, since a faulty peer could send just enough to prolong
	// it forever. The next attempt resumes the download.
	maxDownload = 10 * time.Minute
	// progressChecks is the number of times per wait period that a download's progress is checked.
	progressChecks = 16
)

// meteredRemote is a remote that counts bytes while they arrive, as a transfer.Client does.
type meteredRemote interface{ ReceivedBytes() uint64 }

// untilStalled returns a context that is canceled when a download from a remote has made no progress for the
// duration wait. A large block can thus cross a slow connection, while a silent peer is abandoned quickly. If
// the remote does not count bytes, wait is a plain timeout.
func untilStalled(ctx context.Context, from repo.Remote, wait time.Duration) (context.Context, context.CancelFunc) {
	meter, isMetered := from.(meteredRemote)
	if !isMetered {
		return context.WithTimeout(ctx, wait)
	}

	ctx, cancel := context.WithTimeout(ctx, maxDownload)
	counted, lastProgress := meter.ReceivedBytes(), time.Now()
	go func() {
		defer cancel()
		for time.Since(lastProgress) < wait && backoff.Sleep(ctx, wait/progressChecks) == nil {
			if received := meter.ReceivedBytes(); received-counted >= minProgressBytes {
				counted, lastProgress = received, time.Now()
			}
		}
	}()
	return ctx, cancel
}
