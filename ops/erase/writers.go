package erase

import (
	"slices"

	"aergo/branch/erasure"
)

// An erasure replaces an object wherever it occurs, and the replacement cannot be checked without the
// original. A writer may erase from the blocks of their own clone, but nothing shows that the hashes in their
// tag come from these blocks: a made-up tag could replace the receiver's current state, or its Directory. So
// a daemon takes erasures only from administrators.
//
// There is one exception. A clone that fetches an erasure applies it to its unpushed blocks, and signs a tag
// for them (see ApplyToLocalBlocks). Without that tag its work could never be pushed. Its replacements cannot
// be checked either, which SECURITY.md lists as a known limit.

// HintAdministrator says how to push commits that need an erasure which the remote refuses.
const HintAdministrator = "ask an administrator to pull from your clone and push; or run aergo reset REV, " +
	"where REV is the commit before the erased ones, and commit again"

// FindIndependent returns the erasures in fresh that cannot be a clone's continuation of the erasures in
// known, because they list a further value. If known is empty, it returns all of them.
func FindIndependent(known, fresh []erasure.SignedRecord) []erasure.SignedRecord {
	if len(known) == 0 {
		return fresh
	}
	erased := map[erasure.Value]bool{}
	for _, e := range known {
		for _, v := range e.Record.Values {
			erased[identityOf(v)] = true
		}
	}
	isNew := func(v erasure.Value) bool { return !erased[identityOf(v)] }

	// A large erasure has several tags, and the values may all be in the first.
	withNewValues := slices.DeleteFunc(slices.Clone(fresh), func(e erasure.SignedRecord) bool {
		return !slices.ContainsFunc(e.Record.Values, isNew)
	})
	return slices.DeleteFunc(slices.Clone(fresh), func(e erasure.SignedRecord) bool {
		return !slices.ContainsFunc(withNewValues, e.IsJoinedWith)
	})
}

// identityOf returns v with Empty cleared. Two erasures then compare equal on a value even if one replaced it
// with text and the other removed it.
func identityOf(v erasure.Value) erasure.Value {
	v.Empty = false
	return v
}
