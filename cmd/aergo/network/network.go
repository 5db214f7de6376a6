package network

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/internal/backoff"
	"aergo/repo/object"
)

// Network returns the command aergo network.
func (a Commands) Network() *cobra.Command {
	c := cli.NewGroup("network", "Run a repository on a network of delegates",
		`Run a repository on a network of delegates, each with its own daemon. The
delegates take turns producing blocks. A block that more than two thirds of them
sign is final, and is never undone. The network keeps working as long as more
than two thirds of the delegates are online. Clones can pull from and push to
any of them.

To try it on this machine, run aergo demo network or aergo network local DIR.`,
		newNetworkInit(a), newNetworkTicket(a), newNetworkJoin(a), newNetworkStatus(a), newNetworkLocal(a), newNetworkKnown(a),
		newNetworkAdmit(a), newNetworkReplace(a), newNetworkSettings(a), newNetworkChange(a),
		newNetworkChanges(a), newNetworkApprove(a), newNetworkReject(a), newNetworkRecover(a), newNetworkSolve(a))

	for _, sub := range c.Commands() {
		switch sub.Name() {
		case "admit", "replace", "settings", "change", "changes", "approve", "reject":
			a.addOfFlag(sub)
		}
	}
	return c
}

// describeTrust returns the lines that say how to check a network's proofs with the hash of its founding
// delegates.
func describeTrust(founders object.Hash) string {
	return fmt.Sprintf("Proofs are checked with this hash, which never changes:\n  aergo verify-proof FILE --delegates %s\n", founders)
}

// pollEvery is the interval at which await checks its condition.
const pollEvery = 25 * time.Millisecond

// await polls fn until it returns true or an error, for at most the duration of --wait. condition describes
// the wait in the timeout error.
func (a Commands) await(ctx context.Context, condition string, fn func() (bool, error)) error {
	if a.Wait >= 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, a.Wait)
		defer cancel()
	}
	for {
		if come, err := fn(); come || err != nil {
			return err
		}
		if err := backoff.Sleep(ctx, pollEvery); err != nil {
			return fmt.Errorf("waiting until %s: %w", condition, err)
		}
	}
}
