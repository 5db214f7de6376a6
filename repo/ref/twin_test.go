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

// caseFoldingFS is a file system to which names that differ in case only are the same, as those of macOS and
// Windows.
type caseFoldingFS struct{ billy.Filesystem }

// known returns the name under which a file is there, or the one that was asked for.
func (f caseFoldingFS) known(name string) string {
	infos, _ := f.Filesystem.ReadDir(path.Dir(name))
	for _, info := range infos {
		if strings.EqualFold(info.Name(), path.Base(name)) {
			return path.Join(path.Dir(name), info.Name())
		}
	}
	return name
}

func (f caseFoldingFS) Lstat(name string) (os.FileInfo, error) {
	return f.Filesystem.Lstat(f.known(name))
}
func (f caseFoldingFS) Open(name string) (billy.File, error) { return f.Filesystem.Open(f.known(name)) }
func (f caseFoldingFS) Remove(name string) error             { return f.Filesystem.Remove(f.known(name)) }
func (f caseFoldingFS) Rename(from, to string) error {
	return f.Filesystem.Rename(f.known(from), f.known(to))
}
func (f caseFoldingFS) OpenFile(name string, flag int, perm os.FileMode) (billy.File, error) {
	return f.Filesystem.OpenFile(f.known(name), flag, perm)
}

// TestNamesThatDifferInCase keeps two names apart that are one to the file system: the second ref cannot be
// made, and the first stays as it is.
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
