package simulator

import (
	"fmt"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/consensus/hashchain"
	"aergo/repo/key"
	"aergo/repo/object"
)

// cluster implements the interface [protocol] for consensus/dpos. It runs the engines of a plan's delegates,
// including the faulty delegates.
type cluster struct {
	*plan
	invalidContents map[object.Hash]bool              // contents that no honest node may build on
	certificates    map[uint64]*consensus.Certificate // by height
	convicted       map[key.Public]bool
	digests         map[object.Hash]object.Hash // the hash of the state after each block that was a head
	hadWork         map[int]bool                // hosts that have had work since the network healed
	built           int
	accusations     map[accusation]bool

	// The following fields serve engines that are notified of work.
	turns       map[object.Hash][]consensus.Turn        // how honest hosts have described the turn of each block
	electorates map[[2]object.Hash]consensus.Electorate // after each block that changes it, by parent and operations; the first by zeros
}

// accusation says that one incarnation of a host has evidence against a delegate.
type accusation struct {
	host, incarnation int
	against           key.Public
}

func (c *cluster) of(host int) *delegate { return &c.delegates[c.hosts[host]] }

func (c *cluster) honest(host int) bool {
	f := c.of(host).fault
	return f == sound || f == skewed
}

func (c *cluster) valid(b *consensus.Block) bool { return !c.invalidContents[b.Content] }

func (c *cluster) validate(_ *world, _ int, b *consensus.Block) bool { return c.valid(b) }

func (c *cluster) start(_ *world, host int, records []consensus.Record) (consensus.Engine, error) {
	d := c.of(host)
	return dpos.New(dpos.Config{
		Genesis: c.genesis, Verifier: verifier{}, Signer: d.signer, Chains: hashchain.FixedChains(d.chain),
	}, records)
}

// filter drops all messages of a silent host.
func (c *cluster) filter(_ *world, host int, s consensus.Send) []consensus.Send {
	if c.of(host).fault == silent {
		return nil
	}
	return []consensus.Send{s}
}

// build makes the block that an engine asks for. A faulty host may send an invalid block instead, or none.
func (c *cluster) build(w *world, host int, p consensus.Produce) *consensus.BuildResult {
	switch c.of(host).fault {
	case withholding:
		if w.rng.IntN(2) == 0 {
			return nil
		}
	case lying:
		if w.rng.IntN(3) > 0 {
			c.lie(w, host, p)
			return nil
		}
	}
	if !c.drawWork(w, host) {
		if p.Rests {
			return nil
		}
		h := p.Header
		h.Operations = consensus.HashBody(p.Body)
		return &consensus.BuildResult{Raw: h.Encode(), Body: p.Body}
	}
	c.built++
	h := p.Header
	h.Content = object.Sum(fmt.Appendf(nil, "content %d of host %d", c.built, host))
	body := c.operations(w, p.Body)
	h.Operations = consensus.HashBody(body)
	return &consensus.BuildResult{Raw: h.Encode(), Body: body}
}

// drawWork randomly decides whether a host has content for a block. Once the simulated network faults have
// ended, every host has content at least once.
func (c *cluster) drawWork(w *world, host int) bool {
	if w.rng.Float64() < c.work || w.now >= w.healAt && !c.hadWork[host] {
		c.hadWork[host] = w.now >= w.healAt
		return true
	}
	return false
}

// operations occasionally adds a stake or a vote to a block's body, so that elections have an effect. Votes
// never go to a faulty delegate.
func (c *cluster) operations(w *world, body []byte) []byte {
	if w.rng.IntN(4) > 0 {
		return body
	}
	ops, err := dpos.DecodeOperations(body)
	if err != nil {
		w.failf("an engine asked for a body that cannot be read: %v", err)
		return body
	}
	who := newSigner(1000 + w.rng.IntN(3)).public
	to := c.delegates[w.rng.IntN(len(c.delegates))]
	switch {
	case w.rng.IntN(2) == 0:
		ops = append(ops, dpos.Operation{Kind: dpos.OpStake, Key: who, Amount: w.rng.Uint64N(200)})
	case to.fault == sound:
		ops = append(ops, dpos.Operation{Kind: dpos.OpVote, Key: who, Candidate: to.signer.public})
	}
	return dpos.EncodeOperations(ops)
}

