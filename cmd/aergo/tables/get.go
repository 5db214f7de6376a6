package tables

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/shape"
	rowkey "aergo/repo/state/key"
	"aergo/table/keytext"
)

// Get returns the command aergo get.
func (a Commands) Get() *cobra.Command {
	var at string
	c := &cobra.Command{
		Use:   "get TABLE KEY [FIELD]",
		Short: "Print a row, or one of its fields",
		Long: `Print a row, including uncommitted changes or as it was at a revision. With
FIELD, print only that field's value.`,
		Example:           "  aergo get accounts ada\n  aergo get accounts ada balance --at master~3",
		Args:              cli.ExpectArgs(2, 3),
		ValidArgsFunction: a.CompleteRow(1, ""),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			return a.get(ctx, r, args[0], args[1], cli.Arg(args, 2), at)
		}),
	}
	a.RevisionFlag(c, &at, cli.AtUsage)
	return c
}

func (a Commands) get(ctx context.Context, r repo.API, tableName, key, field, at string) error {
	row, err := r.Get(ctx, tableName, key, at)
	if errors.Is(err, repo.ErrNoRow) && problem.HintOf(err) == "" { // keep the better hint for a table that was split
		return cli.WithHint("aergo ls "+ui.Clean(tableName)+" shows the rows", err)
	}
	if err != nil {
		return cli.SuggestName(ctx, r, tableName, cli.TableNames, err)
	}
	if field != "" {
		return a.printField(ctx, r, row, field)
	}
	if a.UI.JSON {
		if row, err = repo.WholeRow(ctx, r, row); err != nil {
			return err
		}
		tuple, err := rowkey.Encode(row.Key...)
		if err != nil {
			return err
		}
		line, err := format.AppendRowJSON(nil, tuple, row.Data)
		if err != nil {
			return err
		}
		a.UI.PrintRaw(string(line) + "\n")
		return nil
	}
	t := a.UI.Table(ui.Column{}, ui.Column{})
	for _, f := range row.Fields {
		t.Row(f.Name, cli.Plain(f.Enc))
	}
	t.Close()
	return nil
}

// printField prints the value of one field. It is unescaped, for scripts, unless the output is a terminal.
func (a Commands) printField(ctx context.Context, r repo.API, row repo.Row, name string) (err error) {
	for _, f := range row.Fields {
		if f.Name != name {
			continue
		}
		if f.Enc, err = r.ReadValue(ctx, f.Enc); err != nil {
			return err
		}
		if a.UI.JSON {
			a.UI.PrintRaw(string(shape.Value(f.Enc)) + "\n")
			return nil
		}
		text := cli.Plain(f.Enc)
		if a.UI.IsTerminal {
			text = ui.Clean(text)
		}
		a.UI.PrintRaw(text + "\n")
		return nil
	}
	return cli.WithHint("aergo get "+row.Table+" "+keytext.Format(row.Key)+" shows its fields", noFieldError{row, name})
}

// noFieldError says that a row has no such field.
type noFieldError struct {
	row  repo.Row
	name string
}

func (e noFieldError) Error() string {
	return "row " + cli.RowName(e.row.Table, e.row.Key) + " has no field " + e.name
}

// Is makes a missing field match repo.ErrNoRow.
func (e noFieldError) Is(target error) bool { return target == repo.ErrNoRow }
