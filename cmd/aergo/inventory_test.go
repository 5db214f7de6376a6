package main

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/ops/inventory"
)

// withInventoryCheck makes a story fail if it leaves a file in a repository's folder that package inventory
// does not list, unless the story itself names that file.
func withInventoryCheck(setup func(*testscript.Env) error) func(*testscript.Env) error {
	return func(env *testscript.Env) error {
		t := env.T().(testing.TB)
		env.Defer(func() {
			text, _ := os.ReadFile(filepath.Join(storyFolder, filepath.Base(t.Name())+".txtar"))
			_ = fs.WalkDir(os.DirFS(env.WorkDir), ".", func(at string, e fs.DirEntry, err error) error {
				_, name, isInside := strings.Cut("/"+at, "/.aergo/")
				if err == nil && isInside && !e.IsDir() && inventory.Of(name).Has(inventory.Foreign) && !bytes.Contains(text, []byte(e.Name())) {
					t.Errorf("%s is not listed in ops/inventory", at)
				}
				return nil
			})
		})
		return setup(env)
	}
}
