package branch

import (
	"context"

	"aergo/consensus/directory"
)

// IsVouchedFor reports whether b counts although it may not execute: it is affected by an erasure that an
// administrator of this repository, or of one upstream, has signed.
//
// The signer's own version of a Directory counts if it is newer than ours. An older version counts only for
// a block that was made here or upstream, since the signer had to be an administrator there when the erasure
// arrived. Otherwise a former administrator could vouch for any block of their own clone.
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
	isOurBlock := l.Directory.Answers(cited.Genesis) != nil
	for theirs := signers; theirs != nil; theirs = theirs.Source() {
		ours := l.Directory.Answers(theirs.Genesis)
		if ours != nil && (isOurBlock || theirs.Height > ours.Height) && administers(theirs) {
			return true
		}
	}
	return false
}
