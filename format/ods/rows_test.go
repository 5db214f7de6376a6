package ods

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
	"aergo/internal/test/must"
	"aergo/table/value"
)

// sheetXML returns the XML of a sheet. rows has one row per line, with "|" between cells. A cell is a number,
// a text, =FORMULA>RESULT, or raw XML.
func sheetXML(name, rows, below string) string {
	var out strings.Builder
	for line := range strings.SplitSeq(rows, "\n") {
		out.WriteString("<table:table-row>")
		for text := range strings.SplitSeq(strings.TrimSpace(line), "|") {
			_, err := workbook.Number(text)
			switch f, result, _ := strings.Cut(text, ">"); {
			case text == "":
				out.WriteString("<table:table-cell/>")
			case text[0] == '<':
				out.WriteString(text)
			case text[0] == '=' && result == "":
				fmt.Fprintf(&out, `<table:table-cell table:formula="of:%s"/>`, f)
			case text[0] == '=':
				fmt.Fprintf(&out, `<table:table-cell table:formula="of:%s" office:value-type="float" office:value="%s"/>`, f, result)
			case err == nil:
				fmt.Fprintf(&out, `<table:table-cell office:value-type="float" office:value="%s"/>`, text)
			default:
				fmt.Fprintf(&out, `<table:table-cell office:value-type="string"><text:p>%s</text:p></table:table-cell>`, text)
			}
		}
		out.WriteString("</table:table-row>")
	}
	return `<table:table table:name="` + name + `">` + out.String() + below + "</table:table>"
}

// expect checks that a sheet has the rows want, in the notation of sheetXML. A stale result, which
// spreadsheets must recalculate and aergo retains only for comparison, follows "~" instead of ">".
func expect(t *testing.T, data []byte, sheet int, want string) {
	t.Helper()
	b, err := openBytes(data)
	must.Do(t, err)
	doc, err := b.readContents()
	must.Do(t, err)
	rows := rowLines.split(doc.body.Elements()[sheet], 1, 20)
	var lines []string
	must.Do(t, b.sheets[sheet].Each(func(n int, cells []workbook.Cell) (bool, error) {
		var texts []string
		for i, c := range cells {
			if e := peekCell(rows[n], i+1); c.IsFormula {
				c.Text = strings.TrimPrefix(e.Get("formula"), "of:") + map[bool]string{true: ">", false: "~"}[hasResult(e)] + c.Text
			}
			if c.IsMoment {
				c.Text = "@" + c.Text
			}
			texts = append(texts, c.Text)
		}
		lines = append(append(lines, make([]string, n-1-len(lines))...), strings.Join(texts, "|"))
		return true, nil
	}))
	if got, want := strings.Join(lines, "\n"), strings.ReplaceAll(want, "\t", ""); got != want {
		t.Errorf("the sheet is\n%s\nwant\n%s", got, want)
	}
}

func expectXML(t *testing.T, data []byte, wants ...string) {
	t.Helper()
	b, err := openBytes(data)
	must.Do(t, err)
	for _, want := range wants {
		if want, absent := strings.CutPrefix(want, "!"); bytes.Contains(b.Part(contentPart), []byte(want)) == absent {
			t.Errorf("the contents have %s: %t\n%s", want, absent, b.Part(contentPart))
		}
	}
}

func csvTable(t *testing.T, text string) *format.Table {
	t.Helper()
	null := ""
	types := map[string]value.Type{"day": value.TypeDate, "at": value.TypeTime, "when": value.TypeTimestamp}
	tab, err := format.ReadCSV(strings.NewReader(text), format.Options{Key: []string{"id"}, Null: &null, Types: types})
	must.Do(t, err)
	must.Do(t, tab.Sort())
	return tab
}

func readSorted(t *testing.T, data []byte, lastRow int) (*format.Table, format.Options) {
	t.Helper()
	opt := format.Options{Key: []string{"id"}, Sheet: "sales", LastRow: lastRow}
	tab, err := workbooks.Read(bytes.NewReader(data), opt)
	must.Do(t, err)
	must.Do(t, tab.Sort())
	return tab, opt
}

// writeRows writes the rows of csv with the writer that begin returns. It returns the output and the writer's
// notes.
func writeRows(t *testing.T, csv string, begin func(io.Writer, format.Output) (format.RowWriter, error)) (data []byte, notes []string) {
	t.Helper()
	var out bytes.Buffer
	tab := csvTable(t, csv)
	w, err := begin(&out, format.Output{Table: "sales", Lossy: true, Columns: func() ([]format.Column, error) { return tab.Columns(), nil }})
	must.Do(t, err)
	must.Do(t, errors.Join(tab.Each(func(_ int, tuple, row []byte) error { return w.WriteRow(tuple, row) }), w.Close()))
	if noting, ok := w.(interface{ Notes() []string }); ok {
		notes = noting.Notes()
	}
	return out.Bytes(), notes
}

