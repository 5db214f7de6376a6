package network

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/net/peer"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store/backend"
)

// NetworkFoundedJSON is a network that has just been founded.
type NetworkFoundedJSON struct {
	DirectoryChangedJSON
	Delegates []string    `json:"delegates"`
	Trust     object.Hash `json:"trust"` // for verify-proof --delegates
}

// foundOptions holds the arguments and flags for founding a network.
type foundOptions struct {
	repo.FoundRequest
	reach   reachFlags
	root    string
	tickets []string
}

func newNetworkInit(a Commands) *cobra.Command {
	var req foundOptions
	var options settingOptions
	c := &cobra.Command{
		Use:   "init",
		Short: "Hand this repository over to delegates, including you",
		Long: `Hand this repository over to a network of delegates, including you. This cannot
be undone. From then on, daemons produce all commits, and nothing changes here
without one. The delegates can vote for other settings later with aergo network
change.

The other founding delegates send you the output of aergo network ticket; later
delegates are elected. If there are others, give the address at which they can
reach your daemon. The daemon serves the repository's parent folder, unless
--root names another.

The default engine, instant, makes a commit final in tens of milliseconds
between nearby machines. dpos takes about two seconds with four delegates, and
suits many or distant ones.

If the ledger was created with aergo init --settings, the network gets the
settings of that file, and its lines with $founder apply to each delegate.`,
		Example: "  aergo network init\n  aergo network init --address ada.example:7846 --delegate ben,4f0c...",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			if len(req.tickets) > 0 && req.reach.isEmpty() {
				return cli.Usagef("usage: aergo network init --address HOST:PORT",
					"network init: --address is missing; the other delegates need it to reach your daemon")
			}
			return a.foundNetwork(c.Context(), req, func(base []directory.Setting) (directory.Network, error) {
				options.base = base
				return options.foundingParams(a, c, admin.DefaultSlot, 1+len(req.tickets))
			})
		},
	}
	f := c.Flags()
	f.StringVar(&options.engine, "engine", admin.DefaultEngine, engineHelp())
	f.DurationVar(&options.slot, "slot", 0,
		"allow `TIME` to produce and distribute each block (default: 300ms with instant, else 250ms)")
	f.IntVar(&options.seats, "seats", 0, "elect at most `N` delegates (default: 7, or the number of founders)")
	f.StringVar(&options.file, "settings", "", settingsHelp)
	req.reach.add(c)
	f.StringVar(&req.root, "root", "", rootHelp)
	f.Uint64Var(&req.Tokens, "tokens", foundTokens, "give each delegate `N` tokens, which it stakes for itself")
	f.StringVarP(&req.Message, "message", "m", "", "describe the change with `MESSAGE`")
	// A ticket contains commas, so this cannot be a StringSlice.
	f.StringArrayVar(&req.tickets, "delegate", nil, "add a founding delegate by its `TICKET` (repeatable)")
	return c
}

// foundNetwork hands the repository over to delegates. params derives the network's parameters from the
// settings in the ledger's founding file.
func (a Commands) foundNetwork(ctx context.Context, req foundOptions, params func([]directory.Setting) (directory.Network, error)) error {
	path, err := a.Find()
	if err != nil {
		return err
	}
	store, err := backend.StoreOf(path)
	if err != nil {
		return err
	}
	if store != nil {
		return cli.Usagef("make a copy on a disk and hand that over: aergo clone "+store.String()+" DIR",
			"network: a repository in an object store cannot be handed over to delegates")
	}
	if err := a.completeAddresses(&req, filepath.Dir(path)); err != nil {
		return err
	}

	return a.WithRepository(ctx, func(r repo.API) error {
		d, err := r.Directory(ctx)
		if err != nil {
			return err
		}
		file := &admin.FoundingFile{}
		if d.Upstream.IsZero() { // a clone's founding file describes its origin's network
			if file, err = admin.ParseFoundingFile(d.FoundingFile); err != nil {
				return err
			}
		}
		if req.Network, err = params(file.Network); err != nil {
			return err
		}

		owner := directory.Identity{Name: d.Owner.Name, Key: d.Owner.Key}
		for _, i := range d.Identities {
			if i.Name == owner.Name {
				owner.Roles = i.Roles
			}
		}
		names, err := foundersOf(owner, req.Delegates)
		if err != nil {
			return err
		}

		out, err := r.ChangeDirectory(ctx, req.Change(owner))
		if err != nil {
			return err
		}
		n, err := r.Network(ctx)
		if err != nil {
			return err
		}
		if a.UI.JSON {
			return a.UI.PrintJSON(NetworkFoundedJSON{DirectoryChangedShape(out), names, n.Trust})
		}
		if d, err = r.Directory(ctx); err != nil { // the founding file may have granted more
			return err
		}
		a.printFounded(req, names, delegatesWithoutGrants(d, names[1:]), n.Trust)
		return nil
	})
}

