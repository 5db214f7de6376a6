package network

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/net/peer"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/daemon/setting"
)

// TicketJSON holds the ticket that a new node's operator sends to an administrator.
type TicketJSON struct {
	Ticket string `json:"ticket"`
}

const rootHelp = "the folder `DIR` that your daemon will serve and keep its key in"

func newNetworkTicket(a Commands) *cobra.Command {
	var reach reachFlags
	var root, name string
	c := &cobra.Command{
		Use:   "ticket",
		Short: "Print a ticket with your key and your daemon's addresses",
		Long: `Print a ticket: one line with your public key and your daemon's addresses. With
it, an owner can make you a founding delegate, and an administrator can admit
your daemon or replace a delegate whose key is lost. It contains no secret.

Your key and the daemon's key are created if needed. The daemon's key is kept in
the folder that it will serve: --root, or the current folder. Run aergo network
join there later.`,
		Example: "  aergo network ticket --address ben.example:7846\n  aergo network ticket --address 10.0.0.2:7846 --root /srv/aergo --name ben",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			return a.ticket(c.Context(), name, root, reach)
		},
	}
	f := c.Flags()
	reach.add(c)
	f.StringVar(&root, "root", "", rootHelp)
	f.StringVar(&name, "name", "", "use `NAME` in the network (default: your identity's name)")
	return c
}

func (a Commands) ticket(ctx context.Context, name, root string, reach reachFlags) error {
	if reach.isEmpty() {
		return cli.Usagef("usage: aergo network ticket --address HOST:PORT; behind NAT, give --relay or --mdns instead",
			"network ticket: --address is missing; the other nodes need it to reach your daemon")
	}
	if name != "" {
		if err := directory.CheckIdentity(name); err != nil {
			return err
		}
	}
	root, err := a.daemonRoot(root)
	if err != nil {
		return err
	}
	addresses, err := a.nodeAddresses(reach, root, "")
	if err != nil {
		return err
	}
	user, private, err := a.OwnKey(ctx, "")
	if err != nil {
		return err
	}

	t := repo.NewTicket(object.Hash{}, cmp.Or(name, user.Identity), private, addresses[0])
	t.More = addresses[1:]
	return a.UI.Result(TicketJSON{t.String()}, "%s\n", t)
}

// daemonRoot returns the folder that this machine's daemon serves. In order of preference, it uses the path
// that the user typed, the root in the daemon's settings, the parent of the current repository, or the
// working directory.
func (a Commands) daemonRoot(typed string) (string, error) {
	if typed != "" {
		return a.Path(typed)
	}
	settings, all, err := a.daemonSettings("", nil)
	if err != nil {
		return "", err
	}

	stated := slices.ContainsFunc(all, func(s setting.Setting) bool { return s.Name == "root" && s.From != "default" })
	if path, err := a.Find(); err == nil && !stated {
		return filepath.Dir(filepath.Dir(path)), nil
	}
	return settings.Root, nil
}

// readTicket parses the [repo.Ticket] with which a new node asks to join a network. If an address in the
// ticket names no repository, readTicket fills in name, since aergo network join will give that name to the
// node's copy.
func readTicket(typed, name string) (repo.Ticket, error) {
	t, err := repo.ParseTicket(typed)
	if err != nil {
		return t, err
	}

	all := t.Addresses()
	for i, text := range all {
		at, err := peer.ParseAddress(text)
		if err != nil || at.Peer == "" {
			return t, fmt.Errorf("%w: %.300q is not the address of a daemon", repo.ErrBadTicket, text)
		}
		at.Repository = cmp.Or(at.Repository, name)
		all[i] = at.String()
	}
	t.Address, t.More = all[0], all[1:]
	return t, nil
}

func newNetworkAdmit(a Commands) *cobra.Command {
	var message string
	c := &cobra.Command{
		Use:   "admit TICKET",
		Short: "Admit a newcomer's daemon to the network, with read access",
		Long: `Admit a ticket's daemon to a running network, and give its owner read access.
The daemon follows the delegates, and produces blocks only if its owner is
elected. You must be an administrator.`,
		Example: "  aergo network admit cyd,4f0c...",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.withNetwork(c.Context(), func(r directoryAPI, d repo.DirectoryInfo) error {
				return a.admit(c.Context(), r, d, args[0], message)
			})
		},
	}
	c.Flags().StringVarP(&message, "message", "m", "", "describe the change with `MESSAGE`")
	return c
}

