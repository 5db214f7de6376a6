package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"aergo/consensus"
	"aergo/internal/backoff"
	"aergo/internal/together"
	"aergo/internal/wake"
	"aergo/net/gossip"
	"aergo/net/monitor"
	"aergo/net/peer"
	"aergo/net/replica"
	"aergo/net/statemachine"
	"aergo/net/transfer"
	"aergo/ops/backup"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/server/jobs"
)

// networkSet tracks the repositories below the root that several delegates run. The daemon is a node of each.
type networkSet struct {
	d      *Daemon
	ctx    context.Context
	cancel context.CancelFunc
	nodes  sync.WaitGroup

	mu          sync.Mutex
	open        map[string]*network // keyed by repository name
	nodeChanged wake.Signal         // raised when a node starts or fails
}

// network is a network that the daemon has joined, or is trying to join.
type network struct {
	monitor *monitor.Monitor
	member  *membership // nil while no node runs
	failed  bool        // the last node ended with an error, and will be started again
}

// membership is the daemon's running node in one network.
type membership struct {
	d    *Daemon
	name string
	repo *repo.Repo
	node *replica.Node
	net  *gossip.Net
	log  *slog.Logger

	mu        sync.Mutex
	members   map[peer.ID]peerLocation
	peerByKey map[key.Public]peer.ID
	signers   []consensus.Signer // see loadKeys

	handOvers  atomic.Int32                               // transactions that wait for another delegate's answer
	forwarders together.Connections[peer.ID, repo.Remote] // for the submissions that are passed on

	changed chan struct{} // signaled when the Directory changes
	matched key.Public    // the last key for which matchHashChain has succeeded
}

// restartPause is the delay before a node that has ended is started again.
const restartPause = time.Second

func newNetworkSet(d *Daemon) *networkSet {
	n := &networkSet{d: d, open: map[string]*network{}}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	return n
}

// start joins the networks of the existing repositories, and keeps polling for new networks.
func (n *networkSet) start() error {
	if err := n.joinNew(); err != nil {
		return err
	}

	n.nodes.Go(func() {
		jobs.Every(n.ctx, scanInterval, func() {
			if err := n.joinNew(); err != nil {
				n.d.log.Warn("cannot scan for repositories that networks run", "error", err)
			}
		})
	})
	return nil
}

// joinNew joins the networks that have appeared since the last call.
func (n *networkSet) joinNew() error {
	names, err := n.d.repositories.Names()
	if err != nil {
		return err
	}
	for _, name := range names {
		folder, err := n.d.repositories.folder(name)
		if err != nil {
			continue // the repository was just removed
		}
		if n.d.isDelegatedAt(folder) {
			n.join(name)
		}
	}
	return nil
}

// join joins one network, unless the daemon has joined it already.
func (n *networkSet) join(name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if _, known := n.open[name]; known || n.ctx.Err() != nil {
		return
	}
	n.d.repositories.Forget(name) // it may have been opened before it had a network
	watcher := monitor.New(n.d.log.With("repository", name))
	n.open[name] = &network{monitor: watcher}
	n.nodes.Go(func() {
		for n.ctx.Err() == nil {
			err := n.d.repositories.Use(n.ctx, name, func(r *repo.Repo) error { return n.run(name, r, watcher) })
			if errors.Is(err, repo.ErrNoRepository) {
				break
			}
			if err != nil && n.ctx.Err() == nil {
				n.d.log.Error("network", "repository", name, "error", err)
				watcher.Fail(err)
				n.markFailed(name)
			}
			_ = backoff.Sleep(n.ctx, restartPause)
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		delete(n.open, name)
	})
}

// run runs the daemon's node for a repository, until the node fails or the daemon stops.
func (n *networkSet) run(name string, r *repo.Repo, watcher *monitor.Monitor) error {
	m := &membership{d: n.d, name: name, repo: r, log: n.d.log.With("repository", name), changed: make(chan struct{}, 1)}
	options, err := m.options(n.ctx)
	if err != nil {
		return err
	}
	if m.node, err = replica.New(options); err != nil {
		return err
	}
	genesis := options.Protocol.Genesis().ID
	m.net, err = gossip.Join(gossip.Options{
		Host: n.d.peers, Name: fmt.Sprintf("%x", genesis[:]), Handler: m.node, Members: m.gossipMembers(), Log: m.log,
	})
	if err != nil {
		return err
	}
	defer func() { _ = m.net.Close() }()
	defer statemachine.Machine{Repo: r}.SuspendSealing()() // callers can submit as soon as the node is visible, before it runs
	stopWatching, err := watcher.Watch(n.ctx, monitor.Node{
		Repo: r, Status: m.node.Status, Peers: m.peers, AskKey: m.askKey, Awaited: m.node.Awaited, Unlisted: m.findUnlisted,
	})
	if err != nil {
		return err
	}
	defer stopWatching()
	n.setMember(name, m)
	defer n.setMember(name, nil)
	ctx, cancel := context.WithCancel(n.ctx)
	var announcer sync.WaitGroup
	announcer.Go(func() { m.announce(ctx) })
	announcer.Go(func() { _ = m.node.AwaitCurrent(ctx) }) // ends the warnings to readers
	defer announcer.Wait()
	defer cancel()
	return m.node.Run(n.ctx)
}

// announce announces in the Directory, whenever needed, this delegate's hash chain and that it supports the
// network's edition. Only the delegate's owner can vote for a later edition.
func (m *membership) announce(ctx context.Context) {
	if _, err := m.node.Status(ctx); err != nil { // waits until the node runs
		return
	}
	if err := backup.RemoveRestoreMark(m.repo.Inside()); err != nil {
		m.log.Warn("cannot record that the restored node runs", "error", err)
	}

	for {
		if err := m.matchHashChain(ctx); err != nil && ctx.Err() == nil {
			m.log.Warn("cannot register a hash chain of the new key", "error", err)
		}
		req, needed, err := m.repo.EditionToAnnounce(ctx)
		if err == nil && needed {
			_, err = m.node.Govern(ctx, m.repo, req)
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, repo.ErrNothing) {
			m.log.Warn("cannot announce the supported edition", "error", err)
		}
		select {
		case <-m.changed:
		case <-ctx.Done():
			return
		}
	}
}

func (n *networkSet) setMember(name string, m *membership) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.open[name].member = m
	if m != nil {
		n.open[name].failed = false
		n.nodeChanged.Raise()
	}
}

