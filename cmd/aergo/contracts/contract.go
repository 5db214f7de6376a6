package contracts

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/contracts"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/table"
)

// Contract returns the command aergo contract.
func (a Commands) Contract() *cobra.Command {
	c := &cobra.Command{
		Use:   "contract",
		Short: "Manage contracts: functions, rules and merge resolvers",
		Long: `Manage contracts: SQL programs that are stored in the repository and give the
same result for everyone. A contract has tables with rules, and functions for
aergo call:

  CREATE TABLE accounts (id TEXT PRIMARY KEY,
    balance DECIMAL CHECK (balance >= 0));
  CREATE FUNCTION pay(account TEXT, amount DECIMAL) AS
    UPDATE accounts SET balance = balance + amount WHERE id = account;
  END;

A contract can also be a resolver, which resolves merge conflicts automatically.
A branch gets its resolver when it is created, with aergo branch NAME
--merge-logic=NAME, and keeps it.

  on stock.count: ours + theirs - base;`,
		Example: "  aergo contract new bank\n  aergo contract test bank.sql\n  aergo contract set bank bank.sql\n  aergo commit -m 'A bank'",
		Args:    cli.ExpectArgs(0, 0),
	}
	var at string
	list := &cobra.Command{
		Use: "list", Short: "List the contracts", Args: cli.ExpectArgs(0, 0),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, _ []string) error { return a.listContracts(ctx, r, at) }),
	}
	c.RunE = list.RunE
	var raw bool
	show := &cobra.Command{
		Use: "show NAME", Short: "Show the source of a contract", Args: cli.ExpectArgs(1, 1),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			return a.showContract(ctx, r, args[0], at, raw)
		}),
	}
	show.Flags().BoolVar(&raw, "raw", false, "print the stored file byte for byte")
	for _, sub := range []*cobra.Command{list, show} {
		a.RevisionFlag(sub, &at, "read the contract at `REV`")
	}
	set := &cobra.Command{
		Use: "set NAME FILE [MESSAGE]", Short: "Check a contract and store it under a name", Args: cli.ExpectArgs(2, 3),
		Long: `Store a contract under a name, if it is valid and its test cases pass.

The file can also be a WebAssembly module with CosmWasm's interface. MESSAGE is
passed to its instantiate function if the contract is new, and to migrate if it
replaces another module. The default is {}.`,
		Example: "  aergo contract set bank bank.sql\n  aergo contract set counter counter.wasm '{\"count\":0}'",
		RunE: func(c *cobra.Command, args []string) error {
			return a.setContract(c.Context(), args[0], args[1], cli.Arg(args, 2))
		},
	}
	c.AddCommand(list, show, a.new(), set, a.test(), a.client(), a.contractInterface(), a.closeCommand(true), a.closeCommand(false))
	return c
}

func (a Commands) listContracts(ctx context.Context, r repo.API, at string) error {
	t := a.UI.Table(ui.Column{}, ui.Column{}, ui.Column{}, ui.Column{})
	found := false
	err := r.Contracts(ctx, at, func(c repo.Contract) error {
		found = true
		t.Item(shape.OfContract(c), c.Name, c.Hash.Short(), cli.Count(len(c.Source), "byte", ""), describeKind(c))
		return nil
	})
	if err != nil {
		return err
	}
	if !found {
		a.UI.Note("there are no contracts; add one with aergo contract set NAME FILE")
	}
	t.Close()
	return nil
}

func (a Commands) showContract(ctx context.Context, r repo.API, name, at string, raw bool) error {
	c, err := r.Contract(ctx, name, at)
	if err != nil {
		return err
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(shape.OfSource(c))
	}
	if raw {
		a.UI.PrintRaw(string(c.Source))
		return nil
	}
	for line := range strings.Lines(c.Text()) {
		a.UI.Printf("%s\n", ui.Clean(strings.ReplaceAll(strings.TrimRight(line, "\r\n"), "\t", "  ")))
	}
	return nil
}

func (a Commands) setContract(ctx context.Context, name, file, message string) error {
	source, err := a.readSource(file)
	if err != nil {
		return err
	}
	return a.WithRepository(ctx, func(r repo.API) error {
		before, err := closedNames(ctx, r)
		if err != nil {
			return err
		}
		p, err := r.SetContractWith(ctx, name, []byte(source.Text), message)
		if err != nil {
			return source.Explain(err)
		}
		if err := a.noteClosed(ctx, r, name, before); err != nil {
			return err
		}
		schema := func(name string) (*table.Schema, error) { return r.Schema(ctx, name, "") }
		a.noteWarnings(source, contracts.FindComputedKeys([]byte(source.Text), schema))
		if p.Transactions == 0 {
			return a.UI.Result(shape.OfPendingSummary(p), "Contract %s is unchanged\n", ui.Clean(name))
		}
		return a.UI.Result(shape.OfPendingSummary(p), "Stored contract %s on %s (%s)\n",
			ui.Clean(name), p.Branch, cli.Uncommitted(p.Pending))
	})
}
