package worktree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"aergo/branch"
	"aergo/format/docversion"
	"aergo/ops/importer"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/worktree/journal"
	"aergo/worktree/record"
)

// A scratch tree is a temporary folder that is treated like a new clone. So a file that leaves aergo is the
// one that a clone gets, and a file that comes back has the effect of being saved in that clone.

// Returned is a working file that was edited outside any clone.
type Returned struct {
	Path string
	Data []byte
	// Base is the commit at which it was handed out. IsNew is set if it was not, since it has no table yet.
	Base  branch.Block
	IsNew bool
	// Last, unless nil, takes the place of the file at Base: it is the file as it was last staged.
	Last *record.Bundle
}

// Use calls fn with a scratch tree in which the file has just been saved.
func (r Returned) Use(ctx context.Context, api repo.API, fn func(*Tree) error) error {
	return withScratch(func(repository string) error {
		if err := With(journal.At(api, r.Base), repository, "", func(t *Tree) error { return r.saveIn(ctx, t) }); err != nil {
			return err
		}
		return With(api, repository, "", fn)
	})
}

// AskAboutForm returns a question if a workbook has the cells of an earlier commit outside its tables.
func (r Returned) AskAboutForm(ctx context.Context, api repo.API) (q *copies.Question, err error) {
	err = r.Use(ctx, api, func(t *Tree) error {
		t.record.Files[r.Path].IsInQuestion = true
		e, err := t.comparer.edits(ctx, r.Path)
		if err == nil && e.formCommit != "" {
			q = askAbout(earlierForm)
			q.File, q.Base = r.Path, e.formCommit
		}
		return err
	})
	return q, err
}

func (r Returned) saveIn(ctx context.Context, t *Tree) (err error) {
	if r.Last != nil {
		err = t.update(ctx, func() error { return t.record.Unpack(r.Last, r.Path) })
	} else if !r.IsNew {
		err = t.writeOnly(ctx, r.Path)
	}
	if err != nil {
		return err
	}
	if r.isUnchanged(t) {
		return nil
	}
	return t.disk.Root.WriteFile(r.Path, r.Data, 0o600)
}

// isUnchanged reports whether the file is the one that t has written, with a download's stamp.
func (r Returned) isUnchanged(t *Tree) bool {
	origin := docversion.ReadOrigin(r.Data)
	data, err := t.disk.Read(r.Path)
	if err != nil || origin.Commit == "" {
		return false
	}
	data, err = docversion.SetOrigin(data, origin)
	return err == nil && bytes.Equal(data, r.Data)
}

// Pack returns all that the clone knows of a file that has just been staged; see [Returned].
func (t *Tree) Pack(path string) (record.Bundle, error) { return t.record.Pack(path) }

// withScratch calls fn with the path of an empty repository folder, inside a temporary folder.
func withScratch(fn func(repository string) error) error {
	folder, err := makeScratch()
	if err != nil {
		return err
	}
	return errors.Join(fn(filepath.Join(folder, ".aergo")), os.RemoveAll(folder))
}

// makeScratch makes a temporary folder that holds an empty repository folder.
func makeScratch() (string, error) {
	folder, err := os.MkdirTemp("", "aergo-files-")
	if err != nil {
		return "", err
	}
	if err := os.Mkdir(filepath.Join(folder, ".aergo"), 0o700); err != nil {
		return "", errors.Join(err, os.RemoveAll(folder))
	}
	return folder, nil
}

// writeOnly is writeAll for one tracked file.
func (t *Tree) writeOnly(ctx context.Context, name string) error {
	_, err := t.writeOne(ctx, name, Cause{})
	return err
}

func (t *Tree) writeOne(ctx context.Context, name string, cause Cause) (out WriteResult, _ error) {
	err := t.update(ctx, func() error {
		tracked, err := t.tracking.Read(ctx)
		if err != nil {
			return err
		}
		layouts, err := importer.ReadLayouts(ctx, t.api)
		if err != nil {
			return err
		}
		out = t.newWriter(cause).writeTables(ctx, name, tracked[name], layouts)[0]
		if out.Left != nil {
			return fmt.Errorf("%s: %w", name, out.Left)
		}
		return nil
	})
	return out, err
}
