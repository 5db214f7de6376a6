package xlsx_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"aergo/format/workbook"
	"aergo/format/xlsx"
	"aergo/internal/test/must"
)

const (
	tableSheet = "xl/worksheets/sheet1.xml"
	otherSheet = "xl/worksheets/sheet2.xml"
	textList   = "xl/sharedStrings.xml"
)

// excerptParts returns the files of a workbook whose row n has the key n and the shared text "text n".
func excerptParts() map[string]string {
	var rows, texts strings.Builder
	for n := 1; n <= 20; n++ {
		fmt.Fprintf(&rows, `<row r="%d"><c r="A%[1]d"><v>%[1]d</v></c><c r="B%[1]d" t="s"><v>%d</v></c></row>`, n, n-1)
		fmt.Fprintf(&texts, "<si><t>text %d</t></si>", n)
	}
	return map[string]string{
		"xl/workbook.xml": `<workbook><bookViews tab="0"/><sheets><sheet name="T" r:id="a"/><sheet name="U" r:id="b"/></sheets></workbook>`,
		"xl/_rels/workbook.xml.rels": `<Relationships><Relationship Id="a" Target="worksheets/sheet1.xml"/>` +
			`<Relationship Id="b" Target="worksheets/sheet2.xml"/></Relationships>`,
		tableSheet: `<worksheet><sheetViews at="A1"/><sheetData>` + rows.String() + `</sheetData></worksheet>`,
		otherSheet: `<worksheet><sheetData><row r="1"><c r="A1"><f>T!A9</f><v>9</v></c></row></sheetData></worksheet>`,
		textList:   "<sst>" + texts.String() + "</sst>",
	}
}

func zipParts(t *testing.T, parts map[string]string) []byte {
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(parts)) {
		f, err := w.Create(name)
		must.Do(t, err)
		_, err = io.WriteString(f, parts[name])
		must.Do(t, err)
	}
	must.Do(t, w.Close())
	return out.Bytes()
}

// secondColumn returns the texts in column B of a workbook's first sheet.
func secondColumn(t *testing.T, file []byte) (texts []string) {
	b, err := workbook.Format{Kind: xlsx.Kind{}}.OpenBytes(file)
	must.Do(t, err)
	must.Do(t, b.Sheets()[0].Each(func(_ int, cells []workbook.Cell) (bool, error) {
		texts = append(texts, strings.TrimPrefix(cells[1].Text, "text "))
		return true, nil
	}))
	return texts
}

// fillRows returns the edits that give some rows of excerptParts a formula, with a verb for the row.
func fillRows(first, last int, formula string) (edits [][3]string) {
	for n := first; n <= last; n++ {
		cell := fmt.Sprintf(`<c r="A%d">`, n)
		edits = append(edits, [3]string{tableSheet, cell, cell + fmt.Sprintf(formula, n)})
	}
	return edits
}

func TestExcerptsHaveTheChangedRowsOrAreRefused(t *testing.T) {
	const row9, refused = `<row r="9">`, ""
	for _, c := range []struct {
		name   string
		edits  [][3]string // a file name, a text in that file, and the replacement
		isBoth bool        // the old version has the edits too
		want   string
	}{
		{name: "nothing", want: "1 2 5 12 19 20"},
		{name: "a number", edits: [][3]string{{tableSheet, "<v>9</v></c><c", "<v>90</v></c><c"}}, want: "1 2 5 9 12 19 20"},
		{name: "a shared text", edits: [][3]string{{textList, "text 9<", "new<"}}, want: "1 2 5 new 12 19 20"},
		{name: "other numbers of texts", want: "1 2 5 12 19 20", edits: [][3]string{
			{textList, "<si><t>text 9</t></si>", "<si/>"}, {textList, "</sst>", "<si><t>text 9</t></si></sst>"},
			{tableSheet, `t="s"><v>8<`, `t="s"><v>20<`},
		}},
		{name: "views and results", want: "1 2 5 12 19 20", edits: [][3]string{
			{tableSheet, `at="A1"`, `at="B2"`}, {"xl/workbook.xml", `tab="0"`, `tab="1"`}, {otherSheet, "<v>9", "<v>10"},
		}},
		{name: "a style", edits: [][3]string{{tableSheet, `r="B9"`, `r="B9" s="1"`}}, want: refused},
		{name: "a hidden row", edits: [][3]string{{tableSheet, row9, `<row r="9" hidden="1">`}}, want: refused},
		{name: "a new row", edits: [][3]string{{tableSheet, "</sheetData>", `<row r="21"/></sheetData>`}}, want: refused},
		{name: "a link", edits: [][3]string{{tableSheet, "</worksheet>", "<hyperlinks/></worksheet>"}}, want: refused},
		{name: "another formula", edits: [][3]string{{otherSheet, "T!A9", "T!A8"}}, want: refused},
		{name: "another calendar", edits: [][3]string{{"xl/workbook.xml", "<sheets>", `<workbookPr date1904="1"/><sheets>`}}, want: refused},
		{name: "a formula in a row", edits: [][3]string{{tableSheet, "<v>9</v></c><c", "<f>1+A1</f><v>9</v></c><c"}}, isBoth: true,
			want: "1 2 5 8 9 10 12 19 20"},
		{name: "filled down", edits: fillRows(7, 11, "<f>B%d*2</f>"), isBoth: true, want: "1 2 5 6 7 11 12 19 20"},
		{name: "running totals", edits: fillRows(7, 11, "<f>SUM(B$1:B%d)</f>"), isBoth: true, want: "1 2 5 6 7 8 9 10 11 12 19 20"},
		{name: "too many readers", edits: fillRows(3, 18, "<f>U!A%d</f>"), isBoth: true, want: refused},
		{name: "an array from above", edits: [][3]string{{tableSheet, "<v>2</v></c><c", `<f t="array" ref="A2:A9">X</f></c><c`}}, isBoth: true,
			want: "1 2 3 4 5 6 7 8 9 12 19 20"},
		{name: "a row in a comment", edits: [][3]string{{tableSheet, row9, row9 + "<!-- </row> -->"}}, isBoth: true},
		{name: "CDATA", edits: [][3]string{{tableSheet, row9, row9 + "<![CDATA[x]]>"}}, isBoth: true},
		{name: "a row without a number", edits: [][3]string{{tableSheet, row9, "<row>"}}, isBoth: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			old, now := excerptParts(), excerptParts()
			for _, e := range c.edits {
				now[e[0]] = strings.Replace(now[e[0]], e[1], e[2], 1)
			}
			if c.isBoth {
				old = now
			}
			req := workbook.ExcerptRequest{From: 2, To: 19, Rows: []int{5}, KeyColumns: []int{1}, Keys: map[string]bool{"12": true}}
			_, after, err := xlsx.Kind{}.CutExcerpts(zipParts(t, old), zipParts(t, now), req)
			if (err != nil) != (c.want == refused) {
				t.Fatalf("got the error %v", err)
			}
			if err != nil {
				return
			}

			if got := strings.Join(secondColumn(t, after.Data), " "); got != c.want {
				t.Errorf("the excerpt has the rows %s, want %s", got, c.want)
			}
			whole, err := after.Expand(after.Data)
			must.Do(t, err)
			if got, want := secondColumn(t, whole), secondColumn(t, zipParts(t, now)); !slices.Equal(got, want) {
				t.Errorf("the expanded workbook has the rows %s, want %s", got, want)
			}
			if _, err := after.Expand(whole); err == nil {
				t.Error("an excerpt with further rows was expanded")
			}
		})
	}
}
