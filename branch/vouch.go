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
// for a block that was made here, upstream, or by the owner, since the signer had to be an administrator when
// the erasure arrived. Without this limit a former administrator could vouch for any block of their clone.
func (l *Ledger) IsVouchedFor(ctx context.Context, b Block) bool {
	return l.isVouchedFor(ctx, b, false)
}

// isVouchedFor implements IsVouchedFor. isMerged says that a local branch has merged b before. The block was
// checked then, so it counts like a block that was made here.
func (l *Ledger) isVouchedFor(ctx context.Context, b Block, isMerged bool) bool {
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
	isOurBlock := isMerged || l.Directory.Answers(cited.Genesis) != nil || l.Directory.Native(cited, b.Header)
	for theirs := signers; theirs != nil; theirs = theirs.Source() {
		ours := l.Directory.Answers(theirs.Genesis)
		if ours != nil && (isOurBlock || theirs.Height > ours.Height) && administers(theirs) {
			return true
		}
	}
	return false
}
