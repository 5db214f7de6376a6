package cli

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// GuardRepeatedFlags keeps c and its subcommands from dropping the first value of an option that is given
// twice. Texts become paragraphs, as in git, and an option that names one thing to act on refuses a second.
// For settings such as --format, the last value wins.
func GuardRepeatedFlags(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() != "string" {
			return
		}
		switch f.Name {
		case "message", "reason":
			f.Value = &paragraphsValue{Value: f.Value}
		case "author", "delete", "delete-anyway", "files", "filter", "grant", "group", "key", "null",
			"readers", "remove", "rename", "search", "sheet", "table":
			f.Value = &singleValue{Value: f.Value}
		}
	})
	for _, sub := range c.Commands() {
		GuardRepeatedFlags(sub)
	}
}

// paragraphsValue joins the values of a repeated option by blank lines.
type paragraphsValue struct {
	pflag.Value
	text string
}

func (v *paragraphsValue) Set(paragraph string) error {
	if v.text != "" && paragraph != "" {
		v.text += "\n\n"
	}
	v.text += paragraph
	return v.Value.Set(v.text)
}

// singleValue records the distinct values of an option, for [CheckFlags].
type singleValue struct {
	pflag.Value
	given []string
}

func (v *singleValue) Set(text string) error {
	if !slices.Contains(v.given, text) {
		v.given = append(v.given, text)
	}
	return v.Value.Set(text)
}

// checkRepeated fails if an option that names one thing was given several.
func checkRepeated(c *cobra.Command) (err error) {
	c.Flags().Visit(func(f *pflag.Flag) {
		if v, ok := f.Value.(*singleValue); ok && len(v.given) > 1 {
			err = Usagef(c.CommandPath()+" --help describes the option",
				"%s: --%s takes one value, but has %q and %q", c.CommandPath(), f.Name, v.given[0], v.given[1])
		}
	})
	return err
}
