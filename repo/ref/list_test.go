package ref

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/test/must"
)

// countedFS counts the files that are opened for reading.
type countedFS struct {
	billy.Filesystem
	opens int
}

func (c *countedFS) Open(name string) (billy.File, error) {
	c.opens++
	return c.OpenFile(name, os.O_RDONLY, 0)
}

func TestAListReadsEachFileOnce(t *testing.T) {
	fs := &countedFS{Filesystem: memfs.New()}
	s := NewStore(fs)
	var want []Name
	for i := range 20 {
		b := branch(Name(fmt.Sprintf("new%cprice-%d", "/_"[i%2], i)), "head")
		must.Do(t, s.SetBranch(t.Context(), Branch{}, b))
		must.Do(t, s.SetRemoteBranch(t.Context(), RemoteBranch{}, RemoteBranch{Remote: "origin", Name: b.Name, Head: b.Head}))
		want = append(want, b.Name)
	}
	slices.Sort(want)

	fs.opens = 0
	branches, err := s.Branches(t.Context())
	must.Do(t, err)
	if !slices.EqualFunc(branches, want, func(b Branch, name Name) bool { return b.Name == name }) || fs.opens != len(want) {
		t.Errorf("%d reads list %v, want %v", fs.opens, branches, want)
	}
	fs.opens = 0
	if remotes, err := s.Remotes(t.Context()); err != nil || !slices.Equal(remotes, []Name{"origin"}) || fs.opens != 1 {
		t.Errorf("%d reads list the remotes %v: %v", fs.opens, remotes, err)
	}
}
