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

// pauseSet holds, for each delegate, the latest pause of the consensus engine's clock that the delegate has
// caused.
type pauseSet[K comparable] map[K]*pause

// pause is a period during which the [pacemaker] stops the consensus engine's clock in order to wait for one
// delegate's block.
type pause struct {
	began time.Time
	until time.Time // end of the pause, unless it is extended
	next  time.Time // earliest time at which the same delegate may cause another pause
}

const (
	// pauseLimit is the longest time for which one cause can keep the consensus engine's clock paused.
	pauseLimit = time.Minute
	// pauseSlots is the number of slots for which the engine's clock stays paused after each sign of
	// progress.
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

// beginExecution pauses the consensus engine's clock while a block is executed, until endExecution is called.
func (p *pacemaker) beginExecution(now time.Time) {
	if p.executing == 0 {
		p.since = now
	}
	p.executing++
}

// endExecution ends the pause of the engine's clock that one call of beginExecution has started.
func (p *pacemaker) endExecution() { p.executing-- }

// pauseForBusy pauses the consensus engine's clock, because the delegate from reports that it is still
// building its block.
func (p *pacemaker) pauseForBusy(from peer.ID, now time.Time, slot time.Duration) {
	if p.busy == nil {
		p.busy = pauseSet[peer.ID]{}
	}
	p.busy.extend(from, now, slot)
}

// pauseForFetch pauses the consensus engine's clock because the download of a block from the given producer
// is making progress.
func (p *pacemaker) pauseForFetch(producer key.Public, now time.Time, slot time.Duration) {
	if p.fetching == nil {
		p.fetching = pauseSet[key.Public]{}
	}
	p.fetching.extend(producer, now, slot)
}

// endFetchPause ends the pause of the consensus engine's clock that pauseForFetch began for fetching a block
// of the given producer.
func (p *pacemaker) endFetchPause(producer key.Public) { delete(p.fetching, producer) }

// extend pauses the consensus engine's clock on behalf of a delegate, or extends that delegate's pause. Each
// pause is followed by an equally long period in which that delegate cannot cause another pause, so a faulty
// delegate can stop the clock for at most half of the time.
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

// endBusyPause ends the pause that pauseForBusy began while a producer was building its block. It is called
// once that block has arrived. The period without pauses is only as long as the pause has really lasted, or
// it would cover the producer's next turn.
func (p *pacemaker) endBusyPause(from peer.ID, now time.Time) {
	if w := p.busy[from]; w != nil && now.Before(w.until) {
		w.until, w.next = now, now.Add(now.Sub(w.began))
	}
}
