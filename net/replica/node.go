package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/internal/problem"
	"aergo/net/peer"
	"aergo/net/statemachine"
	"aergo/ops/governance"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Peers sends messages to other nodes. *gossip.Net implements it.
type Peers interface {
	// Spread sends a message to all other nodes. It may be lost, delayed or duplicated.
	Spread(message []byte) error
	// Send sends a message to one node, with the same guarantees.
	Send(to peer.ID, message []byte) error
	// Ask sends a request to one node and returns the answer.
	Ask(ctx context.Context, to peer.ID, request []byte) ([]byte, error)
}

// Options configure a Node.
type Options struct {
	// Repo is the repository, opened with the keys of this node's identity.
	Repo statemachine.Machine
	// Folder is the folder for the node's own files.
	Folder billy.Filesystem
	// Protocol is the consensus protocol with which the network was founded. The node finds later ones
	// itself.
	Protocol consensus.Protocol
	// First is the first tree of the network. A node without records needs it if the network was founded
	// here and has no final block yet; nil otherwise.
	First *directorytree.Tree
	// Signer signs for this node's delegate; nil for a node that only follows.
	Signer consensus.Signer
	// Renew registers the anchor of another hash chain for the delegate. The node calls it when few
	// values are left in the current one. Nil never registers one.
	Renew func(ctx context.Context, anchor object.Hash) error
	Peers Peers
	// Where returns the node of a delegate, and Others all nodes but this one.
	Where  func(key.Public) (peer.ID, bool)
	Others func() []peer.ID
	// Remote opens another node's copy of the repository. The Node closes it.
	Remote func(ctx context.Context, at peer.ID) (repo.Remote, error)
	// Governed is called when the Directory has changed; may be nil.
	Governed func(ctx context.Context) error
	// Clock returns the time; nil for the system's clock.
	Clock func() time.Time
	Log   *slog.Logger
}

// Node is one node of a repository's network. It is safe for concurrent use.
type Node struct {
	opts    Options
	log     *slog.Logger
	inputs  chan func() // functions to run in the loop
	worker  *worker
	quit    chan struct{} // closed when the loop ends
	ended   chan struct{} // closed when all goroutines have ended
	ready   chan struct{} // closed when the engine runs
	failure error         // why the loop ended; read it after ended is closed

	rules atomic.Pointer[rules]    // of the present epoch; the loop replaces them
	tune  func(consensus.Protocol) // lets tests adjust the protocol of a later epoch; may be nil

	// The following fields belong to the loop.
	genesis   consensus.Genesis // of the present epoch
	closing   *closing          // nil unless the last block of the epoch is final
	engine    consensus.Engine
	journal   *journal
	positions map[object.Hash]*position // after the last final block and its descendants
	final     *position
	past      []*position // after the newest final blocks, lowest first
	contents  *contents
	sources   sources
	numbers   map[peer.ID]consensus.Peer
	names     []peer.ID // by number, from 1
	head      *position
	pending   []consensus.Input // inputs that follow from outputs of the engine
	pacemaker pacemaker
	asked     uint64    // slot of the last Produce with work
	saidBusy  time.Time // time of the last busy message
	// silentTo is the last slot in which this node makes no block because it started without a
	// journal. It may have lost one, and learns of its earlier blocks from other nodes.
	silentTo       uint64
	changes        mempool
	calls          callQueue
	work           workWatch
	follows        bool      // followTask is queued
	savingFinality bool      // saveFinalityTask is queued
	renewed        time.Time // time of the last attempt to register a hash chain
	skipping       bool      // a snapshot of another node is being fetched
	skipped        time.Time // when the last one had been
	seatedIn       uint64    // round in which a tick has last updated seated
	// farBehind is the number of final blocks behind another node at which this one uses a snapshot.
	farBehind uint64
	// condenseBytes is the size of the journal at which it is condensed.
	condenseBytes   int64
	retries         map[object.Hash]int
	finals          map[peer.ID]uint64 // final heights of other nodes
	fetching        int                // number of blocks that are being fetched
	base            *base              // base of the journal
	proofs          proofs
	reorganisations uint64 // times at which the head has left accepted blocks with content

	// The following fields belong to the worker.
	sandbox  *statemachine.Sandbox
	followed [2]*directorytree.Tree // accepted and final tree of the refs
	trust    lightclient.Trust      // trust for the next finality; zero for the founding delegates

	remotes      remotes
	fetchers     sync.WaitGroup
	inBackground func(task) // runs a task that waits for other nodes in its own goroutine

	directoryChanged notifier
	seated           atomic.Bool
	waiting          atomic.Bool // a submission accepted here may not be final yet
}

