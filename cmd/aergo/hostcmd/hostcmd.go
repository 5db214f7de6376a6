package hostcmd

import (
	"context"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/server/daemon"
)

// HostLocation says where the files of a host are. Its paths are absolute.
type HostLocation struct {
	Root     string
	Settings []string // the file of settings, if there is one, and the files that it names
}

// Finder locates a host from the values of the options --config and --root, which may be empty.
type Finder func(config, root string) (HostLocation, error)

// commands holds the state that the commands of this package share.
type commands struct {
	*cli.App
	find         Finder
	config, root string
}

// Commands returns the subcommands audit, search, backup and restore.
func Commands(app *cli.App, find Finder) []*cobra.Command {
	a := &commands{App: app, find: find}
	all := []*cobra.Command{a.audit(), a.search(), a.backup(), a.restore()}
	cli.HostFlags(&a.config, &a.root, all...)
	return all
}

// host gives a command access to the repositories of a host. It closes each repository after use.
type host struct {
	HostLocation
	*daemon.Repositories
	user local.User
	note func(string)
}

// Names returns the names of the repositories, and warns of the folders that it cannot search.
func (h host) Names() ([]string, error) { return h.Scan(h.note) }

// Peek runs fn with the named repository.
func (h host) Peek(ctx context.Context, name string, fn func(*repo.Repo) error) error {
	return h.Use(ctx, name, fn)
}

// open returns the host that --config and --root select. It fails if no daemon has served the root, so that a
// user in the wrong folder does not back up that folder.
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
	note := func(text string) { a.UI.Warn("%s", ui.Clean(text)) }
	return host{location, daemon.NewRepositories(location.Root, 0, options), user, note}, nil
}
