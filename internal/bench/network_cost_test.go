package bench

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/consensus/hashchain"
	"aergo/repo/key"
	"aergo/repo/object"
)

// agreementRounds is the number of consensus rounds that are measured. Every slot has a block.
const agreementRounds = 20

// BenchmarkAgreement prints how the cost of a final block grows with the number of delegates.
func BenchmarkAgreement(b *testing.B) {
	for _, n := range []int{4, 7, 10, 13, 16, 19, 21} {
		c := measureAgreement(b, n)
		fmt.Printf("%d delegates: each sends %.0f messages and %.0f bytes, and computes for %s\n", c.delegates, c.messages, c.bytes, c.busy)
	}
}

// consensusCost is the cost for each delegate of making one block final. It excludes executing the block.
type consensusCost struct {
	delegates int
	messages  float64 // messages sent, counted per receiver
	bytes     float64
	busy      time.Duration
}

// engineCluster runs the consensus engines of several delegates in one process, with real keys and a
// simulated clock. Messages arrive without delay.
type engineCluster struct {
	b        *testing.B
	engines  []*dpos.Engine
	inFlight []delivery
	cost     consensusCost
	final    uint64
}

type delivery struct {
	from, to int
	data     []byte
}

// measureAgreement runs consensus among the given number of delegates, and returns its cost.
func measureAgreement(b *testing.B, delegates int) consensusCost {
	g := &dpos.Genesis{
		Lineage: object.Sum([]byte("lineage")), Branch: object.Sum([]byte("branch")), ID: object.Sum([]byte("genesis")), TimeMillis: 1_000_000,
		Params: dpos.Params{SlotMillis: 1000, ToleranceMillis: 100, Seats: delegates, TermRounds: 10, WindowRounds: 1, CertifyEvery: 1},
	}
	var keys []key.Private
	var chains []*hashchain.Chain
	for i := range delegates {
		k := key.FromSeed([key.SeedSize]byte{byte(i), 1})
		keys, chains = append(keys, k), append(chains, hashchain.New(hashchain.Seed(k, g.Lineage, 0), 2*agreementRounds))
		g.Candidates = append(g.Candidates, dpos.Registration{Key: k.Public(), Anchor: chains[i].Anchor(), Stake: 100})
	}
	a := &engineCluster{b: b, cost: consensusCost{delegates: delegates}}
	for i, k := range keys {
		engine, err := dpos.New(dpos.Config{
			Genesis: g, Verifier: key.NewCache(2 * delegates), Signer: k, Chains: hashchain.FixedChains(chains[i]),
		}, nil)
		if err != nil {
			b.Fatal(err)
		}
		a.engines = append(a.engines, engine)
	}
	const ticks = 8
	before := processorTime(b)
	for t := range uint64(agreementRounds * (delegates + 1) * ticks) {
		for i := range a.engines {
			a.step(i, consensus.Tick{NowMillis: g.TimeMillis + t*g.Params.SlotMillis/ticks})
		}
		a.deliver()
	}
	if a.final == 0 {
		b.Fatalf("%d delegates agree on nothing", delegates)
	}
	each := float64(a.final) * float64(delegates)
	return consensusCost{
		delegates: delegates, messages: a.cost.messages / each, bytes: a.cost.bytes / each,
		busy: time.Duration(float64(processorTime(b)-before) / each),
	}
}

// deliver delivers all queued messages, including the messages that they cause.
func (a *engineCluster) deliver() {
	for len(a.inFlight) > 0 {
		next := a.inFlight[0]
		a.inFlight = a.inFlight[1:]
		m, err := consensus.DecodeMessage(next.data)
		if err != nil {
			a.b.Fatal(err)
		}
		a.step(next.to, consensus.Delivery{From: consensus.Peer(next.from + 1), Message: m})
	}
}

// step feeds an input to engine i, carries out the engine's outputs, and feeds their results back to it.
func (a *engineCluster) step(i int, in consensus.Input) {
	var next []consensus.Input
	var synced uint64
	for _, out := range a.engines[i].Step(in) {
		switch out := out.(type) {
		case consensus.Write:
			synced = out.Number
		case consensus.Send:
			data := consensus.EncodeMessage(out.Message)
			for to := range a.engines {
				if to != i && (out.To == consensus.Everyone || out.To == consensus.Peer(to+1)) {
					a.inFlight = append(a.inFlight, delivery{i, to, data})
					a.cost.messages, a.cost.bytes = a.cost.messages+1, a.cost.bytes+float64(len(data))
				}
			}
		case consensus.Produce:
			h := out.Header
			h.Content, h.Operations = object.Sum(fmt.Appendf(nil, "content %d", h.Slot)), consensus.HashBody(out.Body)
			next = append(next, consensus.BuildResult{Raw: h.Encode(), Body: out.Body})
		case consensus.Execute:
			next = append(next, consensus.ExecuteResult{ID: out.Block.ID, Valid: true})
		case consensus.FinalityEvent:
			a.final = max(a.final, out.Height)
		}
	}
	if synced > 0 {
		next = append(next, consensus.SyncResult{Write: synced})
	}
	for _, in := range next {
		a.step(i, in)
	}
}

func processorTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
