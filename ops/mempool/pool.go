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
	"aergo/ops/pipeline"
	"aergo/ops/plumbing"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ErrClosed says that a repository was used after Close.
var ErrClosed = plumbing.ErrClosed

// Pool holds the submissions that this repository has accepted. It has a lock of its own beside the
// repository's, so that authors wait neither for a long import nor for a block. Code that needs both locks
// takes the repository's first. Other processes accept and seal, too, so whatever the pool has in memory is
// checked against its files under the lock.
type Pool struct {
	lock     lock.Lock
	home     *plumbing.Repository // signs receipts: the callers who submit may lack its key
	maxGroup int                  // submissions that share one write
	gate     Gate
	tree     atomic.Pointer[directorytree.Tree] // see SetTree
	solvent  solventAuthors

	mu          sync.Mutex
	queues      map[ref.Name]*queue
	settled     chan struct{}          // closed, and replaced, when the outcome of a submission is known
	accepted    chan struct{}          // holds a token when a batch was accepted
	unsealed    int                    // batches accepted since a sealing loop has last sealed all
	unrelayed   []Submission           // batches that AwaitSubmissions has not returned yet
	withdrawn   map[object.Hash]uint64 // see reviewUnpaid: by batch, since when; replaced as a whole
	relaying    bool                   // AwaitSubmissions was called
	nextRelay   time.Time              // earliest time of its next answer
	wanting     int                    // callers who wait for the lock
	holding     *queue                 // holds the lock while it waits for a group; nil if none does
	unrelayedIn chan struct{}          // holds a token when unrelayed has grown
	relayNow    chan struct{}          // holds a token when unrelayed is not to wait for nextRelay
	sealers     int                    // number of loops, here or in the network, that seal accepted batches
	closed      bool
	working     sync.WaitGroup
}

// Of returns the pool of an open repository.
func Of(r *plumbing.Repository) *Pool { return plumbing.Shared(r, newPool) }

func newPool(home *plumbing.Repository) *Pool {
	return &Pool{
		lock: home.Opts.MempoolLock, home: home, maxGroup: home.Opts.Limits.Together, gate: Gate{clock: time.Now}, queues: map[ref.Name]*queue{},
		settled: make(chan struct{}), accepted: make(chan struct{}, 1), unrelayedIn: make(chan struct{}, 1),
		relayNow: make(chan struct{}, 1),
	}
}

// Gate returns what counts the pool's submissions, and holds back those that a network has no time for.
func (p *Pool) Gate() *Gate { return &p.gate }

// queue holds the submissions to one branch.
type queue struct {
	name ref.Name

	// The pool's mu protects these.
	waiting []*request
	busy    bool          // a goroutine accepts the waiting requests
	group   int           // number of requests at the same time lately
	full    chan struct{} // closed when a whole group waits; nil unless takeGroup waits for that

	// The pool's lock protects these.
	at        branchStatus // of the last group
	inbox     *inbox.Inbox
	contents  *inbox.Contents      // nil if not loaded
	rehearsal *branch.Rehearsal    // execution of the open batches; nil if it has to begin anew
	ledger    *branch.Ledger       // of the rehearsal
	rehearsed uint64               // number of batches in the rehearsal
	last      object.Hash          // receipt of the last batch in the rehearsal
	sealed    object.Hash          // newest block that was made for the branch, which may be its head by now
	inSealed  map[object.Hash]bool // batches in that block

	shown atomic.Pointer[publishedBase] // what the next operations are written on; nil if that has to be looked up
}

// request is a submission that waits for its answer.
type request struct {
	*branch.AcceptedBatch
	by       *plumbing.Repository
	out      SubmitResult
	err      error
	panicked any // value of a panic, which goes on in the caller's goroutine
	done     chan struct{}
}

// submit queues a batch and waits for the answer. If ctx ends before, the batch may still be accepted.
func (p *Pool) submit(ctx context.Context, by *plumbing.Repository, name ref.Name, a *branch.AcceptedBatch) (SubmitResult, error) {
	defer pipeline.Of(p.home).Begin(pipeline.Intake)()

	req := &request{AcceptedBatch: a, by: by, done: make(chan struct{})}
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
	if len(q.waiting) >= q.group {
		q.endWait()
	}
}

// endWait lets takeGroup go on, if it waits. The caller holds the pool's mu.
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

// lookupQueue is queue for callers who do not hold mu.
func (p *Pool) lookupQueue(name ref.Name) *queue {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.queue(name)
}

// groupWait is the longest time that the first requests of a group wait for the others. It is less than they
// gain by sharing a write.
const groupWait = 4 * time.Millisecond

// In a network a group waits for memberWait for each request that it expects, up to maxGroupWait. Callers
// need longer to come again there, a small group costs all nodes a message, and a block takes longer anyway.
const (
	memberWait   = 3 * time.Millisecond
	maxGroupWait = 20 * time.Millisecond
)

// patience returns the longest time that the next group waits. The caller holds the pool's mu, and is the
// goroutine that accepts.
func (q *queue) patience() time.Duration {
	if !q.at.from.network {
		return groupWait
	}
	return min(max(groupWait, time.Duration(q.group-1)*memberWait), maxGroupWait)
}

