package worktree

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

// treeWithFile returns a tree that has read its only file, t.csv.
func treeWithFile(t *testing.T, content string) *Tree {
	root, err := os.OpenRoot(t.TempDir())
	must.Do(t, err)
	t.Cleanup(func() { _ = root.Close() })
	must.Do(t, root.WriteFile("t.csv", []byte(content), 0o644))

	tree := &Tree{root: root, readStamps: map[string]Stamp{}}
	tree.readStamps["t.csv"], err = tree.stamp("t.csv")
	must.Do(t, err)
	return tree
}

func TestFileIsReplacedOnlyAfterWhatComesFirst(t *testing.T) {
	for name, c := range map[string]struct {
		first func(*os.Root) error
		want  string
	}{
		"it succeeds":    {func(*os.Root) error { return nil }, "new"},
		"it fails":       {func(*os.Root) error { return errors.New("disk full") }, "old"},
		"the user saves": {func(in *os.Root) error { return in.WriteFile("t.csv", []byte("saved"), 0o644) }, "saved"},
	} {
		t.Run(name, func(t *testing.T) {
			tree := treeWithFile(t, "old")
			err := tree.writeFileAfter("t.csv", []byte("new"), func() error {
				if !tree.hasBytes("t.csv", []byte("old")) {
					t.Error("the file was replaced too early")
				}
				return c.first(tree.root)
			})
			if (err == nil) != (c.want == "new") {
				t.Errorf("got the error %v", err)
			}

			got, err := tree.read("t.csv")
			must.Do(t, err)
			files, err := fs.Glob(tree.root.FS(), "*")
			must.Do(t, err)
			if string(got) != c.want || len(files) != 1 {
				t.Errorf("the file has %q, want %q; the folder has %q", got, c.want, files)
			}
		})
	}
}

func TestHasBytesComparesTheWholeFile(t *testing.T) {
	content := strings.Repeat("row\n", 200_000)
	tree := treeWithFile(t, content)
	last := len(content) - 1
	for _, text := range []string{content, "", content[:last], content[:last] + "x", content + "x"} {
		if got := tree.hasBytes("t.csv", []byte(text)); got != (text == content) {
			t.Errorf("hasBytes is %t for %d bytes of %d", got, len(text), len(content))
		}
	}
}
