package mempool

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/consensus/directorytree"
	"aergo/internal/cache"
	"aergo/internal/lists"
	"aergo/internal/wake"
	"aergo/ops/plumbing"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ErrClosed says that a repository was used after Close.
var ErrClosed = plumbing.ErrClosed

// Pool holds the submissions that this repository has accepted. It has its own lock, separate from the
// repository's, so that authors wait neither for a long import nor for a block. Code that needs both locks
// takes the repository's first. Other processes accept and seal batches, too, so the pool checks its
// in-memory state against its files under the lock.
type Pool struct {
	lock     lock.Lock
	home     *plumbing.Repository // signs the receipts, since the submitting callers may lack its key
	maxGroup int                  // the most submissions that share one write
	gate     Gate
	tree     atomic.Pointer[directorytree.Tree] // see SetTree
	solvent  solventAuthors
	recent   cache.LRU[submitted, *SubmitResult] // see recent.go
	settled  wake.Signal                         // raised whenever the outcome of a submission is known

	token chan struct{} // its holder may use turn; see turn.go
	turn  *turn         // nil unless one is open

	mu          sync.Mutex
	queues      map[ref.Name]*queue
	accepted    chan struct{}          // holds a token when a batch was accepted
	unsealed    int                    // batches accepted since the sealing loop's last pass
	awaited     map[object.Hash]bool   // the batches for whose block a caller has begun to wait since that pass
	unrelayed   []Submission           // batches that AwaitSubmissions has not returned yet
	withdrawn   map[object.Hash]uint64 // when each batch was withdrawn (see reviewSkipped); replaced, never modified
	relaying    bool                   // AwaitSubmissions was called
	nextRelay   time.Time              // earliest time at which AwaitSubmissions returns again
	lockWaiters int                    // number of callers waiting for the lock
	holding     *queue                 // the queue that holds the lock while waiting for a group, or nil
	unrelayedIn chan struct{}          // holds a token when unrelayed has grown
	relayNow    chan struct{}          // holds a token when unrelayed should be sent before nextRelay
	sealers     int                    // number of loops, here or in the network, that seal accepted batches
	closed      bool
	working     sync.WaitGroup
}

// Of returns the pool of an open repository.
func Of(r *plumbing.Repository) *Pool { return plumbing.Shared(r, newPool) }

func newPool(home *plumbing.Repository) *Pool {
	return &Pool{
		lock: home.Opts.Intake, home: home, maxGroup: home.Opts.Limits.Together, gate: Gate{clock: time.Now}, queues: map[ref.Name]*queue{},
		accepted: make(chan struct{}, 1), unrelayedIn: make(chan struct{}, 1),
		relayNow: make(chan struct{}, 1), token: make(chan struct{}, 1), recent: cache.NewLRU[submitted, *SubmitResult](maxRecent),
	}
}

// Gate returns the pool's gate, which counts submissions and rejects them when the network is overloaded.
func (p *Pool) Gate() *Gate { return &p.gate }

// queue holds the submissions to one branch.
type queue struct {
	name ref.Name

	// These fields are guarded by Pool.mu, the in-process mutex.
	waiting   []*request
	busy      bool          // a goroutine is accepting the waiting requests
	groupSize int           // recent number of concurrent requests
	full      chan struct{} // closed when a full group is waiting; nil unless takeGroup is waiting

	// These fields are guarded by the pool's lock, which also excludes other processes.
	status    branchStatus // the status used for the last group
	inbox     *inbox.Inbox
	contents  *inbox.Contents      // nil if not loaded
	rehearsal *branch.Rehearsal    // execution of the open batches; nil if it must be restarted
	ledger    *branch.Ledger       // the rehearsal's ledger
	rehearsed uint64               // number of batches in the rehearsal
	last      object.Hash          // receipt of the last batch in the rehearsal
	sealed    object.Hash          // newest block that was made for the branch, which may be its head by now
	inSealed  map[object.Hash]bool // batches in that block

	published atomic.Pointer[publishedBase] // base state for the next operations; nil if it must be recomputed
}

// request is a submission that waits for its answer.
type request struct {
	*branch.AcceptedBatch
	submitter *plumbing.Repository
	out       SubmitResult
	err       error
	panicked  any // value of a panic, which is rethrown in the caller's goroutine
	done      chan struct{}
}

// submit queues a batch and waits for the result. If ctx ends first, the batch may still be accepted.
func (p *Pool) submit(ctx context.Context, by *plumbing.Repository, name ref.Name, a *branch.AcceptedBatch) (SubmitResult, error) {
	defer MeterOf(p.home).Begin(StageIntake)()

	req := &request{AcceptedBatch: a, submitter: by, done: make(chan struct{})}
	p.mu.Lock()
	if p.closed {
		p.mu.Unlock()
		return SubmitResult{}, ErrClosed
	}
	q := p.queue(name)
	q.add(req)
	if !q.busy {
		q.busy = true
		p.working.Go(func() { p.acceptLoop(context.WithoutCancel(ctx), name, q) })
	}
	p.mu.Unlock()
	select {
	case <-req.done:
		if req.panicked != nil {
			panic(req.panicked)
		}
		return req.out, req.err
	case <-ctx.Done():
		return SubmitResult{}, ctx.Err()
	}
}

