// Package demo holds the scripts that aergo demo plays. It only lists the steps; the caller runs them.
package demo

import (
	"context"
	"fmt"
	"regexp"
	"strings"
)

// Scene is a part of a script: an explanation, and its steps.
type Scene struct {
	Text     string
	Commands []Command
}

// Command is a step of a script: either an aergo command line with its user and folder, or an Action.
type Command struct {
	Identity string
	Folder   string // below the demo's folder
	Args     []string
	Exit     int // the expected exit code
	Lines    int // lines of output to show; 0 for all

	// Meanwhile lists commands that are run repeatedly, without being shown, as long as the output of this
	// command is "0".
	Meanwhile []Command

	// Action, if set, is run in the folder instead of aergo. Description is shown in place of the command
	// line.
	Action      func(ctx context.Context, folder string) error
	Description string
}

// typist builds the commands of one person in one folder.
type typist func(args ...string) Command

func typistIn(identity, folder string) typist {
	return func(args ...string) Command { return Command{Identity: identity, Folder: folder, Args: args} }
}

// String returns the command as it is typed, after a prompt that names its user and folder.
func (c Command) String() string {
	if c.Action != nil {
		return "(" + c.Description + ")"
	}

	prompt := c.Identity
	if c.Folder != "." {
		prompt += "@" + c.Folder
	}
	var words []string
	plain := regexp.MustCompile(`^[A-Za-z0-9_./:@~=,-]+$`)
	for _, w := range c.Args {
		if name, value, ok := strings.Cut(w, "="); ok && plain.MatchString(name) && !plain.MatchString(value) {
			w = name + `="` + value + `"`
		} else if !plain.MatchString(w) {
			w = `"` + w + `"`
		}
		words = append(words, w)
	}
	if c.Lines > 0 {
		words = append(words, fmt.Sprintf("| head -%d", c.Lines))
	}
	return prompt + "$ aergo " + strings.Join(words, " ")
}
