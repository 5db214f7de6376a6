// Package web implements aergo web.
package web

import (
	"cmp"
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/tables"
	"aergo/internal/ownaddress"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/localweb"
	"aergo/server/workspace"
)

// Commands builds the commands of this package for one process.
type Commands struct{ *cli.App }

// New returns the commands of this package for an app.
func New(a *cli.App) Commands { return Commands{a} }

// ReadyJSON is the JSON output of aergo web once its server is listening.
type ReadyJSON struct {
	URL        string           `json:"url"` // signs in the first person who opens it
	Repository string           `json:"repository"`
	Guests     []localweb.Guest `json:"guests,omitempty"`
}

// Web returns the command that opens the repository in a browser.
func (a Commands) Web() *cobra.Command {
	var o webOptions
	c := &cobra.Command{
		Use:   "web",
		Short: "Open this repository in your browser",
		Long: `Open this repository in your browser, where you can edit tables like a
spreadsheet and resolve conflicts. Your edits stay drafts until you press
Commit; aergo drafts lists them. In a folder without a repository, the page
offers to start or clone one.

The printed address signs in the first person who opens it, so do not share it.
Only this machine can reach it. Ctrl-C stops the server.

With --guest and --listen, others can edit with you. Each guest gets a personal
address, and can read the whole repository and edit its tables. Each signs with
a key that is kept among yours, and is added to the Directory as guest.NAME. The
connection uses TLS with a self-signed certificate, which a guest's browser asks
them to accept.`,
		Example:     "  aergo web\n  aergo web --no-browser --port 8080\n  aergo web --listen 192.168.1.20 --guest Bo --guest Cy",
		Args:        cli.ExpectArgs(0, 0),
		Annotations: cli.RefreshesFiles.Annotations(),
		RunE:        func(c *cobra.Command, _ []string) error { return a.web(c.Context(), o) },
	}
	c.Flags().BoolVar(&o.noBrowser, "no-browser", false, "print the address without opening a browser")
	c.Flags().Uint16VarP(&o.port, "port", "p", 0, "serve at 127.0.0.1:`PORT` (default: a free port)")
	c.Flags().StringArrayVar(&o.guests, "guest", nil, "let `NAME` edit from another machine (repeatable)")
	c.Flags().StringVar(&o.listen, "listen", "", "accept guests at `IP[:PORT]`, an address of this machine")
	c.Flags().BoolVar(&o.isClear, "clear", false, "serve guests without TLS, for a proxy that adds it")
	return c
}

type webOptions struct {
	noBrowser bool
	port      uint16
	guests    []string
	listen    string
	isClear   bool
}

// guestsHint returns an example command line for inviting guests, with a private IP address of this machine
// if it has one.
func guestsHint() string {
	ip := "IP"
	if own, ok := ownaddress.Find(); ok && own.IsPrivate() {
		ip = own.String()
	}
	return "usage: aergo web --listen " + ip + " --guest NAME"
}

