package workbook

import (
	"bytes"
	"slices"
	"strings"

	"aergo/format/xmledit"
)

// KeyName returns an encoded key as it stands in an address.
func KeyName(tuple []byte) (string, error) {
	text, err := keyText(tuple)
	return keyName(text), err
}

func keyName(text string) string { return strings.ReplaceAll(text, "\x00", ",") }

// LinkHasValue reports whether the address of a link contains one of some values, as MaskLink finds them.
func LinkHasValue(address string, values []string) bool {
	return slices.ContainsFunc(values, func(v string) bool { return MaskLink(address, map[int]string{1: v}) != address })
}

// HasPlainCell reports whether a stored form has one of some values on a sheet that holds no table there.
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

// HasText reports whether any element of a stored form has one of some texts.
func HasText(form []byte, texts []string) bool {
	a, _, err := openIndex(form)
	return err == nil && slices.ContainsFunc(a.Names(""), func(name string) bool {
		part := a.Part(name)
		return slices.ContainsFunc(texts, func(text string) bool { return bytes.Contains(part, append(xmledit.Escape([]byte(">"), text), '<')) })
	})
}
