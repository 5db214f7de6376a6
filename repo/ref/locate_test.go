package ref

import (
	"errors"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/test/must"
	"aergo/repo/object"
)

// caseFoldingFS is a case-insensitive file system, like the default ones on macOS and Windows.
type caseFoldingFS struct{ billy.Filesystem }

// storedName returns the spelling under which the file exists, or name if there is no such file.
func (f caseFoldingFS) storedName(name string) string {
	infos, _ := f.Filesystem.ReadDir(path.Dir(name))
	for _, info := range infos {
		if strings.EqualFold(info.Name(), path.Base(name)) {
			return path.Join(path.Dir(name), info.Name())
		}
	}
	return name
}

func (f caseFoldingFS) Lstat(name string) (os.FileInfo, error) {
	return f.Filesystem.Lstat(f.storedName(name))
}
func (f caseFoldingFS) Open(name string) (billy.File, error) {
	return f.Filesystem.Open(f.storedName(name))
}
func (f caseFoldingFS) Remove(name string) error { return f.Filesystem.Remove(f.storedName(name)) }
func (f caseFoldingFS) Rename(from, to string) error {
	return f.Filesystem.Rename(f.storedName(from), f.storedName(to))
}
func (f caseFoldingFS) OpenFile(name string, flag int, perm os.FileMode) (billy.File, error) {
	return f.Filesystem.OpenFile(f.storedName(name), flag, perm)
}

func TestNamesThatDifferInCaseCoexist(t *testing.T) {
	ctx, disk := t.Context(), memfs.New()
	s := NewStore(caseFoldingFS{disk})
	first, second := Branch{Name: "dev/ä", Head: object.Hash{1}}, Branch{Name: "Dev/Ä", Head: object.Hash{2}}
	expect := func(want ...Branch) {
		t.Helper()
		for _, s := range []*Store{s, NewStore(disk)} { // the folder may be copied to any other disk
			if got, err := s.Branches(ctx); !slices.Equal(got, want) || err != nil {
				t.Fatalf("got %v, %v; want %v", got, err, want)
			}
			if repaired, removed, err := s.Repair(ctx); repaired != nil || removed != nil || err != nil {
				t.Fatalf("repaired %v, removed %v, %v", repaired, removed, err)
			}
		}
	}

	must.Do(t, s.SetBranch(ctx, Branch{}, first))
	if _, err := s.Branch(ctx, second.Name); !errors.Is(err, ErrNotFound) {
		t.Errorf("the second name is found: %v", err)
	}
	must.Do(t, s.SetBranch(ctx, Branch{}, second))
	expect(second, first)

	must.Do(t, s.DeleteBranch(ctx, first))
	moved := Branch{Name: second.Name, Head: object.Hash{3}}
	must.Do(t, s.SetBranch(ctx, second, moved))
	expect(moved)
	must.Do(t, s.SetBranch(ctx, Branch{}, first))
	must.Do(t, s.DeleteBranch(ctx, moved))
	expect(first)
}

func TestRemotesThatDifferInCaseCoexist(t *testing.T) {
	s := NewStore(caseFoldingFS{memfs.New()})
	want := []RemoteBranch{{Remote: "Ben", Name: "master"}, {Remote: "ben", Name: "master"}}
	for _, b := range want {
		must.Do(t, s.SetRemoteBranch(t.Context(), RemoteBranch{}, b))
	}
	if got, err := s.AllRemoteBranches(t.Context()); !slices.Equal(got, want) || err != nil {
		t.Errorf("got %v, %v", got, err)
	}
}
