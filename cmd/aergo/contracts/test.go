package contracts

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/contract/aergosql/include"
	"aergo/contract/cases"
	"aergo/contract/lang"
	"aergo/contract/wasm"
	"aergo/internal/lists"
	"aergo/ops/contracts"
	"aergo/repo"
)

// TriedJSON is the result of one line of a contract's test case.
type TriedJSON struct {
	Line  int    `json:"line"`
	Case  string `json:"case"`
	Want  string `json:"want"`
	Got   string `json:"got"`
	Holds bool   `json:"holds"`
	Steps int    `json:"steps"`
}

func (a Commands) test() *cobra.Command {
	var with []string
	c := &cobra.Command{
		Use: "test FILE", Short: "Check a contract and run its test cases",
		Long: `Check a contract without storing it, and run the test cases in its comments. The
cases can call the repository's other contracts, with empty tables. The report
lists the steps of each call, the lines that no case covers, and likely
mistakes.

  -- given: accounts {"id":"a","balance":100}
  -- case: pay('a', -500) by ada  refuses balance >= 0
  -- case: lock('a', 5) by ada at 2026-01-01  answers 95
  -- emits: locked('a', 5)
  -- then: unlock('a') by ada after 30 days
  -- has: accounts {"id":"a","balance":100}

A test case for a resolver:

  -- case: t.n  base {"n":10}  ours {"n":8}  theirs {"n":13}  answers 11`,
		Args: cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error { return a.testContract(c.Context(), args[0], with) },
	}
	c.Flags().StringArrayVar(&with, "with", nil, "let the cases call the contract in `FILE`, by the file's name")
	return c
}

// contractName derives a contract's name from the name of its file.
func contractName(file string) string {
	name, _, _ := strings.Cut(filepath.Base(file), ".")
	if name == "" || name == "-" {
		return "contract"
	}
	return name
}

func (a Commands) testContract(ctx context.Context, file string, with []string) error {
	source, err := a.readSource(file)
	if err != nil {
		return err
	}
	req := contracts.TestRequest{Name: contractName(file), Source: []byte(source.Text), With: map[string][]byte{}}
	for _, other := range with {
		s, err := a.readSource(other)
		if err != nil {
			return err
		}
		req.With[contractName(other)] = []byte(s.Text)
	}

	var tested contracts.TestResult
	test := func(r repo.API) (err error) {
		if tested, err = contracts.Test(ctx, r, req); err != nil {
			return cli.WithDefaultHint("aergo contract new NAME writes a valid contract to compare with", source.Explain(err))
		}
		return nil
	}
	if _, err = a.Find(); errors.Is(err, repo.ErrNoRepository) {
		err = test(nil)
	} else {
		err = a.WithRepository(ctx, test)
	}
	if err != nil {
		return err
	}
	if wasm.IsModule(source.Text) {
		a.UI.Note("the module is valid; it has no test cases")
		return nil
	}
	return a.printTested(source, tested)
}

func (a Commands) printTested(source include.Source, tested contracts.TestResult) error {
	wrong := 0
	hasSteps := slices.ContainsFunc(tested.Tried, func(c cases.LineResult) bool { return c.IsCall }) // a resolver has no calls
	columns := []ui.Column{{}, {}, {}}
	if hasSteps {
		columns = slices.Insert(columns, 2, ui.Column{Right: true})
	}

	t := a.UI.Table(columns...)
	for _, c := range tested.Tried {
		word, steps := "holds", ""
		if !c.Holds {
			word = "got " + strings.TrimPrefix(c.Got, "answers ")
			wrong++
		}
		if c.IsCall {
			steps = cli.Count(c.Steps, "step", "")
		}

		row := []string{ui.Clean(source.DescribeLine(c.Line)), ui.Clean(strings.TrimSpace(c.Case + "  " + c.Want)), ui.Clean(word)}
		if hasSteps {
			row = slices.Insert(row, 2, steps)
		}
		old := contracts.Plain(c)
		t.Item(TriedJSON{c.Line, c.Case, old.Want, old.Got, c.Holds, c.Steps}, row...)
	}
	t.Close()

	a.noteWarnings(source, tested.Warnings)
	a.noteCoverage(source, tested)
	a.UI.Note("the contract is valid: %s, %s failed", cli.Count(len(tested.Tried), "case", ""), cli.Number(wrong))
	if wrong > 0 {
		return cli.ErrNo
	}
	return nil
}

// namedLines is the maximum number of uncovered lines that the coverage note lists.
const namedLines = 20

func (a Commands) noteCoverage(source include.Source, tested contracts.TestResult) {
	if tested.Lines == 0 {
		return
	}

	places := lists.Map(tested.Missed[:min(len(tested.Missed), namedLines)], source.DescribeLine)
	missed := ""
	if len(places) > 0 {
		missed = ", and not " + strings.ReplaceAll(strings.Join(places, "; "), "; line ", ", ")
	}
	if len(tested.Missed) > namedLines {
		missed += " and more"
	}
	reached := tested.Lines - len(tested.Missed)
	a.UI.Note("coverage: %d%%, the cases reach %d of %s%s",
		100*reached/tested.Lines, reached, cli.Count(tested.Lines, "line", ""), ui.Clean(missed))
}

func (a Commands) noteWarnings(source include.Source, warnings []lang.Warning) {
	for _, w := range warnings {
		a.UI.Note("warning: %s: %s", ui.Clean(source.DescribeLine(w.Line)), ui.Clean(strings.TrimSuffix(w.Message+"; "+w.Help, "; ")))
	}
}
