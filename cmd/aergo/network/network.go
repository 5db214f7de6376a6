package network

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/net/daemon"
	"aergo/net/peer"
	"aergo/repo"
	"aergo/repo/folder"
	"aergo/repo/key"
	"aergo/repo/object"
)

// What a network is founded with unless told otherwise.
const (
	foundSlot     = 250 * time.Millisecond // several times what a message takes around the world
	foundSeats    = 7                      // more delegates can be elected later; each seat makes rounds longer
	foundTokens   = 1000
	termRounds    = 10
	windowRounds  = 1
	certifyEvery  = 1 // so that whoever clones can check the newest final block
	toleranceMost = 100 * time.Millisecond
)

type NetworkFoundedJSON struct {
	DirectoryChangedJSON
	Delegates []string `json:"delegates"`
}

type TicketJSON struct {
	Ticket string `json:"ticket"`
}

func (a Commands) Network() *cobra.Command {
	return cli.Family("network", "Run a repository together with others",
		`Run a repository together with others. Its owner hands it over to delegates, each with a daemon:
they take turns to make blocks, and what most of them agree on is final. It is never taken back,
and goes on as long as two thirds of them are there. Clones pull from and push to any of them.

To see it at work on this machine: aergo network local DIR`,
		newNetworkInit(a), newNetworkTicket(a), newNetworkJoin(a), newNetworkStatus(a), newNetworkLocal(a), newNetworkKnown(a))
}

func newNetworkInit(a Commands) *cobra.Command {
	var slot time.Duration
	var req repo.FoundRequest
	var tickets []string
	var engine string
	c := &cobra.Command{
		Use:   "init",
		Short: "Hand the repository here over to delegates, of whom you are one",
		Long: `Hand the repository here over to delegates, of whom you are one. This cannot be taken back, and
the length of slots and the number of seats stay what they are. From then on daemons make the
blocks: nothing changes here without one.

Others who are to be delegates from the beginning send you their tickets: aergo network ticket.
Whoever comes later is elected. With others you need an address at which your own daemon will be
reached: aergo daemon --root DIR --show-peer prints its PEER.`,
		Example: "  aergo network init\n  aergo network init --address aergo://12D3KooW...@ada.example:7846/stock --delegate ben,4f0c...",
		Args:    cli.Wants(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			for _, typed := range tickets {
				t, err := repo.ParseTicket(typed)
				if err != nil {
					return err
				}
				req.Delegates = append(req.Delegates, t)
			}
			if len(tickets) > 0 && len(req.Addresses) == 0 {
				return cli.Usagef("aergo network init --address aergo://PEER@HOST:PORT/NAME", "network init: the other delegates have to reach your daemon, and --address is missing")
			}
			for _, at := range req.Addresses {
				if err := checkNodeAddress(at); err != nil {
					return err
				}
			}
			req.Network = networkOf(slot, req.Seats, 1+len(tickets))
			req.Engine = engine
			return a.foundNetwork(c.Context(), req)
		},
	}
	f := c.Flags()
	f.DurationVar(&slot, "slot", foundSlot, "`TIME` that each block has: to make it, and for all to hear of it")
	f.StringVar(&engine, "engine", directory.DPoS, engineHelp())
	f.IntVar(&req.Seats, "seats", 0, "let `N` delegates be elected at most (default: 7, or as many as found it)")
	f.StringSliceVar(&req.Addresses, "address", nil, "`ADDRESS` of your daemon for the others: aergo://PEER@HOST:PORT/NAME")
	f.Uint64Var(&req.Tokens, "tokens", foundTokens, "give each delegate `N` tokens, which it stakes for itself")
	f.StringVarP(&req.Message, "message", "m", "", "`MESSAGE` of the change")
	// Tickets have commas.
	f.StringArrayVar(&tickets, "delegate", nil, "`TICKET` of another delegate; may be repeated")
	return c
}

func engineHelp() string {
	return "`ENGINE` by which the delegates agree: " + strings.Join(directory.Engines(), ", ")
}

// networkOf returns the settings of a network; no seats is as many as usual, or as there are delegates.
func networkOf(slot time.Duration, seats, delegates int) directory.Network {
	if seats == 0 {
		seats = max(foundSeats, delegates)
	}
	return directory.Network{
		SlotMillis: uint64(max(slot.Milliseconds(), 0)), ToleranceMillis: uint64(max(min(slot/2, toleranceMost).Milliseconds(), 0)),
		Seats: seats, TermRounds: termRounds, WindowRounds: windowRounds, CertifyEvery: certifyEvery,
	}
}

// checkNodeAddress says whether others can find a node by an address.
func checkNodeAddress(typed string) error {
	at, err := peer.ParseAddress(typed)
	if err != nil {
		return err
	}
	if at.Peer == "" || at.HostPort == "" || at.Repository == "" {
		return cli.Usagef("aergo daemon --root DIR --show-peer prints PEER", "%s: want aergo://PEER@HOST:PORT/NAME, all of it", typed)
	}
	return nil
}

