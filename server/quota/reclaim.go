package quota

import (
	"context"
	"slices"

	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo"
)

// noteChange measures a repository that has changed. Once the repository has used half of its available
// space, the space of deleted branches is freed. Until then, deleting a branch can be undone.
func (s *Service) noteChange(ctx context.Context, repository string) {
	used := sizeOf(s.folder(repository))
	s.recordSize(repository, used)
	if left, _ := s.remaining(repository, used); left > used {
		return
	}

	err := s.host.Peek(ctx, repository, func(r *repo.Repo) error { return s.reclaim(ctx, repository, r) })
	if err != nil && ctx.Err() == nil {
		s.host.Log().Warn("cannot free the space of deleted branches", "repository", repository, "error", err)
	}
}

// reclaim collects a repository's garbage if one of its branches has been deleted since reclaim last ran for
// that repository.
func (s *Service) reclaim(ctx context.Context, repository string, r *repo.Repo) error {
	seen, newest, isDue := s.reclaimed[repository], uint64(0), false
	for e, err := range r.Operations(ctx) {
		if err != nil {
			return err
		}
		newest = max(newest, e.N)
		if e.N <= seen || newest-e.N >= plumbing.MaxUndoable {
			break
		}
		isDue = isDue || slices.ContainsFunc(e.Refs, walk.IsBranchDeletion)
	}
	s.reclaimed[repository] = newest // even on failure, to avoid a retry at every change
	if !isDue {
		return nil
	}

	report, err := r.GC(ctx)
	if err == nil {
		s.recordSize(repository, sizeOf(s.folder(repository)))
		s.host.Log().Info("freed the space of deleted branches", "repository", repository,
			"before", report.BytesBefore, "after", report.BytesAfter)
	}
	return err
}
