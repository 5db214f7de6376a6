package simulator

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"aergo/consensus"
	"aergo/repo/object"
)

// forgetfulRules starts each engine of consensus/instant with its stored lock erased.
type forgetfulRules struct{ *instantRules }

func (r forgetfulRules) start(w *world, host int, records []consensus.Record) (consensus.Engine, error) {
	records = slices.Clone(records)
	for i, record := range records {
		if record.Kind != consensus.RecordVoteState {
			continue
		}

		lock, err := decodeLock(record.Data)
		if err != nil {
			return nil, err
		}
		stored := object.AppendUint(object.AppendHash(nil, lock.block), lock.round)
		erased := object.AppendUint(object.AppendHash(nil, object.Hash{}), lock.round)
		records[i].Data = bytes.Replace(record.Data, stored, erased, 1)
	}
	return r.instantRules.start(w, host, records)
}

// TestForgottenLockIsFound requires the simulator to notice a lost lock within a few small clusters.
func TestForgottenLockIsFound(t *testing.T) {
	const clusters = 20
	for seed := range uint64(clusters) {
		c := newCluster(newPlan(seed, Options{Engine: "instant", Delegates: 4}))
		r, err := newInstantRules(c, true)
		if err != nil {
			t.Fatal(err)
		}

		report := c.runPrompt(forgetfulRules{r})
		if strings.Contains(report.String(), "does not restore its whole promise") {
			return
		}
	}
	t.Errorf("none of %d clusters noticed the lost lock", clusters)
}

// TestViolationWhileHostsAreDown requires a run to report its violation, and not to panic, if the violation
// ends the run while hosts are down.
func TestViolationWhileHostsAreDown(t *testing.T) {
	_, w := newFaultlessCluster(4, 10)
	w.failf("planted")
	w.await("an idle host", 1, func() bool { return engineOf(w, 0).View().Rests })
	if len(w.violations) != 1 {
		t.Errorf("violations: %q, want only the planted violation", w.violations)
	}
}
