package branch

import (
	"context"

	"aergo/consensus/directory"
)

// IsVouchedFor reports whether b is accepted even if it fails to execute, because it is affected by an
// erasure that an administrator of this or an upstream repository has signed.
//
// The signer may be an administrator according to the local version of a Directory, or according to the
// version that the erasure cites, if that version is newer. If the cited version is not newer, it counts only
// for a block from which the signer could erase only as an administrator here: a block that was made here,
// upstream, by the owner, or in a clone that the signer does not administer. Without this limit a former
// administrator could vouch for any block of their own clone.
func (l *Ledger) IsVouchedFor(ctx context.Context, b Block) bool {
	tag := l.Erased.Now().Of(b.ID)
	if tag == nil {
		return false
	}
	administers := func(d *directory.Directory) bool {
		return d.Permission(tag.Tagger.Key, directory.AnyBranch, tag.TimeMillis) >= directory.Admin
	}
	for ours := l.Directory; ours != nil; ours = ours.Upstream {
		if administers(ours) {
			return true
		}
	}

	signers, err := l.DirectoryAt(ctx, tag.Block)
	if err != nil {
		return false
	}
	cited, err := l.DirectoryAt(ctx, b.Directory)
	if err != nil {
		return false
	}
	neededOurRights := l.Directory.Native(cited, b.Header) || !l.administersClone(cited, signers, administers)
	for theirs := signers; theirs != nil; theirs = theirs.Source() {
		ours := l.Directory.Answers(theirs.Genesis)
		if ours != nil && (neededOurRights || theirs.Height > ours.Height) && administers(theirs) {
			return true
		}
	}
	return false
}

// administersClone reports whether an erasure's signer administers the clone that made a block, or a clone
// between that clone and this repository. cited is the block's Directory. signers is the erasure's Directory,
// which may know newer versions. administers judges the signer by one Directory.
func (l *Ledger) administersClone(cited, signers *directory.Directory, administers func(*directory.Directory) bool) bool {
	for clone := cited; clone != nil && l.Directory.Answers(clone.Genesis) == nil; clone = clone.Upstream {
		if administers(clone) {
			return true
		}
		for other := signers; other != nil; other = other.Source() {
			if other.Genesis == clone.Genesis && administers(other) {
				return true
			}
		}
	}
	return false
}
