package explain

import (
	"context"
	"slices"

	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/table"
	"aergo/table/value"
)

// UnsentFiles returns the private files of a revision whose content no remote is known to have.
func UnsentFiles(ctx context.Context, r *plumbing.Repository, at string) []blobstore.Unsent {
	all := blobstore.ReadUnsent(r)
	if len(all) == 0 {
		return nil
	}
	s, err := query.StateAt(ctx, r, at)
	if err != nil {
		return all
	}
	return slices.DeleteFunc(all, func(u blobstore.Unsent) bool {
		row, _, err := s.Tree.Get(ctx, u.Row)
		enc, _ := table.Lookup(row, u.Column)
		ref, _ := value.AsFile(enc)
		return err == nil && ref != u.File
	})
}
