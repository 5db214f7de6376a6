package commands

import (
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
)

// helpColumns is the width of the help.
const helpColumns = 80

// helpSection is a list of commands under a title.
type helpSection struct {
	title string
	names []string
}

// commonCommands returns the commands that aergo help lists. The others are in aergo help all.
func commonCommands() []helpSection {
	return []helpSection{
		{"Start:", []string{"init", "clone"}},
		{"Change data:", []string{"add", "sql", "commit", "undo"}},
		{"Look:", []string{"status", "diff", "log", "web"}},
		{"Branch and merge:", []string{"branch", "checkout", "merge", "conflicts", "resolve"}},
		{"Work with others:", []string{"share", "invite", "pull", "push", "sync"}},
	}
}

const moreHelp = `
More help:
  aergo help COMMAND    explain a command and its options
  aergo help all        list all commands and help topics
  aergo demo            see aergo at work
`

// newHelp is like cobra's help command, but knows "all" and fails for an unknown topic.
func newHelp(root *cobra.Command) *cobra.Command {
	var all bool
	help := &cobra.Command{
		Use:     "help [COMMAND|TOPIC|all]",
		GroupID: groupHelp,
		Short:   "Show help for a command or a topic",
		Long: `Show help for a command or a topic. Without an argument, list the most common
commands. aergo help all lists all commands and topics.`,
		Example: "  aergo help merge\n  aergo help revisions\n  aergo help all",
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			return completeHelp(root, args), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if all && len(args) == 0 || slices.Equal(args, []string{"all"}) {
				printAllCommands(root)
				return nil
			}

			if len(args) > 1 && args[0] == "json" {
				return printJSONHelp(root, args[1:])
			}

			c, rest, err := root.Find(args)
			if err != nil || len(rest) > 0 {
				return cli.UnknownCommand(c, rest[0])
			}
			c.InitDefaultHelpFlag()
			return c.Help()
		},
	}
	help.Flags().BoolVarP(&all, "all", "a", false, "list all commands and topics")
	return help
}

func completeHelp(root *cobra.Command, args []string) (names []string) {
	parent, _, err := root.Find(args)
	if err != nil {
		return nil
	}
	if parent == root {
		names = append(names, "all")
	}
	for _, c := range parent.Commands() {
		if c.IsAvailableCommand() || c.IsAdditionalHelpTopicCommand() {
			names = append(names, c.Name())
		}
	}
	return names
}

// printHelp prints the description of a command, and its usage.
func printHelp(c *cobra.Command, _ []string) {
	fmt.Fprintf(c.OutOrStdout(), "%s\n\n", cli.Requote(runtime.GOOS, description(c)))
	if !c.IsAdditionalHelpTopicCommand() {
		_ = printUsage(c)
	}
}

// printUsage prints the usage of a command: examples first, options last.
func printUsage(c *cobra.Command) error {
	w := c.OutOrStdout()
	if !c.HasParent() {
		fmt.Fprintf(w, "Usage:\n  aergo COMMAND\n")
		printSections(c, commonCommands())
		fmt.Fprint(w, moreHelp)
		return nil
	}

	fmt.Fprintf(w, "Usage:\n  %s\n", c.UseLine())
	if c.HasExample() {
		fmt.Fprintf(w, "\nExamples:\n%s\n", cli.Requote(runtime.GOOS, c.Example))
	}
	printSections(c, []helpSection{{"Commands:", commandNames(c, (*cobra.Command).IsAvailableCommand)}})
	printOwnOptions(w, "Options:", c)
	printOptions(w, "Global options:", c.InheritedFlags())
	return nil
}

// printAllCommands prints every command by its audience and topic. Then come the advice on similar commands,
// the help topics and the global options.
func printAllCommands(root *cobra.Command) {
	w := root.OutOrStdout()
	fmt.Fprintf(w, "Usage:\n  aergo COMMAND\n")
	for _, part := range audiences() {
		var sections []helpSection
		for _, g := range part.groups {
			names := commandNames(root, func(c *cobra.Command) bool { return c.GroupID == g.ID })
			sections = append(sections, helpSection{g.Title, names})
		}
		fmt.Fprintf(w, "\n%s\n", part.title)
		printSections(root, sections)
	}

	fmt.Fprint(w, "\nMORE HELP\n\nWhich command to use:\n")
	for _, similar := range allSimilarCommands() {
		fmt.Fprintln(w, ui.Hang("  - ", similar.advice, helpColumns))
	}
	printSections(root, []helpSection{{"Help topics:", commandNames(root, (*cobra.Command).IsAdditionalHelpTopicCommand)}})
	printOptions(w, "Global options:", root.PersistentFlags())
}

// commandNames returns the names of the subcommands that match.
func commandNames(parent *cobra.Command, matches func(*cobra.Command) bool) (names []string) {
	for _, c := range parent.Commands() {
		if matches(c) {
			names = append(names, c.Name())
		}
	}
	return names
}

// printSections prints subcommands with their summaries, aligned across all sections.
func printSections(parent *cobra.Command, sections []helpSection) {
	width := 0
	for _, section := range sections {
		for _, name := range section.names {
			width = max(width, len(name))
		}
	}
	summaries := map[string]string{}
	for _, c := range parent.Commands() {
		summaries[c.Name()] = c.Short
	}

	w := parent.OutOrStdout()
	for _, section := range sections {
		if len(section.names) > 0 {
			fmt.Fprintf(w, "\n%s\n", section.title)
		}
		for _, name := range section.names {
			fmt.Fprintln(w, ui.Hang("  "+ui.Pad(name, width+2), summaries[name], helpColumns))
		}
	}
}

// printOwnOptions prints a command's ordinary options under title, and then the others by their purpose.
func printOwnOptions(w io.Writer, title string, c *cobra.Command) {
	ordinary, groups := groupOptions(c)
	printOptions(w, title, ordinary)
	for _, g := range groups {
		printOptions(w, g.title, g.flags)
	}
}

func printOptions(w io.Writer, title string, flags *pflag.FlagSet) {
	if help := flags.Lookup("help"); help != nil {
		help.Usage = "show this help"
	}
	if usages := flags.FlagUsagesWrapped(helpColumns); usages != "" {
		fmt.Fprintf(w, "\n%s\n%s", title, strings.TrimRight(usages, "\n")+"\n")
	}
}
