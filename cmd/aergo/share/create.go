package share

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/places"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/ops/sharing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/local"
	"aergo/repo/ref"
)

// CreatedJSON describes a repository that was created on a host.
type CreatedJSON struct {
	Address string `json:"address"`
	Remote  string `json:"remote,omitempty"` // the remote's name; omitted with --empty
	// People are those of the shared folder who have got access.
	People []string `json:"people,omitempty"`
}

const aboutCreate = `Create a repository on a host with the branches, tags and stored files of this
one, and remember it as the remote origin. Uncommitted changes stay here. With
--empty, create an empty repository that you then clone or push to.

The host's daemon owns the new repository and signs its commits. You are its
administrator, and let others in with aergo invite. If this repository protects
a branch, or its origin is a shared folder that you administer, the people,
permissions, proposals and protections move along, as by aergo copy. The host's
operator decides who may create repositories.`

// Create returns the command aergo create.
func (a Commands) Create() *cobra.Command {
	var origin string
	var empty, noPeople bool
	c := &cobra.Command{
		Use:     "create ADDRESS",
		Short:   "Publish this repository on a host",
		Long:    aboutCreate,
		Example: "  aergo create https://tables.example.org/prices\n  aergo create aergo://shop.example:7846/team/stock --empty",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			address := args[0]
			switch {
			case !places.IsHost(address):
				return cli.Usagef("write https://HOST/NAME or aergo://HOST:PORT/NAME; aergo init creates a local repository",
					"create: %q is not the address of a repository on a host", address)
			case empty && c.Flags().Changed("origin"):
				return cli.Usagef("leave out --origin; to name the remote when you clone it later, use aergo clone --origin",
					"create: --empty adds no remote, so it cannot be combined with --origin")
			case empty:
				return a.createEmpty(c.Context(), address)
			}
			return a.createFromHere(c.Context(), address, ref.Name(origin), !noPeople)
		},
	}
	c.Flags().StringVarP(&origin, "origin", "o", "origin", "name the remote `NAME`")
	c.Flags().BoolVar(&empty, "empty", false, "create an empty repository; no local repository is needed")
	c.Flags().BoolVar(&noPeople, "no-people", false, "leave the people, proposals and protections behind")
	places.DecryptFlag(c, a.App)
	return c
}

func (a Commands) createAt(ctx context.Context, address string, from repo.Remote) error {
	return a.asUser(ctx, func(ctx context.Context, by local.User) error {
		if err := local.CreateFrom(ctx, address, by, from); err != nil {
			return fmt.Errorf("create: %w", err)
		}
		return nil
	})
}

func (a Commands) createEmpty(ctx context.Context, address string) error {
	if err := a.createAt(ctx, address, nil); err != nil {
		return err
	}
	return a.UI.Result(CreatedJSON{Address: address}, "Created the empty repository %s; run aergo clone to work in it\n", ui.Clean(address))
}

func (a Commands) createFromHere(ctx context.Context, address string, origin ref.Name, carries bool) error {
	if _, err := a.Find(); errors.Is(err, repo.ErrNoRepository) {
		return cli.WithDefaultHint("run this in the repository that you want to publish, or create an empty one: aergo create --empty "+address,
			err)
	}

	var carried []string
	err := a.WithFolder(ctx, func(r *repo.Repo) error {
		if err := r.CheckUpgraded(ctx); err != nil {
			return err
		}

		// Add the remote first, so that nothing is created on the host if the remote's name is already in
		// use.
		err := r.AddRemote(ctx, origin, address)
		if errors.Is(err, repo.ErrRemoteExists) {
			return cli.WithDefaultHint("give the new remote another name: aergo create --origin NAME "+address, err)
		}
		if err != nil {
			return err
		}

		var isMoved bool
		carried, isMoved, err = a.moveOrigin(ctx, r, address, carries)
		if err == nil && !isMoved {
			err = a.createAt(ctx, address, repo.AsRemote(r))
		}
		if err != nil {
			_, undoErr := r.RemoveRemote(context.WithoutCancel(ctx), origin)
			return errors.Join(err, undoErr)
		}
		if _, err := r.Fetch(ctx, string(origin), ""); err != nil {
			a.UI.Note("created the repository, but could not fetch its branches (%v); run aergo fetch", err)
		}
		if isMoved {
			return a.pushOwnWork(ctx, r, origin)
		}
		return nil
	})
	if err != nil {
		return err
	}

	text := fmt.Sprintf("Created %s from this repository, as the remote %s\n", ui.Clean(address), origin)
	if len(carried) > 0 {
		text += "Gave the same access as before to " + strings.Join(carried, ", ") + "\n"
		defer a.UI.Note("their keys work there; for a browser, each needs a link: aergo invite NAME --same-person --remote %s", origin)
	}
	return a.UI.Result(CreatedJSON{Address: address, Remote: string(origin), People: carried}, "%s", text)
}

