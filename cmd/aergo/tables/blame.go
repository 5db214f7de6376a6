package tables

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/shape"
)

// Blame returns the command aergo blame.
func (a Commands) Blame() *cobra.Command {
	var at string
	c := &cobra.Command{
		Use:               "blame TABLE KEY",
		Short:             "Show who last changed each field of a row",
		Example:           "  aergo blame accounts ada",
		Args:              cli.ExpectArgs(2, 2),
		ValidArgsFunction: a.CompleteRow(0, ""),
		RunE:              func(c *cobra.Command, args []string) error { return a.blame(c.Context(), args[0], args[1], at) },
	}
	a.RevisionFlag(c, &at, "read the row at `REV` (default: HEAD)")
	return c
}

func (a Commands) blame(ctx context.Context, tableName, key, at string) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		list, err := r.Blame(ctx, tableName, key, at)
		if errors.Is(err, repo.ErrNoRow) {
			return cli.WithHint("aergo log "+ui.Clean(tableName)+" -p shows the rows that have changed", err)
		}
		if err != nil {
			return cli.SuggestName(ctx, r, tableName, cli.TableNames, err)
		}
		t := a.UI.Table(ui.Column{Title: "FIELD"}, ui.Column{Title: "VALUE"}, ui.Column{Title: "COMMIT"},
			ui.Column{Title: "TIME"}, ui.Column{Title: "AUTHOR"}, ui.Column{Title: "MESSAGE"})
		for _, b := range list {
			author := b.Author.Name
			if b.SignedByHost {
				author += " (signed by the host)"
			}
			t.Item(shape.OfFieldBlame(b), b.Field, cli.Plain(b.Value), b.Block.Short(), cli.FormatTime(b.Time), author, cli.FirstLine(b.Note))
		}
		t.Close()
		return nil
	})
}
