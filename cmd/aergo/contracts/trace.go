package contracts

import (
	"context"
	"fmt"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/contract/vm"
	"aergo/repo"
)

// shownSteps is how many lines of a trace are printed without --verbose.
const shownSteps = 100

// printTrace prints each action of a call with the source line that performed it. With --verbose it also
// prints every line that the call reached.
func (a Commands) printTrace(done repo.CallResult) {
	if len(done.Trace) == 0 || a.UI.JSON {
		return
	}

	var out []string
	lines := map[int]int{} // the last line reached at each call depth
	for _, s := range done.Trace {
		depth, text := s.Depth+1, string(s.Kind)+" "+s.Text
		switch s.Kind {
		case vm.StepCall:
			depth, text, lines[s.Depth] = s.Depth, "call "+s.Contract+"."+s.Text, 0
		case vm.StepLine:
			lines[s.Depth], text = s.Line, "after "+cli.Count(s.Steps, "step", "")
			if !a.UI.Verbose {
				continue
			}
		case vm.StepUndo:
			text = "catch a refusal, and roll back the TRY block"
		case vm.StepReturn, vm.StepRefuse:
			text += ", after " + cli.Count(s.Steps, "step", "")
		}
		if line := lines[depth-1]; line > 0 {
			text = fmt.Sprintf("line %d: %s", line, text)
		}
		out = append(out, strings.Repeat("  ", depth+1)+ui.Clean(text))
	}

	if len(out) > shownSteps && !a.UI.Verbose {
		out = append(out[:shownSteps], "  and more; use --verbose to see all")
	}
	a.UI.Printf("Trace:\n%s\n", strings.Join(out, "\n"))
}

// printRefusal prints the trace of a refused dry run, and repeats the call without tracing to return its
// error.
func (a Commands) printRefusal(ctx context.Context, r repo.API, req repo.CallRequest, done repo.CallResult) error {
	a.printTrace(done)
	if _, err := r.Call(ctx, req); err != nil {
		return err
	}
	return fmt.Errorf("%w: %s", repo.ErrRefused, done.Refusal) // the time differed between the two calls
}
