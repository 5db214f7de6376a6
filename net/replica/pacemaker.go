package replica

import (
	"time"

	"aergo/net/peer"
	"aergo/repo/key"
)

// pacemaker extends the engine's current slot by withholding ticks, so that the node does not build on a
// stale head while a large block is under way. It pauses the clock while the node fetches or executes a
// peer's block, while it builds its own, and while a slot's producer reports that it is busy. Every pause is
// bounded. Safety does not depend on the pacemaker, so a faulty peer can use it only to cause delays.
type pacemaker struct {
	limit     time.Duration // longest pause for one reason
	executing int           // number of blocks of other nodes in execution
	since     time.Time     // time at which executing became positive
	turnBegan time.Time     // start of this node's turn; zero outside a turn
	busy      pauseSet[peer.ID]
	fetching  pauseSet[key.Public] // by the producers of blocks that are being fetched
}

// pauseSet holds the latest pause caused by each delegate.
type pauseSet[K comparable] map[K]*pause

// pause is a pause caused by one delegate.
type pause struct {
	began time.Time
	until time.Time // end of the pause, unless it is extended
	next  time.Time // earliest time at which the same delegate may cause another pause
}

const (
	// pauseLimit is the longest pause for one reason.
	pauseLimit = time.Minute
	// pauseSlots is the number of slots by which a sign of progress extends a pause.
	pauseSlots = 4
)

// isPaused reports whether the engine's clock is paused.
func (p *pacemaker) isPaused(now time.Time) bool {
	if p.executing > 0 && now.Sub(p.since) < p.limit || !p.turnBegan.IsZero() && now.Sub(p.turnBegan) < p.limit {
		return true
	}
	return p.busy.isActive(now, p.limit) || p.fetching.isActive(now, p.limit)
}

func (ps pauseSet[K]) isActive(now time.Time, limit time.Duration) bool {
	for _, p := range ps {
		if now.Before(p.until) && now.Sub(p.began) < limit {
			return true
		}
	}
	return false
}

// beginExecution pauses the clock until endExecution.
func (p *pacemaker) beginExecution(now time.Time) {
	if p.executing == 0 {
		p.since = now
	}
	p.executing++
}

// endExecution ends the pause of one beginExecution.
func (p *pacemaker) endExecution() { p.executing-- }

// pauseForBusy pauses the clock because a producer reports that it is still building its block.
func (p *pacemaker) pauseForBusy(from peer.ID, now time.Time, slot time.Duration) {
	if p.busy == nil {
		p.busy = pauseSet[peer.ID]{}
	}
	p.busy.extend(from, now, slot)
}

// pauseForFetch pauses the clock because a producer's block is being fetched and there is progress.
func (p *pacemaker) pauseForFetch(producer key.Public, now time.Time, slot time.Duration) {
	if p.fetching == nil {
		p.fetching = pauseSet[key.Public]{}
	}
	p.fetching.extend(producer, now, slot)
}

// endFetchPause ends the pause of pauseForFetch.
func (p *pacemaker) endFetchPause(producer key.Public) { delete(p.fetching, producer) }

// extend begins a pause for a delegate or extends it. Each pause is followed by an equally long period in
// which that delegate cannot cause another, so a faulty delegate can pause the clock for at most half of the
// time.
func (ps pauseSet[K]) extend(from K, now time.Time, slot time.Duration) {
	p := ps[from]
	if p == nil || !now.Before(p.until) {
		if p != nil && now.Before(p.next) {
			return
		}
		p = &pause{began: now}
		ps[from] = p
	}
	p.until = now.Add(pauseSlots * slot)
	p.next = p.until.Add(p.until.Sub(p.began))
}

// endBusyPause ends the pause of pauseForBusy, once the producer's block has arrived.
func (p *pacemaker) endBusyPause(from peer.ID, now time.Time) {
	if w := p.busy[from]; w != nil && now.Before(w.until) {
		w.until = now
	}
}
