package key

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"

	"github.com/oasisprotocol/curve25519-voi/curve"
	"github.com/oasisprotocol/curve25519-voi/primitives/ed25519"
	"github.com/oasisprotocol/curve25519-voi/primitives/ed25519/extra/cache"

	"aergo/internal/parallel"
	"aergo/repo/object"
)

// options returns the verification rules of this package: ZIP-215, except that keys of small order are
// rejected.
func options() *ed25519.Options {
	return &ed25519.Options{Verify: &ed25519.VerifyOptions{
		AllowSmallOrderR:   true,
		AllowNonCanonicalA: true,
		AllowNonCanonicalR: true,
	}}
}

// Verify checks one signature. The error wraps ErrBadSignature; a public key of small
// order or off the curve gives the same error. For many signatures use a Verifier.
func Verify(pub Public, d Domain, lineage, id object.Hash, sig Signature) error {
	var buf [messageCap]byte
	message := d.appendMessage(buf[:0], lineage, id)
	if !ed25519.VerifyWithOptions(pub[:], message, sig[:], options()) {
		return fmt.Errorf("%s of %s by %s: %w", d, id.Short(), pub.Short(), ErrBadSignature)
	}
	return nil
}

// Cache speeds up verification. It holds recently used public keys in expanded form, about 1.5 KiB each. It
// also remembers recently verified signatures, because a network node sees the same signature repeatedly. It
// is bounded and safe for concurrent use.
type Cache struct {
	keys cache.Cache
	good signatureSet
	idle sync.Pool // of *ed25519.BatchVerifier, which takes 400 bytes for each signature
}

// NewCache returns a [Cache] that holds up to the given number of public keys. A number below 1 counts as 1.
func NewCache(keys int) *Cache { return &Cache{keys: cache.NewLRUCache(max(keys, 1))} }

// expanded returns pub with the precomputed data that speeds up verification, or nil if pub is not a point of
// the curve.
func (c *Cache) expanded(pub Public) *ed25519.ExpandedPublicKey {
	compressed := curve.CompressedEdwardsY(pub)
	if key := c.keys.Get(&compressed); key != nil {
		return key
	}
	key, err := ed25519.NewExpandedPublicKey(pub[:])
	if err != nil {
		return nil
	}
	c.keys.Put(&compressed, key)
	return key
}

// Verify is like the function Verify, but uses the cache, so repeated verifications under one key are faster.
func (c *Cache) Verify(pub Public, d Domain, lineage, id object.Hash, sig Signature) error {
	s := signedMessage{pub: pub, domain: d, lineage: lineage, id: id, sig: sig}
	if c.good.has(&s) {
		return nil
	}
	if !c.verify(&s) {
		return fmt.Errorf("%s of %s by %s: %w", d, id.Short(), pub.Short(), ErrBadSignature)
	}
	c.good.add(s)
	return nil
}

// verify checks one signature.
func (c *Cache) verify(s *signedMessage) bool {
	var buf [messageCap]byte
	key := c.expanded(s.pub)
	return key != nil && ed25519.VerifyExpandedWithOptions(key, s.domain.appendMessage(buf[:0], s.lineage, s.id), s.sig[:], options())
}

// verifyGroup reports whether all signatures of a group are valid.
func (c *Cache) verifyGroup(group []signedMessage) bool {
	batch, ok := c.idle.Get().(*ed25519.BatchVerifier)
	if !ok {
		batch = ed25519.NewBatchVerifierWithCapacity(len(group))
	}
	defer c.idle.Put(batch)

	var buf [messageCap]byte
	rules := options()
	batch.Reset()
	for i := range group {
		s := &group[i]
		// The batch counts a nil key as invalid.
		batch.AddExpandedWithOptions(c.expanded(s.pub), s.domain.appendMessage(buf[:0], s.lineage, s.id), s.sig[:], rules)
	}
	return batch.VerifyBatchOnly(rand.Reader)
}

// BatchError says which signature of a Verifier is the first bad one. It wraps
// ErrBadSignature.
type BatchError struct {
	Index  int // position in the order of Add, from 0
	Public Public
	Domain Domain
	ID     object.Hash
}

func (e *BatchError) Error() string {
	return fmt.Sprintf("signature %d: %s of %s by %s: %v", e.Index, e.Domain, e.ID.Short(), e.Public.Short(), ErrBadSignature)
}

func (e *BatchError) Unwrap() error { return ErrBadSignature }

// Verifier checks signatures in batches, which is faster than one by one. It accepts exactly the signatures
// that Verify accepts. If a group contains a bad signature, its members are checked individually. A Verifier
// is not safe for concurrent use, but its shared Cache is.
type Verifier struct {
	cache *Cache
	items []signedMessage
	index []int // each item's position in the order of Add; cached signatures are not in items
	added int
}

type signedMessage struct {
	pub         Public
	domain      Domain
	lineage, id object.Hash
	sig         Signature
}

// NewVerifier returns an empty verifier that takes already decoded public keys from the cache c.
func NewVerifier(c *Cache) *Verifier { return &Verifier{cache: c} }

// Add queues one signature; nothing is checked before VerifyAll.
func (v *Verifier) Add(pub Public, d Domain, lineage, id object.Hash, sig Signature) {
	s := signedMessage{pub: pub, domain: d, lineage: lineage, id: id, sig: sig}
	if !v.cache.good.has(&s) {
		v.items, v.index = append(v.items, s), append(v.index, v.added)
	}
	v.added++
}

// Grow reserves capacity for n more signatures.
func (v *Verifier) Grow(n int) { v.items = slices.Grow(v.items, max(n, 0)) }

// Len returns the number of queued signatures.
func (v *Verifier) Len() int { return v.added }

// Reset empties the queue and keeps its memory.
func (v *Verifier) Reset() { v.items, v.index, v.added = v.items[:0], v.index[:0], 0 }

// Bounds on the size of a group, the signatures that one multiscalar multiplication checks. Larger groups
// cost less per signature, up to about 1,024 signatures. Smaller groups are used only so that every worker
// has a group to check.
const (
	maxGroup = 1024
	minGroup = 192
)

// VerifyAll checks all added signatures, with at most workers goroutines (below 1 counts as 1). It returns
// nil if all are valid or there are none. Otherwise it returns a *BatchError for the first invalid signature
// in the order of Add, regardless of the number of workers, or the error of ctx. The queue is kept.
func (v *Verifier) VerifyAll(ctx context.Context, workers int) error {
	workers = max(workers, 1)
	size := min(max((len(v.items)+workers-1)/workers, minGroup), maxGroup)
	groups := (len(v.items) + size - 1) / size

	bad := parallel.For(ctx, workers, groups, func(_, group int) error {
		return v.checkRange(group*size, min((group+1)*size, len(v.items)))
	})

	if err := ctx.Err(); err != nil {
		return fmt.Errorf("verify signatures: %w", err)
	}
	if bad != nil {
		return bad
	}
	v.cache.good.add(v.items[max(0, len(v.items)-maxGood):]...)
	return nil
}

// checkRange returns a *BatchError for the first invalid signature among the items [start, end).
func (v *Verifier) checkRange(start, end int) error {
	if v.cache.verifyGroup(v.items[start:end]) {
		return nil
	}
	for i := start; i < end; i++ {
		if s := &v.items[i]; !v.cache.verify(s) {
			return &BatchError{Index: v.index[i], Public: s.pub, Domain: s.domain, ID: s.id}
		}
	}
	return nil
}
