package form

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formats"
)

// Difference is what two versions of a file show of their forms.
type Difference struct {
	// Changed says that a person has changed the form. Separators, encodings and the ways to write numbers do
	// not count.
	Changed bool
	// Before and After are digests of what counts in every program.
	Before, After string
}

// Compare compares the forms of two versions of a file that is no workbook; for those see Book. inA and inB
// map each version's column names to common ones; they may lack the key's.
func Compare(a, b File, inA, inB map[string]string) (d Difference) {
	if formats.IsSeparated(a.Format) {
		before, after := orderOf(a, inA), orderOf(b, inB)
		// A column that is left out is no change, nor is a new one behind the last.
		before = slices.DeleteFunc(before, func(name string) bool { return !slices.Contains(after, name) })
		d.Before, d.After = digestOrder(before), digestOrder(after[:min(len(before), len(after))])
		d.Changed = d.Before != d.After
		return d
	}
	if a.syntax() != nil || b.syntax() != nil {
		return compareTemplates(a, b)
	}
	return d
}

// orderOf returns the columns as they stand in a file.
func orderOf(file File, names map[string]string) (order []string) {
	columns := file.Rows.Columns()
	for i := range columns {
		if columns[i].Key { // whatever it is called in this version
			columns[i].Name = strings.Repeat("\x00", i+1)
		} else {
			columns[i].Name = names[columns[i].Name]
		}
	}
	slices.SortStableFunc(columns, func(a, b format.Column) int { return a.Position - b.Position })
	for _, c := range columns {
		if c.Name != "" {
			order = append(order, c.Name)
		}
	}
	return order
}

func digestOrder(order []string) string {
	sum := sha256.Sum256([]byte(strings.Join(order, "\n")))
	return hex.EncodeToString(sum[:16])
}
