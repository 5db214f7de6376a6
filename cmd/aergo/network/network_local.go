package network

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/consensus/directory"
	"aergo/ops/admin"
	"aergo/repo/local"
	"aergo/repo/object"
	"aergo/server/localnet"
)

// The parameters of a local network. Slots are short, so that elections come soon.
const (
	localNodes    = 4
	maxLocalNodes = 16 // all nodes share one machine
	localSlot     = 150 * time.Millisecond
)

type localRequest struct {
	folder  string
	nodes   int
	network directory.Network
	data    string
	without []string
	file    *admin.FoundingFile // may be nil
}

// LocalJSON is a local network that is running.
type LocalJSON struct {
	Folder string          `json:"folder"`
	Nodes  []LocalNodeJSON `json:"nodes"`
	Trust  object.Hash     `json:"trust"` // for verify-proof --delegates
}

// LocalNodeJSON is a node of a local network.
type LocalNodeJSON struct {
	Name       string `json:"name"`
	Address    string `json:"address"`
	Repository string `json:"repository"`
	Log        string `json:"log"`
}

func newNetworkLocal(a Commands) *cobra.Command {
	req := localRequest{nodes: localNodes, data: localnet.Repository}
	var options settingOptions
	var file string
	c := &cobra.Command{
		Use:   "local DIR",
		Short: "Run a trial network on this machine",
		Long: `Run a trial network of several daemons on this machine until interrupted. Each
daemon has its own folder, key and log in DIR, and listens only on loopback.
They run a repository called sample, which you administer. Run the command again
to resume the same network.

--without leaves some daemons out, so that you can see what happens when
delegates fail. To start one separately, run this in its folder:
AERGO_HOME=$PWD/.home aergo daemon`,
		Example: "  aergo network local try\n  aergo network local try --without d4\n  aergo network local try --settings public",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			req.folder = args[0]
			if req.nodes < 1 || req.nodes > maxLocalNodes {
				return cli.Usagef(fmt.Sprintf("use 1 to %d nodes", maxLocalNodes), "network local: cannot run %d nodes", req.nodes)
			}
			if req.data != localnet.Repository && req.data != "none" {
				return cli.Usagef("use --data sample or --data none", "network local: --data takes sample or none, not %q", req.data)
			}
			if c.Flags().Changed("settings") {
				if req.file, err = a.LoadFoundingFile(file); err != nil {
					return err
				}
				options.base = req.file.Network
			}
			if req.network, err = options.foundingParams(a, c, localSlot, req.nodes); err != nil {
				return err
			}
			return a.runLocal(c.Context(), req)
		},
	}
	f := c.Flags()
	f.IntVarP(&req.nodes, "nodes", "n", req.nodes, "run `N` daemons")
	f.DurationVar(&options.slot, "slot", 0, "allow `TIME` for each block (default: 300ms with instant, else 150ms)")
	f.StringVar(&options.engine, "engine", admin.DefaultEngine, engineHelp())
	f.StringVar(&file, "settings", "", "found the ledger from `FILE` or a preset, as aergo init does")
	f.StringVar(&req.data, "data", req.data, "start with `DATA`: sample (a table of 400 codes) or none")
	f.StringSliceVar(&req.without, "without", nil, "do not start the node `NAME`, such as d4 (repeatable)")
	return c
}

// runLocal runs a local network until ctx is canceled. Cancellation is not an error.
func (a Commands) runLocal(ctx context.Context, req localRequest) error {
	return a.withLocal(ctx, req, func(dir string, nodes []*localnet.Node, trust object.Hash) error {
		if err := a.announceLocal(dir, nodes, trust); err != nil {
			return err
		}
		<-ctx.Done()
		return nil
	})
}

// WithTrialNetwork runs fn while four delegates run a repository in folder, with the user as its
// administrator. The repository is founded from file, or is empty if file is nil. fn may stop some of the
// delegates.
func (a Commands) WithTrialNetwork(
	ctx context.Context, folder string, file *admin.FoundingFile, fn func([]*localnet.Node) error,
) (err error) {
	req := localRequest{folder: folder, nodes: localNodes, file: file}
	var settings []directory.Setting
	if file != nil {
		settings = file.Network
	}
	if req.network, err = admin.NewNetwork(settings, localSlot, localNodes); err != nil {
		return err
	}
	return a.withLocal(ctx, req, func(_ string, nodes []*localnet.Node, _ object.Hash) error { return fn(nodes) })
}

