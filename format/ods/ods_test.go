package ods

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

var workbooks = workbook.Format{Kind: Kind{}}

func openBytes(file []byte) (*document, error) {
	return openDocument(io.NewSectionReader(bytes.NewReader(file), 0, int64(len(file))))
}

// file returns an ODS file, given the XML of its automatic styles, its tables and its manifest.
func file(t testing.TB, styles, tables, manifest string) []byte {
	t.Helper()
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for _, part := range [][2]string{
		{"mimetype", mediaType}, {manifestPart, manifest},
		{contentPart, `<o:document-content xmlns:o="o" xmlns:office="office" xmlns:calcext="calcext" xmlns:table="table" xmlns:text="text" xmlns:style="style">` +
			`<o:automatic-styles>` + styles + `</o:automatic-styles><o:body><o:spreadsheet>` +
			tables + `</o:spreadsheet></o:body></o:document-content>`},
	} {
		w, err := z.Create(part[0])
		must.Do(t, err)
		_, err = w.Write([]byte(part[1]))
		must.Do(t, err)
	}
	must.Do(t, z.Close())
	return out.Bytes()
}

func words(all ...string) string {
	var row strings.Builder
	for _, w := range all {
		fmt.Fprintf(&row, `<table:table-cell office:value-type="string"><text:p>%s</text:p></table:table-cell>`, w)
	}
	return "<table:table-row>" + row.String() + "</table:table-row>"
}

// TestReadAcceptsLibreOfficeCells reads cells as LibreOffice writes them.
func TestReadAcceptsLibreOfficeCells(t *testing.T) {
	data := file(t, `<style:style style:name="ta2" style:family="table"><style:table-properties table:display="false"/></style:style>`,
		`<table:table table:name="Old" table:style-name="ta2">`+words("id", "v")+`</table:table>`+
			`<table:table table:name="Notes">`+words("nothing")+`</table:table>`+
			`<table:table table:name="Now"><table:table-column/><table:table-row table:number-rows-repeated="3"><table:table-cell table:number-columns-repeated="16384"/></table:table-row>`+
			`<table:table-header-rows>`+words("id",
			"n", "day", "at", "yes", "text", "bad")+`</table:table-header-rows><table:table-row-group><table:table-row>`+
			`<table:table-cell office:value-type="float" office:value="7"><text:p>7</text:p></table:table-cell>`+
			`<table:table-cell office:value-type="currency" office:value="0.30000000000000004"><text:p>0,30 €</text:p></table:table-cell>`+
			`<table:table-cell office:value-type="date" office:date-value="2026-01-31T08:00:00"><text:p>Saturday</text:p></table:table-cell>`+
			`<table:table-cell office:value-type="time" office:time-value="PT26H05M00S"><text:p>2:05</text:p></table:table-cell>`+
			`<table:table-cell office:value-type="boolean" office:boolean-value="true"><text:p>TRUE</text:p></table:table-cell>`+
			`<table:table-cell office:value-type="string"><office:annotation><text:p>a note</text:p></office:annotation><text:p> a<text:s text:c="2"/>b  c<text:tab/><text:span>d</text:span>`+"\n   e"+`</text:p><text:p>f</text:p></table:table-cell>`+
			`<table:covered-table-cell/><table:table-cell table:number-columns-repeated="16377"/></table:table-row></table:table-row-group>`+
			`<table:table-row><table:table-cell office:value-type="float" office:value="8"/><table:table-cell table:number-columns-repeated="5"/>`+
			`<table:table-cell office:value-type="string" calcext:value-type="error"><text:p>#N/A</text:p></table:table-cell></table:table-row>`+
			`<table:table-row table:number-rows-repeated="1048569"><table:table-cell table:number-columns-repeated="16384"/></table:table-row></table:table>`, "")
	tab, err := workbooks.Read(bytes.NewReader(data), format.Options{Key: []string{"id"}})
	must.Do(t, err)
	var got []string
	must.Do(t, tab.Each(func(_ int, _, row []byte) error {
		for _, f := range table.FieldList(row) {
			got = append(got, f.Name+"="+string(value.AppendJSON(nil, f.Enc)))
		}
		return nil
	}))
	want := `at="26:05:00" bad=null day="2026-01-31 08:00:00" n=0.3 text=" a  b  c\td e\nf" yes=true ` +
		`at=null bad="#N/A" day=null n=null text=null yes=null`
	if strings.Join(got, " ") != want {
		t.Errorf("read %s\nwant %s", strings.Join(got, " "), want)
	}
	if notes := strings.Join(tab.Notes(), "; "); !strings.HasPrefix(notes, `the table is on sheet "Now"`) {
		t.Errorf("notes: %s", notes)
	}
}

