package bucket

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/repo/object"
)

// ErrPurgeOwed is wrapped, together with the reason, if removed files are still in the folder's location.
var ErrPurgeOwed = errors.New("the erased values are still stored there")

// Purge publishes all writes, and deletes every byte of the files that have been removed. The caller holds
// the locks under which files change. It keeps a file that records the purge until Purge has succeeded, so
// that anybody can finish an interrupted or refused one.
func (f *Folder) Purge(ctx context.Context) error {
	if err := f.publish(ctx, f.isShared, nil); err != nil {
		return err
	}
	if err := f.purge(ctx); err != nil {
		return fmt.Errorf("%w: %w", ErrPurgeOwed, err)
	}
	return nil
}

// purge deletes all parts and earlier roots that the folder's files do not need.
//
// An object store is listed before the root is replaced. So a writer that has uploaded one of the listed
// parts, and has not published it yet, meets the new root first, and gives up its writes (see follow).
func (f *Folder) purge(ctx context.Context) error {
	listed, listErr := f.listParts(ctx)
	err := f.publish(ctx, noFile, func(next *root) error {
		next.Purged = next.Number
		return f.trimParts(ctx, &view{root: next, table: f.currentView().table})
	})
	used := f.currentView().objects()
	f.reader.retain(used)
	if err != nil {
		return err
	}

	err = listErr
	for _, p := range listed {
		if err == nil && !used[p.hash] {
			err = p.in.Delete(ctx, partsPrefix+p.hash)
		}
	}
	if errors.Is(err, ErrRefused) {
		return hint.With(err, "somebody who may list and delete objects there must run aergo sync; without a clone, aergo gc")
	}
	return err
}

// storedPart is an object that holds file data.
type storedPart struct {
	in   Objects
	hash string
}

// listParts returns the parts in all locations of an object store, without other people's objects. It
// returns none for a carrier, whose commits delete parts.
func (f *Folder) listParts(ctx context.Context) (all []storedPart, _ error) {
	if f.IsCarried() {
		return nil, nil
	}
	for n := range 1 + len(f.currentView().root.Stores) {
		objects, err := f.stores.at(n)
		if err != nil {
			return nil, err
		}
		err = objects.List(ctx, partsPrefix, func(name string) error {
			if hash, ok := PartOf(name); ok {
				all = append(all, storedPart{objects, hash})
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// PartOf returns the hash in the name of an object, and reports whether it is the name of a part.
func PartOf(name string) (hash string, ok bool) {
	hash, ok = strings.CutPrefix(name, partsPrefix)
	_, err := object.ParseHash(hash)
	return hash, ok && err == nil
}

// trimParts replaces each object of which v uses only some bytes by an object with just these. Several files
// share an object once their tails are bundled, so a small file that never changes would keep the tail of a
// removed pack for ever.
func (f *Folder) trimParts(ctx context.Context, v *view) error {
	type use struct {
		path string
		part *part
	}
	files, uses, usedBytes := v.files(), map[string][]use{}, map[string]int64{}
	for path, old := range files {
		files[path] = &file{ID: old.ID, Rev: old.Rev, Parts: slices.Clone(old.Parts), Tail: old.Tail}
		for i, p := range old.Parts {
			uses[p.Object] = append(uses[p.Object], use{path, &files[path].Parts[i]})
			usedBytes[p.Object] += p.Bytes
		}
	}

	for object, all := range uses {
		if saltBytes+usedBytes[object] >= all[0].part.ObjectBytes {
			continue
		}
		var kept []byte
		for _, u := range all {
			data := make([]byte, u.part.Bytes)
			if err := f.reader.readAt(ctx, *u.part, data, 0, false); err != nil {
				return err
			}
			kept = append(kept, data...)
		}
		at, err := f.put(ctx, kept)
		if err != nil {
			return err
		}
		for _, u := range all {
			at.Bytes = u.part.Bytes
			*u.part, v.root.Files[u.path] = at, files[u.path]
			at.At += at.Bytes
		}
	}
	return nil
}

// files returns all files of v, by path.
func (v *view) files() map[string]*file {
	all := map[string]*file{}
	maps.Copy(all, v.table)
	maps.Copy(all, v.root.Files)
	maps.DeleteFunc(all, func(_ string, f *file) bool { return f == nil })
	return all
}

// objects returns the hashes of the parts that v refers to, including its table.
func (v *view) objects() map[string]bool {
	out := map[string]bool{}
	if v.root.Table != nil {
		out[v.root.Table.Object] = true
	}
	for _, f := range v.files() {
		for _, p := range f.Parts {
			out[p.Object] = true
		}
	}
	return out
}

// dropsPartsOf reports whether v no longer refers to a part of an earlier version.
func (v *view) dropsPartsOf(earlier *view) bool {
	kept := v.objects()
	for hash := range earlier.objects() {
		if !kept[hash] {
			return true
		}
	}
	return false
}