// position is the state of the repository after a block of the delegates' chain.
type position struct {
	id      object.Hash
	height  uint64
	parent  *position // nil for the last final block
	tree    *directorytree.Tree
	history directorytree.History // history including the block
	raw     []byte                // encoded header of the block; nil for the base of the journal
	idle    bool
	content []byte    // content of the block; nil if it is idle
	before  *snapshot // snapshot after the parent; nil if the block is idle

	charter *governance.Charter // governs the next block; nil for blocks that were final at the start
}

var (
	// ErrStopped says that the node has stopped or is stopping.
	ErrStopped = problem.New("replica.stopped", "the node has stopped")
	// ErrNoSeat says that the node makes no blocks because it is not a delegate.
	ErrNoSeat = problem.New("replica.no-seat", "this node has no seat among the delegates")
	// ErrUndecided says that a caller stopped waiting before the delegates decided. The change may still
	// become final.
	ErrUndecided = errors.New("the delegates have not agreed on it yet")
)

// New returns a node. Call Run to start it.
func New(o Options) (*Node, error) {
	if o.Repo.Repo == nil || o.Folder == nil || o.Protocol == nil || o.Peers == nil || o.Remote == nil {
		return nil, errors.New("replica: incomplete options")
	}
	if o.Clock == nil {
		o.Clock = time.Now
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	n := &Node{
		opts: o, log: o.Log, genesis: o.Protocol.Genesis(), inputs: make(chan func(), 1024), worker: newWorker(), quit: make(chan struct{}), ended: make(chan struct{}), ready: make(chan struct{}),
		positions: map[object.Hash]*position{}, contents: newContents(), numbers: map[peer.ID]consensus.Peer{}, finals: map[peer.ID]uint64{},
		farBehind: farBehind, condenseBytes: condenseBytes, pacemaker: pacemaker{limit: pauseLimit},
	}
	n.rules.Store(firstRules(o.Protocol))
	return n, nil
}

// Run takes part in the network until ctx is cancelled or an error occurs. It returns nil after a
// cancellation.
func (n *Node) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		close(n.quit)
		n.worker.close()
		n.fetchers.Wait()
		n.remotes.close()
		if n.journal != nil {
			n.failure = errors.Join(n.failure, n.journal.close())
		}
		close(n.ended)
	}()
	defer n.opts.Repo.LeaveSealing()() // from now on, even while the node is starting
	defer n.opts.Repo.SpreadFilesBy(n.spreadFiles)()
	if n.failure = n.start(ctx); n.failure != nil {
		if ctx.Err() != nil {
			n.failure = nil
		}
		return n.failure
	}
	n.inBackground = func(t task) {
		n.fetchers.Go(func() {
			if after := t(ctx); after != nil {
				n.do(after)
			}
		})
	}
	n.worker.start(ctx, n.do)
	n.waiting.Store(true)
	if n.silentTo > 0 { // count from now on, when messages arrive
		n.silentTo = n.slotNow() + max(2*n.genesis.RoundSlots, silentForSlots)
	}
	close(n.ready)
	go n.listen(ctx)
	n.fetchers.Go(func() { n.repeatSubmissions(ctx) })
	n.fetchers.Go(func() { n.completeFiles(ctx) })
	every := n.tickEvery()
	ticks := time.NewTicker(every)
	defer ticks.Stop()
	n.tick()
	for {
		if every != n.tickEvery() { // another epoch has begun
			every = n.tickEvery()
			ticks.Reset(every)
		}
		select {
		case <-ctx.Done():
			return n.failure
		case fn := <-n.inputs:
			fn()
		case <-ticks.C:
			n.tick()
		}
		if errors.Is(n.failure, ctx.Err()) { // a task that was cancelled has not failed
			n.failure = nil
		}
		if n.failure != nil {
			return n.failure
		}
	}
}

// silentForSlots is the minimal number of slots without blocks of a node that started without a journal.
const silentForSlots = 8

// tickEvery returns the time between ticks of the engine.
func (n *Node) tickEvery() time.Duration {
	return max(n.slot()/8, 2*time.Millisecond)
}

