// Package monitor watches the network node that a daemon runs. It collects the facts from which package
// ops/admin judges the network's health, logs each change of that verdict, limits how much work the mempool
// accepts, and exports metrics for Prometheus.
//
// It does not evaluate health itself, and has no influence on consensus.
package monitor

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"aergo/consensus/directory"
	"aergo/net/replica"
	"aergo/ops/admin"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/words"
)

// Node is a running node with its repository and peers.
type Node struct {
	Repo   *repo.Repo
	Status func(ctx context.Context) (replica.Status, error)
	Peers  func() []repo.NetworkPeer
	// AskKey asks an identity's nodes whether they have a key, and Awaited is replica.Node.Awaited. Both may
	// be nil.
	AskKey  func(ctx context.Context, who *directory.Identity, k key.Public, anchor object.Hash) replica.KeyAnswer
	Awaited func() []key.Public
	// Unlisted returns the ListedName and UnlistedAddress of repo.NetworkInfo. It may be nil.
	Unlisted func() (name, address string)
}

// Monitor watches the nodes that a daemon runs for one repository, one after the other. It is safe for
// concurrent use.
type Monitor struct {
	mu       sync.Mutex
	watch    *watcher // nil while no node runs
	latest   Sample
	failure  string // the last node's error, until the next node has run for startupGrace
	verdicts verdictLog
	marks    markTally // has a lock of its own
}

// Sample is a snapshot of a network's state. Its Info lists no branches.
type Sample struct {
	Info          repo.NetworkInfo
	Flow          mempool.Flow
	Stages        []mempool.MeterReading
	Inputs, Tasks int // the queue lengths of the node's loop and of its worker
}

const (
	sampleInterval = 500 * time.Millisecond
	// startupGrace is how long a starting node may take to find the other nodes. During that time, problems
	// are not logged and do not cause submissions to be rejected.
	startupGrace = 5 * time.Second
)

// New returns the monitor of a node that is about to start.
func New(log *slog.Logger) *Monitor {
	return &Monitor{latest: Sample{Info: repo.NetworkInfo{Joining: true}}, verdicts: verdictLog{log: log}}
}

// Watch starts watching a node, until stop is called. It fails if the node's folder, which holds the list of
// delegates seen, cannot be opened.
func (m *Monitor) Watch(ctx context.Context, node Node) (stop func(), err error) {
	w, err := newWatcher(node, m.verdicts.log)
	if err != nil {
		return nil, err
	}

	m.mu.Lock()
	m.watch = w
	m.mu.Unlock()

	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		ticks := time.NewTicker(sampleInterval)
		defer ticks.Stop()
		for ctx.Err() == nil {
			m.takeSample(ctx, w)
			select {
			case <-ticks.C:
			case <-ctx.Done():
			}
		}
	})

	running.Go(func() { w.pollKeys(ctx) })

	return func() {
		cancel()
		running.Wait()

		m.mu.Lock()
		defer m.mu.Unlock()
		m.watch = nil
	}, nil
}

// Fail records that a node has stopped with an error, or could not start.
func (m *Monitor) Fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.failure = err.Error()
	m.latest = Sample{Info: repo.NetworkInfo{Failure: m.failure}}
	m.verdicts.logChanges(admin.HealthOf(m.latest.Info))
}

// Latest returns the most recent sample, without waiting for the node. The caller must not modify its slices.
func (m *Monitor) Latest() Sample {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.latest
}

// WhyBehind returns why the node's repository is known to lack final blocks, or "" if it is not.
func (m *Monitor) WhyBehind() string {
	n := m.Latest().Info
	switch {
	case n.IsBehind():
		return "this node is behind: it lacks " + words.Count(int64(n.Behind), "block", "") + " that other nodes have made final"
	case n.Own.Silence == admin.SilenceWrongClock:
		return "this node may be behind: it has paused, since the other delegates disagree with its clock"
	case len(n.Awaited) > 0:
		return "this node may be behind: it was restored from a backup, and waits for the other delegates"
	}
	return ""
}

// IsCutOff reports whether the node reaches too few delegates to learn what becomes final.
func (m *Monitor) IsCutOff() bool {
	n := m.Latest().Info
	return n.Running && !n.Ready()
}

// Info returns the network's description from the repository's files, combined with the node's current state.
func (m *Monitor) Info(ctx context.Context, r *repo.Repo) (repo.NetworkInfo, error) {
	m.mu.Lock()
	w := m.watch
	m.mu.Unlock()

	if w != nil {
		m.takeSample(ctx, w)
	}

	files, err := r.Network(ctx)
	if err != nil {
		return files, err
	}

	return withNode(files, m.Latest().Info), ctx.Err()
}

// withNode returns n, which was read from the repository's files, with the runtime fields copied from node.
func withNode(n, node repo.NetworkInfo) repo.NetworkInfo {
	node.Settings, node.Genesis, node.Trust, node.Branches = n.Settings, n.Genesis, n.Trust, n.Branches
	node.Notices, node.Changes, node.Term = n.Notices, n.Changes, cmp.Or(n.Term, node.Term)
	return node
}

// takeSample samples the node, logs changes of the health verdict, and adjusts the mempool's admission gate.
func (m *Monitor) takeSample(ctx context.Context, w *watcher) {
	limited, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	status, err := w.node.Status(limited)
	if ctx.Err() != nil {
		return
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.sample(ctx, status, err == nil)
	s.Info.ForeignSigners, s.Info.Writers = m.marks.count(ctx, w.node.Repo, time.Now())

	m.mu.Lock()
	defer m.mu.Unlock()
	if m.watch != w {
		return // the node has stopped in the meantime
	}

	settled := time.Since(w.began) >= startupGrace
	if settled {
		m.failure = ""
	}
	s.Info.Failure = m.failure
	m.latest = s

	v := admin.HealthOf(s.Info)
	w.isReporting = w.isReporting || settled || v.Green() && len(v.Warnings) == 0

	halt := ""
	if w.isReporting {
		m.verdicts.logChanges(v)
		halt = haltReason(v)
	}

	w.gate.Regulate(w.lag.window(&w.status), slotWait(&w.status), halt)
}

// haltReason tells clients why the node takes no submissions. It is empty if the node takes them.
func haltReason(v admin.Health) string {
	switch {
	case v.Green():
		return ""
	case v.State == admin.WrongClock:
		return "this node signs nothing, since the other delegates disagree with its clock"
	case v.State == admin.Forked:
		return "this node may be on a fork, and has paused submissions"
	}
	return "the network cannot make commits final (" + string(v.State) + ")"
}
