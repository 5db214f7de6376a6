package blobstore_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"aergo/internal/test/must"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// missingByVolume returns the number of objects that each online volume lacks, keyed by the volume's
// location.
func missingByVolume(t *testing.T, r *plumbing.Repository) map[string]uint64 {
	t.Helper()
	all, err := blobstore.List(t.Context(), r)
	must.Do(t, err)
	out := map[string]uint64{}
	for _, v := range all {
		if v.There {
			out[v.Place] = v.Lacking
		}
	}
	return out
}

func TestEachVolumeHasEverything(t *testing.T) {
	folder, location := t.TempDir(), t.TempDir()
	r := create(t, durable.Disk(folder))
	before := put(t, r, []byte("before"))
	must.Do(t, blobstore.Add(t.Context(), r, location))
	after := put(t, r, []byte("after"))
	must.Do(t, r.Close())

	must.Do(t, os.RemoveAll(filepath.Join(folder, plumbing.ContentsFolder)))
	r = open(t, durable.Disk(folder))
	wantContent(t, r, before, []byte("before"))
	wantContent(t, r, after, []byte("after"))

	copied, err := blobstore.Repair(t.Context(), r, "")
	if left := missingByVolume(t, r)[blobstore.OwnLocation]; err != nil || copied != 2 || left != 0 {
		t.Errorf("a repair copies %d objects and leaves %d out: %v", copied, left, err)
	}
}

func TestAVolumeCatchesUpWhenItIsBack(t *testing.T) {
	r, location := create(t, durable.Disk(t.TempDir())), t.TempDir()
	must.Do(t, blobstore.Add(t.Context(), r, location))

	must.Do(t, os.Rename(location, location+".away"))
	put(t, r, []byte("meanwhile"))
	if _, err := os.Stat(location); err == nil || len(blobstore.OfflineVolumes(r)) != 1 {
		t.Errorf("away are %q, and the mount point was written to or not: %v", blobstore.OfflineVolumes(r), err)
	}
	if err := blobstore.Remove(t.Context(), r, blobstore.OwnLocation); !errors.Is(err, blobstore.ErrVolume) {
		t.Errorf("removing the only volume that is there: %v", err)
	}

	must.Do(t, os.Rename(location+".away", location))
	if n := missingByVolume(t, r)[location]; n != 1 {
		t.Errorf("it lacks %d objects, want 1", n)
	}
	must.Do(t, blobstore.Remove(t.Context(), r, blobstore.OwnLocation)) // first copies the missing object to the other volume
	if now := missingByVolume(t, r); len(now) != 1 || now[location] != 0 {
		t.Errorf("the volumes lack %v", now)
	}
}

func TestPlacesThatAreRefused(t *testing.T) {
	r := create(t, durable.Disk(t.TempDir()))
	for _, location := range []string{"relative", blobstore.OwnLocation, filepath.Join(t.TempDir(), "unmounted")} {
		if err := blobstore.Add(t.Context(), r, location); !errors.Is(err, blobstore.ErrVolume) {
			t.Errorf("%s: %v", location, err)
		}
	}
	if all := r.Config().Volumes; len(all) > 0 {
		t.Errorf("the volumes are %q", all)
	}
}

// A copy of a repository's folder refers to the same volume as the original. The copy may read from that
// volume, but must not change it.
func TestCopiesLeaveTheVolumeToItsOwner(t *testing.T) {
	folder, copied, location := t.TempDir(), t.TempDir(), t.TempDir()
	owner := create(t, durable.Disk(folder))
	must.Do(t, blobstore.Add(t.Context(), owner, location))
	must.Do(t, blobstore.Remove(t.Context(), owner, blobstore.OwnLocation))
	ref := put(t, owner, []byte("the owner's"))

	must.Do(t, os.CopyFS(copied, os.DirFS(folder)))
	other := open(t, durable.Disk(copied))
	wantContent(t, other, ref, []byte("the owner's"))
	w, err := blobstore.NewWriter(t.Context(), other)
	must.Do(t, err)
	_, err = w.Store(bytes.NewReader([]byte("the copy's")))
	if err = errors.Join(err, w.Flush()); !errors.Is(err, blobstore.ErrVolume) {
		t.Errorf("the copy writes: %v", err)
	}
	must.Do(t, blobstore.Collect(t.Context(), other, nil, nothingElse))

	// Repair gives the copy its own folder on the volume. The copy can then collect garbage there without
	// affecting the original.
	_, err = blobstore.Repair(t.Context(), other, location)
	must.Do(t, err)
	wantContent(t, other, ref, []byte("the owner's"))
	must.Do(t, blobstore.Collect(t.Context(), other, nil, nothingElse))
	wantAbsent(t, other, ref)
	wantContent(t, open(t, durable.Disk(folder)), ref, []byte("the owner's"))
}

func TestLongValuesAreReadFromVolumes(t *testing.T) {
	ctx, r := t.Context(), create(t, durable.Disk(t.TempDir()))
	data := (&object.Blob{Data: []byte("a long value")}).Encode()
	h := object.Sum(data)
	must.Do(t, r.Update(ctx, "store", func(c *plumbing.Change) error {
		next := r.Config()
		next.Values, c.Config = plumbing.InVolumes, &next
		_, w, err := c.Begin(ctx)
		must.Do(t, err)
		return w.Put(object.KindBlob, h, data)
	}))

	taken, _, err := blobstore.CopyValues(ctx, r, []object.Hash{h})
	if err != nil || !taken[h] {
		t.Fatalf("taken are %v: %v", taken, err)
	}
	must.Do(t, r.Store.Compact(ctx, func(other object.Hash) bool { return other != h }))

	if gone, err := blobstore.Unpacked(r, []object.Hash{h}); err != nil || len(gone) != 1 {
		t.Errorf("the packs still have it: %v", err)
	}
	if got, err := r.Store.Get(ctx, h); err != nil || !bytes.Equal(got, data) {
		t.Errorf("read %q: %v", got, err)
	}
}
