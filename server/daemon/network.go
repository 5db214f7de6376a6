package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/backoff"
	"aergo/net/gossip"
	"aergo/net/monitor"
	"aergo/net/peer"
	"aergo/net/replica"
	"aergo/net/statemachine"
	"aergo/net/transfer"
	"aergo/ops/admin"
	"aergo/ops/backup"
	"aergo/ops/governance"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/server/jobs"
)

// networkSet tracks the repositories below the root that several delegates run. The daemon is a node of each.
type networkSet struct {
	d      *Daemon
	ctx    context.Context
	cancel context.CancelFunc
	all    sync.WaitGroup

	mu   sync.Mutex
	open map[string]*network // by the repository's name
	came chan struct{}       // closed, and replaced, when a node starts or fails
}

// network is a network that the daemon has joined, or is trying to join.
type network struct {
	monitor *monitor.Monitor
	member  *membership // nil while no node runs
	failed  bool        // the last node ended with an error, and will be started again
}

// membership is the daemon's part in one network.
type membership struct {
	d    *Daemon
	name string
	repo *repo.Repo
	node *replica.Node
	net  *gossip.Net
	log  *slog.Logger

	mu      sync.Mutex
	members map[peer.ID]peerLocation
	owners  map[key.Public]peer.ID

	changed chan struct{} // has one if the Directory has changed
}

// peerLocation is the address at which a server of the network has the repository.
type peerLocation struct {
	address    peer.Address
	places     []string // of all its addresses
	identity   string
	key        key.Public // of the identity
	repository string
}

// restartPause is how long a node rests that has ended by an error.
const restartPause = time.Second

func newNetworkSet(d *Daemon) *networkSet {
	n := &networkSet{d: d, open: map[string]*network{}, came: make(chan struct{})}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	return n
}

