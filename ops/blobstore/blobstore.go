// Package blobstore stores the contents of files, as the pieces and tree nodes into which package object
// splits them. The store is separate from the packs, so commands that need no file never open it, and a
// repository is valid without it. It consists of one or more volumes, each a copy in a folder or an object
// store.
//
// Every object is stored after all objects that it refers to. One lookup of the root therefore shows whether
// a file is complete, and an interrupted transfer resumes with the missing objects.
//
// The package does not read rows. Package walk determines which files are still needed.
package blobstore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/value"
)

// ErrNotHere says that a repository has the name of a file, but not its content.
var ErrNotHere = problem.New("contents.not-here", "file contents are not in this repository")

// ErrPrivate says that somebody may not have the content of a private file.
var ErrPrivate = problem.New("contents.private", "the file is private")

const (
	cacheBytes = 16 << 20
	// onceBytes is the amount after which a reader is expected to read the file to its end, once.
	onceBytes = 4 << 20
	// longBytes is the amount after which object stores are told to expect that.
	longBytes = 32 << 20
)

// PresenceFunc returns a function for many lookups, which says whether an object of a file is here now. If
// the root of a file is here, all of it is. A volume that cannot be read counts as empty, if there is another
// one.
func PresenceFunc(r *plumbing.Repository) (func(object.Hash) bool, error) {
	volumes, err := Open(r)
	if err != nil {
		return nil, err
	}
	var holds []func(object.Hash) bool
	for _, v := range volumes.all {
		has, failed := v.disk.Holds()
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("volume %s: %w", v.location, failed))
			continue
		}
		holds = append(holds, has)
	}
	if len(holds) == 0 {
		return nil, err
	}
	return func(h object.Hash) bool {
		return slices.ContainsFunc(holds, func(has func(object.Hash) bool) bool { return has(h) })
	}, nil
}

// walkParts calls fn for an object of a file and all below it that are not done yet, children before parents.
func walkParts(ctx context.Context, from object.Getter, ref object.BlobRef, done func(object.Hash) bool, fn func(object.Hash) error) error {
	if done(ref.Hash) {
		return nil
	}
	if ref.Level > 0 {
		data, err := from.Get(ctx, ref.Hash)
		if err != nil {
			return err
		}
		children, err := object.FilePartsOf(ref, data)
		if err != nil {
			return err
		}
		for _, c := range children {
			if err := walkParts(ctx, from, c, done, fn); err != nil {
				return err
			}
		}
	}
	return fn(ref.Hash)
}

// walkFile is walkParts for a whole file. The content of a private file belongs to it only if it is here.
func (s *Volumes) walkFile(ctx context.Context, ref object.FileRef, done func(object.Hash) bool, fn func(object.Hash) error) error {
	if err := walkParts(ctx, getterFunc(s.get), object.RootOf(ref), done, fn); err != nil {
		return err
	}
	head, err := s.headOf(ctx, ref)
	if head == nil {
		return err
	}
	if top, err := s.topPieceOf(ctx, head); top == nil {
		return err
	}
	return walkParts(ctx, getterFunc(s.get), object.RootOf(head.Content), done, fn)
}

// FindIncomplete returns the files of a set that are not complete here: true for those that are absent, false
// for those that have lost a part. A private file is complete with its head alone.
func FindIncomplete(ctx context.Context, r *plumbing.Repository, files Set) (map[object.FileRef]bool, error) {
	disk, err := Open(r)
	if err != nil {
		return nil, err
	}
	out := map[object.FileRef]bool{}
	if len(files) == 0 {
		return out, nil
	}
	here, err := PresenceFunc(r)
	if err != nil {
		return nil, err
	}
	done := map[object.Hash]bool{}
	for ref := range files {
		if !here(ref.Hash) {
			out[ref] = true
			continue
		}
		err := disk.walkFile(ctx, ref, func(h object.Hash) bool { return done[h] }, func(h object.Hash) error {
			if !here(h) {
				return store.ErrNotFound
			}
			done[h] = true
			return nil
		})
		if err != nil {
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}
			out[ref] = false
		}
	}
	return out, nil
}

// CheckNamed is CheckPresent for the values of fields.
func CheckNamed(ctx context.Context, r *plumbing.Repository, fields []value.Field) error {
	for i := range fields {
		if err := CheckPresent(ctx, r, fields[i].Enc); err != nil {
			return fmt.Errorf("field %s: %w", fields[i].Name, err)
		}
	}
	return nil
}

// CheckPresent fails with ErrNotHere if an encoded value names a file of which nothing is here, unless this
// is a clone without some files. Its caller is about to store the value, and holds the lock.
func CheckPresent(ctx context.Context, r *plumbing.Repository, enc []byte) error {
	ref, ok := value.AsFile(enc)
	if !ok || r.Config().Files != "" {
		return nil
	}
	disk, err := Open(r)
	if err != nil {
		return err
	}
	has, err := disk.Has(ctx, ref.Hash)
	if err == nil && !has {
		err = fmt.Errorf("file %s: %w", ref.Hash.Short(), ErrNotHere)
	}
	return err
}
