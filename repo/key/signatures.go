package key

import (
	"crypto/sha256"
	"sync"

	"aergo/internal/lists"
)

// maxGood is the number of most recently added signatures that a signatureSet is sure to remember.
const maxGood = 1 << 14

// signatureSet remembers at least the last maxGood signatures that were added, and at most twice as many. It
// holds their digests, which take a quarter of the memory and no pointers. The zero value is an empty set. It
// is safe for concurrent use.
type signatureSet struct {
	mu         sync.RWMutex
	young, old map[[sha256.Size]byte]struct{}
}

func (t *signatureSet) has(s *signedMessage) bool {
	digest := s.digest()

	t.mu.RLock()
	defer t.mu.RUnlock()
	if _, ok := t.young[digest]; ok {
		return true
	}
	_, ok := t.old[digest]
	return ok
}

func (t *signatureSet) add(all ...signedMessage) {
	t.mu.Lock()
	defer t.mu.Unlock()

	for i := range all {
		if len(t.young) == maxGood {
			t.young, t.old = t.old, t.young
			clear(t.young)
		}
		lists.Put(&t.young, all[i].digest(), struct{}{})
	}
}

// digest hashes everything that verifying a signature depends on.
func (s *signedMessage) digest() [sha256.Size]byte {
	var buf [len(s.sig) + PublicSize + messageCap]byte
	return sha256.Sum256(s.domain.appendMessage(append(append(buf[:0], s.sig[:]...), s.pub[:]...), s.lineage, s.id))
}
