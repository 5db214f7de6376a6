package replica

import (
	"context"
	"slices"
	"time"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Status describes the current state of a node and its engine.
type Status struct {
	consensus.Status
	consensus.View
	Self     key.Public   // key with which this node signs; zero if it has none
	IsSeated bool         // see Node.Seated
	Coming   []key.Public // producers of the slots of one round, from View.Now on

	SlotLength time.Duration
	IsPrompt   bool      // blocks are made on demand, and wait for no slot
	SlotBegan  time.Time // start of slot View.Now; zero before the first slot

	Unsettled       bool        // an accepted block with content is not final
	FinalTree       object.Hash // hash of the tree after the last final block
	Calls           int         // calls of Do and changes of the Directory that are not final
	Inputs, Tasks   int         // lengths of the queues of the loop and of the worker
	Reorganisations uint64      // head changes that abandoned an accepted block with content, since Run began

	Time    time.Time         // by this node's clock
	Report  Report            // this node's
	Reports map[string]Report // by peer ID

	FinalWork      uint64            // height of the newest final block with content; 0 if it is not recent
	Finals         map[string]uint64 // final height that each peer last reported, by peer ID
	FinalElsewhere uint64            // highest height that at least one honest delegate reports as final
	Notices        []string          // from the charter after the last final block; must not be modified
	Producers      []string          // from the same charter; must not be modified
	Election       *Election         // nil while the engine holds the elections
}

// Election describes the current term as of the head, for a chain whose elections are run by package term.
type Election struct {
	Term     uint64
	End      uint64       // last slot or height of the term
	BySlot   bool         // End is a slot
	Seats    int          // number of seats to fill
	IsRanked bool         // Ranking comes from the governor, not from the Directory's votes
	Ranking  []key.Public // best first, with the backups
}

// Status returns the status of the node. The error is ErrStopped or that of ctx.
func (n *Node) Status(ctx context.Context) (Status, error) {
	if err := n.awaitReady(ctx); err != nil {
		return Status{}, err
	}

	var s Status
	if err := n.awaitInLoop(ctx, func() { s = n.status() }); err != nil {
		return Status{}, err // the loop may still write to s
	}
	return s, nil
}

// status implements Status. It must be called in the node's event loop.
func (n *Node) status() Status {
	s := Status{Status: n.engine.Status(), View: n.engine.View(), Self: publicOf(n.signer), Reorganisations: n.reorganisations}
	s.IsSeated, s.Time = n.Seated(), n.opts.Clock()
	s.Report, s.Reports = n.reports()
	if !n.voting.isClockKnown { // the engine has had no tick
		s.Now = n.slotNow()
	}
	if own := n.opts.Signers(); n.signer == nil && len(own) > 0 { // it signs once it has caught up
		s.Self = own[0].Public()
	}
	s.Coming = n.engine.Producers(s.Now, int(n.genesis.RoundSlots))
	s.SlotLength, s.IsPrompt = n.slotDuration(), n.genesis.Prompt
	if s.Now > 0 {
		s.SlotBegan = time.UnixMilli(int64(n.genesis.StartOf(s.Now))).UTC()
	}

	s.Unsettled = n.head != nil && n.newestWork(n.head).height > n.final.height
	s.FinalTree = n.final.tree.Hash()
	s.Calls = n.calls.len() + n.changes.len()
	s.Inputs = len(n.inputs)
	s.Tasks = n.worker.len()

	s.Finals = make(map[string]uint64, len(n.peerFinals))
	s.FinalElsewhere = n.finalElsewhere(s.Seats)
	for id, height := range n.peerFinals {
		s.Finals[string(id)] = height
	}
	for _, m := range slices.Backward(n.recentFinal) {
		if !m.idle {
			s.FinalWork = m.height
			break
		}
	}

	if c := n.final.charter; c != nil {
		s.Notices = c.Notices
		s.Producers = c.Producers
	}
	if n.head != nil && n.head.roll != nil && n.head.charter != nil {
		s.addElection(n.head)
	}
	return s
}

// addElection fills in the term and the candidates from the record of terms and seats ([term.Roll]) at head.
// They replace the values that the consensus engine reports, which are out of date once package term runs the
// elections.
func (s *Status) addElection(head *blockState) {
	roll := head.roll
	e := &Election{BySlot: roll.BySlot, IsRanked: len(roll.Ranking) > 0}
	e.Term, e.End = roll.TermAt(s.Now, head.height+1)
	e.Ranking, e.Seats = roll.Standing(head.charter.Election)
	s.Election = e
	s.Term = e.Term

	s.Candidates = head.charter.Directory.Electorate().Ranking()
	for i, c := range s.Candidates {
		s.Candidates[i].Jailed = roll.IsConvicted(c.Key)
	}
}

// finalElsewhere returns the greatest height that at least one honest delegate must have reported as final.
// That is certain if more delegates report the height than can be faulty.
func (n *Node) finalElsewhere(seats []consensus.Seat) uint64 {
	if len(seats) == 0 {
		return 0
	}

	reported := make([]uint64, len(seats))
	for i, seat := range seats {
		if id, known := n.opts.Where(seat.Key); known {
			reported[i] = n.peerFinals[id]
		}
	}
	slices.Sort(reported)
	return reported[consensus.Quorum(len(reported))-1]
}

// moveHead sets the head, and counts a reorganisation if that abandons an accepted block with content.
func (n *Node) moveHead(to *blockState) {
	if n.head != nil && to != nil {
		if work := n.newestWork(n.head); work.height > n.final.height && !to.descendsFrom(work) {
			n.reorganisations++
		}
	}
	n.head = to
	if to != nil {
		n.headRoll.Store(to.roll)
	}
}

func (q *callQueue) len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting) + len(q.inBlocks) + len(q.final)
}

func (w *worker) len() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.queue)
}
