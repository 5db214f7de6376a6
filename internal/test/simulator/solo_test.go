package simulator

import (
	"testing"

	"aergo/consensus"
	"aergo/consensus/solo"
	"aergo/repo/object"
)

// soloRules is the protocol of a chain with one owner, host 0.
type soloRules struct{ owner signer }

func (p soloRules) start(_ *world, host int, records []consensus.Record) (consensus.Engine, error) {
	cfg := solo.Config{
		Genesis: consensus.Genesis{ID: object.Sum([]byte("genesis")), TimeMillis: genesisAt, SlotMillis: slotMillis},
		Leader:  p.owner.public, CertifyEvery: 1, Verifier: verifier{},
	}
	if host == 0 {
		cfg.Signer = p.owner
	}
	return solo.New(cfg, records)
}

func (p soloRules) build(w *world, _ int, asked consensus.Produce) *consensus.BuildResult {
	h := asked.Header
	h.Content = object.Hash{byte(w.rng.IntN(256)), byte(w.rng.IntN(256))}
	return &consensus.BuildResult{Raw: h.Encode()}
}

func (p soloRules) filter(_ *world, _ int, s consensus.Send) []consensus.Send {
	return []consensus.Send{s}
}
func (p soloRules) valid(*consensus.Block) bool                             { return true }
func (p soloRules) validate(*world, int, *consensus.Block) bool             { return true }
func (p soloRules) honest(int) bool                                         { return true }
func (p soloRules) observe(*world, int, consensus.Output)                   {}
func (p soloRules) condense(*world, int) []consensus.Record                 { return nil }
func (p soloRules) join(*world, int, []consensus.Record) []consensus.Record { return nil }

// TestSoloEngineStaysSafeAndResumesAfterFaults runs the solo engine in the same simulated world as the other
// engines, with network faults, crashes and the same safety checks.
func TestSoloEngineStaysSafeAndResumesAfterFaults(t *testing.T) {
	for seed := range uint64(50) {
		w := newWorld(seed, soloRules{owner: newSigner(0)})
		w.now, w.slotMillis, w.genesisAt, w.genesis = genesisAt-slotMillis, slotMillis, genesisAt, object.Sum([]byte("genesis"))
		w.healAt = genesisAt + 40*slotMillis
		w.weather = weather{loss: 0.3, double: 0.2, late: 0.3, lateMilli: 5 * slotMillis, delay: slotMillis, calmDelay: slotMillis / 5}
		w.partitions = []partition{{from: genesisAt + 10*slotMillis, to: genesisAt + 20*slotMillis, side: []bool{true, false, false, true}}}
		for i := range 4 {
			h := &host{w: w, index: i, crashIn: int(seed)%30 + i, down: 3 * slotMillis, finalID: w.genesis}
			w.hosts = append(w.hosts, h)
			w.schedule(0, i, 0, bootEvent{})
		}
		w.run(w.healAt)
		stuck := w.top
		w.run(w.healAt + 10*slotMillis)
		for _, v := range w.violations {
			t.Errorf("seed %d: %s", seed, v)
		}
		for i, h := range w.hosts {
			if h.final <= stuck {
				t.Errorf("seed %d: host %d stands at height %d, where the network healed at %d", seed, i, h.final, stuck)
			}
		}
	}
}
