package xlsx

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/internal/test/must"
	"aergo/table/value"
)

var workbooks = workbook.Format{Kind: Kind{}}

func openBytes(file []byte) (*document, error) {
	return openDocument(io.NewSectionReader(bytes.NewReader(file), 0, int64(len(file))), true)
}

// sampleWorkbook returns an XLSX file with two sheets. One has notes. The other has a title, a table with a
// formula in each row, and a totals row.
func sampleWorkbook(t *testing.T) string {
	t.Helper()
	f := excelize.NewFile()
	_, err := f.NewSheet("people")
	must.Do(t, err)
	day, err := f.NewStyle(&excelize.Style{NumFmt: 14})
	must.Do(t, err)
	for _, c := range []struct {
		sheet, cell string
		content     any
	}{
		{"Sheet1", "A1", "Notes"}, {"people", "B1", "Price list"},
		{"people", "B3", "id"}, {"people", "C3", "price"}, {"people", "D3", "since"}, {"people", "E3", "double"}, {"people", "F3", "zip"},
		{"people", "B4", 1}, {"people", "C4", 2.5}, {"people", "D4", 45294}, {"people", "F4", "01234"},
		{"people", "B5", 2}, {"people", "C5", 1.1}, {"people", "D5", 45295}, {"people", "F5", "98765"},
		{"people", "B6", "Total"}, {"people", "C6", 3.6},
	} {
		must.Do(t, f.SetCellValue(c.sheet, c.cell, c.content))
	}
	must.Do(t, errors.Join(
		f.SetCellFormula("people", "E4", "C4*2"), f.SetCellFormula("people", "E5", "C5*2"), f.SetCellFormula("people", "C6", "SUM(C4:C5)"),
		f.SetCellFormula("Sheet1", "B1", "people!C4"), f.SetCellStyle("people", "D4", "D5", day),
	))
	var b bytes.Buffer
	must.Do(t, errors.Join(f.Write(&b), f.Close()))
	return b.String()
}

func rows(t *testing.T, in string, opt format.Options) string {
	t.Helper()
	opt.Key = []string{"id"}
	tab, err := workbooks.Read(strings.NewReader(in), opt)
	must.Do(t, err)
	var b bytes.Buffer
	w := format.NewJSONLinesWriter(&b)
	must.Do(t, tab.Each(func(_ int, tuple, row []byte) error { return w.WriteRow(tuple, row) }))
	must.Do(t, w.Close())
	return b.String()
}

func TestSheetIsFoundAndRead(t *testing.T) {
	want := `{"key":"1","fields":{"price":2.5,"since":"2024-01-03","zip":"01234"}}` + "\n" +
		`{"key":"2","fields":{"price":1.1,"since":"2024-01-04","zip":"98765"}}` + "\n"
	in := sampleWorkbook(t)
	if got := rows(t, in, format.Options{LastRow: 5}); got != want {
		t.Errorf("%s", got)
	}
	for name, want := range map[string]string{
		"":       `line 6, column 2 (id): "Total" follows a column of numbers, and looks like a totals row`,
		"Sheet1": `line 1: there is no key column "id"; the columns are ["Notes"]`,
		"Sheet2": `there is no sheet "Sheet2"; the sheets are ["Sheet1" "people"]`,
	} {
		if _, err := workbooks.Read(strings.NewReader(in), format.Options{Key: []string{"id"}, Sheet: name}); err == nil || err.Error() != want {
			t.Errorf("%q: %v\nwant %s", name, err, want)
		}
	}
}

