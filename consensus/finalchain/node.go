package finalchain

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

const (
	// MaxHistory is the number of final blocks that are kept for other nodes.
	MaxHistory = 1024
	// MaxAhead is the number of heights above the head whose final blocks are kept until their turn has come.
	MaxAhead = 2 * consensus.MaxRun
)

// Node is the final blocks of one node, and what it knows of the next ones. It implements Status, State,
// Body and Turn of consensus.Engine.
type Node[S State[S]] struct {
	consensus.Outbox
	Genesis  *consensus.Genesis
	Verifier consensus.Verifier
	Signer   consensus.Signer // nil for a node that only follows
	Self     key.Public

	Head       S                             // after the last final block that has been executed here
	History    []*Decision                   // newest final blocks, oldest first
	Candidates map[object.Hash]*Candidate[S] // blocks on the head
	Decided    map[uint64]*Decision          // by height: final, and not executed here yet

	NowMillis uint64 // by the driver's clock
	Clock     uint64 // milliseconds that have passed for timeouts: see Tick

	base     S // before the oldest block of the history
	lastTick uint64
	peers    syncState
}

// Candidate is a block with a valid header on the head.
type Candidate[S any] struct {
	Block   *consensus.Block
	After   S
	verdict Verdict
}

// Verdict is what the execution of a block has found.
type Verdict uint8

// The verdicts.
const (
	Executing Verdict = iota
	Valid
	Invalid
)

// NewNode returns a node without blocks at a state. signer is nil for a node that only follows.
func NewNode[S State[S]](at S, signer consensus.Signer) *Node[S] {
	c := at.tip().chain
	n := &Node[S]{
		Genesis: &c.genesis, Verifier: c.NewVerifier(), Signer: signer, Head: at, base: at,
		Candidates: map[object.Hash]*Candidate[S]{}, Decided: map[uint64]*Decision{},
		peers: syncState{asked: map[consensus.Peer]bool{}},
	}
	if signer != nil {
		n.Self = signer.Public()
	}
	return n
}

// Height returns the height that is being decided.
func (n *Node[S]) Height() uint64 { return n.Head.tip().Height + 1 }

// Tick lets time pass. Timeouts count at most a quarter of a slot for a tick: a driver pauses its ticks while
// a large block is under way, and a clock may jump.
func (n *Node[S]) Tick(nowMillis uint64) {
	if n.lastTick > 0 && nowMillis > n.lastTick {
		n.Clock += min(nowMillis-n.lastTick, (n.Genesis.SlotMillis+3)/4)
	}
	n.lastTick, n.NowMillis = nowMillis, nowMillis
}

// Produce asks the driver for a block of this node's delegate on the head. rests says that none is needed
// unless there is work.
func (n *Node[S]) Produce(extra []byte, rests bool) {
	head := n.Head.tip()
	slot := max(n.Genesis.SlotAt(n.NowMillis), head.Slot, 1)
	n.Emit(consensus.Produce{Header: head.Template(n.Self, slot, extra), Rests: rests})
}

// IsSealed verifies the seal of a block.
func (n *Node[S]) IsSealed(b *consensus.Block) bool {
	return n.Verifier.Verify(b.Producer, key.DomainBlock, n.Genesis.Lineage, b.ID, b.Seal) == nil
}

// Admit makes a block a candidate with a verdict, and returns false if its header is not the one that is due.
func (n *Node[S]) Admit(b *consensus.Block, v Verdict) bool {
	after, err := n.Head.Apply(b)
	if err == nil {
		n.Candidates[b.ID] = &Candidate[S]{Block: b, After: after, verdict: v}
	}
	return err == nil
}

// Examine returns the verdict on a sealed block on the head. The first call asks the driver to execute the
// block.
func (n *Node[S]) Examine(b *consensus.Block) Verdict {
	if c := n.Candidates[b.ID]; c != nil {
		return c.verdict
	}
	if !n.Admit(b, Executing) {
		return Invalid
	}
	n.Emit(consensus.Execute{Block: b})
	return Executing
}

