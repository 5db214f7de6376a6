package index

import (
	"context"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/go-git/go-billy/v5/util"

	"aergo/ops/columnar"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
)

// Sweep removes temporary files, the files of indexes that no branch has, and the files for states that are
// no longer stored. It ignores files that it cannot remove.
func Sweep(ctx context.Context, r *plumbing.Repository) error {
	root := filepath.Join(r.Opts.DerivedPath, indexesFolder)
	if _, err := os.Stat(root); err != nil || !IsSupported(r) {
		return nil //nolint:nilerr // there is nothing to remove
	}
	folders, err := liveFolders(ctx, r)
	if err != nil {
		return err
	}

	kept := map[string]bool{root: true}
	for _, f := range folders {
		kept[f.path] = true
		for _, n := range f.list() {
			stored, err := isStored(ctx, r, n.state)
			if err != nil {
				return err
			}
			if stored {
				kept[f.pathOf(n)], kept[f.pathOf(n.baseFile())] = true, true
			}
		}
	}

	return filepath.WalkDir(root, func(at string, e fs.DirEntry, err error) error {
		if err == nil && !kept[at] {
			_ = os.RemoveAll(at)
			if e.IsDir() {
				return fs.SkipDir
			}
		}
		return nil
	})
}

// liveFolders returns the folders of the indexes that any branch or the pending state has. It skips states
// that cannot be read.
func liveFolders(ctx context.Context, r *plumbing.Repository) (map[object.Hash]folder, error) {
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return nil, err
	}
	revisions := []string{""}
	for _, b := range branches {
		revisions = append(revisions, b.Head.String())
	}

	folders := map[object.Hash]folder{}
	for _, at := range revisions {
		tables, _ := query.Tables(ctx, r, at)
		reader := query.NewReader(r)
		for _, listed := range tables {
			t, err := reader.Table(ctx, listed.Name, at)
			if err != nil {
				continue
			}
			for _, d := range Of(t.Name, t.Schema) {
				f := folderOf(t, &d)
				folders[f.id] = f
			}
		}
	}
	return folders, ctx.Err()
}

// usualDerivedFolder is where the command line keeps derived data, in the folder of a repository.
const usualDerivedFolder = "derived"

// DropAll removes every value of the repository that queries have cached: all index files, and the columns
// in memory. A query that runs meanwhile may create new ones.
func DropAll(r *plumbing.Repository) error {
	columnar.DropCache(r)
	_ = contractIndexesOf(r).Close() // it never fails

	if IsSupported(r) {
		// Keep the folders, since a running query may be about to write to one.
		err := filepath.WalkDir(filepath.Join(r.Opts.DerivedPath, indexesFolder), func(at string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() {
				err = os.Remove(at)
			}
			return plumbing.Ignore(err, fs.ErrNotExist)
		})
		if err != nil || filepath.Base(r.Opts.DerivedPath) == usualDerivedFolder {
			return err
		}
	}
	return util.RemoveAll(r.FS, path.Join(usualDerivedFolder, indexesFolder))
}
