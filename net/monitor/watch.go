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
	"aergo/internal/lists"
	"aergo/net/replica"
	"aergo/ops/mempool"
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

	mu             sync.Mutex
	isReporting    bool           // the verdict is being logged and applied to the gate
	running        bool           // the node has answered at least once
	status         replica.Status // the node's last answer
	names          map[key.Public]string
	keyStates      map[key.Public]directory.KeyState
	keys           map[key.Public]keyReport // see pollKeys
	ranking        []consensus.Candidate
	directoryHead  object.Hash // the Directory block from which names and ranking were read
	seen           *seenDelegates
	lag            finalityTimer
	catchUp        catchUpTimer
	peerCatchUp    map[string]catchUpTimer // the timers of the other nodes, by ID
	lastProgressAt time.Time               // when a block last became final, or nothing was waiting
}

const (
	// statusTimeout is how long to wait for a node's status before using its previous status.
	statusTimeout = time.Second
	// busyWindow is how long a node counts as busy after it has rejected a submission.
	busyWindow = 5 * time.Second
)

func newWatcher(node Node, log *slog.Logger) (*watcher, error) {
	folder, err := node.Repo.NetworkFolder()
	if err != nil {
		return nil, err
	}

	now := time.Now()
	return &watcher{
		node: node, log: log, gate: mempool.Of(node.Repo.Inside()).Gate(), began: now, lastProgressAt: now, seen: loadSeenDelegates(folder),
		keys: map[key.Public]keyReport{},
	}, nil
}

// sample returns the current state of the network. status is used only if answered is true. The caller holds
// mu.
func (w *watcher) sample(ctx context.Context, status replica.Status, answered bool) Sample {
	if answered {
		if status.FinalTree != w.status.FinalTree {
			w.lastProgressAt = time.Now()
		}
		w.running, w.status = true, status
		w.readDirectory(ctx)
		if len(status.Candidates) == 0 { // not every engine tracks candidates
			w.status.Candidates = w.ranking
		}
	}

	out := Sample{Flow: w.gate.Flow(), Stages: mempool.MeterOf(w.node.Repo.Inside()).Read(), Inputs: w.status.Inputs, Tasks: w.status.Tasks}
	n, s := &out.Info, &w.status
	if w.node.Unlisted != nil {
		n.ListedName, n.UnlistedAddress = w.node.Unlisted()
	}
	if !w.running {
		n.Joining = true
		if w.node.Awaited != nil {
			w.readDirectory(ctx)
			n.Awaited = slices.Compact(slices.Sorted(slices.Values(lists.Map(w.node.Awaited(), w.nameOf))))
		}
		return out
	}

	n.Settings.SlotMillis = uint64(s.SlotLength.Milliseconds())
	n.Running, n.Self, n.Seated = true, w.names[s.Self], s.IsSeated
	n.Slot, n.SlotBegan, n.Round, n.Term = s.Now, s.SlotBegan, s.Round, s.Term
	n.Height, n.Final, n.Reorganisations = s.HeadHeight, s.Status.FinalHeight, s.Reorganisations
	n.Rests, n.Waits, n.Handover, n.Quorum = s.Rests, s.Waits, s.Handover, s.Quorum
	n.Notices, n.Producers = s.Notices, s.Producers
	if e := s.Election; e != nil {
		n.Election = &repo.NetworkElection{IsRanked: e.IsRanked, Seats: e.Seats, End: e.End, BySlot: e.BySlot}
	}
	n.Behind, n.BehindFor = w.catchUp.update(s.HeadHeight, s.FinalElsewhere, time.Now())
	n.Coming = lists.Map(s.Coming, w.nameOf)

	n.Delegates, n.Peers = listDelegates(s, w.names), w.node.Peers()
	addReports(n, s)
	w.markKeys(n)
	n.IsDismissed = n.Election != nil && n.Election.IsRanked && slices.ContainsFunc(n.Delegates, func(d repo.NetworkDelegate) bool {
		return key.Public(d.Key) == s.Self && d.Rank == 0 && !d.Resigned && w.seen.hasSat(d)
	})
	w.peerCatchUp = markLagging(n.Peers, s, w.peerCatchUp, time.Now())
	if err := w.seen.update(n, time.Now()); err != nil {
		w.log.Warn("cannot save the list of delegates seen", "error", err.Error())
	}

	w.lag.update(s, n.Ready() && !n.Waits, time.Now())
	w.addQueue(n, out.Flow, answered)
	return out
}

func (w *watcher) nameOf(k key.Public) string { return w.names[k] }

// addQueue fills in n.Queue: the waiting work, and how long it has been stalled.
func (w *watcher) addQueue(n *repo.NetworkInfo, flow mempool.Flow, answered bool) {
	q := &n.Queue
	q.Transactions, q.Limit, q.Rate = flow.Waiting, flow.Limit, flow.Rate
	q.Busy = time.Since(flow.LastBusy) < busyWindow
	q.Changes = w.status.Calls
	q.Unsettled = w.status.Unsettled || !answered // a hung node finalizes nothing

	if n.Seated { // only delegates track which relayed batches still need a block
		q.Relayed = mempool.RelayedTo(w.node.Repo.Inside()).FromOthers()
	}

	// Time spent idle or without enough delegates does not count as a stall.
	if idle := q.Transactions == 0 && q.Changes == 0 && !q.Unsettled; idle || !n.Ready() || n.Waits {
		w.lastProgressAt = time.Now()
	}
	q.Stalled = time.Since(w.lastProgressAt).Truncate(time.Millisecond)
}

// readDirectory reloads the names of keys and the candidates if the Directory has changed. After an error,
// the old values remain in use.
func (w *watcher) readDirectory(ctx context.Context) {
	r := w.node.Repo
	head := r.Inside().Config().DirectoryHead()
	if w.names != nil && w.directoryHead == head {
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

	w.names, w.ranking, w.directoryHead = map[key.Public]string{}, l.Directory.Electorate().Ranking(), head
	w.keyStates = map[key.Public]directory.KeyState{}
	for _, k := range info.Keys {
		w.names[k.Key], w.keyStates[k.Key] = k.Identity, k.State
	}
}

// listDelegates lists the sitting delegates and the candidates, ordered by the governor's ranking and then by
// votes.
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
		delegate := &all[i]
		delegate.Sits, delegate.Lost, delegate.Missed, delegate.Jailed = true, seat.Lost, seat.Missed, delegate.Jailed || seat.Jailed
		if seat.Place < 0 && seat.ExcludeTo > s.Round { // an excluded delegate may still be given a turn
			delegate.Excluded = seat.ExcludeTo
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
