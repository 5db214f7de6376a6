package simulator

import (
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/consensus/hashchain"
	"aergo/consensus/instant"
	"aergo/repo/key"
	"aergo/repo/object"
)

// The kinds of signed statement, numbered as in consensus/instant/PROTOCOL.md. All but a yield commit a
// delegate to a block.
const (
	yield     = 2
	proposal  = 3
	prevote   = 4
	precommit = 5
)

// vote is a signed consensus message of package consensus/instant. This file encodes and decodes it according
// to the specification, without using the engine's code.
type vote struct {
	kind          byte
	height, round uint64
	block         object.Hash
}

// instantRules checks the rules of consensus/instant, and implements the faulty delegates that break them.
type instantRules struct {
	*cluster
	protocol  *instant.Protocol
	rotates   bool
	first     consensus.Electorate
	signers   map[vote][]key.Public        // the signers of every vote that was sent
	sentVotes map[key.Public][]vote        // the votes of each honest delegate, in order
	sets      map[object.Hash][]key.Public // every delegate set that was elected, by hash
}

func newInstantRules(c *cluster, rotates bool) (*instantRules, error) {
	order := make([]int, len(c.delegates))
	for i := range order {
		order[i] = i
	}
	e, g := c.electorate(order), c.genesis
	p, err := instant.NewProtocol(consensus.Genesis{
		Lineage: g.Lineage, Branch: g.Branch, ID: g.ID, TimeMillis: genesisAt, SlotMillis: slotMillis,
	}, g.Params.Seats, e, rotates)
	if err != nil {
		return nil, err
	}

	p.Verifier = verifier{}
	p.Chains = func(s consensus.Signer) *hashchain.Chains {
		i := slices.IndexFunc(c.delegates, func(d delegate) bool { return d.signer.public == s.Public() })
		return hashchain.FixedChains(c.delegates[i].chain)
	}
	c.electorates[[2]object.Hash{}] = e
	return &instantRules{
		cluster: c, protocol: p, rotates: rotates, first: e, signers: map[vote][]key.Public{}, sentVotes: map[key.Public][]vote{},
		sets: map[object.Hash][]key.Public{p.Genesis().Delegates: e.Elect(g.Params.Seats)},
	}, nil
}

func (r *instantRules) start(w *world, host int, records []consensus.Record) (consensus.Engine, error) {
	e, err := r.protocol.NewEngine(r.of(host).signer, records)
	if err != nil {
		return nil, err
	}

	checkRestoredPromise(w, host, e)
	return e, nil
}

// allowance returns the number of slots within which the chain must make progress after the network heals. It
// allows one round with all its timeouts for each faulty delegate, three more such rounds, and a change of
// delegates.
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
	if isNote && n.Signer == (key.Public{}) && r.isAdversarial(w) && w.rng.IntN(4) > 0 {
		return nil // a proof would make up for the dropped votes
	}
	h, err := consensus.DecodeHeader(n.Data)
	if isVote := isNote && err == nil && h.Extra[0] >= yield; !isVote {
		return []consensus.Send{s}
	}

	v := vote{kind: h.Extra[0], height: h.Height, round: h.Slot, block: h.Content}
	isNew := r.record(v, n.Signer)
	switch {
	case v.kind == yield:
		return []consensus.Send{s}
	case r.of(host).fault == lying && v.kind == proposal:
		r.equivocate(w, host, v, n.Blocks[0])
		return nil
	case r.of(host).fault == lying && w.rng.IntN(2) == 0:
		r.forge(w, host, v)
		return nil
	case r.honest(host) && isNew:
		r.checkVote(w, host, v)
		r.echoVote(w, host, v)
		r.crashAfterVote(w, host, v)
	}
	return r.dropSomeVotes(w, s, v)
}

// isAdversarial reports whether the simulated faults currently target the protocol's weak spots. They do so
// in runs with an even seed, until the network heals.
func (r *instantRules) isAdversarial(w *world) bool { return r.seed%2 == 0 && w.now < w.healAt }

// crashAfterVote occasionally crashes a host briefly, just after it has voted for a block.
func (r *instantRules) crashAfterVote(w *world, host int, v vote) {
	if r.isAdversarial(w) && !v.block.IsZero() && w.rng.IntN(8) == 0 {
		w.hosts[host].crashPending, w.hosts[host].down = true, w.rng.Uint64N(slotMillis/4)
	}
}

// dropSomeVotes delivers the votes for a block to only some hosts, so that some hosts lock and rounds fail.
func (r *instantRules) dropSomeVotes(w *world, s consensus.Send, v vote) []consensus.Send {
	if !r.isAdversarial(w) || v.kind == proposal || v.block.IsZero() {
		return []consensus.Send{s}
	}

	var sends []consensus.Send
	for to := range w.hosts {
		if v.block[to%len(v.block)]>>(v.round%7)&1 == 0 { // retransmissions reach the same hosts
			sends = append(sends, consensus.Send{To: consensus.Peer(to + 1), Message: s.Message})
		}
	}
	return sends
}

