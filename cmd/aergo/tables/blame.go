package tables

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/ops/display"
	"aergo/repo"
	"aergo/repo/personname"
	"aergo/repo/shape"
	"aergo/table/keytext"
)

// Blame returns the command aergo blame.
func (a Commands) Blame() *cobra.Command {
	var at string
	c := &cobra.Command{
		Use:   "blame TABLE [KEY]",
		Short: "Show who last changed each row, or each field of a row",
		Example: `  aergo blame accounts
  aergo blame accounts ada`,
		Args:              cli.ExpectArgs(1, 2),
		ValidArgsFunction: a.CompleteRow(0, ""),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			if len(args) == 1 {
				return cli.SuggestName(ctx, r, args[0], cli.TableNames, a.blameTable(ctx, r, args[0], at))
			}
			return a.blameRow(ctx, r, args[0], args[1], at)
		}),
	}
	a.RevisionFlag(c, &at, "read the table at `REV` (default: HEAD)")
	return c
}

func (a Commands) blameRow(ctx context.Context, r repo.API, tableName, key, at string) error {
	fields, err := r.Blame(ctx, tableName, key, at)
	if errors.Is(err, repo.ErrNoRow) {
		return cli.WithHint("aergo log "+ui.Clean(tableName)+" -p shows the rows that have changed", err)
	}
	if err != nil {
		return cli.SuggestName(ctx, r, tableName, cli.TableNames, err)
	}
	columns := blameColumns("FIELD", "VALUE")
	columns[0].Whole = true // the names of a wide table's columns often differ only at their ends
	t := a.UI.Table(columns...)
	for _, b := range fields {
		t.Item(shape.OfFieldBlame(b), append([]string{b.Field, cli.Plain(b.Value)}, formatBlame(b)...)...)
	}
	t.Close()
	return nil
}

func (a Commands) blameTable(ctx context.Context, r repo.API, tableName, at string) error {
	return a.Paged(ctx, func() error {
		names, columns := display.NewNamer(r, cmp.Or(at, "HEAD")), blameColumns("KEY")
		hidesKey := !a.UI.JSON && names.HidesKey(ctx, tableName)
		if hidesKey {
			columns = append(columns, ui.Column{Title: "ROW"})
		}
		t := a.UI.Table(columns...)
		defer t.Close()
		return r.BlameTable(ctx, tableName, at, func(b repo.RowBlame) error {
			cells := append([]string{keytext.Format(b.Key)}, formatBlame(b.FieldBlame)...)
			if hidesKey {
				cells = append(cells, names.RowName(ctx, tableName, b.Key).Title)
			}
			t.Item(shape.OfRowBlame(b), cells...)
			return a.UI.Failed()
		})
	})
}

// blameColumns returns the columns with some titles, and then those of formatBlame.
func blameColumns(titles ...string) []ui.Column {
	return lists.Map(append(titles, "COMMIT", "TIME", "AUTHOR", "MESSAGE"), func(title string) ui.Column { return ui.Column{Title: title} })
}

func formatBlame(b repo.FieldBlame) []string {
	if b.IsCutOff {
		return []string{"", "", "", "older than this clone's history; see aergo fetch --unshallow"}
	}
	author := personname.Show(b.Author.Name)
	if b.SignedByHost {
		author += " (signed by the host)"
	}
	return []string{b.Commit.Short(), cli.FormatTime(b.Time), author, cli.FirstLine(b.Note)}
}
