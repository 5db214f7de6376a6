package merges

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/shape"
)

// Conflicts returns the command aergo conflicts.
func (a Commands) Conflicts() *cobra.Command {
	var req repo.OpenCellsRequest
	c := &cobra.Command{
		Use:   "conflicts [TABLE]",
		Short: "List unresolved conflicts, with values and authors",
		Long: `List the unresolved conflicts. A cell conflicts if both sides of a merge changed
it in different ways. The branch keeps showing its own value (ours), and records
the other value (theirs). A conflict blocks no other work.

  aergo resolve                         go through the conflicts on a terminal
  aergo resolve TABLE KEY --ours        keep our value
  aergo resolve TABLE KEY --theirs      take their value; of several, --of NAME
  aergo resolve TABLE KEY FIELD=VALUE   set a new value; any edit does the same
  aergo excluded                        list the conflicts by transaction
  aergo excluded drop TX                discard a transaction
  aergo excluded replay TX              apply it; --set FIELD=VALUE alters it

Resolutions are commits, and are pushed and pulled with the branch. merge
--strict refuses a merge that would conflict, --ours and --theirs resolve all
its conflicts at once, and --dry-run only reports them.`,
		Example:           "  aergo conflicts\n  aergo conflicts stock --at sale\n  aergo conflicts --json",
		Args:              checkConflictsArgs,
		ValidArgsFunction: a.Complete(cli.TableNames),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			req.Table = cli.Arg(args, 0)
			return a.Paged(ctx, func() error { return a.listOpenCells(ctx, r, req) })
		}),
	}
	c.Flags().StringVar(&req.At, "at", "", "list the conflicts at `REV`")
	_ = c.RegisterFlagCompletionFunc("at", a.Complete(cli.RevisionNames))
	return c
}

// checkConflictsArgs accepts at most a table, and recognizes the subcommands that Dolt has.
func checkConflictsArgs(c *cobra.Command, args []string) error {
	switch {
	case len(args) > 1 && args[0] == "cat":
		return cli.Usagef("aergo conflicts TABLE lists the conflicts in a table", "%s has no subcommand cat", c.CommandPath())
	case len(args) > 1 && args[0] == "resolve":
		return cli.Usagef("to resolve a row, run aergo resolve TABLE KEY --ours or --theirs", "%s has no subcommand resolve", c.CommandPath())
	}
	return cli.ExpectArgs(0, 1)(c, args)
}

func (a Commands) listOpenCells(ctx context.Context, r repo.API, req repo.OpenCellsRequest) error {
	if a.UI.JSON {
		return r.OpenCells(ctx, req, func(c repo.OpenCell) error { return a.UI.PrintJSON(shape.OfOpenCell(c)) })
	}

	count, example := 0, ""
	order := tables.NewColumnOrder(r, req.At)
	revoked := revokedSet{api: r, at: req.At}
	var row []repo.OpenCell // the cells of one row, which arrive in the order of their names
	printRow := func() {
		if a.UI.IsTerminal {
			slices.SortStableFunc(row, func(x, y repo.OpenCell) int { return order.Compare(ctx, x.Table, x.Field, y.Field) })
		}
		for _, c := range row {
			choices := resolveChoices(c)
			if tx, ok := revoked.find(ctx, c); ok {
				c.Summary, choices = "left out because its author's key is revoked", revokedChoices(tx)
			}
			if count > 0 {
				a.UI.Printf("\n")
			} else {
				example = choices
			}
			count++
			a.UI.PrintWrapped("", ui.Bold, cellTitle(c))
			printSides(a.UI, c, "ours", "theirs")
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
	if err == nil && req.At == "" && req.Table == "" {
		inFiles, err = tables.Commands(a).PrintFormulaConflicts(r)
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
	default:
		a.UI.Note("%s; run aergo resolve, or %s", cli.Count(count, "conflict", ""), example)
	}
	return err
}
