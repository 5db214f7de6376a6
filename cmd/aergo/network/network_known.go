package network

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo/local"
	"aergo/repo/ref"
)

// KnownNetworkJSON is a network with the user's name for it.
type KnownNetworkJSON struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Removed bool   `json:"removed,omitempty"`
}

func newNetworkKnown(a Commands) *cobra.Command {
	list := &cobra.Command{
		Use: "list", Short: "List your names for networks", Args: cli.ExpectArgs(0, 0),
		RunE: func(*cobra.Command, []string) error { return a.listKnownNetworks() },
	}
	add := &cobra.Command{
		Use: "add NAME ADDRESS", Short: "Give a network a name", Args: cli.ExpectArgs(2, 2),
		RunE: func(c *cobra.Command, args []string) error { return a.addKnownNetwork(c.Context(), args[0], args[1]) },
	}
	rm := &cobra.Command{
		Use: "rm NAME", Short: "Remove your name for a network", Args: cli.ExpectArgs(1, 1),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return a.knownNetworkNames(), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(c *cobra.Command, args []string) error { return a.removeKnownNetwork(c.Context(), args[0]) },
	}
	c := cli.NewGroup("known", "List, add or remove your names for networks",
		`List, add or remove short names for the addresses of networks. The names apply
to all your repositories. Without a subcommand, list them.`, list, add, rm)
	c.Example = "  aergo network known add shops aergo://shop.example:7846/registry\n  aergo clone ben/stock@shops\n  aergo network known rm shops"
	c.RunE = list.RunE
	return c
}

func (a Commands) knownNetworks() (*local.Networks, error) {
	home, err := a.Home()
	if err != nil {
		return nil, err
	}
	n, err := local.ReadNetworks(home)
	if errors.Is(err, local.ErrNetworks) {
		return nil, cli.Usagef("correct or remove that line", "%v", err)
	}
	return n, err
}

// unknownNetworkError returns the error for an unknown network name. Its hint suggests a similar name, if
// there is one.
func unknownNetworkError(k *local.Networks, name string) error {
	hint := "give the network's address, or name it first with aergo network known add NAME ADDRESS"
	if meant, ok := ui.Suggest(name, k.Names()); ok {
		hint = "did you mean " + meant + "?"
	}
	return cli.WithHint(hint, fmt.Errorf("network %q: %w", name, ref.ErrNotFound))
}

func (a Commands) knownNetworkNames() []string {
	k, err := a.knownNetworks()
	if err != nil {
		return nil // completion cannot report errors
	}
	return k.Names()
}

func (a Commands) changeKnownNetworks(ctx context.Context, change func(k *local.Networks) error) error {
	home, err := a.Home()
	if err != nil {
		return err
	}
	return local.ChangeNetworks(ctx, home, "aergo "+a.CommandName, change)
}

func (a Commands) listKnownNetworks() error {
	k, err := a.knownNetworks()
	if err != nil {
		return err
	}
	t := a.UI.Table(ui.Column{}, ui.Column{})
	for _, name := range k.Names() {
		t.Item(KnownNetworkJSON{Name: name, Address: k.At(name)}, name, ui.Clean(k.At(name)))
	}
	t.Close()
	return nil
}

func (a Commands) addKnownNetwork(ctx context.Context, name, typed string) error {
	if err := ref.Name(name).CheckPart(); err != nil {
		return err
	}
	address, err := a.normalizeAddress(typed)
	if err != nil {
		return err
	}
	if strings.ContainsFunc(address, unicode.IsControl) {
		return cli.Usagef("give an address such as aergo://HOST:PORT/NAME, or a path", "%q is not an address", address)
	}
	err = a.changeKnownNetworks(ctx, func(k *local.Networks) error {
		if k.At(name) != "" {
			return cli.WithHint("choose another name, or remove the old one: aergo network known rm "+name,
				fmt.Errorf("network %s: %w", name, ref.ErrExists))
		}
		k.Add(name, address)
		return nil
	})
	if err != nil {
		return err
	}
	return a.UI.Result(KnownNetworkJSON{Name: name, Address: address}, "The network at %s is called %s here\n", ui.Clean(address), name)
}

func (a Commands) removeKnownNetwork(ctx context.Context, name string) error {
	var gone string
	err := a.changeKnownNetworks(ctx, func(k *local.Networks) error {
		gone = k.At(name)
		if gone == "" {
			return unknownNetworkError(k, name)
		}
		k.Remove(name)
		return nil
	})
	if err != nil {
		return err
	}
	return a.UI.Result(KnownNetworkJSON{Name: name, Address: gone, Removed: true},
		"The network at %s is no longer called %s\n", ui.Clean(gone), name)
}
