package daemon

import (
	"cmp"
	"context"
	"slices"
	"time"

	"aergo/net/monitor"
	"aergo/repo"
	"aergo/server/gateway"
)

// info returns the status of a repository's network. The status is complete only if the daemon runs a node of
// the network, or is trying to.
func (n *networkSet) info(ctx context.Context, name string, r *repo.Repo) (repo.NetworkInfo, error) {
	m := n.monitorOf(name)
	if m == nil {
		return r.Network(ctx)
	}
	info, err := m.Info(ctx, r)
	if err == nil && n.awaitFirstAnswer(ctx, name) { // until then, a node that is behind seems to be at rest
		return m.Info(ctx, r)
	}
	return info, err
}

// observeSubmission shows a peer's submission to the monitor of the repository's network, if there is one.
func (s servedRepo) observeSubmission(ctx context.Context, r *repo.Repo, what repo.Submission, wasRefused bool) {
	if m := s.d.networks.monitorOf(s.name); m != nil && s.peer != "" {
		m.ObserveSubmission(ctx, r, s.who, what, wasRefused)
	}
}

// monitorOf returns the monitor of a repository's network, or nil if the daemon is not one of its nodes.
func (n *networkSet) monitorOf(name string) *monitor.Monitor { return n.stateOf(name).monitor }

// currentMonitors returns the monitors of all networks, keyed by repository name.
func (n *networkSet) currentMonitors() map[string]*monitor.Monitor {
	n.mu.Lock()
	defer n.mu.Unlock()
	all := map[string]*monitor.Monitor{}
	for name, joined := range n.open {
		all[name] = joined.monitor
	}
	return all
}

// networkSamples returns the latest sample of each network, keyed by repository name.
func (d *Daemon) networkSamples() map[string]monitor.Sample {
	all := map[string]monitor.Sample{}
	for name, m := range d.networks.currentMonitors() {
		all[name] = m.Latest()
	}
	return all
}

// visitedNetwork implements networkpage.InfoFunc.
func (d *Daemon) visitedNetwork(v *gateway.Visit) (repo.NetworkInfo, error) {
	return withRepo(v.Context(), servedRepo{d: d, name: v.Name()}, func(r *repo.Repo) (repo.NetworkInfo, error) {
		return d.networks.info(v.Context(), v.Name(), r)
	})
}

// absentAfter is how long a node may be silent before it counts as disconnected. Nodes are pinged every
// second.
const absentAfter = 4 * time.Second

// peers lists the other nodes, each named after the identity that runs it.
func (m *membership) peers() []repo.NetworkPeer {
	var all []repo.NetworkPeer
	states := m.net.Members()
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range states {
		at, known := m.members[s.ID]
		if !known {
			continue // the peer has just left the network
		}
		all = append(all, repo.NetworkPeer{
			Name: at.identity, Address: at.address.String(), Connected: s.Connected && s.Silent < absentAfter, RoundTrip: s.RoundTrip,
			ID: string(s.ID),
		})
	}
	slices.SortFunc(all, func(a, b repo.NetworkPeer) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Address, b.Address))
	})
	return all
}
