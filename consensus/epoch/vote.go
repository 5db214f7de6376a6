package epoch

import (
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Vote is a delegate's signature on the first block of an epoch. A quorum of votes forms the block's
// certificate.
type Vote struct {
	consensus.DelegateSignature
	Set []key.Public // certifying delegates, ascending, for nodes that know only their hash
}

func (v *Vote) layout(c *object.Coder) {
	c.Versioned(4, consensus.Version)
	c.Key(&v.Key)
	c.Signature(&v.Signature)
	c.List(&v.Set, consensus.MaxDelegates, c.Key)
}

// Encode returns the canonical encoding of v.
func (v *Vote) Encode() []byte { return object.Encode(nil, v.layout) }

// DecodeVote decodes a vote without verifying it. The error wraps object.ErrMalformed.
func DecodeVote(data []byte) (*Vote, error) { return object.DecodeNew(data, (*Vote).layout) }

// Tally collects the delegates' votes for an [OpeningBlock]. It is not safe for concurrent use.
//
// A vote needs no record on disk: the opening block is determined by a final block, so no delegate ever signs
// two different opening blocks at one height.
type Tally struct {
	*OpeningBlock
	set    []key.Public // certifying delegates; nil until they are known
	quorum int
	signed map[key.Public]key.Signature
}

// NewTally returns an empty [Tally] for collecting the delegates' votes for o, the first block of an epoch.
func NewTally(o *OpeningBlock) *Tally {
	return &Tally{OpeningBlock: o, signed: map[key.Public]key.Signature{}}
}

// SetDelegates gives the tally the keys of the delegates who certify the epoch's first block. It ignores the
// list if it does not match the hash of the delegates in that block.
func (t *Tally) SetDelegates(set []key.Public) {
	if quorum, is := consensus.QuorumOf(t.Delegates, set); is && t.set == nil {
		t.set, t.quorum = set, quorum
	}
}

func (t *Tally) statement() object.Hash {
	return consensus.AttestationHash(t.Branch, t.Height, t.ID, t.Delegates)
}

// Sign signs the first block of the new epoch, counts that signature as a vote, and returns the vote. It
// returns nil unless the signer is known to be among the delegates who certify that block.
func (t *Tally) Sign(by consensus.Signer) *Vote {
	if by == nil || !slices.Contains(t.set, by.Public()) {
		return nil
	}
	sig := by.Sign(consensus.DomainCertificate, t.Lineage, t.statement())
	t.signed[by.Public()] = sig
	return &Vote{consensus.DelegateSignature{Key: by.Public(), Signature: sig}, t.set}
}

// Add counts the vote of another node if it is valid, and reports whether it is new.
func (t *Tally) Add(v *Vote) bool {
	t.SetDelegates(v.Set)
	if _, known := t.signed[v.Key]; known || !slices.Contains(t.set, v.Key) {
		return false
	}
	if key.Verify(v.Key, consensus.DomainCertificate, t.Lineage, t.statement(), v.Signature) != nil {
		return false
	}
	t.signed[v.Key] = v.Signature
	return true
}

// Certificate returns the certificate of the new epoch's first block and the keys of the delegates, or nil
// until a quorum has voted.
func (t *Tally) Certificate() (*consensus.Certificate, []key.Public) {
	if t.set == nil || len(t.signed) < t.quorum {
		return nil, nil
	}
	c := &consensus.Certificate{Branch: t.Branch, Height: t.Height, ID: t.ID, Delegates: t.Delegates}
	for _, k := range slices.SortedFunc(maps.Keys(t.signed), consensus.CompareKeys) {
		c.Signed = append(c.Signed, consensus.DelegateSignature{Key: k, Signature: t.signed[k]})
	}
	return c, t.set
}
