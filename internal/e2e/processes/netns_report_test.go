//go:build netns

package processes_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/internal/test/benchrun"
)

// faultReport collects the results of TestNetworkFaultsLoseNoAcknowledgedTransaction.
type faultReport struct {
	phases []*faultPhase
}

// faultPhase is a period in which the set of faults does not change.
type faultPhase struct {
	fault        string // describes the faults
	began, ended time.Time
	blocks       uint64        // blocks of the delegates' chain that became final
	longestStall time.Duration // longest time between two final blocks
	counts       map[sendMethod]faultCounts
}

// faultCounts counts the batches that clients sent, that were acknowledged, and that are present in the end.
type faultCounts struct{ tried, acknowledged, present int }

// count counts a batch towards the phase in which the client began to send it. there says whether the batch
// is present in the end.
func (r *faultReport) count(h *clientBatch, there bool) {
	for _, p := range r.phases {
		if h.began.After(p.ended) {
			continue
		}
		if p.counts == nil {
			p.counts = map[sendMethod]faultCounts{}
		}
		c := p.counts[h.method]
		c.tried++
		if h.err == nil {
			c.acknowledged++
		}
		if there {
			c.present++
		}
		p.counts[h.method] = c
		return
	}
}

func (r *faultReport) print() {
	out := new(bytes.Buffer)
	out.WriteString(`
*Between two* is the longest time from one final block to the next. The last columns have what clients began to hand in meanwhile: how
often, how often the answer was a success, and how often it is there in the end.

| what is wrong | seconds | final blocks | between two, s |`)
	for _, w := range sendMethods() {
		fmt.Fprintf(out, " `%s` |", w)
	}
	out.WriteString("\n|---|--:|--:|--:|" + strings.Repeat("--:|", len(sendMethods())) + "\n")
	var kinds []*faultPhase
	all := &faultPhase{fault: "all of it"}
	for _, p := range r.phases {
		i := slices.IndexFunc(kinds, func(k *faultPhase) bool { return k.fault == p.fault })
		if i < 0 {
			i, kinds = len(kinds), append(kinds, &faultPhase{fault: p.fault})
		}
		kinds[i].add(p)
		all.add(p)
	}
	for _, p := range append(kinds, all) {
		fmt.Fprintf(out, "| %s | %.1f | %d | %.1f |", p.fault, p.ended.Sub(p.began).Seconds(), p.blocks, p.longestStall.Seconds())
		for _, w := range sendMethods() {
			fmt.Fprintf(out, " %d / %d / %d |", p.counts[w].tried, p.counts[w].acknowledged, p.counts[w].present)
		}
		out.WriteString("\n")
	}
	fmt.Printf("\nEngine %s\n%s\n", *benchrun.OnlyEngine, out)
}

// add adds the figures of another phase with the same faults.
func (p *faultPhase) add(other *faultPhase) {
	p.ended = p.ended.Add(other.ended.Sub(other.began))
	p.blocks, p.longestStall = p.blocks+other.blocks, max(p.longestStall, other.longestStall)
	if p.counts == nil {
		p.counts = map[sendMethod]faultCounts{}
	}
	for w, c := range other.counts {
		sum := p.counts[w]
		p.counts[w] = faultCounts{sum.tried + c.tried, sum.acknowledged + c.acknowledged, sum.present + c.present}
	}
}
