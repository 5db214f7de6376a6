package replica

import (
	"context"
	"slices"
	"time"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Status is the status of a node and its engine.
type Status struct {
	consensus.Status
	consensus.View
	Self   key.Public   // key of this node's delegate; zero if the node only follows
	Coming []key.Public // producers of the slots of one round, from View.Now on

	SlotLength time.Duration
	SlotBegan  time.Time // of View.Now; zero before the first slot

	Unsettled       bool        // an accepted block with content is not final
	FinalTree       object.Hash // of the repository after the last final block
	Calls           int         // calls of Do and changes of the Directory that are not final
	Inputs, Tasks   int         // that wait for the loop, and for the worker
	Reorganisations uint64      // times at which the head has left accepted blocks with content, since Run began

	FinalWork      uint64            // height of the newest final block with content; 0 if that was long ago
	Finals         map[string]uint64 // final heights that other nodes have named, by their ids
	FinalElsewhere uint64            // highest height that so many delegates call final that one of them is honest
	Notices        []string          // of the charter after the last final block; nobody may change them
	Producers      []string          // likewise
}

// Status returns the status of the node. The error is ErrStopped or that of ctx.
func (n *Node) Status(ctx context.Context) (Status, error) {
	if err := n.awaitReady(ctx); err != nil {
		return Status{}, err
	}

	var s Status
	if err := n.ask(ctx, func() { s = n.status() }); err != nil {
		return Status{}, err // the loop may still write to s
	}
	return s, nil
}

// status is Status within the loop.
func (n *Node) status() Status {
	s := Status{Status: n.engine.Status(), View: n.engine.View(), Self: n.key(), Reorganisations: n.reorganisations}
	s.Coming = n.engine.Producers(s.Now, int(n.genesis.RoundSlots))
	if s.SlotLength = n.slot(); s.Now > 0 {
		s.SlotBegan = time.UnixMilli(int64(n.genesis.StartOf(s.Now))).UTC()
	}

	s.Unsettled, s.FinalTree = n.head != nil && n.newestWork(n.head).height > n.final.height, n.final.tree.Hash()
	s.Calls, s.Inputs, s.Tasks = n.calls.len()+n.changes.len(), len(n.inputs), n.worker.len()

	s.Finals, s.FinalElsewhere = make(map[string]uint64, len(n.finals)), n.finalElsewhere(s.Seats)
	for id, height := range n.finals {
		s.Finals[string(id)] = height
	}
	for _, m := range slices.Backward(n.past) {
		if !m.idle {
			s.FinalWork = m.height
			break
		}
	}

	if c := n.final.charter; c != nil {
		s.Notices, s.Producers = c.Notices, c.Producers
	}
	return s
}

// finalElsewhere returns the highest height that more delegates have called final than may lie.
func (n *Node) finalElsewhere(seats []consensus.Seat) uint64 {
	if len(seats) == 0 {
		return 0
	}

	said := make([]uint64, len(seats))
	for i, seat := range seats {
		if id, known := n.opts.Where(seat.Key); known {
			said[i] = n.finals[id]
		}
	}
	slices.Sort(said)
	return said[consensus.Quorum(len(said))-1]
}

// moveHead follows the engine to another head, and counts a reorganisation if changes that were accepted are
// left behind.
func (n *Node) moveHead(to *position) {
	if n.head != nil && to != nil {
		if work := n.newestWork(n.head); work.height > n.final.height && !to.descendsFrom(work) {
			n.reorganisations++
		}
	}
	n.head = to
}

func (v *callQueue) len() int {
	v.mu.Lock()
	defer v.mu.Unlock()
	return len(v.waiting) + len(v.placed) + len(v.after)
}

func (h *worker) len() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.queue)
}

// Seated reports whether this node's delegate is elected, or will be after the next handover.
func (n *Node) Seated() bool { return n.seated.Load() }

func (n *Node) hasSeat() bool {
	v := n.engine.View()
	return n.opts.Signer != nil && v.HasSeat(n.key())
}

// renewPause is the pause between attempts to register a hash chain. The engine repeats its request.
const renewPause = time.Hour

// renew registers another hash chain for this node's delegate.
func (n *Node) renew(anchor object.Hash) {
	now := n.opts.Clock()
	if n.opts.Renew == nil || now.Sub(n.renewed) < renewPause {
		return
	}
	n.renewed = now
	n.inBackground(func(ctx context.Context) func() {
		if err := n.opts.Renew(ctx, anchor); err != nil && ctx.Err() == nil {
			n.log.Error("hash chain not registered", "error", err.Error())
		}
		return nil
	})
}
