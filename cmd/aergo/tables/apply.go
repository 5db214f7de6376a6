package tables

import (
	"context"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
	"aergo/repo/shape"
)

// Apply returns the command aergo apply.
func (a Commands) Apply() *cobra.Command {
	return &cobra.Command{
		Use:   "apply FILE.jsonl|-",
		Short: "Apply changes from a file of JSON lines",
		Long: `Apply changes from JSON lines. Each line is one transaction:

  {"op":"put","table":"accounts","key":"ada","fields":{"balance":10}}
  {"tx":[{"op":"incr",...},{"op":"incr",...}]}

op is put, insert, replace, del, incr, append or remove. key is a text, or an
array of texts for a key of several columns. tx groups operations that apply
together or not at all. If any line fails, nothing changes.

A put to a counter adds the difference from the current number, or from the
number in "saw":{FIELD:NUMBER}. With "exact":true it sets the number instead.`,
		Example:     "  aergo apply changes.jsonl\n  generate | aergo apply -",
		Args:        cli.ExpectArgs(1, 1),
		Annotations: cli.LeavesFiles.Annotations(),
		RunE:        a.InRepository(func(ctx context.Context, r repo.API, args []string) error { return a.apply(ctx, r, args[0]) }),
	}
}

func (a Commands) apply(ctx context.Context, r repo.API, file string) error {
	in, err := a.Input(file)
	if err != nil {
		return err
	}
	defer in.Close()
	a.SetGCPercent(cli.LavishGCPercent)
	p, err := r.ApplyLines(ctx, in)
	if err != nil {
		return cli.InFile(file, err)
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(shape.OfPendingSummary(p))
	}
	cli.NoteWidened(a.UI, p.Grown)
	cli.NoteExceptions(a.UI, p.Exceptions)
	unchanged := ""
	if p.Unchanged > 0 {
		unchanged = ", " + cli.Number(p.Unchanged) + " would change nothing"
	}
	a.UI.Printf("Applied %s to %s%s (%s)\n%s",
		cli.Changes(p.Transactions), p.Branch, unchanged, cli.Uncommitted(p.Pending), cli.CounterLines(p.Counters))
	return nil
}
