package ods

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"

	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/format/zipedit"
)

// SplitRows implements workbook.Kind.
func (Kind) SplitRows(file []byte, _ workbook.SplitBook) (split workbook.SplitBook, err error) {
	a, err := zipedit.OpenBytes(file)
	if err != nil {
		return split, err
	}
	text := a.Part(contentPart)
	split.Styles = slices.Concat(bytes.SplitN(text, []byte(":body>"), 2)[0], a.Part(stylesPart))

	type place struct{ sheet, row, from, to int }
	var places []place
	number := 0
	for t, ok := xmledit.Next(text, 0); ok; t, ok = xmledit.Next(text, t.To) {
		if t.Opens("table") {
			split.Sheets, number = append(split.Sheets, nil), 1
		}
		if !t.Opens(rowLines.name()) || number == 0 {
			continue
		}
		end, isWhole := xmledit.End(text, t)
		if !isWhole || bytes.Contains(text[t.From:end.To], []byte("formula='")) {
			return split, xmledit.ErrSyntax
		}
		row, formulas := workbook.CountFromRow(nil, text[t.From:end.To], `formula="`, '"', number)
		isBlank, sheet := formulas == "" && bytes.Count(row, []byte("</")) < 2, len(split.Sheets)-1
		raw := workbook.RawRow{Number: number, IsBlank: isBlank, Sum: sha256.Sum256(row), Formulas: formulas}
		split.Sheets[sheet], places = append(split.Sheets[sheet], raw), append(places, place{sheet, number, t.From, end.To})
		t, number = end, number+repeats(&xmledit.Node{Raw: text[t.From:t.To]}, rowsRepeated)
	}

	split.Without = func(rows []workbook.Numbers) ([]byte, error) {
		omitted := slices.DeleteFunc(slices.Clone(places), func(p place) bool { return rows[p.sheet].Of(p.row) == 0 })
		var out []byte
		done, run := 0, 0
		for i, p := range omitted {
			out, done, run = append(out, text[done:p.from]...), p.to, run+1
			if i+1 == len(omitted) || len(bytes.TrimSpace(text[done:omitted[i+1].from])) > 0 {
				out, run = fmt.Appendf(out, `<table:table-row %s="%d"><table:table-cell/></table:table-row>`, rowsRepeated, run), 0
			}
		}
		a.Put(contentPart, append(out, text[done:]...))
		return a.Bytes()
	}
	return split, a.Err()
}
