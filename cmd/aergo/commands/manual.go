//go:build manual

package commands

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"aergo/cmd/aergo/cli"
)

// manual returns the command that writes what packages have beside the program. Only a build with the tag
// manual has it: contrib/package/build makes one.
func manual() []*cobra.Command {
	return []*cobra.Command{{
		Use:    "manual DIR",
		Short:  "Write manual pages and completions into folders of DIR",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE:   func(c *cobra.Command, args []string) error { return writeManual(c.Root(), args[0]) },
	}}
}

func writeManual(root *cobra.Command, dir string) error {
	for _, folder := range []string{"man1", "man7", "completions"} {
		if err := os.MkdirAll(filepath.Join(dir, folder), 0o755); err != nil {
			return err
		}
	}
	for shell, write := range map[string]func(path string) error{
		"bash": func(path string) error { return root.GenBashCompletionFileV2(path, true) },
		"zsh":  root.GenZshCompletionFile,
		"fish": func(path string) error { return root.GenFishCompletionFile(path, true) },
	} {
		if err := write(filepath.Join(dir, "completions", shell)); err != nil {
			return err
		}
	}
	root.Long = welcome
	root.DisableAutoGenTag = true
	return writePages(root, dir)
}

// writePages writes the page of a command, and those of all below it. Topics of the help are in section 7.
func writePages(c *cobra.Command, dir string) error {
	if !c.IsAvailableCommand() && !c.IsAdditionalHelpTopicCommand() {
		return nil
	}
	for _, below := range c.Commands() {
		if err := writePages(below, dir); err != nil {
			return err
		}
	}
	section := "1"
	if c.IsAdditionalHelpTopicCommand() {
		section = "7"
	}
	c.InitDefaultHelpFlag()
	c.Flags().Lookup("help").Hidden = true
	c.DisableFlagsInUseLine = true
	hide := func(f *pflag.Flag) { f.Hidden = section == "7" }
	c.InheritedFlags().VisitAll(hide)
	defer c.InheritedFlags().VisitAll(func(f *pflag.Flag) { f.Hidden = false })
	c.Long = toMarkdown(c.Long)
	var page bytes.Buffer
	if err := doc.GenMan(c, &doc.GenManHeader{Section: section, Source: "aergo " + cli.Version(), Manual: "aergo"}, &page); err != nil {
		return err
	}
	name := strings.ReplaceAll(c.CommandPath(), " ", "-") + "." + section
	text := bytes.ReplaceAll(page.Bytes(), []byte("aergo(7)"), []byte("aergo(1)")) // of a topic the parent is a command
	return os.WriteFile(filepath.Join(dir, "man"+section, name), text, 0o644)
}

// toMarkdown is a text of the help as the generator of pages reads it: lines with columns stay as they are.
func toMarkdown(text string) string {
	special := regexp.MustCompile("[\\\\*_<>`\\[\\]]")
	var out strings.Builder
	fenced := false
	fence := func(on bool) {
		if on != fenced {
			out.WriteString("\n```\n")
			fenced = on
		}
	}
	for line := range strings.Lines(text) {
		switch {
		case strings.HasPrefix(line, " ") || strings.Contains(line, "  "):
			fence(true)
		case strings.TrimSpace(line) != "":
			fence(false)
			line = special.ReplaceAllString(line, `\$0`)
		}
		out.WriteString(line)
	}
	if fenced && !strings.HasSuffix(text, "\n") {
		out.WriteString("\n")
	}
	fence(false)
	return out.String()
}
