package erasure

import "aergo/repo/object"

// A block that was made with a value that has since been erased executes as if the erasure's text had been
// entered instead. Its state is then the replacement of the root in its header, and the costs of its
// transactions and the hashes of conflicting values may differ. If more differs, the erasure's signature
// vouches for the block, provided that the signer administers this repository or one that it was cloned from.

// Source returns the current erasures of a repository. A nil Source has none.
type Source func() *Set

// Now returns the current erasures.
func (s Source) Now() *Set {
	if s == nil {
		return nil
	}
	return s()
}

// Allow reports whether an erasure affects block. If so, it copies the hashes of conflicting values from want
// to got, since execution can no longer reproduce them.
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
