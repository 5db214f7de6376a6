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
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/demo"
	"aergo/cmd/aergo/network"
	"aergo/cmd/aergo/ui"
	"aergo/ops/admin"
	"aergo/server/localnet"
	"aergo/testdata/multicodec"
)

// demoHome is the folder with the demo's keys, in the demo's folder.
const demoHome = "home"

const (
	demoIndent  = "    "
	networkDemo = "aergo demo network"
	maxDemoWait = 5 * time.Minute // bounds the repetitions of demo.Command.Meanwhile
)

// DemoJSON is one command that the demo has run.
type DemoJSON struct {
	Identity string   `json:"identity"`
	Folder   string   `json:"folder"`
	Command  []string `json:"command"`
	Exit     int      `json:"exit"`
}

func newDemo(a *cli.App) *cobra.Command {
	var stakes bool
	c := &cobra.Command{
		Use:   "demo [network|ledgers|codecs] [DIR]",
		Short: "See aergo at work",
		Long: `Run a short tour: a file, a counter, a rule, a tag, a resolved conflict, and a
commit that is replayed in parallel. There are three more demos:

  network   four delegates on this machine keep working when one of them stops
  ledgers   three ledgers trade by messages
  codecs    three pull requests from the real history of a public table

Every command that is shown is really run, in DIR, which must be new or empty.
Without DIR, a temporary folder is used and removed. Your own keys and
repositories are not touched. For a folder named like a demo, write ./network.`,
		Example: "  aergo demo\n  aergo demo play\n  aergo demo network",
		Args:    cli.ExpectArgs(0, 2),
		RunE: func(c *cobra.Command, args []string) error {
			script, isNamed := demoScripts()[cli.Arg(args, 0)]
			if isNamed && len(args) > 0 {
				args = args[1:]
			} else {
				script = demoScripts()[""]
			}
			if len(args) == 2 {
				return cli.Usagef("the demos are network, ledgers and codecs, as in aergo demo network DIR", "there is no demo %s", args[0])
			}
			if stakes {
				if script.command != networkDemo {
					return cli.Usagef("run aergo demo network --stakes", "--stakes is only for the demo of a network")
				}
				script.command, script.intro, script.play = networkDemo+" --stakes", demo.StakesIntro, playStakes
			}

			a.UI.MuteIfQuiet()
			if len(args) == 1 {
				return playInFolder(c.Context(), a, script, args[0])
			}
			return playInTemp(c.Context(), a, script)
		},
	}
	c.Flags().BoolVar(&stakes, "stakes", false, "with network: show stakes, fees, a reward and a side ledger instead")
	return c
}

// demoScript is a demo with its introduction and its files.
type demoScript struct {
	command, intro string
	files          map[string][]byte
	play           func(ctx context.Context, p demoPlayer) error

	// These fields say how the user can continue if the demo's folder is kept: as which identity, in which
	// subfolder, and with which commands.
	identity, folder, next string
}

// demoScripts returns the demos by name. The tour has the empty name.
func demoScripts() map[string]demoScript {
	fixed := func(scenes func() []demo.Scene) func(context.Context, demoPlayer) error {
		return func(ctx context.Context, p demoPlayer) error { return p.playScenes(ctx, scenes()) }
	}
	return map[string]demoScript{
		"": {
			command: "aergo demo", intro: demo.TourIntro, files: demo.TourFiles(), play: fixed(demo.Tour),
			identity: "ann", folder: "shop", next: "  aergo log --graph\n  aergo blame stock pen\n  aergo web\n",
		},
		"network": {
			command: networkDemo, intro: demo.NetworkIntro, play: playNetwork,
			identity: "ann", folder: ".", next: "  aergo network local " + demo.NetworkFolder + "\n",
		},
		"ledgers": {
			command: "aergo demo ledgers", intro: demo.LedgersIntro, play: fixed(demo.Ledgers),
			files:    map[string][]byte{"mill.sql": []byte(demo.Farm), "orders.sql": []byte(demo.Bakery)},
			identity: "bea", folder: "bakery", next: "  aergo messages\n  aergo contract show orders\n  aergo link\n",
		},
		"codecs": {
			command: "aergo demo codecs", intro: demo.CodecsIntro, play: fixed(demo.Codecs),
			files:    map[string][]byte{"before.csv": multicodec.Before, "after.csv": multicodec.After},
			identity: "keeper", folder: "codecs", next: "  aergo show HEAD\n  aergo diff HEAD~1 HEAD\n  aergo revert HEAD\n",
		},
	}
}

// playInTemp plays a demo in a temporary folder, and then removes the folder.
func playInTemp(ctx context.Context, a *cli.App, script demoScript) error {
	dir, err := os.MkdirTemp("", "aergo-demo-")
	if err != nil {
		return err
	}
	if err := cmp.Or(demoPlayer{a, dir}.play(ctx, script), os.RemoveAll(dir)); err != nil || a.UI.JSON {
		return err
	}
	a.UI.Printf("\nThe demo's folder has been removed. To keep it, run %s DIR\n", script.command)
	return nil
}

