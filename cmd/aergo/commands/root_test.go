package commands

import (
	"strings"
	"testing"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
)

// TestFactoriesCreateTheirRegisteredCommands checks that each factory creates the command that it is
// registered for, with and without a preceding -C option.
func TestFactoriesCreateTheirRegisteredCommands(t *testing.T) {
	for _, m := range commandFactories(&cli.App{UI: &ui.Streams{}}) {
		for _, args := range [][]string{{m.name}, {"-C", "dir", m.name}} {
			root := NewRoot(&cli.App{UI: &ui.Streams{}, Args: args})
			if c, _, err := root.Find(args[len(args)-1:]); err != nil || c.Name() != m.name {
				t.Errorf("%q finds %q: %v", args, c.Name(), err)
			}
		}
	}
}

// TestListsNameCommands checks that every name in the lists of command names belongs to an existing command.
func TestListsNameCommands(t *testing.T) {
	root := NewRoot(&cli.App{UI: &ui.Streams{}})
	names := reportingCommandNames()
	for _, section := range everydayCommands() {
		names = append(names, section.names...)
	}
	for _, name := range names {
		if c, _, err := root.Find(strings.Fields(name)); err != nil || commandName(c) != name {
			t.Errorf("no command %q", name)
		}
	}
}
