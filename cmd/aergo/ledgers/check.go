package ledgers

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"aergo/bridge/attestor"
	"aergo/bridge/linkcheck"
	"aergo/bridge/links"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
)

func (a Commands) check() *cobra.Command {
	var req linkcheck.Request
	c := &cobra.Command{
		Use:   "check ADDRESS [TABLE]",
		Short: "Test whether another ledger can be linked",
		Long: `Link the ledger at an address from a repository in memory, and report each test:
whether it can be read, whether its proofs hold, who can take its blocks back,
whether TABLE or any table can be quoted, and whether it takes messages from
this repository. Neither ledger is changed.

The name of a link stands for its address. A warning means that a link works,
but promises less. The command fails if a test does.`,
		Example: "  aergo link check aergo://acme.example/orders\n  aergo link check sqlite:bank.db accounts",
		Args:    cli.ExpectArgs(1, 2),
		RunE: a.inClient(func(ctx context.Context, client *links.Client, args []string) error {
			req.Table = cli.Arg(args, 1)
			if err := a.fillCheckAddress(ctx, client, args[0], &req); err != nil {
				return err
			}
			findings, err := linkcheck.Check(ctx, client, req)
			a.printFindings(findings)
			return err
		}),
	}
	c.Flags().StringVar(&req.Branch, "branch", "", "test the branch `NAME` (default: its current branch)")
	return c
}

// fillCheckAddress sets req.Address from typed, which is the name of a link or an address.
func (a Commands) fillCheckAddress(ctx context.Context, c *links.Client, typed string, req *linkcheck.Request) error {
	l, err := c.Link(ctx, typed)
	switch {
	case err == nil:
		req.Address = c.Address(l)
		req.Branch = cmp.Or(req.Branch, l.Branch)
	case !errors.Is(err, links.ErrNoLink):
		return err
	case attestor.HasPassword(typed): // allowed, since a check stores nothing
		req.Address = typed
	default:
		req.Address, err = a.resolveAddress(typed)
		return err
	}
	return nil
}

func (a Commands) printFindings(all []linkcheck.Finding) {
	t := a.UI.Table(ui.Column{Title: "test"}, ui.Column{Title: "result"}, ui.Column{Title: "detail"})
	for _, f := range all {
		detail, _, _ := strings.Cut(f.Detail, "\n")
		t.Item(f, f.Test, string(f.Result), ui.Clean(detail))
	}
	t.Close()
}
