package form

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formats"
)

// Difference is the result of comparing the forms of two versions of a file.
type Difference struct {
	// Changed is set if a user has changed the form. Separators, encodings and number notations do not count.
	Changed bool
	// Before and After are digests of the parts of each form that do not depend on the program that saved the
	// file.
	Before, After string
}

// Compare compares the forms of two versions of a file that is not a workbook; for workbooks, see Book. inA
// and inB map each version's column names to names that are the same in both versions, so that a renamed
// column is recognized. They may omit the key columns.
func Compare(a, b File, inA, inB map[string]string) (d Difference) {
	if formats.IsSeparated(a.Format) {
		before, after := orderOf(a, inA), orderOf(b, inB)
		// Omitting a column is not a change, nor is appending a new column.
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

// orderOf returns a file's columns in file order, under names that can be compared with the names from
// another file. The map names supplies them; columns that it lacks are omitted, and key columns are named by
// their positions.
func orderOf(file File, names map[string]string) (order []string) {
	columns := file.Rows.Columns()
	for i := range columns {
		if columns[i].Key { // key columns match by position, whatever their names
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
