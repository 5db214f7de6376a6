package xlsx

import (
	"archive/zip"
	"bytes"
	"io"
	"maps"
	"testing"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// zipped returns a workbook with one sheet, built from the XML of its parts. The fuzzer mutates the parts
// rather than the ZIP file, where nearly every mutation would merely fail a checksum.
func zipped(t *testing.T, sheet, texts, styles string) []byte {
	t.Helper()
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for _, part := range [][2]string{
		{"[Content_Types].xml", `<Types/>`},
		{"xl/workbook.xml", `<workbook xmlns:r="r"><sheets><sheet name="stock" r:id="one"/></sheets></workbook>`},
		{"xl/_rels/workbook.xml.rels", `<Relationships><Relationship Id="one" Target="worksheets/stock.xml"/></Relationships>`},
		{"xl/worksheets/stock.xml", sheet}, {"xl/sharedStrings.xml", texts}, {"xl/styles.xml", styles},
	} {
		w, err := z.CreateHeader(&zip.FileHeader{Name: part[0], Method: zip.Store})
		must.Do(t, err)
		_, err = io.WriteString(w, part[1])
		must.Do(t, err)
	}
	must.Do(t, z.Close())
	return out.Bytes()
}

// sortedRows reads a workbook and returns its sorted table, and also a map from encoded keys to encoded rows.
func sortedRows(file []byte, opt format.Options) (*format.Table, map[string]string, error) {
	table, err := workbooks.Read(bytes.NewReader(file), opt)
	if err == nil {
		err = table.Sort()
	}
	if err != nil {
		return nil, nil, err
	}
	all := map[string]string{}
	return table, all, table.Each(func(_ int, tuple, row []byte) error {
		all[string(tuple)] = string(row)
		return nil
	})
}

// FuzzSheet reads arbitrary sheets, and adds a row to each sheet that holds a table. Unless the edit is
// refused, the new row must be present afterwards and all other rows unchanged.
func FuzzSheet(f *testing.F) {
	const (
		texts  = `<sst><si><t>id</t></si><si><r><t>in </t></r><r><t>stock</t></r></si><si><t>two_x000D_lines</t></si></sst>`
		styles = `<styleSheet><numFmts><numFmt numFmtId="164" formatCode="00000"/></numFmts>` +
			`<cellXfs><xf/><xf numFmtId="22"/><xf numFmtId="164"/></cellXfs></styleSheet>`
		names = `<row r="1"><c r="A1" t="s"><v>0</v></c><c r="B1" t="s"><v>1</v></c></row>`
	)
	for _, rows := range []string{
		``,
		`<row r="2"><c r="A2"><v>1</v></c><c r="B2" s="1"><v>46000.25</v></c></row><row r="7"><c r="A7"><v>2</v></c></row>`,
		`<row><c><v>1</v></c><c t="s"><v>2</v></c></row><row><c><v>2</v></c><c t="inlineStr"><is><t>&lt;few&gt;</t></is></c></row>`,
		`<row r="2"><c r="A2"><v>1</v></c><c r="B2" s="2"><f>SUM($A$2:A9)</f><v>1.5E2</v></c></row><row r="3" ht="9"/>`,
		`<row r="2"><c r="A2"><v>1</v></c><c r="B2" t="b"><v>0</v></c></row><!-- note --><row r="3"><c r="A3"><v>3</v></c><c t="e"><v>#REF!</v></c></row>`,
	} {
		sheet := `<worksheet><dimension ref="A1:B7"/><sheetData>` + names + rows + `</sheetData><autoFilter ref="A1:B7"/></worksheet>`
		f.Add(sheet, texts, styles)
	}
	f.Fuzz(func(t *testing.T, sheet, texts, styles string) {
		file, opt := zipped(t, sheet, texts, styles), format.Options{Key: []string{"id"}, Sheet: "stock"}
		table, before, err := sortedRows(file, opt)
		if err != nil {
			return
		}
		added := key.Append(nil, key.Int(4711))
		if table.Columns()[0].Type == value.TypeText {
			added = key.Append(nil, key.Text("new"))
		}
		if _, there := before[string(added)]; there {
			return
		}
		if _, err := workbooks.Form(file, workbook.Source{Rows: table, Options: opt}); err != nil {
			return
		}
		edited, _, err := workbooks.Edit(file, table, []format.Change{{Tuple: added, Added: true}}, opt)
		if err != nil {
			return
		}
		_, after, err := sortedRows(edited, opt)
		if err != nil {
			t.Fatalf("with one more row: %v", err)
		}
		if _, there := after[string(added)]; !there {
			t.Fatalf("the new row is not among %q", after)
		}
		delete(after, string(added))
		if !maps.Equal(before, after) {
			t.Fatalf("the rows were %q, and are %q", before, after)
		}
	})
}
