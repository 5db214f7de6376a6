package network

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/net/replica"
	"aergo/ops/admin"
	"aergo/ops/backup"
	"aergo/repo"
	"aergo/repo/object"
)

// RecoveredJSON is the result of aergo network recover.
type RecoveredJSON struct {
	Delegates []string    `json:"delegates,omitempty"` // of the new network; only with --without
	Trust     object.Hash `json:"trust"`               // for verify-proof --delegates
}

func newNetworkRecover(a Commands) *cobra.Command {
	var gone []string
	var force bool
	c := &cobra.Command{
		Use:   "recover",
		Short: "Go on after a node has lost its votes, or a network its quorum",
		Long: `Go on after a disaster. Stop the daemon first.

Without options, discard this node's record of its votes, as after a restore
from a backup. Use it if aergo fsck finds that record damaged. The node then
takes the state of a running node. If no delegate has its record any more, they
all continue from the newest state among them.

With --without, found a new network in place of one that has lost too many
delegates for good. It has the same branches, people, rights and settings, and
you own it. Run it at one survivor only, the one with the newest commits, and
only if the others can never return: nothing joins two networks again. The other
survivors join anew, and clones and proofs must trust the new network. The
command refuses while the daemon of one of the named delegates answers.`,
		Example: "  aergo network recover\n  aergo network recover --without cyd,dee",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    func(c *cobra.Command, _ []string) error { return a.recoverNetwork(c.Context(), gone, force) },
	}
	c.Flags().StringSliceVar(&gone, "without", nil, "found a new network without the delegates in `NAMES`, and revoke their keys")
	c.Flags().BoolVar(&force, "force", false, "with --without, split from delegates whose daemons still run")
	return c
}

func (a Commands) recoverNetwork(ctx context.Context, gone []string, force bool) error {
	n, err := a.fetchNetworkStatus(ctx)
	if err != nil {
		return err
	}
	if n.Running || n.Joining || n.Failure != "" {
		return cli.WithHint("stop the daemon that serves this folder, and run the command again",
			fmt.Errorf("network recover: %w: the node is running", repo.ErrDelegated))
	}
	if len(gone) > 0 {
		return a.refound(ctx, gone, force)
	}

	err = a.WithFolder(ctx, func(r *repo.Repo) error {
		folder, err := r.NetworkFolder()
		if err == nil {
			err = backup.SetRestoreMark(r.Inside())
		}
		if err != nil {
			return err
		}
		return replica.DiscardJournal(folder)
	})
	if err != nil {
		return err
	}
	return a.UI.Result(RecoveredJSON{Trust: n.Trust}, "Discarded this node's record of its votes; start the daemon again\n")
}

func (a Commands) refound(ctx context.Context, gone []string, force bool) error {
	var out RecoveredJSON
	err := a.WithFolder(ctx, func(r *repo.Repo) error {
		folder, err := r.NetworkFolder()
		if err != nil {
			return err
		}
		terms, err := replica.LastTerm(folder)
		if err != nil && !errors.Is(err, replica.ErrDamaged) {
			return err
		}
		out.Delegates, err = admin.Refound(ctx, r.Inside(), admin.RefoundRequest{Gone: gone, PastTerms: terms, Force: force})
		return err
	})
	if err != nil {
		return err
	}

	return a.WithRepository(ctx, func(r repo.API) error {
		n, err := r.Network(ctx)
		if err != nil {
			return err
		}
		out.Trust = n.Trust
		if a.UI.JSON {
			return a.UI.PrintJSON(out)
		}
		d, err := r.Directory(ctx)
		if err != nil {
			return err
		}

		a.UI.Printf("Founded a new network of %s\n\nStart your daemon again.\n", ui.Clean(strings.Join(out.Delegates, ", ")))
		for _, who := range d.Identities {
			if who.Key == d.Owner.Key && len(who.Addresses) > 0 {
				a.UI.Printf("Every other node stops its daemon, moves its copy out of the daemon's folder, and runs there:\n  %s\n",
					ui.Clean(joinCommand(who.Addresses[0])))
			}
		}
		a.UI.Printf("%s", describeTrust(n.Trust))
		return nil
	})
}
