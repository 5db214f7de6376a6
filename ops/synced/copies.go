package synced

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path"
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
// grow with the number of tags or pools. It serves a warning, and so passes over folders that it cannot read.
func Glance(ctx context.Context, r *plumbing.Repository) []Copy {
	s := search{repo: r}
	if r.IsDurableWhenSynced() { // not an object store
		s.glance(ctx)
	}
	return s.found
}

// Copies returns all conflicted copies in a repository.
func Copies(ctx context.Context, r *plumbing.Repository) ([]Copy, error) {
	if !r.IsDurableWhenSynced() {
		return nil, nil
	}
	s := search{repo: r}
	s.glance(ctx)
	s.findRefs(ctx, "tags")
	s.findIn(plumbing.ContentsFolder, "files")
	for _, top := range []string{plumbing.PoolsFolder, plumbing.InboxesFolder} {
		infos, err := durable.List(crypt.Stored(r.FS), top)
		s.fail(err)
		for _, info := range infos {
			if info.IsDir() {
				s.findIn(path.Join(top, info.Name()))
			}
		}
	}
	return s.found, s.err
}

// CheckNone fails with ErrCopies if a repository has conflicted copies that may hold work.
func CheckNone(ctx context.Context, r *plumbing.Repository) error {
	copies, err := Copies(ctx, r)
	for _, c := range copies {
		if !c.IsRedundant {
			return fmt.Errorf("%w, such as %s", ErrCopies, c.File)
		}
	}
	return err
}

// A search collects conflicted copies. It goes on after an error, and keeps the first.
type search struct {
	repo  *plumbing.Repository
	found []Copy
	err   error
}

func (s *search) glance(ctx context.Context) {
	s.findIn(".", plumbing.PacksFolder, plumbing.RefsFolder)
	s.findRefs(ctx, "branches")
}

func (s *search) findIn(folders ...string) {
	for _, folder := range folders {
		for _, name := range s.namesIn(folder) {
			file := path.Join(folder, name)
			if original := OriginalOf(file); original != "" {
				s.found = append(s.found, Copy{File: file, Original: original})
			}
		}
	}
}

func (s *search) findRefs(ctx context.Context, kind string) {
	for _, file := range s.namesIn(path.Join(plumbing.RefsFolder, kind)) {
		if strings.IndexAny(file, ".-_ ([") < 1 { // no mark, or a temporary file
			continue
		}
		name, block, err := s.repo.Refs.FindOriginal(path.Join(kind, file))
		s.fail(err)
		if name == "" {
			continue
		}
		b, _ := s.repo.Refs.Branch(ctx, name) // one of the two is missing
		t, _ := s.repo.Refs.Tag(ctx, name)
		s.found = append(s.found, Copy{
			File: path.Join(plumbing.RefsFolder, kind, file), Original: path.Join(plumbing.RefsFolder, kind, name.File()),
			Ref: name, Block: block, IsRedundant: block == b.Head || block == t.Block,
		})
	}
}

func (s *search) namesIn(folder string) []string {
	names, err := durable.Names(crypt.Stored(s.repo.FS), folder)
	s.fail(err)
	return names
}

// fail records an error, unless it is for a missing folder: most are optional.
func (s *search) fail(err error) { s.err = cmp.Or(s.err, plumbing.Ignore(err, fs.ErrNotExist)) }