// playInFolder plays a demo in a folder that is not removed afterwards.
func playInFolder(ctx context.Context, a *cli.App, script demoScript, typed string) error {
	dir, err := a.Path(typed)
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	switch {
	case err == nil && len(entries) > 0:
		return cli.Usagef("name a new or empty folder", "%s is not empty", typed)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	if err := (demoPlayer{a, dir}).play(ctx, script); err != nil || a.UI.JSON {
		return err
	}

	home := filepath.Join(dir, demoHome)
	enter := fmt.Sprintf("export AERGO_HOME=%s AERGO_IDENTITY=%s\n  cd", cli.ShellWord(home), script.identity)
	if runtime.GOOS == "windows" {
		enter = fmt.Sprintf("set \"AERGO_HOME=%s\"\n  set AERGO_IDENTITY=%s\n  cd /d", home, script.identity)
	}
	a.UI.Printf("\nTo continue from here:\n  %s %s\n%s", enter, cli.ShellWord(filepath.Join(dir, script.folder)),
		cli.Requote(runtime.GOOS, script.next))
	return nil
}

// playNetwork starts the delegates, and plays the demo of a network.
func playNetwork(ctx context.Context, p demoPlayer) error {
	return p.withNetwork(ctx, nil, func(nodes []*localnet.Node) error {
		stop := func(ctx context.Context, name string) error {
			return localnet.Stop(ctx, slices.DeleteFunc(slices.Clone(nodes), func(n *localnet.Node) bool { return n.Name != name }))
		}
		return p.playScenes(ctx, demo.Network(nodes[0].Address(), stop))
	})
}

// playStakes creates a public ledger with a network, and runs the demo that shows staking on it.
func playStakes(ctx context.Context, p demoPlayer) error {
	preset, err := p.LoadFoundingFile(demo.StakesPreset)
	if err != nil {
		return err
	}
	path := filepath.Join(p.dir, "founding.toml")
	if err := os.WriteFile(path, []byte(demo.StakesFounding(preset.Text)), 0o666); err != nil {
		return err
	}
	file, err := p.LoadFoundingFile(path)
	if err != nil {
		return err
	}
	return p.withNetwork(ctx, file, func([]*localnet.Node) error { return p.playScenes(ctx, demo.Stakes()) })
}

func (p demoPlayer) withNetwork(ctx context.Context, file *admin.FoundingFile, play func([]*localnet.Node) error) error {
	owner := &cli.App{UI: &ui.Streams{Quiet: true}, Env: p.environment("ann", "."), CommandName: "demo", Wait: p.Wait}
	return network.New(owner).WithTrialNetwork(ctx, demo.NetworkFolder, file, play)
}

// demoPlayer runs the steps of a demo in a folder.
type demoPlayer struct {
	*cli.App
	dir string
}

func (p demoPlayer) play(ctx context.Context, script demoScript) error {
	for name, data := range script.files {
		path := filepath.Join(p.dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			return err
		}
		if err := os.WriteFile(path, data, 0o666); err != nil {
			return err
		}
	}
	p.narrate("%s", script.intro)
	return script.play(ctx, p)
}

// narrate prints text, except with --json, and flushes it, since the next step may take a while.
func (p demoPlayer) narrate(format string, args ...any) {
	if !p.UI.JSON {
		p.UI.Printf(format, args...)
		_ = p.UI.Flush() // the next command reports the error
	}
}

func (p demoPlayer) playScenes(ctx context.Context, scenes []demo.Scene) error {
	for i, s := range scenes {
		p.narrate("\n%d. %s\n\n", i+1, s.Text)
		for _, c := range s.Commands {
			if err := p.playCommand(ctx, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// environment returns the environment of a person in a folder of the demo.
func (p demoPlayer) environment(identity, folder string) cli.Environment {
	env := p.Env
	env.WorkFolder = func() (string, error) { return filepath.Join(p.dir, filepath.FromSlash(folder)), nil }
	env.Getenv = func(name string) string {
		switch name {
		case "AERGO_HOME":
			return filepath.Join(p.dir, demoHome)
		case "AERGO_IDENTITY":
			return identity
		}
		return p.Env.Getenv(name)
	}
	return env
}

// playCommand shows a command, runs it as if it had been typed, and shows its output.
func (p demoPlayer) playCommand(ctx context.Context, c demo.Command) error {
	if c.Action != nil {
		p.narrate("  %s\n", p.UI.Paint(ui.Cyan, c.String()))
		return c.Action(ctx, filepath.Join(p.dir, c.Folder))
	}
	p.narrate("  %s\n", p.UI.Paint(ui.Bold, c.String()))

	output, err := p.run(ctx, c)
	for began := time.Now(); err == nil && len(c.Meanwhile) > 0 && output == "0\n"; output, err = p.run(ctx, c) {
		if time.Since(began) > maxDemoWait {
			return fmt.Errorf("%s still prints 0 after %s", c, maxDemoWait)
		}
		for _, step := range c.Meanwhile {
			if _, err := p.run(ctx, step); err != nil {
				return err
			}
		}
	}
	if err != nil {
		return err
	}
	if p.UI.JSON {
		return p.UI.PrintJSON(DemoJSON{c.Identity, c.Folder, append([]string{"aergo"}, c.Args...), c.Exit})
	}

	// The folder differs in every run, so paths are shown relative to it.
	lines := slices.Collect(strings.Lines(strings.ReplaceAll(output, p.dir+string(filepath.Separator), "")))
	if c.Lines > 0 {
		lines = lines[:min(len(lines), c.Lines)]
	}
	for _, line := range lines {
		p.UI.Printf("%s\n", ui.Styled(strings.TrimRight(demoIndent+line, " \n")))
	}
	return p.UI.Flush()
}

// run runs a command as if it had been typed, and returns its output.
func (p demoPlayer) run(ctx context.Context, c demo.Command) (string, error) {
	var output bytes.Buffer
	streams := &ui.Streams{
		In: strings.NewReader(""), Out: &output, Err: &output,
		IsTerminal: p.UI.IsTerminal, Width: max(0, p.UI.Width-len(demoIndent)), Color: p.UI.Color, ErrColor: p.UI.Color,
	}
	exit := Run(ctx, c.Args, streams, p.environment(c.Identity, c.Folder))
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if exit != c.Exit {
		return "", fmt.Errorf("%s exited with %d: %s", c, exit, strings.TrimSpace(output.String()))
	}
	return output.String(), nil
}
