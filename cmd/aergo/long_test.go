//go:build long

package main

import (
	"path/filepath"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// TestLongStories tells of whole networks of daemons.
func TestLongStories(t *testing.T) {
	params := storyParams(t, false)
	params.Dir = filepath.Join(storyFolder, "long")
	testscript.Run(t, params)
}

// TestLongStoriesServed tells the stories that TestStoriesServed leaves out for their size.
func TestLongStoriesServed(t *testing.T) {
	t.Parallel()
	var files []string
	for _, name := range bulky {
		files = append(files, filepath.Join(storyFolder, name))
	}
	tellServed(t, files, new(sync.Map))
}

// TestLongJobs has 50 jobs at once push into one ledger.
func TestLongJobs(t *testing.T) {
	params := storyParams(t, false)
	params.Dir, params.Files = "", []string{filepath.Join(storyFolder, "ci.txtar")}
	setup := params.Setup
	params.Setup = func(env *testscript.Env) error {
		err := setup(env)
		env.Setenv("JOBS", "50")
		return err
	}
	testscript.Run(t, params)
}

// TestLongNetworkGuide runs the commands of docs/network.md, with daemons. The addresses on the page
// stand for free ones.
func TestLongNetworkGuide(t *testing.T) {
	runTour(t, "docs/network.md", 25)
}
