package bucket_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/must"
	"aergo/internal/test/objectstore"
	"aergo/internal/test/random"
	"aergo/repo/lock"
	"aergo/repo/store/bucket"
	"aergo/repo/store/bucket/s3"
)

// patience is how long a machine waits before it takes a lock over. It is long enough that a holder on a busy
// test machine never loses its lock.
const patience = time.Minute

// newMachine opens a folder as a separate machine would, with its own cache and locks.
func newMachine(t testing.TB, url, path string) *bucket.FS {
	t.Helper()
	return bucket.New(t.Context(), client(t, url, path), bucket.Options{Cache: t.TempDir(), Patience: patience})
}

// newImpatientMachine is like newMachine, but takes a lock over after a short wait. Use it only when the
// holder of the lock is dead or inactive.
func newImpatientMachine(t testing.TB, url, path string) *bucket.FS {
	t.Helper()
	return bucket.New(t.Context(), client(t, url, path), bucket.Options{Cache: t.TempDir(), Patience: 400 * time.Millisecond})
}

// openAtLocation is like newMachine, for a folder that may span several locations.
func openAtLocation(t testing.TB, place string) *bucket.FS {
	t.Helper()
	open := func(place string) (bucket.Objects, error) {
		at, err := bucket.ParseAddress(place)
		if err != nil {
			return nil, err
		}
		return s3.Open(at), nil
	}
	objects, err := open(place)
	must.Do(t, err)
	return bucket.New(t.Context(), objects, bucket.Options{Cache: t.TempDir(), Patience: patience, Location: place, Open: open})
}

func client(t testing.TB, url, path string) *s3.Client {
	t.Helper()
	return s3.Open(bucket.Address{Bucket: objectstore.Bucket, Path: path, Endpoint: url})
}

func write(t testing.TB, on billy.Filesystem, name, text string) {
	t.Helper()
	must.Do(t, util.WriteFile(on, name, []byte(text), 0o666))
}

func syncFile(on billy.Filesystem, name string) error {
	f, err := on.Open(name)
	if err != nil {
		return err
	}
	return f.(interface{ Sync() error }).Sync()
}

func read(t testing.TB, on billy.Filesystem, name string) string {
	t.Helper()
	text, err := util.ReadFile(on, name)
	if errors.Is(err, fs.ErrNotExist) {
		return "absent"
	}
	must.Do(t, err)
	return string(text)
}

// TestFolderBehavesLikeDisk applies random file operations to a folder in an object store and to a map, and
// checks that this machine and a new one see the contents of the map.
func TestFolderBehavesLikeDisk(t *testing.T) {
	objectstore.Each(t, func(t *testing.T, url string) {
		rng, here, model := random.New(t), newMachine(t, url, "disk"), map[string][]byte{}
		for step := range 400 {
			name := fmt.Sprintf("folder%d/file%d", rng.IntN(3), rng.IntN(4))
			change(t, rng, here, model, name)
			if step%20 != 0 {
				continue
			}
			must.Do(t, here.MkdirAll("folder0", 0o777))
			must.Do(t, syncFile(here, "folder0"))
			for _, fs := range []billy.Filesystem{here, newMachine(t, url, "disk")} {
				for folder := range 3 {
					for file := range 4 {
						name := fmt.Sprintf("folder%d/file%d", folder, file)
						want, ok := model[name]
						if got := read(t, fs, name); ok && got != string(want) || !ok && got != "absent" {
							t.Fatalf("step %d: %s has %d bytes, want %d, %v", step, name, len(got), len(want), ok)
						}
					}
				}
			}
		}
	})
}

