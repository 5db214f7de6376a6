package network

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/net/localweb"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// WebJSON is what aergo web says when it is ready.
type WebJSON struct {
	URL        string `json:"url"` // signs in whoever opens it first
	Repository string `json:"repository"`
}

// Web opens the repository in a browser.
func (a Commands) Web() *cobra.Command {
	var only bool
	c := &cobra.Command{
		Use:   "web",
		Short: "Open this repository in your browser",
		Long: `Show this repository in your browser, where you can also edit cells and settle what merges
left out. Changes are signed by you and committed at once; what is pending stays pending, and
aergo undo takes the last change back. Enter in a field saves what the fields of its form say.

The address signs in whoever opens it first, so do not pass it on. Only this machine can reach
it. Ctrl-C ends it.`,
		Example: "  aergo web\n  aergo web --no-browser",
		Args:    cli.Wants(0, 0),
		RunE:    func(c *cobra.Command, _ []string) error { return a.web(c.Context(), !only) },
	}
	c.Flags().BoolVar(&only, "no-browser", false, "print the address, and open nothing")
	return c
}

func (a Commands) web(ctx context.Context, browse bool) error {
	path, err := a.Find()
	if err != nil {
		return err
	}
	opts, err := a.servedOptions(path)
	if err != nil {
		return err
	}
	signer, err := opts.Keys.Load(ctx, opts.Identity)
	if err != nil {
		return err
	}
	name := filepath.Base(filepath.Dir(path))
	if ref.Name(name).CheckPart() != nil {
		name = "ledger"
	}
	server, err := localweb.Listen(localweb.Options{
		Name: name, Owner: object.Identity{Key: signer.Public(), Name: opts.Identity},
		Open: func(context.Context) (*repo.Repo, error) {
			files, err := a.RepositoryFiles(path)
			if err != nil {
				return nil, err
			}
			return repo.OpenDamaged(files, opts)
		},
		Edit: a.WithRepository,
	})
	if err != nil {
		return err
	}
	out := WebJSON{URL: server.URL(), Repository: filepath.Dir(path)}
	if a.UI.JSON {
		err = a.UI.PrintJSON(out)
	} else {
		err = a.UI.Printf("%s\n", out.URL)
	}
	if err = errors.Join(err, a.UI.Flush()); err != nil {
		return err
	}
	if browse {
		if err := a.browse(out.URL); err != nil {
			a.UI.Note("no browser could be opened (%v): open the address above yourself", err)
		}
	}
	return server.Serve(ctx)
}

// browse opens an address in the user's browser: the command in BROWSER, or the one that the system has.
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
	go func() { _ = cmd.Wait() }() // it may stay as long as the window
	return nil
}