func exported(t *testing.T, before []byte, csv string) ([]byte, []string) {
	t.Helper()
	return writeRows(t, csv, func(out io.Writer, o format.Output) (format.RowWriter, error) {
		o.Before = io.NewSectionReader(bytes.NewReader(before), 0, int64(len(before)))
		return workbooks.NewWriter(out, o)
	})
}

// editAndExport updates the file before to the rows of csv twice: by exporting over it, and by editing it as
// a working file. It calls look with each result.
func editAndExport(t *testing.T, before []byte, lastRow int, csv string, look func(data []byte, notes string)) {
	t.Helper()
	data, notes := exported(t, before, csv)
	look(data, strings.Join(notes, "\n"))

	old, opt := readSorted(t, before, lastRow)
	var changes []format.Change
	must.Do(t, format.Changes(old, csvTable(t, csv), func(c format.Change) error {
		changes = append(changes, c)
		return nil
	}))
	data, notes, err := workbooks.Edit(before, old, changes, opt)
	must.Do(t, err)
	look(data, strings.Join(notes, "\n"))
}

func sales(t *testing.T, title string) []byte {
	below := `<table:table-row table:number-rows-repeated="1048570"><table:table-cell/></table:table-row>` +
		`<calcext:conditional-formats><calcext:conditional-format calcext:target-range-address="sales.B3:sales.B5"/></calcext:conditional-formats>`
	return file(t, "", sheetXML("sales", title+`
		id|n|twice
		1|4711|=[.B3]*2>9422
		2|6|=[.B4]*2>12
		3|7|=[.B5]*2>14
		Total|=SUM([.B3:.B5])>4724`, below)+sheetXML("my sums", "=[$sales.B6]>4724|=1+1>2", "")+
		`<table:named-range table:name="n" table:cell-range-address="$sales.$B$3:.$B$5"/>`+
		`<table:database-range table:target-range-address="sales.A2:sales.C6"/>`, "")
}

func TestRangesFollowAddedAndDeletedRows(t *testing.T) {
	editAndExport(t, sales(t, "Sales"), 5, "id,n,twice\n2,6,12\n3,7,14\n4,8,16\n5,9,\n", func(data []byte, notes string) {
		expect(t, data, 0, `Sales
			id|n|twice
			2|6|=[.B3]*2~12
			3|7|=[.B4]*2>14
			4|8|=[.B5]*2~16
			5|9|=[.B6]*2~
			Total|=SUM([.B3:.B6])~`)
		expect(t, data, 1, "=[$sales.B7]~4724|=1+1>2")
		expectXML(t, data, `"$sales.$B$3:.$B$6"`, `"sales.B3:sales.B6"`, `"sales.A2:sales.C7"`, `rows-repeated="1048569"`)
		if notes != "" {
			t.Error(notes)
		}
	})
}

func TestNoFormulaIsOverwritten(t *testing.T) {
	array := `<table:table-cell table:formula="of:=[.B2:.B3]*3" table:number-matrix-rows-spanned="2" table:number-matrix-columns-spanned="1" office:value-type="float" office:value="15"/>`
	before := file(t, "", sheetXML("sales", "id|n|twice|array\n1|5|=[.B2]*2>10|"+array+"\n2|6|=[.B3]*2>12|18", ""), "")
	editAndExport(t, before, 0, "id,n,twice,array\n1,5,99,15\n2,6,12,98\n", func(data []byte, notes string) {
		expect(t, data, 0, "id|n|twice|array\n1|5|=[.B2]*2>10|=[.B2:.B3]*3>15\n2|6|=[.B3]*2>12|>18")
		if want := `twice: C2 keeps its formula, whose result is "10", but the table has "99"` +
			"\n" + `array: D3 keeps`; !strings.HasPrefix(notes, want) {
			t.Error(notes)
		}
	})
	editAndExport(t, before, 0, "id,n,twice,array\n2,6,12,18\n3,1,2,3\n4,2,4,6\n", func(data []byte, _ string) {
		expect(t, data, 0, "id|n|twice|array\n2|6|=[.B2]*2~12|=[.B2:.B4]*3~18\n3|1|=[.B3]*2~2|~3\n4|2|=[.B4]*2~4|~6")
		expectXML(t, data, `rows-spanned="3"`)
	})
}

func TestRowThatIsReferredToStays(t *testing.T) {
	before := file(t, "", sheetXML("sales", "id|n\n1|5\n2|6", "")+sheetXML("sums", "=[$sales.B2]>5", ""), "")
	editAndExport(t, before, 0, "id,n\n2,6\n", func(data []byte, notes string) {
		expect(t, data, 0, "id|n\n\n2|6")
		if notes != `row 2 was cleared instead of deleted, because the formula in A1 of sheet "sums" refers to it` {
			t.Error(notes)
		}
	})
}

