//go:build long

package main

import (
	"flag"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/internal/test/must"
	"aergo/repo"
)

// TestLongStories runs the stories of whole networks, and the stories of daemons that take longest.
func TestLongStories(t *testing.T) {
	params := storyParams(t, false)
	params.Dir = filepath.Join(storyFolder, "long")
	testscript.Run(t, params)
}

// TestLongStoriesServed is TestStoriesServed for all stories. Between them they use every method of the API.
func TestLongStoriesServed(t *testing.T) {
	t.Parallel()
	var verbs sync.Map // that were called
	files, err := filepath.Glob(filepath.Join(storyFolder, "*.txtar"))
	must.Do(t, err)
	long, err := filepath.Glob(filepath.Join(storyFolder, "long", "*.txtar"))
	must.Do(t, err)
	// which have daemons
	files = append(files, slices.DeleteFunc(long, func(f string) bool { return strings.HasPrefix(filepath.Base(f), "network") })...)
	t.Run("stories", func(t *testing.T) { reportServed(t, files, &verbs) })
	if strings.Contains(flag.Lookup("test.run").Value.String(), "/") {
		return // only some were run
	}
	for m := range reflect.TypeFor[repo.API]().Methods() {
		if _, called := verbs.Load(m.Name); !called && !slices.Contains(unheard, m.Name) {
			t.Errorf("no story comes to %s through a socket", m.Name)
		}
	}
}

// unheard are the methods that no story can reach: the end, what is shown on terminals only, and what
// programs use.
var unheard = []string{"Close", "InTheWay", "ReplayExcluded", "Submit", "Submission"}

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

// TestLongNetworkChanges runs the commands of docs/network-changes.md.
func TestLongNetworkChanges(t *testing.T) {
	runTour(t, "docs/network-changes.md", 25)
}

// TestLongSplittingExamples runs the commands of docs/splitting.md.
func TestLongSplittingExamples(t *testing.T) {
	runTour(t, "docs/splitting.md", 25)
}

// TestLongMessageExamples runs the commands of docs/messages.md.
func TestLongMessageExamples(t *testing.T) {
	runTour(t, "docs/messages.md", 20)
}

// TestLongTemplateExamples runs the commands of docs/templates.md.
func TestLongTemplateExamples(t *testing.T) {
	runTour(t, "docs/templates.md", 20)
}

// TestLongSQLExamples runs the commands of docs/sql.md.
func TestLongSQLExamples(t *testing.T) {
	runTour(t, "docs/sql.md", 25)
}

// TestLongContractExamples runs the commands of docs/contracts.md.
func TestLongContractExamples(t *testing.T) {
	runTour(t, "docs/contracts.md", 22)
}

// TestLongLedgersGuide runs the commands of docs/ledgers.md.
func TestLongLedgersGuide(t *testing.T) {
	runTour(t, "docs/ledgers.md", 15)
}

// TestLongResolverExamples runs the commands of contract/resolver/RESOLVERS.md.
func TestLongResolverExamples(t *testing.T) {
	runTour(t, "contract/resolver/RESOLVERS.md", 20)
}

// TestLongAgentExamples runs the commands of docs/agents.md.
func TestLongAgentExamples(t *testing.T) {
	runTour(t, "docs/agents.md", 11)
}

// TestLongProposalsGuide runs the commands of docs/proposals.md.
func TestLongProposalsGuide(t *testing.T) {
	runTour(t, "docs/proposals.md", 15)
}

// TestLongDatasetExamples runs the commands of docs/datasets.md.
func TestLongDatasetExamples(t *testing.T) {
	runTour(t, "docs/datasets.md", 12)
}
