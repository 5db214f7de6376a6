package share

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/network"
	"aergo/cmd/aergo/places"
	"aergo/consensus/directory"
	"aergo/net/invite"
	"aergo/repo"
)

const aboutInvite = `Let a colleague in, or another computer of your own. Without arguments, list the
invitations or requests that are open.

If origin is on a host, this prints a link. Whoever opens it in a browser, or
gives it to aergo clone, is signed in as NAME until they are removed. It works
once, and lasts a week; a link for your own device lasts an hour. You must
administer the repository. An account of that exact name gets access at once.

If origin is a shared folder, an object store or a git remote, the newcomer
clones it, runs aergo invite --request, and tells you the code that it prints.
You give that code to --accept. A second computer takes the same steps.

On the host itself, --root makes a link for anybody: a new person, one who can
no longer sign in, or with --admin alone, the first administrator.`

// inviteOptions are the arguments of aergo invite.
type inviteOptions struct {
	name, grant                string
	accept, withdraw           string
	isAdmin, isDevice, isAsked bool
	isSamePerson               bool
	lifetime                   time.Duration
	remote, config, root       string
	repository                 string

	may directory.Permission // of --grant, or None without that option
}

// isListing reports whether the options ask for nothing but the list.
func (o *inviteOptions) isListing() bool {
	return o.name+o.accept+o.withdraw == "" && !o.isAdmin && !o.isDevice && !o.isAsked
}

// Invite returns the command aergo invite.
func (a Commands) Invite() *cobra.Command {
	var o inviteOptions
	c := &cobra.Command{
		Use:   "invite [NAME]",
		Short: "Let a colleague or another computer in",
		Long:  aboutInvite,
		Example: `  aergo invite ben --grant propose
  aergo invite --device
  aergo invite --request
  aergo invite --accept 7K2M-9QXD-4HTP
  aergo invite --admin --root /srv/ledgers`,
		Args: cli.ExpectArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) error {
			o.name = cli.Arg(args, 0)
			return a.invite(c.Context(), &o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.grant, "grant", "", "give `PERMISSION` on all branches: read, propose, write or admin (default: write)")
	f.BoolVar(&o.isDevice, "device", false, "invite another browser or computer of your own")
	f.BoolVar(&o.isAsked, "request", false, "ask the owner of a shared folder to let this computer in, as NAME")
	f.StringVar(&o.accept, "accept", "", "accept the request that has `CODE`; or give a link, to sign this computer in")
	f.StringVar(&o.withdraw, "withdraw", "", "end the invitation with `ID`, or the request with that code")
	f.DurationVar(&o.lifetime, "expires", 0, "let the link last for `DURATION`, at most 720h")
	f.BoolVar(&o.isAdmin, "admin", false, "let the person manage the host's people")
	f.BoolVar(&o.isSamePerson, "same-person", false, "confirm that NAME is the person who is known by that name")
	f.StringVar(&o.remote, "remote", "", "invite to `REMOTE`, a name or a host's address (default: origin)")
	f.StringVar(&o.repository, "repository", "", "with --root, give access to the repository `NAME`")
	cli.HostFlags(&o.config, &o.root, c)
	c.MarkFlagsMutuallyExclusive("device", "request", "accept", "withdraw", "admin")
	return c
}

func (a Commands) invite(ctx context.Context, o *inviteOptions) error {
	var ok bool
	if o.may, ok = directory.ParsePermission(o.grant); !ok && o.grant != "" {
		return cli.Usagef("use read, propose, write or admin", "%q is not a permission", o.grant)
	}
	if o.name != "" && (o.isDevice || o.withdraw != "") {
		return cli.Usagef("leave out the name", "invite: --device and --withdraw take no name")
	}
	if link, ok := invite.ParseLink(o.accept); ok {
		return a.acceptAndReport(ctx, link, o.name)
	}
	if places.IsHost(o.remote) {
		return a.inviteToHost(ctx, o, o.remote)
	}

	path, err := a.Find()
	if o.root+o.config+o.repository != "" || errors.Is(err, repo.ErrNoRepository) {
		return a.inviteAsOperator(ctx, o, err)
	}
	if err != nil {
		return err
	}
	address, isShared, err := places.FindOrigin(ctx, a.App, o.remote)
	switch {
	case err != nil:
		return err
	case places.IsHost(address):
		return a.inviteToHost(ctx, o, address)
	case address != "" || isShared:
		return a.inviteToFolder(ctx, o)
	}
	o.root, o.repository = network.HostAbove(path)
	if o.root != "" {
		return a.inviteAsOperator(ctx, o, nil)
	}
	return cli.WithHint("share it first: aergo share FOLDER, or aergo create https://HOST/NAME",
		fmt.Errorf("invite: %w: this repository is only on your computer", repo.ErrNoRemote))
}
