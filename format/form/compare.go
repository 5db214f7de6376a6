package form

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"unicode"

	"aergo/format"
	"aergo/format/formats"
)

// Difference is what two versions of a file show of their forms.
type Difference struct {
	// Changed says that a person has changed the form. Separators, encodings and the ways to write numbers do
	// not count, and of a workbook that another program has saved neither do its looks.
	Changed bool
	// Details are the changes of a workbook that have an address, and OldDetails their earlier texts.
	Details, OldDetails Details
	// Restructured says that there are other changes.
	Restructured bool
	// Before and After are digests of what counts in every program.
	Before, After string
}

// Compare compares the forms of two versions of a file. inA and inB map each version's column names to common
// ones; they may lack the key's.
func Compare(a, b File, inA, inB map[string]string) (d Difference, err error) {
	if formats.IsSeparated(a.Format) {
		before, after := orderOf(a, inA), orderOf(b, inB)
		// A column that is left out is no change, nor is a new one behind the last.
		before = slices.DeleteFunc(before, func(name string) bool { return !slices.Contains(after, name) })
		d.Before, d.After = digestLayout(a, before), digestLayout(b, after[:min(len(before), len(after))])
		d.Changed, d.Restructured = d.Before != d.After, d.Before != d.After
		return d, nil
	}
	if a.syntax() != nil || b.syntax() != nil {
		d = compareTemplates(a, b)
		d.Restructured = d.Changed
		return d, nil
	}
	if !formats.HasForm(a.Format) {
		return d, nil
	}
	before, err := a.workbook()
	if err != nil {
		return d, err
	}
	after, err := b.workbook()
	d.Before, d.After = before.Contents, after.Contents
	d.Details, d.OldDetails = after.ChangesSince(&before), Details{}
	for a := range d.Details {
		d.OldDetails[a] = before.Details[a].Text
	}
	d.Restructured = before.Gist != after.Gist || before.Program == after.Program && before.Digest != after.Digest
	d.Changed = d.Restructured || len(d.Details) > 0
	return d, err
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

// digestLayout returns a digest of an order of columns, and of the words above them. Spreadsheets fill up
// titles with separators, and put them in quotes.
func digestLayout(file File, order []string) string {
	words := strings.FieldsFunc(file.Rows.Dialect().Preamble, func(r rune) bool {
		return unicode.IsSpace(r) || strings.ContainsRune(`,;|"`, r)
	})
	sum := sha256.Sum256([]byte(strings.Join(words, " ") + "\n" + strings.Join(order, "\n")))
	return hex.EncodeToString(sum[:16])
}