func (a Commands) admit(ctx context.Context, r directoryAPI, d repo.DirectoryInfo, ticket, message string) error {
	from := otherNode(d, "")
	t, err := readTicket(ticket, filepath.Base(from.Repository))
	if err != nil {
		return err
	}

	who := directory.Identity{Name: t.Name, Key: t.Key}
	if i := slices.IndexFunc(d.Identities, func(i directory.Identity) bool { return i.Name == t.Name }); i >= 0 {
		who = d.Identities[i]
		if who.Key != t.Key {
			hint := "ask for a ticket with another name: aergo network ticket --name NAME; " +
				"if the same person lost the old key, run aergo network replace NAME --by TICKET"
			return cli.WithHint(hint, fmt.Errorf("identity %s: %w: it has another key", t.Name, directory.ErrNameTaken))
		}
	}
	who.Kind, who.Addresses = directory.Server, t.Addresses()

	changes := []directory.Change{{Add: &who}}
	if !slices.ContainsFunc(d.Grants, func(g directory.Grant) bool { return g.Subject == t.Name }) {
		changes = append(changes, directory.Change{Grant: &directory.Grant{Subject: t.Name, Pattern: "*", May: directory.Read}})
	}
	return a.admitMachine(ctx, r, repo.DirectoryChange{Changes: changes, Message: message}, "Admitted "+t.Name, from)
}

// admitMachine applies a Directory change for a new machine, and prints the command with which the machine
// joins the network. The argument from is the address of the node that the command contacts.
func (a Commands) admitMachine(ctx context.Context, r directoryAPI, req repo.DirectoryChange, done string, from peer.Address) error {
	if err := a.changeDirectoryOf(ctx, r, req, done); err != nil || a.UI.JSON {
		return err
	}
	a.UI.Printf("On the new machine, run this in the folder where the ticket was created:\n  %s\n", ui.Clean(joinCommand(from.String())))
	return nil
}

func newNetworkReplace(a Commands) *cobra.Command {
	var ticket, message string
	c := &cobra.Command{
		Use:   "replace NAME --by TICKET",
		Short: "Replace a delegate's lost key and address",
		Long: `Replace the key and addresses of a delegate whose key or disk is lost. The new
machine prints its ticket with aergo network ticket. The delegate keeps its
permissions, tokens and votes. The old key is invalid at once, and the new key
takes the seat at the next election.

You must be an administrator, and enough other delegates must be online to make
a block final.`,
		Example: "  aergo network replace dee --by dee,4f0c...",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.withNetwork(c.Context(), func(r directoryAPI, d repo.DirectoryInfo) error {
				return a.replace(c.Context(), r, d, args[0], ticket, message)
			})
		},
	}
	c.Flags().StringVar(&ticket, "by", "", "the new machine's `TICKET`")
	c.Flags().StringVarP(&message, "message", "m", "", "describe the change with `MESSAGE`")
	_ = c.MarkFlagRequired("by")
	return c
}

func (a Commands) replace(ctx context.Context, r directoryAPI, d repo.DirectoryInfo, name, ticket, message string) error {
	i := slices.IndexFunc(d.Candidates, func(c directory.Candidate) bool { return c.Name == name })
	if i < 0 {
		return cli.WithHint("aergo network status lists the delegates", fmt.Errorf("candidate %q: %w", name, directory.ErrUnknown))
	}

	from := otherNode(d, name)
	t, err := readTicket(ticket, filepath.Base(from.Repository))
	if err != nil {
		return err
	}
	return a.admitMachine(ctx, r, repo.DirectoryChange{Message: message, Changes: []directory.Change{
		{Replace: &directory.Identity{Name: name, Key: t.Key, Addresses: t.Addresses()}},
		{Candidate: &directory.Candidate{Name: name, Anchor: t.Anchor, Resigned: d.Candidates[i].Resigned && !d.Candidates[i].IsSuspended()}},
	}}, fmt.Sprintf("%s has the key %s", name, t.Key.Short()), from)
}

// otherNode returns the address of a candidate whose name is not except, or a placeholder if there is none.
func otherNode(d repo.DirectoryInfo, except string) peer.Address {
	for _, i := range d.Identities {
		if i.Name == except || !slices.ContainsFunc(d.Candidates, func(c directory.Candidate) bool { return c.Name == i.Name && !c.Resigned }) {
			continue
		}
		for _, text := range i.Addresses {
			if at, err := peer.ParseAddress(text); err == nil && at.Repository != "" {
				return at
			}
		}
	}
	return peer.Address{HostPort: "HOST:PORT", Repository: "NAME"}
}
