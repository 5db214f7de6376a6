package share

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/network"
	"aergo/cmd/aergo/peoplecmd"
	"aergo/consensus/directory"
	"aergo/net/invite"
	"aergo/repo"
	"aergo/server/people"
	"aergo/server/people/dirsync"
)

// inviteAsOperator makes, lists or withdraws links on the host's own machine. notFound is the error of
// looking for a repository, if the options name no host.
func (a Commands) inviteAsOperator(ctx context.Context, o *inviteOptions, notFound error) error {
	root, err := network.New(a.App).DaemonRoot(o.config, o.root)
	if err != nil {
		return err
	}
	if !network.IsRoot(root) && o.root+o.config == "" && notFound != nil {
		return cli.WithHint("run this in a clone; on the host, name the daemon's folder: aergo invite --root DIR", notFound)
	}
	if !network.IsRoot(root) {
		return cli.WithHint("start the daemon first: aergo daemon --gateway IP:PORT --root "+cli.ShellWord(root),
			fmt.Errorf("no daemon has served %s: %w", root, os.ErrNotExist))
	}
	registry, by, err := peoplecmd.Open(a.App, root)
	if err != nil {
		return err
	}

	var out invite.Answer
	switch {
	case o.isDevice, o.isAsked, o.accept != "":
		return cli.Usagef("on the host, name the person: aergo invite NAME", "invite: --device, --request and --accept are for a clone")
	case o.withdraw != "":
		l, err := registry.Withdraw(ctx, by, o.withdraw, func(people.Link) bool { return true })
		if err != nil {
			return err
		}
		return a.printInvitations(invite.Withdraw, invite.Answer{Invitation: l.Invitation})
	case o.isListing():
		links, err := registry.Links()
		if err != nil {
			return err
		}
		for _, l := range links {
			out.Open = append(out.Open, l.Invitation)
		}
		return a.printInvitations(invite.List, out)
	}

	l, err := a.operatorsLink(ctx, registry, o, root)
	if err != nil {
		return err
	}
	if out, err = peoplecmd.MakeLink(ctx, a.App, root, l, o.lifetime); err != nil {
		return fmt.Errorf("invite: %w", err)
	}
	return a.printInvitations(invite.Create, out)
}

// operatorsLink returns the link that the options ask for.
func (a Commands) operatorsLink(ctx context.Context, registry *people.Registry, o *inviteOptions, root string) (l people.Link, err error) {
	l.Kind, l.IsAdmin, l.IsSamePerson, l.Typed = invite.Newcomer, o.isAdmin, o.isSamePerson, strings.TrimSpace(o.name)
	if o.name == "" {
		return l, nil
	}
	if l.Name, err = people.NameFor(o.name); err != nil {
		return l, err
	}
	known, err := registry.ByName(l.Name)
	if err != nil {
		return l, err
	}
	if known != nil && !o.isSamePerson && (o.repository != "" || o.name != known.Name) { // the link would sign in as that person
		return l, dirsync.UnconfirmedError(known.Name, "this host has an account of that name")
	}
	if known != nil {
		l.Kind, l.Name = invite.Device, known.Name
	}
	if o.repository == "" && o.grant != "" {
		return l, cli.Usagef("add --repository NAME", "invite: --grant needs a repository")
	}
	if o.repository == "" {
		return l, nil
	}

	d, err := a.directoryAt(ctx, filepath.Join(root, filepath.FromSlash(o.repository), cli.RepositoryFolder))
	if err != nil {
		return l, fmt.Errorf("%s: %w", o.repository, err)
	}
	l.Repository, l.Directory, l.Height, l.May = o.repository, d.Genesis, d.Height, cmp.Or(o.grant, directory.Write.String())
	for _, who := range d.Identities {
		if known != nil || !strings.EqualFold(who.Name, l.Name) {
			continue
		}
		l.Name = who.Name
		if !o.isSamePerson {
			return l, dirsync.UnconfirmedError(who.Name, "the repository knows someone of that name")
		}
	}
	return l, nil
}

func (a Commands) directoryAt(ctx context.Context, path string) (repo.DirectoryInfo, error) {
	user, err := a.SilentUser()
	if err != nil {
		return repo.DirectoryInfo{}, err
	}
	r, err := a.Open(ctx, path, user)
	if err != nil {
		return repo.DirectoryInfo{}, err
	}
	d, err := r.Directory(ctx)
	return d, errors.Join(err, r.Close())
}
