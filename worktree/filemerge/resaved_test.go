package filemerge

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/internal/test/must"
	"aergo/internal/test/office"
)

const listName = "list.xlsx"

// savedBy returns a plain list after some edits, as a program has saved it. Each spells the fonts in its way.
func savedBy(t *testing.T, program string, edits ...func(*excelize.File) error) []byte {
	f := excelize.NewFile()
	must.Do(t, errors.Join(f.SetSheetName("Sheet1", "Stock"), f.SetAppProps(&excelize.AppProperties{Application: program}),
		office.Run(f, "Stock set A1 id|item|qty 1|tea|1001 2|jam|2001 3|oil|30 4|rye|40"), fill("A1", "DDDDDD")(f)))
	for _, edit := range edits {
		must.Do(t, edit(f))
	}
	var out bytes.Buffer
	must.Do(t, errors.Join(f.Write(&out), f.Close()))
	return replaced(t, out.Bytes(), "<font>", fmt.Sprintf(`<font><charset val="%d"/>`, len(program)))
}

func fill(cell, color string) func(*excelize.File) error {
	return func(f *excelize.File) error {
		style, err := f.NewStyle(&excelize.Style{Fill: excelize.Fill{Type: "pattern", Pattern: 1, Color: []string{color}}})
		return errors.Join(err, f.SetCellStyle("Stock", cell, cell, style))
	}
}

func command(text string) func(*excelize.File) error {
	return func(f *excelize.File) error { return office.Run(f, text) }
}

func TestFormatsOfAPlainListMergeAcrossPrograms(t *testing.T) {
	for _, programs := range [][3]string{{"Excel", "Calc", "Calc"}, {"Excel", "Calc", "openpyxl"}, {"Excel", "Excel", "Calc"}} {
		got, err := mergeBooks(t, listName, savedBy(t, programs[0]),
			savedBy(t, programs[1], fill("B2", "FFBF01"), command("Stock width B 41"), command("Stock note C3 ours")),
			savedBy(t, programs[2], fill("B4", "01A933"), command("Stock width C 27"), command("Stock note C4 theirs")))
		must.Do(t, err)
		if got.Theirs != nil || got.LeftOut != nil {
			t.Errorf("%s: conflicts in %v and %q, notes %q", programs, got.Cells, got.Parts, got.LeftOut)
		}
		for _, text := range []string{"FFBF01", "01A933", `width="41"`, `width="27"`, "ours", "theirs"} {
			if !has(t, got.Ours, text) {
				t.Errorf("%s: the workbook lacks %s", programs, text)
			}
		}
	}

	got, err := mergeBooks(t, listName, savedBy(t, "Excel"),
		savedBy(t, "Calc", fill("B2", "FFBF01")), savedBy(t, "openpyxl", fill("B2", "01A933")))
	if err != nil || len(got.Cells) != 1 {
		t.Errorf("two colors for one cell give the conflicts %v: %v", got.Cells, err)
	}
}

func TestColorsOfTwoWholeRowsMerge(t *testing.T) {
	fillRow := func(row int, color string) func(*excelize.File) error {
		return func(f *excelize.File) error {
			style, err := f.NewStyle(&excelize.Style{Fill: excelize.Fill{Type: "pattern", Pattern: 1, Color: []string{color}}})
			return errors.Join(err, f.SetRowStyle("Stock", row, row, style))
		}
	}
	got, err := mergeBooks(t, listName, savedBy(t, "Calc"), savedBy(t, "Calc", fillRow(2, "FFBF01")), savedBy(t, "Calc", fillRow(4, "01A933")))
	must.Do(t, err)
	sheet := openArchive(t, got.Ours).Part("xl/worksheets/sheet1.xml")
	if got.Theirs != nil || bytes.Count(sheet, []byte("customFormat")) != 2 {
		t.Errorf("conflicts in %v; the sheet is %s", got.Cells, sheet)
	}
}

