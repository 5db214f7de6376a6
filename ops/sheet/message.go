package sheet

import (
	"fmt"
	"slices"
	"strings"

	"aergo/repo/words"
)

// maxNamed is the number of columns or tables that a suggested message names.
const maxNamed = 3

// SuggestMessage returns a commit message for a draft's changes, such as "stock: change price of 2 rows,
// add 1 row". It names no row and no value, since an erasure cannot remove these from a message.
func SuggestMessage(changes []*Change) string {
	var tables, columns []string
	rows := map[Kind]int64{}
	for _, c := range changes {
		if c.Problem == NoTable || c.Kind == Added && len(c.Cells) == 0 {
			continue
		}
		rows[c.Kind]++
		tables = appendNew(tables, c.Table)
		for _, x := range c.Cells {
			if c.Kind == Changed {
				columns = appendNew(columns, x.Column)
			}
		}
	}
	if len(tables) == 0 {
		return ""
	}

	var clauses []string
	count := func(kind Kind) string { return words.Count(rows[kind], "row", "") }
	if len(columns) > maxNamed {
		clauses = append(clauses, "change "+count(Changed))
	} else if len(columns) > 0 {
		clauses = append(clauses, fmt.Sprintf("change %s of %s", words.Join(columns, "and"), count(Changed)))
	}
	if rows[Added] > 0 {
		clauses = append(clauses, "add "+count(Added))
	}
	if rows[Deleted] > 0 {
		clauses = append(clauses, "delete "+count(Deleted))
	}

	where := words.Join(tables, "and")
	if len(tables) > maxNamed {
		where = fmt.Sprintf("%d tables", len(tables))
	}
	const maxBytes = 200 // fits the title of a proposal
	message := words.Clean(where + ": " + strings.Join(clauses, ", "))
	return strings.ToValidUTF8(message[:min(len(message), maxBytes)], "")
}

func appendNew(list []string, name string) []string {
	if slices.Contains(list, name) {
		return list
	}
	return append(list, name)
}
