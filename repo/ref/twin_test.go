package ref

import (
	"errors"
	"os"
	"path"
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

// TestNamesThatDifferInCase checks two names that a case-insensitive file system treats as one. Creating the
// second ref fails, and leaves the first unchanged.
func TestNamesThatDifferInCase(t *testing.T) {
	s := NewStore(caseFoldingFS{memfs.New()})
	dev := Branch{Name: "dev", Head: object.Hash{1}}
	must.Do(t, s.SetBranch(t.Context(), Branch{}, dev))
	if _, err := s.Branch(t.Context(), "Dev"); !errors.Is(err, ErrNotFound) || errors.Is(err, ErrDamaged) {
		t.Errorf("Dev is there: %v", err)
	}
	err := s.SetBranch(t.Context(), Branch{}, Branch{Name: "Dev", Head: object.Hash{2}})
	if !errors.Is(err, ErrExists) || !strings.Contains(err.Error(), "branch dev") {
		t.Errorf("Dev is made: %v", err)
	}
	if got, err := s.Branch(t.Context(), "dev"); got != dev || err != nil {
		t.Errorf("dev is %v, %v", got, err)
	}
	if all, err := s.Branches(t.Context()); len(all) != 1 || err != nil {
		t.Errorf("there are %v, %v", all, err)
	}
	must.Do(t, s.SetTag(t.Context(), Tag{}, Tag{Name: "Dev", Block: object.Hash{3}}))
}
