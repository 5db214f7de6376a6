package simulator

import (
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/consensus/instant"
	"aergo/repo/key"
	"aergo/repo/object"
)

// The kinds of statement that bind, as consensus/instant/PROTOCOL.md numbers them.
const (
	proposal  = 3
	prevote   = 4
	precommit = 5
)

// vote is a statement of consensus/instant, read and written here by its specification alone.
type vote struct {
	kind          byte
	height, round uint64
	about         object.Hash
}

// instantRules is the rules of consensus/instant, and the delegates that break them.
type instantRules struct {
	*cluster
	protocol *instant.Protocol
	signers  map[vote][]key.Public        // of everything that anybody has sent
	said     map[key.Public][]vote        // by each honest delegate, in order
	sets     map[object.Hash][]key.Public // all that were ever elected
}

func newInstantRules(c *cluster) (*instantRules, error) {
	order := make([]int, len(c.delegates))
	for i := range order {
		order[i] = i
	}
	e, g := c.electorate(order), c.genesis
	p, err := instant.NewProtocol(consensus.Genesis{
		Lineage: g.Lineage, Branch: g.Branch, ID: g.ID, TimeMillis: genesisAt, SlotMillis: slotMillis,
	}, g.Params.Seats, e)
	if err != nil {
		return nil, err
	}

	p.Verifier = verifier{}
	return &instantRules{
		cluster: c, protocol: p, signers: map[vote][]key.Public{}, said: map[key.Public][]vote{},
		sets: map[object.Hash][]key.Public{p.Genesis().Delegates: e.Elect(g.Params.Seats)},
	}, nil
}

func (r *instantRules) start(host int, records []consensus.Record) (consensus.Engine, error) {
	return r.protocol.NewEngine(r.of(host).signer, records)
}

// allowance has room for a round with all its timeouts for each faulty delegate and three more, and for a
// handover.
func (r *instantRules) allowance(w *world) uint64 {
	n, round := r.genesis.Params.Seats, uint64(0)
	for i, h := range w.hosts {
		if h.engine != nil && r.honest(i) {
			round = max(round, h.engine.View().Round)
		}
	}
	rounds := uint64(n - consensus.Quorum(n) + 3)
	return catchUpSlots + 2*rounds*(round+rounds+2)
}

func (r *instantRules) filter(w *world, host int, s consensus.Send) []consensus.Send {
	n, isNote := s.Message.(consensus.Note)
	if isNote && n.Signer == (key.Public{}) && r.isSpiteful(w) && w.rng.IntN(4) > 0 {
		return nil // a proof would mend what spoil does
	}
	h, err := consensus.DecodeHeader(n.Data)
	if !isNote || err != nil || h.Extra[0] < proposal {
		return []consensus.Send{s}
	}

	v := vote{kind: h.Extra[0], height: h.Height, round: h.Slot, about: h.Content}
	isNew := r.record(v, n.Signer)
	switch {
	case r.of(host).fault == lying && v.kind == proposal:
		r.equivocate(w, host, v, n.Blocks[0])
		return nil
	case r.of(host).fault == lying && w.rng.IntN(2) == 0:
		r.forge(w, host, v)
		return nil
	case r.honest(host) && isNew:
		r.hold(w, host, v)
		r.flatter(w, host, v)
		r.trip(w, host, v)
	}
	return r.spoil(w, s, v)
}

// isSpiteful says whether the storm aims at the weak spots of the protocol now. In half of the clusters it
// does.
func (r *instantRules) isSpiteful(w *world) bool { return r.seed%2 == 0 && w.now < w.healAt }

// trip now and then crashes a host for a moment, when it has just voted for a block.
func (r *instantRules) trip(w *world, host int, v vote) {
	if r.isSpiteful(w) && !v.about.IsZero() && w.rng.IntN(8) == 0 {
		w.hosts[host].doomed, w.hosts[host].down = true, w.rng.Uint64N(slotMillis/4)
	}
}

// spoil lets the votes for a block reach only some hosts, so that some are locked and rounds fail.
func (r *instantRules) spoil(w *world, s consensus.Send, v vote) []consensus.Send {
	if !r.isSpiteful(w) || v.kind == proposal || v.about.IsZero() {
		return []consensus.Send{s}
	}

	var sends []consensus.Send
	for to := range w.hosts {
		if v.about[to%len(v.about)]>>(v.round%7)&1 == 0 { // the same hosts, however often it is repeated
			sends = append(sends, consensus.Send{To: consensus.Peer(to + 1), Message: s.Message})
		}
	}
	return sends
}

// record notes who has signed a statement, and says whether that is news.
func (r *instantRules) record(v vote, by key.Public) bool {
	if slices.Contains(r.signers[v], by) {
		return false
	}
	r.signers[v] = append(r.signers[v], by)
	return true
}

