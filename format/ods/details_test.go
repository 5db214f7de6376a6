package ods

import (
	"bytes"
	"io"
	"testing"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/internal/test/must"
)

const (
	tableRows = "id|mail\n1|" + `<table:table-cell office:value-type="string"><text:p><text:a xlink:href="mailto:ada@example.org">` +
		`ada@example.org</text:a></text:p></table:table-cell>`
	boldStyle = `<style:style style:name="ce7" style:family="table-cell"><style:text-properties fo:font-weight="bold"/></style:style>` +
		`<style:style style:name="co7" style:family="table-column"><style:table-column-properties style:column-width="5cm"/></style:style>`
)

func sourceOf(t *testing.T, data []byte) workbook.Source {
	t.Helper()
	opt := format.Options{Key: []string{"id"}}
	rows, err := workbooks.Read(bytes.NewReader(data), opt)
	must.Do(t, err)
	must.Do(t, rows.Sort())
	return workbook.Source{Rows: rows, Options: opt}
}

func snapshotOf(t *testing.T, data []byte, before *workbook.Snapshot) *workbook.Snapshot {
	t.Helper()
	form, err := workbooks.Form(data, sourceOf(t, data))
	must.Do(t, err)
	if before == nil {
		return form.Snapshot(nil)
	}
	return before.Follow(&form)
}

func TestOtherSheetsMergeByAddress(t *testing.T) {
	people := sheetXML("people", tableRows, "")
	base := snapshotOf(t, file(t, "", people+sheetXML("orders", "ann|710\nbob|720\nall|=SUM([.B1:.B2])>1430", ""), ""), nil)
	const merged = `<table:table-cell table:style-name="ce7" table:number-columns-spanned="2" office:value-type="date" office:date-value="2024-01-13"/>`
	theirs := snapshotOf(t, file(t, boldStyle, people+sheetXML("sold", "ann|x|710\ndan||715\nbob|y|720\nall||=SUM([.C1:.C3])>2145", "")+
		`<table:table table:name="plan"><table:table-column table:style-name="co7"/><table:table-row>`+merged+`</table:table-row></table:table>`+
		`<table:named-expressions><table:named-range table:name="all" table:cell-range-address="$sold.$C$4"/></table:named-expressions>`, ""), base)
	changes := theirs.ChangesSince(base)
	if words := theirs.OtherChanges(base); len(words) > 0 {
		t.Fatalf("these changes have no address: %q", words)
	}

	mine := file(t, "", people+sheetXML("orders", "ann|710\nbob|722\nall|=SUM([.B1:.B2])>1432", ""), "")
	update := workbook.Update{From: base.Outline, To: theirs.Outline, Details: changes}
	done, err := workbooks.Update(mine, []workbook.Source{sourceOf(t, mine)}, update)
	if err != nil || len(done.Notes) > 0 {
		t.Fatalf("notes %q: %v", done.Notes, err)
	}
	expect(t, done.Data, 1, "ann|x|710\ndan||715\nbob|y|722\nall||=SUM([.C1:.C3])~")
	expectXML(t, done.Data, `table:name="sold"`, `"$sold.$C$4"`, `"bold"`, `"5cm"`, "covered-table-cell")
	if left := snapshotOf(t, done.Data, theirs).ChangesSince(theirs); len(left) != 1 {
		t.Errorf("the spreadsheets differ in %q, want one cell", left)
	}
}

func TestLinksHoldNoValues(t *testing.T) {
	data := file(t, "", sheetXML("people", tableRows, ""), "")
	form, err := workbooks.Form(data, sourceOf(t, data))
	must.Do(t, err)
	expectXML(t, form.Data, "!ada@example.org")
	for csv, want := range map[string]string{"id,mail\n1,ada@example.org\n": "mailto:ada@example.org", "id,mail\n1,erased\n": "!mailto"} {
		filled, _ := writeRows(t, csv, func(out io.Writer, o format.Output) (format.RowWriter, error) {
			return workbooks.Fill(out, form.Data, o, nil)
		})
		expectXML(t, filled, want)
	}
}

func TestBadDetailsAreSkipped(t *testing.T) {
	data := file(t, "", sheetXML("people", tableRows, "")+sheetXML("notes", "draft", ""), "")
	outline := snapshotOf(t, data, nil).Outline
	for name, text := range map[string]string{
		"gone!A1": "1", "people!B2": "1", "people!A1": "key", "notes!A width": "wide", "notes!A1 format": "<odd:style/>", "notes!A1": "\x01",
		"notes!A1 merged cells": "merged\n=A1:XFD1048576\n", "notes!A1 drawing": "chart\n" + `{"xml":"<draw:frame/>","chart":{"../x":""}}`,
	} {
		a, _ := workbook.ParseAddress(name)
		update := workbook.Update{From: outline, To: outline, Details: workbook.Changes{a: text}}
		done, err := workbooks.Update(data, []workbook.Source{sourceOf(t, data)}, update)
		if err != nil || len(done.Notes) != 1 {
			t.Errorf("%s = %q: notes %q: %v", name, text, done.Notes, err)
		}
	}
}

func TestSetDetailsReplacesAChartThatHasAPreview(t *testing.T) {
	const shapes = `<table:shapes><draw:frame><draw:object xlink:href="./Object 1"/>` +
		`<draw:image xlink:href="./ObjectReplacements/Object 1"/></draw:frame></table:shapes>`
	b, err := openBytes(file(t, "", `<table:table table:name="notes">`+shapes+`</table:table>`, ""))
	must.Do(t, err)
	b.Put("Object 1/"+contentPart, []byte(`<o:document><o:chart><chart:chart chart:class="chart:bar"/></o:chart></o:document>`))
	b.Put("ObjectReplacements/Object 1", []byte("picture"))

	b.SetDetails(nil, workbook.Changes{{Sheet: "notes", Column: 1, Row: 1, Aspect: workbook.Drawing}: ""})
	var out bytes.Buffer
	must.Do(t, b.Write(&out))
	expectXML(t, out.Bytes(), "!draw:frame")
}
