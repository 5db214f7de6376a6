package contracts

import (
	"context"
	"encoding/json"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
	"aergo/repo/shape"
)

func (a Commands) contractInterface() *cobra.Command {
	var at string
	c := &cobra.Command{
		Use: "interface NAME", Short: "Print the tables, functions and events of a contract as JSON",
		Long: `Print a contract's interface as JSON: its tables with their rules, its public
functions with their comments, and its events. With --json, print it on one
line.`,
		Example: "  aergo contract interface bank > bank.json",
		Args:    cli.ExpectArgs(1, 1),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			found, err := r.Contract(ctx, args[0], at)
			if err != nil {
				return err
			}
			offered, err := shape.OfInterface(found)
			if err != nil {
				return notCallableError(found.Name)
			}

			enc := json.NewEncoder(a.UI.Out)
			enc.SetEscapeHTML(false)
			if !a.UI.JSON {
				enc.SetIndent("", "  ")
			}
			return enc.Encode(offered)
		}),
	}
	a.RevisionFlag(c, &at, "read the contract at `REV`")
	return c
}

func notCallableError(name string) error {
	return cli.Usagef("name a contract that has functions; aergo contract list shows the contracts and their kinds",
		"contract %s is a merge resolver, and has no functions to call", name)
}
