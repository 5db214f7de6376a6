// Package peoplecmd implements aergo people, with which the operator of a host manages users and teams.
//
// The commands change only the host's user store (package server/people). The daemon then updates the
// repositories.
package peoplecmd

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/net/invite"
	"aergo/server/people"
)

// RootFinder returns the absolute path of a daemon's root by the options --config and --root, which may be
// empty.
type RootFinder func(config, root string) (string, error)

// commands holds the state that the subcommands of aergo people share.
type commands struct {
	*cli.App
	findRoot     RootFinder
	config, root string
}

// Command returns aergo people.
func Command(app *cli.App, findRoot RootFinder) *cobra.Command {
	a := &commands{App: app, findRoot: findRoot}
	c := &cobra.Command{
		Use:   "people",
		Short: "Manage the people and teams of a host",
		Long: `Manage the people and teams of a host, for all repositories that its daemon
serves. Run it on the daemon's machine, as its user, whether or not the daemon
is running.

People join with a link from aergo invite, by signing in with OpenID Connect or
LDAP, or are added here. The daemon keeps a key for each person, and signs their
actions on its pages and with their tokens. After aergo directory grant @TEAM
PERMISSION, a repository's Directory lists the team's members automatically.

All people are in @everyone. Members of @aergo-admins can manage people on the
web pages.`,
		Example: "  aergo people --root /srv/ledgers\n  aergo people add ben --team finance --invite\n  aergo people token ben\n  aergo people revoke ben -m 'has left'",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    func(*cobra.Command, []string) error { return a.list() },
	}

	onHost := []*cobra.Command{
		{Use: "list", Short: "List people with their teams", Args: cli.ExpectArgs(0, 0), RunE: c.RunE},
		{
			Use: "teams", Short: "List teams with their members", Args: cli.ExpectArgs(0, 0),
			RunE: func(*cobra.Command, []string) error { return a.teams() },
		},
		{
			Use: "show NAME", Short: "Show a person's teams, accounts, keys and tokens", Args: cli.ExpectArgs(1, 1),
			RunE: func(_ *cobra.Command, args []string) error { return a.show(args[0]) },
		},
		{
			Use: "log [NAME]", Short: "List the changes to people and teams, oldest first", Args: cli.ExpectArgs(0, 1),
			RunE: func(_ *cobra.Command, args []string) error { return a.log(args) },
		},
		a.add(), a.mail(), a.key(), a.token(), a.revoke(),
		a.changeCommand(people.Join, "join NAME TEAM...", "Add a person to teams", 2, people.MaxTeams+1),
		a.changeCommand(people.Leave, "leave NAME TEAM...", "Remove a person from teams", 2, people.MaxTeams+1),
		a.changeCommand(people.Invite, "invite NAME", "Link the next account that signs in under this name", 1, 1),
		a.changeCommand(people.SignOut, "sign-out NAME", "End all sessions of a person", 1, 1),
		a.changeCommand(people.Restore, "restore NAME", "Restore a revoked person, with a new key and no teams", 1, 1),
	}
	cli.HostFlags(&a.config, &a.root, append(onHost, c)...)
	c.AddCommand(append(onHost, a.prove())...)
	return c
}

// Open returns the user store of the host at root, and the operator name under which this process records its
// changes.
func Open(a *cli.App, root string) (users *people.Registry, by string, err error) {
	user, err := a.SilentUser()
	if err != nil {
		return nil, "", err
	}

	own := user.Options(root).Keys
	return people.Open(root, people.Options{Own: own, Clock: a.Env.Clock}), invite.OperatorPrefix + user.Identity, nil
}

// open calls Open for the root that --config and --root select. The working directory counts as the root only
// if a daemon has served it, so that a user in the wrong folder does not add people there.
func (a *commands) open() (users *people.Registry, by string, err error) {
	root, err := a.findRoot(a.config, a.root)
	if err != nil {
		return nil, "", err
	}
	if _, err := os.Stat(root); err != nil {
		return nil, "", err
	}

	here, err := a.Path(".")
	if err != nil {
		return nil, "", err
	}
	if _, err := os.Stat(filepath.Join(root, ".daemon")); err != nil && a.root == "" && root == here {
		return nil, "", cli.WithHint("name the folder that aergo daemon serves: aergo people --root DIR",
			fmt.Errorf("no daemon has served this folder: %w", fs.ErrNotExist))
	}
	return Open(a.App, root)
}

// applyChange applies req to the user store, and prints the result.
func (a *commands) applyChange(ctx context.Context, req people.Request) error {
	users, by, err := a.open()
	if err != nil {
		return err
	}
	req.ByOperator = true
	done, err := users.Do(ctx, by, req)

	switch {
	case err != nil:
		return err
	case a.UI.JSON:
		return a.UI.PrintJSON(done)
	case done.Secret != "":
		a.UI.Note("%s; the token is shown only once", done.Words())
		a.UI.Printf("%s\n", done.Secret)
		return nil
	case done.Invited || done.Verb == people.Invite:
		defer a.UI.Note("without OpenID Connect or LDAP, they need a link: aergo invite %s", done.Person)
	}
	if done.Own {
		a.UI.Note("%s is one of your own identities: the daemon signs with that key", done.Person)
	}
	a.UI.Printf("%s\n", done.Words())
	return nil
}
