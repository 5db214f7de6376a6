package merges

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/ops/rewrite"
	"aergo/repo"
	"aergo/repo/shape"
)

const changeIDHelp = `A CHANGE is one edit of a commit, such as 3f2a9c1e.17. aergo show and aergo
conflicts print these names.`

// CherryPick returns the command aergo cherry-pick.
func (a Commands) CherryPick() *cobra.Command {
	var message string
	c := &cobra.Command{
		Use:   "cherry-pick COMMIT|CHANGE",
		Short: "Apply a commit or a single change from another branch",
		Long: `Apply a commit, or a part of one, to the current branch, with its author's
signature. If any part conflicts, or is in a conflict on this branch, nothing
is applied.

` + changeIDHelp,
		Example: "  aergo cherry-pick 3f2a9c1e.17\n  aergo cherry-pick feature~1",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.runOrder(c.Context(), mergeReport{source: args[0], action: pickWords()},
				func(ctx context.Context, r repo.API) (repo.MergeResult, error) {
					return r.CherryPick(ctx, args[0], message)
				})
		},
	}
	c.Flags().StringVarP(&message, "message", "m", "", "use `MESSAGE` as the commit message")
	return c
}

// runOrder runs an API call that brings transactions to a branch, and prints its report.
func (a Commands) runOrder(ctx context.Context, about mergeReport, call func(context.Context, repo.API) (repo.MergeResult, error)) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		m, err := call(ctx, r)
		if err != nil && !errors.Is(err, repo.ErrConflict) {
			return err
		}
		about.refused, about.names = err != nil, cli.NewChangeNames(ctx, r)
		return cmp.Or(a.printMerged(m, about), cli.WithHint(orderHint(m, about.names), err))
	})
}

// RevertedJSON is the result of aergo revert.
type RevertedJSON struct {
	cli.CommittedJSON
	Kept []KeptJSON `json:"kept,omitempty"`
}

// KeptJSON is a transaction that a revert has skipped.
type KeptJSON struct {
	Transaction string          `json:"tx"`
	Reason      string          `json:"reason"`
	Table       string          `json:"table"` // Table, Key and Field are empty if no row has changed since
	Key         json.RawMessage `json:"key"`
	Field       string          `json:"field"`
}

// Revert returns the command aergo revert.
func (a Commands) Revert() *cobra.Command {
	var message string
	var keep bool
	c := &cobra.Command{
		Use:   "revert COMMIT|CHANGE|FROM..TO",
		Short: "Reverse earlier changes with a new commit",
		Long: `Reverse a commit, or a part of one, with a new commit: increments are
subtracted, and other values are set back. FROM..TO names the commits after
FROM, up to and including TO.

` + changeIDHelp + `

If any affected cell has changed since, nothing is reverted. With
--keep-changed, its whole transaction stays and the others are reverted.`,
		Example: "  aergo revert master~2\n  aergo revert 3f2a9c1e.17 -m \"Paid twice\"\n  aergo revert 3f2a9c1e --keep-changed",
		Args:    cli.ExpectArgs(1, 1),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			done, err := revert(ctx, r, args[0], message, keep)
			if err != nil {
				return err
			}
			return a.printReverted(ctx, r, args[0], done)
		}),
	}
	c.Flags().StringVarP(&message, "message", "m", "", "use `MESSAGE` as the commit message")
	c.Flags().BoolVar(&keep, "keep-changed", false, "skip changes whose rows have changed since, and list them")
	return c
}

func revert(ctx context.Context, r repo.API, what, message string, keep bool) (repo.RevertResult, error) {
	if keep {
		return r.RevertUnchanged(ctx, what, message)
	}
	done, err := r.Revert(ctx, what, message)
	if errors.Is(err, repo.ErrConflict) && !errors.Is(err, rewrite.ErrMigration) {
		err = cli.WithHint("aergo blame TABLE KEY shows who changed it since; aergo revert --keep-changed "+what+" reverts any other transactions", err)
	}
	return repo.RevertResult{CommitResult: done}, err
}

func (a Commands) printReverted(ctx context.Context, r repo.API, what string, done repo.RevertResult) error {
	if a.UI.JSON {
		out := RevertedJSON{CommittedJSON: cli.CommittedShape(done.CommitResult)}
		for _, k := range done.Kept {
			out.Kept = append(out.Kept, KeptJSON{shape.TxID(k.Transaction), k.Why, k.Table, shape.Key(k.Key), k.Field})
		}
		return a.UI.PrintJSON(out)
	}
	kept := ""
	if len(done.Kept) > 0 {
		kept = fmt.Sprintf("; %s kept", cli.Number(len(done.Kept)))
	}
	a.UI.Printf("Reverted %s on %s as %s: %s%s\n",
		what, done.Branch, done.Block.Short(), tables.DescribeCommit(ctx, r, done.CommitResult), kept)
	names := cli.NewChangeNames(ctx, r)
	t := a.UI.Table(ui.Column{Title: "CHANGE"}, ui.Column{Title: "REASON"}, ui.Column{Title: "ROW"}, ui.Column{Title: "FIELD"})
	for _, k := range done.Kept {
		row := ""
		if k.Table != "" {
			row = cli.RowName(k.Table, k.Key)
		}
		t.Row(names.Of(k.Transaction), k.Why, a.UI.Named(row), k.Field)
	}
	t.Close()
	return nil
}
