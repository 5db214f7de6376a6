package statemachine

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/ops/blobstore"
	"aergo/ops/exchange"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo/object"
)

// The contents of files are not part of a proposal, and travel separately. A node stores them before it votes
// for the proposal, so that losing one delegate loses nothing that a quorum has voted for.

// AbsentFilesError says that a proposal names files whose contents are not here.
type AbsentFilesError = remote.AbsentFilesError

// ErrNetworkFiles says that too many delegates run versions that take no files.
var ErrNetworkFiles = remote.ErrNetworkFiles

// partitionByFiles returns the batches whose files are here, and the others, which are left to delegates that
// have theirs.
func partitionByFiles(r *plumbing.Repository, all []*branch.AcceptedBatch) (ready, others []*branch.AcceptedBatch, err error) {
	if !slices.ContainsFunc(all, func(a *branch.AcceptedBatch) bool { return a.Batch.NamesValues() }) {
		return all, nil, nil
	}
	for _, a := range all {
		files, err := mempool.FilesOf(a.Batch.Batch, a.Data)
		if err != nil {
			continue // the node that accepted it informs its author
		}
		absent, err := blobstore.FindAbsent(r, files)
		switch {
		case err != nil:
			return nil, nil, err
		case len(absent) > 0:
			others = append(others, a)
		default:
			ready = append(ready, a)
		}
	}
	return ready, others, nil
}

// SpreadMerged brings the files of a merge to enough delegates, before the turn in which it is made.
func (m Machine) SpreadMerged(ctx context.Context, source object.Hash) error {
	return remote.SpreadMerged(ctx, m.Inside(), source)
}

// SpreadFilesBy registers a function that is called with new files whose contents are here, before a proposal
// of this node names them. The function returns when enough delegates have them. The node calls end when it
// stops.
func (m Machine) SpreadFilesBy(fn func(ctx context.Context, files []object.FileRef) error) (end func()) {
	return blobstore.SetSpreader(m.Inside(), fn)
}

// TakeFiles fetches the contents of files from another node. After an error a later call resumes.
func (m Machine) TakeFiles(ctx context.Context, from exchange.Source, files []object.FileRef) error {
	return remote.Local(m.Inside()).(exchange.FileTaker).TakeFiles(ctx, from, "", files)
}

// FindLackingFiles looks for contents that an earlier version did not fetch, so that LacksFiles reports them.
func (m Machine) FindLackingFiles(ctx context.Context) error {
	return remote.MarkLackingFiles(ctx, m.Inside())
}

// LacksFiles reports whether final blocks name files whose contents are still missing.
func (m Machine) LacksFiles() bool { return blobstore.IsIncomplete(m.Inside()) }

// CompleteFiles fetches the missing contents from another node, and returns how many files that one lacks,
// too.
func (m Machine) CompleteFiles(ctx context.Context, from exchange.Source) (missing int, err error) {
	return remote.CompleteFiles(ctx, m.Inside(), from)
}
