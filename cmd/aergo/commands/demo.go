package commands

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/demo"
	"aergo/cmd/aergo/ui"
	"aergo/testdata/multicodec"
)

// demoHome is the folder with the demo's keys, in the demo's folder.
const demoHome = "home"

// DemoJSON is one command that the demo has run.
type DemoJSON struct {
	Identity string   `json:"identity"`
	Folder   string   `json:"folder"`
	Command  []string `json:"command"`
	Exit     int      `json:"exit"`
}

func newDemo(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "demo [ledgers] [DIR]",
		Short: "Show what aergo does, on real data",
		Long: `Play a piece of the real history of a public table: a keeper, two contributors, three pull
requests, one real conflict. Every command that is shown is run, by several identities, in
repositories in DIR, which must be empty or not exist yet. Without DIR it uses a temporary
folder, and removes it at the end. Your own keys and repositories are left alone.

aergo demo ledgers shows three ledgers that trade by messages. A folder of that name is ./ledgers.`,
		Example: "  aergo demo\n  aergo demo play\n  aergo demo ledgers",
		Args:    cli.ExpectArgs(0, 2),
		RunE: func(c *cobra.Command, args []string) error {
			p := codecsPlay()
			if len(args) > 0 && args[0] == "ledgers" {
				p, args = ledgersPlay(), args[1:]
			}
			if len(args) == 2 {
				return cli.Usagef("write aergo demo ledgers DIR", "there is no demo %s", args[0])
			}
			if len(args) == 1 {
				return playInFolder(c.Context(), a, p, args[0])
			}
			dir, err := os.MkdirTemp("", "aergo-demo-")
			if err != nil {
				return err
			}
			if err := cmp.Or(play(c.Context(), a, p, dir), os.RemoveAll(dir)); err != nil || a.UI.JSON {
				return err
			}
			a.UI.Printf("\nThe demo's folder has been removed. To keep it and try your own commands on it: %s DIR\n", p.command)
			return nil
		},
	}
}

// demoPlay is a story with what is around it.
type demoPlay struct {
	command, begins string
	next            string // what to try afterwards, given the home and the folder
	folder          string
	files           map[string][]byte
	scenes          []demo.Scene
}

func codecsPlay() demoPlay {
	files := map[string][]byte{"before.csv": multicodec.Before, "after.csv": multicodec.After}
	return demoPlay{"aergo demo", demoBegins, demoNext, "codecs", files, demo.Scenes()}
}

func ledgersPlay() demoPlay {
	files := map[string][]byte{"mill.sql": []byte(demo.Farm), "orders.sql": []byte(demo.Bakery)}
	return demoPlay{"aergo demo ledgers", demo.LedgersBegins, ledgersNext, "bakery", files, demo.Ledgers()}
}

const ledgersNext = `
All this is yours now:

  export AERGO_HOME=%s AERGO_IDENTITY=bea
  cd %s
  aergo messages                 what was sent, and what came of it
  aergo contract show orders     how it was sent
  aergo link                     how far the market is followed
`

// playInFolder plays in a folder that is kept.
func playInFolder(ctx context.Context, a *cli.App, p demoPlay, typed string) error {
	dir, err := a.Path(typed)
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	switch {
	case err == nil && len(entries) > 0:
		return cli.Usagef("name a folder that is empty or not there", "%s is not empty", typed)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	if err := play(ctx, a, p, dir); err != nil || a.UI.JSON {
		return err
	}
	a.UI.Printf(p.next, filepath.Join(dir, demoHome), filepath.Join(dir, p.folder))
	return nil
}

const demoNext = `
All this is yours now:

  export AERGO_HOME=%s AERGO_IDENTITY=keeper
  cd %s
  aergo show HEAD            what the last merge decided
  aergo diff HEAD~1 HEAD     and what it changed
  aergo revert HEAD          reverse the last change
  aergo --help               everything else
`

const demoBegins = `Three people change one table, and merge their work: real data, three pull requests, one real
conflict. Each command below is run as it is shown, in repositories of the demo's own. It takes
about a second.
`

// play runs the scenes in a folder.
func play(ctx context.Context, a *cli.App, p demoPlay, dir string) error {
	if !a.UI.JSON {
		a.UI.Printf("%s", p.begins)
	}
	for name, data := range p.files {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o666); err != nil {
			return err
		}
	}
	for i, s := range p.scenes {
		if !a.UI.JSON {
			a.UI.Printf("\n%d. %s\n\n", i+1, s.Text)
		}
		for _, c := range s.Commands {
			if err := playCommand(ctx, a, dir, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// playCommand shows a command, runs it as if it had been typed, and shows what it says.
func playCommand(ctx context.Context, a *cli.App, dir string, c demo.Command) error {
	var said bytes.Buffer
	streams := &ui.Streams{In: strings.NewReader(""), Out: &said, Err: &said, Color: a.UI.Color, ErrColor: a.UI.Color, Width: a.UI.Width}
	env := a.Env
	env.WorkFolder = func() (string, error) { return filepath.Join(dir, c.Folder), nil }
	env.Getenv = func(name string) string {
		switch name {
		case "AERGO_HOME":
			return filepath.Join(dir, demoHome)
		case "AERGO_IDENTITY":
			return c.Identity
		}
		return a.Env.Getenv(name)
	}
	exit := Run(ctx, c.Args, streams, env)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if exit != 0 {
		return fmt.Errorf("%s ended with %d: %s", c, exit, strings.TrimSpace(said.String()))
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(DemoJSON{c.Identity, c.Folder, append([]string{"aergo"}, c.Args...), exit})
	}
	a.UI.Printf("  %s\n", a.UI.Strong(c.String()))
	// The folder is different every time; what is said of it is not.
	text := strings.ReplaceAll(said.String(), dir+string(filepath.Separator), "")
	for line := range strings.Lines(text) {
		a.UI.Printf("    %s", line)
	}
	return a.UI.Flush()
}