// withLocal creates or resumes a local network, and runs fn once its nodes are connected. trust is the hash
// of the founding delegates.
func (a Commands) withLocal(
	ctx context.Context, req localRequest, fn func(dir string, nodes []*localnet.Node, trust object.Hash) error,
) error {
	dir, err := a.Path(req.folder)
	if err != nil {
		return err
	}
	by := localnet.Program{Name: "aergo " + cli.Version(), Caller: a.Env.Options, User: func(u local.User) local.User {
		u.Program, u.Verb, u.Args = "aergo "+cli.Version(), a.CommandName, a.Args
		return a.Env.User(u)
	}}
	owner, private, err := a.OwnKey(ctx, "")
	if err != nil {
		return err
	}
	err = localnet.Make(ctx, by, dir, localnet.Request{
		Nodes: req.nodes, Network: req.network, Tokens: foundTokens,
		Sample: req.data == localnet.Repository, Owner: owner.Identity, OwnerKey: private, File: req.file,
	})
	if errors.Is(err, localnet.ErrNotEmpty) {
		return cli.Usagef("name a new or empty folder", "%s is not empty, and holds no local network to restart", req.folder)
	}
	if err != nil {
		return err
	}
	nodes, err := localnet.Read(dir)
	if err != nil {
		return err
	}
	nodes = slices.DeleteFunc(nodes, func(n *localnet.Node) bool { return slices.Contains(req.without, n.Name) })
	err = localnet.Start(ctx, by, nodes)
	var trust object.Hash
	if err == nil {
		trust, err = a.awaitConnected(ctx, by, nodes)
	}
	if err == nil {
		err = fn(dir, nodes, trust)
	}
	return errors.Join(err, localnet.Stop(context.WithoutCancel(ctx), nodes))
}

// awaitConnected waits until each node is ready or, if too few nodes were started for a quorum, until each is
// running. It returns the hash of the founding delegates.
func (a Commands) awaitConnected(ctx context.Context, by localnet.Program, nodes []*localnet.Node) (trust object.Hash, err error) {
	for _, n := range nodes {
		r, err := a.Open(ctx, filepath.Join(n.Path(), cli.RepositoryFolder), n.User(by))
		if err != nil {
			return trust, err
		}
		err = a.await(ctx, n.Name+" is ready", func() (bool, error) {
			s, err := r.Network(ctx)
			trust = s.Trust
			_, seats, _ := s.Presence()
			return s.Ready() || s.Running && 3*len(nodes) <= 2*seats, err
		})
		if err = errors.Join(err, r.Close()); err != nil {
			return trust, err
		}
	}
	return trust, nil
}

// announceLocal prints the addresses of the nodes, and some commands to try.
func (a Commands) announceLocal(dir string, nodes []*localnet.Node, trust object.Hash) error {
	out := LocalJSON{Folder: dir, Nodes: []LocalNodeJSON{}, Trust: trust}
	for _, n := range nodes {
		out.Nodes = append(out.Nodes, LocalNodeJSON{Name: n.Name, Address: n.Address(), Repository: n.Path(), Log: n.Log()})
	}
	if a.UI.JSON {
		return errors.Join(a.UI.PrintJSON(out), a.UI.Flush())
	}
	for _, n := range out.Nodes {
		a.UI.Printf("%s  %s\n", n.Name, n.Address)
	}
	if len(nodes) > 0 {
		first, last := out.Nodes[0], out.Nodes[len(nodes)-1]
		a.UI.Printf(localNext, cli.Count(len(nodes), "daemon", ""), first.Address, last.Repository, dir, describeTrust(trust))
	}
	return a.UI.Flush()
}

const localNext = `
%[1]s run one repository together. Try it in another terminal:

  aergo clone %[2]s mine
  cd mine
  aergo put codecs 0x9999 name=mine tag=example
  aergo commit -m "A code of my own"
  aergo push                       to one of them, and all have it
  aergo -C %[3]s log -n 2
  aergo -C %[3]s network status --watch

%[5]s
Ctrl-C ends them; aergo network local %[4]s resumes the network.
`