// moveOrigin copies the shared folder that r is, or that is its origin, to a host, and returns the
// names of its other people. isMoved is false if the caller administers no such folder. A repository with
// protections of its own and no other origin moves likewise, since only a copy has them, and becomes a clone.
// Unless carries is set, only that repository moves, without people: its protections would refuse pulls.
func (a Commands) moveOrigin(ctx context.Context, r *repo.Repo, address string, carries bool) (others []string, isMoved bool, _ error) {
	in := r.Inside()
	origin := in.Config().Remotes[repo.DefaultRemote]
	d, err := in.CurrentDirectory(ctx)
	if err != nil {
		return nil, false, err
	}
	var from ref.Name
	if !in.Capabilities().ManyUsers && (origin == "" || places.IsHost(origin)) {
		if len(d.Protections()) == 0 || d.Network() != nil || origin != "" && origin != address {
			return nil, false, nil
		}
		from = sharing.Here
	} else if !carries {
		return nil, false, nil
	}
	caller, err := in.Signer(ctx, in.Opts.Identity)
	if err != nil {
		return nil, false, err
	}
	p, err := sharing.Open(ctx, in, from)
	if err != nil {
		a.UI.Warn("the people, proposals and protections of origin stay behind: %v", err)
		return nil, false, ctx.Err()
	}
	isOwn := (from == sharing.Here || p.TakesRequests()) && p.IsAdministrator(caller.Identity.Key, in.Now())
	for _, who := range p.Identities {
		if who.Key != (directory.Key{}) && who.Key != caller.Identity.Key && len(p.GrantsOf(who)) > 0 {
			others = append(others, who.Name)
		}
	}
	if err := p.Close(); err != nil || !isOwn {
		return nil, false, err
	}

	move := func(s places.Source) error {
		_, err := s.CopyTo(ctx, address, durable.KeepGroup)
		return err
	}
	switch {
	case !carries:
		if err := a.createAt(ctx, address, repo.AsRemote(r)); err != nil {
			return nil, false, err
		}
		others = nil
		a.UI.Note("this folder follows the host now, and gives up its own protections and proposals; aergo undo brings them back")
	case p.Address == "":
		err = move(places.Of(a.App, r))
	default:
		err = places.With(ctx, a.App, p.Address, move)
	}
	if err != nil {
		return nil, false, fmt.Errorf("create: %w", err)
	}
	if from == sharing.Here && len(in.Config().Volumes) == 0 { // volumes know a repository by its Directory
		err = in.Update(ctx, "create", func(c *plumbing.Change) error { return sharing.GiveUpDirectory(ctx, c) })
	}
	return others, true, err
}

// pushOwnWork sends a host the commits and tags that the shared folder lacked. The host has the repository by
// now, so a failure is only a warning.
func (a Commands) pushOwnWork(ctx context.Context, r *repo.Repo, to ref.Name) error {
	in := r.Inside()
	branches, err := in.Refs.Branches(ctx)
	if err != nil || in.Capabilities().ManyUsers {
		return err
	}
	for _, b := range branches {
		if b.Name == plumbing.ProposalsBranch {
			continue
		}
		if there, err := in.Refs.RemoteBranch(ctx, to, b.Name); err == nil {
			if isThere, err := in.IsAncestor(ctx, b.Head, there.Head); err == nil && isThere {
				continue
			}
		}
		if _, err := r.Push(ctx, repo.PushRequest{Remote: string(to), From: b.Name, Strict: true}); err != nil {
			a.UI.Warn("your newer commits on %s stay here: %v; aergo push %s says how to send them", b.Name, err, to)
		}
	}
	if _, err := remote.Of(in).PushTags(ctx, string(to), ""); err != nil {
		a.UI.Warn("your newer tags stay here: %v", err)
	}
	return ctx.Err()
}
