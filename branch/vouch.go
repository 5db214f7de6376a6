package branch

import (
	"context"

	"aergo/consensus/directory"
)

// IsVouchedFor reports whether b is accepted even if it fails to execute, because it is affected by an
// erasure that an administrator of this or an upstream repository has signed.
//
// The version of a Directory that the erasure cites counts too, so an erasure outlives its signer's rights.
// Whether the signer still had them was judged once, when the erasure arrived.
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
	for theirs := signers; theirs != nil; theirs = theirs.Source() {
		if l.Directory.Answers(theirs.Genesis) != nil && administers(theirs) {
			return true
		}
	}
	return false
}
