package xlsx

import (
	"archive/zip"
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/format/zipedit"
	"aergo/internal/test/must"
	"aergo/internal/test/repairs"
)

// differences returns the addressable details in which two forms differ, and descriptions of all other
// differences.
func differences(before, after workbook.Form) (workbook.Changes, []string) {
	first := before.Snapshot(nil)
	now := first.Follow(&after)
	return now.ChangesSince(first), now.OtherChanges(first)
}

func formOf(t *testing.T, file []byte) workbook.Form {
	t.Helper()
	tab, _, err := sortedRows(file, byID())
	must.Do(t, err)
	form, err := workbooks.Form(file, workbook.Source{Rows: tab, Options: byID()})
	must.Do(t, err)
	return form
}

func filled(t *testing.T, form workbook.Form, csv string, renamed map[string]string) []byte {
	t.Helper()
	var out bytes.Buffer
	tab := csvTable(t, csv, nil)
	w, err := workbooks.Fill(&out, form.Data, outputOf(tab), renamed)
	writeAll(t, w, err, tab)
	must.Do(t, repairs.Check(out.Bytes(), form.Data))
	return out.Bytes()
}

func TestFormIsFilled(t *testing.T) {
	s := salesTable()
	s.rows = strings.Replace(s.rows, "1|5@2", "9|5@2", 1)
	s.other += "|=sales!B5>7"
	file := filled(t, formOf(t, s.file(t)), "id,count,twice\n3,1,2\n4,2,4\n9,3,6\n", map[string]string{"n": "count"})
	expect(t, file, 0, `Sales
		id|count|twice||Most
		9|3@2|=Sales[[#This Row],[count]]*2~6@2||=MAX(B3:B5)>
		3|1@3|=Sales[[#This Row],[count]]*2~2@2
		4|2@2|=Sales[[#This Row],[count]]*2~4@2
		Sum|=SUBTOTAL(109,Sales[count])>

		checked by Ada`)
	expect(t, file, 1, `=SUM(sales!$B$3:$B$5)>|=SUM(amounts)>|=sales!B6>|=1+1>|=sales!B4>`)
	if b, err := openBytes(file); err != nil || b.File(workbook.GapPart) != nil {
		t.Errorf("the workbook is still a form: %v", err)
	}

	if _, err := workbooks.Fill(nil, file, outputOf(csvTable(t, "id\n", nil)), nil); !errors.Is(err, workbook.ErrForm) {
		t.Errorf("a workbook that is no form: %v", err)
	}
}

func TestDigestFollowsTheFormAlone(t *testing.T) {
	file := salesTable().file(t)
	first := formOf(t, file)
	other, _ := edited(t, file, csvTable(t, "id,n\n1,0\n3,1\n4,2\n5,3\n", nil), byID())
	for what, file := range map[string][]byte{"edited": other, "filled": filled(t, first, "id,n,twice\n1,1,2\n3,1,2\n7,1,2\n", nil)} {
		if changes, words := differences(first, formOf(t, file)); len(changes)+len(words) > 0 {
			t.Errorf("%s with other rows it has another form: %q, %q", what, changes, words)
		}
	}

	replace := func(in *string, old, now string) { *in = strings.ReplaceAll(*in, old, now) }
	for what, c := range map[string]struct {
		change func(*sample)
		gist   bool
	}{
		"formula":       {func(s *sample) { replace(&s.rows, "*2>", "*3>") }, true},
		"note below":    {func(s *sample) { replace(&s.rows, "Ada", "Bo") }, true},
		"name":          {func(s *sample) { replace(&s.top, "$B$", "$C$") }, true},
		"column format": {func(s *sample) { replace(&s.rows, "@2", "@3") }, true},
		"rule":          {func(s *sample) { replace(&s.around, "AVERAGE", "MEDIAN") }, false},
		"picture":       {func(s *sample) { s.drawing += s.drawing }, false},
	} {
		s := salesTable()
		c.change(&s)
		form := formOf(t, s.file(t))
		changes, words := differences(first, form)
		form.Program = "another"
		anyChanges, anyWords := differences(first, form)
		if len(changes)+len(words) == 0 || (len(anyChanges)+len(anyWords) > 0) != c.gist {
			t.Errorf("another %s: the changes are %q and %q, and in another program %q and %q", what, changes, words, anyChanges, anyWords)
		}
	}
}

