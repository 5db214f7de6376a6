// Package hostcmd implements the subcommands of aergo daemon that act on a whole host: audit, search, backup
// and restore.
//
// They read the host's folders directly, whether or not its daemon is running, and check no permissions:
// anyone who can read these folders can read everything.
package hostcmd

import (
	"context"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/server/daemon"
)

// HostLocation says where the files of a host are. Its paths are absolute.
type HostLocation struct {
	Root     string
	Settings []string // the file of settings, if there is one, and the files that it names
}

// Finder returns the location of a host by the options --config and --root, which may be empty.
type Finder func(config, root string) (HostLocation, error)

// commands are those of this package, for one process.
type commands struct {
	*cli.App
	find         Finder
	config, root string
}

// Commands returns the commands.
func Commands(app *cli.App, find Finder) []*cobra.Command {
	a := &commands{App: app, find: find}
	all := []*cobra.Command{a.audit(), a.search(), a.backup(), a.restore()}
	cli.HostFlags(&a.config, &a.root, all...)
	return all
}

// host is one that a command works with. It keeps no repository open between two uses.
type host struct {
	HostLocation
	*daemon.Repositories
	user local.User
}

// Peek runs fn with a repository.
func (h host) Peek(ctx context.Context, name string, fn func(*repo.Repo) error) error {
	return h.Use(ctx, name, fn)
}

// open returns the host that the options mean. A user who is in the wrong folder must not get a backup of
// that folder.
func (a *commands) open() (host, error) {
	location, err := a.find(a.config, a.root)
	if err != nil {
		return host{}, err
	}
	if _, err := os.Stat(daemon.FolderOf(location.Root, "")); os.IsNotExist(err) {
		return host{}, cli.WithHint("name the folder that aergo daemon serves: --root DIR",
			fmt.Errorf("no daemon has served %s: %w", location.Root, fs.ErrNotExist))
	} else if err != nil {
		return host{}, err
	}

	user, done, err := a.User()
	if err != nil {
		return host{}, err
	}
	done()
	user.Waiting, user.Progress = nil, nil

	options := func(folder string) (repo.Options, error) { return user.Options(folder), nil }
	return host{location, daemon.NewRepositories(location.Root, 0, options), user}, nil
}
