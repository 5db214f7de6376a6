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

// TestLongStoriesOfNetworksAndDaemonsPass runs the stories about whole networks, and the slowest stories
// about daemons.
func TestLongStoriesOfNetworksAndDaemonsPass(t *testing.T) {
	params := storyParams(t, false)
	params.Dir = filepath.Join(storyFolder, "long")
	testscript.Run(t, params)
}

// TestLongStoriesServedPassAndCallEveryReachableAPIMethod is like TestStoriesServed, but
// runs all stories. Together they must call every method of the API.
func TestLongStoriesServedPassAndCallEveryReachableAPIMethod(t *testing.T) {
	t.Parallel()
	var calledMethods sync.Map // the API methods that were called
	files, err := filepath.Glob(filepath.Join(storyFolder, "*.txtar"))
	must.Do(t, err)
	long, err := filepath.Glob(filepath.Join(storyFolder, "long", "*.txtar"))
	must.Do(t, err)
	// Add the long stories, except the network stories, which run their own daemons.
	files = append(files, slices.DeleteFunc(long, func(f string) bool { return strings.HasPrefix(filepath.Base(f), "network") })...)
	t.Run("stories", func(t *testing.T) { runServed(t, files, &calledMethods) })
	if strings.Contains(flag.Lookup("test.run").Value.String(), "/") {
		return // -run has selected only some stories
	}
	for m := range reflect.TypeFor[repo.API]().Methods() {
		if _, called := calledMethods.Load(m.Name); !called && !slices.Contains(unreachableMethods, m.Name) {
			t.Errorf("no story comes to %s through a socket", m.Name)
		}
	}
}

// unreachableMethods lists the API methods that no story can reach through a socket: Close, methods that
// serve only terminals, and methods that only Go programs use.
var unreachableMethods = []string{"Close", "InTheWay", "ReplayExcluded", "Submit", "Submission"}

// TestLongJobsPushConcurrentlyWithoutLosingResults has 50 jobs push to one ledger concurrently.
func TestLongJobsPushConcurrentlyWithoutLosingResults(t *testing.T) {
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

// The tests below run the commands that the manual shows. The addresses on a page are replaced by free ones.

func TestLongNetworkGuideMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/operating/networks.md", 23)
}

func TestLongNetworkSurvivesNewKeysAddressesAndDisasters(t *testing.T) {
	runTour(t, "testdata/script/shell/running.md", 25)
}

// The examples continue with the network that docs/operating/networks.md founds.
func TestLongNetworkChangeExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/operating/governance.md#Settings..Governing by contract", 7, func(r *tour) {
		founding, _, _ := strings.Cut(readSection(t, "../../docs/operating/networks.md", "Found a network"), "\n### ")
		for line := range strings.SplitSeq(founding, "\n") {
			if command, ok := strings.CutPrefix(line, "$ "); ok {
				r.run(command)
			}
		}
	})
}

func TestLongFoundingExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/operating/governance.md#Founding from a file", 3)
}

// TestLongDemoStakesShowsRewardAndMoveToSideLedger checks that the demo shows a backer's first reward, and
// the move of the backer's tokens to a side ledger.
func TestLongDemoStakesShowsRewardAndMoveToSideLedger(t *testing.T) {
	t.Parallel()
	exit, out, errs := runDemo(t, "network", "--stakes")
	want := regexp.MustCompile(`(?s)stake.earned d3 ann\n +[1-9].*\n +d3\W+1\W+\d\W+400,?000\n.*totalSupply\n +5000\n.*check_supply\n +true\n`)
	if exit != 0 || errs != "" || !want.MatchString(out) {
		t.Errorf("exit code %d, with %s and\n%s", exit, errs, out)
	}
}

func TestLongSplittingExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/operating/linked-ledgers.md#Splitting a table", 5)
}

func TestLongRoutesQuoteCallsAndDroppedLedgers(t *testing.T) {
	runTour(t, "testdata/script/shell/routes.md", 25)
}

func TestLongKeeperVotesAtTheTerminal(t *testing.T) {
	runTour(t, "testdata/script/shell/hub.md", 12)
}

func TestLongMessageExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/operating/messages.md", 9)
}

func TestLongTemplateExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/reference/templates.md", 6)
}

func TestLongSQLExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/guides/sql.md", 25)
}

func TestLongContractExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/guides/contracts.md", 22)
}

func TestLongLedgersGuideMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/operating/linked-ledgers.md#Quotes", 11)
}

func TestLongResolverExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "contract/resolver/RESOLVERS.md", 20)
}

func TestLongAgentExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/operating/outside-data.md#Agents", 10)
}

func TestLongProposalsGuideMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/guides/browser.md", 11)
}

func TestLongDatasetExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/guides/spreadsheets.md", 16)
}

func TestLongTeamGuideMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/guides/sharing.md", 16)
}

func TestLongRulesGuideMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/guides/rules.md", 8)
}

func TestLongBackupGuideMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/guides/backup.md", 15)
}

func TestLongPublishingGuideMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/guides/publishing.md", 8)
}

func TestLongImportGuideMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/guides/import-export.md", 6)
}

func TestLongFilesGuideMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/guides/files.md", 3)
}

func TestLongSQLReferenceMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/reference/sql.md", 2)
}
