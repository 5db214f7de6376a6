package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/consensus/dpos"
	"aergo/consensus/hashchain"
	"aergo/consensus/instant"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/net/gossip"
	"aergo/net/peer"
	"aergo/net/statemachine"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/object"
)

// withSimulatedTime runs a test with simulated time, which advances only while all goroutines are blocked.
// Slots and timeouts therefore take no real time, and the test does not depend on the speed of the machine.
func withSimulatedTime(t *testing.T, test func(t *testing.T)) {
	t.Parallel()
	synctest.Test(t, test)
}

// world is a network in one process, whose nodes exchange messages by function calls.
type world struct {
	t        testing.TB
	seed     uint64
	ring     *key.Keyring
	names    []string
	protocol consensus.Protocol
	first    *directorytree.Tree
	lends    bool // remotes lend their nodes' turns

	mu    sync.Mutex
	nodes map[peer.ID]*member
	side  map[string]bool     // the members on one side of a partition; nil if there is none
	draws map[object.Hash]int // how often each event has drawn a number; see draw
	sent  []string            // a line for each message
}

// member is one node with its repository.
type member struct {
	w      *world
	name   string
	id     peer.ID
	key    key.Private
	disk   *faultfs.FS // holds the repository
	repo   *repo.Repo
	node   *Node
	cancel context.CancelFunc
	ended  chan error

	farBehind    uint64                                   // overrides Node.farBehind unless zero
	renew        func(context.Context, object.Hash) error // see Options.Renew
	governed     func(context.Context) error              // see Options.Governed
	compactBytes int64                                    // overrides Node.compactBytes unless zero
	lock         *lock.Memory                             // the repository's write lock
	intake       *lock.Memory                             // the lock for accepting submissions
	journalLost  bool                                     // whether the node must rejoin without its journal
	lies         liar

	nextKey   key.Private // a new key on the member's machine; may be zero
	isRotated atomic.Bool // the node signs with nextKey

	skew       time.Duration // offset of the repository's clock alone
	taskTime   time.Duration // average time that the worker needs for a task, such as executing a block
	clockError atomic.Int64  // offset of the machine's clock, as a time.Duration

	lacksReqFinal atomic.Bool // the node answers as one of release 0.6 does
	isStarting    atomic.Bool // the node refuses all requests
}

const (
	slotMillis  = 100
	chainLength = 1 << 12 // short, since each node computes its hash chain when it starts
)

// newWorld founds a network of n delegates with the default engine, and makes a repository for each.
func newWorld(t testing.TB, n int) *world {
	t.Helper()
	return newWorldWithEngine(t, *engine, n)
}

// newWorldWithEngine is like newWorld, but uses the given engine and applies more changes to the Directory.
func newWorldWithEngine(t testing.TB, engine string, n int, more ...directory.Change) *world {
	t.Helper()
	return newWorldFrom(t, nil, engine, n, more...)
}

// newWorldFrom is like newWorldWithEngine, but also installs the contracts and the governor of a founding
// file, which may be nil.
func newWorldFrom(t testing.TB, file *admin.FoundingFile, engine string, n int, more ...directory.Change) *world {
	t.Helper()
	w := &world{t: t, nodes: map[peer.ID]*member{}, seed: random.Seed(t), draws: map[object.Hash]int{}}
	for i := range n {
		w.names = append(w.names, fmt.Sprintf("d%d", i))
	}
	w.ring = repotest.Keyring(t, w.names...)
	first := faultfs.New()
	var r *repo.Repo
	var err error
	if file == nil {
		r, err = repo.Init(t.Context(), first, w.options("d0"))
	} else {
		r, err = repo.InitFrom(t.Context(), first, w.options("d0"), admin.LedgerRequest{File: file})
	}
	must.Do(t, err)
	repotest.Put(t, r, "first", "n", 1)
	w.found(r, engine, more)
	must.Do(t, r.Close())
	for _, name := range w.names {
		w.addMember(name, first.Clone())
	}
	return w
}

// addMember adds a member with the given disk to the network, without starting it.
func (w *world) addMember(name string, disk *faultfs.FS) *member {
	w.t.Helper()
	identity, err := peer.IdentityOf(repotest.Key(name))
	must.Do(w.t, err)
	m := &member{w: w, name: name, id: identity.ID(), key: repotest.Key(name), disk: disk}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.nodes[m.id] = m
	return m
}

