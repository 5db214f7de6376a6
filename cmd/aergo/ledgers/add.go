package ledgers

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"aergo/bridge/links"
	"aergo/cmd/aergo/cli"
	"aergo/consensus/lightclient"
	"aergo/contract/link"
	"aergo/repo/key"
	"aergo/repo/object"
)

// trustFlags are the options that choose the keys that a link trusts.
type trustFlags struct {
	key, delegates string
	writers        bool
}

func (f *trustFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.key, "key", "", "trust the owner whose key is `KEY`")
	c.Flags().StringVar(&f.delegates, "delegates", "", "trust the founding delegates with this `HASH`, and their successors")
	c.Flags().BoolVar(&f.writers, "writers", false, "also trust everyone whom the owner lets write on all branches")
	c.MarkFlagsMutuallyExclusive("key", "delegates")
	c.MarkFlagsMutuallyExclusive("writers", "delegates")
}

// trust returns the Trust that the options specify, or the zero Trust if none is set.
func (f *trustFlags) trust() (t link.Trust, err error) {
	if f.key != "" {
		if t.Key, err = key.ParsePublic(f.key); err != nil {
			return t, cli.Usagef("ask the other ledger's owner to run aergo directory key, and copy the whole key", "--key: %v", err)
		}
	}
	if f.writers {
		t = links.WithWriters(t)
	}
	if f.delegates != "" {
		if t.Delegates, err = object.ParseHash(f.delegates); err != nil {
			return t, cli.Usagef("copy the whole hash, which has 64 hex digits", "--delegates: %v", err)
		}
	}
	return t, nil
}

// policyFlags are the options for a link's policy: when the link accepts a new block of the other ledger, and
// how long its quotes (copies of that ledger's rows) stay valid.
type policyFlags struct {
	depth         uint64
	delay, maxAge time.Duration
}

func (f *policyFlags) add(c *cobra.Command) {
	c.Flags().Uint64Var(&f.depth, "depth", 0, "follow a block only after `N` more blocks")
	c.Flags().DurationVar(&f.delay, "delay", 0, "follow a block only once it is `DURATION` old")
	c.Flags().DurationVar(&f.maxAge, "max-age", 0, "make calls refuse quotes that were not renewed within `DURATION`")
}

// apply validates the options, and copies those that were given on the command line into p.
func (f *policyFlags) apply(c *cobra.Command, p *link.Policy) error {
	if f.depth > link.MaxDepth || f.delay < 0 || f.maxAge < 0 {
		return cli.Usagef("use values such as --depth 6 or --delay 10m",
			"--depth must be at most %d, and --delay and --max-age must not be negative", link.MaxDepth)
	}
	if c.Flags().Changed("depth") {
		p.Depth = f.depth
	}
	if c.Flags().Changed("delay") {
		p.DelayMillis = uint64(f.delay.Milliseconds())
	}
	if c.Flags().Changed("max-age") {
		p.MaxAgeMillis = uint64(f.maxAge.Milliseconds())
	}
	return nil
}

// addOptions holds the arguments and flags of aergo link add.
type addOptions struct {
	link.Link
	trust     trustFlags
	policy    policyFlags
	tree      treeFlags
	proof     string
	witnesses witnessFlags
	ticket    *links.Ticket // given instead of an address; may be nil
	founders  object.Hash   // a network's own claim; unlike the link's delegates, users can compare it
}

func (a Commands) add() *cobra.Command {
	var req addOptions
	c := &cobra.Command{
		Use:   "add NAME [ADDRESS | TICKET]",
		Short: "Link another ledger, and say whom to trust for it",
		Long: `Link the repository at a path or an address, and follow it to its newest block.
You must be an administrator. Without --key or --delegates, the link trusts the
current owner or delegates, and prints who they are. For a shared folder it
also trusts the writers. A clone with commits of its own cannot be linked: link
its origin.

With a ticket from aergo link ticket in the other ledger, the command also lets
that ledger read this one, and lets this machine's daemon relay.

If you may not read the other ledger, ask for a file from aergo prove and link
with --proof. A database (sqlite:PATH, postgres://USER@HOST/DATABASE) cannot
prove its rows, so it needs witnesses, as does an Ethereum node
(ethereum:http://HOST:PORT). For a Bitcoin node (bitcoin:http://HOST:PORT),
witnesses are optional. With --gateway, --branch names the branch of this
repository whose messages the gateway pays (default: the current one).

With --via, the address route: fetches all proofs through the daemon of the
route's first link, so that this machine contacts no other.`,
		Example: "  aergo link add acme aergo://acme.example/orders\n  aergo link add prices ../prices --delay 10m --max-age 24h\n  aergo link add leaf --via main/child\n" +
			"  aergo link add bank sqlite:bank.db --witness ada --witness ben",
		Args: cli.ExpectArgs(1, 2),
		RunE: func(c *cobra.Command, args []string) (err error) {
			req.Name = args[0]
			if len(args) > 1 && links.IsTicket(args[1]) {
				if req.ticket, err = req.parseTicket(args[1]); err != nil {
					return err
				}
			} else if len(args) > 1 {
				if req.Address, err = a.resolveAddress(args[1]); err != nil {
					return err
				}
			}
			if err := link.CheckName(req.Name); err != nil {
				return cli.Usagef("choose another name, as in aergo link add acme ../acme", "%q: %v", req.Name, err)
			}
			if err := req.policy.apply(c, &req.Policy); err != nil {
				return err
			}
			return a.WithClient(c.Context(), func(client *links.Client) error { return a.addLink(c.Context(), client, &req) })
		},
	}
	req.trust.add(c)
	req.policy.add(c)
	req.witnesses.add(c)
	c.Flags().StringVar(&req.Branch, "branch", "", "follow the branch `NAME` (default: its current branch)")
	c.Flags().StringVar(&req.proof, "proof", "", "trust the signer of the proof in `FILE`")
	c.MarkFlagsMutuallyExclusive("branch", "proof")
	c.MarkFlagsMutuallyExclusive("writers", "proof")
	req.tree.add(c)
	return c
}

