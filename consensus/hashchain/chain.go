// Package hashchain commits a delegate to a long sequence of secret values, each of which is the SHA-256 of
// the next. The delegate registers the first value, the anchor, in the Directory, and later reveals the
// others one at a time. Any node can check a revealed value against the previous one, but cannot predict the
// next.
//
// The values are derived from the delegate's key, so they need not be stored. The package does not decide
// when a value is revealed.
package hashchain

import "aergo/repo/object"

// Length is the number of secret values in a delegate's hash chain. It does not count the first value, which
// is public (the anchor).
const Length = 1 << 20

// step is the distance between values that a Chain keeps in memory.
const step = 1024

// Chain is a sequence of values, each of which is the SHA-256 of the next. It is immutable. A value is secret
// until the delegate reveals it.
type Chain struct {
	seed   object.Hash         // last value
	length int                 // index of the seed; the anchor has index 0
	kept   []object.Hash       // values with index 0, step, 2*step...
	number map[object.Hash]int // index of each kept value
}

// New computes a chain from its last value, a secret seed. It keeps every 1024th value in memory; computing
// any other value takes at most 2048 hashes.
func New(seed object.Hash, length int) *Chain {
	c := &Chain{seed: seed, length: length, kept: make([]object.Hash, length/step+1), number: make(map[object.Hash]int, length/step+1)}
	at := seed
	for i := length; i >= 0; i-- {
		if i%step == 0 {
			c.kept[i/step], c.number[at] = at, i
		}
		at = object.Sum(at[:])
	}
	return c
}

// Anchor returns the public end of the hash chain. The delegate registers it, so that others can verify the
// values that it reveals later.
func (c *Chain) Anchor() object.Hash { return c.kept[0] }

// Remaining returns the number of values after known, which is the anchor or the value revealed last. It
// returns -1 if the chain does not contain known.
func (c *Chain) Remaining(known object.Hash) int {
	for back := range step {
		if i, ok := c.number[known]; ok {
			return c.length - i - back
		}
		known = object.Sum(known[:])
	}
	return -1
}

// Next returns the value that follows known. It returns false if known is the last value or is not in the
// chain.
func (c *Chain) Next(known object.Hash) (object.Hash, bool) {
	left := c.Remaining(known)
	if left <= 0 {
		return object.Hash{}, false
	}
	want := c.length - left + 1
	at, from := c.seed, c.length
	if next := (want + step - 1) / step; next < len(c.kept) {
		at, from = c.kept[next], next*step
	}
	for ; from > want; from-- {
		at = object.Sum(at[:])
	}
	return at, true
}
