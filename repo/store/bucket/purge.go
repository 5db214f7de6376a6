package bucket

import (
	"context"
	"maps"
	"slices"
)

// Purge publishes all writes, and stops using the parts that hold any bytes of removed files. A [Carrier]
// drops these parts at once, which isDropped reports; in an object store that is left to Sweep. The caller
// holds the lock under which files change.
func (f *Folder) Purge(ctx context.Context) (isDropped bool, err error) {
	if err := f.publish(ctx, f.isShared, nil); err != nil {
		return false, err
	}
	err = f.publish(ctx, func(string) bool { return false }, func(next *root) error {
		next.forgets = true
		return f.trimParts(ctx, &view{root: next, table: f.currentView().table})
	})
	f.reader.retain(f.currentView().objects())
	_, isDropped = f.stores.withRoot().(Carrier)
	return isDropped, err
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
