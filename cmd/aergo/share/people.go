package share

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/network"
	"aergo/cmd/aergo/places"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/ops/access"
	"aergo/ops/sharing"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/ref"
	"aergo/repo/shape"
	"aergo/repo/store/backend"
	"aergo/server/people/dirsync"
)

func (a Commands) addPerson(remote *string) *cobra.Command {
	var grant string
	c := &cobra.Command{
		Use:   "add NAME [KEY]",
		Short: "Give a person access to the shared folder",
		Long: `Give a person access to the shared folder. KEY is the output of aergo directory
key on their machine; omit it if the repository already knows them.

With write access, their pushes are merged at once. With propose access, they
push to their own branches (NAME and NAME+...), which someone with write access
can merge.`,
		Example: "  aergo share add ben 4f0c...\n  aergo share add cyd 90ab... --grant propose",
		Args:    cli.ExpectArgs(1, 2),
		RunE: func(c *cobra.Command, args []string) (err error) {
			may, ok := directory.ParsePermission(grant)
			if !ok {
				return cli.Usagef("use read, propose, write or admin", "%q is not a permission", grant)
			}

			var k key.Public
			if len(args) == 2 {
				if k, err = key.ParsePublic(args[1]); err != nil {
					return cli.Usagef("aergo directory key prints the key of the person who runs it", "%v", err)
				}
			}

			done := func(string) string { return "Gave " + args[0] + " " + may.String() + " access" }
			return a.changePeople(c.Context(), *remote, done, func(p *sharing.People) (repo.DirectoryChangeResult, error) {
				out, err := p.Add(c.Context(), network.IdentityOf(args[0]), k, may)
				if k.IsZero() && errors.Is(err, directory.ErrBadChange) {
					err = cli.WithHint("ask them for the output of aergo directory key, and run aergo share add NAME KEY", err)
				}
				return out, err
			})
		},
	}
	c.Flags().StringVar(&grant, "grant", directory.Write.String(), "grant `PERMISSION` on all branches: read, propose, write or admin")
	return c
}

func (a Commands) removePerson(remote *string) *cobra.Command {
	return &cobra.Command{
		Use:     "remove NAME",
		Aliases: []string{"rm"},
		Short:   "Revoke a person's key",
		Long: `Revoke a person's key. Their earlier pushes stay, but nothing new that the key
signs is accepted: each branch gets an empty commit that marks the point. They
can still read or damage the folder as long as they are in its Unix group.`,
		Args: cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			done := func(address string) string { return "Revoked the key of " + args[0] + remainingAccess(address) }
			return a.changePeople(c.Context(), *remote, done, func(p *sharing.People) (repo.DirectoryChangeResult, error) {
				return p.Remove(c.Context(), network.IdentityOf(args[0]))
			})
		},
	}
}

// remainingAccess says what a revoked key does not end at an address.
func remainingAccess(address string) string {
	switch {
	case places.IsHost(address):
		return ""
	case backend.IsStore(address):
		return ", who can read and overwrite the repository until you take away their access to " + address
	}
	return ", who can read the folder until they leave its Unix group"
}

// withPeople runs fn on the people who have access to the shared folder of the named remote. An empty name
// means this repository if it is shared in place, and origin otherwise.
func (a Commands) withPeople(ctx context.Context, remote ref.Name, fn func(p *sharing.People) error) error {
	return a.WithFolder(ctx, func(r *repo.Repo) error {
		p, err := sharing.Open(ctx, r.Inside(), remote)
		if err != nil {
			return err
		}
		return errors.Join(fn(p), p.Close())
	})
}

// changePeople applies change to the people of a shared folder, and prints what done returns for its address.
func (a Commands) changePeople(
	ctx context.Context, remote string, done func(string) string, change func(p *sharing.People) (repo.DirectoryChangeResult, error),
) error {
	return a.withPeople(ctx, ref.Name(remote), func(p *sharing.People) error {
		out, err := change(p)
		if err != nil {
			return err
		}
		return a.UI.Result(network.DirectoryChangedShape(out), "%s\n", ui.Clean(done(p.Address)))
	})
}

func (a Commands) showPeople(ctx context.Context, remote ref.Name) error {
	return a.withPeople(ctx, remote, func(p *sharing.People) error {
		p.NoteLostRights(ctx)
		if a.UI.JSON {
			return a.UI.PrintJSON(shape.OfDirectory(p.DirectoryInfo))
		}
		a.UI.Printf("Shared in %s\n\n", ui.Clean(cmp.Or(p.Address, "this folder")))

		t := a.UI.Table(ui.Column{}, ui.Column{}, ui.Column{})
		t.Row(ui.Clean(p.Owner.Name), hex.EncodeToString(p.Owner.Key[:4]), "owner")
		for _, who := range p.Identities {
			switch who.Key {
			case p.Owner.Key:
			case directory.Key{}:
				t.Row(ui.Clean(who.Name), "revoked", "")
			default:
				t.Row(ui.Clean(who.Name), hex.EncodeToString(who.Key[:4]), ui.Clean(grantsOf(who, p.Grants)))
			}
		}
		t.Close()
		return nil
	})
}

// grantsOf lists the permissions that an identity has by name, through a role, or through a grant to anyone.
func grantsOf(who directory.Identity, grants []directory.Grant) string {
	if dirsync.IsSuspended(who) {
		return "has no access: suspended, or has left"
	}
	var all []string
	for _, g := range grants {
		if !access.Reaches(g, &who) {
			continue
		}

		text := "may " + g.May.String()
		if g.Pattern != "*" {
			text += " on " + g.Pattern
		}
		all = append(all, text)
	}
	return cmp.Or(strings.Join(all, ", "), "has no access")
}
