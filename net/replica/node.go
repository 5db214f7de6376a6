package replica

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/consensus/term"
	"aergo/internal/backoff"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/internal/wake"
	"aergo/net/peer"
	"aergo/net/statemachine"
	"aergo/ops/blobstore"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Peers sends messages to other nodes. *gossip.Net implements it.
type Peers interface {
	// Spread sends a message to all other nodes. It may be lost, delayed or duplicated.
	Spread(message []byte) error
	// Send sends a message to one node. It may be lost, delayed or duplicated.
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
	// Protocol is the consensus protocol with which the network was founded. The node derives the protocols
	// of later epochs from the Directory.
	Protocol consensus.Protocol
	// First is the [directorytree.Tree], the branches, tags and Directory block, with which the network
	// starts. It is needed only by a node without a journal, if the network was founded in this repository
	// and has no final block yet. Otherwise it is nil.
	First *directorytree.Tree
	// IsRestored is set if the operator has restored the node from a backup. If all delegates are, they
	// continue from the newest backup.
	IsRestored bool
	// Signers returns the keys of this node's delegate, the newest first. It returns none for a node that
	// only follows.
	Signers func() []consensus.Signer
	// HasKey answers AskKey of other nodes. It may be nil.
	HasKey func(ctx context.Context, k key.Public, anchor object.Hash) bool
	// AnchorOf returns the anchor of the first hash chain of a key, or zero if this node lacks the key. It
	// may be nil.
	AnchorOf func(ctx context.Context, k key.Public) object.Hash
	// Admit may refuse a signed change of the Directory before this node passes it on. It may be nil.
	Admit func(ctx context.Context, s repo.Submission) error
	// Renew registers the anchor, the publicly known end, of a new chain of hashes that the delegate reveals
	// one by one. The node calls it when the current chain is nearly used up. If Renew is nil, no new chain
	// is registered.
	Renew func(ctx context.Context, anchor object.Hash) error
	Peers Peers
	// Where returns the peer ID of a delegate's node. Others returns the peer IDs of all other nodes.
	Where  func(key.Public) (peer.ID, bool)
	Others func() []peer.ID
	// Remote opens another node's copy of the repository. The Node closes it.
	Remote func(ctx context.Context, at peer.ID) (repo.Remote, error)
	// Governed is called after a change of the final Directory, of the servers that the governor contract
	// excludes, or of Voters. It may be nil.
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

	rules atomic.Pointer[epochRules] // rules of the current epoch; written only by the loop
	tune  func(consensus.Protocol)   // lets tests adjust the protocol of a later epoch; may be nil
	// yield is called by a goroutine that another has woken, with a name for its task. It does nothing,
	// except in tests, where it decides which goroutine runs first.
	yield func(task string)

	// The following fields are accessed only by the goroutine that runs the node's main loop.
	genesis    consensus.Genesis // genesis of the current epoch
	transition *epochTransition  // nil unless the last block of the epoch is final
	engine     consensus.Engine
	signer     consensus.Signer // the key with which the engine signs; nil if it only follows
	handover   handover
	// followsUntil is the final height below which a node that has no record of its votes signs nothing. It
	// knows that blocks up to there exist, and must not help to replace them.
	followsUntil uint64
	journal      *journal
	states       map[object.Hash]*blockState // by block ID: the last final block and its descendants
	final        *blockState
	recentFinal  []*blockState // the newest final blocks, lowest first
	contents     *contentCache
	sources      blockSources
	peerNumbers  map[peer.ID]consensus.Peer
	peerIDs      []peer.ID // indexed by peer number - 1
	head         *blockState
	pending      []consensus.Input // inputs queued while the engine's outputs are handled
	pacemaker    pacemaker
	turnSlot     uint64    // slot of the last Produce with work
	busyDue      time.Time // when the peers must next be told that this node's turn goes on
	// silentUntil is the last slot in which this node produces no block, after a start without a journal. The
	// journal may have been lost, so the node first has to learn of its earlier blocks from peers.
	silentUntil     uint64
	changes         changePool
	calls           callQueue
	work            workWatch
	elections       electionWatch
	refUpdateQueued bool      // updateRefsTask is queued
	savingFinality  bool      // saveFinalityTask is queued
	renewedAt       time.Time // time of the last attempt to register a hash chain
	catchingUp      bool      // a peer's snapshot is being fetched
	caughtUpAt      time.Time // end of the last attempt to catch up
	seatCheckRound  uint64    // round in which tick last updated seated
	// farBehind is the lag, in final blocks, at which this node catches up from a snapshot.
	farBehind uint64
	// compactBytes is the journal size at which the journal is compacted.
	compactBytes    int64
	retries         map[object.Hash]int // failed attempts to fetch each block
	peerFinals      map[peer.ID]uint64  // final height that each peer last reported
	fetching        int                 // number of blocks that are being fetched
	base            *journalBase
	proofs          proofStore
	reorganisations uint64 // number of head changes that abandoned an accepted block with content

	// The following fields are accessed only by the node's worker goroutine.
	sandbox      *statemachine.Sandbox
	appliedTrees [2]*directorytree.Tree // accepted and final tree that the refs were last moved to
	excluded     []key.Public           // servers that the governor excluded at that last move
	trust        lightclient.Trust      // verifies the next finality proof; zero for the founding delegates

	remotes      remoteCache
	fetchers     sync.WaitGroup
	inBackground func(task) // runs a task that waits for other nodes in its own goroutine

	began    time.Time // when the engine was ready, with the monotonic clock
	readings readings
	voting   voteWatch
	heights  heightWatch

	groups             commitGroups
	directoryChanged   wake.Signal
	hasTurns           atomic.Bool
	seated             atomic.Bool
	voters             atomic.Pointer[[]key.Public]
	offer              atomic.Pointer[[]byte]       // the encoded offer of a restored node that waits
	awaited            atomic.Pointer[[]key.Public] // see Awaited
	headRoll           atomic.Pointer[term.Roll]    // roll after the head
	hasOpenSubmissions atomic.Bool                  // a submission accepted here may not be final yet
}

