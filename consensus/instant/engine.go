package instant

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// engine is the consensus.Engine of one node.
type engine struct {
	genesis  *consensus.Genesis
	seats    int
	verifier consensus.Verifier
	signer   consensus.Signer // nil for a node that only follows
	self     key.Public

	head    state       // after the last final block
	base    state       // before the oldest block of the history
	history []*decision // newest final blocks, oldest first

	contest                    // for the height above the head
	heard   map[uint64]ballots // by height, from that one on
	decided map[uint64]*proof  // by height: blocks that are final, and not executed here yet
	work    consensus.Work
	wished  uint64 // highest height at which this node has asked for the turn

	promise promise
	written uint64   // number of the last write
	held    []spoken // notes that wait for their promise to be synced, oldest first
	spoken  []spoken // notes that have gone out and still matter

	nowMillis uint64 // by the driver's clock
	clock     uint64 // milliseconds that have passed for timeouts: see tick
	lastTick  uint64
	peers     peers

	misses    map[key.Public]*misses // of the delegates that have missed a turn
	convicted map[key.Public]bool
	outputs   []consensus.Output
}

func newEngine(p *Protocol, signer consensus.Signer) *engine {
	e := &engine{
		genesis: &p.genesis, seats: p.seats, verifier: p.newVerifier(), signer: signer,
		base:  state{id: p.genesis.ID, height: p.genesis.Height, delegates: p.first, next: p.first},
		heard: map[uint64]ballots{}, decided: map[uint64]*proof{}, misses: map[key.Public]*misses{}, convicted: map[key.Public]bool{},
		peers: peers{asked: map[consensus.Peer]bool{}},
	}
	if signer != nil {
		e.self = signer.Public()
	}
	return e
}

// Step handles one input. See consensus.Engine.
func (e *engine) Step(in consensus.Input) []consensus.Output {
	e.outputs = nil
	e.synced(0) // votes of an earlier run go out in the first step

	switch in := in.(type) {
	case consensus.Tick:
		e.tick(in.NowMillis)
	case consensus.Work:
		e.work, e.nowMillis = in, in.NowMillis
	case consensus.Received:
		if !e.receive(in.From, in.Message) {
			return e.outputs
		}
	case consensus.Synced:
		e.synced(in.Write)
	case consensus.Built:
		e.built(in)
	case consensus.Executed:
		e.executed(in)
	}

	e.advance()
	return e.outputs
}

// advance applies every rule whose condition holds. One pass is enough, since this node's own votes count only
// after the next Synced.
func (e *engine) advance() {
	e.noteCommit()
	for e.finalise() {
		e.noteCommit()
	}
	if e.decided[e.height()] != nil {
		return // only its execution is missing
	}

	e.notePolka()
	e.changeRound()
	e.takeTurn()
	e.prevote()
	e.precommit()
	e.askForTurn()
}

// tick lets time pass. Timeouts count at most a quarter of a slot for a tick: a driver pauses its ticks while a
// large block is under way, and a clock may jump.
func (e *engine) tick(nowMillis uint64) {
	if e.lastTick > 0 && nowMillis > e.lastTick {
		e.clock += min(nowMillis-e.lastTick, (e.genesis.SlotMillis+3)/4)
	}
	e.lastTick, e.nowMillis = nowMillis, nowMillis

	e.repeat()
	e.beat()
}

// receive handles a message, and says whether that may have changed what the rules of a round look at.
func (e *engine) receive(from consensus.Peer, m consensus.Message) bool {
	switch m := m.(type) {
	case consensus.Note:
		if m.Signer != (key.Public{}) {
			return e.receiveStatement(from, m)
		}
		e.receiveProofs(from, proofsIn(m))
		return true
	case consensus.Attestation:
		e.receiveAttestation(m)
	case consensus.Standing:
		e.receiveStanding(from, m)
	case consensus.Want:
		e.serve(from, m)
	case consensus.Accuse:
		if k, err := verifyEvidence(m.Evidence, e.genesis.Lineage, e.verifier); err == nil && e.maySpeak(k) {
			e.convict(k, m.Evidence)
		}
	}
	return false
}

// maxEarly is the number of heights above the head whose statements are kept.
const maxEarly = 8

