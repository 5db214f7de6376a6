package admin

import (
	"fmt"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/repo/words"
)

// DescribeChanges returns a sentence for each change of the settings that is proposed, or adopted and not in
// force yet.
func DescribeChanges(n NetworkInfo) []string {
	var all []string
	for _, a := range n.Changes {
		settings := lists.Map(a.Settings, directory.Setting.String)

		status := "is adopted"
		switch {
		case len(a.Yes) < a.Needs():
			missing := slices.DeleteFunc(slices.Clone(a.Voters), func(name string) bool {
				return slices.Contains(a.Yes, name) || slices.Contains(a.No, name)
			})
			status = fmt.Sprintf("has %d of the %d votes that it needs; %s can run aergo network approve %d",
				len(a.Yes), a.Needs(), strings.Join(missing, ", "), a.Number)
		case a.At > 0:
			status += " for height " + formatNumber(a.At) + " of the default branch"
		}
		all = append(all, words.Clean(fmt.Sprintf("Change %d (%s) %s", a.Number, strings.Join(settings, " "), status)))
	}
	return all
}