// Exporting into an existing workbook preserves its formulas, other sheets, title and order.
func TestExportPreservesRestOfWorkbook(t *testing.T) {
	before := sampleWorkbook(t)
	tab, err := format.ReadCSV(strings.NewReader("id,price,since,zip,name\n2,1.1,2024-01-04,98765,=1+1\n3,7,,00000,Cy\n4,8,2024-02-01,00000,Di\n"), format.Options{Key: []string{"id"}})
	must.Do(t, err)
	var b bytes.Buffer
	w, err := workbooks.NewWriter(&b, format.Output{
		Table: "people", Columns: func() ([]format.Column, error) { return tab.Columns(), nil },
		Before: io.NewSectionReader(strings.NewReader(before), 0, int64(len(before))),
	})
	must.Do(t, err)
	must.Do(t, tab.Each(func(_ int, tuple, row []byte) error { return w.WriteRow(tuple, row) }))
	must.Do(t, w.Close())
	f, err := excelize.OpenReader(&b)
	must.Do(t, err)
	defer f.Close()
	for cell, want := range map[string]string{
		"B1": "Price list", "G3": "name", "B4": "", "B5": "2", "C5": "1.1", "D5": "01-04-24",
		"G5": "=1+1", "B6": "3", "C6": "7", "F6": "00000", "B7": "4", "D7": "02-01-24", "B8": "Total",
	} {
		if got, err := f.GetCellValue("people", cell); err != nil || got != want {
			t.Errorf("%s is %q, want %q: %v", cell, got, want, err)
		}
	}
	for _, c := range [][3]string{
		{"people", "E4", ""}, {"people", "E5", "C5*2"}, {"people", "G5", ""}, {"people", "C8", "SUM(C4:C7)"}, {"Sheet1", "B1", "people!C4"},
	} {
		got, err := f.GetCellFormula(c[0], c[1])
		if err != nil || got != c[2] {
			t.Errorf("formula of %s in %s is %q, want %q: %v", c[1], c[0], got, c[2], err)
		}
	}
	if got := f.GetSheetList(); !slices.Equal(got, []string{"Sheet1", "people"}) {
		t.Error(got)
	}
}

func TestNumbersOfSheets(t *testing.T) {
	b := &document{styles: []style{{}, {moment: date}, {moment: dateAndTime}, {moment: duration}}}
	for _, c := range []struct {
		raw   string
		style int
		want  string
	}{
		{"1.1000000000000001", 0, "1.1"}, {"19.989999999999998", 0, "19.99"}, {"1.5E-7", 0, "0.00000015"},
		{"1234567890123456", 0, "1234567890123456"}, {"-2", 0, "-2"},
		{"45294", 1, "2024-01-03"}, {"45294.5", 2, "2024-01-03 12:00:00"},
		{"45294", 2, "2024-01-03 00:00:00"}, {"0.75", 2, "18:00:00"}, {"1.5", 3, "36:00:00"},
		{"1", 1, "1900-01-01"}, {"61", 1, "1900-03-01"}, {"2958465", 1, "9999-12-31"},
	} {
		got, err := b.readCell(&cell{open: fmt.Appendf(nil, `<c s="%d">`, c.style), body: []byte("<v>" + c.raw + "</v>")})
		if err != nil || got.Text != c.want {
			t.Errorf("%s in style %d is %q, want %q: %v", c.raw, c.style, got.Text, c.want, err)
		}
	}
	b.is1904 = true
	if got := b.momentText(43832, style{moment: date}); got != "2024-01-03" {
		t.Error(got)
	}
	for code, want := range map[string]timeFormat{
		"General": noMoment, "0.00": noMoment, `"day" 0`: noMoment, "#,##0 [$€-407]": noMoment,
		"yyyy-mm-dd": date, "[h]:mm": duration, "[Red]d.m.yy h:mm": dateAndTime, `0\d`: noMoment,
	} {
		if got := parseTimeFormat(code); got != want {
			t.Errorf("%s is %d, want %d", code, got, want)
		}
	}
}

func TestExportTakesOutRowsThatAreGone(t *testing.T) {
	before := sampleWorkbook(t)
	tab, err := format.ReadCSV(strings.NewReader("id,price\n2,1.1\n"), format.Options{Key: []string{"id"}})
	must.Do(t, err)
	var b bytes.Buffer
	w, err := workbooks.NewWriter(&b, format.Output{
		Table: "People", Columns: func() ([]format.Column, error) { return tab.Columns(), nil },
		Before: io.NewSectionReader(strings.NewReader(before), 0, int64(len(before))),
	})
	must.Do(t, err)
	must.Do(t, tab.Each(func(_ int, tuple, row []byte) error { return w.WriteRow(tuple, row) }))
	must.Do(t, w.Close())
	if got := rows(t, b.String(), format.Options{LastRow: 5}); !strings.HasPrefix(got, `{"key":"2",`) || strings.Count(got, "\n") != 1 {
		t.Error(got)
	}
}

