package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/internal/test/must"
)

const knownFolder = "../../testdata/known"

var knownForm = regexp.MustCompile(`\A# Wrong: .+\n# Right: (?s:.+)\n# The fault\.\n`)

// TestKnownFailures plays the stories of what aergo still gets wrong. Each expects the wrong outcome, and so
// fails once that is cured. The folder holds nothing else but its README, so that no story is passed over.
func TestKnownFailures(t *testing.T) {
	t.Parallel()
	entries, err := os.ReadDir(knownFolder)
	must.Do(t, err)
	stories := slices.DeleteFunc(slices.Clone(entries), func(e os.DirEntry) bool { return e.Name() == "README.md" })
	if len(stories) == len(entries) {
		t.Errorf("%s lacks its README.md, without which git drops the empty folder", knownFolder)
	}
	for _, story := range stories {
		text, err := os.ReadFile(filepath.Join(knownFolder, story.Name()))
		must.Do(t, err)
		if filepath.Ext(story.Name()) != ".txtar" || !knownForm.Match(text) {
			t.Errorf(`%s must be a .txtar that begins with the comments "Wrong:" and "Right:", and has the comment "The fault."`, story.Name())
		}
	}
	if len(stories) == 0 { // no fault is known, and testscript would take that for a mistake
		return
	}

	t.Cleanup(func() { // after the parallel stories
		if t.Failed() {
			t.Log("If you have cured a fault, let its story expect the right outcome, and move it to testdata/script.")
		}
	})
	params := storyParams(t, false)
	params.Dir = knownFolder
	testscript.Run(t, params)
}
