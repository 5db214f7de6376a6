package aergo_test

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestImportsRunDownwards reads the imports of every package and fails on any arrow that
// is not on the map.
func TestImportsRunDownwards(t *testing.T) {
	rooms := house()
	place := map[string]int{}
	for i, r := range rooms {
		if _, twice := place[r.path]; twice {
			t.Errorf("%q stands on the map twice", r.path)
		}
		place[r.path] = i
	}
	for i, r := range rooms {
		for _, to := range r.below {
			if at, known := place[to]; !known || at <= i {
				t.Errorf("the map lets %q import %q, which is not below it", r.path, to)
			}
		}
	}
	found := map[string]bool{"": true}
	for file, imports := range importsOf(t, ".") {
		folder := path.Dir(file)
		if folder == "." {
			folder = ""
		}
		i, known := place[folder]
		if !known {
			t.Errorf("%s: its package is not on the map", file)
			continue
		}
		found[folder] = true
		for _, name := range imports {
			if !rooms[i].allows(name, strings.HasSuffix(file, "_test.go")) {
				t.Errorf("%s imports %s, which is not on the map", file, name)
			}
		}
	}
	for _, r := range rooms {
		if !found[r.path] {
			t.Errorf("%q is on the map and not in the house", r.path)
		}
	}
}

// allows says whether a file of the room may import a package.
func (r room) allows(name string, isTest bool) bool {
	first, _, _ := strings.Cut(name, "/")
	if !strings.Contains(first, ".") && first != module {
		return true // the standard library
	}
	if name == module || strings.HasPrefix(name, module+"/") {
		folder := strings.TrimPrefix(strings.TrimPrefix(name, module), "/")
		return slices.Contains(r.below, folder) || isTest && (folder == r.path || strings.HasPrefix(folder, machinery) || slices.Contains(r.tests, folder))
	}
	outside := r.outside
	if isTest {
		outside = append(slices.Clone(outside), r.tests...)
	}
	return slices.ContainsFunc(outside, func(m string) bool { return name == m || strings.HasPrefix(name, m+"/") })
}

// importsOf returns the imports of every Go file below a folder, by the file's name.
func importsOf(t *testing.T, root string) map[string][]string {
	t.Helper()
	files := map[string][]string{}
	err := filepath.WalkDir(root, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != root && strings.HasPrefix(entry.Name(), "."):
			return filepath.SkipDir
		case entry.IsDir() || !strings.HasSuffix(name, ".go"):
			return nil
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		name = filepath.ToSlash(name)
		files[name] = nil
		for _, spec := range parsed.Imports {
			target, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return err
			}
			files[name] = append(files[name], target)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
