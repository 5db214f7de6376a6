package share

import (
	"context"
	"fmt"
	"path"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/places"
	"aergo/cmd/aergo/ui"
	"aergo/repo/local"
)

// MovedJSON is a repository that a host has deleted or renamed.
type MovedJSON struct {
	Address string `json:"address"`
	NewName string `json:"new_name,omitempty"` // empty if the repository was deleted
}

// Host returns the command aergo host.
func (a Commands) Host() *cobra.Command {
	return cli.NewGroup("host", "Delete or rename a repository on a host",
		`Delete or rename a repository that a daemon serves. You must be an administrator
of the repository. The host records the change in its audit log.`, a.hostDelete(), a.hostRename())
}

func (a Commands) hostDelete() *cobra.Command {
	var confirm string
	c := &cobra.Command{
		Use:   "delete ADDRESS",
		Short: "Delete a repository on a host",
		Long: `Delete a repository with its history, proposals and webhooks. Only a backup or a
clone can bring it back. A repository with a protected branch is not deleted.`,
		Example: "  aergo host delete https://tables.example.org/team/prices --confirm prices",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			address := args[0]
			if err := checkHostAddress("host delete", address); err != nil {
				return err
			}
			if name := path.Base(address); confirm != name {
				return cli.Usagef("if you mean it, add --confirm "+ui.Clean(name), "host delete: this cannot be undone")
			}
			if err := a.asUser(c.Context(), func(ctx context.Context, by local.User) error { return local.DeleteAt(ctx, address, by) }); err != nil {
				return fmt.Errorf("host delete: %w", err)
			}
			return a.UI.Result(MovedJSON{Address: address}, "Deleted %s\n", ui.Clean(address))
		},
	}
	c.Flags().StringVar(&confirm, "confirm", "", "the last part of the repository's `NAME`, to confirm")
	return c
}

func (a Commands) hostRename() *cobra.Command {
	return &cobra.Command{
		Use:   "rename ADDRESS NAME",
		Short: "Rename a repository on a host",
		Long: `Give a repository another name on its host. You must also be allowed to create
repositories there. Permissions, proposals and webhooks stay. The old address
stops working, so every clone needs the new address as its remote.`,
		Example: "  aergo host rename https://tables.example.org/prices team/prices",
		Args:    cli.ExpectArgs(2, 2),
		RunE: func(c *cobra.Command, args []string) error {
			address, name := args[0], args[1]
			if err := checkHostAddress("host rename", address); err != nil {
				return err
			}
			err := a.asUser(c.Context(), func(ctx context.Context, by local.User) error { return local.RenameAt(ctx, address, name, by) })
			if err != nil {
				return fmt.Errorf("host rename: %w", err)
			}
			return a.UI.Result(MovedJSON{address, name}, "Renamed %s to %s\n", ui.Clean(address), ui.Clean(name))
		},
	}
}

func checkHostAddress(command, address string) error {
	if places.IsHost(address) {
		return nil
	}
	return cli.Usagef("write https://HOST/NAME or aergo://HOST:PORT/NAME; aergo remote lists the addresses of remotes",
		"%s: %q is not the address of a repository on a host", command, address)
}

func (a Commands) asUser(ctx context.Context, fn func(context.Context, local.User) error) error {
	user, done, err := a.User()
	if err != nil {
		return err
	}
	defer done()
	return fn(ctx, user)
}
