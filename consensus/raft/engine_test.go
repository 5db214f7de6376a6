package raft

import (
	"fmt"
	"slices"
	"testing"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

const testSlot = 1000

// fakeSigner signs and verifies without cryptography. The conformance suite covers real signatures.
type fakeSigner key.Public

func (h fakeSigner) Public() key.Public { return key.Public(h) }

func (h fakeSigner) Sign(_ key.Domain, _, id object.Hash) (s key.Signature) {
	copy(s[copy(s[:], id[:]):], h[:])
	return s
}

func (fakeSigner) Verify(k key.Public, d key.Domain, lineage, id object.Hash, s key.Signature) error {
	if fakeSigner(k).Sign(d, lineage, id) != s {
		return key.ErrBadSignature
	}
	return nil
}

// cluster has six nodes, of which the first three are delegates. Messages arrive without delay.
type cluster struct {
	t     testing.TB
	p     *Protocol
	nodes []*node
	now   uint64
	queue []func()
	notes []consensus.Note // every note that was sent
	elect []int            // nodes that the next block elects

	loses func(from, to int, l *message) bool // selects messages between delegates that do not arrive; may be nil
}

// node is an engine with its driver.
type node struct {
	*engine
	disk            []consensus.Record
	hasWork         bool
	down            bool
	stallsExecution bool // the node never finishes executing a block
	rejectsBlocks   bool // the node finds every block invalid
	certified       uint64
}

func electorate(nodes ...int) (e consensus.Electorate) {
	for _, i := range nodes {
		k := key.Public{byte(i + 1)}
		e.Candidates = append(e.Candidates, consensus.EligibleCandidate{Key: k})
		e.Accounts = append(e.Accounts, consensus.Account{Key: k, Stake: 1, For: k})
	}
	return e
}

func newCluster(t testing.TB) *cluster {
	t.Helper()
	g := consensus.Genesis{Lineage: object.Hash{1}, ID: object.Hash{2}, TimeMillis: testSlot, SlotMillis: testSlot}
	p, err := NewProtocol(g, 3, electorate(0, 1, 2))
	must.Do(t, err)
	p.Verifier = fakeSigner{}

	b := &cluster{t: t, p: p, now: testSlot}
	for i := range 6 {
		b.nodes = append(b.nodes, &node{})
		b.start(i)
	}
	b.advanceClock(1)
	return b
}

func (b *cluster) start(i int) {
	n := b.nodes[i]
	n.engine, n.down = newEngine(b.p, fakeSigner{byte(i + 1)}), false
	must.Do(b.t, n.load(n.disk))
}

// step gives node i an input, and runs the cluster until no input is queued.
func (b *cluster) step(i int, in consensus.Input) {
	for b.enqueue(i, in); len(b.queue) > 0; b.queue = b.queue[1:] {
		b.queue[0]()
	}
}

func (b *cluster) enqueue(i int, in consensus.Input) {
	b.queue = append(b.queue, func() {
		if !b.nodes[i].down {
			for _, out := range b.nodes[i].Step(in) {
				b.handleOutput(i, out)
			}
		}
	})
}

func (b *cluster) handleOutput(i int, out consensus.Output) {
	switch n := b.nodes[i]; out := out.(type) {
	case consensus.Write:
		n.disk = append(n.disk, out.Record)
		b.enqueue(i, consensus.SyncResult{Write: out.Number})
	case consensus.Execute:
		if !n.stallsExecution {
			b.enqueue(i, consensus.ExecuteResult{ID: out.Block.ID, Valid: !n.rejectsBlocks})
		}
	case consensus.Produce:
		b.enqueue(i, b.build(n, out))
	case consensus.CertificateEvent:
		must.Do(b.t, out.Certificate.Verify(b.p.Genesis().Lineage, out.Delegates, fakeSigner{}))
		n.certified = max(n.certified, out.Certificate.Height)
	case consensus.Send:
		var l *message
		if note, is := out.Message.(consensus.Note); is {
			b.notes = append(b.notes, note)
			if b.loses != nil {
				l = readMessage(n.Genesis, note)
			}
		}
		for to := range b.nodes {
			if l != nil && b.loses(i, to, l) {
				continue
			}
			if to != i && (out.To == consensus.Everyone || int(out.To) == to+1) {
				b.enqueue(to, consensus.Delivery{From: consensus.Peer(i + 1), Message: out.Message})
			}
		}
	}
}

func (b *cluster) build(n *node, p consensus.Produce) consensus.BuildResult {
	if !n.hasWork && p.Rests {
		return consensus.BuildResult{}
	}
	if n.hasWork {
		p.Header.Content = object.Sum(fmt.Append(nil, len(b.notes)))
	}

	body := n.Body(p.Header.Parent, nil, consensus.Change{After: electorate(b.elect...)})
	n.hasWork, b.elect, p.Header.Operations = false, nil, consensus.HashBody(body)
	return consensus.BuildResult{Raw: p.Header.Encode(), Body: body}
}

// addWork gives node i work of its own.
func (b *cluster) addWork(i int) {
	b.nodes[i].hasWork = true
	b.step(i, consensus.Work{NowMillis: b.now, Waits: true, Own: true})
}

// advanceClock advances the time by the given number of quarter slots, and ticks every node after each.
func (b *cluster) advanceClock(quarters int) {
	for range quarters {
		b.now += testSlot / 4
		for i := range b.nodes {
			b.step(i, consensus.Tick{NowMillis: b.now})
		}
	}
}

// wantHeight fails the test unless every running node is at the given final height.
func (b *cluster) wantHeight(height uint64, when string) {
	b.t.Helper()
	for i, n := range b.nodes {
		if !n.down && n.Head.Height != height {
			b.t.Fatalf("%s node %d is at height %d, want %d", when, i, n.Head.Height, height)
		}
	}
}

func TestEveryDelegateGetsATurnAtOnce(t *testing.T) {
	b := newCluster(t)
	for height, i := range []int{2, 0, 1, 1, 0} {
		b.addWork(i)
		b.wantHeight(uint64(height+1), "without any time passing")
		if by := b.nodes[5].History[height].Block.Producer; by != b.nodes[i].Self || b.nodes[5].certified != uint64(height+1) {
			t.Errorf("block %d is by %s, and a node without a seat has certificate %d", height+1, by.Short(), b.nodes[5].certified)
		}
	}
}

func TestRestIsSilent(t *testing.T) {
	b := newCluster(t)
	b.addWork(0)
	notes, records := len(b.notes), len(b.nodes[0].disk)

	b.advanceClock(400)
	if v := b.nodes[0].View(); len(b.notes) != notes || len(b.nodes[0].disk) != records || !v.Rests || v.Quorum != 2 {
		t.Errorf("%d notes and %d records at rest, and %+v", len(b.notes)-notes, len(b.nodes[0].disk)-records, v)
	}
}

func TestTwoOfThreeGoOn(t *testing.T) {
	b := newCluster(t)
	b.addWork(0)
	b.nodes[0].down = true
	b.addWork(2)
	b.advanceClock(5)
	b.wantHeight(2, "five quarters of a slot after the leader's death")

	b.nodes[1].down = true
	b.addWork(2)
	b.advanceClock(40)
	b.wantHeight(2, "with one of three")
	if !b.nodes[2].View().Waits {
		t.Error("the last delegate does not say that it waits for others")
	}

	b.start(0)
	b.advanceClock(24)
	b.wantHeight(3, "with two again")
}

// Two delegates campaign at the same moment, and their requests for pre-votes cross.
func TestSimultaneousCampaignsElectALeader(t *testing.T) {
	b := newCluster(t)
	b.addWork(0)
	b.nodes[0].down = true
	b.addWork(2) // its timeout is a quarter of a slot longer
	b.advanceClock(1)
	b.addWork(1)
	b.advanceClock(3)
	b.wantHeight(1, "before the timeouts")

	b.now += testSlot / 4
	sent := len(b.notes)
	b.enqueue(1, consensus.Tick{NowMillis: b.now})
	b.step(2, consensus.Tick{NowMillis: b.now})
	candidates := map[key.Public]bool{}
	for _, note := range b.notes[sent:] {
		if l := readMessage(b.nodes[1].Genesis, note); l != nil && l.kind == msgPreVote {
			candidates[note.Signer] = true
		}
	}
	if len(candidates) != 2 {
		t.Fatalf("%d delegates have campaigned, want 2", len(candidates))
	}
	b.wantHeight(2, "without a second timeout")

	// The delegate that has withdrawn can win a later election.
	b.nodes[1].down = true
	b.start(0)
	b.advanceClock(12) // the restarted delegate catches up
	b.loses = func(from, _ int, l *message) bool { return from == 0 && l.kind == msgPreVote }
	b.addWork(2)
	b.advanceClock(4)
	b.wantHeight(3, "after the next election")
}

// Two delegates that cannot reach each other get their pre-votes from the third, which dies before it votes.
func TestSplitVoteCostsOneMoreTimeout(t *testing.T) {
	b := newCluster(t)
	b.addWork(0)
	b.start(0) // the leader restarts as a follower
	b.loses = func(from, to int, l *message) bool { return from != 0 && to != 0 || l.kind == msgVote }
	term := b.nodes[0].group.term()
	b.addWork(1)
	b.addWork(2)
	b.advanceClock(5)
	for _, n := range b.nodes[1:3] {
		if n.durable.term != term+1 || n.durable.vote != n.group.self || n.group.isLeader() {
			t.Fatalf("no split vote in term %d: delegate %d has voted for %d in term %d", term+1, n.group.self, n.durable.vote, n.durable.term)
		}
	}
	b.nodes[0].down, b.loses = true, nil

	// The next delegate in line campaigned a quarter of a slot ago, and campaigns again after a slot and a
	// half.
	b.advanceClock(4)
	b.wantHeight(1, "before the second timeout")
	b.advanceClock(1)
	b.wantHeight(2, "after the second timeout")
}

func TestOnlyWhatIsExecutedIsAcknowledged(t *testing.T) {
	b := newCluster(t)
	b.nodes[1].stallsExecution, b.nodes[2].rejectsBlocks = true, true
	b.addWork(0)
	b.wantHeight(0, "before a follower has executed the block")

	for id := range b.nodes[1].Candidates {
		b.step(1, consensus.ExecuteResult{ID: id, Valid: true})
	}
	if b.nodes[0].Head.Height != 1 || b.nodes[2].Head.Height != 0 {
		t.Errorf("the leader is at height %d, and who has refused the block at %d", b.nodes[0].Head.Height, b.nodes[2].Head.Height)
	}
}

func TestLeaderWithAnInvalidBlockIsReplaced(t *testing.T) {
	b := newCluster(t)
	b.nodes[1].rejectsBlocks, b.nodes[2].rejectsBlocks = true, true
	b.addWork(0)
	b.nodes[1].rejectsBlocks, b.nodes[2].rejectsBlocks = false, false

	b.advanceClock(8)
	b.wantHeight(1, "after an election")
	if !b.nodes[0].History[0].Block.Content.IsZero() {
		t.Error("the invalid block is final")
	}
}

func TestAllDelegatesChangeAtOnce(t *testing.T) {
	b := newCluster(t)
	b.elect = []int{3, 4, 5}
	b.addWork(0)
	b.wantHeight(2, "after the election and the last block of the old set")

	for _, n := range b.nodes[:4] {
		n.down = true
	}
	b.addWork(5)
	b.wantHeight(3, "with two of the new set")

	b.start(0)
	b.addWork(0)
	b.advanceClock(12)
	b.wantHeight(3, "after work at a former delegate")
	if b.nodes[0].certified != 3 {
		t.Errorf("a former delegate has certificate %d", b.nodes[0].certified)
	}
}

// TestLogIsBounded checks that the leader's log and records stay bounded. It also restarts a delegate that
// has fallen behind the start of that log, and that the quorum needs.
func TestLogIsBounded(t *testing.T) {
	b := newCluster(t)
	const blocks = finalchain.MaxHistory + 8
	for i := range blocks {
		b.nodes[2].down = i > blocks-3*consensus.MaxRun
		b.addWork(0)
	}

	leader := b.nodes[0]
	first, _ := leader.group.log.FirstIndex()
	if entries, records := leader.group.lastIndex()-first+1, len(leader.Records()); entries > keptEntries+1 ||
		records > finalchain.MaxHistory+2 {
		t.Errorf("%d entries and %d records", entries, records)
	}

	b.nodes[1].down, b.nodes[2].disk = true, b.nodes[2].Records()
	b.start(2)
	b.addWork(0)
	b.advanceClock(4)
	b.wantHeight(blocks+1, "with the one that was away")
}

func TestElectionsAloneDoNotGrowTheLog(t *testing.T) {
	b := newCluster(t)
	for i := range 3 * maxBlankEntries {
		b.step(i%3, consensus.Work{NowMillis: b.now, Waits: true, Own: true}) // wins a term, but has no block to make
		if n := len(b.nodes[0].durable.entries); n > maxBlankEntries+1 {
			t.Fatalf("a promise with %d entries", n)
		}
	}
	b.wantHeight(3, "after many empty terms")
}

func TestNodesWithoutASeatMisleadNobody(t *testing.T) {
	b := newCluster(t)
	b.addWork(0)
	g, victim, outsider := b.nodes[0].Genesis, b.nodes[1], b.nodes[5].Signer
	h := victim.Head.Template(b.nodes[0].Self, 1, logPosition{term: 9, index: victim.Head.index + 1}.appendTo(nil))
	block, err := consensus.NewBlock(h.Encode(),
		b.nodes[0].Signer.Sign(key.DomainBlock, g.Lineage, object.Sum(h.Encode())), nil)
	must.Do(t, err)

	l := message{kind: msgAppend, to: 2, term: 9, at: victim.Head.logPosition, commit: 99, entries: []entry{{term: 9, block: block}}}
	own := consensus.SignNote(outsider, g.Lineage, l.encode(g), block)
	forged := own
	forged.Signer = block.Producer
	signature := outsider.Sign(consensus.DomainCertificate, g.Lineage, consensus.AttestationHash(g.Branch, 2, block.ID, block.Delegates))
	run := consensus.AppendSigned(object.AppendArray(nil, 1),
		[]consensus.DelegateSignature{{Key: block.Producer, Signature: signature}, {Key: outsider.Public(), Signature: signature}})

	for _, n := range []consensus.Note{own, forged, {Data: run, Blocks: own.Blocks}} {
		b.step(1, consensus.Delivery{From: 6, Message: n})
	}
	b.wantHeight(1, "after notes of an outsider")
	if victim.group.term() >= 9 {
		t.Error("an outsider has raised the term")
	}
}

// FuzzMessage lets a delegate sign arbitrary messages. They may stop the chain, but no node may panic,
// although the Raft library panics on messages that a correct peer never sends.
func FuzzMessage(f *testing.F) {
	seeds := newCluster(f)
	seeds.addWork(0)
	seeds.addWork(1)
	for _, n := range seeds.notes {
		f.Add(n.Data, n.Signer[0])
	}

	f.Fuzz(func(t *testing.T, data []byte, by byte) {
		b := newCluster(t)
		b.addWork(0)
		for _, blocks := range [][]*consensus.Block{nil, {seeds.nodes[0].History[1].Block}} {
			n := consensus.SignNote(fakeSigner{by}, b.p.Genesis().Lineage, slices.Clone(data), blocks...)
			for i := range 3 {
				b.step(i, consensus.Delivery{From: 6, Message: n})
			}
		}
		b.addWork(1)
		b.advanceClock(8)
	})
}