// change applies one random operation to the named file, in fs and in model.
func change(t *testing.T, rng *rand.Rand, fs billy.Filesystem, model map[string][]byte, name string) {
	t.Helper()
	data := bytes.Repeat([]byte{byte('a' + rng.IntN(26))}, 1+rng.IntN(3000))
	if rng.IntN(30) == 0 {
		data = bytes.Repeat(data, 400)
	}
	old, exists := model[name]
	switch rng.IntN(10) {
	case 0:
		if exists {
			must.Do(t, fs.Remove(name))
			delete(model, name)
		}
	case 1:
		if to := fmt.Sprintf("folder%d/file%d", rng.IntN(3), rng.IntN(4)); exists && to != name {
			must.Do(t, fs.Rename(name, to))
			model[to] = old
			delete(model, name)
		}
	case 2:
		f, err := fs.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o666)
		must.Do(t, err)
		size := rng.IntN(len(old) + 10)
		must.Do(t, f.Truncate(int64(size)))
		must.Do(t, f.Close())
		model[name] = append(bytes.Clone(old), make([]byte, 10)...)[:size]
	default:
		f, err := fs.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o666)
		must.Do(t, err)
		at := len(old)
		if rng.IntN(3) == 0 {
			at = rng.IntN(len(old) + 1)
		}
		_, err = f.Seek(int64(at), io.SeekStart)
		must.Do(t, err)
		_, err = f.Write(data)
		must.Do(t, errors.Join(err, f.Close()))
		next := append(bytes.Clone(old[:at]), data...)
		if end := at + len(data); end < len(old) {
			next = append(next, old[end:]...)
		}
		model[name] = next
	}
}

// addLine adds a line to two files as one change, under the lock.
func addLine(ctx context.Context, on *bucket.FS, l lock.Lock, line string) error {
	unlock, err := l.Acquire(ctx, nil)
	if err != nil {
		return err
	}
	defer unlock()
	return on.Whole(ctx, "change", func() error {
		for _, name := range []string{"one", "other"} {
			f, err := on.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
			if err != nil {
				return err
			}
			if _, err := fmt.Fprintln(f, line); err != nil {
				return err
			}
			if err := errors.Join(f.(interface{ Sync() error }).Sync(), f.Close()); err != nil {
				return err
			}
		}
		return nil
	})
}

func changeLock(on *bucket.FS) lock.Lock { return on.Lock("change", lock.NewMemory("test")) }

// TestWritersOnManyMachines checks that no line is lost when several machines append to the same files
// concurrently.
func TestWritersOnManyMachines(t *testing.T) {
	objectstore.Each(t, func(t *testing.T, url string) {
		const machines, lines = 4, 8
		var writing sync.WaitGroup
		for m := range machines {
			here := newMachine(t, url, "many")
			l := changeLock(here)
			writing.Go(func() {
				for n := range lines {
					if err := addLine(t.Context(), here, l, fmt.Sprint(m, ".", n)); err != nil {
						t.Error(err)
					}
				}
			})
		}
		writing.Wait()
		there := newMachine(t, url, "many")
		one, other := read(t, there, "one"), read(t, there, "other")
		if one != other || strings.Count(one, "\n") != machines*lines {
			t.Fatalf("%d and %d lines, want %d", strings.Count(one, "\n"), strings.Count(other, "\n"), machines*lines)
		}
	})
}

// TestDeathAtEveryRequest kills a writer before and after each of its requests, and checks that the next
// writer finds consistent files.
func TestDeathAtEveryRequest(t *testing.T) {
	objectstore.Each(t, func(t *testing.T, url string) {
		var dying sync.WaitGroup // run concurrently, since each case mostly waits
		for _, arrives := range []bool{false, true} {
			for n := range 12 {
				dying.Go(func() { dieAt(t, url, n, arrives) })
			}
		}
		dying.Wait()
	})
}

