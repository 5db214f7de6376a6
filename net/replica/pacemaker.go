package replica

import (
	"time"

	"aergo/net/peer"
	"aergo/repo/key"
)

// pacemaker extends the current slot of the engine by pausing its clock. Otherwise the node would
// make a block on an old head while a large block is under way. It pauses while the node executes a
// block of another node, fetches the objects of one, makes a large one itself, or has a message
// from the producer of a slot that its block takes longer. Every pause has a limit. Safety does not
// depend on the pacemaker, and abusing it only causes delays.
type pacemaker struct {
	limit     time.Duration // longest pause for one reason
	executing int           // number of blocks of other nodes in execution
	since     time.Time     // time at which executing became positive
	turnBegan time.Time     // begin of this node's turn; zero if it is over
	busy      pauses[peer.ID]
	fetching  pauses[key.Public] // by the producers of blocks that are being fetched
}

// pauses is the pauses caused by delegates.
type pauses[K comparable] map[K]*pause

// pause is a pause caused by one delegate.
type pause struct {
	began time.Time
	until time.Time // it ends then, unless it is extended
	next  time.Time // the same delegate can cause no other pause before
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

func (all pauses[K]) isActive(now time.Time, limit time.Duration) bool {
	for _, w := range all {
		if now.Before(w.until) && now.Sub(w.began) < limit {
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

// delegateIsBusy pauses the clock because a producer says that its block takes longer.
func (p *pacemaker) delegateIsBusy(from peer.ID, now time.Time, slot time.Duration) {
	if p.busy == nil {
		p.busy = pauses[peer.ID]{}
	}
	p.busy.extend(from, now, slot)
}

// fetchContinues pauses the clock because a producer's block is being fetched and there is progress.
func (p *pacemaker) fetchContinues(producer key.Public, now time.Time, slot time.Duration) {
	if p.fetching == nil {
		p.fetching = pauses[key.Public]{}
	}
	p.fetching.extend(producer, now, slot)
}

// fetchDone ends the pause of fetchContinues.
func (p *pacemaker) fetchDone(producer key.Public) { delete(p.fetching, producer) }

// extend begins a pause for a delegate or extends it. After a pause the same delegate cannot cause
// another one for as long as the pause has lasted. So a faulty delegate can pause the clock for at
// most half of the time.
func (all pauses[K]) extend(from K, now time.Time, slot time.Duration) {
	w := all[from]
	if w == nil || !now.Before(w.until) {
		if w != nil && now.Before(w.next) {
			return
		}
		w = &pause{began: now}
		all[from] = w
	}
	w.until = now.Add(pauseSlots * slot)
	w.next = w.until.Add(w.until.Sub(w.began))
}

// blockArrived ends the pause of delegateIsBusy.
func (p *pacemaker) blockArrived(from peer.ID, now time.Time) {
	if w := p.busy[from]; w != nil && now.Before(w.until) {
		w.until = now
	}
}
