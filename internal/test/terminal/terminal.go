// Package terminal runs the commands of a package below cmd/aergo against an API that a test supplies. A test
// can thus check a command's API calls and its output without a repository.
package terminal

import (
	"bufio"
	"cmp"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/repo/oplog"
)

// API is a base for a test's fake API to embed. It implements only Close; any other method that the test does
// not provide panics.
type API struct{ repo.API }

// Close implements repo.API.
func (API) Close() error { return nil }

// Terminal is a folder in which the user ada types commands.
type Terminal struct {
	Folder string
	// Context is the context of the next commands, and In is their standard input.
	Context context.Context
	In      string
	// Out and Err hold the output of the last command so far. Out is buffered, as in the real program.
	Out, Err strings.Builder

	t        *testing.T
	api      repo.API
	commands func(*cli.App) []*cobra.Command
}

// New returns a terminal for the given commands. If api is nil, its folder has no repository.
func New(t *testing.T, api repo.API, commands func(*cli.App) []*cobra.Command) *Terminal {
	t.Helper()
	m := &Terminal{Folder: t.TempDir(), Context: t.Context(), t: t, api: api, commands: commands}
	if api != nil {
		must.Do(t, os.Mkdir(m.Path(cli.RepositoryFolder), 0o755))
	}
	return m
}

// Path returns the absolute path of a name in the folder.
func (m *Terminal) Path(name string) string { return filepath.Join(m.Folder, filepath.FromSlash(name)) }

// Write makes a file in the folder.
func (m *Terminal) Write(name, text string) {
	m.t.Helper()
	must.Do(m.t, os.MkdirAll(filepath.Dir(m.Path(name)), 0o755))
	must.Do(m.t, os.WriteFile(m.Path(name), []byte(text), 0o644))
}

// Run runs the command in line, split at spaces, with the additional arguments more, which may contain
// spaces. It returns the exit code.
func (m *Terminal) Run(line string, more ...string) problem.Exit {
	m.Out.Reset()
	m.Err.Reset()
	variables := map[string]string{"AERGO_HOME": m.Path("home"), "AERGO_IDENTITY": "ada"}
	a := &cli.App{
		UI:   &ui.Streams{In: strings.NewReader(m.In), Out: bufio.NewWriter(&m.Out), Err: &m.Err},
		Wait: -1,
		Env: cli.Environment{
			Getenv:     func(name string) string { return variables[name] },
			WorkFolder: func() (string, error) { return m.Folder, nil },
			Clock:      func() time.Time { return time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC) },
			Open:       func(context.Context, string, local.User) (repo.API, error) { return stub{m.api}, nil },
		},
	}

	root := &cobra.Command{Use: "aergo", SilenceErrors: true, SilenceUsage: true}
	root.PersistentPreRunE = func(c *cobra.Command, _ []string) error { return cli.CheckFlags(c) }
	root.PersistentFlags().BoolVar(&a.UI.JSON, "json", false, "")
	root.SetFlagErrorFunc(cli.FlagError)
	root.AddCommand(m.commands(a)...)
	root.SetArgs(append(strings.Fields(line), more...))

	err := cmp.Or(root.ExecuteContext(m.Context), a.UI.Flush())
	if err == nil {
		return problem.ExitDone
	}
	v := cli.Classify(m.Context, err)
	if !v.Silent {
		a.UI.Error(v.Problem)
	}
	return v.Exit
}

// Prints runs a command that must succeed and print exactly want.
func (m *Terminal) Prints(want, line string, more ...string) {
	m.t.Helper()
	if exit := m.Run(line, more...); exit != problem.ExitDone || m.Out.String() != want {
		m.t.Errorf("aergo %s: exit code %d\n got %q\nwant %q\n%s", line, exit, &m.Out, want, &m.Err)
	}
}

// Ends runs a command that must exit with the code want, and print substring on either stream.
func (m *Terminal) Ends(want problem.Exit, substring, line string, more ...string) {
	m.t.Helper()
	exit := m.Run(line, more...)
	if said := m.Out.String() + m.Err.String(); exit != want || !strings.Contains(said, substring) {
		m.t.Errorf("aergo %s: exit code %d, want %d and %q:\n%s", line, exit, want, substring, said)
	}
}

// Refuses runs each command line in the map's keys. Each must fail with a usage error that contains the
// corresponding value.
func (m *Terminal) Refuses(says map[string]string) {
	m.t.Helper()
	for line, text := range says {
		m.Ends(problem.ExitUsage, text, line)
	}
}

// stub wraps a test's partial implementation of [repo.API], and adds the one method that every command calls
// when it fails.
type stub struct{ repo.API }

func (stub) CommandOperations(context.Context) ([]oplog.Entry, error) { return nil, nil }
