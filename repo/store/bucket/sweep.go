package bucket

import (
	"compress/gzip"
	"context"
	"errors"
	"io/fs"
	"strings"
	"time"
)

// Grace is how long a stored piece of a file (a part) is kept after Sweep has found it unreferenced. A reader
// may still use an older list of the folder's files, and a writer may be about to refer to the part.
const Grace = 24 * time.Hour

// Sweep deletes the uploaded pieces of files (parts) that no file has referred to for the duration Grace, and
// returns their number. It also removes all unreferenced parts from the local cache. It needs permission to
// list and to delete, and fails with fs.ErrPermission otherwise. The caller holds the lock under which files
// change, and passes the current time. In a [Carrier] it is the same as Purge.
func (f *Folder) Sweep(ctx context.Context, now time.Time) (int, error) {
	if err := f.Refresh(ctx); err != nil {
		return 0, err
	}
	if _, ok := f.stores.withRoot().(Carrier); ok {
		_, err := f.Purge(ctx)
		return 0, err
	}
	named := f.currentView().objects()
	f.reader.retain(named)
	found := map[string]int64{} // for each unreferenced part, the Unix time at which a sweep first found it
	home := f.stores.withRoot()
	packed, tag, err := home.Load(ctx, unnamedName, "")
	if err == nil {
		err = unpack(unnamedName, packed, &found)
	}
	if err = ignore(err, ErrNotExist); err != nil {
		return 0, err
	}
	left, deleted := map[string]int64{}, 0
	for n := range 1 + len(f.currentView().root.Stores) {
		objects, err := f.stores.at(n)
		if err != nil {
			return deleted, err
		}
		var old []string
		err = objects.List(ctx, partsPrefix, func(name string) error {
			name = strings.TrimPrefix(name, partsPrefix)
			since, known := found[name]
			switch {
			case named[name]:
			case known && now.Sub(time.Unix(since, 0)) >= Grace:
				old = append(old, name)
			case known:
				left[name] = since
			default:
				left[name] = now.Unix()
			}
			return nil
		})
		if err != nil {
			return deleted, asPermissionError(err)
		}
		for _, name := range old {
			if err := objects.Delete(ctx, partsPrefix+name); err != nil {
				return deleted, asPermissionError(err)
			}
			deleted++
		}
	}
	if packed, err = pack(left, gzip.BestSpeed); err != nil {
		return deleted, err
	}
	if tag == "" {
		_, err = home.Create(ctx, unnamedName, packed)
	} else {
		_, err = home.Replace(ctx, unnamedName, tag, packed)
	}
	if errors.Is(err, ErrRaced) {
		err = nil // a response was lost, or another sweep has stored its own list
	}
	return deleted, err
}

// asPermissionError adds fs.ErrPermission to ErrRefused, for callers that know nothing of object stores.
func asPermissionError(err error) error {
	if errors.Is(err, ErrRefused) {
		return errors.Join(fs.ErrPermission, err)
	}
	return err
}
