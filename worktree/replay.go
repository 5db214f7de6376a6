package worktree

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"aergo/internal/lists"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table"
	"aergo/worktree/contents"
	"aergo/worktree/disk"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// Replay adds the versions of files that a history holds. It imitates a user who saves each version in a
// clone and runs aergo add --as-is, in a temporary folder.
//
// That folder has only the files that were added since the last Reset, and each of them matches its table.
// Any other file is first written from its table.
type Replay struct {
	tree   *Tree
	folder string
	paths  map[string]bool // of the files in folder
}

// Version is the content that a file has in a commit.
type Version struct {
	Path string
	Was  string // the path by which the file is tracked; empty if it is not
	Data []byte
	// Commit is the ID of the commit.
	Commit string
}

// OpenReplay returns a Replay, which the caller must close.
func OpenReplay(api repo.API) (*Replay, error) {
	folder, err := makeScratch()
	if err != nil {
		return nil, err
	}
	opened, err := disk.Open(folder)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(folder))
	}
	opened.IsScratch = true
	return &Replay{newTree(api, opened, contents.InMemory(), filepath.Join(folder, ".aergo"), ""), folder, map[string]bool{}}, nil
}

// ShareWorkbooks answers "the whole workbook" for all files. Otherwise Add fails with a [ShareQuestion].
func (r *Replay) ShareWorkbooks() { r.tree.Sharing.Share = ShareWorkbook }

// Close removes the temporary folder.
func (r *Replay) Close() error { return errors.Join(r.tree.Close(), os.RemoveAll(r.folder)) }

// Reset must be called when anything but Add has changed the tables, such as a checkout or a merge.
func (r *Replay) Reset() {
	r.tree.record.ForgetParsed()
	for name := range r.paths {
		r.discard(name)
	}
}

// discard removes a file from the temporary folder, and from its record.
func (r *Replay) discard(name string) {
	r.tree.record.Forget(name)
	r.tree.disk.Remove(name)
	delete(r.paths, name)
}

// IsPlain reports whether aergo add would track a new file by its lines.
func (r *Replay) IsPlain(ctx context.Context, v Version) (bool, error) {
	if r.tree.owner.CheckPlace(v.Path) != nil {
		return false, nil //nolint:nilerr // add cannot track it at all
	}
	if err := r.save(v); err != nil {
		return false, err
	}
	defer r.tree.disk.Remove(v.Path)
	return r.tree.plain.isNew(ctx, v.Path, nil, Request{}), nil
}

// Add makes a file's table match a version. If it fails, the table stays as it was.
func (r *Replay) Add(ctx context.Context, v Version, req Request) (err error) {
	t := r.tree
	if err := t.owner.CheckPlace(v.Path); err != nil {
		return err
	}
	if t.contents.IsFull() {
		r.Reset()
	}
	r.paths[v.Path] = true
	defer func() {
		if err != nil {
			r.Reset()
		}
	}()
	if v.Was != "" {
		r.paths[v.Was] = true
		isDone, err := r.prepare(ctx, v, req)
		if err != nil || isDone {
			return err
		}
	}

	req.AsIs = true
	done, err := r.stage(ctx, v, req)
	if err != nil || done.IsPlain || done.Made || !done.NewlyTracked {
		return err
	}
	// The file has joined a table, and was given the table's other columns, which it must lose again.
	if data, err := t.disk.Read(v.Path); err != nil || bytes.Equal(data, v.Data) {
		return err
	}
	_, err = r.stage(ctx, v, Request{AsIs: true})
	return err
}

func (r *Replay) stage(ctx context.Context, v Version, req Request) (StageResult, error) {
	if err := r.save(v); err != nil {
		return StageResult{}, err
	}
	req.IsCommitted, req.KeySeed, req.StoresBytes = true, v.Commit, true // the proof would cost more than all else
	done, err := r.tree.Stage(ctx, []string{v.Path}, req)
	if err != nil || len(done) == 0 {
		return StageResult{}, err
	}
	return done[0], nil
}

func (r *Replay) save(v Version) error {
	if err := r.tree.disk.Root.MkdirAll(path.Dir(v.Path), 0o700); err != nil {
		return err
	}
	return r.tree.disk.Root.WriteFile(v.Path, v.Data, 0o600)
}

// prepare gives the folder the tracked file that v replaces, and records its rename. It reports whether that
// file is v already.
func (r *Replay) prepare(ctx context.Context, v Version, req Request) (isDone bool, _ error) {
	t := r.tree
	if req.Plain {
		if v.Was == v.Path {
			return false, nil // a plain file is compared with its table, and needs no copy
		}
		return false, t.update(ctx, func() (err error) { // with this copy, staging finds the rename
			w := &record.File{}
			lists.Put(&t.record.Plain, v.Was, w)
			t.disk.Remove(v.Was)
			w.Copy, err = t.contents.Put(v.Data)
			return err
		})
	}

	if t.record.Files[v.Was] == nil {
		if _, err := t.writeOne(ctx, v.Was, Cause{keepsCalls: true}); err != nil {
			return false, err
		}
	}
	if v.Was == v.Path {
		return t.record.Files[v.Path].Copy == contents.Name(v.Data), nil
	}
	return false, t.update(ctx, func() error {
		if filename.Format(v.Was) == filename.Format(v.Path) { // otherwise it is a new file that takes over the table
			t.record.Move(v.Was, v.Path).RenamedFrom = v.Was
		}
		if err := t.disk.Root.Remove(v.Was); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	})
}

// Untrack stops tracking a file in all clones, and leaves its table as it is.
func (r *Replay) Untrack(ctx context.Context, name string) error {
	if _, err := r.tree.api.Apply(ctx, record.AddOperation, [][]table.Spec{{importer.TrackingDel(name)}}); err != nil {
		return err
	}
	r.discard(name)
	return nil
}
