package network

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/consensus/directory"
	"aergo/net/peer"
	"aergo/repo"
	"aergo/repo/object"
)

func newNetworkJoin(a Commands) *cobra.Command {
	var snapshot bool
	c := &cobra.Command{
		Use:   "join REPOSITORY [DIR]",
		Short: "Join a network as a node",
		Long: `Join a network by creating a node's copy of its repository. Unlike a clone, the
copy has the same branches and the same Directory. Once a daemon serves it, it
follows the delegates, and produces blocks if you are elected. To work on the
data, clone it instead.

Every block is replayed. With --snapshot, only the newest block of each branch
is replayed, from a state that the delegates certified; only the headers of
older blocks are fetched.`,
		Example: "  aergo network join aergo://12D3KooW...@ada.example:7846/stock\n  aergo network join /srv/ada/stock ben/stock --snapshot",
		Args:    cli.ExpectArgs(1, 2),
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
	c.Flags().BoolVar(&a.Encrypt, "encrypt", false, "encrypt the stored data; see aergo help encryption")
	c.Flags().BoolVar(&snapshot, "snapshot", false, "start from the newest certified state instead of replaying the history")
	return c
}

func (a Commands) joinNetwork(ctx context.Context, typed, dir string, depth uint64) error {
	from, err := a.Address(typed)
	if err != nil {
		return err
	}
	var made repo.CloneResult
	var self member
	var trust object.Hash
	var elector string
	path, err := a.InNewRepository(ctx, dir, func(path string, opts repo.Options) error {
		r, out, err := repo.Replicate(ctx, cli.OpenFolder(path), opts, from, depth)
		if errors.Is(err, directory.ErrNoNetwork) {
			err = cli.WithHint("clone it instead: aergo clone REPOSITORY; or its owner hands it over to delegates: aergo network init", err)
		}
		if err != nil {
			return err
		}
		defer r.Close()
		made = out
		n, err := r.Network(ctx)
		if err != nil {
			return err
		}
		trust = n.Trust
		d, err := r.Directory(ctx)
		if err != nil {
			return err
		}
		elector = d.Elector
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
	a.UI.Printf("Joined with %s in %s, %s at %s\n\n",
		cli.Count(len(made.Branches), "branch", "branches"), path, made.Branch, made.Head.Short())
	if err := a.printJoined(path, self); err != nil {
		return err
	}
	switch {
	case self.isCandidate:
	case elector == "":
		a.UI.Printf("To become a delegate, stand for election and ask others to vote for you:\n  aergo directory candidate\n  aergo directory vote %s\n",
			self.name)
	default:
		a.UI.Printf("To become a delegate, stand for election, and get a rank from the contract %s:\n  aergo directory candidate\n  %s\n",
			elector, electorCommand(elector, callNominate))
	}
	a.UI.Printf("%s", describeTrust(trust))
	return nil
}

// member is the user who joins a network, as its Directory records them.
type member struct {
	name        string
	key         directory.Key
	known       bool     // the Directory has this key
	addresses   []string // the addresses of the user's daemon
	isCandidate bool     // the user stands for election
}

func memberOf(d repo.DirectoryInfo, name string, k directory.Key) member {
	m := member{name: name, key: k}
	for _, i := range d.Identities {
		if i.Key != k {
			continue
		}
		m.name, m.known = i.Name, true
		m.addresses, m.isCandidate = i.Addresses, slices.ContainsFunc(d.Candidates, func(c directory.Candidate) bool {
			return c.Name == i.Name && !c.Resigned
		})
	}
	return m
}

// printJoined prints the steps that the user still has to take to get the new node's daemon running.
func (a Commands) printJoined(path string, self member) error {
	for _, text := range self.addresses {
		if at, err := peer.ParseAddress(text); err == nil && at.Peer != "" {
			return a.printDelegate(filepath.Dir(path), at, self.addresses)
		}
	}

	root := filepath.Dir(filepath.Dir(path))
	id, err := a.daemonPeer(root)
	if err != nil {
		return err
	}
	keyOptions := "" // the options that register an unknown user with read access
	if !self.known {
		keyOptions = fmt.Sprintf(" --key %x --grant read", self.key)
	}
	a.UI.Printf(`Ask an administrator to register the HOST:PORT at which others reach you:
  aergo directory add %[2]s --server --address aergo://%[3]s@HOST:PORT/%[4]s%[5]s
Then start your daemon, which follows the delegates:
  aergo daemon --root %[1]s --listen HOST:PORT --public
`, root, self.name, id, filepath.Base(filepath.Dir(path)), keyOptions)
	return nil
}

// printDelegate prints the command that starts a delegate's daemon. If the other nodes would not find the
// copy of the repository in dir, it also says where the copy must be moved.
func (a Commands) printDelegate(dir string, at peer.Address, addresses []string) error {
	name := filepath.FromSlash(cmp.Or(at.Repository, filepath.Base(dir)))
	root, named := strings.CutSuffix(dir, string(filepath.Separator)+name)
	if named {
		id, err := a.daemonPeer(root)
		if err != nil {
			return err
		}
		if id == at.Peer {
			a.UI.Printf("The other nodes expect your daemon %s. Start it:\n  %s\n", describePlace(at), daemonCommand(root, addresses))
			return nil
		}
	}

	a.UI.Printf(`The others would not find this copy, because your ticket names the daemon of
another folder. Move the copy to ROOT, the folder where you created the ticket,
and start the daemon there:
  mv %s %s
  %s
`, dir, filepath.Join("ROOT", name), daemonCommand("ROOT", addresses))
	return nil
}
