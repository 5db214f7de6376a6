package erase

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// An erasure counts in a repository if its signer administers that repository or one that it was cloned from,
// or if an administrator has listed it in the message of a commit of one of their Directories. Each change of
// a Directory lists the erasures that count until then, so they outlive their signers' rights, and a former
// administrator gains nothing by backdating.
//
// Releases up to 0.4 listed nothing. Their tags stay in effect, but may be unconfirmed: see
// [AuthorizeStored].

// listPrefix begins each line of a commit message that lists the hash of an erasure's tag.
const listPrefix = "Erasure: "

func isAdministrator(d *directory.Directory, k directory.Key, atMillis uint64) bool {
	return access.Allows(d, k, access.Administer, access.AllBranches, atMillis)
}

// counts reports whether e counts in the repository of d, by the newest Directories that l or e knows.
func counts(ctx context.Context, l *branch.Ledger, e erasure.SignedRecord, d *directory.Directory, atMillis uint64) bool {
	cited := citedBy(ctx, l, e)
	for at := l.Directory; at != nil; at = at.Source() {
		newest := at
		for other := cited; other != nil; other = other.Source() {
			if other.Genesis == at.Genesis && other.Height > at.Height {
				newest = other
			}
		}
		if d.Answers(at.Genesis) != nil && (isAdministrator(newest, e.Tagger.Key, atMillis) || Listed(ctx, l, newest, 0)[e.ID]) {
			return true
		}
	}
	return false
}

// hasCounted reports whether e counts in the repository of d, or did so by d or by the Directory that e
// cites.
func hasCounted(ctx context.Context, l *branch.Ledger, e erasure.SignedRecord, d *directory.Directory) bool {
	for _, at := range [...]*directory.Directory{citedBy(ctx, l, e), d} {
		for ; at != nil; at = at.Source() {
			if d.Answers(at.Genesis) != nil && isAdministrator(at, e.Tagger.Key, e.TimeMillis) {
				return true
			}
		}
	}
	return counts(ctx, l, e, d, e.TimeMillis)
}

// citedBy returns the Directory that an erasure's tag cites, or nil if it is not stored here.
func citedBy(ctx context.Context, l *branch.Ledger, e erasure.SignedRecord) *directory.Directory {
	d, _ := l.DirectoryAt(ctx, e.Block) // an unreadable Directory grants nothing
	return d
}

// originOf returns the Directory of the origin. A repository that is no clone is its own origin.
func originOf(r *plumbing.Repository, l *branch.Ledger) *directory.Directory {
	if l.Directory.Upstream != nil && !r.Capabilities().ManyUsers && r.Capabilities().DecidesAlone {
		return l.Directory.Upstream
	}
	return l.Directory
}

// Counts reports whether r may take e from anybody, and not only from its origin.
func Counts(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, e erasure.SignedRecord) bool {
	return counts(ctx, l, e, l.Directory, r.Now())
}

// IsConfirmed reports whether e counts at the origin of r.
func IsConfirmed(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, e erasure.SignedRecord) bool {
	return counts(ctx, l, e, originOf(r, l), r.Now())
}

// DescribeUnconfirmed says why e is not confirmed, and how to confirm it.
func DescribeUnconfirmed(e erasure.SignedRecord) string {
	return fmt.Sprintf("unconfirmed, because %s is no administrator of the origin; its owner can run aergo directory confirm %s",
		e.Tagger.Name, e.Name)
}

// Listed returns the erasures that administrators have listed in the commits of d above the given height. A
// commit that cannot be read lists nothing.
func Listed(ctx context.Context, l *branch.Ledger, d *directory.Directory, above uint64) map[object.Hash]bool {
	listed := map[object.Hash]bool{}
	for b, err := l.Block(ctx, d.ID); err == nil && b.Height > above; b, err = l.Block(ctx, b.Parent) {
		batches, _, _ := l.Batches(ctx, b)
		for _, batch := range batches {
			if !strings.Contains(batch.Message, listPrefix) {
				continue
			}
			if before, err := l.DirectoryAt(ctx, b.Parent); err != nil || !isAdministrator(before, batch.Author.Key, b.TimeMillis) {
				continue // the members of a network commit their votes there
			}
			for line := range strings.SplitSeq(batch.Message, "\n") {
				text, isListing := strings.CutPrefix(line, listPrefix)
				if id, err := object.ParseHash(text); isListing && err == nil {
					listed[id] = true
				}
			}
		}
	}
	return listed
}

// List returns the message for a commit of l's Directory. If its author is an administrator, the message also
// lists those of the accepted erasures that are not listed yet, and that are in confirmed or by present
// administrators. The next commit lists those that do not fit.
func List(
	ctx context.Context, l *branch.Ledger, commit branch.CommitRequest, accepted, confirmed []erasure.SignedRecord,
) (message string) {
	if len(accepted) == 0 || !isAdministrator(l.Directory, commit.Author.Identity.Key, commit.Now) {
		return commit.Message
	}
	listed, lines := Listed(ctx, l, l.Directory, 0), "\n"
	for _, e := range accepted {
		line := "\n" + listPrefix + e.ID.String()
		isDue := isAdministrator(l.Directory, e.Tagger.Key, commit.Now) || slices.ContainsFunc(confirmed, e.IsJoinedWith)
		if isDue && !listed[e.ID] && len(commit.Message)+len(lines)+len(line) <= object.MaxMessageBytes {
			lines += line
		}
	}
	if lines == "\n" {
		return commit.Message
	}
	return strings.TrimLeft(commit.Message+lines, "\n")
}
