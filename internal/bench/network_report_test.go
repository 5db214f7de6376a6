package bench

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"
)

// networkReport collects the measurements of networks under load and writes them as a Markdown page.
type networkReport struct {
	load      string // load average at the start of the run
	rounds    []timeRound
	figures   []networkFigures
	joined    *joinTimes
	failovers []*failover
	costs     []consensusCost

	roundsLoad string // load average after the rounds
}

func newNetworkReport() *networkReport { return &networkReport{load: LoadAverage()} }

// measure puts loads on a contestant, one after the other.
func (r *networkReport) measure(b *testing.B, c contestant, loads []networkLoad) {
	var height uint64
	for _, l := range loads {
		if *onlyLoad != "" && l.name != *onlyLoad {
			continue
		}
		through := c
		if own, ok := c.(*cluster); ok && l.gathered {
			through = own.withGatherers(b)
		}
		f := runNetwork(b, through, l, height)
		if f.perSecond == 0 {
			b.Fatalf("%s, %s: no block with rows in %s", c.Name(), l.name, l.duration)
		}
		r.figures, height = append(r.figures, f), f.height
	}
}

// print shows the report, and writes it to the file that AERGO_NETWORK_REPORT names.
func (r *networkReport) print(b *testing.B) {
	var out bytes.Buffer
	r.head(&out)
	r.processorTime(&out)
	r.writeLikeForLike(&out)
	r.writeBatches(&out)
	r.writeGathered(&out)
	r.table(&out)
	r.writeFailovers(&out)
	r.writeJoinTimes(&out)
	r.writeConsensusCosts(&out)
	for _, f := range r.figures {
		b.ReportMetric(f.perSecond, metricName(f.contestant+" "+f.load)+"-rows/s")
	}
	fmt.Printf("\n%s\n", out.Bytes())
	if path := os.Getenv("AERGO_NETWORK_REPORT"); path != "" {
		if err := os.WriteFile(path, out.Bytes(), 0o644); err != nil {
			b.Fatal(err)
		}
		if err := r.writePlot(path); err != nil {
			b.Fatal(err)
		}
	}
}

func (r *networkReport) head(out *bytes.Buffer) {
	fmt.Fprintf(out, `# Networks beside CometBFT's

Written by `+"`make bench`"+` (`+"`go test -run '^$' -bench 'Network$' ./internal/bench`"+`).

%d validators, each a process, and their clients share this machine and talk over its loopback. Rows of %d bytes, key and value,
are submitted for %s after %s of warming up. Times are from the moment when a row was to be submitted: until a validator answered for
it, until it was in a block, and until that was final. Processors are those that the validators kept busy, without the clients.

- Machine: %s
- System: %s, %s
- Load when the run began: %s; when it ended: %s. %s
`,
		networkValidators, networkRowBytes, *networkTime, networkWarmUp(), DescribeMachine(), FirstLine("/proc/sys/kernel/osrelease"), runtime.Version(),
		r.load, LoadAverage(), priority())
}

func (r *networkReport) table(out *bytes.Buffer) {
	out.WriteString(`
## Every load

| network | load | rows a second | blocks | answered ms | p99 | in a block ms | p99 | final ms | p99 | processors | MiB |
|---|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|
`)
	ms := func(d time.Duration) string { return formatFigure(millis(d)) }
	for _, f := range r.figures {
		fmt.Fprintf(out, "| %s | %s | %s | %d | %s | %s | %s | %s | %s | %s | %.2f | %s |\n",
			f.contestant, f.load, formatFigure(f.perSecond), f.blocks,
			ms(f.answered.median), ms(f.answered.p99), ms(f.included.median), ms(f.included.p99), ms(f.final.median), ms(f.final.p99),
			f.processors, formatFigure(mebi(f.rssBytes)))
	}
}

// writeLikeForLike compares the networks on the same work: each row is a transaction that is submitted alone.
func (r *networkReport) writeLikeForLike(out *bytes.Buffer) {
	peers := r.filter(func(f *networkFigures) bool { return f.load == allLoad && !r.hasBatchLoad(f.contestant) })
	out.WriteString(`
## Like for like

Each row is a transaction that is submitted alone. In aergo its author signs it; CometBFT's key-value application knows no signatures.

| network | rows a second, at most |`)
	for _, p := range peers {
		fmt.Fprintf(out, " times %s |", p.contestant)
	}
	out.WriteString(" final after ms, at 200 rows a second |\n|---|--:|" + strings.Repeat("--:|", len(peers)) + "--:|\n")
	for _, f := range r.filter(func(f *networkFigures) bool { return f.load == allLoad }) {
		fmt.Fprintf(out, "| %s | %s |", f.contestant, formatFigure(f.perSecond))
		for _, p := range peers {
			fmt.Fprintf(out, " %.2f |", f.perSecond/p.perSecond)
		}
		for _, s := range r.filter(func(s *networkFigures) bool { return s.contestant == f.contestant && s.load == steadyLoad }) {
			fmt.Fprintf(out, " %s |", formatFigure(millis(s.final.median)))
		}
		out.WriteString("\n")
	}
}