// markFailed records that a node has failed, so that await does not wait for its restart.
func (n *networkSet) markFailed(name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.open[name].failed = true
	n.nodeChanged.Raise()
}

// stateOf returns the present state of a repository's network, which is zero unless the daemon has joined it.
func (n *networkSet) stateOf(name string) network {
	n.mu.Lock()
	defer n.mu.Unlock()
	if joined := n.open[name]; joined != nil {
		return *joined
	}
	return network{}
}

// lookup returns the daemon's running node for a repository, or nil if there is none.
func (n *networkSet) lookup(name string) *membership { return n.stateOf(name).member }

// nodeStartTimeout is how long callers wait for a node that the daemon is about to start.
const nodeStartTimeout = time.Minute

// await is like lookup, but waits for a node that is about to start, unless the last attempt has failed.
func (n *networkSet) await(ctx context.Context, name string) *membership {
	if m := n.lookup(name); m != nil {
		return m // fast path: every submission calls await, and a timer is costly
	}

	ctx, cancel := context.WithTimeout(ctx, nodeStartTimeout)
	defer cancel()
	for {
		changed := n.nodeChanged.Next() // before the state is read, so that no change is missed
		now := n.stateOf(name)
		if now.monitor == nil || now.member != nil || now.failed {
			return now.member
		}
		select {
		case <-changed:
		case <-n.ctx.Done():
			return nil
		case <-ctx.Done():
			return nil
		}
	}
}

// stop ends all nodes.
func (n *networkSet) stop() {
	n.cancel()
	n.nodes.Wait()
}

func (m *membership) options(ctx context.Context) (replica.Options, error) {
	var o replica.Options
	if err := m.loadMembers(ctx); err != nil {
		return o, err
	}
	protocol, err := m.repo.Protocol(ctx)
	if err != nil {
		return o, err
	}
	folder, err := m.repo.NetworkFolder()
	if err != nil {
		return o, err
	}
	o = replica.Options{
		Repo: statemachine.Machine{Repo: m.repo}, Folder: folder, Protocol: protocol, Peers: m,
		Where: m.peerIDOf, Others: m.otherPeers, Remote: m.openRemote, Governed: m.loadMembers,
		Signers: m.currentSigners, HasKey: m.hasKey, AnchorOf: m.anchorOf, Renew: m.renewHashChain, Admit: m.admitChange,
		Clock: m.d.opts.NodeClock, Log: m.log,
	}
	made, err := backup.RestoreMark(m.repo.Inside())
	if err != nil {
		return o, err
	}
	if made != "" {
		m.log.Warn("starting a node from a backup", "made", made, "risk", backup.DelegateWarning)
		o.IsRestored = true // even the founder's backup may predate blocks that others have
		return o, nil
	}
	o.First, err = o.Repo.FirstTree(ctx)
	return o, err
}

// openRemote opens another node's copy of the repository.
func (m *membership) openRemote(ctx context.Context, at peer.ID) (repo.Remote, error) {
	location, known := m.locate(at)
	if !known {
		return nil, fmt.Errorf("%s: %w", at, gossip.ErrNotMember)
	}
	files, err := transferHost{m.d}.spoolDir(m.name)
	if err != nil {
		return nil, err
	}
	// Retry once, since the other node may have restarted since the last request.
	return transfer.Open(ctx, func(ctx context.Context) (transfer.Stream, error) {
		s, err := m.net.Open(ctx, at, transfer.Protocol)
		if err != nil {
			return nil, err
		}
		return peer.Bind(s, at), nil
	}, location.repository, transfer.ClientOptions{Spool: files, Attempts: 1})
}

// Spread implements replica.Peers.
func (m *membership) Spread(message []byte) error { return m.net.Spread(message) }

// Send implements replica.Peers.
func (m *membership) Send(to peer.ID, message []byte) error { return m.net.Send(to, message) }

// Ask implements replica.Peers.
func (m *membership) Ask(ctx context.Context, to peer.ID, request []byte) ([]byte, error) {
	return m.net.Ask(ctx, to, request)
}
