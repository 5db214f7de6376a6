package worktree

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"

	"aergo/worktree/contents"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// DamagedCopy describes a content that is stored for a working file, such as its copy, and that is missing or
// damaged.
type DamagedCopy struct {
	Path   string // the path of the working file
	Stored string // path of the content in the repository's folder
}

// CheckCopies reads the copies and other data that aergo has stored for the working files, and returns the
// entries that are damaged. It does not use the repository, which may be damaged too.
func (t *Tree) CheckCopies(ctx context.Context) ([]DamagedCopy, error) {
	if t.record.IsLost {
		return []DamagedCopy{{Path: "the list of working files", Stored: path.Join(contents.Folder, record.FileName)}}, nil
	}
	for tries := 1; ; tries++ {
		var found []DamagedCopy
		for _, name := range t.record.Names() {
			damaged, err := t.record.FindDamaged(ctx, t.record.Files[name])
			if err != nil {
				return nil, err
			}
			for _, content := range damaged {
				found = append(found, DamagedCopy{Path: filename.Path(name), Stored: path.Join(contents.Folder, content)})
			}
		}

		// A stored copy may only seem damaged because another process has replaced it meanwhile. In that
		// case, try again.
		if len(found) == 0 || tries == consistentTries || !t.record.IsReplaced(ctx) {
			return slices.Compact(found), nil
		}
		if err := t.record.Load(); err != nil {
			return nil, err
		}
	}
}

// CopyRepair describes the repair of the damaged contents that the clone stores for a working file, such as
// its copy of the file.
type CopyRepair struct {
	Path string
	// IsLost is set if the contents could not be restored. The next Update then recreates the file, unless it
	// is external, in which case it is no longer tracked.
	IsLost     bool
	IsExternal bool
	KeptAs     string // the new path of a file whose copy is lost; empty if it was not moved
}

// RepairCopies restores the damaged saved copies of working files. A copy is restored from its working file,
// if that file still has the same bytes. If a copy cannot be restored, the working file is moved aside with
// any edits that it has. Without the copy, these edits cannot be distinguished from the table's changes, and
// importing the file could revert the table's changes.
func (t *Tree) RepairCopies(ctx context.Context) (done []CopyRepair, err error) {
	damaged, err := t.CheckCopies(ctx)
	if err != nil || len(damaged) == 0 {
		return nil, err
	}
	err = t.update(ctx, func() (err error) {
		if t.record.IsLost {
			done, err = t.replaceRecord(ctx)
			return err
		}
		for _, name := range t.record.Names() {
			if filename.IsOtherTable(name) || !slices.ContainsFunc(damaged, func(c DamagedCopy) bool { return c.Path == name }) {
				continue
			}
			repair, err := t.repairFile(ctx, name)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			done = append(done, repair)
		}
		return nil
	})
	return done, err
}

// replaceRecord starts an empty record. No copy can be found without the old record, so all tracked files are
// moved aside. Only the record knew the external files.
func (t *Tree) replaceRecord(ctx context.Context) ([]CopyRepair, error) {
	tracked, err := t.tracking.Read(ctx)
	if err != nil {
		return nil, err
	}
	done := []CopyRepair{{Path: "any file outside the repository's folder", IsLost: true, IsExternal: true}}
	for _, name := range slices.Sorted(maps.Keys(tracked)) {
		if filename.IsOtherTable(name) || filename.IsExternal(name) {
			continue
		}
		repair := CopyRepair{Path: name, IsLost: true}
		if _, err := t.disk.Root.Lstat(name); err == nil {
			if repair.KeptAs, err = t.owner.MoveAside(name); err != nil {
				return done, fmt.Errorf("%s: %w", name, err)
			}
		}
		done = append(done, repair)
	}
	return done, t.record.Write()
}

// repairFile repairs the stored copies of a working file, for each of the file's tables.
func (t *Tree) repairFile(ctx context.Context, name string) (CopyRepair, error) {
	out := CopyRepair{Path: name, IsExternal: filename.IsExternal(name)}
	data, err := t.disk.Read(name)
	isMissing := errors.Is(err, fs.ErrNotExist)
	if err == nil {
		err = t.contents.Restore(data)
	}
	if err != nil && !isMissing {
		return out, err
	}

	for _, other := range t.record.WithOtherTables(name) {
		w := t.record.Files[other]
		damaged, err := t.record.FindDamaged(ctx, w)
		if err != nil {
			return out, err
		}
		// A stored copy of a past version of the file is dispensable. It only serves to restore the file's
		// formatting when that version's block is checked out again.
		w.Past = slices.DeleteFunc(w.Past, func(p record.PastCopy) bool { return slices.Contains(damaged, p.Copy) })
		if slices.Contains(damaged, w.Saved.Replaced) { // the next write starts from the saved version
			w.Saved.Replaced, w.Saved.Copy = "", ""
		}
		needed := map[string]bool{}
		w.MarkUsed(needed)
		out.IsLost = out.IsLost || slices.ContainsFunc(damaged, func(content string) bool { return needed[content] })
	}
	if !out.IsLost {
		return out, nil
	}

	if !isMissing && !out.IsExternal {
		if out.KeptAs, err = t.owner.MoveAside(name); err != nil {
			return out, err
		}
	}
	t.record.Forget(name)
	return out, nil
}