func (a Commands) addLink(ctx context.Context, c *links.Client, req *addOptions) error {
	if req.ticket != nil {
		return a.acceptTicket(ctx, c, &req.Link, req.ticket)
	}
	if err := a.fillTrust(ctx, c, req); err != nil {
		return c.AdviseAccess(ctx, &req.Link, err)
	}
	if req.tree.index != "" {
		return a.applyToIndex(ctx, c, req.tree.index, &req.Link)
	}
	l, err := c.Add(ctx, &req.Link)
	if err != nil {
		return err
	}

	t, otherKind := link.ParseTrust(l.Trust)
	if otherKind == nil && req.trust.key == "" && req.trust.delegates == "" {
		claim := "its owner has the key " + t.Key.String()
		if t.Key.IsZero() {
			claim = "its founding delegates are " + req.founders.String()
		}
		a.UI.Note("%s claims that %s; check that with a source that you trust", l.Name, claim)
	}
	if !t.Directory.IsZero() && !req.trust.writers {
		a.UI.Note("the writers of %s sign its commits, so the link trusts each of them too", l.Name)
	}
	return a.printLink(ctx, c, l, "Linked %s%s", l.Name, formatPosition(l))
}

// fillTrust sets the trust settings of a new link, such as the signers that it accepts. It takes them from
// the options, from a proof, or from the other ledger itself.
func (a Commands) fillTrust(ctx context.Context, c *links.Client, req *addOptions) error {
	if is, err := a.fillWitnessTrust(ctx, c, req); is || err != nil {
		return err
	}

	wanted, err := req.trust.trust()
	switch {
	case err != nil:
		return err
	case len(req.tree.via) > 0:
		return c.DiscoverVia(ctx, &req.Link, req.tree.routes(req.Name)...)
	case req.tree.called != "":
		return cli.Usagef("add --via, as in aergo link add leaf --via main --called twig", "--called needs --via")
	case req.proof != "":
		p, err := a.readProof(req.proof)
		if err != nil {
			return err
		}
		if p.Finality != nil {
			req.founders = p.Finality.Claim().Delegates
		}
		return links.DiscoverFromProof(&req.Link, wanted, p)
	case req.Address == "":
		return cli.Usagef("usage: aergo link add NAME ADDRESS, or aergo link add NAME --proof FILE",
			"the other ledger's address is missing")
	case wanted.Key.IsZero() && wanted.Delegates.IsZero():
		if req.founders, err = c.Founders(ctx, &req.Link); err != nil {
			return err
		}
		wanted.Delegates = req.founders
	}
	return c.Discover(ctx, &req.Link, wanted)
}

// formatPosition returns a phrase for the end of a message, which names the latest block of the other ledger
// that the link has accepted.
func formatPosition(l *link.Link) string {
	if l.ID.IsZero() {
		return "; no block is followed yet"
	}
	return fmt.Sprintf(" at height %s, block %s", cli.Number(l.Height), l.ID.Short())
}

// readProof reads a proof file written by aergo prove.
func (a Commands) readProof(file string) (*lightclient.Proof, error) {
	data, err := a.ReadInput(file, lightclient.MaxProofBytes)
	if err != nil {
		return nil, err
	}
	p, err := lightclient.DecodeProof(data)
	if err != nil {
		return nil, cli.WithHint("create a proof with aergo prove in the other ledger", cli.InFile(file, err))
	}
	return p, nil
}