// lie sends an invalid block or message instead of the block that is due.
func (c *cluster) lie(w *world, host int, p consensus.Produce) {
	h := p.Header
	x, err := dpos.DecodeExtra(h.Extra)
	if err != nil {
		w.failf("an engine asked for a header that cannot be read: %v", err)
		return
	}
	all := object.Hash{} // the xor of all signatures of the last round
	for i := range all {
		all[i] = x.In[i] ^ x.Signature[i]
	}
	body := p.Body
	h.Content = object.Sum(fmt.Appendf(nil, "lie %d of host %d", w.sequence, host))
	switch w.rng.IntN(11) {
	case 0: // invalid content
		c.invalidContents[h.Content] = true
	case 1: // overstate the prevotes
		x.MaxPrevoted += 1 + w.rng.Uint64N(5)
	case 2: // an in-value that was not committed to
		for i := range x.In {
			x.In[i] = byte(w.rng.IntN(256))
			x.Signature[i] = x.In[i] ^ all[i]
		}
	case 3: // a forged signature, to choose its position in the next round
		x.Signature[31] ^= byte(1 + w.rng.IntN(255))
	case 4: // deny having made any earlier block
		x.MaxProduced = 0
	case 5: // the wrong next delegates
		h.NextDelegates = object.Sum([]byte("my friends"))
	case 6: // reveal no in-value
		x.In, x.Signature = object.Hash{}, object.Hash{}
	case 7: // a slot that is not its turn
		h.Slot += 1 + w.rng.Uint64N(3)
		h.TimeMillis += (h.Slot - p.Header.Slot) * slotMillis
	case 8, 9: // convict a delegate on false evidence
		victim, evidence := c.forgeEvidence(w)
		if evidence == nil {
			return
		}
		w.transmit(host, consensus.Send{Message: consensus.Accuse{Evidence: *evidence}})
		body = dpos.EncodeOperations([]dpos.Operation{dpos.Convict(victim, *evidence)})
	case 10: // attest a block that does not exist
		d := c.of(host).signer
		a := consensus.Attestation{Height: h.Height - min(h.Height, 1), ID: h.Content, Delegates: h.Delegates, Signer: d.public}
		w.transmit(host, consensus.Send{Message: a})
		return
	}
	h.Extra, h.Operations = x.Encode(), consensus.HashBody(body)
	d := c.of(host).signer
	raw := h.Encode()
	b := &consensus.Block{Header: h, ID: object.Sum(raw), Raw: raw, Body: body}
	b.Seal = d.Sign(key.DomainBlock, h.Lineage, b.ID)
	w.blocks[b.ID] = b
	w.addTrace('l', host, h.Slot)
	w.transmit(host, consensus.Send{Message: consensus.Announce{Blocks: []*consensus.Block{b}}})
}

// forgeEvidence returns false evidence against the producer of the highest final block, or nil if there is no
// such block.
func (c *cluster) forgeEvidence(w *world) (key.Public, *consensus.Evidence) {
	id, ok := w.finals[w.top]
	if !ok {
		return key.Public{}, nil
	}
	b := w.blocks[id]
	a := consensus.SealedHeader{Raw: b.Raw, Seal: b.Seal}
	forged := b.Header
	forged.Content = object.Sum([]byte("what it never said"))
	if w.rng.IntN(3) == 0 {
		return b.Producer, &consensus.Evidence{A: a, B: a}
	}
	return b.Producer, &consensus.Evidence{A: a, B: consensus.SealedHeader{Raw: forged.Encode(), Seal: b.Seal}}
}

// observe checks the new heads, convictions and certificates that an engine reports.
func (c *cluster) observe(w *world, host int, out consensus.Output) {
	switch out := out.(type) {
	case consensus.HeadEvent:
		c.checkSameState(w, host, out.ID)
	case consensus.ConvictionEvent:
		h, err := consensus.DecodeHeader(out.Evidence.A.Raw)
		if err != nil {
			w.failf("host %d: evidence that cannot be read: %v", host, err)
			return
		}
		w.addTrace('c', host)
		if !c.honest(host) {
			return
		}
		c.convicted[h.Producer] = true
		c.accusations[accusation{host, w.hosts[host].incarnation, h.Producer}] = true
		for i, d := range c.delegates {
			if d.signer.public == h.Producer && (d.fault == sound || d.fault == skewed) {
				w.failf("host %d: convicts delegate %d, who is honest", host, i)
			}
		}
	case consensus.CertificateEvent:
		cert := out.Certificate
		w.addTraceHash('z', host, cert.ID)
		if c.honest(host) {
			if w.finals[cert.Height] != cert.ID {
				w.failf("host %d: a certificate for %s, which is not final at height %d", host, cert.ID.Short(), cert.Height)
			}
			c.certificates[cert.Height] = cert
		}
	}
}
