package conflictsv1

import (
	"fmt"
	"slices"
	"strings"

	"aergo/repo/object"
	"aergo/repo/state/key"
)

// namedRows is the maximum number of rows that an error message names.
const namedRows = 5

// DescribeRows names, for an error message, the rows at which transactions are excluded, each with the
// reason.
func DescribeRows(excluded []object.Exclusion) string {
	var all []string
	for i := range excluded {
		x := &excluded[i]
		name := fmt.Sprintf("change %d", x.Index+1)
		if _, table, tuple, err := key.Split(x.Key); err == nil {
			name = table
			if comps, err := key.Decode(tuple); err == nil {
				for _, c := range comps {
					name += "/" + c.String()
				}
			}
		}
		if x.Reason == object.ReasonFieldChanged {
			name += ": changed meanwhile"
		} else {
			name += ": " + x.Reason.String()
		}
		if !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	if more := len(all) - namedRows; more > 0 {
		all = append(all[:namedRows], fmt.Sprintf("%d more", more))
	}
	return strings.Join(all, ", ")
}
