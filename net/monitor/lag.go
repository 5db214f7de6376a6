package monitor

import (
	"time"

	"aergo/net/replica"
)

// finalityTimer measures how long an accepted block takes to become final, by tracking one block at a time.
// That latency is not a backlog: an admission limit below it would throttle a slow network to less than it
// can carry.
type finalityTimer struct {
	average time.Duration // 0 before the first block
	height  uint64        // of the block that is followed
	since   time.Time     // zero if none is
}

const (
	// minQueueTime is how long transactions may wait for a block, unless a round is longer.
	minQueueTime = 3 * time.Second
	// maxLag bounds what one very large block does to the average.
	maxLag = 15 * time.Second
)

// update records a node's progress. Time without a quorum is not measured.
func (l *finalityTimer) update(s *replica.Status, quorum bool, now time.Time) {
	if !quorum {
		l.since = time.Time{}
		return
	}

	if !l.since.IsZero() && (s.Status.FinalHeight >= l.height || !s.Unsettled) {
		took := min(now.Sub(l.since), maxLag)
		if l.average == 0 {
			l.average = took
		}
		l.average, l.since = (l.average+took)/2, time.Time{}
	}

	if l.since.IsZero() && s.Unsettled {
		l.height, l.since = s.HeadHeight, now
	}
}

// window returns the time within which what is accepted is to become final: its wait for a block, and the way
// of that block.
func (l *finalityTimer) window(s *replica.Status) time.Duration {
	round := time.Duration(len(s.Coming)) * s.SlotLength
	if l.average == 0 {
		return max(minQueueTime, round) + round
	}
	return max(minQueueTime, round) + l.average
}