// start joins the networks of the repositories, and keeps looking for new ones.
func (n *networkSet) start() error {
	if err := n.joinNew(); err != nil {
		return err
	}

	n.all.Go(func() {
		jobs.Every(n.ctx, lookEvery, func() {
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
			continue // it has just gone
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
	n.d.repositories.Forget(name) // which may have been its owner's alone until now
	watcher := monitor.New(n.d.log.With("repository", name))
	n.open[name] = &network{monitor: watcher}
	n.all.Go(func() {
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

// run takes part in a network as long as the repository is there.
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
	defer statemachine.Machine{Repo: r}.SuspendSealing()() // callers may submit as soon as they see the node, before it runs
	stopWatching, err := watcher.Watch(n.ctx, monitor.Node{Repo: r, Status: m.node.Status, Peers: m.peers})
	if err != nil {
		return err
	}
	defer stopWatching()
	n.set(name, m)
	defer n.set(name, nil)
	ctx, cancel := context.WithCancel(n.ctx)
	var announcer sync.WaitGroup
	announcer.Go(func() { m.announceEdition(ctx) })
	defer announcer.Wait()
	defer cancel()
	return m.node.Run(n.ctx)
}

// announceEdition keeps the Directory saying that this delegate is ready for the network's edition, and for
// the one that is adopted automatically. Only the delegate's owner votes for a later one.
func (m *membership) announceEdition(ctx context.Context) {
	for {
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

func (n *networkSet) set(name string, m *membership) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.open[name].member = m
	if m != nil {
		n.open[name].failed = false
		n.wakeWaiters()
	}
}

// markFailed notes that a node has ended by an error, so that nobody waits for the next.
func (n *networkSet) markFailed(name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.open[name].failed = true
	n.wakeWaiters()
}

// wakeWaiters wakes the callers of await. The caller holds mu.
func (n *networkSet) wakeWaiters() {
	close(n.came)
	n.came = make(chan struct{})
}

// lookup returns the daemon's part in the network of a repository; nil if it has none.
func (n *networkSet) lookup(name string) *membership {
	n.mu.Lock()
	defer n.mu.Unlock()
	if joined := n.open[name]; joined != nil {
		return joined.member
	}
	return nil
}

// nodeWait is how long callers wait for a node that the daemon is about to start.
const nodeWait = time.Minute

// await is like lookup, but waits for a node that is about to start, unless the last attempt has failed.
func (n *networkSet) await(ctx context.Context, name string) *membership {
	if m := n.lookup(name); m != nil {
		return m // every submission asks, and a timer costs more than the answer
	}

	ctx, cancel := context.WithTimeout(ctx, nodeWait)
	defer cancel()
	for {
		n.mu.Lock()
		joined, came := n.open[name], n.came
		var now network
		if joined != nil {
			now = *joined
		}
		n.mu.Unlock()
		if joined == nil || now.member != nil || now.failed {
			return now.member
		}
		select {
		case <-came:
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
	n.all.Wait()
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
		Log: m.log,
	}
	if o.First, err = o.Repo.FirstTree(ctx); err != nil {
		return o, err
	}
	who, err := m.repo.Delegate(ctx)
	switch {
	case err == nil:
		if made := backup.TakeRestoreMark(m.repo.Inside()); made != "" {
			m.log.Warn("starting a delegate from a backup", "made", made, "risk", backup.DelegateWarning)
		}
		o.Signer = who.Private
		o.Renew = func(ctx context.Context, anchor object.Hash) error {
			return m.renewHashChain(ctx, who.Identity.Name, anchor)
		}
	case !errors.Is(err, key.ErrNoKey):
		return o, err
	}
	return o, nil
}

// renewHashChain registers the anchor of another hash chain for a delegate whose own is nearly used up.
func (m *membership) renewHashChain(ctx context.Context, delegate string, anchor object.Hash) error {
	_, err := m.node.Govern(ctx, m.repo, repo.DirectoryChange{
		As: delegate, Message: "Another hash chain", Changes: []directory.Change{{Candidate: &directory.Candidate{Anchor: anchor}}},
	})
	return err
}

// loadMembers reads the members of the network from the Directory. A server to which the governor lets no
// blocks be sent is none.
func (m *membership) loadMembers(ctx context.Context) error {
	servers, err := m.repo.Servers(ctx)
	if err != nil {
		return err
	}
	d, err := admin.CurrentDirectory(ctx, m.repo.Inside())
	if err != nil {
		return err
	}
	members, owners := map[peer.ID]peerLocation{}, map[key.Public]peer.ID{}
	for _, s := range servers {
		mayReceive, err := governance.MayReceiveBlocks(ctx, m.repo.Inside(), d, s.Key)
		if err != nil {
			return err
		}
		if !mayReceive {
			continue
		}
		for _, typed := range s.Addresses {
			at, err := peer.ParseAddress(typed)
			if err != nil || at.Peer == "" {
				continue // it is there for others to read
			}
			name := at.Repository
			if name == "" {
				name = m.name
			}
			places := members[at.Peer].places
			if at.HostPort != "" {
				places = append(places, at.Place())
			}
			members[at.Peer] = peerLocation{address: at, places: places, identity: s.Name, key: s.Key, repository: name}
			owners[key.Public(s.Key)] = at.Peer
		}
	}
	m.mu.Lock()
	m.members, m.owners = members, owners
	m.mu.Unlock()
	if m.net != nil {
		m.net.SetMembers(m.gossipMembers())
	}
	select {
	case m.changed <- struct{}{}:
	default: // it is going to look anyway
	}
	return nil
}

func (m *membership) gossipMembers() []gossip.Member {
	m.mu.Lock()
	defer m.mu.Unlock()
	var all []gossip.Member
	for id, at := range m.members {
		all = append(all, gossip.Member{ID: id, Addresses: at.places})
	}
	return all
}

// isMember reports whether a peer is a node of the network.
func (m *membership) isMember(id peer.ID) bool {
	if m == nil {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	_, known := m.members[id]
	return known
}

func (m *membership) peerIDOf(k key.Public) (peer.ID, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	id, known := m.owners[k]
	return id, known
}

func (m *membership) otherPeers() []peer.ID {
	m.mu.Lock()
	defer m.mu.Unlock()
	var all []peer.ID
	for id := range m.members {
		if id != m.d.peers.ID() {
			all = append(all, id)
		}
	}
	return all
}

// openRemote opens another node's copy of the repository.
func (m *membership) openRemote(ctx context.Context, at peer.ID) (repo.Remote, error) {
	m.mu.Lock()
	there, known := m.members[at]
	m.mu.Unlock()
	if !known {
		return nil, fmt.Errorf("%s: %w", at, gossip.ErrNotMember)
	}
	folder, err := m.d.repositories.folder(m.name)
	if err != nil {
		return nil, err
	}
	spool := filepath.Join(folder, repo.SpoolFolder)
	if err := os.MkdirAll(spool, 0o777); err != nil {
		return nil, err
	}
	files, err := m.d.spoolFiles(spool)
	if err != nil {
		return nil, err
	}
	// One more attempt, since the other node may have been started again since it was asked last.
	return transfer.Open(ctx, func(ctx context.Context) (transfer.Stream, error) {
		s, err := m.net.Open(ctx, at, transfer.Protocol)
		if err != nil {
			return nil, err
		}
		return peer.Bind(s, at), nil
	}, there.repository, transfer.ClientOptions{Spool: files, Attempts: 1})
}

// Spread implements replica.Peers.
func (m *membership) Spread(message []byte) error { return m.net.Spread(message) }

// Send implements replica.Peers.
func (m *membership) Send(to peer.ID, message []byte) error { return m.net.Send(to, message) }

// Ask implements replica.Peers.
func (m *membership) Ask(ctx context.Context, to peer.ID, request []byte) ([]byte, error) {
	return m.net.Ask(ctx, to, request)
}

// receive merges what is pushed, in this node's turn, and answers when that is final.
func (m *membership) receive(ctx context.Context, by *repo.Repo, from repo.Source, req repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	if err := (statemachine.Machine{Repo: by}).PrefetchPush(ctx, from, req.Head); err != nil {
		return repo.RemoteMergeResult{}, err
	}
	return runInTurn(ctx, m, by, func(r *repo.Repo) (repo.RemoteMergeResult, error) { return r.Receive(ctx, from, req) })
}