// HandleExecuted notes the driver's verdict on a candidate.
func (n *Node[S]) HandleExecuted(in consensus.ExecuteResult) {
	c := n.Candidates[in.ID]
	if c == nil || c.verdict != Executing {
		return
	}
	if c.verdict = Invalid; in.Valid {
		c.verdict = Valid
	}
}

// NextFinal returns the final block on the head with the state after it, and nil unless it has been found
// valid here.
func (n *Node[S]) NextFinal() (d *Decision, after S) {
	if d = n.Decided[n.Height()]; d == nil || n.Examine(d.Block) != Valid {
		return nil, after
	}
	return d, n.Candidates[d.Block.ID].After
}

// Extend makes a final block the head.
func (n *Node[S]) Extend(d *Decision, after S) {
	d.Delegates = n.Head.tip().Delegates
	n.History = append(n.History, d)
	if len(n.History) > MaxHistory {
		n.base, _ = n.base.Apply(n.History[0].Block) // it was valid before
		n.History[0], n.History = nil, n.History[1:]
	}

	n.Head = after
	clear(n.Candidates)
	delete(n.Decided, d.Block.Height)
}

// Announce writes the block that has just become the head, and tells the driver that it is final.
func (n *Node[S]) Announce(d *Decision) {
	n.Write(d.record())
	n.Emit(consensus.HeadEvent{ID: d.Block.ID, Height: d.Block.Height})
	n.Emit(consensus.FinalityEvent{ID: d.Block.ID, Height: d.Block.Height})
}

// DecisionAt returns the decision at a height, and nil if it is not in the history.
func (n *Node[S]) DecisionAt(height uint64) *Decision {
	base := n.base.tip().Height
	if height <= base || height >= n.Height() {
		return nil
	}
	return n.History[height-base-1]
}

// Status returns the head, which is also the last final block.
func (n *Node[S]) Status() consensus.Status {
	s := n.Head.tip()
	return consensus.Status{Head: s.ID, HeadHeight: s.Height, HeadSlot: s.Slot, Final: s.ID, FinalHeight: s.Height}
}

// State returns the encoded state after the head or a valid block on it. See consensus.Engine.
func (n *Node[S]) State(block object.Hash) ([]byte, bool) {
	if block == n.Head.tip().ID {
		return n.Head.Encode(), true
	}
	if c := n.Candidates[block]; c != nil && c.verdict == Valid {
		return c.After.Encode(), true
	}
	return nil, false
}

// Body returns the next set of delegates if a change of the electorate elects another one, and nil otherwise.
// See consensus.Engine.
func (n *Node[S]) Body(parent object.Hash, _ []byte, c consensus.Change) []byte {
	head := n.Head.tip()
	elected := c.Seated
	if elected == nil {
		elected = c.After.Elect(head.chain.seats)
	}
	if parent != head.ID || len(elected) == 0 || slices.Equal(elected, head.Next) {
		return nil
	}
	return consensus.AppendKeys(nil, elected)
}

// Turn describes the turn of a block on the head, without missed turns. See consensus.Engine.
func (n *Node[S]) Turn(h *consensus.Header) (consensus.Turn, bool) {
	head := n.Head.tip()
	return consensus.Turn{Delegates: head.Delegates, Elected: head.Next}, h.Parent == head.ID
}

// BaseView returns the fields of a view that follow from the head and the clock.
func (n *Node[S]) BaseView() consensus.View {
	s := n.Head.tip()
	v := consensus.View{Now: n.Genesis.SlotAt(n.NowMillis), Slot: s.Slot, FinalHeight: s.Height, Quorum: s.Quorum()}
	if s.HandsOver() {
		v.Handover, v.Next = true, s.Next
	}
	return v
}