// add appends a request. The caller holds the pool's mu.
func (q *queue) add(req *request) {
	q.waiting = append(q.waiting, req)
	if len(q.waiting) >= q.groupSize {
		q.endWait()
	}
}

// endWait wakes takeGroup if it is waiting for more submissions to accept together. The caller holds the
// pool's mu.
func (q *queue) endWait() {
	if q.full != nil {
		close(q.full)
		q.full = nil
	}
}

// queue returns the queue of a branch. The caller holds mu.
func (p *Pool) queue(name ref.Name) *queue {
	q := p.queues[name]
	if q == nil {
		q = &queue{name: name, inbox: p.home.Inbox(name)}
		p.queues[name] = q
	}
	return q
}

// lookupQueue is like the method queue, but locks mu itself.
func (p *Pool) lookupQueue(name ref.Name) *queue {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.queue(name)
}

// groupWait is the longest time that the first requests wait for further requests, so that the whole group
// can be stored in one write. It is less than the time that the shared write saves.
const groupWait = 4 * time.Millisecond

// Submissions are accepted in groups. In a network, a group is kept open for memberWait for each further
// request that is expected, up to maxGroupWait. Waiting pays off in a network because callers take longer to
// submit again, each group costs a message to every node, and a block takes longer anyway.
const (
	memberWait   = 3 * time.Millisecond
	maxGroupWait = 20 * time.Millisecond
)

// groupTimeout returns how long takeGroup may wait for more submissions, in order to accept them together.
// The caller must hold the pool's mu, and be the goroutine that accepts submissions.
func (q *queue) groupTimeout() time.Duration {
	if !q.status.inputs.network {
		return groupWait
	}
	return min(max(groupWait, time.Duration(q.groupSize-1)*memberWait), maxGroupWait)
}

// acceptLoop accepts the submissions that wait in q, several at a time, until q is empty.
func (p *Pool) acceptLoop(ctx context.Context, name ref.Name, q *queue) {
	for more := true; more; {
		group := p.takeGroup(q, false)
		more = len(group) > 0 && p.accept(ctx, name, q, group)
	}
}

// takeGroup removes and returns the waiting requests. If several callers keep submitting concurrently, it
// waits briefly for all of them, like a database's group commit (commit_delay in PostgreSQL). A caller who
// submits alone never waits.
//
// isLocked is true if the pool's lock is still held from the previous group, whose callers may submit again.
// The wait then ends as soon as another caller wants the lock.
func (p *Pool) takeGroup(q *queue, isLocked bool) []*request {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := len(q.waiting)
	expectsMore := (n > 0 || isLocked && q.groupSize > 1) && n < min(q.groupSize, p.maxGroup)
	if expectsMore && (!isLocked || p.lockWaiters == 0) {
		full, timeout := make(chan struct{}), time.After(q.groupTimeout())
		q.full = full
		if isLocked {
			p.holding = q
		}

		p.mu.Unlock()
		select {
		case <-full:
		case <-timeout:
		}
		p.mu.Lock()

		q.full = nil
		if isLocked {
			p.holding = nil
		}
	}
	group := q.waiting[:min(len(q.waiting), p.maxGroup)]
	q.waiting = q.waiting[len(group):]
	q.busy = len(group) > 0
	return group
}

// maxLockTime is how long the lock is kept while one group of submissions after another is accepted, unless
// another caller wants the lock earlier.
const maxLockTime = 200 * time.Millisecond

// accept accepts the batches of the submission requests in group, and of the requests that arrive meanwhile,
// and answers these requests. It reports whether more requests may be waiting.
func (p *Pool) accept(ctx context.Context, name ref.Name, q *queue, group []*request) (more bool) {
	var err error
	defer func() {
		more = len(group) > 0
		if more {
			p.answer(q, group, err, recover())
		}
	}()
	err = p.withQueue(ctx, q, func() error {
		defer func() {
			if panicked := recover(); panicked != nil {
				q.contents = nil // the contents may differ from the files
				panic(panicked)
			}
		}()
		at := q.status
		if !at.inputs.network {
			at = branchStatus{}
		}
		for began := time.Now(); len(group) > 0; group = p.takeGroup(q, true) {
			if at, err = p.loadStatus(ctx, name, at, group); err != nil {
				return err
			}
			q.status = at
			err = acceptGroup(ctx, p.home, at, q, p.filterAdmitted(ctx, at.tip, q, group))
			if err != nil || !at.isReusable || p.hasLockWaiters() || time.Since(began) > maxLockTime {
				return err
			}
			p.answer(q, group, nil, nil)
		}
		return nil
	})
	return more
}

