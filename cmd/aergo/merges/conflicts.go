package merges

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/ops/choices"
	"aergo/ops/filetext"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// Conflicts returns the command aergo conflicts.
func (a Commands) Conflicts() *cobra.Command {
	req := repo.OpenCellsRequest{TriesChoices: true}
	var onlyCounts bool
	c := &cobra.Command{
		Use:   "conflicts [TABLE]",
		Short: "List unresolved conflicts, with values and authors",
		Long: `List the unresolved conflicts. A cell conflicts if both sides of a merge changed
it in different ways. The branch keeps showing its own value (local), and
records the other. A conflict stops no other work.

  aergo resolve                          go through the conflicts on a terminal
  aergo resolve TABLE KEY --keep-local   keep the value that the branch shows
  aergo resolve TABLE KEY --take-other   take the other
  aergo resolve TABLE KEY --of NAME      choose a side by its author
  aergo resolve TABLE KEY FIELD=VALUE    set a new value, or amend a change
  aergo resolve TABLE KEY --apply-rest   apply a waiting change without the row
  aergo resolve TABLE --take-other       make one choice for a whole table
  aergo resolve CHANGE --keep-local      discard a change that waits as a whole
  aergo resolve CHANGE --take-other      apply it; FIELD=VALUE alters it

Resolutions are commits, and are pushed and pulled with the branch. In merge,
pull and push, --strict refuses to conflict, and --keep-local and --take-other
resolve all conflicts at once.`,
		Example:           "  aergo conflicts\n  aergo conflicts stock --at sale\n  aergo conflicts --json",
		Args:              checkConflictsArgs,
		ValidArgsFunction: a.Complete(cli.TableNames),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			req.Table = cli.Arg(args, 0)
			if onlyCounts {
				return a.countConflicts(ctx, r, req)
			}
			return a.Paged(ctx, func() error { return a.listOpenCells(ctx, r, req) })
		}),
	}
	c.Flags().StringVar(&req.At, "at", "", "list the conflicts at `REV`")
	c.Flags().BoolVar(&onlyCounts, "summary", false, "only count the conflicts by table and column")
	_ = c.RegisterFlagCompletionFunc("at", a.Complete(cli.RevisionNames))
	return c
}

// checkConflictsArgs accepts at most a table, and recognizes the subcommands that Dolt has.
func checkConflictsArgs(c *cobra.Command, args []string) error {
	switch {
	case len(args) > 1 && args[0] == "cat":
		return cli.Usagef("aergo conflicts TABLE lists the conflicts in a table", "%s has no subcommand cat", c.CommandPath())
	case len(args) > 1 && args[0] == "resolve":
		return cli.Usagef("to resolve a row, run aergo resolve TABLE KEY --keep-local or --take-other", "%s has no subcommand resolve", c.CommandPath())
	}
	return cli.ExpectArgs(0, 1)(c, args)
}

// countConflicts implements aergo conflicts --summary.
func (a Commands) countConflicts(ctx context.Context, r repo.API, req repo.OpenCellsRequest) error {
	counts, err := r.CountConflicts(ctx, req)
	switch {
	case err != nil:
		return err
	case a.UI.JSON:
		for _, c := range counts {
			err = cmp.Or(err, a.UI.PrintJSON(c))
		}
		return err
	case counts == nil:
		a.UI.Note("no conflicts in tables")
		return nil
	}
	a.printSummary(counts, len(counts))
	if req.At == "" {
		a.adviseBulk(counts, "")
	}
	return nil
}

func (a Commands) listOpenCells(ctx context.Context, r repo.API, req repo.OpenCellsRequest) error {
	if a.UI.JSON {
		if err := r.OpenCells(ctx, req, func(c repo.OpenCell) error { return a.UI.PrintJSON(shape.OfConflictWithChoices(c)) }); err != nil {
			return err
		}
		_, err := a.listFormulaConflicts(ctx, r, req)
		return err
	}

	counts, err := r.CountConflicts(ctx, req)
	if err != nil {
		return err
	}
	if choices.Total(counts) >= choices.LongList {
		a.printSummary(counts, maxCountLines)
		a.UI.Printf("\n")
	}
	if err := a.printConflicts(ctx, r, req); err != nil {
		return err
	}
	if req.At == "" {
		a.adviseBulk(counts, "")
	}
	return nil
}

