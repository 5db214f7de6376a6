package contracts

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/contract/languages"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/table"
)

// closeCommand returns the command "aergo contract close" if closed is true, and "aergo contract open"
// otherwise.
func (a Commands) closeCommand(closed bool) *cobra.Command {
	c := &cobra.Command{
		Use: "open NAME", Short: "Let every writer change a contract again", Args: cli.ExpectArgs(1, 1),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			return a.close(ctx, r, args[0], closed)
		}),
	}
	if closed {
		c.Use, c.Short = "close NAME", "Let only administrators change a contract"
	}
	return c
}

func (a Commands) close(ctx context.Context, r repo.API, name string, closed bool) error {
	c, err := r.Contract(ctx, name, "")
	if err != nil {
		return err
	}
	if !c.IsProgram() {
		return cli.Usagef("name a contract that has functions; aergo contract list shows the contracts and their kinds",
			"contract %s is a merge resolver, and cannot be closed or opened", name)
	}
	if c.Language == languages.First {
		return cli.Usagef("store it again with aergo contract set "+name+" FILE; the repository may need aergo upgrade first",
			"contract %s is stored in the first edition of the contract language, so it cannot be closed or opened", name)
	}

	p, err := r.Apply(ctx, "contract", [][]table.Spec{{c.Closing(closed)}})
	if err != nil {
		return err
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(shape.OfPendingSummary(p))
	}
	if c, err = r.Contract(ctx, name, ""); err != nil {
		return err
	}

	is := "open"
	if c.Closed {
		is = "closed"
	}
	if c.Closed && !closed {
		a.UI.Note("the contract stays closed because it has closed tables; set a version without CLOSED")
	}
	a.UI.Printf("Contract %s is %s on %s (%s)\n", ui.Clean(name), is, p.Branch, cli.Uncommitted(p.Pending))
	return nil
}

// describeKind returns a contract's kind and status, as aergo contract list shows them.
func describeKind(c repo.Contract) string {
	kind := c.Kind
	if c.IsProgram() && c.Language == languages.First {
		kind += ", first edition"
	}
	if c.IsModule() {
		kind += ", WebAssembly"
	}
	if c.Closed {
		kind += ", closed"
	}
	if c.Waits != "" {
		kind += ", waits for its upgrade " + ui.Clean(c.Waits)
	}
	return kind
}

// closedNames returns the names of the closed contracts.
func closedNames(ctx context.Context, r repo.API) (names []string, err error) {
	err = r.Contracts(ctx, "", func(c repo.Contract) error {
		if c.Closed {
			names = append(names, c.Name)
		}
		return nil
	})
	return names, err
}

// noteClosed prints a note for each contract that has just been closed because the contract named caller
// calls it. Only an administrator can change a closed contract. before lists the contracts that were already
// closed.
func (a Commands) noteClosed(ctx context.Context, r repo.API, caller string, before []string) error {
	now, err := closedNames(ctx, r)
	for _, name := range now {
		if name != caller && !slices.Contains(before, name) {
			a.UI.Note("closed contract %s, because %s calls it: only an administrator can change it now", ui.Clean(name), ui.Clean(caller))
		}
	}
	return err
}
