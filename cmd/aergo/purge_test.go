package main

import (
	"bytes"
	"encoding/base64"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aergo/internal/problem"
	"aergo/internal/test/gitserver"
	"aergo/internal/test/must"
	"aergo/internal/test/objectstore"
)

// newStoreAddress returns a new object store, and the address of a folder in it.
func newStoreAddress(t *testing.T) (*objectstore.Server, string) {
	t.Setenv("AWS_ACCESS_KEY_ID", objectstore.KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", objectstore.Secret)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	store := objectstore.New(t)
	return store, "s3://" + objectstore.Bucket + "/prices?endpoint=" + store.URL
}

// leak syncs a value and its correction, and then enough to move them from the root into a part.
func (d *runner) leak() {
	d.mustAll("put t y secret=Zq8Kw3Vj5; sync; put t y secret=none; sync; put t z text=" + noiseText(60_000) + "; sync")
}

// folderHolds reports whether any file below a folder has a text, as it is or in base64.
func folderHolds(t *testing.T, folder, text string) (holds bool) {
	must.Do(t, filepath.Walk(folder, func(path string, info fs.FileInfo, err error) error {
		if err != nil || info.IsDir() {
			return nil // there may be no folder
		}
		data, err := os.ReadFile(path)
		for i := range 3 {
			encoded := base64.StdEncoding.EncodeToString([]byte(text[i:]))
			holds = holds || bytes.Contains(data, []byte(text)) || bytes.Contains(data, []byte(encoded[:len(encoded)-4]))
		}
		return err
	}))
	return holds
}

func (d *runner) cacheHolds(text string) bool {
	return folderHolds(d.t, filepath.Join(d.folder, "home", "stores"), text)
}

// checkOwedPurge erases a value while the remote refuses to let go of it, and has a colleague finish that.
func checkOwedPurge(t *testing.T, a *runner, address string, refuse func(bool), holds func() bool) {
	a.leak()
	b := a.otherMachine()
	b.mustAll("clone " + address + " .")
	if !holds() || !b.cacheHolds("Zq8Kw3Vj5") {
		t.Fatal("the test cannot see values")
	}

	refuse(true)
	a.mustAll("erase t y secret --reason pasted")
	for range 2 {
		a.wantFailure(problem.ExitNotPermitted, "erased values are still stored", "sync")
	}
	b.mustAll("pull")
	wantShown(t, b.err.String(), "still stores erased values")
	b.mustAll("incr t x n=1")
	b.wantFailure(problem.ExitNotPermitted, "the remote has your commits", "sync")

	refuse(false)
	b.mustAll("sync")
	a.mustAll("sync; verify")
	a.wantValues(map[string]string{"t x": "1"})
	if holds() || a.cacheHolds("Zq8Kw3Vj5") || b.cacheHolds("Zq8Kw3Vj5") {
		t.Errorf("the value is in the remote: %v, or in a cache", holds())
	}
	a.mustAll("sync")
	if strings.Contains(a.err.String(), "erased") {
		t.Errorf("an idle sync says: %s", a.err.String())
	}
	a.otherMachine().mustAll("clone " + address + " .; verify; fsck")
}

func TestEverySyncFinishesOrReportsAnOwedPurgeInGit(t *testing.T) {
	withGitHost(t, "", nil, func(h gitHost) {
		refuse := func(is bool) {
			h.git("config receive.denyNonFastForwards " + map[bool]string{true: "true", false: "false"}[is])
		}
		checkOwedPurge(t, h.runner, h.address, refuse, func() bool {
			h.git("gc --prune=now")
			return gitHolds(t, h.Folder, "Zq8Kw3Vj5")
		})
	})
}

func TestEverySyncFinishesOrReportsAnOwedPurgeInAStore(t *testing.T) {
	store, address := newStoreAddress(t)
	d := newRunner(t)
	d.mustAll("init; put t x n=0; commit -m first; share " + address)
	checkOwedPurge(t, d, address, func(is bool) { store.Strict = is }, func() (holds bool) {
		for _, name := range store.Names() {
			holds = holds || bytes.Contains(store.Content(name), []byte("Zq8Kw3Vj5"))
		}
		return holds
	})
}

func TestErasureLeavesNothingInASite(t *testing.T) {
	d, folder := newRunner(t), t.TempDir()
	must.Do(t, os.WriteFile(filepath.Join(folder, "index.html"), []byte("Welcome"), 0o666))
	d.mustAll("init; put t x n=0; commit -m first; share site://" + folder)
	d.leak()
	server := httptest.NewServer(http.FileServer(http.Dir(folder)))
	defer server.Close()
	reader := newRunner(t)
	reader.mustAll("clone " + server.URL + "/ .")
	if !folderHolds(t, folder, "Zq8Kw3Vj5") || !reader.cacheHolds("Zq8Kw3Vj5") {
		t.Fatal("the test cannot see values")
	}

	d.mustAll("erase t y secret --reason pasted; sync")
	reader.mustAll("pull; verify")
	if folderHolds(t, folder, "Zq8Kw3Vj5") || reader.cacheHolds("Zq8Kw3Vj5") || !folderHolds(t, folder, "Welcome") {
		t.Error("the site or its reader keeps the value, or the site has lost its page")
	}
}

func TestEncryptingACloneCoversItsCache(t *testing.T) {
	_, address := newStoreAddress(t)
	addresses := []string{address}
	if gitserver.HasGit(t) {
		addresses = append(addresses, "git+"+gitserver.New(t).URL)
	}
	for _, address := range addresses {
		d := newRunner(t)
		d.mustAll("init; put t x n=0; commit -m first; share " + address)
		d.leak()
		b, c := d.otherMachine(), d.otherMachine()
		b.mustAll("clone " + address + " .")
		if !b.cacheHolds("Zq8Kw3Vj5") {
			t.Fatal("the test cannot see values")
		}
		for _, step := range []struct {
			by    *runner
			lines string
		}{{b, "encryption on"}, {b, "incr t x n=1; sync"}, {c, "clone --encrypt " + address + " ."}, {c, "pull"}} {
			step.by.mustAll(step.lines)
			if step.by.cacheHolds("Zq8Kw3Vj5") {
				t.Errorf("%s: the cache is readable after %s", address, step.lines)
			}
		}
		c.wantValues(map[string]string{"t x": "1"})
	}
}

func TestSitesErrorPagesAreRetriedAndNeverCached(t *testing.T) {
	d := newRunnerWithNoise(t)
	d.mustAll("-C a share site://../www")
	page := strings.NewReader("<html>" + strings.Repeat("Back soon. ", 100_000))
	faults := []func(http.ResponseWriter, *http.Request){
		func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) },
		func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.Copy(w, io.NewSectionReader(page, 0, page.Size()))
		},
		func(w http.ResponseWriter, r *http.Request) {
			http.ServeContent(w, r, "index.html", time.Time{}, io.NewSectionReader(page, 0, page.Size()))
		},
	}
	for _, fault := range faults {
		var requests atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.Path, "/parts/") && requests.Add(1)%5 > 1 {
				fault(w, r)
				return
			}
			http.FileServer(http.Dir(d.folder)).ServeHTTP(w, r)
		}))
		reader := newRunner(t)
		reader.mustAll("clone --verify " + server.URL + "/www b; -C b fsck")
		if reader.cacheHolds("Back soon") || requests.Load() < 2 {
			t.Errorf("after %d requests, the cache has the error page", requests.Load())
		}
		server.Close()
	}
}
