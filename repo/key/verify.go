package key

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/oasisprotocol/curve25519-voi/curve"
	"github.com/oasisprotocol/curve25519-voi/primitives/ed25519"
	"github.com/oasisprotocol/curve25519-voi/primitives/ed25519/extra/cache"

	"aergo/repo/object"
)

// options returns the rules of this package: ZIP-215, less keys of small order.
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

// Cache keeps recently used public keys as points of the curve: in their expanded form, about 1.5 KiB each,
// those that single signatures were verified by, and 250 bytes each those of many. It also keeps which
// signatures were found to be good lately: a node of a network meets the same one again and again. It is
// bounded and safe for concurrent use. Only keys that are points of the curve enter it.
type Cache struct {
	keys   cache.Cache
	points lruCache[Public, *curve.EdwardsPoint]
	good   signatureSet
}

// lruCache is an *lru.Cache. Behind an interface, its generic code is compiled once, and not again in each of
// the many packages whose types lead to Cache.
type lruCache[K comparable, V any] interface {
	Get(K) (V, bool)
	Add(K, V) (evicted bool)
}

// NewCache returns a cache of at most keys expanded keys, and twice as many points; below 1 counts as 1.
func NewCache(keys int) *Cache {
	keys = max(keys, 1)
	c := &Cache{keys: cache.NewLRUCache(keys)}
	c.points, _ = lru.New[Public, *curve.EdwardsPoint](2 * keys) // fails only for a size below 1
	return c
}

// expanded returns the expanded form of pub, or nil if pub is no point of the curve.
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

// Verify is the function Verify with the expanded key taken from the cache: faster from
// the second signature by one key on.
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

// Verifier checks many signatures at once, about three times as fast as one by one, and faster still if a few
// keys have made them. It accepts exactly what Verify accepts. A group with a bad signature is checked one by
// one, too. A Verifier is not safe for concurrent use; the Cache that it shares with others is.
type Verifier struct {
	cache *Cache
	items []signedMessage
	index []int // of each item, in the order of Add: those that are known to be good are left out
	added int
}

type signedMessage struct {
	pub         Public
	domain      Domain
	lineage, id object.Hash
	sig         Signature
}

// NewVerifier returns an empty verifier that takes expanded keys from c.
func NewVerifier(c *Cache) *Verifier { return &Verifier{cache: c} }

// Add queues one signature; nothing is checked before VerifyAll.
func (v *Verifier) Add(pub Public, d Domain, lineage, id object.Hash, sig Signature) {
	s := signedMessage{pub: pub, domain: d, lineage: lineage, id: id, sig: sig}
	if !v.cache.good.has(&s) {
		v.items, v.index = append(v.items, s), append(v.index, v.added)
	}
	v.added++
}

// Grow reserves capacity for that many more signatures.
func (v *Verifier) Grow(n int) { v.items = slices.Grow(v.items, max(n, 0)) }

// Len returns the number of queued signatures.
func (v *Verifier) Len() int { return v.added }

// Reset forgets the queue and keeps its memory.
func (v *Verifier) Reset() { v.items, v.index, v.added = v.items[:0], v.index[:0], 0 }

// A group is what one multiscalar multiplication checks. Larger ones cost less per
// signature, up to about 1,024; smaller ones are left only to give every worker a share.
const (
	maxGroup = 1024
	minGroup = 64
)

// VerifyAll checks everything that was added, with at most workers goroutines (below 1
// counts as 1). It returns nil if all are good, also when there are none; a *BatchError
// for the first bad one in the order of Add, the same for any number of workers; or the
// error of ctx. The queue is kept.
func (v *Verifier) VerifyAll(ctx context.Context, workers int) error {
	workers = max(workers, 1)
	size := min(max((len(v.items)+workers-1)/workers, minGroup), maxGroup)
	groups := (len(v.items) + size - 1) / size

	order := v.byAuthor()
	var next atomic.Int64 // the next group to take
	var bad atomic.Int64  // the lowest bad index so far
	bad.Store(int64(len(v.items)))
	work := func() {
		var group batchVerifier
		for ctx.Err() == nil {
			start := int(next.Add(1)-1) * size
			if start >= len(v.items) {
				return
			}
			members := order[start:min(start+size, len(order))]
			if group.verify(v.cache, v.items, members) {
				continue
			}
			for _, i := range members {
				if int64(i) < bad.Load() && !v.cache.verify(&v.items[i]) {
					storeMin(&bad, int64(i))
				}
			}
		}
	}

	var wg sync.WaitGroup
	for range min(workers, groups) - 1 {
		wg.Go(work)
	}
	work()
	wg.Wait()

	if err := ctx.Err(); err != nil {
		return fmt.Errorf("verify signatures: %w", err)
	}
	if i := int(bad.Load()); i < len(v.items) {
		it := &v.items[i]
		return &BatchError{Index: v.index[i], Public: it.pub, Domain: it.domain, ID: it.id}
	}
	v.cache.good.add(v.items[max(0, len(v.items)-maxGood):]...)
	return nil
}

// byAuthor returns the indices of the items. If there are several groups, those of one key are next to each
// other, or nearly so: together they cost less.
func (v *Verifier) byAuthor() []int32 {
	order := make([]int32, len(v.items))
	if len(v.items) <= maxGroup {
		for i := range order {
			order[i] = int32(i)
		}
		return order
	}
	var places [1 << 12]int32 // of what begins with the same bits
	place := func(i int) *int32 { return &places[binary.BigEndian.Uint16(v.items[i].pub[:])>>4] }
	for i := range v.items {
		*place(i)++
	}
	sum := int32(0)
	for i, n := range places {
		places[i], sum = sum, sum+n
	}
	for i := range v.items {
		at := place(i)
		order[*at] = int32(i)
		*at++
	}
	return order
}

// storeMin sets a to n if n is less.
func storeMin(a *atomic.Int64, n int64) {
	for old := a.Load(); n < old; old = a.Load() {
		if a.CompareAndSwap(old, n) {
			return
		}
	}
}
