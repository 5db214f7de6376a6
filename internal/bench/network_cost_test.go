package bench

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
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

// agreementSizes returns the numbers of delegates that are compared.
func agreementSizes() []int { return []int{4, 7, 10, 13, 16, 19, 21} }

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
			Genesis: g, Read: consensus.DecodeHeader, Verifier: key.NewCache(2 * delegates), Signer: k, Chains: hashchain.FixedChains(chains[i]),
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
		m, err := consensus.DecodeMessage(consensus.DecodeHeader, next.data)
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

const agreementPlot = "network-costs.svg"

// writeConsensusCosts writes the report's section on the cost of consensus, which refers to the plot.
func (r *networkReport) writeConsensusCosts(out *bytes.Buffer) {
	if len(r.costs) == 0 {
		return
	}
	fmt.Fprintf(out, `
## Costs of agreeing

What one delegate sends and computes for a block to become final, by how many delegates there are: engines with real keys in one process,
a block in every slot for %d rounds, every message sent to each of the others. Executing the blocks comes on top, and does not depend on it.

![Costs of a final block for each delegate](%s)

| delegates | messages | kB | processor ms |
|--:|--:|--:|--:|
`, agreementRounds, agreementPlot)
	for _, c := range r.costs {
		fmt.Fprintf(out, "| %d | %.0f | %.1f | %.2f |\n", c.delegates, c.messages, c.bytes/1000, millis(c.busy))
	}
}

// plot draws one panel for each kind of cost, with the number of delegates on the x-axis.
func (r *networkReport) plot() []byte {
	const width, height, gap, margin, top = 250, 170, 60, 50, 50
	panels := []struct {
		title, color string
		value        func(consensusCost) float64
	}{
		{"messages", "#1e88e5", func(c consensusCost) float64 { return c.messages }},
		{"kB", "#0b6e4f", func(c consensusCost) float64 { return c.bytes / 1000 }},
		{"processor ms", "#a23b72", func(c consensusCost) float64 { return millis(c.busy) }},
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="11" fill="#333">`+"\n",
		2*margin+len(panels)*(width+gap)-gap, top+height+40)
	b.WriteString(`<rect width="100%" height="100%" fill="#fff"/>` + "\n")
	for i, p := range panels {
		left, most := float64(margin+i*(width+gap)), 0.0
		for _, c := range r.costs {
			most = max(most, p.value(c))
		}
		across := func(n int) float64 { return left + float64(n)*width/float64(r.costs[len(r.costs)-1].delegates) }
		down := func(v float64) float64 { return top + height - v/most*height }
		fmt.Fprintf(&b, `<text x="%.0f" y="%d" font-size="13" font-weight="bold">%s for each delegate and final block</text>`+"\n",
			left, top-14, p.title)
		for part := range 5 {
			v := most * float64(part) / 4
			fmt.Fprintf(&b, `<path d="M%.1f %.1fh%d" stroke="#ddd"/><text x="%.1f" y="%.1f" text-anchor="end">%.3g</text>`+"\n",
				left, down(v), width, left-5, down(v)+4, v)
		}
		line := "M"
		for _, c := range r.costs {
			x, y := across(c.delegates), down(p.value(c))
			fmt.Fprintf(&b, `<circle cx="%.1f" cy="%.1f" r="3" fill="%s"/><text x="%.1f" y="%d" text-anchor="middle">%d</text>`+"\n",
				x, y, p.color, x, top+height+16, c.delegates)
			line += fmt.Sprintf("%.1f %.1fL", x, y)
		}
		fmt.Fprintf(&b, `<path d="%s" fill="none" stroke="%s" stroke-width="2"/>`+"\n", line[:len(line)-1], p.color)
	}
	b.WriteString("</svg>\n")
	return b.Bytes()
}

// writePlot writes the plot into the folder of the report file.
func (r *networkReport) writePlot(report string) error {
	if len(r.costs) == 0 {
		return nil
	}
	return os.WriteFile(filepath.Join(filepath.Dir(report), agreementPlot), r.plot(), 0o644)
}
