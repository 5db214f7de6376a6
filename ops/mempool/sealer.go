package mempool

import (
	"cmp"
	"context"
	"errors"
	"time"

	"aergo/branch"
	"aergo/internal/backoff"
	"aergo/internal/wake"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// SealPolicy says when accepted submissions become a block.
type SealPolicy struct {
	// Interval is the longest time that a batch waits for others: 200 ms if it is 0.
	Interval time.Duration
	// Batches is the number of batches at which a block is made immediately: 1,024 if it is 0.
	Batches int
	// Report is called with every block, and with every failure to make one. It may be nil.
	Report func(SealedSubmissions, error)
}

const (
	defaultSealInterval = 200 * time.Millisecond
	defaultSealBatches  = 1 << 10
	// maxSealPause bounds the pause after failures, which doubles each time.
	maxSealPause = 10 * time.Second
	// lastSealWait is the time limit for sealing at shutdown. The next process seals the remaining batches.
	lastSealWait = 5 * time.Second
)

// RunSealer makes blocks of accepted batches until ctx ends, and once more then. It begins with batches
// that an earlier process has left. While it runs, callers who wait for a block do not make one themselves.
func RunSealer(ctx context.Context, r *plumbing.Repository, policy SealPolicy) error {
	if policy.Interval <= 0 {
		policy.Interval = defaultSealInterval
	}
	if policy.Batches <= 0 {
		policy.Batches = defaultSealBatches
	}
	if policy.Report == nil {
		policy.Report = func(SealedSubmissions, error) {}
	}
	p := Of(r)
	defer p.AddSealer()()
	failures := 0
	for {
		pause := policy.Interval
		p.resetUnsealed()
		if err := sealAll(ctx, r, policy.Report); err != nil {
			failures++
			pause = backoff.Delay(policy.Interval, maxSealPause, failures)
		} else {
			failures = 0
		}
		if err := p.awaitBatches(ctx, policy.Batches, pause, pause > policy.Interval); err != nil {
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastSealWait)
			defer cancel()
			return sealAll(last, r, policy.Report)
		}
	}
}

// sealAll makes blocks of the accepted batches on every branch. It returns the first failure.
func sealAll(ctx context.Context, r *plumbing.Repository, report func(SealedSubmissions, error)) error {
	names, err := Branches(r)
	if err != nil {
		return err
	}
	var first error
	for _, name := range names {
		for more := true; more; {
			sealed, err := SealSubmissions(ctx, r, name)
			if stopped := errors.Is(err, context.Canceled) && ctx.Err() != nil; !stopped && (err != nil || sealed.Batches+sealed.Refused > 0) {
				report(sealed, err)
			}
			more = err == nil && sealed.Postponed > 0
			first = cmp.Or(first, err)
		}
	}
	return first
}

// Branches returns the names of the branches, deleted ones included, that have ever had submissions.
func Branches(r *plumbing.Repository) ([]ref.Name, error) {
	return r.BranchFolders(plumbing.InboxesFolder)
}

// AddSealer registers a loop, here or in the network, that makes blocks of accepted batches. Until remove is
// called, callers who wait for a block do not make one themselves.
func (p *Pool) AddSealer() (remove func()) {
	p.countSealers(1)
	return func() { p.countSealers(-1) }
}

func (p *Pool) countSealers(change int) {
	p.mu.Lock()
	p.sealers += change
	p.mu.Unlock()
	p.settled.Raise() // waiting callers must recheck whether there is a sealer
}

// HasSealer reports whether a background loop is running that puts accepted batches into blocks.
func (p *Pool) HasSealer() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sealers > 0
}

// notifyAccepted wakes the loops that seal and relay new batches.
func (p *Pool) notifyAccepted(name ref.Name, batches []*branch.AcceptedBatch) {
	p.mu.Lock()
	p.unsealed += len(batches)
	if p.relaying {
		RelayedTo(p.home).addOwn(name, batches)
		for _, a := range batches {
			p.unrelayed = append(p.unrelayed, submissionOf(name, a))
			status := &SubmitResult{Branch: name, Batch: a.Batch.ID, State: SubmissionAccepted, Receipt: &a.Receipt}
			p.recent.Add(submitted{name, a.Batch.ID}, status)
		}
	}
	p.mu.Unlock()
	wake.Ring(p.accepted)
	wake.Ring(p.unrelayedIn)
}

// awaitBatches waits until a batch is accepted. It then waits until there are enough batches for a block, or
// their senders are all waiting, but for no longer than pause. If failed is set, it skips the wait for the
// first batch.
func (p *Pool) awaitBatches(ctx context.Context, enough int, pause time.Duration, failed bool) error {
	for !failed && p.countUnsealed() == 0 {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-p.accepted:
		}
	}
	timer := time.NewTimer(pause)
	defer timer.Stop()
	for p.countUnsealed() < enough && (failed || !p.areAllAwaited()) {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-timer.C:
			return nil
		case <-p.accepted:
		}
	}
	return nil
}

func (p *Pool) countUnsealed() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.unsealed
}

func (p *Pool) resetUnsealed() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unsealed, p.awaited = 0, map[object.Hash]bool{}
}

// noteAwaited tells RunSealer that a caller sends nothing more until a batch is in a block.
func (p *Pool) noteAwaited(batch object.Hash) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.awaited == nil {
		return
	}
	p.awaited[batch] = true
	wake.Ring(p.accepted)
}

func (p *Pool) areAllAwaited() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.awaited) >= p.unsealed
}
