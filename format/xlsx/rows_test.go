package xlsx

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"aergo/format"
	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/internal/test/must"
	"aergo/internal/test/repairs"
	"aergo/table/value"
)

// sample describes a workbook in a compact notation: one row per line, with "|" between cells. A cell is a
// number, a text, =FORMULA>RESULT or raw XML, and may end in @STYLE.
type sample struct {
	rows, other string // rows of the sheets "sales" and "sums"
	around      string // XML after the rows of the first sheet
	top         string // XML after the workbook's list of sheets
	table       string // XML of an Excel table
	drawing     string
}

func sheetXML(rows, around string) string {
	var out strings.Builder
	for r, line := range strings.Split(rows, "\n") {
		fmt.Fprintf(&out, `<row r="%d">`, r+1)
		for c, text := range strings.Split(strings.TrimSpace(line), "|") {
			text, style, _ := strings.Cut(text, "@")
			if text == "" && style == "" {
				continue
			}
			fmt.Fprintf(&out, `<c r="%s"`, formula.Cell(c+1, r+1))
			if style != "" {
				fmt.Fprintf(&out, ` s="%s"`, style)
			}
			_, err := workbook.Number(text)
			switch f, result, _ := strings.Cut(text, ">"); {
			case text == "", text[0] == '<':
				out.WriteString(">" + text)
			case text[0] == '#':
				out.WriteString(` t="e"><v>` + text + "</v>")
			case text[0] == '=':
				out.WriteString("><f>" + f[1:] + "</f><v>" + result + "</v>")
			case err == nil:
				out.WriteString("><v>" + text + "</v>")
			default:
				out.WriteString(` t="inlineStr"><is><t>` + text + "</t></is>")
			}
			out.WriteString("</c>")
		}
		out.WriteString("</row>")
	}
	return "<worksheet><sheetData>" + out.String() + "</sheetData>" + around + "</worksheet>"
}

func (s sample) file(t *testing.T) []byte {
	t.Helper()
	b := Kind{}.New().(*document)
	links := `<Relationship Id="t" Type="/table" Target="../tables/table1.xml"/><Relationship Id="d" Type="/drawing" Target="../drawings/d.xml"/>`
	for name, text := range map[string]string{
		bookPart: `<workbook><sheets><sheet name="sales" r:id="a"/><sheet name="sums" r:id="b"/></sheets>` +
			s.top + `</workbook>`,
		linksPart:                        `<Relationships><Relationship Id="a" Target="worksheets/a.xml"/><Relationship Id="b" Target="worksheets/b.xml"/></Relationships>`,
		stylesPart:                       `<styleSheet><fills><fill/><fill/><fill><fgColor rgb="FFFF00"/></fill></fills><cellXfs count="4"><xf/><xf numFmtId="14"/><xf numFmtId="4"/><xf fillId="2"/></cellXfs></styleSheet>`,
		"xl/worksheets/a.xml":            sheetXML(s.rows, s.around),
		"xl/worksheets/b.xml":            sheetXML(s.other, ""),
		"xl/worksheets/_rels/a.xml.rels": "<Relationships>" + links + "</Relationships>",
		"xl/tables/table1.xml":           s.table,
		"xl/drawings/d.xml":              "<wsDr>" + s.drawing + "</wsDr>",
	} {
		b.Put(name, []byte(text))
	}
	var out bytes.Buffer
	must.Do(t, b.Write(&out))
	return out.Bytes()
}

// formatSheet returns a sheet in the notation of sample. A stale result, which spreadsheets must recalculate
// and aergo retains only for comparison, follows "~" instead of ">".
func formatSheet(t *testing.T, file []byte, sheet int) string {
	t.Helper()
	b, err := openBytes(file)
	must.Do(t, err)
	g := b.readGrid(b.sheets[sheet])
	var lines []string
	for _, r := range g.rows {
		var cells []string
		for _, c := range g.peek(r) {
			read, err := b.readCell(&c)
			must.Do(t, err)
			text, mark := read.Text, map[bool]string{false: ">", true: "~"}[b.content(&c).isAssumed]
			if read.IsText && !read.IsMoment && value.IsDecimal([]byte(text)) {
				text = "'" + text
			}
			if read.IsMoment {
				text = b.content(&c).raw
			}
			if c.isFormula() {
				text = "=" + read.Formula + mark + text
			}
			if c.style() != 0 {
				text += fmt.Sprint("@", c.style())
			}
			cells = append(append(cells, make([]string, c.column-1-len(cells))...), text)
		}
		lines = append(append(lines, make([]string, r.number-1-len(lines))...), strings.Join(cells, "|"))
	}
	must.Do(t, b.Err())
	return strings.TrimRight(strings.Join(lines, "\n"), "\n")
}

