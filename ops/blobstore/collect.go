package blobstore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/store"
)

// Set is a set of files.
type Set map[object.FileRef]struct{}

// SetOf returns a set of the given files.
func SetOf(files ...object.FileRef) Set {
	s := make(Set, len(files))
	for _, ref := range files {
		s[ref] = struct{}{}
	}
	return s
}

// Add adds a file.
func (s Set) Add(ref object.FileRef) { s[ref] = struct{}{} }

// ErrCollected is returned if a garbage collection removed objects that were still being stored, and that
// nothing referred to yet.
var ErrCollected = problem.New("contents.collected", "garbage collection removed parts of the files while they were being stored")

// collectedFile changes whenever a garbage collection removes objects. A Writer checks it before each of its
// steps.
const collectedFile = plumbing.ContentsFolder + "/collected"

func readGCMarker(r *plumbing.Repository) (string, error) {
	text, err := durable.ReadFile(r.FS, collectedFile, 64)
	if errors.Is(err, crypt.ErrSegment) {
		return "damaged", nil // only a change matters, and the next collection replaces the file
	}
	return string(text), plumbing.Ignore(err, os.ErrNotExist)
}

// Check fails with ErrCollected if a garbage collection may have removed objects that w has stored. The
// caller must hold the repository's lock.
func (w *Writer) Check() error {
	now, err := readGCMarker(w.repo)
	switch {
	case err != nil:
		return err
	case !w.begun:
		w.begun, w.gcMarker = true, now
	case w.gcMarker != now:
		return ErrCollected
	}
	return nil
}

// Collect removes unneeded objects. An object is kept if it belongs to a file in the set live, or if the
// function others returns true for it. The caller must hold the repository's lock.
func Collect(ctx context.Context, r *plumbing.Repository, live Set, others func(object.Hash) bool) error {
	if _, err := r.FS.Stat(plumbing.ContentsFolder); err != nil && len(r.Config().Volumes) == 0 {
		return plumbing.Ignore(err, os.ErrNotExist)
	}
	disk, err := Open(r)
	if err != nil {
		return err
	}
	needed, err := disk.findNeeded(ctx, live, others)
	if err != nil {
		return err
	}
	own, garbage, err := disk.findGarbage(ctx, needed)
	if err != nil {
		return err
	}
	if garbage {
		was, err := readGCMarker(r)
		if err != nil {
			return err
		}
		if err := r.FS.MkdirAll(plumbing.ContentsFolder, 0o755); err != nil {
			return err
		}
		if err := durable.Replace(r.FS, collectedFile, []byte(object.Sum([]byte(was)).String()[:16]), 0o644); err != nil {
			return err
		}
	}
	for _, v := range own {
		err := v.atomically(ctx, func() error { return errors.Join(v.recordLastObject(object.Hash{}), v.disk.Compact(ctx, needed)) })
		if err != nil {
			return fmt.Errorf("volume %s: %w", v.location, err)
		}
	}
	if !garbage {
		return nil
	}
	return WriteUnsent(r, slices.DeleteFunc(ReadUnsent(r), func(u Unsent) bool { return !needed(u.File.Hash) }))
}

// findNeeded returns a function that accepts the objects of the files, and those that others accepts.
func (s *Volumes) findNeeded(ctx context.Context, files Set, others func(object.Hash) bool) (func(object.Hash) bool, error) {
	keep := map[object.Hash]bool{}
	for ref := range files {
		err := s.walkFile(ctx, ref, func(h object.Hash) bool { return keep[h] }, func(h object.Hash) error {
			keep[h] = true
			return nil
		})
		if err := plumbing.Ignore(err, store.ErrNotFound); err != nil { // absent parts need no protection
			return nil, fmt.Errorf("file %s: %w", ref.Hash.Short(), err)
		}
	}
	return func(h object.Hash) bool { return keep[h] || others(h) }, nil
}

// findGarbage returns the volumes that belong to the repository alone, and whether they hold anything to
// remove. It tells the user about garbage that stays in other volumes.
func (s *Volumes) findGarbage(ctx context.Context, kept func(object.Hash) bool) (own []*volume, found bool, err error) {
	for _, location := range volumeLocations(s.repo) {
		if !slices.ContainsFunc(s.all, func(v *volume) bool { return v.location == location }) {
			s.repo.Opts.Note(fmt.Sprintf("volume %s is offline: removed or erased data stays on it until you reconnect it and run aergo gc",
				location))
		}
	}
	for _, v := range s.all {
		may, err := accessTo(s.repo, v)
		n := 0
		if err == nil {
			err = v.disk.Each(ctx, func(i store.Info) error {
				if !kept(i.Hash) {
					n++
				}
				return nil
			})
		}
		if err != nil {
			return nil, false, fmt.Errorf("volume %s: %w", v.location, err)
		}
		if may == mayFree {
			own, found = append(own, v), found || n > 0
		} else if n > 0 {
			s.repo.Opts.Note(fmt.Sprintf("volume %s: kept unused objects (%d), since a copy of this repository may need them; "+
				"run aergo store repair %s to give this repository its own folder there", v.location, n, v.location))
		}
	}
	return own, found, nil
}
