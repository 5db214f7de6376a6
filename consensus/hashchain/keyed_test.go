package hashchain

import (
	"sync"
	"testing"
	"testing/synctest"

	"aergo/repo/key"
	"aergo/repo/object"
)

// pairedSigner answers only when it has been asked twice.
type pairedSigner struct{ asked *sync.WaitGroup }

func (pairedSigner) Public() key.Public { return key.Public{} }

func (s pairedSigner) Sign(_ key.Domain, lineage, _ object.Hash) (sig key.Signature) {
	s.asked.Done()
	s.asked.Wait()
	copy(sig[:], lineage[:])
	return sig
}

func TestBothFirstChainsAreComputedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // ends a deadlock
		signer := pairedSigner{new(sync.WaitGroup)}
		signer.asked.Add(2)
		seed := object.Sum(make([]byte, len(key.Signature{})))
		if got := NewChains(signer, object.Hash{1}, 10).Find(New(seed, 10).Anchor()); got != 0 {
			t.Errorf("the chain from a ticket has the number %d", got)
		}
	})
}
