package formats

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ncruces/go-sqlite3"
	"github.com/parquet-go/parquet-go"

	"aergo/format"
	"aergo/internal/test/must"
)

// numbered repeats a format whose operand is a number, from 2.
func numbered(text string, n int) string {
	var out []byte
	for i := range n {
		out = fmt.Appendf(out, text, i+2)
	}
	return string(out)
}

// zipOf returns an archive of names and contents. A content of "large" only claims a gigabyte.
func zipOf(t *testing.T, parts ...string) []byte {
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for i := 0; i < len(parts); i += 2 {
		if parts[i+1] == "large" {
			_, err := w.CreateRaw(&zip.FileHeader{Name: parts[i], Method: zip.Deflate, UncompressedSize64: 1e9})
			must.Do(t, err)
			continue
		}
		f, err := w.Create(parts[i])
		must.Do(t, err)
		_, err = io.WriteString(f, parts[i+1])
		must.Do(t, err)
	}
	must.Do(t, w.Close())
	return out.Bytes()
}

// xlsxOf returns a workbook with the columns id and note. Its shared text 2 has 32,000 letters.
func xlsxOf(t *testing.T, moreHeadings, rows, styles string) []byte {
	return zipOf(t, "xl/workbook.xml", `<workbook><sheets><sheet name="S" r:id="a"/></sheets></workbook>`,
		"xl/_rels/workbook.xml.rels", `<Relationships><Relationship Id="a" Target="worksheets/s.xml"/></Relationships>`,
		"xl/sharedStrings.xml", "<sst><si><t>id</t></si><si><t>note</t></si><si><t>"+strings.Repeat("n", 32_000)+"</t></si></sst>",
		"xl/styles.xml", styles,
		"xl/worksheets/s.xml", `<worksheet><sheetData><row><c t="s"><v>0</v></c><c t="s"><v>1</v></c>`+moreHeadings+"</row>"+
			rows+"</sheetData></worksheet>")
}

const sharedTextRow = `<row><c><v>%d</v></c><c t="s"><v>2</v></c></row>`

func odsOf(t *testing.T, rows string) []byte {
	const header = "<t:table-row><t:table-cell><p>id</p></t:table-cell><t:table-cell><p>note</p></t:table-cell></t:table-row>"
	return zipOf(t, "content.xml", `<o:document-content><t:table t:name="S">`+header+rows+"</t:table></o:document-content>")
}

func parquetOf[Row any](t *testing.T, n int, row func(id int64) Row) []byte {
	var out bytes.Buffer
	w := parquet.NewGenericWriter[Row](&out, parquet.Compression(&parquet.Zstd))
	for i := range n {
		_, err := w.Write([]Row{row(int64(i))})
		must.Do(t, err)
	}
	must.Do(t, w.Close())
	return out.Bytes()
}

func TestASmallFileCannotExpandWithoutLimit(t *testing.T) {
	const plainStyles = "<styleSheet/>"
	long := strings.Repeat("n", 32_000)
	for name, file := range map[string]func(n int) []byte{
		"shared text.xlsx": func(n int) []byte { return xlsxOf(t, "", numbered(sharedTextRow, n), plainStyles) },
		"far heading.xlsx": func(n int) []byte {
			return xlsxOf(t, `<c r="XFD1"><v>1</v></c>`, numbered("<row><c><v>%d</v></c></row>", n), plainStyles)
		},
		"far values.xlsx": func(n int) []byte {
			return xlsxOf(t, `<c r="XFD1"><v>1</v></c>`, numbered(`<row><c><v>%d</v></c><c r="XFD"><v>1</v></c></row>`, n), plainStyles)
		},
		"tags.xlsx": func(n int) []byte {
			return xlsxOf(t, "", "", "<styleSheet>"+strings.Repeat("<a/>", 500*n)+"</styleSheet>")
		},
		"long row.xlsx":  func(n int) []byte { return xlsxOf(t, "", "<row>"+strings.Repeat("<a/>", 500*n)+"</row>", plainStyles) },
		"short rows.csv": func(n int) []byte { return []byte("id" + numbered(",c%d", 16_000) + "\n" + numbered("%d\n", n)) },
		"last row.csv":   func(n int) []byte { return []byte("id\n" + numbered("%d\n", n) + "0" + strings.Repeat(",1", 16_000)) },
		"spaces.ods": func(n int) []byte {
			return odsOf(t, "<t:table-row><t:table-cell><p>a</p></t:table-cell><t:table-cell><p>"+
				strings.Repeat(`<x:s x:c="32000"/>`, n)+"</p></t:table-cell></t:table-row>")
		},
		"repeated cells.ods": func(n int) []byte {
			return odsOf(t, numbered(`<t:table-row><t:table-cell><p>%d</p></t:table-cell>`+
				`<t:table-cell t:number-columns-repeated="1000"><p>`+long[:3200]+"</p></t:table-cell></t:table-row>", n/100))
		},
		"dictionary.parquet": func(n int) []byte {
			type row struct {
				ID   int64  `parquet:"id"`
				Note string `parquet:"note,dict"`
			}
			return parquetOf(t, n, func(id int64) row { return row{id, long} })
		},
		"list.parquet": func(n int) []byte {
			type row struct {
				ID   int64  `parquet:"id"`
				List []bool `parquet:"list,list"`
			}
			return parquetOf(t, 1, func(id int64) row { return row{id, make([]bool, 400*n)} })
		},
		"default.sqlite": func(n int) []byte {
			path := filepath.Join(t.TempDir(), "t.db")
			db, err := sqlite3.Open(path)
			must.Do(t, err)
			must.Do(t, db.Exec("CREATE TABLE t (id INTEGER PRIMARY KEY); INSERT INTO t VALUES (1)"+numbered(", (%d)", n)+
				"; ALTER TABLE t ADD note TEXT DEFAULT '"+long+"'"))
			must.Do(t, db.Close())
			data, err := os.ReadFile(path)
			must.Do(t, err)
			return data
		},
	} {
		read := func(n int) error {
			_, err := ByFileName(name).Read(bytes.NewReader(file(n)), format.Options{Key: []string{"id"}, Lenient: true})
			return err
		}
		if err := read(100); err != nil {
			t.Errorf("%s, small: %v", name, err)
		}
		if err := read(10_000); !errors.Is(err, format.ErrLimit) || !strings.Contains(err.Error(), "100 times its size") {
			t.Errorf("%s, large: %v", name, err)
		}
	}
}