func expect(t *testing.T, file []byte, sheet int, want string) {
	t.Helper()
	if got, want := formatSheet(t, file, sheet), strings.ReplaceAll(want, "\t", ""); got != want {
		t.Errorf("the sheet is\n%s\nwant\n%s", got, want)
	}
}

func expectIn(t *testing.T, file []byte, name string, wants ...string) {
	t.Helper()
	b, err := openBytes(file)
	must.Do(t, err)
	_, err = xmledit.Parse(b.Part(name))
	must.Do(t, err)
	for _, want := range wants {
		if want, absent := strings.CutPrefix(want, "!"); bytes.Contains(b.Part(name), []byte(want)) == absent {
			t.Errorf("%s has %s: %t\n%s", name, want, absent, b.Part(name))
		}
	}
}

func byID() format.Options { return format.Options{Key: []string{"id"}, Sheet: "sales"} }

func csvTable(t *testing.T, text string, types map[string]value.Type) *format.Table {
	t.Helper()
	null := ""
	tab, err := format.ReadCSV(strings.NewReader(text), format.Options{Key: []string{"id"}, Types: types, Null: &null})
	must.Do(t, err)
	must.Do(t, tab.Sort())
	return tab
}

func outputOf(tab *format.Table) format.Output {
	return format.Output{Table: "sales", Columns: func() ([]format.Column, error) { return tab.Columns(), nil }}
}

func writeAll(t *testing.T, w format.RowWriter, err error, tab *format.Table) {
	t.Helper()
	must.Do(t, err)
	must.Do(t, tab.Each(func(_ int, tuple, row []byte) error { return w.WriteRow(tuple, row) }))
	must.Do(t, w.Close())
}

// exported exports tab into the existing workbook file, and returns the result and the writer's notes.
func exported(t *testing.T, file []byte, tab *format.Table) (out []byte, notes []string) {
	t.Helper()
	var b bytes.Buffer
	target := outputOf(tab)
	target.Before, target.Lossy = io.NewSectionReader(bytes.NewReader(file), 0, int64(len(file))), true
	w, err := workbooks.NewWriter(&b, target)
	writeAll(t, w, err, tab)
	if noting, ok := w.(interface{ Notes() []string }); ok {
		notes = noting.Notes()
	}
	must.Do(t, repairs.Check(b.Bytes(), file))
	return b.Bytes(), notes
}

// edited edits file as a working file so that it has the rows of tab, and returns the result and the notes.
func edited(t *testing.T, file []byte, tab *format.Table, opt format.Options) (out []byte, notes []string) {
	t.Helper()
	before, _, err := sortedRows(file, opt)
	must.Do(t, err)
	var changes []format.Change
	must.Do(t, format.Changes(before, tab, func(c format.Change) error {
		changes = append(changes, c)
		return nil
	}))
	out, notes, err = workbooks.Edit(file, before, changes, opt)
	must.Do(t, err)
	must.Do(t, repairs.Check(out, file))
	return out, notes
}

// editAndExport updates the sample s to the rows of csv twice: by editing it as a working file, and by
// exporting over it. It calls look with each result. lastRow is the table's last row, or 0 if none is
// specified.
func editAndExport(t *testing.T, s sample, lastRow int, csv string, look func(t *testing.T, file []byte, notes string)) {
	t.Helper()
	opt := byID()
	opt.LastRow = lastRow
	t.Run("working file", func(t *testing.T) {
		file, notes := edited(t, s.file(t), csvTable(t, csv, nil), opt)
		look(t, file, strings.Join(notes, "\n"))
	})
	t.Run("export", func(t *testing.T) {
		file, notes := exported(t, s.file(t), csvTable(t, csv, nil))
		look(t, file, strings.Join(notes, "\n"))
	})
}

