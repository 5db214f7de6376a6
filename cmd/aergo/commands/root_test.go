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

// TestWelcomeNamesCommands keeps the welcome and the commands together.
func TestWelcomeNamesCommands(t *testing.T) {
	root := NewRoot(&cli.App{UI: &ui.Streams{}})
	_, lists, _ := strings.Cut(welcome, "Look at:")
	for line := range strings.Lines("Look at:" + lists) {
		_, names, found := strings.Cut(line, ":")
		if !found {
			break
		}
		for _, name := range strings.Fields(names) {
			if c, _, err := root.Find([]string{name}); err != nil || c == root {
				t.Errorf("no command %q", name)
			}
		}
	}
}
