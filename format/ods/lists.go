package ods

import (
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// Lists implements workbook.Book.
func (b *document) Lists() ([][]workbook.List, error) {
	c, err := b.readContents()
	if err != nil {
		return nil, err
	}
	all := make([][]workbook.List, len(c.sheets))
	for i, sheet := range c.sheets {
		areas := validatedAreas(sheet)
		for e := range c.body.Child("content-validations").All("content-validation") {
			if list, ok := listOf(e); ok && len(areas[e.Get("name")]) > 0 {
				list.Areas = areas[e.Get("name")]
				all[i] = append(all[i], list)
			}
		}
	}
	return all, nil
}

// validatedAreas returns the cells of a sheet by the name of their validation.
func validatedAreas(sheet *xmledit.Node) map[string][]formula.Ref {
	areas := map[string][]formula.Ref{}
	for top, row := range rowsIn(sheet) {
		for left, cell := range cellsIn(row) {
			if name := cell.Get("content-validation-name"); name != "" {
				area := formula.Cell(left, top)
				area.Right.N, area.Bottom.N = left+repeats(cell, columnsRepeated)-1, top+repeats(row, rowsRepeated)-1
				areas[name] = append(areas[name], area)
			}
		}
	}
	return areas
}

// listOf returns the list of a validation such as of:cell-content-is-in-list("new";"paid").
func listOf(validation *xmledit.Node) (list workbook.List, ok bool) {
	_, items, ok := strings.Cut(validation.Get("condition"), "cell-content-is-in-list(")
	if !ok {
		return list, false
	}
	items = strings.TrimSuffix(items, ")")
	message := validation.Child("error-message")
	list.IsStrict = message.Get("display") == "true" && message.Get("message-type") == "stop"
	if items == "" || !strings.ContainsAny(items[:1], `"-0123456789`) {
		list.Source = formula.FromODF("=" + items)
		return list, true
	}

	start, isQuoted := 0, false
	for i, r := range items + ";" {
		switch {
		case r == '"':
			isQuoted = !isQuoted
		case r == ';' && !isQuoted:
			text := strings.TrimSuffix(strings.TrimPrefix(items[start:i], `"`), `"`)
			list.Values, start = append(list.Values, strings.ReplaceAll(text, `""`, `"`)), i+1
		}
	}
	return list, true
}