func TestBadSpreadsheetsFailWithMatchingErrorKind(t *testing.T) {
	sheet := func(rows string) []byte {
		return file(t, "", `<table:table table:name="T">`+words("id", "v")+rows+`</table:table>`, "")
	}
	cell := `<table:table-cell office:value-type="float" office:value="%s" table:number-columns-repeated="%d"/>`
	for name, c := range map[string]struct {
		data []byte
		want error
	}{
		"is password-protected": {file(t, "", "", `<manifest:encryption-data/>`), format.ErrForeign},
		"without sheets":        {file(t, "", "", ""), format.ErrFormat},
		"with bad XML":          {file(t, "", "<table:table>", ""), format.ErrFormat},
		"that is not in UTF-8":  {sheet(words("1", "\xff")), format.ErrFormat},
		"with no number":        {sheet("<table:table-row>" + fmt.Sprintf(cell, "x", 1) + "</table:table-row>"), format.ErrSyntax},
		"with a wide row": {
			sheet("<table:table-row>" + fmt.Sprintf(cell, "1", workbook.MaxColumns+1) + "</table:table-row>"), format.ErrLimit,
		},
		"with too many rows": {
			sheet(fmt.Sprintf(`<table:table-row table:number-rows-repeated="%d">`,
				workbook.MaxRows) + fmt.Sprintf(cell, "1", 2) + "</table:table-row>"), format.ErrLimit,
		},
		"with a key a million times": {
			sheet(fmt.Sprintf(`<table:table-row table:number-rows-repeated="%d">`,
				workbook.MaxRows-1) + fmt.Sprintf(cell, "1", 2) + "</table:table-row>"), format.ErrDuplicate,
		},
		"that is cut off": {sheet("")[:200], format.ErrFormat},
	} {
		tab, err := workbooks.Read(bytes.NewReader(c.data), format.Options{Key: []string{"id"}})
		if err == nil {
			err = tab.Sort()
		}
		if !errors.Is(err, c.want) {
			t.Errorf("a spreadsheet %s: %v, want %v", name, err, c.want)
		}
	}
}

// FuzzRead reads and edits spreadsheets with arbitrary rows. It ignores errors, and checks only that no input
// causes a panic, a hang or exhausted memory.
func FuzzRead(f *testing.F) {
	f.Add(words("id", "v") + words("1", "x"))
	f.Add(sheetXML("T", "id|v\na|=SUM([.B3:.B9])>1\nb|=[.B2]>1", ""))
	f.Add(`<table:table-row table:number-rows-repeated="9"><table:table-cell office:value-type="time" office:time-value="PT1H" table:number-columns-repeated="3"><text:p>a<text:s text:c="99"/></text:p></table:table-cell></table:table-row>`)
	f.Fuzz(func(t *testing.T, rows string) {
		data, opt := file(t, "", `<table:table table:name="T">`+rows+`</table:table>`, ""), format.Options{Key: []string{"id"}}
		tab, err := workbooks.Read(bytes.NewReader(data), opt)
		if err != nil || tab.Sort() != nil {
			return
		}
		_, _ = workbooks.Form(data, workbook.Source{Rows: tab, Options: opt})
		_, _ = workbooks.Reshape(data, tab, format.Shape{Add: []string{"new"}, Drop: []string{"v"}}, opt)
		_ = tab.Each(func(_ int, tuple, _ []byte) error {
			_, _, err := workbooks.Edit(data, tab,
				[]format.Change{{Tuple: tuple, Removed: true}, {Tuple: key.Append(nil, key.Text("new")), Added: true}}, opt)
			return err
		})
	})
}
