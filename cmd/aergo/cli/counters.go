package cli

import (
	"strings"

	"aergo/cmd/aergo/ui"
	"aergo/table"
	"aergo/table/value"
)

// CounterLines returns output lines that say, for each edited counter column, whether the edits were recorded
// as amounts to add to the counter or as new values that replace it.
func CounterLines(all table.Tallies) string {
	var lines strings.Builder
	for _, t := range all {
		begin := "  " + ui.Clean(t.Column) + " of " + ui.Clean(t.Table) + " is a counter: "
		by := ""
		if len(t.By) > 0 {
			by = string(value.AppendPlain(nil, t.By))
			if by[0] != '-' {
				by = "+" + by
			}
		}
		switch {
		case t.Added == 1:
			lines.WriteString(begin + "added the difference, " + by + "\n")
		case t.Added > 1 && by != "":
			lines.WriteString(begin + "added " + Number(t.Added) + " differences, " + by + " in all\n")
		case t.Added > 1:
			lines.WriteString(begin + "added " + Number(t.Added) + " differences\n")
		}
		switch {
		case t.Set == 1:
			lines.WriteString(begin + "set the number instead of adding to it\n")
		case t.Set > 1:
			lines.WriteString(begin + "set " + Number(t.Set) + " numbers instead of adding to them\n")
		}
	}
	return lines.String()
}
