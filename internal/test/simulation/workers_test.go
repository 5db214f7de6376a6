package simulation

import (
	"strings"
	"testing"

	"aergo/internal/test/must"
)

func TestWorkersChangeNoHistory(t *testing.T) {
	t.Parallel()
	plan := drawPlan(1, editFamily().operations, exchangeFamily().operations, bankFamily().operations)
	plan.Steps = plan.Steps[:16]
	plan.Steps[0].Operation = "call" // the workers must have a call to run, whatever the seed draws
	without, err := Play(t.Context(), plan, Options{})
	must.Do(t, err)
	plan.HasWorkers = true
	with, err := Play(t.Context(), plan, Options{})
	must.Do(t, err)

	_, commands, _ := strings.Cut(with.Script, "only the simulation can repeat.\n")
	if with.Promise != "" || commands == "" || !strings.HasSuffix(without.Script, commands) || with.Head != without.Head {
		t.Errorf("the history ends at %s:\n%s\nand without workers at %s:\n%s", with.Head, with.Script, without.Head, without.Script)
	}
	if with.Jobs["call done"] == 0 || with.Jobs["aggregate done"] == 0 {
		t.Errorf("the workers were idle: %v", with.Jobs)
	}
}
