package worktree

import (
	"os"
	"path/filepath"
	"testing"

	"aergo/internal/test/must"
)

func openSurveyed(t *testing.T) *Tree {
	root, err := os.OpenRoot(t.TempDir())
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, root.Close()) })
	must.Do(t, root.Mkdir("data", 0o755))
	must.Do(t, root.WriteFile("data/a.csv", []byte("id\n"), 0o644))
	tree := &Tree{root: root, readStamps: map[string]Stamp{}}
	t.Cleanup(tree.survey.begin())
	return tree
}

func TestChecksShareOneLookAtAFile(t *testing.T) {
	const name = "data/a.csv"
	tree := openSurveyed(t)
	end := tree.survey.examine(name)
	size := func() int64 {
		info, err := tree.stat(name)
		must.Do(t, err)
		return info.Size()
	}
	before := size()
	must.Do(t, tree.root.WriteFile(name, []byte("id\n1\n"), 0o644))
	if size() != before {
		t.Error("a second check has looked at the file again")
	}
	if now, _ := tree.stamp(name); now.Bytes == before {
		t.Error("the stamp does not show a save")
	}
	must.Do(t, tree.writeFile(name, nil))
	if size() != 0 {
		t.Error("a check does not see the tree's own write")
	}
	end()
	must.Do(t, tree.root.Remove(name))
	if !tree.isMissing(name) {
		t.Error("the file is remembered after its turn")
	}
}

func TestASurveyStaysInItsFolder(t *testing.T) {
	tree, other := openSurveyed(t), openSurveyed(t)
	up := "../" + filepath.Base(other.root.Name()) + "/data/a.csv"
	if _, err := tree.stat(up); err == nil {
		t.Errorf("%s is found", up)
	}
}
