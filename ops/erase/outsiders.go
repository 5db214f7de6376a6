package erase

import (
	"slices"

	"aergo/branch/erasure"
	"aergo/consensus/directory"
)

// An erasure replaces an object wherever it occurs, and the replacement cannot be checked without the
// original. A writer may erase from the blocks of their own clone, but nothing shows that the hashes in their
// tag come from these blocks: a made-up tag could replace the receiver's current state, or its Directory. So
// a repository that does not trust its writers must not take their erasures.
//
// There is one exception. A clone that fetches an erasure applies it to its unpushed blocks, and signs a tag
// for them (see ApplyToLocalBlocks). Without that tag its work could never be pushed. Such a tag is trusted,
// which SECURITY.md lists as a known limit.

// HintUnsanctioned says how to push work whose blocks need an erasure that the remote refuses.
const HintUnsanctioned = "to push the changes without the erased commits, run aergo reset origin/BRANCH and commit again; " +
	"or ask the remote's administrator to run aergo erase there"

// FindUnsanctioned returns the erasures in fresh that no administrator stands behind. An administrator of d
// stands behind an erasure if they have signed it, or if it only repeats values of their erasures. known
// holds the erasures that are already in effect, which count as those of administrators.
func FindUnsanctioned(d *directory.Directory, known, fresh []erasure.SignedRecord) []erasure.SignedRecord {
	var others []erasure.SignedRecord
	sanctioned := slices.Clone(known)
	for _, e := range fresh {
		if canAdminister(e, d) {
			sanctioned = append(sanctioned, e)
		} else {
			others = append(others, e)
		}
	}
	if len(sanctioned) == 0 {
		return others
	}

	erased := map[erasure.Value]bool{}
	for _, e := range sanctioned {
		for _, v := range e.Record.Values {
			erased[identityOf(v)] = true
		}
	}
	isNew := func(v erasure.Value) bool { return !erased[identityOf(v)] }

	// A large erasure has several tags, and the values may all be in the first.
	withNewValues := slices.DeleteFunc(slices.Clone(others), func(e erasure.SignedRecord) bool {
		return !slices.ContainsFunc(e.Record.Values, isNew)
	})
	return slices.DeleteFunc(others, func(e erasure.SignedRecord) bool { return !slices.ContainsFunc(withNewValues, e.IsJoinedWith) })
}

// identityOf clears the field of v that only says how the value was replaced.
func identityOf(v erasure.Value) erasure.Value {
	v.Empty = false
	return v
}
