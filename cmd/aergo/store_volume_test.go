package main

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/internal/test/objectstore"
)

// writeFiles writes a large file and small ones.
func (d *runner) writeFiles(folder string) {
	d.t.Helper()
	must.Do(d.t, os.MkdirAll(filepath.Join(d.folder, folder), 0o777))
	large := make([]byte, 3<<20)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(large)
	must.Do(d.t, os.WriteFile(filepath.Join(d.folder, folder, "large"), large, 0o666))
	for i := range 20 {
		must.Do(d.t, os.WriteFile(filepath.Join(d.folder, folder, fmt.Sprint(i)), fmt.Append(nil, folder, i), 0o666))
	}
}

// wantFilesBack gets a stored folder from the repository, and compares it with the original.
func (d *runner) wantFilesBack(repository, folder string) {
	d.t.Helper()
	to := filepath.Join(d.t.TempDir(), "back")
	d.must("-C", repository, "file", "get", folder, "--to", to)
	names, err := os.ReadDir(filepath.Join(d.folder, folder))
	must.Do(d.t, err)
	for _, e := range names {
		want, err := os.ReadFile(filepath.Join(d.folder, folder, e.Name()))
		must.Do(d.t, err)
		if got, err := os.ReadFile(filepath.Join(to, e.Name())); err != nil || string(got) != string(want) {
			d.t.Errorf("%s has come back with %d bytes of %d: %v", e.Name(), len(got), len(want), err)
		}
	}
}

// wantVolumeLine fails the test unless a line of "store volumes" contains all of words.
func (d *runner) wantVolumeLine(repository string, words ...string) {
	d.t.Helper()
	out := d.must("-C", repository, "store", "volumes")
	for line := range strings.Lines(out) {
		all := true
		for _, w := range words {
			all = all && strings.Contains(line, w)
		}
		if all {
			return
		}
	}
	d.t.Errorf("no line has %q: %s", words, out)
}

// TestVolumesInStore has two repositories share a volume in an object store. Their files' contents are copied
// there, read back when the local volume is lost, repaired, and moved.
func TestVolumesInStore(t *testing.T) {
	inStores(t, func(t *testing.T, d *runner, store string) {
		for _, name := range []string{"one", "two"} {
			d.writeFiles("of-" + name)
			d.must("init", name)
			d.must("-C", name, "file", "put", filepath.Join(d.folder, "of-"+name), "--to", "of-"+name)
			d.must("-C", name, "commit", "-m", "Files")
			d.must("-C", name, "store", "add", store)
			d.wantVolumeLine(name, "s3://", "complete")
		}
		if out := d.must("-C", "one", "status"); !strings.Contains(out, "File contents are stored in own, s3://") {
			t.Errorf("status: %s", out)
		}
		contents := filepath.Join(d.folder, "one", ".aergo", "contents")
		must.Do(t, os.Rename(contents, contents+".away"))
		d.wantFilesBack("one", "of-one")
		d.must("-C", "one", "store", "repair")
		d.wantVolumeLine("one", "own", "complete")
		d.must("-C", "one", "store", "remove", "own")
		must.Do(t, os.RemoveAll(contents))
		d.writeFiles("more")
		d.must("-C", "one", "file", "put", filepath.Join(d.folder, "more"), "--to", "more")
		d.must("-C", "one", "commit", "-m", "More")
		d.must("-C", "one", "file", "rm", "of-one")
		d.must("-C", "one", "commit", "-m", "Less")
		for _, each := range []string{"fsck", "gc"} {
			d.must("-C", "one", each)
		}
		d.wantFilesBack("one", "more")
		if code := d.run(t.Context(), "-C", "one", "store", "remove", store); code != int(problem.ExitNo) {
			t.Errorf("the last volume was removed: exit code %d", code)
		}
		d.must("-C", "one", "store", "add", "own")
		d.must("-C", "one", "store", "remove", store)
		d.wantFilesBack("one", "more")
		d.wantFilesBack("two", "of-two")
		wantNoSecretKey(t, d.folder)
	})
}

