package encryptioncmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/local"
)

// KeyJSON describes the user's encryption key.
type KeyJSON struct {
	Recipient string `json:"recipient"`
	Protected bool   `json:"protected"` // the key needs a passphrase
}

// PassphraseJSON says whether the user's keys need a passphrase.
type PassphraseJSON struct {
	Protected bool `json:"protected"`
}

func (a *commands) keyCommand() *cobra.Command {
	var renew bool
	c := &cobra.Command{
		Use:   "key",
		Short: "Print your public encryption key",
		Long: `Print your public encryption key, and create the key if you have none.

With --new you get another key. The old one stays in the file, so that your
backups still open. Then run aergo encryption rotate in each repository.`,
		Example: "  aergo encryption key\n  aergo encryption key --new",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    func(c *cobra.Command, _ []string) error { return a.printKey(c.Context(), renew) },
	}
	c.Flags().BoolVar(&renew, "new", false, "replace your key by a new one")
	return c
}

func (a *commands) printKey(ctx context.Context, renew bool) error {
	user, done, err := a.User()
	if err != nil {
		return err
	}
	defer done()

	keys := user.Keys()
	var ids *crypt.Identities
	if renew && keys.HasIdentities() {
		ids, err = keys.RenewIdentity(ctx)
	} else {
		ids, err = plumbing.EnsureIdentities(keys, user.Note)
	}
	if err != nil {
		return err
	}
	return a.UI.Result(KeyJSON{ids.Recipient(), keys.IsProtected()}, "%s\n", ids.Recipient())
}

func (a *commands) passphraseCommand() *cobra.Command {
	var file string
	var remove bool
	c := &cobra.Command{
		Use:   "passphrase",
		Short: "Protect your private keys with a passphrase",
		Long: `Set or change the passphrase of all your private keys: the encryption key, and
the keys that sign. Commands that need a key then ask for the passphrase, or
read it from the file that AERGO_PASSPHRASE_FILE names. A daemon asks once, and
signs for your commands while it runs.

A lost passphrase cannot be recovered. Older versions of aergo cannot read
protected keys.`,
		Example: "  aergo encryption passphrase\n  aergo encryption passphrase --from new.txt\n  aergo encryption passphrase --remove",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			if remove && file != "" {
				return cli.Usagef("give only one of them", "encryption passphrase: --from and --remove contradict each other")
			}
			return a.setPassphrase(c.Context(), file, remove)
		},
	}
	c.Flags().StringVar(&file, "from", "", "read the new passphrase from the first line of `FILE`")
	c.Flags().BoolVar(&remove, "remove", false, "store the keys without a passphrase")
	return c
}

func (a *commands) setPassphrase(ctx context.Context, file string, remove bool) error {
	user, err := a.SilentUser()
	if err != nil {
		return err
	}
	keys := user.Keys()
	if keys.HasIdentities() { // the old passphrase is asked for first
		if _, err := keys.Identities(); err != nil {
			return err
		}
	}

	passphrase, result := "", "Your keys have no passphrase"
	if !remove {
		result = "Your keys are protected by the passphrase"
		if passphrase, err = a.readNewPassphrase(file); err != nil {
			return err
		}
	}
	if err := keys.SetPassphrase(ctx, passphrase); err != nil {
		return err
	}
	return a.UI.Result(PassphraseJSON{!remove}, "%s\n", result)
}

func (a *commands) readNewPassphrase(file string) (string, error) {
	if file != "" {
		path, err := a.Path(file)
		if err != nil {
			return "", err
		}
		return local.ReadPassphrase(path)
	}

	const advice = "give it in a file: aergo encryption passphrase --from FILE"
	if a.Env.AskSecret == nil {
		return "", cli.WithHint(advice, fmt.Errorf("%w: there is no terminal to ask for the passphrase", crypt.ErrPassphrase))
	}
	first, err := a.Env.AskSecret("New passphrase: ")
	if err != nil {
		return "", cli.WithHint(advice, err)
	}
	if first == "" {
		return "", cli.Usagef("to do without, run aergo encryption passphrase --remove", "the passphrase is empty")
	}
	second, err := a.Env.AskSecret("Repeat it: ")
	if err == nil && second != first {
		err = cli.Usagef("run the command again; nothing was changed", "the passphrases differ")
	}
	return first, err
}
