//go:build long

package simulation

import (
	"testing"

	"aergo/internal/test/must"
)

// TestLongScriptOfEveryOperation runs the lines of all operations with the real program.
func TestLongScriptOfEveryOperation(t *testing.T) {
	for _, f := range families() {
		script := playTour(t, f, Options{}).Script
		if exit, output := runScript(t, script, ""); exit != 0 {
			t.Errorf("exit code %d:\n%s\nof the script:\n%s", exit, output, script)
		}
	}
}

func TestLongHistoriesRepeatForTheSameSeed(t *testing.T) {
	first, err := Play(t.Context(), NewPlan(1), Options{})
	must.Do(t, err)
	second, err := Play(t.Context(), NewPlan(1), Options{})
	must.Do(t, err)
	if first.Script != second.Script {
		t.Errorf("one seed has made two histories:\n%s\nand\n%s", first.Script, second.Script)
	}
}