func salesTable() sample {
	return sample{
		rows: `Sales
			id|n|twice||Most
			1|5@2|=Sales[[#This Row],[n]]*2>10@2||=MAX(B3:B5)>7
			2|6@2|=Sales[[#This Row],[n]]*2>12@2
			3|7@3|=Sales[[#This Row],[n]]*2>14@2
			Sum|=SUBTOTAL(109,Sales[n])>18

			checked by Ada`,
		other: `=SUM(sales!$B$3:$B$5)>18|=SUM(amounts)>18|=sales!B6>18|=1+1>2`,
		around: `<mergeCells count="1"><mergeCell ref="A8:C8"/></mergeCells>` +
			`<conditionalFormatting sqref="B3:B5"><cfRule><formula>$B3&gt;AVERAGE($B$3:$B$5)</formula></cfRule></conditionalFormatting>` +
			`<dataValidations count="2"><dataValidation sqref="B3:B5"/><dataValidation sqref="A3"/></dataValidations>`,
		top: `<definedNames><definedName name="amounts">sales!$B$3:$B$5</definedName></definedNames>`,
		table: `<table displayName="Sales" ref="A2:C6" totalsRowCount="1"><autoFilter ref="A2:C5"/><tableColumns count="3"><tableColumn id="1" name="id"/>` +
			`<tableColumn id="2" name="n"/><tableColumn id="3" name="twice"><calculatedColumnFormula>Sales[[#This Row],[n]]*2</calculatedColumnFormula></tableColumn></tableColumns></table>`,
		drawing: `<twoCellAnchor><from><col>0</col><row>9</row></from><to><col>2</col><row>14</row></to><pic/></twoCellAnchor>`,
	}
}

func TestOwnTableGrows(t *testing.T) {
	editAndExport(t, salesTable(), 0, "id,n,twice\n1,5,10\n2,6,12\n3,7,14\n4,8,\n5,9,18\n", func(t *testing.T, file []byte, notes string) {
		expect(t, file, 0, `Sales
			id|n|twice||Most
			1|5@2|=Sales[[#This Row],[n]]*2>10@2||=MAX(B3:B7)~
			2|6@2|=Sales[[#This Row],[n]]*2>12@2
			3|7@3|=Sales[[#This Row],[n]]*2>14@2
			4|8@2|=Sales[[#This Row],[n]]*2~@2
			5|9@2|=Sales[[#This Row],[n]]*2~18@2
			Sum|=SUBTOTAL(109,Sales[n])~

			checked by Ada`)
		expect(t, file, 1, `=SUM(sales!$B$3:$B$7)~18|=SUM(amounts)~18|=sales!B8~18|=1+1>2`)
		expectIn(t, file, "xl/tables/table1.xml", `ref="A2:C8"`, `<autoFilter ref="A2:C7"`)
		expectIn(t, file, "xl/worksheets/a.xml", `"A10:C10"`, `Formatting sqref="B3:B7"`, `$B3&gt;AVERAGE($B$3:$B$7)`, `Validation sqref="B3:B7"`)
		expectIn(t, file, bookPart, `sales!$B$3:$B$7`, "fullCalcOnLoad")
		expectIn(t, file, "xl/drawings/d.xml", "<row>11</row>", "<row>16</row>")
		if notes != "" {
			t.Error(notes)
		}
	})
}

func TestOwnTableShrinks(t *testing.T) {
	editAndExport(t, salesTable(), 0, "id,n,twice\n2,6,12\n", func(t *testing.T, file []byte, _ string) {
		expect(t, file, 0, `Sales
			id|n|twice||Most
			2|6@2|=Sales[[#This Row],[n]]*2~12@2||=MAX(B3:B3)~
			Sum|=SUBTOTAL(109,Sales[n])~

			checked by Ada`)
		expectIn(t, file, "xl/tables/table1.xml", `ref="A2:C4"`, `<autoFilter ref="A2:C3"`)
		expectIn(t, file, "xl/worksheets/a.xml", `$B3&gt;AVERAGE($B$3:$B$3)`, `<dataValidations count="1">`, `!sqref="A3"`)
	})
}

// An Excel table that has lost all its rows keeps one empty row, which the next inserted row fills.
func TestTableWithoutRows(t *testing.T) {
	file, _ := edited(t, salesTable().file(t), csvTable(t, "id,n,twice\n", nil), byID())
	expectIn(t, file, "xl/tables/table1.xml", `ref="A2:C4"`)
	file, _ = edited(t, file, csvTable(t, "id,n\n8,1\n9,2\n", nil), byID())
	expect(t, file, 0, `Sales
		id|n|twice||Most
		8|1@2|=Sales[[#This Row],[n]]*2~@2||=MAX(B3:B4)~
		9|2@2|=Sales[[#This Row],[n]]*2~@2
		Sum|=SUBTOTAL(109,Sales[n])~

		checked by Ada`)
	expectIn(t, file, bookPart, `sales!$B$3:$B$4`)
}

