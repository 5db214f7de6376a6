package bucket

import (
	"compress/gzip"
	"context"
	"errors"
	"io/fs"
	"time"
)

// Grace is how long a stored piece of a file (a part) is kept after Sweep has found it unreferenced. A reader
// may still use an older list of the folder's files, and a writer may be about to refer to the part.
const Grace = 24 * time.Hour

// Sweep deletes the uploaded pieces of files (parts) that no file has referred to for the duration Grace, and
// returns their number. It also removes all unreferenced parts from the local cache. It needs permission to
// list and to delete, and fails with fs.ErrPermission otherwise. The caller holds the lock under which files
// change, and passes the current time. A [Carrier] drops such parts at once, with its history.
func (f *Folder) Sweep(ctx context.Context, now time.Time) (int, error) {
	if err := f.Refresh(ctx); err != nil {
		return 0, err
	}
	if f.IsCarried() {
		if err := f.publish(ctx, f.isShared, nil); err != nil || f.isPurged() {
			return 0, err
		}
		return 0, asPermissionError(f.purge(ctx))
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
	listed, err := f.listParts(ctx)
	if err != nil {
		return 0, asPermissionError(err)
	}

	left, deleted := map[string]int64{}, 0
	for _, p := range listed {
		switch since, known := found[p.hash]; {
		case named[p.hash]:
		case !known:
			left[p.hash] = now.Unix()
		case now.Sub(time.Unix(since, 0)) < Grace:
			left[p.hash] = since
		default:
			if err := p.in.Delete(ctx, partsPrefix+p.hash); err != nil {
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
	return deleted, ignore(err, ErrRaced) // a response was lost, or another sweep has stored its own list
}

// asPermissionError adds fs.ErrPermission to ErrRefused, for callers that know nothing of object stores.
func asPermissionError(err error) error {
	if errors.Is(err, ErrRefused) {
		return errors.Join(fs.ErrPermission, err)
	}
	return err
}
