//go:build unix

package durable

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"aergo/internal/test/must"
)

func TestAFileKnowsItsOtherNames(t *testing.T) {
	root := t.TempDir()
	in := func(folder ...string) string { return filepath.Join(root, filepath.Join(folder...)) }
	must.Do(t, os.Mkdir(in("a"), 0o755))
	must.Do(t, os.WriteFile(in("a", "f"), nil, 0o644))
	for _, pair := range [][2]string{{"a", "b"}, {"a", "c"}, {"c", "d"}, {"a", "moved"}, {"a", "mended"}} {
		must.Do(t, Link(Disk(in(pair[0])), Disk(in(pair[1])), "f"))
	}
	must.Do(t, os.Rename(in("moved"), in("elsewhere")))
	must.Do(t, Replace(Disk(in("mended")), "f", nil, 0o644))

	if paths, more := OtherNames(Disk(in("b")), "f"); !slices.Equal(paths, []string{in("a", "f"), in("c", "f"), in("d", "f")}) || more != 1 {
		t.Errorf("the other names are %q, and %d more", paths, more)
	}
	if paths, more := OtherNames(Disk(in("mended")), "f"); len(paths)+more > 0 {
		t.Errorf("a file of its own has the names %q, and %d more", paths, more)
	}
}