// hasQuorum says whether more than two thirds of a block's delegates have sent a vote for it.
func (r *instantRules) hasQuorum(w *world, v vote) bool {
	b := w.blocks[v.about]
	if b == nil {
		return false
	}
	n := 0
	for _, k := range r.sets[b.Delegates] {
		if slices.Contains(r.signers[v], k) {
			n++
		}
	}
	return 3*n > 2*len(r.sets[b.Delegates])
}

// hold holds a statement of an honest delegate against all that was sent before, over all its crashes.
func (r *instantRules) hold(w *world, host int, v vote) {
	self := r.of(host).signer.public
	var lock *vote
	for _, old := range r.said[self] {
		switch {
		case old.height != v.height:
		case old.kind == v.kind && old.round == v.round:
			w.wrong("host %d: two statements of kind %d in round %d at height %d", host, v.kind, v.round, v.height)
		case old.round > v.round:
			w.wrong("host %d: goes back from round %d to %d at height %d", host, old.round, v.round, v.height)
		case old.kind == precommit && !old.about.IsZero():
			lock = &old
		}
	}
	r.said[self] = append(r.said[self], v)
	if v.round >= maxRounds {
		w.wrong("host %d: has been led to round %d at height %d", host, v.round, v.height)
	}
	if v.about.IsZero() || v.kind == proposal {
		return
	}

	if !r.valid(w.blocks[v.about]) {
		w.wrong("host %d: votes for false content at height %d", host, v.height)
	}
	if v.kind == precommit && !r.hasQuorum(w, vote{prevote, v.height, v.round, v.about}) {
		w.wrong("host %d: precommits without a quorum of prevotes in round %d at height %d", host, v.round, v.height)
	}
	if v.kind == precommit {
		r.checkStoredLock(w, host, v)
	}
	if v.kind == prevote && lock != nil && lock.about != v.about && !r.hasQuorumIn(w, v, lock.round+1, v.round) {
		w.wrong("host %d: prevotes against its lock of round %d at height %d", host, lock.round, v.height)
	}
}

// checkStoredLock checks that a host which sends a precommit for a block has a lock on that block, or a lock
// of a later round, on its disk. Votes alone would not show a stale lock: a delegate also ignores proposals
// that contradict its latest polka, and that hides the lock while at most a third of the delegates lie.
func (r *instantRules) checkStoredLock(w *world, host int, v vote) {
	for _, record := range slices.Backward(w.hosts[host].disk) {
		if record.Kind != consensus.RecordVoteState {
			continue
		}

		lock, err := decodeLock(record.Data)
		switch {
		case err != nil:
			w.wrong("host %d: has stored a malformed promise: %v", host, err)
		case lock.height == v.height && lock.round <= v.round && lock != v:
			w.wrong("host %d: precommits in round %d at height %d, but keeps its lock of round %d",
				host, v.round, v.height, lock.round)
		}
		return
	}
}

// decodeLock returns the lock in a promise record, as the precommit that took it.
func decodeLock(data []byte) (vote, error) {
	r := object.NewReader(data)
	r.ArrayOf(8)
	consensus.ReadVersion(r)
	lock := vote{kind: precommit, height: r.Uint()}

	r.Uint() // the current round
	for range r.Array(precommit) {
		r.Skip(2) // a statement of that round
	}

	lock.about = r.Hash()
	lock.round = r.Uint()
	return lock, r.Err()
}

// hasQuorumIn says whether a vote has a quorum in any round from one to another.
func (r *instantRules) hasQuorumIn(w *world, v vote, from, to uint64) bool {
	for v.round = from; v.round <= to; v.round++ {
		if r.hasQuorum(w, v) {
			return true
		}
	}
	return false
}

// maxRounds is more rounds than any height has in a run.
const maxRounds = 200

// final checks that a quorum of the right delegates has precommitted a final block in one round.
func (r *instantRules) final(w *world, host int, b *consensus.Block) {
	due := b.Delegates == r.protocol.Genesis().Delegates && b.NextDelegates == b.Delegates
	if parent := w.blocks[b.Parent]; parent != nil {
		next := parent.NextDelegates
		if len(parent.EngineBody()) > 0 {
			next = object.Sum(parent.EngineBody())
		}
		due = b.Delegates == parent.NextDelegates && b.NextDelegates == next
	}
	if !due {
		w.wrong("host %d: block %s at height %d names other delegates than were elected", host, b.ID.Short(), b.Height)
	}
	if !r.hasQuorumIn(w, vote{kind: precommit, height: b.Height, about: b.ID}, 0, maxRounds) {
		w.wrong("host %d: block %s at height %d is final without a quorum of precommits", host, b.ID.Short(), b.Height)
	}

	var elected []key.Public
	body := object.NewReader(b.EngineBody())
	for range body.Array(consensus.MaxDelegates) {
		elected = append(elected, consensus.ReadKey(body))
	}
	r.sets[object.Sum(b.EngineBody())] = elected
}