// dieAt kills a writer at its n-th request. If arrives is set, that request still reaches the server.
func dieAt(t *testing.T, url string, n int, arrives bool) {
	path := fmt.Sprint("death", n, arrives)
	before := newMachine(t, url, path)
	if err := addLine(t.Context(), before, changeLock(before), "first"); err != nil {
		t.Error(err)
	}
	ctx, die := context.WithCancel(t.Context())
	defer die()
	p := objectstore.NewProxy(t, url, func(seen int, _ *http.Request) objectstore.Fault {
		if seen < n {
			return objectstore.Fault{}
		}
		die()
		return objectstore.Fault{Lost: seen > n || !arrives, Mute: true}
	})
	dying := bucket.New(ctx, client(t, p.URL, path), bucket.Options{Cache: t.TempDir(), Patience: time.Second})
	failure := addLine(ctx, dying, changeLock(dying), strings.Repeat("dying", 20000))
	after := newImpatientMachine(t, url, path)
	if err := addLine(t.Context(), after, changeLock(after), "last"); err != nil {
		t.Error(err)
	}
	there := newMachine(t, url, path)
	one, other := read(t, there, "one"), read(t, there, "other")
	if one != other || !strings.HasPrefix(one, "first\n") || !strings.HasSuffix(one, "\nlast\n") {
		t.Errorf("death at request %d: %.20q (%d) and %.20q (%d)", n, one, len(one), other, len(other))
	}
	if failure == nil && strings.Count(one, "\n") != 3 {
		t.Errorf("death at request %d: what was answered is lost", n)
	}
}

// TestFaultsOnTheWay loses, repeats and delays single requests, and checks that every change takes effect
// exactly once.
func TestFaultsOnTheWay(t *testing.T) {
	objectstore.Each(t, func(t *testing.T, url string) {
		faults := map[string]objectstore.Fault{
			"lost": {Lost: true}, "mute": {Mute: true}, "repeated": {Repeat: true}, "late": {Delay: 20 * time.Millisecond},
		}
		var working sync.WaitGroup
		for name, fault := range faults {
			working.Go(func() { withFault(t, url, name, fault) })
		}
		working.Wait()
	})
}

// withFault appends lines while every third request suffers the given fault, and checks the resulting files.
func withFault(t *testing.T, url, name string, fault objectstore.Fault) {
	p := objectstore.NewProxy(t, url, func(seen int, _ *http.Request) objectstore.Fault {
		if seen%3 == 1 {
			return fault
		}
		return objectstore.Fault{}
	})
	var want strings.Builder
	here := newMachine(t, p.URL, name)
	l := changeLock(here)
	for n := range 12 {
		line := strings.Repeat(fmt.Sprint(n), 1+n*3000)
		if err := addLine(t.Context(), here, l, line); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		fmt.Fprintln(&want, line)
	}
	there := newMachine(t, url, name)
	if one, other := read(t, there, "one"), read(t, there, "other"); one != want.String() || other != want.String() {
		t.Errorf("%s: %d and %d bytes, want %d", name, len(one), len(other), want.Len())
	}
}

// TestWriteFailsAfterLockIsTakenOver checks that a holder that sleeps for too long loses its lock, and that
// its late write fails.
func TestWriteFailsAfterLockIsTakenOver(t *testing.T) {
	url := startServer(t).URL
	asleep := bucket.New(t.Context(), client(t, url, "sleep"), bucket.Options{Patience: time.Hour})
	unlock, err := changeLock(asleep).Acquire(t.Context(), nil)
	must.Do(t, err)
	defer unlock()
	here := newImpatientMachine(t, url, "sleep")
	must.Do(t, addLine(t.Context(), here, changeLock(here), "line"))
	err = asleep.Whole(t.Context(), "change", func() error { return util.WriteFile(asleep, "one", []byte("late"), 0o666) })
	if !errors.Is(err, bucket.ErrLost) {
		t.Errorf("who has slept: %v", err)
	}
	if got := read(t, newMachine(t, url, "sleep"), "one"); got != "line\n" {
		t.Errorf("the file says %q", got)
	}
}