func (a Commands) web(ctx context.Context, o webOptions) error {
	if (o.listen == "") != (len(o.guests) == 0) {
		return cli.Usagef(guestsHint(), "--guest and --listen must be used together")
	}
	path, err := a.Find()
	var create func(context.Context, string) error
	if errors.Is(err, repo.ErrNoRepository) && !a.UI.JSON && len(o.guests) == 0 {
		create = a.create
		path, err = a.prepareFolder(ctx)
	}
	if err != nil {
		return err
	}
	user, err := a.SilentUser()
	if err != nil {
		return err
	}
	opts := user.Options(path)
	signer, err := opts.Keys.Load(ctx, opts.Identity)
	if err != nil {
		return err
	}
	name := string(ref.FromTitle(filepath.Base(filepath.Dir(path))))
	if ref.Name(name).CheckPart() != nil {
		name = "ledger"
	}
	// Working files are rewritten after a committed change, not after every API call from a page.
	a.After = nil
	a.Interactive = true

	server, err := localweb.Listen(ctx, localweb.Options{
		Name: name, Owner: object.Identity{Key: signer.Public(), Name: opts.Identity},
		Open: func(context.Context) (*repo.Repo, error) {
			files, err := a.RepositoryFiles(path)
			if err != nil {
				return nil, err
			}
			return repo.OpenDamaged(files, opts)
		},
		Edit: a.edit, Create: create, Committed: a.writeFiles, Guests: o.guests, GuestsAt: o.listen, GuestsClear: o.isClear, Port: o.port,
		Clone: workspace.Clone{
			Folder: path, Describe: tables.DescribeUncommitted, Publish: share.New(a.App).Publish, AskHost: share.New(a.App).AskHost,
		},
	})
	if errors.Is(err, localweb.ErrGuests) {
		return cli.Usagef(guestsHint(), "%v", err)
	}
	if err != nil {
		return err
	}
	out := ReadyJSON{URL: server.URL(), Repository: filepath.Dir(path), Guests: server.Guests()}
	lines := []string{out.URL}
	for _, g := range out.Guests {
		lines = append(lines, g.URL+"  for "+g.Name)
	}
	if err := cmp.Or(a.UI.Result(out, "%s\n", strings.Join(lines, "\n")), a.UI.Flush()); err != nil {
		return err
	}
	if len(out.Guests) > 0 {
		a.UI.Note("the first address is yours; give each guest their own, which works until aergo web ends")
	}
	if sum := server.Fingerprint(); sum != "" {
		a.UI.Note("guests' browsers ask whether to trust a self-signed certificate, whose SHA-256 is %s", sum)
	}
	if !o.noBrowser {
		if err := a.browse(out.URL); err != nil {
			a.UI.Note("no browser could be opened (%v): open the address above yourself", err)
		}
	}
	return server.Serve(ctx)
}

// prepareFolder returns the path of the repository that the current folder will get. It creates the user's
// key if there is none, since the pages need an owner.
func (a Commands) prepareFolder(ctx context.Context) (string, error) {
	if _, _, err := a.OwnKey(ctx, ""); err != nil {
		return "", err
	}
	a.UI.Note("there is no repository here yet; the page offers to start or clone one")
	return a.Path(cli.RepositoryFolder)
}

// create clones the repository at address into the current folder, or creates an empty one.
func (a Commands) create(ctx context.Context, address string) error {
	if address != "" {
		return share.New(a.App).CloneHere(ctx, address)
	}
	user, err := a.SilentUser()
	if err != nil {
		return err
	}
	r, err := local.Init(ctx, ".", user)
	if err != nil {
		return err
	}
	return r.Close()
}

// edit opens the repository as identity and calls fn, for a change made on a page. If command is not empty,
// the change is recorded as one run of that command.
func (a Commands) edit(ctx context.Context, identity, command string, fn func(repo.API) error) error {
	app := *a.App
	app.Env.Getenv = func(name string) string {
		if name == "AERGO_IDENTITY" {
			return identity
		}
		return a.Env.Getenv(name)
	}
	if command != "" {
		app.CommandName, app.Interactive = command, false
	}
	return app.WithRepository(ctx, fn)
}

// writeFiles updates the working files after a change on a page, which stands even if that fails.
func (a Commands) writeFiles(ctx context.Context, r repo.API) {
	if err := tables.New(a.App).WriteFiles(ctx, r); err != nil {
		a.UI.Warn("%v", err)
	}
}

// browse opens url with the command in $BROWSER, or with the system's default browser.
func (a Commands) browse(url string) error {
	command := []string{"xdg-open"}
	switch own := a.Env.Getenv("BROWSER"); {
	case own != "":
		command = []string{own}
	case runtime.GOOS == "darwin":
		command = []string{"open"}
	case runtime.GOOS == "windows":
		command = []string{"rundll32", "url.dll,FileProtocolHandler"}
	}
	cmd := exec.Command(command[0], append(command[1:], url)...)
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { _ = cmd.Wait() }() // the process may live as long as the browser window
	return nil
}
