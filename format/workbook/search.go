package workbook

import (
	"slices"
	"strings"
)

// KeyName converts an encoded key to the text that Address.Key uses.
func KeyName(tuple []byte) (string, error) {
	text, err := keyText(tuple)
	return keyName(text), err
}

func keyName(text string) string { return strings.ReplaceAll(text, "\x00", ",") }

// LinkHasValue reports whether a link's address contains any of values, in a spelling that MaskLink
// recognizes.
func LinkHasValue(address string, values []string) bool {
	return slices.ContainsFunc(values, func(v string) bool { return MaskLink(address, map[int]string{1: v}) != address })
}

// HasPlainCell reports whether the sheet sheetID of a stored form has a cell with any of values. It reports
// false for a sheet that holds a table.
func (f Format) HasPlainCell(form []byte, sheetID string, values []string) (found bool) {
	m, err := f.ReadManifest(form)
	at, ok := m.Outline.Locate(Address{Sheet: sheetID})
	if err != nil || !ok || slices.Contains(m.TableSheets(), at.Sheet) {
		return false
	}
	b, err := f.OpenBytes(form)
	if err != nil {
		return false
	}
	for _, s := range b.Sheets() {
		if s.Name != at.Sheet {
			continue
		}
		err = s.Each(func(_ int, cells []Cell) (bool, error) {
			found = slices.ContainsFunc(cells, func(c Cell) bool { return c.Text != "" && slices.Contains(values, c.Text) })
			return !found, nil
		})
	}
	return found || err != nil
}
