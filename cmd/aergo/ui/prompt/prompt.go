// Package prompt asks a user at a terminal a series of questions, each with a menu of answers.
//
// It is the only package that uses bubbletea. Version 2 of that library touches the terminal only while a
// program runs; version 1 queries it when the process starts, which would slow down every command.
package prompt

import (
	"context"
	"errors"

	tea "charm.land/bubbletea/v2"

	"aergo/cmd/aergo/ui"
	"aergo/internal/hint"
	"aergo/internal/problem"
)

// ErrInterrupted says that the user has pressed Ctrl-C, which sends no signal while a menu is shown.
var ErrInterrupted = problem.New("prompt.interrupted", "interrupted")

// Question is a choice among options that is shown to the user on one screen. Its texts may be untrusted:
// control characters are shown as escapes.
type Question struct {
	Progress string // such as "Conflict 2 of 5"
	Title    string
	Options  []Option
}

// Option is a line of the menu.
type Option struct {
	Key   string // the shortcut; empty if the option is reached only by arrows
	Label string
	Text  string
	Note  string // shown faintly below Text
	// TakesText makes the user type a line, which Choose receives.
	TakesText bool
	// Choose carries out the option. If it fails, the error is shown and the question stays.
	Choose func(text string) error
}

// Ask shows the questions that next returns, until it returns nil or the user quits. Each answer is applied
// immediately, so that quitting loses none. The streams must be a terminal.
func Ask(ctx context.Context, s *ui.Streams, next func() (*Question, error)) error {
	in, out, ok := s.Terminal()
	if !ok {
		return hint.With(errors.New("cannot ask questions, since there is no terminal"),
			"run the command in a terminal, or give your choice as an option, such as --keep-local or --take-other")
	}
	m := &menu{next: next, styles: newStyles(s.Color), width: s.Width}
	m.advance()
	if m.question == nil {
		return m.err
	}
	if err := s.Flush(); err != nil {
		return err
	}

	// The command handles signals itself, by canceling ctx.
	_, err := tea.NewProgram(m, tea.WithContext(ctx), tea.WithInput(in), tea.WithOutput(out), tea.WithoutSignalHandler()).Run()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return errors.Join(m.err, err)
}
