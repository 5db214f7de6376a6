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

// ErrNotHere is returned if a repository refers to a file but does not have its content.
var ErrNotHere = problem.New("contents.not-here", "file contents are not in this repository")

// ErrPrivate is returned if the recipient is not allowed to read a private file.
var ErrPrivate = problem.New("contents.private", "the file is private")

const (
	cacheBytes = 16 << 20
	// onceBytes is the length from which a read is treated as a single sequential pass over the file.
	onceBytes = 4 << 20
	// longBytes is the length from which object stores are told to expect a sequential read.
	longBytes = 32 << 20
)

// PresenceFunc returns a function, suitable for many lookups, that reports whether an object of a file is
// currently stored. If the root of a file is stored, so is the whole file. An unreadable volume counts as
// empty, provided that another volume is readable.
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

// walkParts calls fn for an object of a file and its descendants, children before parents. It skips the
// subtrees for which done returns true.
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

// walkFile visits the objects of a whole stored file, in the same way as walkParts. For a private file, it
// visits the objects of the content only if the content is stored locally.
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

// FindIncomplete returns the files in a set that are not stored completely. The map's value is true for a
// file that is absent, and false for a file that has lost a part. A private file counts as complete if its
// public header ([object.PrivateHead]) is stored.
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

// CheckNamed checks that the stored files to which the fields refer are present, by calling CheckPresent for
// the value of each field.
func CheckNamed(ctx context.Context, r *plumbing.Repository, fields []value.Field) error {
	for i := range fields {
		if err := CheckPresent(ctx, r, fields[i].Enc); err != nil {
			return fmt.Errorf("field %s: %w", fields[i].Name, err)
		}
	}
	return nil
}

// CheckPresent fails with ErrNotHere if an encoded value refers to a file that is absent, unless the
// repository is a clone that omits some files. The caller must hold the lock, and is about to store the
// value.
func CheckPresent(ctx context.Context, r *plumbing.Repository, enc []byte) error {
	ref, ok := value.AsFile(enc)
	if !ok || r.Config().Files != "" {
		return nil
	}
	disk, err := Open(r)
	if err != nil {
		return err
	}
	Release(r, ref)
	has, err := disk.anyVolume(func(d *store.Disk) (bool, error) { return d.HasCommitted(ctx, ref.Hash) })
	if err == nil && !has {
		err = fmt.Errorf("file %s: %w", ref.Hash.Short(), ErrNotHere)
	}
	return err
}
