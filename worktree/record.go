package worktree

import (
	"context"
	"errors"
	"slices"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/branch/erasure"
	"aergo/ops/importer"
	"aergo/ops/importer/copies"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/record"
)

// Forget turns working files off for this clone. Existing files stay on disk.
func (t *Tree) Forget() error {
	return t.update(context.Background(), func() error {
		t.record.None, t.record.Files, t.record.Plain = true, map[string]*record.File{}, nil
		return nil
	})
}

// PurgeErased discards the stored history of the files, which may hold erased values, if tags differs from
// the list of the last purge. tags are the names of the tags that record erasures. Call it after writeAll.
func (t *Tree) PurgeErased(tags []string) error {
	if !t.HasFiles() || slices.Equal(t.record.Erased, tags) {
		return nil
	}
	return t.update(context.Background(), func() error {
		for _, f := range t.record.Files {
			f.Past, f.Wider, f.Passed, f.Form.Earlier = nil, nil, nil, nil
			f.Ahead, f.Withheld, f.Agreed = "", "", ""
			if err := t.record.BlindSteps(f); err != nil {
				return err
			}
		}
		t.record.Erased = tags
		return nil
	})
}

// noticeErasures makes the next update compare every row of the working files, if tags, the tags that record
// erasures, have changed, or if isNew is set. An erasure changes old blocks too, so comparing two blocks
// would not reveal the erased values.
func (t *Tree) noticeErasures(tags []string, isNew bool) error {
	if !t.HasFiles() || slices.Equal(t.record.Erased, tags) && !isNew {
		return nil
	}
	return t.update(context.Background(), func() error {
		t.record.Erased = []string{""} // no tag has this name, so PurgeErased is due
		for name, f := range t.record.AllFiles() {
			f.Shows, f.MayHoldErased = journal.Position{}, filename.IsWorkbook(name) && !filename.IsOtherTable(name)
		}
		return nil
	})
}

// Handouts returns the versions of a table that the file at an absolute path may come from.
func (t *Tree) Handouts(absolute, tableName string) []importer.Handout {
	return t.record.HandoutsFor(absolute, tableName)
}

// RecordHandout remembers that somebody has a version of a table as a file.
func (t *Tree) RecordHandout(ctx context.Context, tableName string, h record.Handout) error {
	return t.update(context.WithoutCancel(ctx), func() error {
		t.record.AddHandout(tableName, h)
		return nil
	})
}

// askAboutErased sets e.question if the edits bring back erased values. No edit then counts until the user
// has answered.
func (cp *comparer) askAboutErased(ctx context.Context, w *record.File, e *edits, answer copies.Answer) error {
	if len(e.Changes) == 0 || answer == copies.After && !e.stated.isJob || cp.contents.IsInMemory() {
		return nil
	}
	erased, err := ReadErased(ctx, cp.api.API, cp.repository, w.Table)
	if err != nil {
		return err
	}
	if q := erased.Ask(&e.Edits, e.WithoutResults(e.Changes)); q != nil {
		e.question, e.agreed, e.doubted = q, nil, nil
	}
	return nil
}

// ReadErased returns the erased values of a table in the repository whose folder is given.
func ReadErased(ctx context.Context, api repo.API, repository, tableName string) (*importer.Erased, error) {
	t, err := importer.Open(ctx, api, tableName, "")
	if err != nil {
		return nil, importer.IgnoreAbsentTable(plumbing.Ignore(err, importer.ErrKey))
	}
	all, err := readErasures(ctx, api, repository)
	return importer.ReadErased(ctx, api, all, t), err
}

// readErasures returns the repository's erasures. If another process serves it, they come from its folder.
func readErasures(ctx context.Context, api repo.API, repository string) (*erasure.Set, error) {
	if r, ok := api.(*repo.Repo); ok {
		return r.Inside().Erasures(), nil // reading the table has loaded them
	}
	cipher, err := repo.CipherOf(ctx, api)
	if err != nil {
		return nil, err
	}
	r, err := repo.OpenDamaged(cipher.WrapFolder(osfs.New(repository)), repo.Options{}) // unlike Open, it recovers nothing
	if err != nil {
		return nil, plumbing.Ignore(err, repo.ErrNoRepository) // a scratch tree, which aergo fills from the tables
	}
	_, err = r.Inside().OpenStore()
	return r.Inside().Erasures(), errors.Join(err, r.Close())
}
