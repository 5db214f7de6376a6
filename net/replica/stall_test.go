package replica

import (
	"testing"
	"testing/synctest"
	"time"

	"aergo/net/transfer"
	"aergo/repo"
)

var _ meteredRemote = (*transfer.Client)(nil)

// tricklingRemote receives bytes at a steady rate for some time.
type tricklingRemote struct {
	repo.Remote
	began     time.Time
	lasts     time.Duration
	perSecond float64
}

func (r tricklingRemote) ReceivedBytes() uint64 {
	return uint64(min(time.Since(r.began), r.lasts).Seconds() * r.perSecond)
}

func TestADownloadEndsWhenItStalls(t *testing.T) {
	for name, c := range map[string]struct {
		perSecond   float64
		lasts, want time.Duration
	}{
		"silent":      {0, time.Hour, fetchWait},
		"keep-alives": {10, time.Hour, fetchWait},
		"slow":        {100_000, time.Minute, time.Minute + fetchWait},
		"endless":     {100_000, time.Hour, maxDownload},
	} {
		synctest.Test(t, func(t *testing.T) {
			from := tricklingRemote{began: time.Now(), lasts: c.lasts, perSecond: c.perSecond}
			ctx, stop := untilStalled(t.Context(), from, fetchWait)
			defer stop()

			<-ctx.Done()
			if got := time.Since(from.began); (got - c.want).Abs() > time.Second {
				t.Errorf("%s: it ends after %s, want %s", name, got, c.want)
			}
		})
	}
}
