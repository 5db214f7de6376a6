package erasure

import (
	"aergo/consensus/directory"
	"aergo/repo/object"
)

// A block that was made with a value that has been erased since executes as if the text of the erasure had
// been typed instead. So its state is the one in the place of that in its header; the cost of its
// transactions, and the hashes of what was in their way, may be others. Where more differs, the signature on
// the erasure vouches for the block, if it is that of an administrator of this repository or of one that it
// was cloned from.

// Source returns the present erasures of a repository. The nil Source has none.
type Source func() *Set

// Now returns the present erasures.
func (s Source) Now() *Set {
	if s == nil {
		return nil
	}
	return s()
}

// Vouches says whether an erasure vouches for a block that cannot be executed, in the repository of a
// Directory.
func (s Source) Vouches(d *directory.Directory, block object.Hash) bool {
	t := s.Now().Of(block)
	for ; t != nil && d != nil; d = d.Upstream {
		if d.Permission(t.Tagger.Key, directory.AnyBranch, t.TimeMillis) >= directory.Admin {
			return true
		}
	}
	return false
}

// Allow copies into got the hashes of conflicting values that want records, if the block was made with a
// value that has been erased and the bodies are otherwise alike. It says whether the block was.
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
