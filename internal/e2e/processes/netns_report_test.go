//go:build netns

package processes_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/bench"
)

// faultReport collects the results of TestNetworkFaults and writes them as a Markdown page.
type faultReport struct {
	load   string // load average at the start of the run
	rounds int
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

// print shows the report, and writes it to the file that AERGO_FAULTS_REPORT names.
func (r *faultReport) print(t *failureRecorder) {
	var out bytes.Buffer
	r.head(&out)
	r.table(&out)
	fmt.Printf("\n%s\n", out.Bytes())
	if path := os.Getenv("AERGO_FAULTS_REPORT"); path != "" && !t.Failed() {
		if *bench.OnlyEngine != directory.DPoS {
			path = strings.TrimSuffix(path, ".md") + "-" + *bench.OnlyEngine + ".md"
		}
		if err := os.WriteFile(path, out.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func (r *faultReport) head(out *bytes.Buffer) {
	nft, _ := exec.Command("nft", "--version").Output()
	ip, _ := exec.Command("ip", "-V").Output()
	fmt.Fprintf(out, `# A network with faults

Written by `+"`AERGO_FAULTS_REPORT=$PWD/docs/benchmarks/network-faults.md make stress SUITE=netns ROUNDS=%[1]d`"+
		`, which needs root, iproute2 and nftables.

Four delegates run a repository. Each is a daemon of its own on a machine of its own: a network namespace with an address, and a
folder with a home, a key and a root. They found the network by the commands that users have: `+
		"`aergo network init`, `ticket`, `join`"+` and
`+"`aergo daemon`"+`. Meanwhile %[2]d clones on a fifth machine push and submit, all at once, each time to any delegate that can be reached. A
transaction adds a row to each of two tables, and one to a total.

In each round one delegate is killed without a warning and started again, one is cut off from everybody and healed, and one loses
%[3]d %% of the packets that it sends and of those that it is sent, while the other is cut off again. They change places from round to round.

What has to hold in the end, or the test fails:

- All four have the same heads, and so have new clones of each. `+"`aergo verify --all`"+` is good at each and in a new clone.
- Everything that was answered with a success is there, in one block and once. What was answered otherwise is there once or not at all.
- No transaction is there in part, nothing was left out, and nobody was convicted.
- The metrics have shown who was killed and who was cut off, and now show all healthy at the same final height.

`+"```"+`
Engine   %[11]s
Rounds   %[1]d
Machine  %[4]s
System   %[5]s, %[6]s
Tools    %[7]s; %[8]s
Load     %[9]s when the run began, %[10]s when it ended
`+"```"+`
`,
		r.rounds, faultClients, lossPercent, bench.DescribeMachine(), bench.FirstLine("/proc/sys/kernel/osrelease"),
		runtime.Version(), firstOf(ip), firstOf(nft), r.load, bench.LoadAverage(),
		*bench.OnlyEngine)
}

func firstOf(text []byte) string {
	line, _, _ := strings.Cut(string(text), "\n")
	return strings.TrimSpace(line)
}

func (r *faultReport) table(out *bytes.Buffer) {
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
	if *bench.OnlyEngine != directory.DPoS {
		return
	}
	out.WriteString(`
A delegate that has missed two turns in a row has none for some rounds, but counts for the quorum. If another one fails before they
are over, nothing becomes final until the next round begins. A round has a slot for each seat and one more: with few delegates, found the
network with few seats, as here (` + "`--seats " + faultSeats + "`" + `).
`)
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
