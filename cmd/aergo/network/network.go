package network

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo/key"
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
		newNetworkChanges(a), newNetworkApprove(a), newNetworkReject(a), newNetworkSolve(a))

	for _, sub := range c.Commands() {
		switch sub.Name() {
		case "admit", "replace", "settings", "change", "changes", "approve", "reject":
			a.addOfFlag(sub)
		}
	}
	return c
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

// describeTrust say how the proofs of a network are checked, by the hash of its founding delegates.
func describeTrust(founders object.Hash) string {
	return fmt.Sprintf("Proofs are checked with this hash, which never changes:\n  aergo verify-proof FILE --delegates %s\n", founders)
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