func TestFormHasNoValue(t *testing.T) {
	f := excelize.NewFile()
	must.Do(t, errors.Join(
		f.SetSheetName("Sheet1", "sales"), f.SetSheetRow("sales", "A1", &[]any{"id", "mail", "n"}),
		f.SetSheetRow("sales", "A2", &[]any{"secret-key", "secret@example.com", 4711.25}),
		f.SetCellHyperLink("sales", "B2", "mailto:secret@example.com", "External"),
		f.AutoFilter("sales", "A1:C2", []excelize.AutoFilterOptions{{Column: "B", Expression: "x == secret"}}),
	))
	var made, out bytes.Buffer
	must.Do(t, errors.Join(f.Write(&made), f.Close()))
	b, err := openBytes(made.Bytes())
	must.Do(t, err)
	b.Put("xl/charts/chart1.xml", []byte(`<chart><numRef><f>sales!C2</f><numCache><v>4711.25</v></numCache></numRef></chart>`))
	sheet := b.Part(b.sheets[0].file)
	b.Put(b.sheets[0].file, bytes.Replace(sheet, []byte("</row></sheetData>"),
		[]byte(`</row><row r="4"><c r="C4"><f>C2</f><!--was n 4711.25--></c></row></sheetData>`), 1))
	must.Do(t, b.Write(&out))

	form := formOf(t, out.Bytes())
	z, err := zip.NewReader(bytes.NewReader(form.Data), int64(len(form.Data)))
	must.Do(t, err)
	for a := zipedit.New(z.File, damagedError); len(z.File) > 0; z.File = z.File[1:] {
		if text := string(a.Part(z.File[0].Name)); strings.Contains(text, "secret") || strings.Contains(text, "4711") {
			t.Errorf("%s has a value: %s", z.File[0].Name, text)
		}
	}

	now, err := excelize.OpenReader(bytes.NewReader(filled(t, form, "id,mail,n\nsecret-key,m,1\n", nil)))
	must.Do(t, err)
	defer now.Close()
	if rows, err := now.GetRows("sales"); err != nil || strings.Join(append(rows[0], rows[1]...), " ") != "id mail n secret-key m 1" {
		t.Errorf("%q: %v", rows, err)
	}
}

func TestFormWithoutKeys(t *testing.T) {
	opt := format.Options{Sheet: "sales", Heads: func(byte, []string) bool { return true }}
	read := func(s sample) ([]byte, *format.Table) {
		tab, err := workbooks.Read(bytes.NewReader(s.file(t)), opt)
		must.Do(t, err)
		return s.file(t), tab
	}
	file, tab := read(sample{rows: "text|n\nfee|1@3\nfee|1\nfee|1"})
	tab.SetKeys("row", []string{"a", "b", "c"})
	form, err := workbooks.Form(file, workbook.Source{Rows: tab, Options: opt})
	must.Do(t, err)

	var out bytes.Buffer
	_, tab = read(sample{rows: "text|n\nrent|2\nfee|1"})
	w, err := workbooks.Fill(&out, form.Data, outputOf(tab), nil)
	writeAll(t, w, err, tab)
	expect(t, out.Bytes(), 0, "text|n\nrent|2@3\nfee|1")
}

// A form has no results of formulas, except in the header: they are the names by which it finds its columns.
func TestFormWithFormulasInItsHeader(t *testing.T) {
	s := sample{rows: "id|10|=B1*2>20\n1|5|6", other: "in litres"}
	file := filled(t, formOf(t, s.file(t)), "id,10,20\n1,7,8\n", nil)
	expect(t, file, 0, "id|10|=B1*2>20\n1|7|8")
	expect(t, file, 1, "in litres")
}
