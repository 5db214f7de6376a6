package merges

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
	"aergo/repo/shape"
)

// Excluded returns the command aergo excluded.
func (a Commands) Excluded() *cobra.Command {
	var all bool
	list := &cobra.Command{
		Use:               "list [REV]",
		Short:             "List the unresolved excluded transactions; -v shows why",
		Args:              cli.ExpectArgs(0, 1),
		ValidArgsFunction: a.Complete(cli.RevisionNames),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			return a.listExcluded(ctx, r, cli.Arg(args, 0), all)
		}),
	}
	show := &cobra.Command{
		Use:   "show TX",
		Short: "Show a transaction and its conflicts",
		Long: `Show what a transaction does, and its conflicts on each branch that excluded it.
Each conflict has its reason and three values, with their authors: base is the
value before both sides changed it, local is the branch's value, and other is
the transaction's.`,
		Example: "  aergo excluded show 3f2a9c1e.17",
		Args:    cli.ExpectArgs(1, 1),
		RunE:    func(c *cobra.Command, args []string) error { return a.why(c.Context(), args[0], true) },
	}
	c := cli.NewGroup("excluded",
		"List, replay or drop the changes that merges excluded", `List, replay or drop the transactions that merges excluded because of a
conflict. Without a subcommand, list the unresolved ones.

For a conflicting cell, replay takes their value and drop keeps yours. replay
--set alters a transaction that cannot be replayed as it is. aergo conflicts and
aergo resolve do the same by row and field.`, list, show, newReplay(a), newDrop(a))
	for _, of := range []*cobra.Command{c, list} {
		of.Flags().BoolVar(&all, "all", false, "also list resolved transactions")
	}
	c.Example = "  aergo excluded\n  aergo excluded show 3f2a9c1e.17\n  aergo excluded replay 3f2a9c1e.17 --set price=12\n  aergo excluded drop --all"
	c.RunE = list.RunE
	return c
}

func newDrop(a Commands) *cobra.Command {
	var all bool
	var message string
	c := &cobra.Command{
		Use:   "drop TX|BATCH | --all",
		Short: "Discard excluded transactions, keeping your values",
		Args:  cli.ExpectArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) error {
			what, err := namedOrAll(c, args, all)
			if err != nil {
				return err
			}
			return a.drop(c.Context(), what, message)
		},
	}
	c.Flags().BoolVar(&all, "all", false, "select all excluded transactions")
	c.Flags().StringVarP(&message, "message", "m", "", "use `MESSAGE` as the commit message")
	return c
}

func (a Commands) drop(ctx context.Context, what, message string) error {
	about := mergeReport{source: cmp.Or(what, "the excluded changes"), action: dropWords()}
	return a.runOrder(ctx, about, func(ctx context.Context, r repo.API) (repo.MergeResult, error) {
		return r.DropExcluded(ctx, what, message)
	})
}

// namedOrAll returns the transaction or batch that args names, or "" for --all. Exactly one of the two must
// be given.
func namedOrAll(c *cobra.Command, args []string, all bool) (string, error) {
	if all == (len(args) == 1) {
		return "", cli.Usagef("usage: "+c.UseLine(), "%s: name a transaction or a batch, or give --all", c.CommandPath())
	}
	return cli.Arg(args, 0), nil
}

func (a Commands) listExcluded(ctx context.Context, r repo.API, at string, all bool) error {
	return a.Paged(ctx, func() error {
		if a.UI.Verbose {
			return a.listConflicts(ctx, r, at, all)
		}
		var list []repo.Exclusion
		err := r.Excluded(ctx, at, func(x repo.Exclusion) error {
			if all || !x.Decided {
				list = append(list, x)
			}
			return nil
		})
		if err != nil {
			return err
		}
		shape.NameFields(ctx, r, list)
		if a.UI.JSON {
			for _, x := range shape.OfExclusions(list) {
				_ = a.UI.PrintJSON(x) // Failed returns the first error
			}
			return a.UI.Failed()
		}
		if len(list) == 0 {
			a.UI.Note("no changes are excluded")
		}
		names := cli.NewChangeNames(ctx, r)
		cli.PrintExclusions(a.UI, names, list, 0)
		if open := slices.IndexFunc(list, func(x repo.Exclusion) bool { return !x.Decided }); open >= 0 && at == "" {
			a.UI.Note("for details, run aergo excluded show %s; to resolve the conflicts, run aergo resolve", names.Of(list[open].Transaction))
		}
		return nil
	})
}
