package commands

import (
	_ "embed"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
)

//go:embed JSON.md
var jsonPage string

const aboutJSON = `With --json, a command prints one object, or one on each line for a list.
aergo help json COMMAND explains its fields, and aergo help json error those
of an error. Scripts can rely on them, and should ignore new ones.`

// printJSONHelp prints the sections of JSON.md whose headings name a command, or else its parent.
func printJSONHelp(root *cobra.Command, names []string) error {
	markup := regexp.MustCompile("(?m)^(```|## ).*\n|\\[([^][]+)\\]\\([^)]*\\)")
	for n := len(names); n > 0; n-- {
		command := regexp.QuoteMeta(strings.Join(names[:n], " "))
		heading := regexp.MustCompile(`^(.*, )?` + command + `[, \n]`)
		var text strings.Builder
		for _, section := range strings.Split(jsonPage, "\n### ")[1:] {
			if heading.MatchString(section) {
				text.WriteString(strings.TrimSpace(markup.ReplaceAllString(section, "$2")) + "\n\n")
			}
		}
		if text.Len() > 0 {
			_, err := fmt.Fprintln(root.OutOrStdout(), strings.TrimSpace(text.String()))
			return err
		}
	}
	return cli.UnknownCommand(root, names[0])
}