// completeAddresses fills in req's daemon root, and the full addresses of the owner and of the other
// delegates, for the repository in dir.
func (a Commands) completeAddresses(req *foundOptions, dir string) (err error) {
	for _, text := range req.reach.addresses { // the repository name in a full address determines the root
		at, _ := peer.ParseAddress(text)
		if root, named := strings.CutSuffix(dir, string(filepath.Separator)+filepath.FromSlash(at.Repository)); named && req.root == "" {
			req.root = root
		}
	}
	if req.root, err = a.daemonRoot(req.root); err != nil {
		return err
	}
	name, err := filepath.Rel(req.root, dir)
	if (err != nil || name == "." || !filepath.IsLocal(name)) && !req.reach.isEmpty() {
		return cli.Usagef("name a folder that contains the repository, as in aergo network init --root "+filepath.Dir(dir),
			"network init: the repository is not inside the daemon's root, %s", req.root)
	}

	for _, typed := range req.tickets {
		t, err := readTicket(typed, filepath.Base(dir))
		if err != nil {
			return err
		}
		req.Delegates = append(req.Delegates, t)
	}
	req.Addresses, err = a.nodeAddresses(req.reach, req.root, filepath.ToSlash(name))
	if err != nil {
		return err
	}
	return checkDaemons(req.Addresses, req.Delegates)
}

// checkDaemons returns an error if two delegates would use the same daemon key, which happens if their
// tickets (from aergo network ticket) were created in the same folder.
func checkDaemons(own []string, others []repo.Ticket) error {
	ownerByPeer := map[peer.ID]string{}
	for _, text := range own {
		at, _ := peer.ParseAddress(text)
		ownerByPeer[at.Peer] = "you"
	}
	for _, t := range others {
		at, _ := peer.ParseAddress(t.Address)
		if other, taken := ownerByPeer[at.Peer]; taken {
			return cli.Usagef("each delegate needs its own daemon; get a new ticket for one of them: aergo network ticket --root DIR",
				"network init: %s and %s have the same daemon", other, t.Name)
		}
		ownerByPeer[at.Peer] = t.Name
	}
	return nil
}

// foundersOf returns the names of the founding delegates. It rejects duplicate keys and names, since new
// machines often have the same user name.
func foundersOf(owner directory.Identity, others []repo.Ticket) ([]string, error) {
	names, keys := []string{owner.Name}, []directory.Key{owner.Key}
	for _, t := range others {
		if slices.Contains(keys, directory.Key(t.Key)) {
			return nil, cli.Usagef("each delegate needs its own key; set AERGO_IDENTITY to another name, then run aergo network ticket",
				"network init: two delegates have the key %s", t.Key.Short())
		}
		if slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, t.Name) }) {
			return nil, cli.Usagef("ask for another ticket: aergo network ticket --name NAME", "network init: two delegates are called %s", t.Name)
		}
		names, keys = append(names, t.Name), append(keys, t.Key)
	}
	return names, nil
}

// delegatesWithoutGrants returns the delegates that have no permission beyond reading. Being a delegate does
// not permit changing rows.
func delegatesWithoutGrants(d repo.DirectoryInfo, delegates []string) []string {
	return slices.DeleteFunc(slices.Clone(delegates), func(name string) bool {
		return slices.ContainsFunc(d.Grants, func(g directory.Grant) bool {
			return (g.Subject == name || g.Subject == directory.Anyone) && g.May > directory.Read
		})
	})
}

func (a Commands) printFounded(req foundOptions, names, readers []string, trust object.Hash) {
	a.UI.Printf("From now on delegates run this repository: %s\n\n", ui.Clean(strings.Join(names, ", ")))
	a.UI.Printf("Each delegate needs a daemon. Start yours:\n  %s\n", daemonCommand(req.root, req.Addresses))
	if len(req.Addresses) > 0 {
		a.UI.Printf("While it runs, the others run this in the folders where they created their tickets:\n  %s\n", joinCommand(req.Addresses[0]))
	}

	if len(readers) > 0 {
		a.UI.Printf("They have read access. To let them write too, run this once the daemons are up:\n")
	}
	for _, name := range readers {
		a.UI.Printf("  aergo directory grant %s write\n", ui.Clean(name))
	}
	a.UI.Printf("To see who is online and what is final:\n  aergo network status\n%s", describeTrust(trust))
}
