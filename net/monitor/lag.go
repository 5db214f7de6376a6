package monitor

import (
	"cmp"
	"time"

	"aergo/net/replica"
)

// finalityTimer measures how long an accepted block takes to become final, by tracking one block at a time.
// The mempool's admission limit must allow for this latency. If the latency were treated as a backlog, a slow
// network would be throttled to less than it can carry.
type finalityTimer struct {
	average time.Duration // 0 before the first block
	height  uint64        // the height of the block being timed
	since   time.Time     // when timing began; zero if no block is being timed
}

const (
	// minQueueTime is how long transactions may wait for a block. If a round of the delegates takes longer,
	// the length of the round applies instead.
	minQueueTime = 3 * time.Second
	// maxLag caps each measurement, so that one very large block cannot distort the average.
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
		l.average = cmp.Or(l.average, took)
		l.average, l.since = (l.average+took)/2, time.Time{}
	}

	if l.since.IsZero() && s.Unsettled {
		l.height, l.since = s.HeadHeight, now
	}
}

// window returns the time within which an accepted submission should become final: the wait for a block, plus
// the time for that block to become final.
func (l *finalityTimer) window(s *replica.Status) time.Duration {
	round := time.Duration(len(s.Coming)) * s.SlotLength
	if l.average == 0 {
		return max(minQueueTime, round) + round
	}
	return max(minQueueTime, round) + l.average
}

// slotWait returns how long a submission may wait until a block is begun, even in an idle network.
func slotWait(s *replica.Status) time.Duration {
	if s.IsPrompt {
		return 0
	}
	return s.SlotLength
}
