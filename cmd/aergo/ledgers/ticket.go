package ledgers

import (
	"cmp"
	"context"
	"path/filepath"

	"github.com/spf13/cobra"

	"aergo/bridge/attestor"
	"aergo/bridge/links"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/contract/link"
	"aergo/net/peer"
)

// TicketJSON is the result of aergo link ticket.
type TicketJSON struct {
	Ticket  string `json:"ticket"`
	Address string `json:"address"`
}

func (a Commands) ticket() *cobra.Command {
	var address string
	c := &cobra.Command{
		Use:   "ticket",
		Short: "Print the line with which another ledger links this one",
		Long: `Print a ticket: one public line with this ledger's address, whom to trust for
it, and the keys with which you and this node read other ledgers.

Two administrators swap tickets, and each runs aergo link add NAME TICKET. That
makes all the grants with which their daemons relay messages both ways.`,
		Example: "  aergo link ticket\n  aergo link ticket --address https://tables.example.org/orders",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    a.inClient(func(ctx context.Context, c *links.Client, _ []string) error { return a.printTicket(ctx, c, address) }),
	}
	c.Flags().StringVar(&address, "address", "", "others reach it at `ADDRESS` (default: the node's address, or the folder)")
	return c
}

func (a Commands) printTicket(ctx context.Context, c *links.Client, address string) error {
	path, err := a.Find()
	if err != nil {
		return err
	}
	folder := filepath.Dir(path)
	node, err := c.FindNode(ctx)
	switch {
	case err != nil:
		return err
	case address != "":
		address, err = a.resolveAddress(address)
	case node != nil:
		address, err = addressOfNode(node, folder)
	}
	if err != nil {
		return err
	}

	t, err := c.IssueTicket(ctx, folder, cmp.Or(address, folder))
	if err != nil {
		return err
	}
	return a.UI.Result(TicketJSON{t.String(), t.Address}, "%s\n", t)
}

// addressOfNode returns the address of the repository in a node's folder.
func addressOfNode(node *directory.Identity, folder string) (string, error) {
	for _, typed := range node.Addresses {
		if at, err := peer.ParseAddress(typed); err == nil {
			at.Repository = cmp.Or(at.Repository, filepath.Base(folder))
			return at.String(), nil
		}
	}
	return "", cli.Usagef("add --address aergo://HOST:PORT/REPOSITORY", "the Directory has no address for this node")
}

// parseTicket parses a ticket, the line that aergo link ticket prints in the other ledger. It rejects the
// options whose values the ticket already determines, such as whom to trust.
func (o *addOptions) parseTicket(text string) (*links.Ticket, error) {
	t, ok := links.ParseTicket(text)
	if !ok || attestor.HasPassword(t.Address) {
		return nil, cli.Usagef("copy the whole line that aergo link ticket prints in the other ledger", "this is not a ticket for a link")
	}
	witnesses, err := o.witnesses.trust()
	isDirect := o.tree.index == "" && o.tree.called == "" && len(o.tree.via) == 0
	if err != nil || witnesses.NeedsWitnesses() || !isDirect || o.trust != (trustFlags{}) || o.proof != "" || o.Branch != "" {
		return nil, cli.Usagef("leave them out", "a ticket says whom to trust, and takes no options but --depth, --delay and --max-age")
	}
	return t, nil
}

func (a Commands) acceptTicket(ctx context.Context, c *links.Client, l *link.Link, t *links.Ticket) error {
	granted, err := c.AcceptTicket(ctx, l, t)
	if err != nil {
		return err
	}
	if l, err = c.Link(ctx, l.Name); err != nil {
		return err
	}

	for _, g := range granted {
		a.UI.Note("granted %s access to %s", g.May, ui.Clean(g.Subject))
	}
	if !t.Trust.Directory.IsZero() {
		a.UI.Note("the writers of %s sign its commits, so the link trusts each of them too", l.Name)
	}
	if l.ID.IsZero() {
		a.UI.Note("the link starts once %s has added this ledger's ticket; aergo link shows what it waits for", l.Name)
	}
	a.UI.Note("to relay for it, run aergo daemon with --links for this repository")
	return a.printLink(ctx, c, l, "Linked %s%s", l.Name, formatPosition(l))
}
