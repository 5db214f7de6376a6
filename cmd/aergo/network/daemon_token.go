package network

import (
	"context"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/peoplecmd"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/server/daemon"
)

// TokenJSON is the result of aergo daemon token: a new token, or the number of revoked tokens.
type TokenJSON struct {
	Name    string `json:"name"`
	Token   string `json:"token,omitempty"`
	Revoked int    `json:"revoked,omitempty"`
}

func newDaemonToken(a Commands) *cobra.Command {
	var config, root, publicKey string
	var revoke bool
	c := &cobra.Command{
		Use:   "token NAME",
		Short: "Create a token for HTTP and Postgres clients",
		Long: `Create a token with which an HTTP or Postgres client acts as the identity NAME,
with NAME's permissions. Without --key, NAME is one of your own identities. The
token is printed once, and the daemon stores only its hash. --revoke revokes all
tokens of NAME.

A Postgres client sends the token as its password. It can change rows if NAME
may write and NAME's key is among your keys, so that the daemon can sign with
it. aergo directory key NAME creates such a key.

--revoke does not affect the tokens of the host's people; see aergo people
token.`,
		Example: "  aergo daemon token ben --key 4f0c... --root /srv/ledgers\n  aergo daemon token ben --revoke",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			at, err := a.DaemonRoot(config, root)
			if err != nil {
				return err
			}
			if revoke {
				return a.revokeTokens(c.Context(), at, args[0])
			}
			return a.addToken(c.Context(), at, args[0], publicKey)
		},
	}
	c.Flags().StringVar(&publicKey, "key", "", "the identity's public `KEY`, from aergo directory key")
	cli.HostFlags(&config, &root, c)
	c.Flags().BoolVar(&revoke, "revoke", false, "revoke all tokens of this identity")
	return c
}

// DaemonRoot returns the absolute path of a daemon's root by the options --config and --root, which may be
// empty.
func (a Commands) DaemonRoot(config, root string) (string, error) {
	location, err := a.findHost(config, root)
	return location.Root, err
}

// recordIdentityChange adds an entry about an identity to the log of changes to a host's people.
func (a Commands) recordIdentityChange(ctx context.Context, root, name, words string) error {
	users, by, err := peoplecmd.Open(a.App, root)
	if err != nil {
		return err
	}
	return users.Record(ctx, by, name, words)
}

func (a Commands) addToken(ctx context.Context, root, name, publicKey string) error {
	identity := object.Identity{Name: name}
	var err error
	if publicKey != "" {
		identity.Key, err = a.publicKey(publicKey)
	} else {
		identity.Key, err = a.ownKey(ctx, name)
	}
	if err != nil {
		return err
	}
	token, err := daemon.TokensOf(root).Add(identity)
	if err == nil {
		err = a.recordIdentityChange(ctx, root, name, "gets a token for the key "+key.Public(identity.Key).Short())
	}
	if err != nil {
		return err
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(TokenJSON{Name: name, Token: token})
	}
	a.UI.Note("the token is shown only once; send it as Authorization: Bearer TOKEN")
	a.UI.Printf("%s\n", token)
	return nil
}

func (a Commands) revokeTokens(ctx context.Context, root, name string) error {
	gone, err := daemon.TokensOf(root).Revoke(name)
	if err == nil && gone > 0 {
		err = a.recordIdentityChange(ctx, root, name, "loses all tokens that aergo daemon token has made")
	}
	if err != nil {
		return err
	}
	return a.UI.Result(TokenJSON{Name: name, Revoked: gone}, "Revoked %s of %s\n", cli.Count(gone, "token", ""), name)
}
