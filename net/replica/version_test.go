package replica

import (
	"context"
	"errors"
	"testing"

	"aergo/internal/test/must"
)

func TestOldDelegatesConfirmNothingAndGetNoTransaction(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.member("d3").lacksReqFinal.Store(true)
		w.startAll()
		node := w.member("d0").node
		check := func(wantCurrent, wantVersions error, wantProducers int) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), 20*slot)
			defer cancel()
			if err := node.AwaitCurrent(ctx); !errors.Is(err, wantCurrent) {
				t.Errorf("AwaitCurrent gives %v, want %v", err, wantCurrent)
			}
			w.pass(2 * slot) // for the answers beyond the quorum
			if err := node.CheckVersions(); !errors.Is(err, wantVersions) {
				t.Errorf("CheckVersions gives %v, want %v", err, wantVersions)
			}
			all, err := node.Producers(t.Context())
			must.Do(t, err)
			if len(all) != wantProducers {
				t.Errorf("%d producers, want %d", len(all), wantProducers)
			}
		}
		check(nil, nil, 3)

		w.member("d2").isStarting.Store(true)
		check(context.DeadlineExceeded, nil, 3)
		w.member("d2").isStarting.Store(false)

		w.member("d2").lacksReqFinal.Store(true)
		check(context.DeadlineExceeded, errTooOld, 2)

		w.member("d2").lacksReqFinal.Store(false)
		w.member("d3").lacksReqFinal.Store(false)
		check(nil, nil, 4)
	})
}