func (a Commands) foundNetwork(ctx context.Context, req repo.FoundRequest) error {
	path, err := a.Find()
	if err != nil {
		return err
	}
	store, err := folder.StoreOf(path)
	if err != nil {
		return err
	}
	if store != nil {
		return cli.Usagef("make a copy on a disk and hand that over: aergo clone "+store.String()+" DIR", "network: a repository in an object store cannot be handed over")
	}
	return a.WithRepository(ctx, func(r repo.Door) error {
		d, err := r.Directory(ctx)
		if err != nil {
			return err
		}
		owner := directory.Identity{Name: d.Owner.Name, Key: d.Owner.Key}
		for _, i := range d.Identities {
			if i.Name == owner.Name {
				owner.Roles = i.Roles
			}
		}
		out, err := r.ChangeDirectory(ctx, req.Change(owner))
		if err != nil {
			return err
		}
		names := []string{owner.Name}
		for _, t := range req.Delegates {
			names = append(names, t.Name)
		}
		if a.UI.JSON {
			return a.UI.PrintJSON(NetworkFoundedJSON{DirectoryChangedJSON{out.Block, out.Height, out.Batch}, names})
		}
		return a.printFounded(path, req, names, readersOnly(d, names[1:]))
	})
}

// readersOnly are those of the delegates to whom nothing is granted: to make blocks is no permission to change rows.
func readersOnly(d repo.DirectoryInfo, delegates []string) []string {
	return slices.DeleteFunc(slices.Clone(delegates), func(name string) bool {
		return slices.ContainsFunc(d.Grants, func(g directory.Grant) bool { return g.Subject == name && g.May > directory.Read })
	})
}

func (a Commands) printFounded(path string, req repo.FoundRequest, names, readers []string) error {
	root, listen := filepath.Dir(filepath.Dir(path)), ""
	for _, typed := range req.Addresses {
		if at, err := peer.ParseAddress(typed); err == nil {
			listen = " --listen " + at.HostPort
			root = strings.TrimSuffix(filepath.Dir(path), string(filepath.Separator)+filepath.FromSlash(at.Repository))
			break
		}
	}
	if err := a.UI.Printf("From now on delegates run this repository: %s\n\n", ui.Clean(strings.Join(names, ", "))); err != nil {
		return err
	}
	if err := a.UI.Printf("It changes by their blocks only, so each needs a daemon. Yours:\n  aergo daemon --root %s%s\n", root, listen); err != nil {
		return err
	}
	if len(req.Addresses) > 0 {
		if err := a.UI.Printf("The others make copies, and start theirs above them:\n  aergo network join %s\n", req.Addresses[0]); err != nil {
			return err
		}
	}
	if len(readers) > 0 {
		if err := a.UI.Printf("They may read it. To let them change rows, too, when the daemons run:\n"); err != nil {
			return err
		}
		for _, name := range readers {
			if err := a.UI.Printf("  aergo directory grant %s write\n", ui.Clean(name)); err != nil {
				return err
			}
		}
	}
	return a.UI.Printf("Who is there, and what is final:\n  aergo network status\n")
}

func newNetworkTicket(a Commands) *cobra.Command {
	var address string
	c := &cobra.Command{
		Use:   "ticket",
		Short: "Print what the owner needs to make you a delegate from the beginning",
		Long: `Print what the owner of a repository needs to make you a delegate from the beginning. Run it in
a clone of the repository, and send the owner the ticket: nothing in it is secret.

The address is that of the daemon that you are going to run, and the name that the repository is
going to have there. aergo daemon --root DIR --show-peer prints its PEER, and makes its key.`,
		Example: "  aergo network ticket --address aergo://12D3KooW...@ben.example:7846/stock",
		Args:    cli.Wants(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			if err := checkNodeAddress(address); err != nil {
				return err
			}
			return a.ticket(c.Context(), address)
		},
	}
	c.Flags().StringVar(&address, "address", "", "`ADDRESS` of your daemon: aergo://PEER@HOST:PORT/NAME")
	_ = c.MarkFlagRequired("address")
	return c
}

func (a Commands) ticket(ctx context.Context, address string) error {
	var lineage object.Hash
	if err := a.WithRepository(ctx, func(r repo.Door) error {
		d, err := r.Directory(ctx)
		lineage = d.Lineage
		return err
	}); err != nil {
		return err
	}
	name, private, err := a.ownIdentity(ctx, "")
	if err != nil {
		return err
	}
	t := repo.NewTicket(lineage, name, private, address)
	if a.UI.JSON {
		return a.UI.PrintJSON(TicketJSON{t.String()})
	}
	return a.UI.Printf("%s\n", t)
}

// ownIdentity returns the name and the key of an identity in the user's keyring; without a name it
// is the one that signs. The key is made if there is none.
func (a Commands) ownIdentity(ctx context.Context, name string) (string, key.Private, error) {
	user, done, err := a.User()
	if err != nil {
		return "", key.Private{}, err
	}
	defer done()
	user.Identity = cmp.Or(name, user.Identity)
	private, err := user.Key(ctx)
	return user.Identity, private, err
}