// TestFilesWorkWithUnresponsiveVolumeAndRepairFillsIt checks that files can be stored and read while a
// volume's object store does not respond, and that a repair copies them there later.
func TestFilesWorkWithUnresponsiveVolumeAndRepairFillsIt(t *testing.T) {
	inStores(t, func(t *testing.T, d *runner, store string) {
		path, url, _ := strings.Cut(store, "?endpoint=")
		var silent atomic.Bool
		p := objectstore.NewProxy(t, url, func(int, *http.Request) objectstore.Fault { return objectstore.Fault{Lost: silent.Load()} })
		d.writeFiles("files")
		d.must("init", "one")
		d.must("-C", "one", "store", "add", path+"?endpoint="+p.URL)
		silent.Store(true)
		d.must("-C", "one", "file", "put", filepath.Join(d.folder, "files"), "--to", "files")
		d.must("-C", "one", "commit", "-m", "Files")
		d.wantFilesBack("one", "files")
		d.wantVolumeLine("one", "s3://", "missing")
		silent.Store(false)
		d.wantVolumeLine("one", "s3://", "lacks")
		d.must("-C", "one", "store", "repair")
		d.wantVolumeLine("one", "s3://", "complete")
	})
}

// TestValuesInStore stores long values in an object store in two setups: as a volume of a local repository,
// and as the location of a whole repository that two machines use.
func TestValuesInStore(t *testing.T) {
	inStores(t, func(t *testing.T, d *runner, store string) {
		text := strings.Repeat("a long text, ", 20_000)
		must.Do(t, os.WriteFile(filepath.Join(d.folder, "text"), []byte(text), 0o666))
		has := func(repository string) {
			t.Helper()
			if got := d.must("-C", repository, "get", "letters", "1", "text"); got != text+"\n" {
				t.Errorf("%s: the text has come back with %d bytes of %d", repository, len(got), len(text))
			}
		}
		d.must("init", "here")
		d.must("init", "--store", store, "one")
		d.must("init", "--store", store, "two")
		for _, name := range []string{"here", "one"} {
			d.must("-C", name, "put", "letters", "1", "text:=@"+filepath.Join(d.folder, "text"))
			d.must("-C", name, "commit", "-m", "A letter")
		}
		d.must("-C", "here", "store", "add", strings.Replace(store, "?", "-volume?", 1))
		d.must("-C", "here", "store", "remove", "own")
		for _, name := range []string{"here", "one"} {
			d.must("-C", name, "store", "values", "volumes")
			has(name)
		}
		has("two")
		d.must("-C", "two", "put", "letters", "1", "n=1")
		d.must("-C", "two", "commit", "-m", "On another machine")
		d.must("clone", "one", "clone")
		has("clone")
		for _, name := range []string{"two", "here"} {
			d.must("-C", name, "gc")
			d.must("-C", name, "fsck")
			d.must("-C", name, "store", "values", "rows")
		}
		has("one")
		has("here")
		wantNoSecretKey(t, d.folder)
	})
}

// TestRowsNeedNoStore keeps long values in an object store, and checks that commands that use only other
// values send it no requests.
func TestRowsNeedNoStore(t *testing.T) {
	inStores(t, func(t *testing.T, d *runner, store string) {
		path, url, _ := strings.Cut(store, "?endpoint=")
		var asked atomic.Int64
		p := objectstore.NewProxy(t, url, func(int, *http.Request) objectstore.Fault { asked.Add(1); return objectstore.Fault{} })
		must.Do(t, os.WriteFile(filepath.Join(d.folder, "text"), []byte(strings.Repeat("a long text, ", 20_000)), 0o666))
		d.must("init", "one")
		d.must("-C", "one", "put", "letters", "1", "n=1", "text:=@"+filepath.Join(d.folder, "text"))
		d.must("-C", "one", "commit", "-m", "A letter")
		d.must("-C", "one", "store", "add", path+"?endpoint="+p.URL)
		d.must("-C", "one", "store", "remove", "own")
		d.must("-C", "one", "store", "values", "volumes")
		for _, args := range [][]string{
			{"get", "letters", "1", "n"}, {"put", "letters", "1", "n=2"},
			{"commit", "-m", "A number"}, {"log"}, {"status"}, {"checkout", "-b", "side"},
			{"put", "letters", "2", "n=2"}, {"commit", "-m", "On the side"}, {"checkout", "master"}, {"merge", "side"}, {"undo"}, {"ls", "letters"},
		} {
			asked.Store(0)
			d.must(append([]string{"-C", "one"}, args...)...)
			if n := asked.Load(); n > 0 {
				t.Errorf("aergo %s has asked the store %d times", strings.Join(args, " "), n)
			}
		}
		d.must("-C", "one", "get", "letters", "1", "text")
		if asked.Load() == 0 {
			t.Error("a long value has come without a request")
		}
	})
}
