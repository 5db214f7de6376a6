//go:build office

package localweb

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/internal/test/must"
	"aergo/internal/test/repairs"
	"aergo/ops/sheet"
)

// notEditable has the workbooks in which no cell can be edited, with a part of aergo's refusal. That is empty
// if the table has no values but keys and formulas.
var notEditable = map[string]string{
	"BadWorkbook.xlsx": "has no sheets", "badfile_noWorkbookRels.xlsx": "has no sheets", "badfile_noWorksheets.xlsx": "is missing",
	"color_stylesheet.xlsx": "sheet is empty", "testFileToSlice.xlsx": "sheet is empty",
	"CalcChain.xlsx": "", "OverflowNumericCell.xlsx": "", "SharedStrings.xlsx": "", "file_with_broken_hyperlinks.xlsx": "",
	"file_with_hyperlinks.xlsx": "", "macExcelTest.xlsx": "", "max_sheet_name_length.xlsx": "", "original.xlsx": "",
	"test-xl-relationship-prefix.xlsx": "",
}

// TestExcelWorkbooksKeepAllButTheEditedCell edits a cell in each workbook that Excel has saved, among those
// in the folders of AERGO_WORKBOOKS. excelize reads the results.
func TestExcelWorkbooksKeepAllButTheEditedCell(t *testing.T) {
	const fewest = 20
	count := 0
	for _, folder := range filepath.SplitList(os.Getenv("AERGO_WORKBOOKS")) {
		paths, err := filepath.Glob(filepath.Join(folder, "*.xlsx"))
		must.Do(t, err)
		for _, path := range paths {
			book, err := os.ReadFile(path)
			must.Do(t, err)
			if about := partsOf(book)["docProps/app.xml"]; strings.Contains(about, "Excel</Application>") {
				count++
				t.Run(filepath.Base(path), func(t *testing.T) { checkEdit(t, filepath.Base(path), book) })
			}
		}
	}
	if count < fewest {
		t.Errorf("found only %d workbooks; run make interop SUITE=excel", count)
	}
}

func checkEdit(t *testing.T, name string, book []byte) {
	ann, _ := newTeam(t)
	refusal, isListed := notEditable[name]
	status, answer := ann.signIn(ann.server.URL()).upload("table=book&share=workbook&name="+url.QueryEscape(name), string(book))
	if status != http.StatusOK {
		if refusal == "" || !strings.Contains(answer, refusal) {
			t.Errorf("the upload is refused: %s", answer)
		}
		return
	}
	row, column, ok := findEditable(ann.readSheet("table=book"), partsOf(book))
	if ok == isListed {
		t.Fatalf("has a cell to edit: %t, is listed as not editable: %t", ok, isListed)
	}

	want := 0
	if ok {
		ann.typeInto("book", row, column, "4711", http.StatusOK)
		ann.commitDraft(http.StatusOK)
		want = 1
	}
	written, err := os.ReadFile(filepath.Join(ann.folder, name))
	must.Do(t, err)
	for what, after := range map[string][]byte{"working file": written, "download": []byte(ann.download("table=book"))} {
		if err := repairs.Check(after, book); err != nil {
			t.Errorf("%s: %v", what, err)
		}
		changes := differences(describeBook(t, book), describeBook(t, after))
		edit := regexp.MustCompile(` value: .* "(4711(\.0+)?|47\.11)"$`) // the cell may show a percentage
		if len(changes) != want || ok && !edit.MatchString(changes[0]) {
			t.Errorf("%s: %d differences: %.1500s", what, len(changes), strings.Join(changes, "\n"))
		}
	}
}

// findEditable returns the last cell of a sheet that holds a typed number or text, and is no key. It
// passes over an address of mail, whose link rightly goes with it.
func findEditable(w sheet.Window, parts map[string]string) (row int, column string, ok bool) {
	all := strings.Join(slices.Collect(maps.Values(parts)), "")
	for row, r := range slices.Backward(w.Rows) {
		for i, c := range slices.Backward(w.Columns) {
			isFormula := r.Marks[i] != nil && r.Marks[i].Formula != ""
			isTyped := !isFormula && r.Cells[i] != "" && slices.Contains([]string{"text", "integer", "decimal"}, c.Type)
			if !c.Key && isTyped && !strings.Contains(all, "mailto:"+r.Cells[i]) {
				return row, c.Name, true
			}
		}
	}
	return 0, "", false
}

// partsOf returns the files in a workbook's archive, and none if it is no archive.
func partsOf(book []byte) map[string]string {
	parts := map[string]string{}
	if z, err := zip.NewReader(bytes.NewReader(book), int64(len(book))); err == nil {
		for _, f := range z.File {
			data, _ := fs.ReadFile(z, f.Name) // a folder has none
			parts[f.Name] = string(data)
		}
	}
	return parts
}

// describeBook returns all properties of a workbook by their names. It leaves out the copies that a
// spreadsheet makes again, such as results and a link's text, and the document's properties with the version.
func describeBook(t *testing.T, book []byte) map[string]string {
	t.Helper()
	all := map[string]string{}
	listsOrCaches := regexp.MustCompile(`^docProps/|/$|\.rels$|^\[Content_Types\]|^xl/(calcChain|sharedStrings|workbook)\.xml$`)
	cells := regexp.MustCompile(`(?s)<(\w+:)?sheetData>.*</(\w+:)?sheetData>|<c:(num|str)Cache>.*?</c:(num|str)Cache>| display="[^"]*"`)
	emptyElement := regexp.MustCompile(`(<[^/][^<>]*[^/])></[^>]+>`)
	for name, text := range partsOf(book) {
		if !listsOrCaches.MatchString(name) {
			all[name] = emptyElement.ReplaceAllString(cells.ReplaceAllString(text, ""), "$1/>")
		}
	}

	f, err := excelize.OpenReader(bytes.NewReader(book), excelize.Options{RawCellValue: true})
	must.Do(t, err)
	all["sheets and names"] = fmt.Sprint(f.GetSheetList(), f.GetDefinedName(), f.GetActiveSheetIndex())
	for _, name := range f.GetSheetList() {
		rows, _ := f.GetRows(name) // a chart sheet has none
		for i, row := range rows {
			height, _ := f.GetRowHeight(name, i+1) // these calls fail only for a cell that cannot exist
			isVisible, _ := f.GetRowVisible(name, i+1)
			all[fmt.Sprint(name, " row ", i+1)] = fmt.Sprint(height, isVisible)
			for j, text := range row {
				cell, _ := excelize.CoordinatesToCellName(j+1, i+1)
				formula, _ := f.GetCellFormula(name, cell)
				style, _ := f.GetCellStyle(name, cell)
				if formula != "" {
					text = "=" + formula
				}
				if text != "" {
					all[name+"!"+cell+" value"], all[name+"!"+cell+" style"] = text, fmt.Sprint(style)
				}
			}
		}
	}
	must.Do(t, f.Close())
	return all
}

// differences lists the properties that differ, each from shortly before its first difference.
func differences(before, after map[string]string) (all []string) {
	names := maps.Clone(before)
	maps.Copy(names, after)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		old, now := before[name], after[name]
		if old == now {
			continue
		}
		same := 0
		for same < min(len(old), len(now)) && old[same] == now[same] {
			same++
		}
		same = max(same-40, 0)
		all = append(all, fmt.Sprintf("%s: %.150q became %.150q", name, old[same:], now[same:]))
	}
	return all
}
