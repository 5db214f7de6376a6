package plumbing_test

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo/editions"
)

// Each block must run on the runtime of its own edition. A later runtime would accept transactions that the
// releases of the block's edition refuse.
func TestEachEditionHasItsOwnRuntime(t *testing.T) {
	l, err := repotest.New(t).Inside().Ledger(t.Context())
	must.Do(t, err)
	for edition := range uint64(editions.Latest + 1) {
		got := l.Runtimes(edition).(interface{ Edition() uint64 }).Edition()
		if got != edition {
			t.Errorf("blocks of edition %d run by the rules of edition %d", edition, got)
		}
	}
}
