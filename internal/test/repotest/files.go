package repotest

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// ReadFile returns the contents of a file, and ends the test on an error.
func ReadFile(t testing.TB, fs billy.Filesystem, name string) []byte {
	t.Helper()
	data, err := util.ReadFile(fs, name)
	must.Do(t, err)
	return data
}

// WriteFile replaces a file.
func WriteFile(t testing.TB, fs billy.Filesystem, name string, data []byte) {
	t.Helper()
	must.Do(t, util.WriteFile(fs, name, data, 0o644))
}

// Bend corrupts the byte at offset at of a file.
func Bend(t testing.TB, fs billy.Filesystem, name string, at int) {
	t.Helper()
	data := ReadFile(t, fs, name)
	data[at] ^= 0x55
	WriteFile(t, fs, name, data)
}

// Snapshot returns a sorted listing of all files in fs, with their hashes.
func Snapshot(t testing.TB, fs billy.Filesystem) string {
	t.Helper()
	var lines []string
	must.Do(t, util.Walk(fs, "", func(name string, info os.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			lines = append(lines, fmt.Sprintf("%s %s", name, object.Sum(ReadFile(t, fs, name))))
		}
		return err
	}))
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// Refs opens the refs in a repository's folder directly, so that a test can change them without the
// repository's knowledge.
func Refs(t testing.TB, fs billy.Filesystem) *ref.Store {
	t.Helper()
	folder, err := fs.Chroot("refs")
	must.Do(t, err)
	return ref.NewStore(folder)
}

// Store opens the object store in a repository's folder directly, calls fn, and closes the store.
func Store(t testing.TB, fs billy.Filesystem, fn func(s *store.Disk)) {
	t.Helper()
	packs, err := fs.Chroot("packs")
	must.Do(t, err)
	disk, err := store.Open(packs, store.Options{})
	must.Do(t, err)
	fn(disk)
	must.Do(t, disk.Close())
}

// Holders returns the objects and files in a repository's folder that contain text.
func Holders(t testing.TB, fs billy.Filesystem, text string) (in []string) {
	t.Helper()
	Store(t, fs, func(s *store.Disk) {
		must.Do(t, s.Each(t.Context(), func(i store.Info) error {
			data, err := s.Get(t.Context(), i.Hash)
			if bytes.Contains(data, []byte(text)) {
				in = append(in, i.Kind.String()+" "+i.Hash.Short())
			}
			return err
		}))
	})
	must.Do(t, util.Walk(fs, ".", func(name string, info os.FileInfo, err error) error {
		if err == nil && !info.IsDir() && bytes.Contains(ReadFile(t, fs, name), []byte(text)) {
			in = append(in, name)
		}
		return err
	}))
	return in
}

// Forge lets fn write objects into a repository's folder without any validation.
func Forge(t testing.TB, fs billy.Filesystem, fn func(w store.Writer)) {
	t.Helper()
	Store(t, fs, func(s *store.Disk) {
		w, err := s.Begin(t.Context())
		must.Do(t, err)
		fn(w)
		must.Do(t, w.Commit(t.Context()))
	})
}

// CopyObjects copies all objects from a repository's folder to the writer to, without validating them.
func CopyObjects(t testing.TB, from billy.Filesystem, to store.Writer) {
	t.Helper()
	Store(t, from, func(s *store.Disk) {
		must.Do(t, s.Each(t.Context(), func(i store.Info) error {
			data, err := s.Get(t.Context(), i.Hash)
			must.Do(t, err)
			seal, err := s.Seal(t.Context(), i.Hash)
			must.Do(t, err)
			return to.PutSealed(i.Kind, i.Hash, data, seal)
		}))
	})
}

// Lose removes all objects of a kind from a repository's folder.
func Lose(t testing.TB, fs billy.Filesystem, kind object.Kind) (lost []object.Hash) {
	t.Helper()
	Store(t, fs, func(s *store.Disk) {
		must.Do(t, s.Each(t.Context(), func(i store.Info) error {
			if i.Kind == kind {
				lost = append(lost, i.Hash)
			}
			return nil
		}))
		must.Do(t, s.Compact(t.Context(), func(h object.Hash) bool { return !slices.Contains(lost, h) }))
	})
	return lost
}