// When a cell changes, the cached results of the formulas that read it are removed, because spreadsheets
// would otherwise display stale values. aergo still reads the old results, to compare the sheet with its
// table.
func TestEditClearsDependentFormulaResults(t *testing.T) {
	f := excelize.NewFile()
	for cell, content := range map[string]any{
		"A1": "id", "B1": "price", "C1": "double", "D1": "label", "E1": "fixed", "A2": 1, "B2": 3, "A3": 2, "B3": 5, "A4": 3, "B4": 7,
	} {
		must.Do(t, f.SetCellValue("Sheet1", cell, content))
	}
	_, err := f.NewSheet("sums")
	must.Do(t, err)
	shared, across := excelize.STCellFormulaTypeShared, "C2:C4"
	must.Do(t, errors.Join(f.SetCellFormula("Sheet1", "C2", "B2*2", excelize.FormulaOpts{Type: &shared, Ref: &across}),
		f.SetCellFormula("Sheet1", "D3", `"--"&C3`), f.SetCellFormula("Sheet1", "D4", `"B3"&C4`), f.SetCellFormula("Sheet1", "E3", "PI()*$B$2"),
		f.SetCellFormula("sums", "A1", "SUM(Sheet1!C2:C4)"), f.SetCellFormula("sums", "A2", "Sheet1!B2"),
		f.SetCellFormula("sums", "A3", "total+1")))
	var book bytes.Buffer
	must.Do(t, errors.Join(f.Write(&book), f.Close()))
	b, err := openDocument(io.NewSectionReader(bytes.NewReader(book.Bytes()), 0, int64(book.Len())), true)
	must.Do(t, err)
	for _, s := range b.sheets { // add cached results, as a spreadsheet would
		b.Put(s.file, regexp.MustCompile(`</f>(<v></v>|<v/>|)</c>`).ReplaceAll(b.Part(s.file), []byte("</f><v>-8</v></c>")))
	}
	var saved, out bytes.Buffer
	must.Do(t, b.Write(&saved))
	opt := format.Options{Key: []string{"id"}, Sheet: "Sheet1"}
	tab, err := workbooks.Read(bytes.NewReader(saved.Bytes()), opt)
	must.Do(t, errors.Join(err, tab.Sort()))
	six, err := value.ParsePlain(nil, value.TypeInteger, []byte("6"))
	must.Do(t, err)
	must.Do(t, tab.Each(func(i int, tuple, _ []byte) error {
		if i != 1 {
			return nil
		}
		file, _, err := workbooks.Edit(saved.Bytes(), tab,
			[]format.Change{{Tuple: bytes.Clone(tuple), Fields: []format.FieldChange{{Name: "price", After: six}}}}, opt)
		out.Write(file)
		return err
	}))
	now, err := excelize.OpenReader(bytes.NewReader(out.Bytes()))
	must.Do(t, err)
	defer now.Close()
	for place, want := range map[string]string{
		"Sheet1!C2": "-8", "Sheet1!C3": "", "Sheet1!C4": "-8", "Sheet1!D3": "",
		"Sheet1!D4": "-8", "Sheet1!E3": "-8", "sums!A1": "", "sums!A2": "-8", "sums!A3": "",
	} {
		sheet, cell, _ := strings.Cut(place, "!")
		if got, err := now.GetCellValue(sheet, cell); err != nil || got != want {
			t.Errorf("%s is %q, want %q: %v", place, got, want, err)
		}
	}
	if got, want := rows(t, out.String(), opt), strings.Replace(rows(t, saved.String(), opt), `"price":5`, `"price":6`, 1); got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
}

// If a number format displays leading zeros that the cell's value lacks, a note says so.
func TestZerosThatOnlyTheSheetShows(t *testing.T) {
	f := excelize.NewFile()
	code := "00000"
	style, err := f.NewStyle(&excelize.Style{CustomNumFmt: &code})
	must.Do(t, errors.Join(err, f.SetSheetRow("Sheet1", "A1", &[]any{"id", "zip", "n"}), f.SetSheetRow("Sheet1", "A2", &[]any{1, 98765, 5}),
		f.SetSheetRow("Sheet1", "A3", &[]any{2, 2134, 6}), f.SetCellStyle("Sheet1", "B2", "B3", style)))
	var b bytes.Buffer
	must.Do(t, errors.Join(f.Write(&b), f.Close()))
	tab, err := workbooks.Read(&b, format.Options{Key: []string{"id"}})
	must.Do(t, err)
	want := []string{"zip: 02134 is read as 2134, the number in the cell; to keep the zeros, format the column as text and type the value again"}
	if got := tab.Notes(); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}
