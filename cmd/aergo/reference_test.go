package main

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/commands"
	"aergo/cmd/aergo/ui"
	"aergo/internal/test/must"
)

const referenceHeader = `# Commands

<!-- Generated from the program's help by "make reference". Do not edit. -->

This page has the text of ` + "`aergo help COMMAND`" + ` for every command. These options work with all of them:

`

// TestCommandReference checks that the command reference matches the program's help.
func TestCommandReference(t *testing.T) {
	const page = "../../docs/reference/commands.md"
	want := commandReference(t)
	if *updateReadme {
		must.Do(t, os.WriteFile(page, []byte(want), 0o644))
	}

	got, err := os.ReadFile(page)
	must.Do(t, err)
	if string(got) != want {
		t.Error("docs/reference/commands.md differs from the program's help: run make reference")
	}
}

// commandReference returns an index of the commands by group, followed by the help of each.
func commandReference(t *testing.T) string {
	root := commands.NewRoot(&cli.App{UI: &ui.Streams{}})
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()

	var index, entries strings.Builder
	fmt.Fprintf(&index, "%s```text\n%s```\n", referenceHeader, root.PersistentFlags().FlagUsages())
	helpTopics := &cobra.Group{Title: "Help topics"} // help topics have no group
	for _, group := range append(root.Groups(), helpTopics) {
		title := strings.TrimSuffix(group.Title, ":")
		fmt.Fprintf(&index, "\n| %s | |\n|---|---|\n", title)
		fmt.Fprintf(&entries, "\n## %s\n", title)
		for _, c := range root.Commands() {
			if c.GroupID == group.ID && !c.Hidden {
				fmt.Fprintf(&index, "| [`%s`](#%s) | %s |\n", c.Name(), strings.ReplaceAll(helpTitle(c), " ", "-"), c.Short)
				writeHelp(t, &entries, c)
			}
		}
	}
	return index.String() + entries.String()
}

// helpTitle returns the words that run a command, or that show a help topic.
func helpTitle(c *cobra.Command) string {
	if c.IsAdditionalHelpTopicCommand() {
		return "aergo help " + c.Name()
	}
	return c.CommandPath()
}

// writeHelp writes the help of a command and of its subcommands, without the global options.
func writeHelp(t *testing.T, w *strings.Builder, c *cobra.Command) {
	var help bytes.Buffer
	c.SetOut(&help)
	must.Do(t, c.Help())

	text := help.String()
	if c.IsAvailableCommand() || c.Name() == "help" {
		text = text[:strings.LastIndex(text, "\n\n")] // drops the last paragraph
	}
	fmt.Fprintf(w, "\n### %s\n\n```text\n%s\n```\n", helpTitle(c), strings.TrimRight(text, "\n"))

	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			writeHelp(t, w, sub)
		}
	}
}