// The format that a cell of a table has without a detail of its own need not be that of most cells.
func TestTheCommonestFormatOfAColumnSurvivesAMerge(t *testing.T) {
	base := []func(*excelize.File) error{
		fill("B2", "FFBF01"), fill("B3", "FFBF01"), fill("B4", "01A933"), command("Stock set A6 5|fig|50 6|ham|60"),
		fill("B5", "0000FF"), fill("B6", "00FFFF"),
	}
	got, err := mergeBooks(t, listName, savedBy(t, "Calc", base...),
		savedBy(t, "Calc", append(base, fill("B4", "FFBF01"))...), savedBy(t, "Calc", append(base, command("Stock set C1 amount"))...))
	must.Do(t, err)
	if colors := fillsOf(t, got.Ours, "B2", "B4"); got.Theirs != nil || colors != "[FFBF01][FFBF01]" {
		t.Errorf("conflicts in %v; the colors are %s", got.Cells, colors)
	}
}

// LibreOffice gives a column of formulas a number format when it first computes them.
func TestACellsFormatMergesIfBothSidesRestyleItsColumnAlike(t *testing.T) {
	restyled := func(edits ...func(*excelize.File) error) []byte {
		column := []func(*excelize.File) error{fill("B2", "EEEEEE"), fill("B3", "EEEEEE"), fill("B4", "EEEEEE"), fill("B5", "EEEEEE")}
		return savedBy(t, "Calc", append(column, edits...)...)
	}
	got, err := mergeBooks(t, listName, savedBy(t, "Calc"),
		restyled(fill("B2", "FFBF01"), fill("F2", "FFBF01")), restyled(fill("B4", "01A933"), fill("F4", "01A933")))
	must.Do(t, err)
	if colors := fillsOf(t, got.Ours, "B2", "B3", "B4"); got.Theirs != nil || colors != "[FFBF01][EEEEEE][01A933]" {
		t.Errorf("conflicts in %v; the colors are %s", got.Cells, colors)
	}
}

func fillsOf(t *testing.T, book []byte, cells ...string) (colors string) {
	f, err := excelize.OpenReader(bytes.NewReader(book))
	must.Do(t, err)
	for _, cell := range cells {
		id, err := f.GetCellStyle("Stock", cell)
		must.Do(t, err)
		style, err := f.GetStyle(id)
		must.Do(t, err)
		colors += fmt.Sprint(style.Fill.Color)
	}
	return colors
}

// LibreOffice lists the color of each cell in the palette too.
func TestOnlyUsedColorsOfThePaletteCount(t *testing.T) {
	withPalette := func(color string, file []byte) []byte {
		return replaced(t, file, "</styleSheet>", `<colors><indexedColors><rgbColor rgb="`+color+`"/></indexedColors></colors></styleSheet>`)
	}
	base := savedBy(t, "Calc")
	got, err := mergeBooks(t, listName, base,
		withPalette("FFFFBF01", savedBy(t, "Calc", fill("B2", "FFBF01"))), withPalette("FF01A933", savedBy(t, "Calc", fill("B4", "01A933"))))
	if err != nil || got.Theirs != nil {
		t.Errorf("conflicts in %v and %q: %v", got.Cells, got.Parts, err)
	}

	base = replaced(t, base, `rgb="FFDDDDDD"`, `indexed="0"`)
	got, err = mergeBooks(t, listName, base, withPalette("FFFFBF01", base), withPalette("FF01A933", base))
	if err != nil || got.Theirs == nil {
		t.Errorf("two changes of a color in use do not conflict: %v", err)
	}
}

