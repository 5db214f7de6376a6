package cli

import (
	"fmt"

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
		case "delete", "delete-anyway", "files", "filter", "grant", "group", "key", "readers", "remove", "rename", "sheet", "table":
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

// singleValue refuses a second, different value.
type singleValue struct {
	pflag.Value
	isSet bool
}

func (v *singleValue) Set(text string) error {
	if v.isSet && text != v.String() {
		return fmt.Errorf("the option takes one value, and has %q already", v.String())
	}
	v.isSet = true
	return v.Value.Set(text)
}