// awaitReady waits until the engine runs. The error is ErrStopped or that of ctx.
func (n *Node) awaitReady(ctx context.Context) error {
	select {
	case <-n.ready:
		return nil
	case <-n.quit:
		return ErrStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

// do runs fn in the loop. It returns false if the loop has ended.
func (n *Node) do(fn func()) bool {
	select {
	case n.inputs <- fn:
		return true
	case <-n.quit:
		return false
	}
}

// ask runs fn in the loop and waits for it. After an error fn may still run, so the caller must not read what
// it writes.
func (n *Node) ask(ctx context.Context, fn func()) error {
	done := make(chan struct{})
	if !n.do(func() { fn(); close(done) }) {
		return ErrStopped
	}
	select {
	case <-done:
		return nil
	case <-n.quit:
		return ErrStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

// start makes the engine from the journal or, without one, from a snapshot of another node.
func (n *Node) start(ctx context.Context) error {
	j, g, entries, err := openJournal(n.opts.Folder)
	if err != nil {
		return err
	}
	n.journal = j
	if g == nil {
		if n.opts.First != nil {
			g = &base{tree: n.opts.First}
		} else {
			s, err := n.join(ctx)
			if err != nil {
				return err
			}
			if err := n.keep(ctx, s); err != nil {
				return err
			}
			g, entries = &s.base, s.entries()
			n.silentTo = 1
		}
		if err := j.replace(g, entries); err != nil {
			return err
		}
	}
	earlier, err := n.loadSnapshot()
	if errors.Is(err, ErrDamaged) { // the next final block replaces it
		n.log.Warn("the snapshot for joining nodes is lost", "error", err.Error())
	} else if err != nil {
		return err
	}
	final, err := n.opts.Repo.Finality(ctx)
	if err != nil {
		return err
	}
	n.proofs.load(earlier, final)
	return n.resume(ctx, g, entries)
}

// resume makes the engine from its records, and computes the positions after its blocks.
func (n *Node) resume(ctx context.Context, g *base, entries []entry) error {
	records := make([]consensus.Record, len(entries))
	for i, e := range entries {
		records[i] = e.Record
	}
	rules, err := n.rulesAt(ctx, g)
	if err != nil {
		return err
	}
	engine, err := rules.NewEngine(n.opts.Signer, records)
	if err != nil {
		return fmt.Errorf("%s: %w", journalFile, err)
	}
	n.engine, n.genesis = engine, rules.Genesis()
	n.rules.Store(rules)
	first, err := basePosition(n.genesis, g, entries)
	if err != nil {
		return err
	}
	n.positions[first.id], n.final, n.base = first, first, g
	for _, e := range entries {
		if err := n.replay(e); err != nil {
			return fmt.Errorf("%s: %w", journalFile, err)
		}
	}
	s := engine.Status()
	n.head = n.positions[s.Head]
	if n.positions[s.Head] == nil || n.positions[s.Final] == nil {
		return fmt.Errorf("%w: it lacks blocks that the engine needs", ErrDamaged)
	}
	n.past = n.settle(n.positions[s.Final])
	n.seated.Store(n.hasSeat())
	n.log.Info("network", "height", s.HeadHeight, "final", s.FinalHeight, "epoch", rules.height)

	if err := n.followTo(ctx, n.head.tree, n.final.tree); err != nil {
		return err
	}
	if err := n.loadCharters(ctx); err != nil {
		return err
	}
	return n.final.unknownChange()
}

// listen sends submissions that were accepted here to other nodes.
func (n *Node) listen(ctx context.Context) {
	for {
		fresh, err := n.opts.Repo.AwaitSubmissions(ctx)
		if err != nil {
			return
		}
		n.waiting.Store(true)
		n.relaySubmissions(fresh)
		n.workArrived()
	}
}

// repeatSlots is the number of slots after which a node sends its open submissions again, since the delegates
// may have missed them. A delegate does so only if none of its own blocks gets them in, as when its clock is
// far ahead.
const repeatSlots = 16

func (n *Node) repeatSubmissions(ctx context.Context) {
	var oldest []byte // the first batch that was open the last time
	for {
		select {
		case <-time.After(repeatSlots * n.slot()):
		case <-ctx.Done():
			return
		}
		if !n.waiting.Load() {
			continue
		}

		switch open, err := n.openSubmissions(ctx); {
		case err != nil && ctx.Err() == nil:
			n.log.Error("submissions not repeated", "error", err.Error())
		case err != nil || len(open) == 0:
		case !n.Seated():
			n.spreadSubmissions(open)
		case bytes.Equal(open[0].Batch, oldest):
			n.relaySubmissions(open)
		default:
			oldest = open[0].Batch
		}
	}
}