func (w *world) options(name string) repo.Options {
	return repo.Options{Keys: w.ring, Identity: name, Who: name, Workers: 1, Random: seededReader{w, name}}
}

// found founds the network in a repository.
func (w *world) found(r *repo.Repo, engine string, more []directory.Change) {
	t := w.t
	d, err := r.Directory(t.Context())
	must.Do(t, err)
	changes, governor := []directory.Change{}, ""
	if d.Settings != nil {
		governor = d.Settings.Governor
	}
	for i, name := range w.names {
		anchor := hashchain.New(hashchain.Seed(repotest.Key(name), d.Lineage, 0), chainLength).Anchor()
		if i == 0 {
			changes = append(changes, directory.Change{Found: &directory.NetworkSpec{Network: directory.Network{
				Engine: engine, SlotMillis: slotMillis, ToleranceMillis: slotMillis / 2, RotatingLeaders: engine == directory.Instant,
				Seats: len(w.names), TermRounds: 10, WindowRounds: 1, CertifyEvery: 1, Governor: governor,
			}, Anchor: anchor, Tokens: 100}})
			continue
		}
		changes = append(changes,
			directory.Change{Add: &directory.Identity{Name: name, Kind: directory.Server, Key: repotest.Key(name).Public()}},
			directory.Change{Allot: &directory.Allotment{Name: name, Amount: 100}},
			directory.Change{Candidate: &directory.Candidate{Name: name, Anchor: anchor}},
			directory.Change{Vote: &directory.Vote{Name: name, Stake: 100, For: name}},
		)
	}
	_, err = r.ChangeDirectory(t.Context(), repo.DirectoryChange{Changes: append(changes, more...), Message: "Found"})
	must.Do(t, err)
	w.first, err = (statemachine.Machine{Repo: r}).FirstTree(t.Context())
	must.Do(t, err)
	w.protocol, err = r.Protocol(t.Context())
	must.Do(t, err)
	shortenChains(w.protocol)
}

func shortenChains(of consensus.Protocol) {
	switch p := of.(type) {
	case *dpos.Protocol:
		p.ChainLength = chainLength
	case *instant.Protocol:
		p.Chains = func(s consensus.Signer) *hashchain.Chains {
			return hashchain.NewChains(s, p.Genesis().Lineage, chainLength)
		}
	}
}