// If another program has added rows below an Excel table without extending its range, the range is extended
// to include them.
func TestOwnTableReachesTheLastRow(t *testing.T) {
	s := sample{rows: "id|n\n1|1\n2|2", table: `<table name="T" ref="A1:B2"><autoFilter ref="A1:B2"/></table>`}
	editAndExport(t, s, 0, "id,n\n1,1\n2,2\n3,3\n", func(t *testing.T, file []byte, _ string) {
		expectIn(t, file, "xl/tables/table1.xml", `"T" ref="A1:B4"`, `<autoFilter ref="A1:B4"`)
	})
}

func TestNoFormulaIsOverwritten(t *testing.T) {
	s := sample{rows: `id|n|plain|shared|array
		1|5|=B2*2>10|<f t="shared" ref="D2:D3" si="0">B2+1</f><v>6</v>|<f t="array" ref="E2:E3">B2:B3*3</f><v>15</v>
		2|6|=B3*2>12|<f t="shared" si="0"/><v>7</v>|18`}
	editAndExport(t, s, 0, "id,n,plain,shared,array\n1,5,99,98,97\n2,6,96,,94\n", func(t *testing.T, file []byte, notes string) {
		expect(t, file, 0, `id|n|plain|shared|array
			1|5|=B2*2>10|=B2+1>6|=B2:B3*3>15
			2|6|=B3*2>12|=B3+1>7|=>18`)
		want := `plain: C2 keeps its formula, whose result is "10", but the table has "99" (2 cells of the column differ)`
		if !strings.HasPrefix(notes, want) || strings.Count(notes, "2 cells") != 3 {
			t.Error(notes)
		}
	})

	// If an input cell changes too, differing results come from a colleague's recalculation. They are
	// accepted without a note.
	editAndExport(t, s, 0, "id,n,plain,shared,array\n1,5,10,6,15\n2,7,14,8,21\n", func(t *testing.T, file []byte, notes string) {
		expect(t, file, 0, `id|n|plain|shared|array
			1|5|=B2*2>10|=B2+1>6|=B2:B3*3~15
			2|7|=B3*2~14|=B3+1~8|=~21`)
		if notes != "" {
			t.Error(notes)
		}
	})

	// The first row stores the text of a shared formula and of an array formula, so deleting it must move
	// that text to another row.
	editAndExport(t, s, 0, "id,n,plain,shared,array\n2,6,12,7,18\n3,1,2,2,3\n", func(t *testing.T, file []byte, _ string) {
		expect(t, file, 0, `id|n|plain|shared|array
			2|6|=B2*2~12|=B2+1~7|=B2:B3*3~18
			3|1|=B3*2~2|=B3+1~2|=~3`)
		expectIn(t, file, "xl/worksheets/a.xml", `ref="D2:D3">B2+1</f>`, `<f t="shared" si="0"/>`, `<f t="array" ref="E2:E3">`)
	})
}

func TestRunningTotalFormulasFollowAddedAndDeletedRows(t *testing.T) {
	s := sample{rows: `id|n|balance|sum|share
		1|1|=B2>1|=SUM(B$2:B2)>1|=B2/B$6>0.1
		2|2|=C2+B3>3|=SUM(B$2:B3)>3|=B3/B$6>0.2
		3|3|=C3+B4>6|=SUM(B$2:B4)>6|=B4/B$6>0.3
		4|4|=C4+B5>10|=SUM(B$2:B5)>10|=B5/B$6>0.4
		All|=SUM(B2:B5)>10
		in euros`}
	editAndExport(t, s, 5, "id,n\n1,1\n3,3\n4,4\n5,5\n6,6\n", func(t *testing.T, file []byte, _ string) {
		expect(t, file, 0, `id|n|balance|sum|share
			1|1|=B2~1|=SUM(B$2:B2)~1|=B2/B$7~0.1
			3|3|=C2+B3~6|=SUM(B$2:B3)~6|=B3/B$7~0.3
			4|4|=C3+B4~10|=SUM(B$2:B4)~10|=B4/B$7~0.4
			5|5|=C4+B5~|=SUM(B$2:B5)~|=B5/B$7~
			6|6|=C5+B6~|=SUM(B$2:B6)~|=B6/B$7~
			All|=SUM(B2:B6)~
			in euros`)
	})
}