// blockState is the state of the repository after a block of the delegates' chain.
type blockState struct {
	id      object.Hash
	height  uint64
	parent  *blockState // nil for the last final block
	tree    *directorytree.Tree
	history directorytree.History // history including the block
	raw     []byte                // encoded header of the block; nil for the base of the journal
	idle    bool
	// changesDelegates is set if other delegates decide the next block. isUnproven is set from such a block
	// on, until a block has content: only then do nodes save the change with a proof of finality.
	changesDelegates, isUnproven bool
	content                      []byte    // content of the block; nil if it is idle
	parentSnapshot               *snapshot // snapshot after the parent; nil if the block is idle

	charter *governance.Charter // governs the next block; nil for blocks that were already final at startup
	roll    *term.Roll          // terms and seats after the block; nil if the chain has no terms
}

var (
	// ErrStopped is returned when the node has stopped or is stopping.
	ErrStopped = problem.New("replica.stopped", "the node has stopped")
	// ErrNoSeat is returned when the node cannot make blocks because it is not a delegate.
	ErrNoSeat = problem.New("replica.no-seat", "this node has no seat among the delegates")
	// ErrUndecided is returned when a caller stops waiting before the delegates have decided. The change may
	// still become final.
	ErrUndecided = errors.New("the delegates have not agreed on the change yet")
)

