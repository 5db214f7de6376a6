package hashchain

import (
	"encoding/binary"
	"sync"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Domain labels the signatures from which the seeds of hash chains are derived, so that they cannot be
// confused with signatures for any other purpose.
const Domain key.Domain = "aergo/onion/v1"

// maxChains bounds the number of hash chains that are derived from one key.
const maxChains = 32

// Seed returns the seed of one of a delegate's hash chains, which are numbered from 0. The seed is the
// SHA-256 of the signer's signature over three values: Domain, the lineage, and the SHA-256 of number,
// encoded as 8 big-endian bytes. Signatures are deterministic, so the holder of the key can always compute
// the seed again, and nobody else can.
func Seed(signer consensus.Signer, lineage object.Hash, number uint64) object.Hash {
	sig := signer.Sign(Domain, lineage, object.Sum(binary.BigEndian.AppendUint64(nil, number)))
	return object.Sum(sig[:])
}

// AnchorOf returns the anchor of a delegate's hash chain with the given number: the hash that results from
// hashing the chain's seed Length times. That takes about a tenth of a second.
func AnchorOf(signer consensus.Signer, lineage object.Hash, number uint64) object.Hash {
	at := Seed(signer, lineage, number)
	for range Length {
		at = object.Sum(at[:])
	}
	return at
}

// IsOwn reports whether anchor, the published end of a hash chain, belongs to one of the hash chains that are
// derived from the signer's key.
func IsOwn(signer consensus.Signer, lineage, anchor object.Hash) bool {
	return FindOwner([]consensus.Signer{signer}, lineage, anchor) == 0
}

// IsFirst is like IsOwn for a key that has made no block yet. It gives its no much sooner.
func IsFirst(signer consensus.Signer, lineage, anchor object.Hash) bool {
	return AnchorOf(signer, object.Hash{}, 0) == anchor || AnchorOf(signer, lineage, 0) == anchor
}

// FindOwner returns the index of the signer that an anchor belongs to, or -1. It tries everybody's first
// chain before anybody's second, since trying all chains of a key takes seconds.
func FindOwner(signers []consensus.Signer, lineage, anchor object.Hash) int {
	for number := range uint64(maxChains) {
		for i, s := range signers {
			if number == 0 && IsFirst(s, lineage, anchor) || number > 0 && AnchorOf(s, lineage, number) == anchor {
				return i
			}
		}
	}
	return -1
}

// Chains holds the hash chains of one delegate, by number. It is not safe for concurrent use.
type Chains struct {
	all  []*Chain
	make func(number int) *Chain // computes a chain; nil if the list is fixed
	// spare returns an alternative first chain, derived from the zero hash instead of the repository's
	// lineage; see NewChains. It is nil if the chains come from FixedChains.
	spare func() *Chain
}

// NewChains returns the chains of a delegate. Each has the given length and is computed when it is first
// used.
//
// The chains are derived from the lineage, which identifies the repository. A machine that has never seen the
// repository does not know the lineage, so chain 0 may also be derived from the zero hash instead.
func NewChains(signer consensus.Signer, lineage object.Hash, length int) *Chains {
	return &Chains{
		make:  func(number int) *Chain { return New(Seed(signer, lineage, uint64(number)), length) },
		spare: sync.OnceValue(func() *Chain { return New(Seed(signer, object.Hash{}, 0), length) }),
	}
}

// FixedChains returns a [Chains] that consists of exactly the given hash chains.
func FixedChains(all ...*Chain) *Chains { return &Chains{all: all} }

// At returns chain number n, counted from 0, or nil if there is no such chain.
func (s *Chains) At(n int) *Chain {
	for s.make != nil && len(s.all) <= n && n < maxChains {
		s.all = append(s.all, s.make(len(s.all)))
	}
	if n >= len(s.all) {
		return nil
	}
	return s.all[n]
}

// Find returns the number of the chain that contains a value, and -1 if none does.
func (s *Chains) Find(value object.Hash) int {
	if len(s.all) == 0 && s.spare != nil {
		go s.spare() // most delegates need both first chains, and their node waits for them when it starts
	}
	for n := 0; s.At(n) != nil; n++ {
		if s.all[n].Remaining(value) >= 0 {
			return n
		}
		if n == 0 && s.spare != nil && s.spare().Remaining(value) >= 0 {
			other := s.all[0]
			s.all[0], s.spare = s.spare(), func() *Chain { return other }
			return 0
		}
	}
	return -1
}
