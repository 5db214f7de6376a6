//go:build office

package eval

import (
	"math"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"aergo/format/formula"
	"aergo/internal/test/must"
)

// inputs are the values that each formula is tried with, in every pair. nil is an empty cell.
var inputs = []any{
	nil, 0.0, 1.0, 2.0, -3.0, 2.675, 1.005, -0.5, 0.1, 1234.5, 45351.0, 45322.75,
	"Tea", "tea", " a  b ", "Éclair", "7", "t*", ">1", true,
}

// catalogue is the sheet Data, in which formulas look things up.
var catalogue = [][]any{
	{1.0, "Tea", 4.5}, {2.0, "Rye", 0.1}, {7.0, "Green tea", nil}, {1234.5, "7", -2.0},
	{nil, "Éclair", 1.005}, {45351.0, "TEA", "n/a"}, {nil, nil, 8.0},
}

// officeFormulas read the inputs as A1 and B1.
//
//nolint:misspell // these are the names of functions
const officeFormulas = `A1+B1; A1-B1; A1*B1; A1/B1; A1^B1; -A1^2; A1*-B1; 1-(-A1); A1%*B1; A1&B1; A1&" "&B1*2; A1+B1*2-1/4; (A1+B1)*(A1-B1)
A1=B1; A1<>B1; A1<B1; A1<=B1; A1>B1; A1>=B1; A1=""; A1<>""; A1*3=0.3; A1; +A1
IF(A1="","",A1*B1); IF(A1,B1); IF(B1=0,0,A1/B1); IF(A1>1,"big",IF(A1<0,-B1,)); _xlfn.IFS(A1=1,"a",B1=1,"b"); IF(A1>B1,NA(),ROW()-ROW(A1))
IFERROR(A1/B1,"none"); _xlfn.IFNA(A1/B1,0); ISERROR(A1*B1); ISNA(A1/B1); ISBLANK(A1); ISNUMBER(A1); ISTEXT(A1)
AND(A1,B1); OR(A1>1,B1=""); NOT(A1); AND(TRUE(),A1<>B1,NOT(FALSE())); CONCATENATE(A1,"-",B1); _xlfn.CONCAT(A1,B1)
SUM(A1:B1); SUM(A1,B1,1); SUM(A1*2,Data!C1:C8); AVERAGE(A1:B1); MIN(A1:B1); MAX(A1,B1); MAX(0,A1-B1); MEDIAN(A1:B1,3); PRODUCT(A1:B1)
COUNT(A1:B1); COUNTA(A1:B1); SUMPRODUCT(A1:B1,A1:B1); SUMPRODUCT(Data!A1:A8,Data!C1:C8)
ABS(A1); INT(A1); SIGN(A1); SQRT(A1); EXP(A1); LN(A1); ROUND(A1*B1,2); ROUND(A1,B1); ROUND(A1,-1); ROUNDUP(A1*B1,1); ROUNDDOWN(A1*B1,2)
MOD(A1,B1); POWER(A1,B1); CEILING(A1,B1); FLOOR(A1,B1)
YEAR(A1); MONTH(A1); DAY(A1); _xlfn.DAYS(A1,B1); EDATE(A1,B1); EOMONTH(A1,B1); WEEKDAY(A1); WEEKDAY(A1,2); DATE(2024,A1,B1); TODAY()>45000
LEN(A1); UPPER(A1); LOWER(A1); TRIM(A1); LEFT(A1); LEFT(A1,B1); RIGHT(A1,B1); MID(A1,B1,2); SUBSTITUTE(A1,B1,"x")
SUMIF(Data!B1:B8,A1,Data!C1:C8); SUMIF(Data!A1:A8,A1); SUMIF(Data!A1:A8,">="&A1,Data!C1:C8); SUMIF(Data!B1:B8,"<>"&A1,Data!C1:C8)
AVERAGEIF(Data!B1:B8,A1,Data!C1:C8); SUMIFS(Data!C1:C8,Data!B1:B8,A1,Data!A1:A8,B1); SUMIFS(Data!C1:C8,Data!A1:A8,"<"&A1)
COUNTIF(Data!B1:B8,A1); COUNTIF(Data!A1:A8,A1); COUNTIF(Data!C1:C8,"<"&A1); COUNTIFS(Data!B1:B8,A1,Data!C1:C8,">"&B1)
MATCH(A1,Data!B1:B8,0); MATCH(A1,Data!A1:A8,0); MATCH(A1,Data!A1:A4); INDEX(Data!A1:C8,A1,B1); INDEX(Data!C1:C8,MATCH(A1,Data!B1:B8,0))
VLOOKUP(A1,Data!A1:C8,B1,FALSE); VLOOKUP(A1,Data!B1:C8,2,0); VLOOKUP(A1,Data!A1:C4,2); ISTEXT(VLOOKUP(A1,Data!A1:C8,2,FALSE))
IFERROR(VLOOKUP(A1,Data!B1:C8,2,FALSE)*B1,"?"); HLOOKUP(A1,Data!A1:C8,2,FALSE); VLOOKUP(A1,Data!A1:C8,3,FALSE)&"x"
CHOOSE(A1,"a",B1); PI()*A1; TRUNC(A1); MROUND(A1,B1); DATEDIF(A1,B1,"m"); DATEDIF(A1,B1,"d"); DATEDIF(A1,B1+400,"Y"); EXACT(A1,B1)
NETWORKDAYS(A1,B1); NETWORKDAYS(A1+2,B1+3)
FIND(A1,B1); SEARCH(A1,B1,2); VALUE(A1); TEXT(A1,"0.00"); TEXT(A1,"0000"); TEXT(A1,"#,##0"); TEXT(A1,"yyyy-mm-dd"); TEXT(A1,"mmm d")
AVERAGEIFS(Data!C1:C8,Data!B1:B8,A1); _xlfn.MINIFS(Data!C1:C8,Data!B1:B8,A1); _xlfn.MAXIFS(Data!C:C,Data!A:A,">"&A1); COUNTBLANK(A1:B1)
COUNTIF(Data!B1:B9,A1&""); COUNTIF(Data!B1:B9,"<>"&A1); SUMIF(Data!B:B,"*"&A1&"*",Data!C:C); COLUMN(B1)+ROWS(Data!A1:A8)
SUMPRODUCT((Data!B1:B5=A1)*Data!C1:C5); SUMPRODUCT(--(Data!A1:A900=A1))`

