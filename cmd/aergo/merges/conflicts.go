package merges

import (
	"context"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/shape"
)

// Conflicts returns the command aergo conflicts.
func (a Commands) Conflicts() *cobra.Command {
	var req repo.OpenCellsRequest
	c := &cobra.Command{
		Use:   "conflicts [TABLE]",
		Short: "List the cells that merges left open, with their values and authors",
		Long: `A merge runs every transaction of the other side again. Where both sides have changed the
same cell in different ways, the branch goes on showing its own value, ours, and lists the
other, theirs. The cell is open until somebody decides, and blocks no other work.

  aergo resolve                         walks through the conflicts, on a terminal
  aergo resolve TABLE KEY --ours        keeps what is here
  aergo resolve TABLE KEY --theirs      takes the other value; --of NAME takes one of several
  aergo resolve TABLE KEY FIELD=VALUE   sets a new value, as any edit of the cell does
  aergo excluded                        lists the same by transaction
  aergo excluded drop TX                decides against a transaction
  aergo excluded replay TX              decides for it, with --set FIELD=VALUE in another way

Decisions travel with the branch. merge --strict changes nothing if it brings a conflict, merge
--ours and --theirs decide all of them at once, and merge --dry-run only reports them.`,
		Example:           "  aergo conflicts\n  aergo conflicts stock --at sale\n  aergo conflicts --json",
		Args:              checkConflictsArgs,
		ValidArgsFunction: a.Complete(cli.TableNames),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			req.Table = cli.Arg(args, 0)
			return a.Paged(ctx, func() error { return a.listOpenCells(ctx, r, req) })
		}),
	}
	c.Flags().StringVar(&req.At, "at", "", "list what is open at `REV`")
	_ = c.RegisterFlagCompletionFunc("at", a.Complete(cli.RevisionNames))
	return c
}

// checkConflictsArgs accepts at most a table, and recognizes the subcommands that Dolt has.
func checkConflictsArgs(c *cobra.Command, args []string) error {
	switch {
	case len(args) > 1 && args[0] == "cat":
		return cli.Usagef("aergo conflicts TABLE lists what is open in a table", "%s: it has no subcommand cat", c.CommandPath())
	case len(args) > 1 && args[0] == "resolve":
		return cli.Usagef("aergo resolve TABLE KEY --ours or --theirs decides a row", "%s: it has no subcommand resolve", c.CommandPath())
	}
	return cli.ExpectArgs(0, 1)(c, args)
}

func (a Commands) listOpenCells(ctx context.Context, r repo.API, req repo.OpenCellsRequest) error {
	count, example := 0, ""
	err := r.OpenCells(ctx, req, func(c repo.OpenCell) error {
		if a.UI.JSON {
			return a.UI.PrintJSON(shape.OfOpenCell(c))
		}
		if count > 0 {
			a.UI.Printf("\n")
		}
		count++
		if example == "" {
			example = resolveChoices(c)
		}
		a.UI.Printf("%s\n", a.UI.Strong(ui.Clean(cellTitle(c))))
		printSides(a.UI, c, "ours", "theirs")
		return a.UI.Failed()
	})

	switch {
	case err != nil || a.UI.JSON:
	case count == 0:
		a.UI.Note("nothing is open")
	case req.At == "":
		a.UI.Note("%s: decide with aergo resolve, or as in %s", cli.Count(count, "conflict", ""), example)
	}
	return err
}
