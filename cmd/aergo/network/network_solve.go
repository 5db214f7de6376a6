package network

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/hint"
	"aergo/internal/puzzle"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/table"
	"aergo/table/value"
)

// puzzlesContract is the name under which the template "stake" expects a contract made from the template
// "puzzles".
const puzzlesContract = "puzzles"

func newNetworkSolve(a Commands) *cobra.Command {
	var count uint
	c := &cobra.Command{
		Use:   "solve CANDIDATE",
		Short: "Back a candidate by solving puzzles",
		Long: `Solve puzzles of the contract "puzzles", on all processors. Each solution backs
CANDIDATE for one term, and earns a part of the backers' reward, which you get
with aergo call puzzles.withdraw.

Solutions are uncommitted calls. Commit and push them before the next term ends.`,
		Example: "  aergo network solve ada --count 10 && aergo commit -m Work && aergo push",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			if count == 0 {
				return cli.Usagef("run aergo network solve CANDIDATE --count 1", "--count must be at least 1")
			}
			return a.WithRepository(c.Context(), func(r repo.API) error {
				var done repo.CallResult
				for range count {
					var err error
					if done, err = solvePuzzle(c.Context(), r, args[0]); err != nil {
						return err
					}
				}
				return a.UI.Result(shape.OfCallResult(done), "Solved %s for %s (%s)\n",
					cli.Count(int(count), "puzzle", "puzzles"), ui.Clean(args[0]), cli.Uncommitted(done.Pending))
			})
		},
	}
	c.Flags().UintVar(&count, "count", 1, "solve `N` puzzles")
	return c
}

// solvePuzzle asks the contract puzzles for the caller's next puzzle, solves the puzzle, and submits the
// solution as an uncommitted call.
func solvePuzzle(ctx context.Context, r repo.API, candidate string) (repo.CallResult, error) {
	asked, err := r.Call(ctx, repo.CallRequest{
		Call: table.Call{Contract: puzzlesContract, Function: "puzzle"}, Words: []string{candidate}, DryRun: true,
	})
	if err != nil {
		return asked, err
	}

	var p puzzle.Puzzle
	var round, first int64
	var solution puzzle.Solution
	err = json.Unmarshal(value.AppendJSON(nil, asked.Result), &[]any{&round, &p.Kind, &p.Difficulty, &p.Challenge, &first})
	if err == nil {
		solution, err = p.Solve(ctx, first)
	}
	switch {
	case ctx.Err() != nil:
		return asked, ctx.Err()
	case err != nil:
		return asked, hint.With(fmt.Errorf("the contract %s has a puzzle that aergo cannot solve: %w", puzzlesContract, err),
			"only the puzzles of the template can be solved; to see the code, run aergo contract show puzzles")
	}

	weights, err := json.Marshal(append([]int64{}, solution.Weights...))
	if err != nil {
		return asked, err
	}
	return r.Call(ctx, repo.CallRequest{
		Call:  table.Call{Contract: puzzlesContract, Function: "submit"},
		Words: []string{candidate, strconv.FormatInt(round, 10), strconv.FormatInt(solution.Attempt, 10), string(weights)},
	})
}