// TestSameFileWithoutLock checks that when two machines write the same file, the second gets ErrConflict, and
// cannot undo the write of the first.
func TestSameFileWithoutLock(t *testing.T) {
	url := startServer(t).URL
	one, other := newMachine(t, url, "same"), newMachine(t, url, "same")
	write(t, one, "file", "first\n")
	must.Do(t, syncFile(one, "file"))
	must.Do(t, other.Refresh(t.Context()))
	late, err := other.OpenFile("file", os.O_RDWR|os.O_APPEND, 0)
	must.Do(t, err)
	_, err = late.Write([]byte("late\n"))
	must.Do(t, err)
	write(t, one, "file", "first\nsecond\n")
	must.Do(t, syncFile(one, "file"))
	must.Do(t, other.Refresh(t.Context()))
	if err := late.(interface{ Sync() error }).Sync(); !errors.Is(err, bucket.ErrConflict) {
		t.Errorf("the other machine: %v", err)
	}
	must.Do(t, late.Truncate(int64(len("first\n")))) // as a writer does to undo a failed append
	must.Do(t, late.(interface{ Sync() error }).Sync())
	for _, on := range []billy.Filesystem{other, newMachine(t, url, "same")} {
		if got := read(t, on, "file"); got != "first\nsecond\n" {
			t.Errorf("the file says %q", got)
		}
	}
}

// startServer starts an in-memory object store, and sets the environment to its access keys.
func startServer(t *testing.T) *objectstore.Server {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", objectstore.KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", objectstore.Secret)
	return objectstore.New(t)
}

func TestCheckPassesOnlyServersWithConditionalWrites(t *testing.T) {
	objectstore.Each(t, func(t *testing.T, url string) {
		done, err := bucket.Check(t.Context(), client(t, url, "check"), 5)
		must.Do(t, err)
		if done.Rounds != 5 || done.Added != 5*done.Writers {
			t.Errorf("checked %+v", done)
		}
	})
	s := startServer(t)
	s.Loose = true
	if _, err := bucket.Check(t.Context(), client(t, s.URL, "check"), 5); !errors.Is(err, bucket.ErrUnreliable) {
		t.Errorf("a server without conditions: %v", err)
	}
	if names := s.Names(); len(names) > 0 {
		t.Errorf("the check has left %v", names)
	}
}

// TestTagsOfOtherVersions checks that no write is lost with a server that sometimes returns the ETag of
// another version.
func TestTagsOfOtherVersions(t *testing.T) {
	s := startServer(t)
	s.Torn = true
	_, err := bucket.Check(t.Context(), client(t, s.URL, "torn"), 5)
	must.Do(t, err)
	for n := range 10 {
		here := newMachine(t, s.URL, "torn")
		must.Do(t, addLine(t.Context(), here, changeLock(here), fmt.Sprint(n)))
	}
	if got := read(t, newMachine(t, s.URL, "torn"), "one"); strings.Count(got, "\n") != 10 {
		t.Errorf("the file says %q", got)
	}
}

// TestCacheStaysNearItsLimitAndSurvivesDamage checks that a large file is read correctly through a small
// cache, which stays near its limit, and after the cached blocks are damaged.
func TestCacheStaysNearItsLimitAndSurvivesDamage(t *testing.T) {
	s := startServer(t)
	text := strings.Repeat("0123456789abcdef", 200000)
	here := newMachine(t, s.URL, "cache")
	write(t, here, "large", text)
	must.Do(t, syncFile(here, "large"))
	folder := t.TempDir()
	open := func() *bucket.FS {
		return bucket.New(t.Context(), client(t, s.URL, "cache"), bucket.Options{Cache: folder, CacheBytes: 1 << 20})
	}
	s.Count()
	if read(t, open(), "large") != text {
		t.Fatal("the file differs")
	}
	if n := s.Count()[http.MethodGet]; n > 8 {
		t.Errorf("%d requests for a file of 3 MB that is read from its beginning to its end", n)
	}
	blocks, err := os.ReadDir(filepath.Join(folder, "parts"))
	must.Do(t, err)
	total := int64(0)
	for _, b := range blocks {
		info, err := b.Info()
		must.Do(t, err)
		total += info.Size()
		must.Do(t, os.WriteFile(filepath.Join(folder, "parts", b.Name()), []byte("damaged"), 0o600))
	}
	if total > 3<<19 || total == 0 {
		t.Errorf("a cache of 1 MiB has %d bytes", total)
	}
	if read(t, open(), "large") != text {
		t.Error("the file differs when its cache is damaged")
	}
}

