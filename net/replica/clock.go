package replica

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"aergo/internal/backoff"
	"aergo/net/peer"
	"aergo/repo/object"
)

// A delegate that signs a block for a slot promises to make none for an earlier one. So a clock that is an
// hour ahead for a moment would silence it for an hour. The invariant is that the engine never sees a time
// with which most other delegates disagree.
//
// Nodes ask each other for the time, and keep each answer together with the monotonic clock. That clock does
// not jump, so the answer tells what the peer's clock shows at any later moment. A jump of this node's clock
// is therefore noticed at the next tick, before anything is signed, and so is its correction. Meanwhile the
// engine gets no input, which to it and to its peers is a partition.

const (
	reportInterval  = 2 * time.Second
	hurriedInterval = 50 * time.Millisecond // while a starting node waits for reports
	reportLifetime  = 10 * time.Minute
	// firstReportsWait is how long a starting delegate waits to hear from half of the others.
	firstReportsWait = 10 * time.Second
	// minDisagreement is the least difference of clocks that silences a delegate. Smaller ones cost turns.
	minDisagreement = 2 * time.Second
)

// Report is what a node says about itself.
type Report struct {
	// Offset is how far its clock is ahead of the median of all nodes' clocks, give or take Margin.
	Offset, Margin time.Duration
	LastVote       time.Time // by this node's clock; zero if it has not voted since it started
	Silence        Silence
}

// reading is a peer's last answer to reqReport.
type reading struct {
	at      time.Time     // the middle of the round trip, with the monotonic clock
	margin  time.Duration // half of the round trip
	clock   time.Time     // the peer's time then
	voteAge time.Duration // 0 if it has not voted
	silence Silence
}

// offsetAt returns how far the peer's clock is ahead of now, which is this node's present time.
func (r reading) offsetAt(now time.Time) time.Duration {
	return r.clock.Add(time.Since(r.at)).Sub(now.Round(0))
}

// readings holds the peers' answers. It is safe for concurrent use.
type readings struct {
	mu     sync.Mutex
	byPeer map[peer.ID]reading
}

func (all *readings) add(from peer.ID, r reading) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byPeer == nil {
		all.byPeer = map[peer.ID]reading{}
	}
	maps.DeleteFunc(all.byPeer, func(_ peer.ID, r reading) bool { return time.Since(r.at) > reportLifetime })
	all.byPeer[from] = r
}

func (all *readings) find(of peer.ID) (reading, bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	r, exists := all.byPeer[of]
	return r, exists && time.Since(r.at) <= reportLifetime
}

// answerReport encodes this node's answer to reqReport.
func (n *Node) answerReport() []byte {
	var voteAge int64
	if at := n.voting.last.Load(); at != nil {
		voteAge = max(time.Since(*at).Milliseconds(), 1)
	}
	b := object.AppendUint(object.AppendArray(nil, 3), uint64(max(n.opts.Clock().UnixMicro(), 0)))
	return object.AppendUint(object.AppendUint(b, uint64(voteAge)), uint64(n.voting.silence.Load()))
}

// readReport decodes an answer to reqReport.
func readReport(data []byte) (out reading, _ error) {
	r := object.NewReader(data)
	r.ArrayOf(3)
	out.clock = time.UnixMicro(int64(r.UintMax(1 << 62)))
	out.voteAge = time.Duration(r.UintMax(1<<42)) * time.Millisecond
	out.silence = Silence(min(r.Uint(), uint64(Suspended+1)))
	if out.silence > Suspended {
		out.silence = MissesVotes
	}
	return out, r.End()
}

// pollReports keeps n.readings up to date until ctx ends.
func (n *Node) pollReports(ctx context.Context) {
	for {
		n.yield("reports")
		var asking sync.WaitGroup
		for _, id := range n.opts.Others() {
			asking.Go(func() { n.askReport(ctx, id) })
		}
		asking.Wait()

		pause := reportInterval
		if _, isKnown := n.judgeClock(n.opts.Clock()); !isKnown {
			pause = hurriedInterval
		}
		if backoff.Sleep(ctx, pause) != nil {
			return
		}
	}
}

func (n *Node) askReport(ctx context.Context, id peer.ID) {
	ctx, cancel := context.WithTimeout(ctx, reportInterval)
	defer cancel()
	asked := time.Now()
	answer, err := n.opts.Peers.Ask(ctx, id, (&request{kind: reqReport}).encode())
	if err != nil {
		return
	}
	r, err := readReport(answer)
	if err != nil {
		return
	}
	r.margin = time.Since(asked) / 2
	r.at = asked.Add(r.margin)
	n.readings.add(id, r)
}

// judgeClock reports whether most of the other delegates that have answered disagree with now, and whether
// enough of them have answered. Other nodes have no say, and are not judged.
func (n *Node) judgeClock(now time.Time) (isWrong, isKnown bool) {
	voters := n.Voters()
	if !slices.ContainsFunc(voters, n.hasSigner) {
		return false, true
	}

	var others []peer.ID
	answered, disagree := 0, 0
	for _, k := range voters {
		id, hasNode := n.opts.Where(k)
		if !hasNode || n.hasSigner(k) || slices.Contains(others, id) {
			continue
		}
		others = append(others, id)
		r, exists := n.readings.find(id)
		if !exists {
			continue
		}
		answered++
		if r.offsetAt(now).Abs()-r.margin > n.clockLimit() {
			disagree++
		}
	}
	return 2*disagree > answered, 2*answered >= len(others) || time.Since(n.began) > firstReportsWait
}

// clockLimit returns the difference above which two clocks disagree.
func (n *Node) clockLimit() time.Duration { return max(minDisagreement, n.slotDuration()) }

// trustsClock reports whether the engine may be told the time now. It must be called in the loop.
func (n *Node) trustsClock(now time.Time) bool {
	isWrong, isKnown := n.judgeClock(now)
	v := &n.voting
	v.isClockKnown = v.isClockKnown || isKnown
	if isWrong != v.isClockWrong {
		v.isClockWrong = isWrong
		v.forgetMissed(now)
		n.updateSeats()
	}
	return !v.isPaused()
}

// reports returns this node's report, and those of its peers by their IDs.
func (n *Node) reports() (Report, map[string]Report) {
	now, own := n.opts.Clock(), Report{Silence: Silence(n.voting.silence.Load())}
	if at := n.voting.last.Load(); at != nil {
		own.LastVote = now.Add(-time.Since(*at))
	}

	others := map[string]Report{}
	for _, id := range n.opts.Others() {
		r, exists := n.readings.find(id)
		if !exists {
			continue
		}
		report := Report{Offset: r.offsetAt(now), Margin: r.margin, Silence: r.silence}
		if r.voteAge > 0 {
			report.LastVote = now.Add(-time.Since(r.at) - r.voteAge)
		}
		others[string(id)] = report
	}

	all := slices.AppendSeq([]Report{own}, maps.Values(others))
	slices.SortFunc(all, func(a, b Report) int { return cmp.Compare(a.Offset, b.Offset) })
	median := all[len(all)/2]
	if lower := all[(len(all)-1)/2]; lower.Offset.Abs() < median.Offset.Abs() {
		median = lower
	}
	for id, r := range others {
		r.Offset, r.Margin = r.Offset-median.Offset, r.Margin+median.Margin
		others[id] = r
	}
	own.Offset, own.Margin = -median.Offset, median.Margin
	return own, others
}
