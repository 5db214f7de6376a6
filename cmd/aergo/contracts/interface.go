package contracts

import (
	"encoding/json"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
	"aergo/repo/shape"
)

func (a Commands) contractInterface() *cobra.Command {
	var at string
	c := &cobra.Command{
		Use: "interface NAME", Short: "Print the tables, functions and events of a contract as JSON",
		Long: `Print what a contract offers, as JSON: its tables with their rules, the functions that others may
call with their comments, and its events. With --json it is one line.`,
		Example: "  aergo contract interface bank > bank.json",
		Args:    cli.Wants(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.WithRepository(c.Context(), func(r repo.Door) error {
				found, err := r.Contract(c.Context(), args[0], at)
				if err != nil {
					return err
				}
				return a.printInterface(found)
			})
		},
	}
	c.Flags().StringVar(&at, "at", "", "as of `REV`")
	_ = c.RegisterFlagCompletionFunc("at", a.Complete(cli.RevisionNames))
	return c
}

func (a Commands) printInterface(c repo.Contract) error {
	offered, err := shape.OfInterface(c)
	if err != nil {
		return cli.Usagef("aergo contract list shows the contracts and their kinds", "contract %s has rules for merges, and no functions to call", c.Name)
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(offered)
	}

	var text strings.Builder
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(offered); err != nil {
		return err
	}
	return a.UI.Printf("%s", text.String())
}
