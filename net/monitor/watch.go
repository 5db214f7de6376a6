package monitor

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/net/replica"
	"aergo/ops/mempool"
	"aergo/ops/pipeline"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// watcher gathers the facts about one node.
type watcher struct {
	node  Node
	log   *slog.Logger
	gate  *mempool.Gate
	began time.Time

	mu          sync.Mutex
	isReporting bool           // the verdict goes to the log and the gate
	running     bool           // the node has answered once
	status      replica.Status // its last answer
	names       map[key.Public]string
	replaced    map[key.Public]bool // keys of identities that have another one now
	ranking     []consensus.Candidate
	readAt      object.Hash // the block of the Directory that names and ranking are from
	roll        *seenDelegates
	lag         finalityTimer
	chase       catchUpTimer
	chases      map[string]catchUpTimer // of other nodes, by their ids
	progress    time.Time               // when something has last become final, or nothing has waited
}

const (
	// statusWait is how long a node is asked where it stands before its last answer has to do.
	statusWait = time.Second
	// busyFor is how long a node counts as busy after it has turned a submission away.
	busyFor = 5 * time.Second
)

func newWatcher(node Node, log *slog.Logger) (*watcher, error) {
	folder, err := node.Repo.NetworkFolder()
	if err != nil {
		return nil, err
	}

	now := time.Now()
	return &watcher{
		node: node, log: log, gate: mempool.Of(node.Repo.Inside()).Gate(), began: now, progress: now, roll: loadSeenDelegates(folder),
	}, nil
}

func (w *watcher) ask(ctx context.Context) (replica.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, statusWait)
	defer cancel()
	return w.node.Status(ctx)
}

// sample returns the network as it is now. status counts if the node has answered. The caller holds mu.
func (w *watcher) sample(ctx context.Context, status replica.Status, answered bool) Sample {
	if answered {
		if status.FinalTree != w.status.FinalTree {
			w.progress = time.Now()
		}
		w.running, w.status = true, status
		w.readDirectory(ctx)
		if len(status.Candidates) == 0 { // an engine need not keep them
			w.status.Candidates = w.ranking
		}
	}

	out := Sample{Flow: w.gate.Flow(), Stages: pipeline.Of(w.node.Repo.Inside()).Read(), Inputs: w.status.Inputs, Tasks: w.status.Tasks}
	n, s := &out.Info, &w.status
	if !w.running {
		n.Joining = true
		return out
	}

	n.Settings.SlotMillis = uint64(s.SlotLength.Milliseconds())
	n.Running, n.Self, n.Seated = true, w.names[s.Self], s.Self != key.Public{} && s.HasSeat(s.Self)
	n.Slot, n.SlotBegan, n.Round, n.Term = s.Now, s.SlotBegan, s.Round, s.Term
	n.Height, n.Final, n.Reorganisations = s.HeadHeight, s.Status.FinalHeight, s.Reorganisations
	n.Rests, n.Waits, n.Handover, n.Quorum = s.Rests, s.Waits, s.Handover, s.Quorum
	n.Notices, n.Producers = s.Notices, s.Producers
	if e := s.Election; e != nil {
		n.Election = &repo.NetworkElection{IsRanked: e.IsRanked, Seats: e.Seats, End: e.End, BySlot: e.BySlot}
	}
	n.Behind, n.BehindFor = w.chase.update(s.HeadHeight, s.FinalElsewhere, time.Now())
	for _, k := range s.Coming {
		n.Coming = append(n.Coming, w.names[k])
	}

	n.Delegates, n.Peers = listDelegates(s, w.names), w.node.Peers()
	for i, d := range n.Delegates {
		n.Delegates[i].Replaced = w.replaced[d.Key] && key.Public(d.Key) != s.Self
	}
	w.chases = markLagging(n.Peers, s, w.chases, time.Now())
	if err := w.roll.update(n, time.Now()); err != nil {
		w.log.Warn("cannot save the list of delegates seen", "error", err.Error())
	}

	w.lag.update(s, n.Ready() && !n.Waits, time.Now())
	w.addQueue(n, out.Flow, answered)
	return out
}

// addQueue adds what waits, and for how long nothing has become final.
func (w *watcher) addQueue(n *repo.NetworkInfo, flow mempool.Flow, answered bool) {
	q := &n.Queue
	q.Transactions, q.Limit, q.Rate = flow.Waiting, flow.Limit, flow.Rate
	q.Busy = time.Since(flow.LastBusy) < busyFor
	q.Changes = w.status.Calls
	q.Unsettled = w.status.Unsettled || !answered // a node that hangs makes nothing final

	if n.Seated { // others never look which of those batches still need a block
		q.Relayed = mempool.RelayedTo(w.node.Repo.Inside()).FromOthers()
	}

	// Delegates who have just come back have not stalled.
	if idle := q.Transactions == 0 && q.Changes == 0 && !q.Unsettled; idle || !n.Ready() || n.Waits {
		w.progress = time.Now()
	}
	q.Stalled = time.Since(w.progress).Truncate(time.Millisecond)
}

// readDirectory reads the names of keys and the candidates, if the Directory has changed. After an error the
// old ones have to do.
func (w *watcher) readDirectory(ctx context.Context) {
	r := w.node.Repo
	head := r.Inside().Config().DirectoryHead()
	if w.names != nil && w.readAt == head {
		return
	}

	info, err := r.Directory(ctx)
	if err != nil {
		return
	}
	l, err := r.Inside().Ledger(ctx)
	if err != nil {
		return
	}

	w.names, w.ranking, w.readAt = map[key.Public]string{}, l.Directory.Electorate().Ranking(), head
	w.replaced = map[key.Public]bool{}
	for _, k := range info.Keys {
		w.names[k.Key], w.replaced[k.Key] = k.Identity, k.State == directory.Rotated
	}
}

// listDelegates lists who sits, and who can be elected: by the governor's ranking, and then by votes.
func listDelegates(s *replica.Status, names map[key.Public]string) []repo.NetworkDelegate {
	var all []repo.NetworkDelegate
	at := map[key.Public]int{}
	for _, c := range s.Candidates {
		at[c.Key] = len(all)
		all = append(all, repo.NetworkDelegate{
			Name: names[c.Key], Key: directory.Key(c.Key), Weight: c.Weight, Resigned: c.Resigned, Jailed: c.Jailed,
		})
	}
	for _, seat := range s.Seats {
		i, known := at[seat.Key]
		if !known {
			i, at[seat.Key] = len(all), len(all)
			all = append(all, repo.NetworkDelegate{Name: names[seat.Key], Key: directory.Key(seat.Key)})
		}
		one := &all[i]
		one.Sits, one.Lost, one.Missed, one.Jailed = true, seat.Lost, seat.Missed, one.Jailed || seat.Jailed
		if seat.Place < 0 && seat.ExcludeTo > s.Round { // not all whom a round could do without are left out
			one.Excluded = seat.ExcludeTo
		}
	}
	for _, k := range s.Next {
		if i, known := at[k]; known {
			all[i].Comes = !all[i].Sits
		}
	}
	if e := s.Election; e != nil && e.IsRanked {
		for i := range all {
			all[i].Rank = slices.Index(e.Ranking, key.Public(all[i].Key)) + 1
		}
	}

	rankOf := func(d repo.NetworkDelegate) int { return cmp.Or(d.Rank, math.MaxInt) }
	slices.SortStableFunc(all, func(a, b repo.NetworkDelegate) int {
		return cmp.Or(cmp.Compare(rankOf(a), rankOf(b)), cmp.Compare(b.Weight, a.Weight), cmp.Compare(a.Name, b.Name))
	})
	return all
}
