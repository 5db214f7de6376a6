package monitor

import (
	"time"

	"aergo/net/replica"
	"aergo/repo"
)

// catchUpTimer measures how long a node has been behind its peers. Under load every node briefly lacks the
// newest block, so the time counts from when the node learned of a block that it still lacks.
type catchUpTimer struct {
	target uint64 // a height that was final elsewhere
	since  time.Time
}

// update returns how many blocks the node lacks, and for how long it has lacked one of them.
func (c *catchUpTimer) update(here, elsewhere uint64, now time.Time) (uint64, time.Duration) {
	if here >= c.target || here >= elsewhere {
		c.target, c.since = elsewhere, now
	}
	return elsewhere - min(here, elsewhere), now.Sub(c.since).Truncate(time.Millisecond)
}

// Another node lags when it has lacked a final change for so long, and for so many rounds: at rest it speaks
// once in each.
const (
	lagTime   = 20 * time.Second
	lagRounds = 3
)

// markLagging marks the peers that are there and do not follow, and returns what the next call needs. Such a
// node may be unable to say so itself: one of version 0.2 calls a network at rest whose blocks it refuses.
func markLagging(peers []repo.NetworkPeer, s *replica.Status, before map[string]catchUpTimer, now time.Time) map[string]catchUpTimer {
	patience := max(lagTime, lagRounds*time.Duration(len(s.Coming))*s.SlotLength)

	after := map[string]catchUpTimer{}
	for i, p := range peers {
		if final, said := s.Finals[p.ID]; said && p.Connected {
			c := before[p.ID]
			_, since := c.update(final, s.FinalWork, now)
			peers[i].Lags, after[p.ID] = since >= patience, c
		}
	}
	return after
}
