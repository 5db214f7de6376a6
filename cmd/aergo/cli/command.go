package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"aergo/cmd/aergo/suggest"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
)

// NewGroup returns a command with the given subcommands. Run without one, it prints its help, unless the
// caller replaces RunE.
func NewGroup(use, short, long string, children ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Long: long, Args: ExpectSubcommand}
	c.RunE = func(c *cobra.Command, _ []string) error { return c.Help() }
	c.AddCommand(children...)
	return c
}

// ExpectSubcommand refuses any argument as an unknown subcommand.
func ExpectSubcommand(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return UnknownCommand(c, args[0])
	}
	return nil
}

// Arg returns an optional argument, or "" if it is missing.
func Arg(args []string, i int) string {
	if i < len(args) {
		return args[i]
	}
	return ""
}

// InRepository returns a RunE that opens the repository and calls fn. A command that checks its arguments
// should instead check them first and then call [App.WithRepository], so that a usage error is reported even
// without a repository.
func (a *App) InRepository(fn func(ctx context.Context, r repo.API, args []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		return a.WithRepository(c.Context(), func(r repo.API) error { return fn(c.Context(), r, args) })
	}
}

// RevisionFlag adds the option --at, for which a shell completes revisions.
func (a *App) RevisionFlag(c *cobra.Command, at *string, usage string) {
	c.Flags().StringVar(at, "at", "", usage)
	_ = c.RegisterFlagCompletionFunc("at", a.Complete(RevisionNames))
}

// AtUsage describes the option --at of a command that reads rows.
const AtUsage = "read the data at `REV` (default: with uncommitted changes)"

// HostFlags adds the options --root and --config, which locate a daemon's root, to the given commands.
func HostFlags(config, root *string, to ...*cobra.Command) {
	for _, c := range to {
		c.Flags().StringVar(root, "root", "", "use `DIR` as the daemon's root")
		c.Flags().StringVar(config, "config", "", "read the daemon's settings from `FILE`")
	}
}

// ExpectArgs checks the number of arguments. If most is negative there is no upper limit.
func ExpectArgs(least, most int) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		hint := "usage: " + c.UseLine()
		switch {
		case len(args) < least:
			return Usagef(hint, "%s: too few arguments", c.CommandPath())
		case most >= 0 && len(args) > most:
			return Usagef(hint, "%s: too many arguments, starting with %q", c.CommandPath(), args[most])
		}
		return nil
	}
}

// UnknownCommand returns the error for an unknown subcommand of parent. Its hint suggests a similar command,
// if there is one.
func UnknownCommand(parent *cobra.Command, word string) error {
	var names []string
	for _, c := range parent.Commands() {
		if c.IsAvailableCommand() {
			names = append(append(names, c.Name()), c.Aliases...)
		}
	}
	hint := parent.CommandPath() + " --help lists the commands"
	if !parent.HasParent() {
		hint = "aergo help all lists the commands"
	}
	if meant, ok := ui.Suggest(word, names); ok {
		hint = "did you mean " + parent.CommandPath() + " " + meant + "?"
	}
	return Usagef(hint, "%q is not a command of %s", word, parent.CommandPath())
}

// FlagError wraps an error from parsing options. Its hint suggests a similar option, if there is one.
func FlagError(c *cobra.Command, err error) error {
	hint := c.CommandPath() + " --help lists the options"
	if _, word, ok := strings.Cut(err.Error(), "unknown flag: --"); ok {
		if meant, ok := ui.Suggest(word, flagNames(c)); ok {
			hint = "did you mean --" + meant + "?"
		}
	}
	if strings.HasPrefix(err.Error(), "unknown shorthand flag") {
		hint = "put -- before arguments that begin with a dash; " + hint
	}
	path, option := strings.TrimPrefix(c.CommandPath(), c.Root().Name()+" "), unknownOption(err)
	if known := cmp.Or(suggest.OfOption(path, option), suggest.OfOption(c.Name(), option)); known != "" {
		hint = known
	}
	return Usagef(hint, "%v", err)
}

// unknownOption extracts the option, with its dashes, from cobra's "unknown flag" error, or from the error
// for an invalid value. It returns "" for any other error.
func unknownOption(err error) string {
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		name := invalid.GetFlag().Name
		return "--"[:min(len(name), 2)] + name
	}
	if _, name, found := strings.Cut(err.Error(), "unknown flag: "); found {
		return name
	}
	if _, letters, found := strings.Cut(err.Error(), "unknown shorthand flag: '"); found && letters != "" {
		return "-" + letters[:1]
	}
	return ""
}

// exclusiveFlags is the annotation with which cobra marks mutually exclusive options.
const exclusiveFlags = "cobra_annotation_mutually_exclusive"

// CheckFlags reports options that are missing, are repeated or exclude each other. It runs before cobra's own
// check, whose errors have no hint.
func CheckFlags(c *cobra.Command) error {
	var missing, clash []string
	hint := "usage: " + c.UseLine()
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Changed && len(f.Annotations[cobra.BashCompOneRequiredFlag]) > 0 {
			missing = append(missing, "--"+f.Name)
			if words := strings.Fields(c.Use); !slices.Contains(words, "--"+f.Name) && !slices.Contains(words, "-"+f.Shorthand) {
				value, _ := pflag.UnquoteUsage(f)
				hint += " --" + f.Name + " " + value
			}
		}
		if f.Changed && len(f.Annotations[exclusiveFlags]) > 0 {
			clash = append(clash, "--"+f.Name)
		}
	})
	if len(missing) > 0 {
		return Usagef(hint, "%s: %s is missing", c.CommandPath(), strings.Join(missing, " and "))
	}
	if c.ValidateFlagGroups() != nil {
		return Usagef(hint, "%s: %s cannot be used together", c.CommandPath(), strings.Join(clash, " and "))
	}
	return checkRepeated(c)
}

func flagNames(c *cobra.Command) []string {
	var names []string
	visit := func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	}
	c.Flags().VisitAll(visit)
	c.InheritedFlags().VisitAll(visit)
	return names
}
