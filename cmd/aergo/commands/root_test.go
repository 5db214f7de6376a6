package commands

import (
	"strings"
	"testing"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
)

// TestMakersKnowTheirCommands finds each command by the name under which it is made, alone and behind a
// folder.
func TestMakersKnowTheirCommands(t *testing.T) {
	for _, m := range commandFactories(&cli.App{UI: &ui.Streams{}}) {
		for _, args := range [][]string{{m.name}, {"-C", "dir", m.name}} {
			root := NewRoot(&cli.App{UI: &ui.Streams{}, Args: args})
			if c, _, err := root.Find(args[len(args)-1:]); err != nil || c.Name() != m.name {
				t.Errorf("%q finds %q: %v", args, c.Name(), err)
			}
		}
	}
}

// TestListsNameCommands keeps the lists of command names and the commands together.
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