// TestLongFileIsReadWithOneRequestPerPart reads a file that is marked as Passing from start to end, and
// checks that each part is fetched by a single request.
func TestLongFileIsReadWithOneRequestPerPart(t *testing.T) {
	store := objectstore.New(t)
	t.Setenv("AWS_ACCESS_KEY_ID", objectstore.KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", objectstore.Secret)
	text := make([]byte, 5*partBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(text)
	first := newMachine(t, store.URL, "long")
	first.Passing(".")
	write(t, first, "f", string(text))
	must.Do(t, syncFile(first, "f"))

	other := newMachine(t, store.URL, "long")
	other.Passing(".")
	f, err := other.Open("f")
	must.Do(t, err)
	store.Count()
	other.ReadOn()
	for at, piece := 0, make([]byte, 300_000); at < len(text); at += len(piece) {
		n, err := f.Read(piece)
		must.Do(t, err)
		if !bytes.Equal(piece[:n], text[at:at+n]) {
			t.Fatalf("other bytes behind %d", at)
		}
		piece = piece[:n]
	}
	if got, objects := store.Count()["GET"], len(store.Names()); got > objects+1 {
		t.Errorf("%d requests for %d objects", got, objects)
	}
}

// partBytes is about the size of a part.
const partBytes = 16 << 20

// TestSweepDeletesUnreferencedPartsAfterGracePeriod checks that Sweep deletes unreferenced parts, but only
// after the grace period.
func TestSweepDeletesUnreferencedPartsAfterGracePeriod(t *testing.T) {
	s := startServer(t)
	cache, now := t.TempDir(), time.Now()
	here := bucket.New(t.Context(), client(t, s.URL, "sweep"), bucket.Options{Cache: cache})
	for n := range 3 {
		write(t, here, "file", strings.Repeat(fmt.Sprint(n), 100000))
		must.Do(t, syncFile(here, "file"))
	}
	before := len(s.Names())
	for after, want := range []int{0, 0, 2, 0} {
		n, err := here.Sweep(t.Context(), now.Add(time.Duration(after)*bucket.Grace/2))
		must.Do(t, err)
		if n != want {
			t.Errorf("sweep %d: %d parts are gone, want %d", after, n, want)
		}
	}
	if after := len(s.Names()); after != before-2+1 { // two parts are gone, and the sweep's list is new
		t.Errorf("%d objects, before %d", after, before)
	}
	if blocks, err := os.ReadDir(filepath.Join(cache, "parts")); err != nil || len(blocks) != 1 {
		t.Errorf("%d blocks are left in the cache, want 1: %v", len(blocks), err)
	}
	if got := read(t, newMachine(t, s.URL, "sweep"), "file"); got != strings.Repeat("2", 100000) {
		t.Errorf("the file has %d bytes", len(got))
	}
}

// TestPurgeStopsAWriterWhosePartsItHasDeleted covers a writer without a lock, which has uploaded a part.
func TestPurgeStopsAWriterWhosePartsItHasDeleted(t *testing.T) {
	s := startServer(t)
	purger, writer := newMachine(t, s.URL, "purge"), newMachine(t, s.URL, "purge")
	write(t, purger, "first", "text")
	must.Do(t, syncFile(purger, "first"))
	_, err := client(t, s.URL, "purge").Create(t.Context(), "parts/list.txt", []byte("somebody else's"))
	must.Do(t, err)
	write(t, writer, "large", strings.Repeat("x", 17<<20))

	must.Do(t, purger.Purge(t.Context()))
	if err := syncFile(writer, "large"); !errors.Is(err, bucket.ErrConflict) {
		t.Errorf("the writer: %v", err)
	}
	if len(s.Content("purge/parts/list.txt")) == 0 {
		t.Error("the purge has deleted another program's object")
	}
}
