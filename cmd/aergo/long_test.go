//go:build long

package main

import (
	"flag"
	"path/filepath"
	"reflect"
	"regexp"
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

// The tests below run the commands that the manual shows. The addresses on a page stand for free ones.

func TestLongNetworkGuide(t *testing.T) {
	runTour(t, "docs/operating/networks.md", 25)
}

func TestLongNetworkChanges(t *testing.T) {
	runTour(t, "docs/operating/governance.md", 25)
}

func TestLongFoundingExamples(t *testing.T) {
	runTour(t, "docs/operating/founding.md", 7)
}

// Rewards depend on the number of blocks in a term, so only 0 is compared among the amounts.
func TestLongEconomyGuide(t *testing.T) {
	runTour(t, "docs/operating/economy.md", 20, func(r *tour) { r.varying = regexp.MustCompile(` *\b[1-9][\d,]*\b`) })
}

// TestLongDemoStakes follows a backer to her first reward, and her tokens to a side ledger.
func TestLongDemoStakes(t *testing.T) {
	t.Parallel()
	exit, out, errs := runDemo(t, "network", "--stakes")
	want := regexp.MustCompile(`(?s)stake.earned d3 ann\n +[1-9].*\n +d3\W+1\W+\d\W+400,?000\n.*totalSupply\n +5000\n.*check_supply\n +true\n`)
	if exit != 0 || errs != "" || !want.MatchString(out) {
		t.Errorf("exit code %d, with %s and\n%s", exit, errs, out)
	}
}

func TestLongSplittingExamples(t *testing.T) {
	runTour(t, "docs/operating/splitting.md", 25)
}

func TestLongMessageExamples(t *testing.T) {
	runTour(t, "docs/operating/messages.md", 20)
}

func TestLongTemplateExamples(t *testing.T) {
	runTour(t, "docs/reference/templates.md", 20)
}

func TestLongSQLExamples(t *testing.T) {
	runTour(t, "docs/guides/sql.md", 25)
}

func TestLongContractExamples(t *testing.T) {
	runTour(t, "docs/guides/contracts.md", 22)
}

func TestLongLedgersGuide(t *testing.T) {
	runTour(t, "docs/operating/linked-ledgers.md#Quotes", 15)
}

func TestLongResolverExamples(t *testing.T) {
	runTour(t, "contract/resolver/RESOLVERS.md", 20)
}

func TestLongAgentExamples(t *testing.T) {
	runTour(t, "docs/operating/agents.md", 11)
}

func TestLongProposalsGuide(t *testing.T) {
	runTour(t, "docs/guides/browser.md", 15)
}

func TestLongDatasetExamples(t *testing.T) {
	runTour(t, "docs/guides/spreadsheets.md", 12)
}