func TestRowsThatStayEmpty(t *testing.T) {
	s := sample{
		rows:    "id|n|m\n1|1\n2|2\n3|3|=SUM(B2:B6)>15\n4|4|=2*3>6\n5|5",
		other:   "=sales!B3>2",
		drawing: `<oneCellAnchor><from><col>3</col><row>1</row></from><pic/></oneCellAnchor>`,
	}
	editAndExport(t, s, 0, "id,n,m\n5,5,\n6,6,7\n", func(t *testing.T, file []byte, notes string) {
		expect(t, file, 0, "id|n|m\n|\n|\n||=SUM(B2:B6)~\n5|5\n6|6|7")
		expect(t, file, 1, "=sales!B3~2")
		for _, want := range []string{
			"row 2 was cleared instead of deleted, because it has a picture", `A1 of sheet "sums" refers to it`, "C4 has its own formula",
		} {
			if !strings.Contains(notes, want) {
				t.Errorf("%s is not among\n%s", want, notes)
			}
		}
		if _, rows, err := sortedRows(file, byID()); err != nil || len(rows) != 2 {
			t.Errorf("%q: %v", rows, err)
		}
	})
}

func TestColumnsOfOwnTable(t *testing.T) {
	file := salesTable().file(t)
	reshape := func(s format.Shape) {
		t.Helper()
		tab, _, err := sortedRows(file, byID())
		must.Do(t, err)
		file, err = workbooks.Reshape(file, tab, s, byID())
		must.Do(t, err)
	}
	reshape(format.Shape{Names: map[string]string{"n": "how [many]"}, Drop: []string{"twice"}})
	expectIn(t, file, "xl/tables/table1.xml", `name="how [many]"`, `Sales[[#This Row],[how &#39;[many&#39;]]]*2`, `name="twice"`)
	expectIn(t, file, "xl/worksheets/a.xml", `SUBTOTAL(109,Sales[how &#39;[many&#39;]])`)

	file = sample{
		rows: "id|n@3\n1|2", around: `<dimension ref="A1:B2"/>`, table: `<table name="T" ref="A1:B2"><tableColumns count="2"><tableColumn id="1" name="id"/><tableColumn id="2" name="n"/></tableColumns></table>`,
	}.file(t)
	reshape(format.Shape{Add: []string{"m"}, Drop: []string{"n"}})
	expect(t, file, 0, "id| @3|m@3\n1|")
	expectIn(t, file, "xl/tables/table1.xml", `ref="A1:C2"`, `count="3"`, `name=" "`, `id="3" name="m"`)
	expectIn(t, file, "xl/worksheets/a.xml", `<dimension ref="A1:C2"/>`)
	if tab, _, err := sortedRows(file, byID()); err != nil || len(tab.Columns()) != 2 {
		t.Errorf("%v: %v", tab, err)
	}
}

// A formula follows its column even if the column is renamed to a name that another column gives up.
func TestColumnsOfOwnTableTradeNames(t *testing.T) {
	file := salesTable().file(t)
	tab, _, err := sortedRows(file, byID())
	must.Do(t, err)

	swap := format.Shape{Names: map[string]string{"n": "twice", "twice": "n"}}
	file, err = workbooks.Reshape(file, tab, swap, byID())
	must.Do(t, err)
	expectIn(t, file, "xl/tables/table1.xml", `id="2" name="twice"`, `Sales[[#This Row],[twice]]*2`)
	expectIn(t, file, "xl/worksheets/a.xml", `SUBTOTAL(109,Sales[twice])`)
}

