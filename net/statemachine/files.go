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

// AbsentFilesError reports that a proposal names files whose contents this node lacks.
type AbsentFilesError = remote.AbsentFilesError

// partitionByFiles splits batches by whether this node has all their files. The others are left to delegates
// that have the files. Batches whose files cannot be determined are dropped.
func partitionByFiles(r *plumbing.Repository, all []*branch.AcceptedBatch) (ready, others []*branch.AcceptedBatch, err error) {
	if !slices.ContainsFunc(all, func(a *branch.AcceptedBatch) bool { return a.Batch.NamesValues() }) {
		return all, nil, nil
	}
	for _, a := range all {
		files, err := mempool.FilesOf(a.Batch.Batch, a.Data)
		if err != nil {
			continue // the node that accepted the batch informs its author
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

// SpreadMerged sends to enough delegates the files that merging source would add. It is called before this
// delegate's turn to produce the merge block.
func (m Machine) SpreadMerged(ctx context.Context, source object.Hash) error {
	return remote.SpreadMerged(ctx, m.Inside(), source)
}

// SpreadFilesBy registers fn as the function that sends new, locally stored files to the other delegates. fn
// is called before this node proposes a block that refers to the files, and must return once enough delegates
// have them. The node calls the returned function, end, when it stops.
func (m Machine) SpreadFilesBy(fn func(ctx context.Context, files []object.FileRef) error) (end func()) {
	return blobstore.SetSpreader(m.Inside(), fn)
}

// TakeFiles fetches the contents of files from another node. After an error a later call resumes.
func (m Machine) TakeFiles(ctx context.Context, from exchange.Source, files []object.FileRef) error {
	return remote.Local(m.Inside()).(exchange.FileTaker).TakeFiles(ctx, from, "", files)
}
