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

// TakeFiles fetches the contents of files from another node. After an error a later call resumes.
func (m Machine) TakeFiles(ctx context.Context, from exchange.Source, files []object.FileRef) error {
	return remote.Local(m.Inside()).(exchange.FileTaker).TakeFiles(ctx, from, "", files)
}