func TestFormulasWithoutResults(t *testing.T) {
	nothing := `<table:table-cell table:formula="of:=&quot;&quot;"><text:p/></table:table-cell>`
	tab, _ := readSorted(t, file(t, "", sheetXML("sales", "id|empty|twice\n1|"+nothing+"|=[.A2]*2", ""), ""), 0)
	if notes := strings.Join(tab.Notes(), ";"); len(tab.Columns()) != 2 ||
		!strings.HasPrefix(notes, "twice: the formula in C2 has no result") {
		t.Errorf("%v: %s", tab.Columns(), notes)
	}
}

func TestNumbersAndDatesAreWrittenAsSuch(t *testing.T) {
	const csv = "id,n,day,at,when\n1,0.30000000000000004,2024-01-03,18:00:00.25,2024-01-03T12:00:00\n"
	share := `<table:table-cell office:value-type="percentage" office:value="0.5"/>`
	for sheet, before := range [][]byte{
		file(t, "", sheetXML("sales", "id|n\n1|"+share, ""), ""),
		file(t, "", sheetXML("other", "kept", ""), ""),
		nil,
	} {
		data, _ := exported(t, before, csv)
		expect(t, data, sheet%2, "id|n|day|at|when\n1|0.30000000000000004|@2024-01-03|@18:00:00.25|@2024-01-03 12:00:00")
		expectXML(t, data, []string{`"percentage" office:value="0.3`, "kept", `style:name="aergo-date"`}[sheet])
		expectXML(t, data, `office:date-value="2024-01-03" table:style-name="aergo-date"`)
		if again, _ := exported(t, data, csv); !bytes.Equal(again, data) {
			t.Error("a second export has changed the file")
		}
	}
}

func TestEqualRowsAreAllRead(t *testing.T) {
	rows := strings.Replace(sheetXML("sales", "text|n\nfee|1", ""), "</table:table-row><table:table-row",
		`</table:table-row><table:table-row table:number-rows-repeated="3"`, 1)
	tab, err := workbooks.Read(bytes.NewReader(file(t, "", rows, "")), format.Options{Heads: func(byte, []string) bool { return true }})
	if err != nil || tab.Len() != 3 {
		t.Errorf("%v: %v", tab, err)
	}
}

func TestFormOmitsRowDataAndCanBeFilledAgain(t *testing.T) {
	formOf := func(data []byte, lastRow int) workbook.Form {
		tab, opt := readSorted(t, data, lastRow)
		form, err := workbooks.Form(data, workbook.Source{Rows: tab, Options: opt})
		must.Do(t, err)
		return form
	}
	form := formOf(sales(t, "Sales"), 5)
	expectXML(t, form.Data, "!4711", "!9422", "!4724")

	data, _ := writeRows(t, "id,n,twice\n0,1,2\n3,2,4\n", func(out io.Writer, o format.Output) (format.RowWriter, error) {
		return workbooks.Fill(out, form.Data, o, nil)
	})
	expect(t, data, 0, "Sales\nid|n|twice\n3|2|=[.B3]*2~4\n0|1|=[.B4]*2~2\nTotal|=SUM([.B3:.B4])~")
	filled, retitled, first := formOf(data, 4), formOf(sales(t, "Our sales"), 5), form.Snapshot(nil)
	same := first.Follow(&filled)
	if len(same.ChangesSince(first))+len(same.OtherChanges(first)) > 0 || len(first.Follow(&retitled).ChangesSince(first)) != 1 {
		t.Error("the digests do not follow the form alone")
	}
}

func TestRewriteShiftsAddressesButNotTextOrExternalOnes(t *testing.T) {
	down := func(r formula.Ref) string { return r.Copied(0, 1).String() }
	if got := formula.RewriteODF(`of:=[$'a.b]'.A1:.B2]&"[.A1]"&['x.ods'#$s.A1]+[a.A1:b.A1]`,
		down); got != `of:=[$'a.b]'.A2:.B3]&"[.A1]"&['x.ods'#$s.A1]+[a.A1:b.A1]` {
		t.Error(got)
	}
	if got := formula.RewriteAddresses("'a b'.A1:'a b'.B2 c.C3", down); got != "'a b'.A2:'a b'.B3 c.C4" {
		t.Error(got)
	}
}

// LibreOffice saves the booleans of a workbook as the formulas TRUE() and FALSE(). Such cells must be treated
// as values, and overwritten.
func TestValuesThatLookLikeFormulas(t *testing.T) {
	before := file(t, "", sheetXML("sales", "id|ok\n1|=TRUE()>1\n2|=TRUE()>1", ""), "")
	editAndExport(t, before, 0, "id,ok\n1,false\n2,true\n3,\n", func(data []byte, _ string) {
		expect(t, data, 0, "id|ok\n1|false\n2|true\n3")
	})
}