// New returns a node. Call Run to start it.
func New(o Options) (*Node, error) {
	if o.Repo.Repo == nil || o.Folder == nil || o.Protocol == nil || o.Peers == nil || o.Remote == nil || o.Signers == nil {
		return nil, errors.New("replica: incomplete options")
	}
	if o.Clock == nil {
		o.Clock = time.Now
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	n := &Node{
		opts: o, log: o.Log, genesis: o.Protocol.Genesis(), inputs: make(chan func(), 1024), worker: newWorker(),
		quit: make(chan struct{}), ended: make(chan struct{}), ready: make(chan struct{}),
		states: map[object.Hash]*blockState{}, contents: newContentCache(),
		peerNumbers: map[peer.ID]consensus.Peer{}, peerFinals: map[peer.ID]uint64{}, retries: map[object.Hash]int{},
		farBehind: farBehind, compactBytes: compactBytes, pacemaker: pacemaker{limit: pauseLimit}, yield: func(string) {},
	}
	n.heights.byPeer = map[peer.ID]heightReport{}
	n.groups.open = map[groupKind]*commitGroup{}
	n.rules.Store(newEpochRules(o.Protocol))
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

	defer n.opts.Repo.SuspendSealing()() // takes effect now, even while the node is starting
	defer blobstore.SetSpreader(n.opts.Repo.Inside(), n.replicateFiles)()
	n.failure = n.start(ctx)
	if n.failure != nil {
		if ctx.Err() != nil {
			n.failure = nil
		}
		return n.failure
	}

	var started atomic.Uint64
	n.inBackground = func(t task) {
		name := strconv.FormatUint(started.Add(1), 10)
		n.fetchers.Go(func() {
			n.yield(name)
			if after := t(ctx); after != nil {
				n.runInLoop(after)
			}
		})
	}
	n.worker.start(ctx, n.runInLoop, n.yield)
	n.hasOpenSubmissions.Store(true)
	n.began, n.heights.lifetime = time.Now(), ctx
	n.voting.forgetMissed(n.opts.Clock())

	close(n.ready)
	n.fetchers.Go(func() { n.pollReports(ctx) })
	n.fetchers.Go(func() { n.relayAccepted(ctx) })
	n.fetchers.Go(func() { n.repeatSubmissions(ctx) })
	n.fetchers.Go(func() { n.backfillFiles(ctx) })

	every := n.tickInterval()
	ticks := time.NewTicker(every)
	defer ticks.Stop()
	n.tick()
	for {
		if every != n.tickInterval() { // another epoch has begun
			every = n.tickInterval()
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

// minSilentSlots is the minimum number of slots in which a node that started without a journal makes no
// block.
const minSilentSlots = 8

// silentFromFirstTick is the value of Node.silentUntil until the engine gets its first input.
const silentFromFirstTick = math.MaxUint64

// tickInterval returns the time between ticks of the engine.
func (n *Node) tickInterval() time.Duration {
	return max(n.slotDuration()/8, 2*time.Millisecond)
}

// awaitReady waits until the engine runs. The error is ErrStopped or that of ctx.
func (n *Node) awaitReady(ctx context.Context) error { return n.awaitClosed(ctx, n.ready) }

func (n *Node) awaitClosed(ctx context.Context, done <-chan struct{}) error {
	select {
	case <-done:
		return nil
	case <-n.quit:
		return ErrStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

// runInLoop runs fn in the node's event loop. It returns false if the loop has ended.
func (n *Node) runInLoop(fn func()) bool {
	select {
	case n.inputs <- fn:
		return true
	case <-n.quit:
		return false
	}
}

// awaitInLoop runs fn in the node's event loop and waits for it to return. After an error fn may still run,
// so the caller must not read the variables that fn writes.
func (n *Node) awaitInLoop(ctx context.Context, fn func()) error {
	done := make(chan struct{})
	if !n.runInLoop(func() { fn(); close(done) }) {
		return ErrStopped
	}
	return n.awaitClosed(ctx, done)
}

// start creates the consensus engine from the node's journal. If there is no journal, it starts from the
// network's first Tree of Life or from a peer's snapshot.
func (n *Node) start(ctx context.Context) error {
	j, base, entries, err := openJournal(n.opts.Folder)
	if err != nil {
		return err
	}
	n.journal = j
	if base == nil {
		if n.opts.First != nil {
			base = &journalBase{tree: n.opts.First}
		} else {
			s, err := n.join(ctx)
			if err != nil {
				return err
			}
			if err := n.storeSnapshot(ctx, s); err != nil {
				return err
			}
			base, entries = &s.journalBase, s.entries()
			n.silentUntil = silentFromFirstTick
		}
		if err := j.replace(base, entries, base.tree); err != nil {
			return err
		}
		n.offer.Store(nil)
	}

	earlier, err := loadSnapshot(n.opts.Folder)
	if errors.Is(err, ErrDamaged) { // the next final block replaces the damaged snapshot
		n.log.Warn("cannot load the snapshot for joining nodes", "error", err)
	} else if err != nil {
		return err
	}
	final, err := n.opts.Repo.Finality(ctx)
	if err != nil {
		return err
	}
	n.proofs.load(earlier, final)
	return n.resume(ctx, base, entries)
}

// resume restores the engine from journal entries, and recomputes the states after their blocks.
func (n *Node) resume(ctx context.Context, base *journalBase, entries []journalEntry) error {
	records := recordsOf(entries)
	rules, err := n.rulesAt(ctx, base)
	if err != nil {
		return err
	}
	n.signer = nil
	if all := n.opts.Signers(); len(all) > 0 {
		n.signer = all[0]
	}
	engine, err := rules.NewEngine(n.signer, records)
	if err != nil {
		return fmt.Errorf("%s: %w", journalFile, err)
	}
	if n.engine == nil || rules.height != n.rules.Load().height {
		n.elections = newElectionWatch(rules.Protocol)
	}
	n.engine = engine
	n.genesis = rules.Genesis()
	n.rules.Store(rules)

	first, err := baseState(n.genesis, base, entries)
	if err != nil {
		return err
	}
	n.states[first.id], n.final, n.base = first, first, base
	for _, e := range entries {
		if err := n.replay(e); err != nil {
			return fmt.Errorf("%s: %w", journalFile, err)
		}
	}

	s := engine.Status()
	n.head = n.states[s.Head]
	if n.states[s.Head] == nil || n.states[s.Final] == nil {
		return fmt.Errorf("%w: it lacks blocks that the consensus engine needs", ErrDamaged)
	}
	if err := n.restoreSnapshots(records, n.states[s.Final]); err != nil {
		return fmt.Errorf("%s: %w", journalFile, err)
	}
	n.headRoll.Store(n.head.roll)
	n.handover, n.followsUntil = handover{}, 0
	n.recentFinal = n.finalize(n.states[s.Final])
	if n.genesis.Prompt && !slices.ContainsFunc(records, func(r consensus.Record) bool { return r.Kind == consensus.RecordVoteState }) {
		n.followsUntil = n.proofs.restored.height()
	}
	if signer := n.chooseSigner(); publicOf(signer) != publicOf(n.signer) {
		n.signer = signer
		if n.engine, err = rules.NewEngine(signer, records); err != nil {
			return fmt.Errorf("%s: %w", journalFile, err)
		}
	}
	n.updateSeats()
	n.log.Info("network", "height", s.HeadHeight, "final", s.FinalHeight, "epoch", rules.height)

	if err := n.moveRefs(ctx, n.head.tree, n.final.tree); err != nil {
		return err
	}
	n.heights.noteApplied(n.final.height)
	if err := n.loadCharters(ctx); err != nil {
		return err
	}
	return n.final.checkDueAmendment()
}

func recordsOf(entries []journalEntry) []consensus.Record {
	return lists.Map(entries, func(e journalEntry) consensus.Record { return e.Record })
}

// relayAccepted sends the submissions accepted by this node to its peers as they arrive.
func (n *Node) relayAccepted(ctx context.Context) {
	for {
		fresh, err := mempool.AwaitSubmissions(ctx, n.opts.Repo.Inside())
		if err != nil {
			return
		}
		n.yield("relay")
		n.hasOpenSubmissions.Store(true)
		n.relaySubmissions(fresh)
		n.notifyWork()
	}
}

// repeatSlots is the interval, in slots, at which a node resends its open submissions, in case the delegates
// missed them. A delegate resends only if its own blocks fail to include them, for example because its clock
// is far ahead.
const repeatSlots = 16

func (n *Node) repeatSubmissions(ctx context.Context) {
	var oldest []byte // the oldest open batch at the previous check
	for backoff.Sleep(ctx, repeatSlots*n.slotDuration()) == nil {
		n.yield("repeat")
		if !n.hasOpenSubmissions.Load() {
			continue
		}

		switch open, err := n.openSubmissions(ctx); {
		case err != nil && ctx.Err() == nil:
			n.log.Error("cannot resubmit accepted submissions", "error", err)
		case err != nil || len(open) == 0:
		case !n.Seated():
			n.broadcastSubmissions(open)
		case bytes.Equal(open[0].Batch, oldest):
			n.relaySubmissions(open)
		default:
			oldest = open[0].Batch
		}
	}
}
