package simulation

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo"
)

// readOnlyMethods are the methods of the API that change nothing. Every other method needs an operation.
var readOnlyMethods = []string{
	"Blame", "BlameTable", "Branches", "Checkpoint", "Close", "CommandOperations", "Conflicts", "Contract", "Contracts", "Diff", "Directory",
	"Distances", "DoubledKeys", "Events", "Evidence", "Excluded", "Fsck", "Get", "InTheWay", "ListFiles", "Log", "MergeLogic",
	"Network", "OpenCells", "Operations", "ParseKey",
	"MakeProof", "SignProof", "Query", "ReadFile", "ReadValue", "Remotes", "Resolve", "Rows",
	"Schedule", "Schema", "SearchLog", "Show", "StaleResults", "Stashes", "Status", "Submission", "Tables", "Tags", "Transaction", "Verify",
	"CheckApply", "CommitsOf", "DataKeys", "FindCommit", "Position", "PreviewPush", "Price", "Statements", "Volumes", "Why",
}

func TestEveryChangingMethodIsCalled(t *testing.T) {
	var called sync.Map
	api := reflect.TypeFor[repo.API]()
	uncalled := func() (names []string) {
		for method := range api.Methods() {
			if _, ok := called.Load(method.Name); !ok && !slices.Contains(readOnlyMethods, method.Name) {
				names = append(names, method.Name)
			}
		}
		return names
	}
	for _, f := range families() {
		if len(uncalled()) == 0 {
			break // TestLongScriptOfEveryOperation plays the other tours too
		}
		playTour(t, f, Options{Called: func(method string) { called.Store(method, true) }})
	}

	for _, name := range uncalled() {
		t.Errorf("no operation calls %s: add one, or add the method to readOnlyMethods if it changes nothing", name)
	}
	for _, name := range readOnlyMethods {
		if _, ok := api.MethodByName(name); !ok {
			t.Errorf("readOnlyMethods has %s, which the API lacks", name)
		}
	}
}

// playTour plays a short history in which each operation of a family takes effect. If an operation finds
// nothing to do, earlier operations and random edits are played to give it work.
func playTour(t *testing.T, f family, opts Options) Result {
	t.Helper()
	const attempts = 30
	plan := Plan{StaysOpen: true, Steps: []Step{{Person: people[1], Operation: f.operations[0].name}}}
	w, err := newWorld(t.Context(), plan, opts)
	must.Do(t, err)

	random := rand.New(rand.NewPCG(1, 0))
	helpers := []string{"put", "disagree"}
	for _, op := range f.operations {
		for attempt := 0; w.played[op.name] == 0 && w.violation == nil; attempt++ {
			if attempt == attempts {
				t.Errorf("%s was never carried out; the commands were\n%s", op.name, strings.Join(w.script.lines, "\n"))
				break
			}
			if !w.takeStep(Step{people[attempt%2], op.name, random.Uint64()}) && attempt%2 == 1 {
				w.takeStep(Step{people[0], pick(random, helpers...), random.Uint64()})
			}
		}
		helpers = append(helpers, op.name)
	}

	result, err := w.close()
	must.Do(t, err)
	if result.Promise != "" {
		t.Errorf("the tour fails:\n%s", result.Script)
	}
	return result
}