// TestOfficeComputesTheSame has LibreOffice and the evaluator compute each formula for all pairs of inputs.
// The evaluator may fail, but must not give another result, and must compute each formula for some inputs.
func TestOfficeComputesTheSame(t *testing.T) {
	formulas := strings.Split(strings.ReplaceAll(officeFormulas, "; ", "\n"), "\n")
	for name := range functions() {
		if !strings.Contains(officeFormulas, name+"(") && name != "XLOOKUP" { // which LibreOffice has only since 24.8
			t.Errorf("no formula tries %s", name)
		}
	}

	b, places := officeBook(formulas)
	saved := recalculateInOffice(t, b)
	e := New(t.Context(), b, time.Now())
	computed, wrong, total := map[string]int{}, map[string]int{}, 0
	for _, at := range places {
		got, err := e.Cell(at)
		if err != nil {
			continue
		}
		name := formulas[at.Column-3]
		computed[name]++
		total++
		want, err := saved.GetCellValue("Sheet1", formula.Cell(at.Column, at.Row).String(), excelize.Options{RawCellValue: true})
		must.Do(t, err)
		if !isSame(got, want) {
			wrong[name]++
			if pair := at.Row - 1; wrong[name] <= 4 {
				t.Errorf("%s of %#v and %#v is %q, want %q", name, inputs[pair/len(inputs)], inputs[pair%len(inputs)], got, want)
			}
		}
	}
	for _, name := range formulas {
		if computed[name] == 0 {
			t.Errorf("%s is never computed", name)
		}
	}
	t.Logf("%d of %d cells were computed, with %d formulas and %d functions", total, len(places), len(formulas), len(functions()))
}

// officeBook returns a book with a row for each pair of inputs, and the places of its formulas.
func officeBook(formulas []string) (b *testBook, places []Place) {
	b = &testBook{sheets: []string{"Sheet1", "Data"}}
	for i, row := range catalogue {
		for k, v := range row {
			b.put(Place{1, k + 1, i + 1}, v)
		}
	}
	for pair := range len(inputs) * len(inputs) {
		b.put(Place{0, 1, pair + 1}, inputs[pair/len(inputs)])
		b.put(Place{0, 2, pair + 1}, inputs[pair%len(inputs)])
		for i, text := range formulas {
			if pair%len(inputs) > 0 && !strings.Contains(strings.ReplaceAll(text, "!B1", ""), "B1") {
				continue
			}
			places = append(places, Place{0, i + 3, pair + 1})
			b.put(places[len(places)-1], "="+formula.Rewrite(text, func(r formula.Ref) string {
				if r.Sheet == "" {
					r = r.Copied(0, pair)
				}
				return r.String()
			}))
		}
	}
	return b, places
}

func recalculateInOffice(t *testing.T, b *testBook) *excelize.File {
	file := excelize.NewFile()
	_, err := file.NewSheet("Data")
	must.Do(t, err)
	for at, content := range b.cells {
		sheet, cell := b.sheets[at.Sheet], formula.Cell(at.Column, at.Row).String()
		if v, isFormula := b.Cell(at); isFormula {
			must.Do(t, file.SetCellFormula(sheet, cell, v.Text[1:]))
		} else if content != nil {
			must.Do(t, file.SetCellValue(sheet, cell, content))
		}
	}

	folder := t.TempDir()
	must.Do(t, file.SaveAs(filepath.Join(folder, "book.xlsx")))
	office := exec.CommandContext(t.Context(), "soffice", "-env:UserInstallation=file://"+folder+"/profile", "--headless",
		"--convert-to", "xlsx", "--outdir", filepath.Join(folder, "saved"), filepath.Join(folder, "book.xlsx"))
	if out, err := office.CombinedOutput(); err != nil {
		t.Fatalf("LibreOffice: %v\n%s", err, out)
	}
	saved, err := excelize.OpenFile(filepath.Join(folder, "saved", "book.xlsx"))
	must.Do(t, err)
	return saved
}

// isSame compares a result with a cell that LibreOffice has saved. That program has numbers for truths, and
// errors of its own.
func isSame(got Value, want string) bool {
	switch n, err := strconv.ParseFloat(want, 64); {
	case got.Kind == Error:
		return strings.HasPrefix(want, "#") && (got.Text == string(errMissing)) == (want == string(errMissing))
	case got.Kind == Text:
		return got.Text == want || strings.ReplaceAll(got.Text, "TRUE", "1") == want
	case err != nil:
		return want == "" && got.Number == 0 // it shows an empty cell as such
	default:
		return math.Abs(got.Number-n) <= 1e-10*math.Abs(n)
	}
}