func TestFormulasWithoutResults(t *testing.T) {
	xlsxWriter := `<calcPr calcId="124519" fullCalcOnLoad="1"/>`
	for _, s := range []sample{{rows: "id|n|twice\n1|5|=B2*2"}, {rows: "id|n|twice\n1|5|=B2*2>0", top: xlsxWriter}} {
		file, _ := edited(t, s.file(t), csvTable(t, "id,n,twice\n1,5,10\n2,6,12\n", nil), byID())
		tab, _, err := sortedRows(file, byID())
		must.Do(t, err)
		if notes := strings.Join(tab.Notes(), ";"); len(tab.Columns()) != 2 ||
			!strings.Contains(notes, "twice: the formula in C2 has no result") {
			t.Errorf("%v: %s", tab.Columns(), notes)
		}
	}
	heads := func(_ byte, cells []string) bool { return len(cells) == 2 }
	if tab, err := workbooks.Read(bytes.NewReader(sample{rows: "n|twice\n5|=A2*2"}.file(t)), format.Options{Heads: heads}); err != nil ||
		tab.Len() != 1 {
		t.Errorf("without a key: %v", err)
	}
	for rows, want := range map[string]string{
		"id|n\n1|5\n2|=2*3": "line 3, column 2 (n): the formula in B3 has no result",
		"id|n\n=ROW()|5":    "line 2, column 1 (id): the formula in A2 has no result",
	} {
		if _, _, err := sortedRows(sample{rows: rows}.file(t), byID()); !errors.Is(err, workbook.ErrNoResult) || err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestNumbersAndDatesAreWrittenAsSuch(t *testing.T) {
	types := map[string]value.Type{"day": value.TypeDate, "at": value.TypeTime, "when": value.TypeTimestamp, "zoned": value.TypeTimestampZ}
	tab := csvTable(t, "id,n,day,at,when,zoned\n"+
		"1,0.30000000000000004,2024-01-03,18:00:00,2024-01-03T12:00:00,2024-01-03T12:00:00+01:00\n"+
		"2,12345678901234567,1850-01-01,00:00:00,9999-12-31T00:00:00,\n", types)
	for top, days := range map[string][2]int{"": {45294, 2958465}, `<workbookPr date1904="1"/>`: {43832, 2957003}} {
		file, _ := exported(t, sample{rows: "id|n|day|at|when|zoned\n1||@1\n2||@1", top: top}.file(t), tab)
		expect(t, file, 0, fmt.Sprintf(`id|n|day|at|when|zoned
			1|0.30000000000000004|%d@1|0.75@4|%[1]d.5@5|2024-01-03T12:00:00+01:00
			2|'12345678901234567|1850-01-01@1|0@4|%d@5`, days[0], days[1]))
		if again, _ := exported(t, file, tab); !bytes.Equal(again, file) {
			t.Error("a second export has changed the workbook")
		}
	}

	file, _ := exported(t, nil, tab)
	expect(t, file, 0, `id|n|day|at|when|zoned
		1|0.30000000000000004|45294@1|0.75@2|45294.5@4|2024-01-03T12:00:00+01:00
		2|'12345678901234567|1850-01-01|0@2|2958465@4`)

	// A column that stores its dates as text gets new dates as text too, in the same layout.
	for old, now := range map[string]string{"2024-01-13": "2024-02-04", "13.01.2024": "04.02.2024", "1/13/2024": "2/4/2024"} {
		file, tab = sample{rows: "id|day\n1|" + old}.file(t), csvTable(t, "id,day\n1,2024-01-13\n2,2024-02-04\n", types)
		opt := byID()
		opt.Typed = true
		a, _ := exported(t, file, tab)
		b, _ := edited(t, file, tab, opt)
		expect(t, a, 0, "id|day\n1|"+old+"\n2|"+now)
		expect(t, b, 0, "id|day\n1|"+old+"\n2|"+now)
	}
}

// LibreOffice saves booleans and errors as formulas. Such cells must be treated as values, and overwritten.
func TestValuesThatLookLikeFormulas(t *testing.T) {
	editAndExport(t, sample{rows: "id|ok|n\n1|=TRUE()>1|=#N/A\n2|=TRUE()|5"}, 0,
		"id,ok,n\n1,false,4\n2,true,5\n3,,6\n", func(t *testing.T, file []byte, _ string) {
			expect(t, file, 0, "id|ok|n\n1|false|4\n2|true|5\n3||6")
		})
}

// pandas leaves the first column unnamed. An export must still recognize that column as the key.
func TestExportFindsNamelessKey(t *testing.T) {
	tab, err := format.ReadCSV(strings.NewReader("index,n\n0,5\n1,7\n"), format.Options{Key: []string{"index"}})
	must.Do(t, err)
	file, _ := exported(t, sample{rows: "|n\n0|5\n1|6"}.file(t), tab)
	expect(t, file, 0, "|n\n0|5\n1|7")
}