// filterAdmitted returns the requests of a group that the admission control ([Gate]) lets in, and sets the
// error of the others. It runs before any expensive work, so that an overloaded node spends its time on the
// batches that it accepts. A batch that already has a receipt always passes.
func (p *Pool) filterAdmitted(ctx context.Context, at tip, q *queue, group []*request) []*request {
	p.updateGate(q)
	keepsUp := p.gate.keepsUp(q.contents.Open, p.home.Now(), func(a *branch.AcceptedBatch) bool {
		undecided, err := at.ledger.Undecided(ctx, at.head, a.Batch)
		return err == nil && len(undecided) == 0 // the rehearsal will report any error
	})

	passed, ahead := make([]*request, 0, len(group)), uint64(0)
	for _, req := range group {
		if q.contents.Receipt(req.Batch.ID) == nil {
			if req.err = p.gate.admit(ahead, keepsUp); req.err != nil {
				continue
			}
			ahead += req.Batch.Count
		}
		passed = append(passed, req)
	}
	return passed
}

// answer answers the requests of a group, each with its own error if it has one.
func (p *Pool) answer(q *queue, group []*request, err error, panicked any) {
	p.mu.Lock()
	q.groupSize = len(group) + len(q.waiting) // counted before the answered callers submit again
	p.mu.Unlock()
	for _, req := range group {
		req.panicked = panicked
		if req.err == nil {
			req.err = err
		}
		close(req.done)
	}
}

// hasLockWaiters reports whether any caller is waiting for the pool's lock.
func (p *Pool) hasLockWaiters() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lockWaiters > 0
}

// addLockWaiters adds change to the number of callers waiting for the pool's lock. If a queue is holding the
// lock while it waits for more submissions to write together, a new waiter ends that wait.
func (p *Pool) addLockWaiters(change int) {
	p.mu.Lock()
	p.lockWaiters += change
	if change > 0 && p.holding != nil {
		p.holding.endWait()
	}
	p.mu.Unlock()
}

// withQueue calls fn under the pool's lock, after reloading the queue's contents if its files have changed.
func (p *Pool) withQueue(ctx context.Context, q *queue, fn func() error) error {
	p.addLockWaiters(1)
	unlock, err := lock.Briefly(p.lock)(ctx, nil)
	p.addLockWaiters(-1)
	if err != nil {
		return err
	}
	defer unlock()
	current := false
	if q.contents != nil {
		if current, err = q.inbox.IsCurrent(q.contents); err != nil {
			return err
		}
	}
	if !current {
		q.rehearsal = nil
		if q.contents, err = q.inbox.Load(); err != nil {
			q.contents = nil
			return err
		}
	}

	defer p.updateGate(q)
	return fn()
}

// updateGate reports the batches that are still waiting in q to the pool's admission control, the [Gate]. The
// caller holds the pool's lock.
func (p *Pool) updateGate(q *queue) {
	if q.contents != nil && p.home.Capabilities().AwaitsFinality {
		p.gate.recordOpen(q.name, q.contents.Open, p.home.Now())
	}
}

// recordOutcomes records the outcomes of accepted batches that were waiting for a block. They need no sync if
// they can be found again, in blocks that no undo removes.
func (p *Pool) recordOutcomes(ctx context.Context, q *queue, outcomes []inbox.Outcome) error {
	return p.withQueue(ctx, q, func() error {
		before := CountTransactions(q.contents.Open)
		isFinal := p.home.Capabilities().AwaitsFinality
		syncs := !isFinal || slices.ContainsFunc(outcomes, func(s inbox.Outcome) bool { return s.Block.IsZero() })
		if err := q.inbox.RecordOutcomes(q.contents, outcomes, syncs); err != nil {
			return err
		}

		if isFinal {
			p.noteFinal(q.name, outcomes)
		}
		p.gate.recordOutcomes(outcomes, before-CountTransactions(q.contents.Open))
		return nil
	})
}

// CountTransactions returns the number of transactions in batches.
func CountTransactions(batches []*branch.AcceptedBatch) (count uint64) {
	return lists.Sum(batches, func(a *branch.AcceptedBatch) uint64 { return a.Batch.Count })
}

// Open returns the accepted batches that wait for a block, by branch.
func (p *Pool) Open(ctx context.Context) (map[ref.Name][]*branch.AcceptedBatch, error) {
	names, err := Branches(p.home)
	if err != nil {
		return nil, err
	}
	open := map[ref.Name][]*branch.AcceptedBatch{}
	for _, name := range names {
		batches, err := p.OpenOn(ctx, name)
		if err != nil {
			return nil, err
		}
		if len(batches) > 0 {
			open[name] = batches
		}
	}
	return open, nil
}

// OpenOn returns the accepted batches that wait for a block of one branch, in the order of their receipts.
func (p *Pool) OpenOn(ctx context.Context, name ref.Name) ([]*branch.AcceptedBatch, error) {
	q := p.lookupQueue(name)
	var open []*branch.AcceptedBatch
	err := p.withQueue(ctx, q, func() error {
		open = slices.Clone(q.contents.Open)
		return nil
	})
	return open, err
}

// Close waits until the present requests are answered. Later ones get ErrClosed.
func (p *Pool) Close() error {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.working.Wait()
	return nil
}