// acceptLoop accepts requests in groups until none is waiting.
func (p *Pool) acceptLoop(ctx context.Context, name ref.Name, q *queue) {
	for more := true; more; {
		group := p.takeGroup(q, false)
		more = len(group) > 0 && p.accept(ctx, name, q, group)
	}
}

// takeGroup removes and returns the waiting requests. If several callers submit at the same time, again and
// again, it waits a little until all of them are there, as databases delay a commit among others
// (commit_delay in PostgreSQL). A caller who submits alone never waits. again says that a group was just
// answered, whose callers may come again. The lock is held then, so the wait ends when somebody wants it.
func (p *Pool) takeGroup(q *queue, again bool) []*request {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := len(q.waiting)
	expectsMore := (n > 0 || again && q.group > 1) && n < min(q.group, p.maxGroup)
	if expectsMore && (!again || p.wanting == 0) {
		full, timeout := make(chan struct{}), time.After(q.patience())
		q.full = full
		if again {
			p.holding = q
		}

		p.mu.Unlock()
		select {
		case <-full:
		case <-timeout:
		}
		p.mu.Lock()

		q.full = nil
		if again {
			p.holding = nil
		}
	}
	group := q.waiting[:min(len(q.waiting), p.maxGroup)]
	q.waiting = q.waiting[len(group):]
	q.busy = len(group) > 0
	return group
}

// lockedFor is how long groups that follow each other share the lock, unless somebody else wants it before.
const lockedFor = 200 * time.Millisecond

// accept accepts the batches of a group, and of those that wait then, and answers their requests. It says
// whether others may be waiting.
func (p *Pool) accept(ctx context.Context, name ref.Name, q *queue, group []*request) (more bool) {
	var err error
	defer func() {
		if more = len(group) > 0; more {
			p.answer(q, group, err, recover())
		}
	}()
	err = p.withQueue(ctx, q, func() error {
		defer func() {
			if panicked := recover(); panicked != nil {
				q.contents = nil // they may differ from the files
				panic(panicked)
			}
		}()
		at := q.at
		if !at.from.network {
			at = branchStatus{}
		}
		for began := time.Now(); len(group) > 0; group = p.takeGroup(q, true) {
			if at, err = p.loadStatus(ctx, name, at, group); err != nil {
				return err
			}
			q.at = at
			err = acceptGroup(ctx, p.home, at, q, p.filterAdmitted(ctx, at.tip, q, group))
			if err != nil || !at.lasts || p.hasLockWaiters() || time.Since(began) > lockedFor {
				return err
			}
			p.answer(q, group, nil, nil)
		}
		return nil
	})
	return more
}

// filterAdmitted returns the requests of a group that pass the gate, and sets the error of the others. It
// comes before all that takes time, so that a node under overload works for those it accepts. A batch that
// has a receipt always gets it again.
func (p *Pool) filterAdmitted(ctx context.Context, at tip, q *queue, group []*request) []*request {
	p.updateGate(q)
	keepsUp := p.gate.keepsUp(q.contents.Open, p.home.Now(), func(a *branch.AcceptedBatch) bool {
		undecided, err := at.ledger.Undecided(ctx, at.head, a.Batch)
		return err == nil && len(undecided) == 0 // the rehearsal reports an error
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
	q.group = len(group) + len(q.waiting) // before any of them comes again
	p.mu.Unlock()
	for _, req := range group {
		if req.panicked = panicked; req.err == nil {
			req.err = err
		}
		close(req.done)
	}
}

// hasLockWaiters reports whether somebody waits for the lock.
func (p *Pool) hasLockWaiters() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.wanting > 0
}

// addLockWaiters counts those who wait for the lock.
func (p *Pool) addLockWaiters(change int) {
	p.mu.Lock()
	p.wanting += change
	if change > 0 && p.holding != nil {
		p.holding.endWait()
	}
	p.mu.Unlock()
}

// withQueue calls fn under the lock, with the contents of a queue as they are in its files.
func (p *Pool) withQueue(ctx context.Context, q *queue, fn func() error) error {
	p.addLockWaiters(1)
	unlock, err := p.lock.Acquire(ctx, nil)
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

// updateGate reports the open batches of a queue to the gate. The caller holds the pool's lock.
func (p *Pool) updateGate(q *queue) {
	if q.contents != nil && p.home.Config().Network {
		p.gate.recordOpen(q.name, q.contents.Open, p.home.Now())
	}
}

// recordOutcomes records the outcomes of open batches, durably.
func (p *Pool) recordOutcomes(ctx context.Context, q *queue, outcomes []inbox.Outcome) error {
	return p.withQueue(ctx, q, func() error {
		before := transactionsOf(q.contents.Open)
		if err := q.inbox.RecordOutcomes(q.contents, outcomes); err != nil {
			return err
		}

		p.gate.recordOutcomes(outcomes, before-transactionsOf(q.contents.Open))
		return nil
	})
}

func transactionsOf(batches []*branch.AcceptedBatch) (count uint64) {
	for _, a := range batches {
		count += a.Batch.Count
	}
	return count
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