// receiveStatement verifies and keeps a statement of a delegate, and says whether it is new.
func (e *engine) receiveStatement(from consensus.Peer, n consensus.Note) bool {
	s, _, err := decodeStatement(n.Data)
	if err != nil || s.height < e.height() || !slices.Equal(n.Data, s.encode(e.genesis, n.Signer)) {
		return false
	}
	if s.height > e.height()+1 {
		e.catchUp(from, s.height-1)
	}
	if s.height > e.head.height+maxEarly || !e.maySpeak(n.Signer) {
		return false
	}

	earlier := e.heard[s.height][n.Signer].said(s.kind, s.round)
	if earlier != nil && (earlier.about == s.about || !s.kind.binds()) || n.Verify(e.genesis.Lineage, e.verifier) != nil {
		return false
	}
	if earlier != nil {
		e.convict(n.Signer, consensus.Evidence{
			A: consensus.Sealed{Raw: earlier.encode(e.genesis, n.Signer), Seal: earlier.signature},
			B: consensus.Sealed{Raw: slices.Clone(n.Data), Seal: n.Signature},
		})
		return false
	}

	e.hear(s, n)
	return true
}

// hear keeps a verified statement. A proposal needs its sealed block.
func (e *engine) hear(s statement, n consensus.Note) {
	w := word{statement: s, signature: n.Signature}
	if s.kind == proposal {
		if len(n.Blocks) != 1 {
			return
		}
		if w.block = copyOf(n.Blocks[0]); w.block == nil || w.block.ID != s.about || !e.isSealed(w.block) {
			return
		}
	}

	if v := e.ballotsAt(s.height).of(n.Signer); v.said(s.kind, s.round) == nil {
		v.add(w)
	}
	if m := e.misses[n.Signer]; m != nil {
		m.inRow = 0
	}
}

// convict reports a delegate that has contradicted itself, once.
func (e *engine) convict(k key.Public, evidence consensus.Evidence) {
	if e.convicted[k] {
		return
	}
	e.convicted[k] = true
	e.emit(consensus.Convicted{Evidence: evidence})
	e.send(consensus.Everyone, consensus.Accuse{Evidence: evidence})
}

// height returns the height that is being decided.
func (e *engine) height() uint64 { return e.head.height + 1 }

// ballotsAt returns what has been said at a height above the head.
func (e *engine) ballotsAt(height uint64) ballots {
	if e.heard[height] == nil {
		e.heard[height] = ballots{}
	}
	return e.heard[height]
}

// ballots returns what has been said at the height that is being decided.
func (e *engine) ballots() ballots { return e.ballotsAt(e.height()) }

// maySpeak says whether a key is that of a delegate of this height or the next one.
func (e *engine) maySpeak(k key.Public) bool { return e.head.hasSeat(k) || contains(e.head.next, k) }

// votes says whether this node's delegate takes part at this height. It does not if it has voted at a higher one,
// since it no longer knows what it said at this one.
func (e *engine) votes() bool {
	return e.signer != nil && e.head.hasSeat(e.self) && e.promise.height <= e.height()
}

func (e *engine) isSealed(b *consensus.Block) bool {
	return e.verifier.Verify(b.Producer, key.DomainBlock, e.genesis.Lineage, b.ID, b.Seal) == nil
}

func (e *engine) emit(o consensus.Output) { e.outputs = append(e.outputs, o) }

func (e *engine) send(to consensus.Peer, m consensus.Message) {
	e.emit(consensus.Send{To: to, Message: m})
}

func (e *engine) write(r consensus.Record) {
	e.written++
	e.emit(consensus.Write{Number: e.written, Record: r})
}

// Status returns the head, which is also the last final block.
func (e *engine) Status() consensus.Status {
	s := &e.head
	return consensus.Status{Head: s.id, HeadHeight: s.height, HeadSlot: s.slot, Final: s.id, FinalHeight: s.height}
}

// State returns the encoded state after the head or a valid block that was proposed on it. See consensus.Engine.
func (e *engine) State(block object.Hash) ([]byte, bool) {
	if block == e.head.id {
		return e.head.encode(e.genesis), true
	}
	if c := e.candidates[block]; c != nil && c.verdict == valid {
		return c.after.encode(e.genesis), true
	}
	return nil, false
}

// Body returns the next set of delegates if a change of the electorate elects another one, and nil otherwise. See
// consensus.Engine.
func (e *engine) Body(parent object.Hash, _ []byte, c consensus.Change) []byte {
	elected := c.After.Elect(e.seats)
	if parent != e.head.id || len(elected) == 0 || slices.Equal(elected, e.head.next) {
		return nil
	}
	return appendKeys(nil, elected)
}
