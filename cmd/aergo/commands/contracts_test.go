package commands_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/spf13/cobra"

	"aergo/branch"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/contracts"
	"aergo/internal/problem"
	"aergo/internal/test/terminal"
	"aergo/repo"
	"aergo/table/execution"
	"aergo/table/value"
)

// contractsAPI is a fake API that returns the same result for every call, and has one event.
type contractsAPI struct {
	terminal.API
	result   repo.CallResult
	requests []repo.CallRequest
	onPoll   func() // called each time the command resolves the head
}

func (d *contractsAPI) Call(_ context.Context, req repo.CallRequest) (repo.CallResult, error) {
	d.requests = append(d.requests, req)
	return d.result, nil
}

func (d *contractsAPI) Contract(context.Context, string, string) (repo.Contract, error) {
	return repo.Contract{}, repo.ErrNoContract
}

func (d *contractsAPI) Resolve(context.Context, string) (branch.Block, error) {
	d.onPoll()
	return branch.Block{}, nil
}

func (d *contractsAPI) Events(_ context.Context, _ repo.EventsRequest, fn func(repo.TracedEvent) error) error {
	return fn(repo.TracedEvent{Event: execution.Event{Contract: "bank", Name: "paid"}})
}

func contractsTerminal(t *testing.T, d repo.API) *terminal.Terminal {
	return terminal.New(t, d, func(app *cli.App) []*cobra.Command {
		a := contracts.New(app)
		return []*cobra.Command{a.Call(), a.Contract(), a.Events()}
	})
}

func TestUsageErrorsOfContractsNeedNoRepository(t *testing.T) {
	contractsTerminal(t, nil).Refuses(map[string]string{
		"call bank":                       "is not of the form CONTRACT.FUNCTION",
		"call bank.pay --quote --dry-run": "cannot be used together",
		"contract new x --template none":  `there is no template "none"`,
	})
}

func TestCallPassesArgumentsAndPrintsResultAndEvents(t *testing.T) {
	d := &contractsAPI{result: repo.CallResult{Result: value.AppendInt(nil, 95), Events: []execution.Event{{Contract: "bank", Name: "paid"}}}}
	d.result.Branch, d.result.Pending = "master", 2
	m := contractsTerminal(t, d)

	m.Prints("Called bank.pay on master (uncommitted): it returns 95\nbank.paid()\n", "call bank.pay a 5 --steps 70")
	if req := d.requests[0]; req.Contract != "bank" || req.Function != "pay" ||
		req.Steps != 70 || req.DryRun || !slices.Equal(req.Words, []string{"a", "5"}) {
		t.Errorf("asked for %+v", req)
	}

	m.Prints("bank.pay would be called: it returns 95\nbank.paid()\n", "call bank.pay a 5 --dry-run")
	if !d.requests[1].DryRun {
		t.Error("a dry run was made pending")
	}

	d.result.IsAnswer = true
	m.Prints("95\n", "call bank.balance a")

	m.Ends(problem.ExitUsage, "so it cannot make changes", "call bank.pay a 5 --at v1")
	if len(d.requests) != 3 {
		t.Error("a call that may write was run in the past")
	}
}

// TestFollowedEventsAreShownAtOnce checks that an event is flushed to the output while the command waits for
// the next one.
func TestFollowedEventsAreShownAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &contractsAPI{}
		m := contractsTerminal(t, d)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()

		var shown []string
		m.Context, d.onPoll = ctx, func() {
			shown = append(shown, m.Out.String())
			if len(shown) == 3 {
				cancel()
			}
		}
		m.Run("events --follow")
		if !strings.HasSuffix(shown[1], "bank.paid()\n") || shown[2] != shown[1] {
			t.Errorf("shown at each look: %q", shown)
		}
	})
}

func TestNewOverwritesNothing(t *testing.T) {
	m := contractsTerminal(t, nil)
	m.Prints("Wrote shop.sql; test it with aergo contract test shop.sql\n", "contract new shop")
	m.Ends(problem.ExitUsage, "shop.sql already exists", "contract new shop.sql")
}

func TestASourceIsCheckedBeforeItIsStored(t *testing.T) {
	m := contractsTerminal(t, nil)
	m.Write("counter.wat", "(module)")
	m.Ends(problem.ExitRejected, "wat2wasm", "contract set counter counter.wat")
	m.Ends(problem.ExitNotFound, "gone.sql", "contract set gone gone.sql")
}
