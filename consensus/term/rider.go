package term

import (
	"fmt"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// DomainPresence is the signature domain of a [Presence], a candidate's signed heartbeat.
const DomainPresence key.Domain = "aergo/presence/v1"

const (
	// PresenceSlots is the number of slots between two heartbeats ([Presence]) that a candidate's node signs.
	PresenceSlots = 4
	// freshSlots is the greatest distance, in slots, between the time of a candidate's heartbeat ([Presence])
	// and the time of a block that uses the heartbeat.
	freshSlots = 4 * PresenceSlots
)

// Bounds of a rider, the part of a block's body that carries presences and evidence. Together they stay below
// consensus.MaxRiderBytes.
const (
	maxPresences     = consensus.MaxDelegates
	maxEvidence      = 4
	maxEvidenceBytes = 2 << 10
)

// Presence is a candidate's signed statement that its node was following the chain at some time.
type Presence struct {
	Key        key.Public
	TimeMillis uint64
	Signature  key.Signature
}

// SignPresence returns a [Presence], a signed heartbeat which shows that the signer was online at nowMillis.
func SignPresence(by consensus.Signer, lineage object.Hash, nowMillis uint64) Presence {
	p := Presence{Key: by.Public(), TimeMillis: nowMillis}
	p.Signature = by.Sign(DomainPresence, lineage, p.statement())
	return p
}

func (p *Presence) statement() object.Hash { return object.Sum(object.AppendUint(nil, p.TimeMillis)) }

// isFresh reports whether the time of the heartbeat p is within freshSlots slots of atMillis.
func (p *Presence) isFresh(g consensus.Genesis, atMillis uint64) bool {
	return max(p.TimeMillis, atMillis)-min(p.TimeMillis, atMillis) <= freshSlots*g.SlotMillis
}

func (p *Presence) verify(g consensus.Genesis, v consensus.Verifier) error {
	return v.Verify(p.Key, DomainPresence, g.Lineage, p.statement(), p.Signature)
}

// Append appends the encoding of p.
func (p *Presence) Append(b []byte) []byte {
	b = object.AppendBytes(object.AppendArray(b, 3), p.Key[:])
	return object.AppendBytes(object.AppendUint(b, p.TimeMillis), p.Signature[:])
}

// ReadPresence decodes a candidate's signed heartbeat without verifying its signature.
func ReadPresence(r *object.Reader) Presence {
	r.ArrayOf(3)
	return Presence{Key: consensus.ReadKey(r), TimeMillis: r.Uint(), Signature: consensus.ReadSignature(r)}
}

// Claims lists the candidates that a block proves to be online, and the delegates that it proves to have
// signed twice. ReadRider returns them.
type Claims struct {
	Present   []key.Public
	Convicted []key.Public
}

// encodeRider encodes candidates' signed heartbeats (presences) and evidence of double signing as a rider,
// the part of a block's body that carries them. It returns nil if both lists are empty.
func encodeRider(presences []Presence, evidence []consensus.Evidence) []byte {
	if len(presences)+len(evidence) == 0 {
		return nil
	}

	b := object.AppendUint(object.AppendArray(nil, 3), consensus.Version)
	b = object.AppendArray(b, len(presences))
	for i := range presences {
		b = presences[i].Append(b)
	}
	b = object.AppendArray(b, len(evidence))
	for _, e := range evidence {
		b = object.AppendBytes(b, consensus.EncodeEvidence(e))
	}
	return b
}

// ReadRider verifies the rider (see [consensus.JoinBody]) of the block with header h, and returns the
// [Claims] that it proves. An error wraps consensus.ErrInvalid, and means that the block is invalid.
func ReadRider(rider []byte, h *consensus.Header, p consensus.Protocol, v consensus.Verifier) (Claims, error) {
	if len(rider) == 0 {
		return Claims{}, nil
	}

	r := object.NewReader(rider)
	r.ArrayOf(3)
	consensus.ReadVersion(r)
	var c Claims
	for range r.Array(maxPresences) {
		presence := ReadPresence(r)
		if r.Err() == nil && (!presence.isFresh(p.Genesis(), h.TimeMillis) || presence.verify(p.Genesis(), v) != nil) {
			r.Fail("the presence of %s is outdated or forged", presence.Key.Short())
		}
		c.Present = append(c.Present, presence.Key)
	}
	for range r.Array(maxEvidence) {
		c.Convicted = append(c.Convicted, readEvidence(r, p))
	}

	if err := r.End(); err != nil {
		return Claims{}, fmt.Errorf("rider at height %d: %w: %w", h.Height, consensus.ErrInvalid, err)
	}
	return c, nil
}

// readEvidence reads and verifies evidence, and returns the delegate that it convicts.
func readEvidence(r *object.Reader, p consensus.Protocol) key.Public {
	var convicted key.Public
	e, err := consensus.DecodeEvidence(r.Bytes(maxEvidenceBytes))
	if err == nil {
		convicted, err = p.VerifyEvidence(e)
	}
	if err != nil {
		r.Fail("%v", err)
	}
	return convicted
}
