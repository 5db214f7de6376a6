package monitor

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"
	"github.com/prometheus/client_golang/prometheus"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/net/replica"
	"aergo/ops/admin"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/key"
)

// network returns the status of a network of four delegates, a to d, as a sees it. The string connected lists
// the delegates that a is connected to. If lost is given, it holds each delegate's count of lost slots.
func network(connected string, lost ...uint64) repo.NetworkInfo {
	var n repo.NetworkInfo
	n.Running, n.Self, n.Rests = true, "a", true

	for i, name := range []string{"a", "b", "c", "d"} {
		d := repo.NetworkDelegate{Name: name, Key: directory.Key{byte(i)}, Sits: true}
		if len(lost) > 0 {
			d.Lost = lost[i]
		}
		n.Delegates = append(n.Delegates, d)
		n.Peers = append(n.Peers, repo.NetworkPeer{Name: name, Connected: strings.Contains(connected, name)})
	}
	return n
}

// Under load, even a node that keeps up is always some blocks behind, but never misses the same block for
// long. The timer must measure only the latter.
func TestLagTimerMeasuresOneMissingBlock(t *testing.T) {
	var c catchUpTimer
	now := time.Now()
	for i, step := range []struct{ here, elsewhere, blocks, seconds uint64 }{
		{5, 0, 0, 0}, {5, 7, 2, 0}, {7, 9, 2, 0}, {8, 20, 12, 1}, {8, 30, 22, 2}, {9, 30, 21, 0}, {10, 30, 20, 1}, {10, 0, 0, 0},
	} {
		now = now.Add(time.Second)
		if blocks, since := c.update(step.here, step.elsewhere, now); blocks != step.blocks || uint64(since.Seconds()) != step.seconds {
			t.Errorf("step %d: %d blocks for %s", i, blocks, since)
		}
	}
}

func TestPeersThatDoNotFollowLag(t *testing.T) {
	s, now := &replica.Status{FinalWork: 9, Finals: map[string]uint64{"follows": 9, "stays": 8, "away": 1}}, time.Now()

	var chases map[string]catchUpTimer
	for _, after := range []time.Duration{0, lagTime - time.Millisecond, lagTime} {
		peers := []repo.NetworkPeer{{ID: "follows", Connected: true}, {ID: "stays", Connected: true}, {ID: "away"}, {ID: "new", Connected: true}}
		chases = markLagging(peers, s, chases, now.Add(after))
		for _, p := range peers {
			if p.Lags != (p.ID == "stays" && after == lagTime) {
				t.Errorf("after %s: %+v", after, p)
			}
		}
	}
}

func TestNobodyIsBlamedBeforeAllWereThere(t *testing.T) {
	folder := memfs.New()
	must.Do(t, util.WriteFile(folder, seenFile, []byte(`{"excused":null,"complete":true}`), 0o600))

	r, now := loadSeenDelegates(folder), time.Now()
	for _, step := range []struct {
		n    repo.NetworkInfo
		want string
	}{
		{network("", 0, 5, 5, 5), "a 0, b awaited 0, c awaited 0, d awaited 0"},
		{network("bc", 1, 7, 8, 9), "a 0, b 0, c 0, d awaited 0"},
		{network("bd", 1, 7, 8, 10), "a 0, b 0, c 0, d 0"},
		{network("bd", 1, 7, 9, 12), "a 0, b 0, c 0, d 0"},
		{network("bd", 1, 7, 12, 12), "a 0, b 0, c 3, d 0"},
		{network("bd", 0, 0, 0, 0), "a 0, b 0, c 0, d 0"},
		{network("b", 0, 0, 1, 2), "a 0, b 0, c 1, d 2"},
	} {
		now = now.Add(catchUpGrace)
		must.Do(t, r.update(&step.n, now))
		if r.allSeenAt.IsZero() || r.Complete {
			r = loadSeenDelegates(folder) // simulate a restart of the daemon
		}

		var got []string
		for _, d := range step.n.Delegates {
			got = append(got, fmt.Sprint(d.Name, map[bool]string{true: " awaited ", false: " "}[d.Awaited], d.Lost))
		}
		if said := strings.Join(got, ", "); said != step.want {
			t.Errorf("%s, and not %s", said, step.want)
		}
	}
}

