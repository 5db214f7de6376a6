package erasure

import "aergo/repo/object"

// A block that was made with a value that has since been erased executes as if the erasure's replacement text
// had been entered instead. The resulting state root is then not the root in the block's header, but the
// replacement that the erasure lists for that root. The costs of the block's transactions and the hashes of
// conflicting values may differ too. If anything else differs, the block is accepted on the strength of the
// erasure's signature. The signer's right to erase from the block was judged when the erasure arrived.

// Source returns the current erasures of a repository. A nil Source has none.
type Source func() *Set

// Now returns the current erasures.
func (s Source) Now() *Set {
	if s == nil {
		return nil
	}
	return s()
}

// Allow reports whether an erasure affects block. If so, executing the block can no longer reproduce the
// hashes of conflicting values that its exclusions record. Allow therefore copies these hashes from the
// expected body (want) into the body that execution has produced (got).
func (s Source) Allow(block object.Hash, want, got *object.Body) bool {
	if s.Now().Of(block) == nil {
		return false
	}
	for i := range min(len(want.Entries), len(got.Entries)) {
		w, g := want.Entries[i].Excluded, got.Entries[i].Excluded
		for j := range min(len(w), len(g)) {
			if len(w[j].Found) == len(g[j].Found) {
				g[j].Found = w[j].Found
			}
		}
	}
	return true
}