func newNetworkJoin(a Commands) *cobra.Command {
	var snapshot bool
	c := &cobra.Command{
		Use:   "join REPOSITORY [DIR]",
		Short: "Make a node's copy of a repository that delegates run",
		Long: `Make a node's copy of a repository that delegates run: the same branches and the same Directory,
where a clone would have its own. It follows what the delegates agree on as soon as a daemon
serves it, and makes blocks itself if you are elected. To work on the repository, clone it.

Every block is executed again. With --snapshot only the newest one of each branch is, from states
that the delegates' blocks prove; of the history there are headers.`,
		Example: "  aergo network join aergo://12D3KooW...@ada.example:7846/stock\n  aergo network join /srv/ada/stock ben/stock --snapshot",
		Args:    cli.Wants(1, 2),
		RunE: func(c *cobra.Command, args []string) error {
			dir := filepath.Base(strings.TrimSuffix(strings.TrimSuffix(args[0], "/"), "/"+cli.RepositoryFolder))
			if len(args) == 2 {
				dir = args[1]
			}
			depth := uint64(0)
			if snapshot {
				depth = 1
			}
			return a.joinNetwork(c.Context(), args[0], dir, depth)
		},
	}
	c.Flags().BoolVar(&snapshot, "snapshot", false, "begin with the newest states, proved by the delegates' blocks")
	return c
}

func (a Commands) joinNetwork(ctx context.Context, typed, dir string, depth uint64) error {
	from, err := a.Address(typed)
	if err != nil {
		return err
	}
	var made repo.Cloned
	var self member
	path, err := a.InNewRepository(ctx, dir, func(path string, opts repo.Options) error {
		r, out, err := repo.Replicate(ctx, cli.OpenFolder(path), opts, from, depth)
		if errors.Is(err, directory.ErrNoNetwork) {
			err = cli.Hinted("clone it instead: aergo clone REPOSITORY; or its owner hands it over to delegates: aergo network init", err)
		}
		if err != nil {
			return err
		}
		defer r.Close()
		made = out
		d, err := r.Directory(ctx)
		if err != nil {
			return err
		}
		private, err := opts.Keys.Load(ctx, opts.Identity)
		if err == nil {
			self = memberOf(d, opts.Identity, private.Public())
		}
		return err
	})
	if err != nil {
		return err
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(cli.ClonedShape(path, made))
	}
	if err := a.UI.Printf("Joined with %s in %s, %s at block %s\n\n", cli.Count(uint64(len(made.Branches)), "branch", "branches"), path, made.Branch, made.Head.Short()); err != nil {
		return err
	}
	return a.printJoined(path, self)
}

// member is who joins a network, as its Directory has it.
type member struct {
	name    string
	key     directory.Key
	known   bool   // by this key
	address string // of the daemon, of who can be elected; else empty
}

func memberOf(d repo.DirectoryInfo, name string, k directory.Key) member {
	m := member{name: name, key: k}
	for _, i := range d.Identities {
		if i.Key != k {
			continue
		}
		m.name, m.known = i.Name, true
		if len(i.Addresses) > 0 && slices.ContainsFunc(d.Candidates, func(c directory.Candidate) bool { return c.Name == i.Name && !c.Resigned }) {
			m.address = i.Addresses[0]
		}
	}
	return m
}

// printJoined says what is left to do.
func (a Commands) printJoined(path string, self member) error {
	root := filepath.Dir(filepath.Dir(path))
	if at, err := peer.ParseAddress(self.address); err == nil {
		return a.UI.Printf("The Directory has your daemon at %s. Start it:\n  aergo daemon --root %s --listen %s\n", at.HostPort, root, at.HostPort)
	}
	id, err := daemon.IdentityOf(root)
	if err != nil {
		return err
	}
	stranger := "" // what makes somebody known, who may then read
	if !self.known {
		stranger = fmt.Sprintf(" --key %x --grant read", self.key)
	}
	return a.UI.Printf(`An administrator lets your daemon in, at the HOST:PORT where others reach it:
  aergo directory add %[2]s --server --address aergo://%[3]s@HOST:PORT/%[4]s%[5]s
Start it, and it follows the delegates:
  aergo daemon --root %[1]s --listen HOST:PORT
To be elected, stand for it, and have others stake for you:
  aergo directory candidate
  aergo directory vote %[2]s
`, root, self.name, id, filepath.Base(filepath.Dir(path)), stranger)
}

// pollEvery is how often a command looks whether what it waits for has come.
const pollEvery = 25 * time.Millisecond

// await calls fn until it says that something has come, no longer than --wait says.
func (a Commands) await(ctx context.Context, what string, fn func() (bool, error)) error {
	if a.Wait >= 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, a.Wait)
		defer cancel()
	}
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for {
		if come, err := fn(); come || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting until %s: %w", what, ctx.Err())
		case <-tick.C:
		}
	}
}