// start starts the member's node, which is stopped when the test ends.
func (m *member) start() {
	w, t := m.w, m.w.t
	t.Helper()
	m.lock, m.intake = lock.NewMemory(m.name), lock.NewMemory(m.name)
	r, err := repo.Open(m.disk, m.options())
	must.Do(t, err)
	must.Do(t, admin.SealAs(t.Context(), r.Inside(), m.name))
	folder, err := r.NetworkFolder()
	must.Do(t, err)
	level := slog.LevelWarn
	if testing.Verbose() {
		level = slog.LevelDebug
	}
	node, err := New(Options{
		Repo: statemachine.Machine{Repo: r}, Folder: folder, Protocol: w.protocol, First: m.first(),
		Signers: m.signers, AnchorOf: m.anchorOf, Clock: m.now,
		Peers: m, Where: w.where, Others: m.others, Remote: m.remote, Renew: m.renew, Governed: m.governed,
		Log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: level})).With("node", m.name),
	})
	must.Do(t, err)
	node.farBehind, node.compactBytes = cmp.Or(m.farBehind, node.farBehind), cmp.Or(m.compactBytes, node.compactBytes)
	node.tune = shortenChains
	node.yield = func(task string) {
		w.pause(m.name + " runs " + task)
		if task == "worker" && m.taskTime > 0 {
			<-time.After(m.taskTime/2 + w.delay(m.name+" works", m.taskTime))
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	w.mu.Lock()
	m.repo, m.node, m.cancel, m.ended = r, node, cancel, make(chan error, 1)
	w.mu.Unlock()
	rest := (statemachine.Machine{Repo: r}).SuspendSealing() // lets callers submit before Run has started
	go func() {
		defer rest()
		m.ended <- node.Run(ctx)
	}()
	t.Cleanup(m.stop)
	w.pause(m.name + " has started") // so that its ticks coincide with no other timer
}

// options returns the options for opening the repository while the node runs, with shared locks.
func (m *member) options() repo.Options {
	o := m.w.options(m.name)
	o.Lock, o.Intake = m.lock, pausingLock{m.intake, m}
	o.Clock = func() time.Time { return m.now().Add(m.skew) }
	return o
}

// first returns the first tree of the network for founding members, and nil for others.
func (m *member) first() *directorytree.Tree {
	if slices.Contains(m.w.names, m.name) && m.name != "late" && !m.journalLost {
		return m.w.first
	}
	return nil
}

// stop stops the node.
func (m *member) stop() {
	m.w.mu.Lock()
	node := m.node
	m.node = nil
	m.w.mu.Unlock()
	if node == nil {
		return
	}
	m.cancel()
	if err := <-m.ended; err != nil {
		m.w.t.Errorf("%s: %v", m.name, err)
	}
	must.Do(m.w.t, m.repo.Close())
}

func (w *world) where(k key.Public) (peer.ID, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, m := range w.nodes {
		if m.key.Public() == k || m.isRotated.Load() && m.nextKey.Public() == k {
			return id, true
		}
	}
	return "", false
}

func (m *member) remote(ctx context.Context, at peer.ID) (repo.Remote, error) {
	other, node := m.reach(at)
	if node == nil {
		return nil, errors.New("it is down")
	}
	r, err := other.repo.As(ctx, other.options())
	if err != nil {
		return nil, err
	}
	if m.w.lends {
		return lendingRemote{repo.AsRemote(r), node}, nil
	}
	return other.lies.remote(m.name, repo.AsRemote(r)), nil
}

// reach returns another member and its node. The node is nil if it is stopped or on the other side of a
// partition.
func (m *member) reach(to peer.ID) (*member, *Node) {
	m.w.mu.Lock()
	defer m.w.mu.Unlock()
	other := m.w.nodes[to]
	if m.w.side != nil && m.w.side[m.name] != m.w.side[other.name] {
		return other, nil
	}
	return other, other.node
}

// split partitions the network; nil ends the partition.
func (w *world) split(side map[string]bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.side = side
}

// join adds a node that is not a delegate.
func (w *world) join(name string) *member {
	t := w.t
	t.Helper()
	must.Do(t, w.ring.Add(t.Context(), name, repotest.Key(name)))
	opts := w.options(name)
	opts.OpenPath = func(_ context.Context, member string) (*repo.Repo, error) {
		return repo.Open(w.member(member).disk, w.member(member).options())
	}
	disk := faultfs.New()
	r, _, err := repo.Replicate(t.Context(), disk, opts, "d0", 0)
	must.Do(t, err)
	must.Do(t, r.Close())
	m := w.addMember(name, disk)
	m.start()
	return m
}

func (m *member) others() []peer.ID {
	m.w.mu.Lock()
	defer m.w.mu.Unlock()
	var all []peer.ID
	for id := range m.w.nodes {
		if id != m.id {
			all = append(all, id)
		}
	}
	slices.Sort(all)
	return all
}

// Spread implements Peers.
func (m *member) Spread(message []byte) error {
	message = m.lies.tamper(m, message)
	for _, id := range m.others() {
		_ = m.Send(id, message)
	}
	return nil
}

// Send implements Peers.
func (m *member) Send(to peer.ID, message []byte) error {
	message = m.lies.tamper(m, message)
	if other, node := m.reach(to); node != nil {
		time.AfterFunc(m.w.post(m, other, message), func() { node.Receive(m.id, message) })
	}
	return nil
}

// Ask implements Peers.
func (m *member) Ask(ctx context.Context, to peer.ID, request []byte) ([]byte, error) {
	other, node := m.reach(to)
	if node == nil {
		return nil, errors.New("it does not answer")
	}
	if q, err := readRequest(request); err == nil && (other.isStarting.Load() || q.kind == reqFinal && other.lacksReqFinal.Load()) {
		return nil, gossip.ErrRefused
	}
	return node.Answer(ctx, m.id, request)
}

func (w *world) member(name string) *member {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range w.nodes {
		if m.name == name {
			return m
		}
	}
	w.t.Fatalf("no member %s", name)
	return nil
}
