// Package filemerge compares and merges versions of a data file that is in no repository.
//
// It has no rules of its own for cells. Each version is committed as a working file to a scratch repository
// in memory, whose diff and merge give the answer.
package filemerge

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/format/formats"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/ref"
	"aergo/table/hiddenkey"
	"aergo/worktree"
)

// File says how to read the versions of a file.
type File struct {
	Name     string   // its suffix gives the format
	Key      []string // empty to detect it
	Counters []string
	Reading  worktree.ReadSettings
}

// FormatOf returns the format of a working file.
func FormatOf(name string) string {
	if f := formats.ByFileName(name); f != nil {
		return f.Name()
	}
	return "csv" // a .txt file
}

// base is the branch of the version from which the others descend.
const base = repo.DefaultBranch

// scratch is a repository with a branch for each version. Each branch has a folder of its own, so that no
// version looks like an outdated copy of another.
type scratch struct {
	File
	api    *repo.Repo
	folder string
	table  string
	key    []string // as found in the first version
}

var errKeyLost = errors.New("the versions have different keys")

// withScratch calls fn with a repository whose branch base has a version. If a version disproves the detected
// key, it starts again with hidden keys.
func withScratch(ctx context.Context, f File, version []byte, fn func(s *scratch) error) error {
	folder, err := os.MkdirTemp("", "aergo-files-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }()

	const author = "theirs"               // a workbook's notes name only the other side
	random := rand.NewChaCha8([32]byte{}) // so that the same versions give the same file
	keys := key.NewKeyring(memfs.New())
	if _, err := keys.Create(ctx, author, random); err != nil {
		return err
	}
	clock := func() time.Time { return time.Unix(1e9, 0) }
	api, err := repo.Init(ctx, memfs.New(), repo.Options{Keys: keys, Identity: author, Random: random, Clock: clock})
	if err != nil {
		return err
	}
	defer api.Close()

	s, suffix := &scratch{File: f, api: api, folder: folder}, filepath.Ext(f.Name)
	s.table = regexp.MustCompile(`^aergo|^-|^$|[^\pL\pN-]+`).ReplaceAllString(strings.TrimSuffix(filepath.Base(f.Name), suffix), "_")
	s.Name = s.table + suffix
	if err := os.MkdirAll(s.path(base, ".aergo"), 0o700); err != nil {
		return err
	}
	if err := s.commit(ctx, base, version); err != nil {
		return err
	}
	err = fn(s)
	if errors.Is(err, errKeyLost) && len(f.Key) == 0 {
		f.Key = []string{hiddenkey.Column}
		return withScratch(ctx, f, version, fn)
	}
	return err
}

func (s *scratch) path(branch ref.Name, name string) string {
	return filepath.Join(s.folder, string(branch), name)
}

// fork checks out a new branch, and commits a version to it unless that is empty.
func (s *scratch) fork(ctx context.Context, branch, from ref.Name, version []byte) error {
	if _, err := s.api.CheckoutNew(ctx, branch, string(from)); err != nil {
		return err
	}
	if err := os.CopyFS(s.path(branch, ""), os.DirFS(s.path(from, ""))); err != nil {
		return err
	}
	return s.commit(ctx, branch, version)
}

// commit commits a version to branch, which is checked out.
func (s *scratch) commit(ctx context.Context, branch ref.Name, version []byte) error {
	if len(version) == 0 {
		return nil
	}
	req := worktree.Request{AsIs: true, IsCommitted: true, Table: s.table, Encoding: s.Reading.Encoding}
	if _, err := os.Stat(s.path(branch, s.Name)); err != nil {
		req.Key, req.Reading = s.Key, &s.Reading
	}
	if err := os.WriteFile(s.path(branch, s.Name), version, 0o600); err != nil {
		return err
	}
	err := worktree.With(s.api, s.path(branch, ".aergo"), "", func(tree *worktree.Tree) error {
		tree.Sharing.Share = worktree.ShareWorkbook // the repository is in memory
		_, err := tree.Stage(ctx, []string{s.Name}, req)
		return err
	})
	if err != nil {
		return err
	}
	if err := s.checkKey(ctx, req.Reading != nil); err != nil {
		return err
	}

	if branch == base && len(s.Counters) > 0 {
		if _, err := s.api.ChangeSchema(ctx, repo.SchemaChange{Table: s.table, Counters: s.Counters}); err != nil {
			return fmt.Errorf("counter: %w", err)
		}
	}
	_, err = s.api.Commit(ctx, repo.CommitRequest{Message: string(branch)})
	return plumbing.Ignore(err, repo.ErrNothing)
}

// checkKey fails if the table has lost the key of the first version, or is new and has found another.
func (s *scratch) checkKey(ctx context.Context, isNew bool) error {
	schema, err := s.api.Schema(ctx, s.table, "")
	if err != nil {
		return err
	}
	now := schema.Copy().Key
	if s.key == nil {
		s.key = now
	}
	if (isNew || hiddenkey.Is(now)) && !slices.Equal(now, s.key) {
		return errKeyLost
	}
	return nil
}