func TestEachChangeIsLoggedOnce(t *testing.T) {
	var out bytes.Buffer
	j := verdictLog{log: slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey || a.Key == "what" || a.Key == "hint" {
			return slog.Attr{}
		}
		return a
	}}))}

	for _, there := range []string{"bcd", "bc", "bc", "b", "b", "bd", "bcd", "bcd"} {
		j.logChanges(admin.HealthOf(network(there)))
	}

	want := `level=WARN msg="network warning" code=absent delegate=d
level=WARN msg="network warning" code=absent delegate=c
level=WARN msg="network is not healthy" state=no-quorum
level=INFO msg="network warning cleared" code=absent delegate=d
level=INFO msg="network is healthy again" was=no-quorum
level=INFO msg="network warning cleared" code=absent delegate=c
`
	if out.String() != want {
		t.Errorf("the log has\n%s", &out)
	}
}

func TestWindowFollowsTheWayToFinality(t *testing.T) {
	var l finalityTimer
	s, now := &replica.Status{SlotLength: 250 * time.Millisecond, Coming: make([]key.Public, 8)}, time.Now()

	for i, step := range []struct {
		after       time.Duration
		head, final uint64
		noQuorum    bool
		want        time.Duration
	}{
		{head: 5, final: 1, want: 5 * time.Second},
		{after: 3 * time.Second, head: 8, final: 4, want: 5 * time.Second},
		{after: time.Second, head: 9, final: 5, want: 7 * time.Second},
		{after: time.Hour, head: 9, final: 5, noQuorum: true, want: 7 * time.Second},
		{after: time.Hour, head: 12, final: 9, want: 7 * time.Second},
		{after: time.Hour, head: 12, final: 12, want: minQueueTime + (4*time.Second+maxLag)/2},
	} {
		now = now.Add(step.after)
		s.HeadHeight, s.Status.FinalHeight, s.Unsettled = step.head, step.final, step.head > step.final
		l.update(s, !step.noQuorum, now)

		if got := l.window(s); got != step.want {
			t.Errorf("step %d: %s, and not %s", i, got, step.want)
		}
	}
}

func TestFailedNodeReportsStopped(t *testing.T) {
	m := New(slog.New(slog.DiscardHandler))
	before := admin.HealthOf(m.Latest().Info)
	m.Fail(os.ErrPermission)

	if v := admin.HealthOf(m.Latest().Info); before.State != admin.Joining ||
		v.State != admin.Stopped || !strings.Contains(v.Summary, "permission denied") {
		t.Errorf("%+v, and then %+v", before, v)
	}
}

// Every metric must describe itself, since the manual lists none. The alert rules and the dashboard must
// refer only to metrics that exist.
func TestMetricsAreDescribedAndThoseOfAlerts(t *testing.T) {
	registry := prometheus.NewRegistry()
	sample := Sample{Info: network("b"), Stages: new(mempool.Meter).Read()}
	sample.Info.Own = repo.NetworkPeer{HasReported: true, LastVote: time.Now()}
	registry.MustRegister(Collector(func() map[string]Sample { return map[string]Sample{"one": sample, "other": sample} }))
	families, err := registry.Gather()
	must.Do(t, err)

	known := map[string]bool{}
	for _, f := range families {
		known[f.GetName()] = true
		if !strings.HasSuffix(f.GetHelp(), ".") {
			t.Errorf("%s has the description %q", f.GetName(), f.GetHelp())
		}
	}

	for _, file := range []string{"prometheus/alerts.yml", "prometheus/host.yml", "grafana/aergo.json"} {
		text, err := os.ReadFile("../../contrib/" + file)
		must.Do(t, err)
		for _, name := range regexp.MustCompile(`aergo_network_\w+`).FindAllString(string(text), -1) {
			if !known[name] {
				t.Errorf("%s names %s", file, name)
			}
		}
	}
}
