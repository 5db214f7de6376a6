package commands_test

import (
	"cmp"
	"os"
	"testing"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/hostcmd"
	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/internal/test/terminal"
	"aergo/server/daemon"
)

// hostTerminal returns a terminal with the host commands. The host's root is the subfolder "root", unless
// --root names another.
func hostTerminal(t *testing.T) (m *terminal.Terminal) {
	m = terminal.New(t, nil, func(a *cli.App) []*cobra.Command {
		return hostcmd.Commands(a, func(_, root string) (hostcmd.HostLocation, error) {
			return hostcmd.HostLocation{Root: m.Path(cmp.Or(root, "root"))}, nil
		})
	})
	must.Do(t, os.MkdirAll(daemon.FolderOf(m.Path("root"), ""), 0o700))
	return m
}

func TestUsageErrorsOfHost(t *testing.T) {
	hostTerminal(t).Refuses(map[string]string{
		"audit --csv --json":     "--csv cannot be combined with --json",
		"audit --limit -1":       "--limit must not be negative",
		"audit --since whenever": "is not a time",
		"backup b --keep -1":     "--keep must not be negative",
		"backup root/b":          "would be lost with it",
	})
}

func TestAFolderThatNoDaemonHasServedIsNotAHost(t *testing.T) {
	m := hostTerminal(t)
	m.Write("other/file", "")
	for _, line := range []string{"audit", "search glue", "backup b"} {
		m.Ends(problem.ExitNotFound, "no daemon has served", line+" --root other")
	}
	if _, err := os.Stat(m.Path("b")); err == nil {
		t.Error("a backup was begun")
	}
}

func TestSearchAnswersNoWithoutAHit(t *testing.T) {
	hostTerminal(t).Ends(problem.ExitNo, `nothing contains "glue"`, "search glue")
}

func TestDaemonRestoreFillsEmptyRoot(t *testing.T) {
	m := hostTerminal(t)
	m.Write("home/identity", "ada\n")
	m.Ends(problem.ExitDone, "Copied and checked the host and 0 repositories", "backup b")
	m.Ends(problem.ExitDone, "Restored the host and 0 repositories into "+m.Path("new"), "restore b --root new")
}
