package worktree

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/branch/erasure"
	"aergo/format"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/repo/object"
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

// askAboutErased sets e.question if the edits bring back erased values. The versions that had these are gone,
// so the hashes in the erasures' records decide, and no edit counts until the user has answered.
func (cp *comparer) askAboutErased(ctx context.Context, w *record.File, e *edits) error {
	if len(e.Changes) == 0 || w.Answer == copies.After || cp.contents.IsInMemory() {
		return nil
	}
	erased, err := cp.readErasures(ctx)
	if err != nil {
		return err
	}
	keys, fields := map[erasure.Value][]string{}, map[string]map[string]bool{} // fields is by key
	for v := range erased.Values() {
		if v.Table != w.Table {
			continue
		}
		if fields[v.Key] == nil {
			fields[v.Key] = map[string]bool{}
		}
		cell := erasure.Value{Field: v.Field, Hash: v.Hash}
		keys[cell], fields[v.Key][v.Field] = append(keys[cell], v.Key), true
	}
	if len(keys) == 0 {
		return nil
	}

	fieldOf := change.NamesIn(e.Table.Schema).Reversed()
	back := slices.DeleteFunc(slices.Clone(e.WithoutResults(e.Changes)), func(c format.Change) bool {
		equal := map[string]int{} // by the key of an erased row
		for _, f := range c.Fields {
			for _, key := range keys[erasure.Value{Field: cmp.Or(fieldOf[f.Name], f.Name), Hash: object.Sum(f.After)}] {
				// A row without a key returns under a new one, so most of its erased cells must agree.
				equal[key]++
				if key == string(c.Tuple) || e.File.HidesKey() && 2*equal[key] > len(fields[key]) {
					return false
				}
			}
		}
		return true
	})
	if len(back) > 0 {
		part := "erased values: " + e.NameRows(back.Cells()).Summary()
		e.question = &copies.Question{Changes: len(back), Parts: []string{part}, Answers: []copies.Answer{copies.After}}
		e.agreed, e.doubted = nil, nil
	}
	return nil
}

// readErasures returns the repository's erasures. If another process serves it, they come from its folder.
func (c *clone) readErasures(ctx context.Context) (*erasure.Set, error) {
	if r, ok := c.api.API.(*repo.Repo); ok {
		return r.Inside().Erasures(), nil // reading the table has loaded them
	}
	cipher, err := repo.CipherOf(ctx, c.api)
	if err != nil {
		return nil, err
	}
	r, err := repo.OpenDamaged(cipher.WrapFolder(osfs.New(c.repository)), repo.Options{}) // unlike Open, it recovers nothing
	if err != nil {
		return nil, err
	}
	_, err = r.Inside().OpenStore()
	return r.Inside().Erasures(), errors.Join(err, r.Close())
}