// printConflicts prints each conflict with its sides, and then how to resolve the first.
func (a Commands) printConflicts(ctx context.Context, r repo.API, req repo.OpenCellsRequest) error {
	count, example, byAuthor, named := 0, "", "", map[object.Hash]bool{}
	order := tables.NewColumnOrder(r, req.At)
	revoked := revokedSet{api: r, at: req.At}
	lines := lineFinder{api: r, rev: req.At}
	var row []repo.OpenCell // the cells of one row, which arrive in the order of their names
	printRow := func() {
		if a.UI.IsTerminal {
			slices.SortStableFunc(row, func(x, y repo.OpenCell) int { return order.Compare(ctx, x.Table, x.Field, y.Field) })
		}
		for _, cell := range row {
			c := choices.Of(withLocalLines(ctx, r, cell))
			hint, isRevoked := c.Hint(), revoked.has(ctx, cell)
			if isRevoked { // with its author's signature, the remote would refuse it
				c.Summary, hint = "left out because its author's key is revoked", changeChoices(c.Others[0].By.ChangeName())
			}
			if count > 0 {
				a.UI.Printf("\n")
			} else {
				example, byAuthor = hint, c.HintByAuthor()
			}
			count++
			a.UI.PrintWrapped("", ui.Bold, choices.Title(&cell)+lines.suffix(ctx, cell))
			printSides(a.UI, c, false)
			printApplied(a.UI, c, named)
			if !isRevoked {
				printSizes(a.UI, c)
			}
		}
		row = row[:0]
	}
	err := r.OpenCells(ctx, req, func(c repo.OpenCell) error {
		if len(row) > 0 && (row[0].Table != c.Table || !slices.Equal(row[0].Key, c.Key)) {
			printRow()
		}
		row = append(row, c)
		return a.UI.Failed()
	})
	printRow()

	inFiles := 0
	if err == nil {
		inFiles, err = a.listFormulaConflicts(ctx, r, req)
	}
	switch {
	case err != nil, count == 0 && inFiles > 0:
	case count == 0:
		a.UI.Note("no conflicts")
	case req.At != "":
	case a.UI.IsTerminal && !a.UI.Quiet:
		a.UI.Printf("\n")
		a.UI.Advise(ui.Red, cli.Count(count, "conflict", ""), "run aergo resolve to go through them, or")
		a.UI.PrintWrapped("  ", ui.Faint, example)
		if byAuthor != "" {
			a.UI.PrintWrapped("  ", ui.Faint, byAuthor)
		}
	default:
		a.UI.Note("%s; run aergo resolve, or %s", cli.Count(count, "conflict", ""), example)
		if byAuthor != "" {
			a.UI.Note("to choose by author, run %s", byAuthor)
		}
	}
	return err
}

// FormulaConflictJSON is a formula of a workbook that did not merge, as a cell of the file's row.
type FormulaConflictJSON struct {
	shape.OpenCell
	Files []string `json:"files,omitempty"` // the workbook as each side saved it
}

// listFormulaConflicts prints the workbooks whose formulas did not merge, and returns their number.
func (a Commands) listFormulaConflicts(ctx context.Context, r repo.API, req repo.OpenCellsRequest) (int, error) {
	if req.Table != "" && req.Table != repo.TrackedFilesTable {
		return 0, nil
	}
	if req.At != "" {
		return a.listWorkbookConflicts(ctx, r, req.At)
	}
	all, err := tables.Commands(a).FormulaConflicts(r)
	for _, c := range all {
		if !a.UI.JSON {
			a.UI.PrintWrapped("", ui.Bold, ui.Clean(c.Path+": "+c.String()))
			continue
		}
		for _, part := range c.Parts {
			cell := repo.OpenCell{Table: repo.TrackedFilesTable, Key: []key.Component{key.Text(c.Path)}, Field: part, Summary: c.String()}
			err = cmp.Or(err, a.UI.PrintJSON(FormulaConflictJSON{shape.OfOpenCell(cell), c.Files}))
		}
		for _, at := range c.Formulas.Addresses() {
			cell := repo.OpenCell{Table: repo.TrackedFilesTable, Key: []key.Component{key.Text(c.Path)}, Field: at.String(), Summary: c.String()}
			cell.Ours = repo.Version{Known: true, Exists: true, Value: value.AppendText(nil, c.Formulas[at])}
			err = cmp.Or(err, a.UI.PrintJSON(FormulaConflictJSON{shape.OfOpenCell(cell), c.Files}))
		}
	}
	return len(all), err
}

// listWorkbookConflicts is listFormulaConflicts for a revision, which has no files.
func (a Commands) listWorkbookConflicts(ctx context.Context, r repo.API, rev string) (int, error) {
	all, err := filetext.FindConflicts(ctx, r, rev, "")
	for _, c := range all {
		if !a.UI.JSON {
			a.UI.PrintWrapped("", ui.Bold, ui.Clean(c.String()))
			continue
		}
		for _, cell := range filetext.ListCells(c) {
			err = cmp.Or(err, a.UI.PrintJSON(FormulaConflictJSON{OpenCell: shape.OfOpenCell(cell)}))
		}
	}
	return len(all), err
}
