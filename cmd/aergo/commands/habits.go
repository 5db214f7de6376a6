package commands

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// A habit is an option that users type because git or Dolt has it, and that needs no code here: it is another
// name of an option of aergo, or it asks for something that the command does anyway. The help omits habits.
// An option that would change the result of git, and that aergo cannot honour, belongs in package suggest.
type habit struct {
	commands string // separated by spaces
	options  string // separated by spaces; --option=VALUE accepts only that value, and --option= any
	means    string // an option of aergo as NAME or NAME=VALUE, or "" for nothing
}

func habits() []habit {
	return []habit{
		{"status", "--porcelain -s", "short"},
		{"status", "--long", "short=false"},
		{"diff", "--staged", "cached"},
		{"diff", "--patch -p -u", ""},
		{"diff show log", "--word-diff --color-words --no-ext-diff", ""},
		{"log", "--max-count=", "limit"},
		{"log", "--after=", "since"},
		{"log", "--before=", "until"},
		{"log", "--abbrev-commit --follow", ""},
		{"log", "--no-decorate", "decorate=false"},
		{"commit", "--only -o -n", ""},
		{"commit merge pull push", "--no-verify", ""},             // there are no hooks in a clone
		{"commit merge pull revert cherry-pick", "--no-edit", ""}, // only a missing message opens an editor
		{"commit merge revert cherry-pick", "--gpg-sign -S", ""},  // everything is signed
		{"tag", "--annotate -a --sign -s", ""},
		{"reset", "--soft --mixed", "hard=false"},
		{"restore", "--worktree -W", ""},
		{"checkout", "-B=", "branch"}, // fails where git would reset an existing branch
		{"merge pull", "--ff --autostash", ""},
		{"merge pull", "--strategy-option=ours -X=ours", "keep-local"},
		{"merge pull", "--strategy-option=theirs -X=theirs", "take-other"},
		{"pull", "--no-rebase", ""},
		{"clone", "--bare", "no-files"},
		{"clone", "--recursive --recurse-submodules", ""},
		{"clone fetch pull push", "--progress", ""},
		{"push", "--follow-tags", ""},
		{"gc", "--aggressive", ""},
		{"sql", "--result-format= -r=", "format"},
		{"import", "--pk= --primary-key=", "key"},
	}
}

// acceptHabits adds a command's habits to it, as hidden options.
func acceptHabits(c *cobra.Command) {
	flags := c.Flags()
	for _, h := range habits() {
		if !slices.Contains(strings.Fields(h.commands), c.Name()) {
			continue
		}
		for option := range strings.FieldsSeq(h.options) {
			name, only, takesValue := strings.Cut(strings.TrimLeft(option, "-"), "=")
			if flags.Lookup(name) == nil {
				f := &pflag.Flag{Name: name, Hidden: true, Value: &habitValue{flags: flags, means: map[string]string{}}}
				if len(name) == 1 {
					f.Shorthand = name
				}
				if !takesValue {
					f.NoOptDefVal = "true"
				}
				flags.AddFlag(f)
			}
			if !takesValue {
				only = "true"
			}
			flags.Lookup(name).Value.(*habitValue).means[only] = h.means
		}
	}
}

// habitValue sets the option that a habit means.
type habitValue struct {
	flags *pflag.FlagSet
	means map[string]string // by the habit's value; "" stands for any, which is passed on
}

func (v *habitValue) String() string { return "" }
func (v *habitValue) Type() string   { return "habit" }

func (v *habitValue) Set(typed string) error {
	if name, ok := v.means[""]; ok {
		return v.flags.Set(name, typed)
	}
	means, ok := v.means[typed]
	switch name, value, hasValue := strings.Cut(means, "="); {
	case !ok:
		return errors.New("aergo does not support this value")
	case means == "":
		return nil
	case hasValue:
		return v.flags.Set(name, value)
	default:
		return v.flags.Set(name, "true")
	}
}
