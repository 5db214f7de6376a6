package synced

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ErrCopies is wrapped when an operation could destroy work that only conflicted copies name.
var ErrCopies = problem.New("repo.conflicted-copy", "a sync client has left conflicted copies in the repository")

// Copy is a conflicted copy in a repository's folder.
type Copy struct {
	File, Original string // paths in that folder

	// These are set for a copy of a branch or tag.
	Ref         ref.Name
	Block       object.Hash
	IsRedundant bool // the ref names the same block
}

// OriginalOf returns the file of which file is a conflicted copy, or "". A copy has a mark before its suffix,
// as in pack-00000001-LAPTOP.aergo, "oplog (conflicted copy)" and config.sync-conflict-20260302-ABC.json.
// OriginalOf does not know the files of branches and tags, which may have any name.
func OriginalOf(file string) string {
	suffix := path.Ext(file)
	switch suffix {
	case ".damaged", ".tmp", ".new":
		return ""
	case ".aergo", ".idx", ".json", ".durable":
	default:
		suffix = ""
	}

	folder, base := path.Split(strings.TrimSuffix(file, suffix))
	stem := stemOf(base)
	mark := base[len(stem):]
	if stem == "" || strings.IndexAny(mark, "- _([") != 0 && !strings.HasPrefix(mark, ".sync-conflict-") {
		return ""
	}
	return folder + stem + suffix
}

// stemOf returns the name of one of aergo's files with which name begins, or "".
func stemOf(name string) string {
	const digits = 8 // in the number of a pack or of a pool's file
	number := strings.TrimPrefix(name, "pack-")
	if rest := strings.TrimLeft(number, "0123456789"); len(number)-len(rest) == digits {
		return strings.TrimSuffix(name, rest)
	}
	for _, stem := range []string{"oplog", "config", "HEAD", "durable", "last", "files", "intent", "lock", "remote-tags"} {
		if strings.HasPrefix(name, stem) {
			return stem
		}
	}
	return ""
}

// Glance returns the conflicted copies in the few folders where every conflict leaves one. Its cost does not
// grow with the number of tags or pools.
func Glance(ctx context.Context, r *plumbing.Repository) []Copy {
	if !r.IsDurableWhenSynced() { // an object store
		return nil
	}
	return slices.Concat(findIn(r, ".", plumbing.PacksFolder, plumbing.RefsFolder), findRefs(ctx, r, "branches"))
}

// Copies returns all conflicted copies in a repository.
func Copies(ctx context.Context, r *plumbing.Repository) []Copy {
	if !r.IsDurableWhenSynced() {
		return nil
	}
	folders := []string{plumbing.ContentsFolder, "files"}
	for _, top := range []string{plumbing.PoolsFolder, plumbing.InboxesFolder} {
		for _, name := range namesIn(r, top) {
			folders = append(folders, path.Join(top, name))
		}
	}
	return slices.Concat(Glance(ctx, r), findRefs(ctx, r, "tags"), findIn(r, folders...))
}

// CheckNone fails with ErrCopies if a repository has conflicted copies that may hold work.
func CheckNone(ctx context.Context, r *plumbing.Repository) error {
	for _, c := range Copies(ctx, r) {
		if !c.IsRedundant {
			return fmt.Errorf("%w, such as %s", ErrCopies, c.File)
		}
	}
	return nil
}

func findIn(r *plumbing.Repository, folders ...string) (found []Copy) {
	for _, folder := range folders {
		for _, name := range namesIn(r, folder) {
			file := path.Join(folder, name)
			if original := OriginalOf(file); original != "" {
				found = append(found, Copy{File: file, Original: original})
			}
		}
	}
	return found
}

func findRefs(ctx context.Context, r *plumbing.Repository, kind string) (found []Copy) {
	for _, file := range namesIn(r, path.Join(plumbing.RefsFolder, kind)) {
		if strings.IndexAny(file, ".-_ ([") < 1 { // no mark, or a temporary file
			continue
		}
		name, block, ok := r.Refs.ReadCopy(path.Join(kind, file))
		if !ok {
			continue
		}
		b, _ := r.Refs.Branch(ctx, name) // one of the two is missing
		t, _ := r.Refs.Tag(ctx, name)
		found = append(found, Copy{
			File: path.Join(plumbing.RefsFolder, kind, file), Original: path.Join(plumbing.RefsFolder, kind, name.File()),
			Ref: name, Block: block, IsRedundant: block == b.Head || block == t.Block,
		})
	}
	return found
}

// namesIn ignores errors: most of these folders are optional, and their owners report the other failures.
func namesIn(r *plumbing.Repository, folder string) []string {
	names, _ := durable.Names(crypt.Stored(r.FS), folder)
	return names
}