// record records that the given key has signed the vote v, and reports whether that was not yet known.
func (r *instantRules) record(v vote, by key.Public) bool {
	if slices.Contains(r.signers[v], by) {
		return false
	}
	r.signers[v] = append(r.signers[v], by)
	return true
}

// hasQuorum reports whether more than two thirds of a block's delegates have sent the vote v.
func (r *instantRules) hasQuorum(w *world, v vote) bool {
	b := w.blocks[v.block]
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

// checkVote checks a vote of an honest delegate against all earlier messages, including its own votes from
// before a crash.
func (r *instantRules) checkVote(w *world, host int, v vote) {
	self := r.of(host).signer.public
	var lock *vote
	for _, old := range r.sentVotes[self] {
		switch {
		case old.height != v.height:
		case old.kind == v.kind && old.round == v.round:
			w.failf("host %d: two statements of kind %d in round %d at height %d", host, v.kind, v.round, v.height)
		case old.round > v.round:
			w.failf("host %d: goes back from round %d to %d at height %d", host, old.round, v.round, v.height)
		case old.kind == precommit && !old.block.IsZero():
			lock = &old
		}
	}
	r.sentVotes[self] = append(r.sentVotes[self], v)
	if v.round >= maxRounds {
		w.failf("host %d: has been led to round %d at height %d", host, v.round, v.height)
	}
	if v.block.IsZero() || v.kind == proposal {
		return
	}

	if !r.valid(w.blocks[v.block]) {
		w.failf("host %d: votes for false content at height %d", host, v.height)
	}
	if v.kind == precommit && !r.hasQuorum(w, vote{prevote, v.height, v.round, v.block}) {
		w.failf("host %d: precommits without a quorum of prevotes in round %d at height %d", host, v.round, v.height)
	}
	if v.kind == precommit {
		checkStoredLock(w, host, v)
	}
	if v.kind == prevote && lock != nil && lock.block != v.block && !r.hasQuorumIn(w, v, lock.round+1, v.round) {
		w.failf("host %d: prevotes against its lock of round %d at height %d", host, lock.round, v.height)
	}
}

// hasQuorumIn reports whether v has a quorum in any round in the inclusive range [from, to].
func (r *instantRules) hasQuorumIn(w *world, v vote, from, to uint64) bool {
	for v.round = from; v.round <= to; v.round++ {
		if r.hasQuorum(w, v) {
			return true
		}
	}
	return false
}

// maxRounds exceeds the number of rounds that any height needs in a run.
const maxRounds = 200

// final checks that a quorum of the right delegates has precommitted a final block in one round.
func (r *instantRules) final(w *world, host int, b *consensus.Block) {
	if !r.hasQuorumIn(w, vote{kind: precommit, height: b.Height, block: b.ID}, 0, maxRounds) {
		w.failf("host %d: block %s at height %d is final without a quorum of precommits", host, b.ID.Short(), b.Height)
	}
	if r.rotates { // reviewRotation checks the elections; a set's keys must fit the hash in a header
		next := w.hosts[host].engine.View().Next
		r.sets[consensus.HashKeys(next)] = next
		return
	}

	due := b.Delegates == r.protocol.Genesis().Delegates && b.NextDelegates == b.Delegates
	if parent := w.blocks[b.Parent]; parent != nil {
		next := parent.NextDelegates
		if len(parent.EngineBody()) > 0 {
			next = object.Sum(parent.EngineBody())
		}
		due = b.Delegates == parent.NextDelegates && b.NextDelegates == next
	}
	if !due {
		w.failf("host %d: block %s at height %d names other delegates than were elected", host, b.ID.Short(), b.Height)
	}

	var elected []key.Public
	body := object.NewReader(b.EngineBody())
	for range body.Array(consensus.MaxDelegates) {
		elected = append(elected, consensus.ReadKey(body))
	}
	r.sets[object.Sum(b.EngineBody())] = elected
}

// signVote returns the message for v, signed by a host.
func (r *instantRules) signVote(host int, v vote, blocks ...*consensus.Block) consensus.Note {
	d, g := r.of(host).signer, r.genesis
	h := consensus.Header{
		Lineage: g.Lineage, Branch: g.Branch, Parent: g.ID, Height: v.height,
		Slot: v.round, Content: v.block, Producer: d.public, Extra: []byte{v.kind},
	}
	r.record(v, d.public)
	return consensus.SignNote(d, g.Lineage, h.Encode(), blocks...)
}

// echoVote makes the lying delegates send an honest delegate the same vote that it has cast, so that each
// honest delegate sees its own choice win.
func (r *instantRules) echoVote(w *world, host int, v vote) {
	for liar := range w.hosts {
		if r.of(liar).fault == lying && v.kind != proposal && w.rng.IntN(3) > 0 {
			w.transmit(liar, consensus.Send{To: consensus.Peer(host + 1), Message: r.signVote(liar, v)})
		}
	}
}

// equivocate proposes b to some hosts, and to the others a rival block, which may be invalid, be dated in
// the future, reveal a false in-value or convict anybody.
func (r *instantRules) equivocate(w *world, host int, v vote, b *consensus.Block) {
	d, h, body := r.of(host).signer, b.Header, b.Body
	h.Content, h.Producer, h.Extra = object.Sum(fmt.Appendf(nil, "lie %d of host %d", w.sequence, host)),
		d.public, object.AppendUint(nil, v.round)
	switch w.rng.IntN(8) {
	case 0:
		r.invalidContents[h.Content] = true
	case 1:
		h.Slot, h.TimeMillis = h.Slot+100, h.TimeMillis+100*slotMillis
	case 2:
		h.NextDelegates = object.Sum([]byte("my friends"))
	case 3:
		h.Extra = object.AppendHash(h.Extra, object.Sum([]byte("a better place")))
	case 4:
		victim := w.rng.IntN(len(w.hosts))
		body = dpos.EncodeOperations([]dpos.Operation{dpos.Convict(r.of(victim).signer.public, r.frame(host, victim, v))})
		h.Operations = consensus.HashBody(body)
	}
	rival := &consensus.Block{Header: h, Raw: h.Encode(), Body: body}
	rival.ID = object.Sum(rival.Raw)
	rival.Seal = d.Sign(key.DomainBlock, h.Lineage, rival.ID)
	w.blocks[rival.ID] = rival

	share := w.rng.Float64() * 1.5
	for to := range w.hosts {
		shown := b
		if w.rng.Float64() < share {
			shown = rival
		}
		v.block = shown.ID
		w.transmit(host, consensus.Send{To: consensus.Peer(to + 1), Message: r.signVote(host, v, shown)})
	}
}

// forge sends a forged or misleading message instead of the vote v.
func (r *instantRules) forge(w *world, host int, v vote) {
	victim := w.rng.IntN(len(w.hosts))
	var m consensus.Message
	switch own := r.signVote(host, v); w.rng.IntN(5) {
	case 0: // claim to be many rounds ahead
		v.round += 1 + w.rng.Uint64N(1000)
		m = r.signVote(host, v)
	case 1: // vote in another delegate's name
		m = r.inNameOf(victim, own)
	case 2: // accuse another delegate of equivocating
		m = consensus.Accuse{Evidence: r.frame(host, victim, v)}
	case 3: // pass off its own vote as a quorum
		m = r.forgeProof(w, host, v)
		if m == nil {
			return
		}
	case 4: // attest a block that does not exist
		a := consensus.Attestation{Height: v.height, ID: object.Hash{1}, Delegates: r.protocol.Genesis().Delegates, Signer: own.Signer}
		a.Signature = r.of(host).signer.Sign(consensus.DomainCertificate, r.genesis.Lineage,
			consensus.AttestationHash(r.genesis.Branch, a.Height, a.ID, a.Delegates))
		m = a
	}
	w.transmit(host, consensus.Send{Message: m})
}

// frame returns two contradicting statements that a host has signed in the name of its victim.
func (r *instantRules) frame(host, victim int, v vote) consensus.Evidence {
	a := r.inNameOf(victim, r.signVote(host, v))
	v.block[0]++
	b := r.inNameOf(victim, r.signVote(host, v))
	return consensus.Evidence{
		A: consensus.SealedHeader{Raw: a.Data, Seal: a.Signature}, B: consensus.SealedHeader{Raw: b.Data, Seal: b.Signature},
	}
}

// inNameOf returns n with the given host as its signer, but with the original signature.
func (r *instantRules) inNameOf(host int, n consensus.Note) consensus.Note {
	h, _ := consensus.DecodeHeader(n.Data) // signVote has just encoded it
	h.Producer = r.of(host).signer.public
	n.Data, n.Signer = h.Encode(), h.Producer
	return n
}

// forgeProof returns a proof of precommits that has only the host's own signature, either once or repeated in
// the name of every delegate.
func (r *instantRules) forgeProof(w *world, host int, v vote) consensus.Message {
	b := w.blocks[v.block]
	if b == nil {
		return nil
	}
	v.kind = precommit
	own, names := r.signVote(host, v), r.sets[b.Delegates]
	if w.rng.IntN(2) == 0 {
		names = []key.Public{own.Signer}
	}

	data := object.AppendArray(object.AppendArray(nil, 1), 3)
	data = object.AppendArray(object.AppendUint(object.AppendUint(data, precommit), v.round), len(names))
	for _, k := range names {
		data = object.AppendBytes(object.AppendBytes(object.AppendArray(data, 2), k[:]), own.Signature[:])
	}

	sealed := *b // the world stores blocks without their seals
	sealed.Seal = signer{public: b.Producer}.Sign(key.DomainBlock, b.Lineage, b.ID)
	return consensus.Note{Data: data, Blocks: []*consensus.Block{&sealed}}
}
