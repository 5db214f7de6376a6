package bucket_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/objectstore"
	"aergo/repo/store/bucket"
)

func locationIn(url, path string) string {
	return bucket.Address{Bucket: objectstore.Bucket, Path: path, Endpoint: url}.String()
}

// versionAt returns the format version of the root at a location. Older programs refuse a version that they
// do not know.
func versionAt(t testing.TB, url, path string) int {
	t.Helper()
	data, _, err := client(t, url, path).Load(t.Context(), "root", "")
	must.Do(t, err)
	r, err := gzip.NewReader(bytes.NewReader(data))
	must.Do(t, err)
	var root struct{ Version int }
	must.Do(t, json.NewDecoder(r).Decode(&root))
	return root.Version
}

// TestExtendedFolderIsSameFromBothPlaces extends a folder into a second object store. Machines that open it
// at either location must see the same files, and each other's writes.
func TestExtendedFolderIsSameFromBothPlaces(t *testing.T) {
	objectstore.Each(t, func(t *testing.T, url string) {
		ctx, more := t.Context(), objectstore.New(t)
		first, second := locationIn(url, "one"), locationIn(more.URL, "two")
		old, long := strings.Repeat("old", 1<<20), strings.Repeat("new", 1<<20)
		here := openAtLocation(t, first)
		write(t, here, "old", old)
		must.Do(t, syncFile(here, "old"))
		if v := versionAt(t, url, "one"); v != 1 {
			t.Errorf("a folder in one place has version %d", v)
		}
		places, err := here.Extend(ctx, second)
		must.Do(t, err)
		if len(places) != 2 || places[0] != first || places[1] != second {
			t.Errorf("it lies in %v", places)
		}
		for path, at := range map[string]string{"one": url, "two": more.URL} {
			if v := versionAt(t, at, path); v != 2 {
				t.Errorf("a folder in two places has version %d in %s", v, path)
			}
		}

		more.Count()
		there := openAtLocation(t, second)
		write(t, there, "new", long)
		must.Do(t, syncFile(there, "new"))
		if n := more.Count()[http.MethodPut]; n == 0 {
			t.Error("nothing was written to the second place")
		}
		for _, place := range []string{first, second} {
			again := openAtLocation(t, place)
			if read(t, again, "old") != old || read(t, again, "new") != long {
				t.Errorf("%s has other files", place)
			}
		}
		write(t, here, "small", "by who was there before")
		must.Do(t, syncFile(here, "small"))
		must.Do(t, there.Refresh(ctx))
		if got := read(t, there, "small"); got != "by who was there before" {
			t.Errorf("the second place has %q", got)
		}

		t.Log("what nobody names goes from both")
		must.Do(t, here.Refresh(ctx))
		must.Do(t, here.Remove("old"))
		must.Do(t, here.Remove("new"))
		must.Do(t, syncFile(here, "small"))
		if n, err := here.Sweep(ctx, time.Now()); err != nil || n != 0 {
			t.Errorf("%d parts are deleted at once, %v", n, err)
		}
		n, err := here.Sweep(ctx, time.Now().Add(bucket.Grace))
		must.Do(t, err)
		if n < 2 {
			t.Errorf("%d parts are deleted", n)
		}
	})
}

// TestPlacesThatAreTaken checks that a folder cannot be extended to an occupied location, and that an
// interrupted Extend can be repeated.
func TestPlacesThatAreTaken(t *testing.T) {
	s := objectstore.New(t)
	t.Setenv("AWS_ACCESS_KEY_ID", objectstore.KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", objectstore.Secret)
	ctx := t.Context()
	var all [2]*bucket.FS
	for i, path := range []string{"one", "other"} {
		all[i] = openAtLocation(t, locationIn(s.URL, path))
		write(t, all[i], "file", path)
		must.Do(t, syncFile(all[i], "file"))
	}
	for _, path := range []string{"one", "other"} {
		if _, err := all[0].Extend(ctx, locationIn(s.URL, path)); !errors.Is(err, bucket.ErrOccupied) {
			t.Errorf("%s is taken: %v", path, err)
		}
	}
	if got := read(t, openAtLocation(t, locationIn(s.URL, "other")), "file"); got != "other" {
		t.Errorf("the other folder has %q", got)
	}
	if _, err := openAtLocation(t, locationIn(s.URL, "absent")).Extend(ctx, locationIn(s.URL, "more")); !errors.Is(err, bucket.ErrAddress) {
		t.Errorf("a folder that is not there: %v", err)
	}

	t.Log("whoever extends it dies between its two requests, and somebody does it again")
	var deaf atomic.Bool
	way := objectstore.NewProxy(t, s.URL, func(_ int, r *http.Request) objectstore.Fault {
		return objectstore.Fault{Lost: deaf.Load() && r.Method == http.MethodPut}
	})
	one := openAtLocation(t, locationIn(way.URL, "one"))
	must.Do(t, one.Refresh(ctx))
	deaf.Store(true)
	if _, err := one.Extend(ctx, locationIn(s.URL, "more")); !errors.Is(err, bucket.ErrUnclear) {
		t.Errorf("without an answer: %v", err)
	}
	deaf.Store(false)
	if places, err := openAtLocation(t, locationIn(way.URL, "one")).Extend(ctx, locationIn(s.URL, "more")); err != nil || len(places) != 2 {
		t.Errorf("again: %v, %v", places, err)
	}
	if got := read(t, openAtLocation(t, locationIn(s.URL, "more")), "file"); got != "one" {
		t.Errorf("the new place leads to a folder with %q", got)
	}
}
