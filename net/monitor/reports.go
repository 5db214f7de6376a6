package monitor

import (
	"time"

	"aergo/net/replica"
	"aergo/ops/admin"
	"aergo/repo"
)

// minClockWarning is the least offset of a clock that gets a warning, however short the slots are.
const minClockWarning = 100 * time.Millisecond

// addReports adds to n what the connected nodes say about their clocks and votes.
func addReports(n *repo.NetworkInfo, s *replica.Status) {
	add := func(p *repo.NetworkPeer, r replica.Report) {
		p.HasReported, p.ClockOffset, p.LastVote = true, r.Offset, r.LastVote
		p.IsClockOff = r.Offset.Abs()-r.Margin > max(s.SlotLength/2, minClockWarning)
		p.Silence = [...]string{
			replica.WrongClock:  admin.SilenceWrongClock,
			replica.SignedAhead: admin.SilenceSignedAhead,
			replica.MissesVotes: admin.SilenceUnexplained,
			replica.Suspended:   admin.SilenceSuspended,
		}[r.Silence]
	}
	n.Time = s.Time
	add(&n.Own, s.Report)
	for i, p := range n.Peers {
		if r, exists := s.Reports[p.ID]; exists && p.Connected {
			add(&n.Peers[i], r)
		}
	}
}