func TestAnArchiveIsRefusedByItsStatedSize(t *testing.T) {
	for _, name := range []string{"xlsx", "ods"} {
		kind, err := Workbook(name)
		must.Do(t, err)
		_, err = kind.OpenBytes(zipOf(t, "content.xml", "large"))
		if !errors.Is(err, format.ErrLimit) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestARowIsNotSplitIntoAMillionCells(t *testing.T) {
	for _, first := range []string{"1", `"1"`} {
		file := "id\n" + first + strings.Repeat(",", 1_000_000) + "x\n"
		_, err := Read("csv", strings.NewReader(file), format.Options{Key: []string{"id"}})
		if !errors.Is(err, format.ErrLimit) || !strings.Contains(err.Error(), "16384 columns") {
			t.Errorf("a row that begins with %s: %v", first, err)
		}
	}
}

func TestASharedTextCountsInEachCellOfAnUpload(t *testing.T) {
	for rows, want := range map[int]bool{1: false, 10: true} {
		if got := HasMoreCells("a.xlsx", xlsxOf(t, "", numbered(sharedTextRow, rows), "<styleSheet/>"), 2000); got != want {
			t.Errorf("%d rows have too many cells: %t", rows, got)
		}
	}
}

func TestALongFormulaCannotFillManyCells(t *testing.T) {
	long := strings.Repeat("A2+", 2600) + "1"
	first := `<row><c><v>1</v></c><c><f t="shared" si="0" ref="B2:B9999">` + long + "</f><v>1</v></c></row>"
	for name, file := range map[string]func(n int) []byte{
		"xlsx": func(n int) []byte {
			return xlsxOf(t, "", first+numbered(`<row><c><v>%d</v></c><c><f t="shared" si="0"/><v>1</v></c></row>`, n), "<styleSheet/>")
		},
		"ods": func(n int) []byte {
			return odsOf(t, fmt.Sprintf(`<t:table-row><t:table-cell><p>1</p></t:table-cell>`+
				`<t:table-cell t:number-columns-repeated="%d" t:formula="of:=%s"><p>1</p></t:table-cell></t:table-row>`, n, long))
		},
	} {
		for n, want := range map[int]bool{10: false, 600: true} {
			_, err := ByFileName("a."+name).Read(bytes.NewReader(file(n)), format.Options{Key: []string{"id"}, Lenient: true})
			if got := errors.Is(err, format.ErrLimit) && strings.Contains(err.Error(), "formulas of all cells"); got != want || !want && err != nil {
				t.Errorf("%s with %d cells: %v", name, n, err)
			}
			if name == "xlsx" { // a sheet without a table is read only for the form
				kind, _ := Workbook(name)
				if _, err := kind.Inputs(file(n), nil); errors.Is(err, format.ErrLimit) != want {
					t.Errorf("the form with %d cells: %v", n, err)
				}
			}
		}
	}
}

func TestMembersHaveNoMoreNamesThanATableHasColumns(t *testing.T) {
	for n, want := range map[int]error{16_384: nil, 16_385: format.ErrLimit} {
		file := numbered(`{"id":%d,"m%[1]d":"x"}`+"\n", n)
		_, err := Read("json", strings.NewReader(file), format.Options{Key: []string{"id"}, Typed: true})
		if !errors.Is(err, want) || err != nil && !strings.Contains(err.Error(), "16384 columns") {
			t.Errorf("%d names: %v", n, err)
		}
	}
}
