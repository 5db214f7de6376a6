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
	// MaxAhead is the number of heights above the head for which final blocks are buffered until they can be
	// executed.
	MaxAhead = 2 * consensus.MaxRun
)

// Node holds a node's final blocks and its knowledge of the blocks that follow. It implements Status, State,
// Body and Turn of consensus.Engine.
type Node[S State[S]] struct {
	consensus.Outbox
	Genesis  *consensus.Genesis
	Verifier consensus.Verifier
	Signer   consensus.Signer // nil for a node that only follows
	Self     key.Public

	Head       S                             // state after the last final block that this node has executed
	History    []*Decision                   // newest final blocks, oldest first
	Candidates map[object.Hash]*Candidate[S] // proposed children of the head, by ID
	Decided    map[uint64]*Decision          // final blocks that this node has not executed yet, by height

	NowMillis uint64 // current time by the driver's clock
	Clock     uint64 // elapsed milliseconds that count toward timeouts; see Tick

	base     S // state before the oldest block in History
	lastTick uint64
	peers    syncState
}

// Candidate is a child of the head whose header is valid.
type Candidate[S any] struct {
	Block   *consensus.Block
	After   S
	verdict Verdict
}

// Verdict is the result of executing a block.
type Verdict uint8

// The values of [Verdict]: a candidate block is still being executed, or has been found valid or invalid.
const (
	Executing Verdict = iota
	Valid
	Invalid
)

// NewNode returns a node that starts from the state at, with an empty history. signer is nil for a node that
// only follows.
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

// Tick advances the node's clocks. One tick adds at most a quarter of a slot to the timeout clock, because
// the driver pauses its ticks while it handles a large block, and the system clock may jump.
func (n *Node[S]) Tick(nowMillis uint64) {
	if n.lastTick > 0 && nowMillis > n.lastTick {
		n.Clock += min(nowMillis-n.lastTick, (n.Genesis.SlotMillis+3)/4)
	}
	n.lastTick, n.NowMillis = nowMillis, nowMillis
}

// Produce asks the driver to build this node's block on top of the head. If optional is set, the driver need
// not build a block unless there is work.
func (n *Node[S]) Produce(extra, body []byte, optional bool) {
	head := n.Head.tip()
	slot := max(n.Genesis.SlotAt(n.NowMillis), head.Slot, 1)
	n.Emit(consensus.Produce{Header: head.Template(n.Self, slot, extra), Body: body, Rests: optional})
}

// IsSealed reports whether b has a valid seal by its producer.
func (n *Node[S]) IsSealed(b *consensus.Block) bool {
	return n.Verifier.Verify(b.Producer, key.DomainBlock, n.Genesis.Lineage, b.ID, b.Seal) == nil
}

// Admit records b as a candidate for the next block, with v as the result of executing it. It returns false
// if b is not a valid successor of the head.
func (n *Node[S]) Admit(b *consensus.Block, v Verdict) bool {
	after, err := n.Head.Apply(b)
	if err == nil {
		n.Candidates[b.ID] = &Candidate[S]{Block: b, After: after, verdict: v}
	}
	return err == nil
}

// Examine returns the [Verdict] on b, a sealed child of the head. The first call for a block asks the
// engine's driver to execute it.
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

// HandleExecuted records whether a candidate block was found valid when the code that drives the engine
// executed it.
func (n *Node[S]) HandleExecuted(in consensus.ExecuteResult) {
	c := n.Candidates[in.ID]
	if c == nil || c.verdict != Executing {
		return
	}
	c.verdict = Invalid
	if in.Valid {
		c.verdict = Valid
	}
}

// NextFinal returns the final block that follows the head, and the state after it. d is nil until this node
// has executed the block and found it valid.
func (n *Node[S]) NextFinal() (d *Decision, after S) {
	d = n.Decided[n.Height()]
	if d == nil || n.Examine(d.Block) != Valid {
		return nil, after
	}
	return d, n.Candidates[d.Block.ID].After
}

// Extend makes a final block the head.
func (n *Node[S]) Extend(d *Decision, after S) {
	d.Delegates = n.Head.tip().Delegates
	n.History = append(n.History, d)
	if len(n.History) > MaxHistory {
		n.base, _ = n.base.Apply(n.History[0].Block) // cannot fail: the block has been applied before
		n.History[0], n.History = nil, n.History[1:]
	}

	n.Head = after
	clear(n.Candidates)
	delete(n.Decided, d.Block.Height)
}

// Announce writes the new head to disk, and reports to the driver that it is final.
func (n *Node[S]) Announce(d *Decision) {
	n.Write(d.record())
	n.Emit(consensus.HeadEvent{ID: d.Block.ID, Height: d.Block.Height})
	n.Emit(consensus.FinalityEvent{ID: d.Block.ID, Height: d.Block.Height})
}

// DecisionAt returns the final block at a height together with its signatures, or nil if that block is not in
// n.History.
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

// State returns the encoded state after block, which must be the head or a valid child of the head. See
// consensus.Engine.
func (n *Node[S]) State(block object.Hash) ([]byte, bool) {
	if block == n.Head.tip().ID {
		return n.Head.Encode(), true
	}
	if c := n.Candidates[block]; c != nil && c.verdict == Valid {
		return c.After.Encode(), true
	}
	return nil, false
}

// Body returns the encoded next set of delegates if the change c elects a different set, and nil otherwise.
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

// Turn returns the delegates and the elected keys for the block with the header h, which must be a child of
// the head. It never reports that a delegate has missed its turn. See consensus.Engine.
func (n *Node[S]) Turn(h *consensus.Header) (consensus.Turn, bool) {
	head := n.Head.tip()
	return consensus.Turn{Delegates: head.Delegates, Elected: head.Next}, h.Parent == head.ID
}

// BaseView returns a [consensus.View] in which only the fields that depend on the head block and the clock
// are set.
func (n *Node[S]) BaseView() consensus.View {
	s := n.Head.tip()
	v := consensus.View{Now: n.Genesis.SlotAt(n.NowMillis), FinalHeight: s.Height, Quorum: s.Quorum()}
	if s.HandsOver() {
		v.Handover, v.Next = true, s.Next
	}
	return v
}