// note returns a statement as a host signs it.
func (r *instantRules) note(host int, v vote, blocks ...*consensus.Block) consensus.Note {
	d, g := r.of(host).signer, r.genesis
	h := consensus.Header{
		Lineage: g.Lineage, Branch: g.Branch, Parent: g.ID, Height: v.height,
		Slot: v.round, Content: v.about, Producer: d.public, Extra: []byte{v.kind},
	}
	r.record(v, d.public)
	return consensus.SignNote(d, g.Lineage, h.Encode(), blocks...)
}

// flatter lets the lying delegates tell an honest one that they vote as it does. So each sees its own opinion
// win.
func (r *instantRules) flatter(w *world, host int, v vote) {
	for liar := range w.hosts {
		if r.of(liar).fault == lying && v.kind != proposal && w.rng.IntN(3) > 0 {
			w.carry(liar, consensus.Send{To: consensus.Peer(host + 1), Message: r.note(liar, v)})
		}
	}
}

// equivocate proposes a block to some hosts, and to the others a rival, which may be false or of the future.
func (r *instantRules) equivocate(w *world, host int, v vote, b *consensus.Block) {
	d, h := r.of(host).signer, b.Header
	h.Content, h.Producer, h.Extra = object.Sum(fmt.Appendf(nil, "lie %d of host %d", w.sequence, host)),
		d.public, object.AppendUint(nil, v.round)
	switch w.rng.IntN(8) {
	case 0:
		r.falsehoods[h.Content] = true
	case 1:
		h.Slot, h.TimeMillis = h.Slot+100, h.TimeMillis+100*slotMillis
	case 2:
		h.NextDelegates = object.Sum([]byte("my friends"))
	}
	rival := &consensus.Block{Header: h, Raw: h.Encode(), Body: b.Body}
	rival.ID = object.Sum(rival.Raw)
	rival.Seal = d.Sign(key.DomainBlock, h.Lineage, rival.ID)
	w.blocks[rival.ID] = rival

	share := w.rng.Float64() * 1.5
	for to := range w.hosts {
		shown := b
		if w.rng.Float64() < share {
			shown = rival
		}
		v.about = shown.ID
		w.carry(host, consensus.Send{To: consensus.Peer(to + 1), Message: r.note(host, v, shown)})
	}
}

// forge sends what no honest delegate sends, instead of a vote.
func (r *instantRules) forge(w *world, host int, v vote) {
	victim := w.rng.IntN(len(w.hosts))
	var m consensus.Message
	switch own := r.note(host, v); w.rng.IntN(5) {
	case 0: // it is far ahead
		v.round += 1 + w.rng.Uint64N(1000)
		m = r.note(host, v)
	case 1: // another one has voted so, too
		m = r.inNameOf(victim, own)
	case 2: // another one has contradicted itself
		v.about[0]++
		a, b := r.inNameOf(victim, own), r.inNameOf(victim, r.note(host, v))
		m = consensus.Accuse{
			Evidence: consensus.Evidence{
				A: consensus.SealedHeader{Raw: a.Data, Seal: a.Signature}, B: consensus.SealedHeader{Raw: b.Data, Seal: b.Signature},
			},
		}
	case 3: // its vote is that of a quorum
		if m = r.hollowProof(w, host, v); m == nil {
			return
		}
	case 4: // a block that does not exist is final
		a := consensus.Attestation{Height: v.height, ID: object.Hash{1}, Delegates: r.protocol.Genesis().Delegates, Signer: own.Signer}
		a.Signature = r.of(host).signer.Sign(consensus.DomainCertificate, r.genesis.Lineage,
			consensus.AttestationHash(r.genesis.Branch, a.Height, a.ID, a.Delegates))
		m = a
	}
	w.carry(host, consensus.Send{Message: m})
}

// inNameOf returns a note that claims another signer, with the signature that it had.
func (r *instantRules) inNameOf(host int, n consensus.Note) consensus.Note {
	h, _ := consensus.DecodeHeader(n.Data) // note has just encoded it
	h.Producer = r.of(host).signer.public
	n.Data, n.Signer = h.Encode(), h.Producer
	return n
}

// hollowProof returns a proof of precommits that has only a host's own signature: once, or in the names of
// all.
func (r *instantRules) hollowProof(w *world, host int, v vote) consensus.Message {
	b := w.blocks[v.about]
	if b == nil {
		return nil
	}
	v.kind = precommit
	own, names := r.note(host, v), r.sets[b.Delegates]
	if w.rng.IntN(2) == 0 {
		names = []key.Public{own.Signer}
	}

	data := object.AppendArray(object.AppendArray(nil, 1), 3)
	data = object.AppendArray(object.AppendUint(object.AppendUint(data, precommit), v.round), len(names))
	for _, k := range names {
		data = object.AppendBytes(object.AppendBytes(object.AppendArray(data, 2), k[:]), own.Signature[:])
	}

	sealed := *b // the world knows blocks without their seals
	sealed.Seal = signer{public: b.Producer}.Sign(key.DomainBlock, b.Lineage, b.ID)
	return consensus.Note{Data: data, Blocks: []*consensus.Block{&sealed}}
}