func TestASlicerIsKeptBesideAProgramThatDropsIt(t *testing.T) {
	table := command("Stock table A1:C5")
	slicer := func(f *excelize.File) error {
		return f.AddSlicer("Stock", &excelize.SlicerOptions{Name: "item", Cell: "F1", TableSheet: "Stock", TableName: "Table1"})
	}
	base, resaved := savedBy(t, "Excel", table, slicer), typed(t, listName, savedBy(t, "LibreOffice", table, fill("B2", "FFBF01")), 2001)
	got, err := mergeBooks(t, listName, base, resaved, typed(t, listName, base, 1001))
	must.Do(t, err)
	if got.Theirs != nil || got.LeftOut != nil {
		t.Errorf("conflicts in %v and %q, notes %q", got.Cells, got.Parts, got.LeftOut)
	}
	for _, text := range []string{"<slicer ", "FFBF01", "1002", "2002"} {
		if !has(t, got.Ours, text) {
			t.Errorf("the workbook lacks %s", text)
		}
	}

	// A new formula column is in the bytes of its side only.
	got, err = mergeBooks(t, listName, base,
		savedBy(t, "LibreOffice", table, command("Stock set D1 twice =C2*2")), typed(t, listName, base, 1001))
	if err != nil || !has(t, got.Ours, "<slicer ") && !strings.Contains(strings.Join(got.LeftOut, ""), "lacks the slicers") {
		t.Errorf("the slicer is lost in silence; notes %q: %v", got.LeftOut, err)
	}
}

// TestWhatLibreOfficeSpellsAnewIsNoChange has what a sort, a first note or a mere save adds to a file.
func TestWhatLibreOfficeSpellsAnewIsNoChange(t *testing.T) {
	books := richBooks(t)
	for name, changes := range map[string][][2]string{
		"rich.xlsx": {
			{"width:115.2pt", "width:115.45pt"}, {`color2="#fbf6d6"`, `type="solid" color2="#04017d"`},
			{"</cellStyles>", `<cellStyle name="Pivot Table Title" xfId="0"/></cellStyles>`}, {`<cacheField name="id"`, `<cacheField name="no"`},
		},
		"rich.ods": {
			{"</table:database-ranges>", `<table:database-range table:name="__Anonymous_Sheet_DB__1"/></table:database-ranges>`},
			{"</office:styles>", `<draw:marker draw:name="Arrowheads_20_1"/></office:styles>`}, {">plum<", "><text:span>plum</text:span><"},
		},
	} {
		before := snapshotOf(t, name, books[name]).Snapshot(nil)
		for _, c := range changes {
			now := before.Follow(snapshotOf(t, name, replaced(t, books[name], c[:]...)))
			if words, details := now.OtherChanges(before), now.ChangesSince(before); len(words)+len(details) > 0 {
				t.Errorf("%s: %s changes %q and %v", name, c[1], words, details.Addresses())
			}
		}
	}
}

func TestAChangedTopicNamesItsCell(t *testing.T) {
	books := richBooks(t)
	for want, c := range map[string][3]string{
		"changed validations at Stock!C2":          {"rich.xlsx", "<formula2>5000", "<formula2>6000"},
		"changed pivot tables at Pivot!A3":         {"rich.xlsx", `subtotal="sum"`, `subtotal="max"`},
		`changed named styles "Comma"`:             {"rich.xlsx", `name="Comma" xfId`, `name="Comma" hidden="1" xfId`},
		"changed formats of columns at Stock!C2":   {"rich.xlsx", `formatCode="0.000"`, `formatCode="0.0"`},
		"changed validations at Plan!B2, Stock!C2": {"rich.ods", "5000", "6000"},
	} {
		before := snapshotOf(t, c[0], books[c[0]]).Snapshot(nil)
		now := before.Follow(snapshotOf(t, c[0], replaced(t, books[c[0]], c[1], c[2])))
		if got := strings.Join(now.OtherChanges(before), ", "); got != want {
			t.Errorf("%s: got %q, want %q", c[2], got, want)
		}
	}
}

func TestTwoNamesForOneColumnConflict(t *testing.T) {
	got, err := mergeBooks(t, listName, savedBy(t, "Calc"),
		savedBy(t, "Calc", command("Stock set C1 count")), savedBy(t, "Calc", command("Stock set C1 amount")))
	if err == nil && got.Theirs == nil {
		t.Error("the merge is clean")
	}
}