// writeBatches shows the gain from signing many rows together, which only some networks can do.
func (r *networkReport) writeBatches(out *bytes.Buffer) {
	all := r.filter(func(f *networkFigures) bool { return f.load == batchLoad })
	if len(all) == 0 {
		return
	}
	fmt.Fprintf(out, `
## What batches gain

An author who has many rows signs them as one batch. CometBFT's key-value application takes one row a transaction, so this compares
aergo with itself alone.

| network | rows a second, one a signature | %d a signature | times |
|---|--:|--:|--:|
`, rowsPerBatch)
	for _, f := range all {
		for _, one := range r.filter(func(one *networkFigures) bool { return one.contestant == f.contestant && one.load == allLoad }) {
			fmt.Fprintf(out, "| %s | %s | %s | %.1f |\n", f.contestant, formatFigure(one.perSecond), formatFigure(f.perSecond), f.perSecond/one.perSecond)
		}
	}
}

// writeGathered compares aergo, with single rows gathered into batches automatically, against the networks
// that use no signatures.
func (r *networkReport) writeGathered(out *bytes.Buffer) {
	all := r.filter(func(f *networkFigures) bool { return f.load == gatheredLoad })
	if len(all) == 0 {
		return
	}
	peers := r.filter(func(f *networkFigures) bool { return f.load == allLoad && !r.hasBatchLoad(f.contestant) })

	fmt.Fprintf(out, `
## Rows that are gathered

%d callers each submit a row and wait for its receipt. Those of one daemon share a [client that gathers](../reference/go.md#single-rows), so a daemon gets
many rows in one request, and signs them. CometBFT gets a request for each row.

| network | rows a second |`, gatheringLoad().clients)
	for _, p := range peers {
		fmt.Fprintf(out, " times %s |", p.contestant)
	}
	out.WriteString("\n|---|--:|" + strings.Repeat("--:|", len(peers)) + "\n")

	for _, f := range all {
		fmt.Fprintf(out, "| %s | %s |", f.contestant, formatFigure(f.perSecond))
		for _, p := range peers {
			fmt.Fprintf(out, " %.2f |", f.perSecond/p.perSecond)
		}
		out.WriteString("\n")
	}
}

// hasBatchLoad reports whether a contestant was measured with batches.
func (r *networkReport) hasBatchLoad(contestant string) bool {
	return len(r.filter(func(f *networkFigures) bool { return f.contestant == contestant && f.load == batchLoad })) > 0
}

// filter returns the figures for which wanted returns true.
func (r *networkReport) filter(wanted func(f *networkFigures) bool) []*networkFigures {
	var out []*networkFigures
	for i := range r.figures {
		if wanted(&r.figures[i]) {
			out = append(out, &r.figures[i])
		}
	}
	return out
}

// TestNetworksAreComparedAlike checks that the report compares networks under the same load, and keeps the
// results with batches out of that comparison.
func TestNetworksAreComparedAlike(t *testing.T) {
	r := networkReport{figures: []networkFigures{
		{contestant: "ours", load: allLoad, perSecond: 100}, {contestant: "ours", load: steadyLoad, final: latencies{median: time.Second}},
		{contestant: "ours", load: batchLoad, perSecond: 5000},
		{contestant: "theirs", load: allLoad, perSecond: 200},
		{contestant: "theirs", load: steadyLoad, final: latencies{median: 2 * time.Second}},
	}}
	var alike, batches bytes.Buffer
	r.writeLikeForLike(&alike)
	r.writeBatches(&batches)
	for _, want := range []string{"| ours | 100 | 0.50 | 1000 |\n", "| theirs | 200 | 1.00 | 2000 |\n"} {
		if !strings.Contains(alike.String(), want) {
			t.Errorf("no %q in %s", want, &alike)
		}
	}
	if want := "| ours | 100 | 5000 | 50.0 |\n"; !strings.Contains(batches.String(), want) || strings.Contains(alike.String(), "5000") {
		t.Errorf("no %q in %s, or batches in %s", want, &batches, &alike)
	}
}
