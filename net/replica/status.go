package replica

import (
	"context"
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
}

// Status returns the status of the node. The error is ErrStopped or that of ctx.
func (n *Node) Status(ctx context.Context) (Status, error) {
	select {
	case <-n.ready:
	case <-n.quit:
		return Status{}, ErrStopped
	case <-ctx.Done():
		return Status{}, ctx.Err()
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
	return s
}

// moveHead follows the engine to another head, and counts a reorganisation if changes that were accepted are left behind.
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

// Seated says whether this node's delegate is elected, or will be after the next handover.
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
