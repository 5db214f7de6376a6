//go:build long

package replica

import (
	"fmt"
	"testing"
	"time"

	"aergo/consensus/directory"
)

// TestLongFinalWithinTheBound submits a batch at each node in turn, both when the network is idle and right
// after other work. Each batch must become final within the time that docs/operating/networks.md promises.
func TestLongFinalWithinTheBound(t *testing.T) {
	for _, engine := range directory.Engines() {
		t.Run(engine, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) {
				w := newGoverned(t, engine, 4)
				w.member("d0").submit("all are there")
				w.awaitAgreement(2)

				rules := w.member("d0").node.rules.Load()
				bound := 2 * rules.slot
				if engine == directory.DPoS {
					bound = 3 * time.Duration(rules.Genesis().RoundSlots) * rules.slot
				}

				for i, name := range w.names {
					<-time.After(time.Duration(i) * 7 * rules.slot / 2)
					began := time.Now()
					w.member(name).submit(fmt.Sprint("row ", i))
					w.awaitAgreement(3 + i)
					if took := time.Since(began); took > bound {
						t.Errorf("at %s it is final after %s, at most %s", name, took, bound)
					}
				}
			})
		})
	}
}
