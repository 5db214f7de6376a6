package workbook_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/format"
	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/internal/test/must"
	"aergo/table/value"
)

// cell returns a Cell with a number or a text. The text "=" yields a formula without a result.
func cell(text string) workbook.Cell {
	if text == "" || text == "=" {
		c := workbook.Empty()
		c.IsFormula, c.NoResult = text == "=", text == "="
		return c
	}
	return workbook.Cell{SheetCell: format.SheetCell{Text: text, IsText: !value.IsDecimal([]byte(text))}}
}

// sheet returns a Sheet with the given rows, in which "|" separates the cells.
func sheet(name string, rows ...string) workbook.Sheet {
	return workbook.Sheet{Name: name, Each: func(take workbook.Row) error {
		for i, row := range rows {
			var cells []workbook.Cell
			for text := range strings.SplitSeq(row, "|") {
				cells = append(cells, cell(text))
			}
			if more, err := take(i+1, cells); !more || err != nil {
				return err
			}
		}
		return nil
	}}
}

func encoded(t *testing.T, json string) []byte {
	t.Helper()
	enc, err := value.ParseJSON([]byte(json))
	must.Do(t, err)
	return enc
}

func TestTheTableIsFoundByItsKey(t *testing.T) {
	opt := format.Options{Key: []string{"id"}}
	book := []workbook.Sheet{sheet("notes", "Read me"), sheet("stock", "Our stock", "", "|id|n", "|a|1", "|b|2")}
	rows, err := workbook.Read(book, opt)
	must.Do(t, err)
	edits, err := workbook.Find(book, rows, opt)
	must.Do(t, err)
	if rows.Len() != 2 || edits.Sheet != 1 || edits.Header != 3 || edits.Last != 5 || edits.Column("n") != 3 {
		t.Errorf("%d rows are at %+v, down to row %d", rows.Len(), edits.Location, edits.Last)
	}

	book = append(book, sheet("last year", "id|n", "a|0"))
	for _, opt.Sheet = range []string{"", "next year"} { // an ambiguous sheet, then a missing one
		if _, err := workbook.Read(book, opt); !errors.Is(err, format.ErrSheet) {
			t.Errorf("sheet %q: %v", opt.Sheet, err)
		}
	}
}

func TestNoResultOfAFormulaIsGuessed(t *testing.T) {
	opt := format.Options{Key: []string{"id"}}
	rows, err := workbook.Read([]workbook.Sheet{sheet("s", "id|n|sum", "a|1|=", "b|2|=")}, opt)
	must.Do(t, err)
	if len(rows.Columns()) != 2 || len(rows.Notes()) != 1 {
		t.Errorf("the columns are %v, with the notes %q", rows.Columns(), rows.Notes())
	}

	for _, last := range []string{"b|=", "=|2"} {
		if _, err := workbook.Read([]workbook.Sheet{sheet("s", "id|n", "a|1", last)}, opt); !errors.Is(err, workbook.ErrNoResult) {
			t.Errorf("%s: %v", last, err)
		}
	}
}

func TestSpreadsheetsCountWithFifteenDigits(t *testing.T) {
	for raw, want := range map[string]string{"0.30000000000000004": "0.3", "1.5E3": "1500", "-0.0": "0", "NaN": "", "x": ""} {
		if got, err := workbook.Number(raw); got != want || (err != nil) != (want == "") {
			t.Errorf("%s is shown as %q, want %q: %v", raw, got, want, err)
		}
	}
	for json, isNumber := range map[string]bool{
		"123456789012345": true, "-123456789012345": true, "1000000000000000000": true, "1234567890123456": false, `"12"`: false,
	} {
		if got := workbook.AsNumber(encoded(t, json)); (got != "") != isNumber {
			t.Errorf("%s is written as the number %q", json, got)
		}
	}
}

func TestCellsHoldValuesAsExactlyAsTheyCan(t *testing.T) {
	for _, c := range []struct {
		cell, json string
		want       bool
	}{
		{"1.5", "1.50", true}, {"0.333333333333333", "0.33333333333333333333", true}, {"1.5", "1.51", false},
		{"", "null", true}, {"0", "null", false}, {"", "0", false}, {"ada", `"ada"`, true}, {"ada", `"Ada"`, false},
	} {
		if has := cell(c.cell); has.Holds(encoded(t, c.json)) != c.want {
			t.Errorf("%q holds %s: want %v", c.cell, c.json, c.want)
		}
	}
}

func TestFormulasThatDifferFromTheTableAreNamedOnceAColumn(t *testing.T) {
	var kept workbook.FormulaNotes
	for i, result := range []string{"9", "=", "10", "11"} {
		kept.Add("sum", formula.Cell(3, i+2), cell(result), true, encoded(t, "9"))
	}
	want := []string{`sum: C4 keeps its formula, whose result is "10", but the table has "9" (2 cells of the column differ)`}
	if got := kept.Notes(); !slices.Equal(got, want) {
		t.Errorf("the notes are %q, want %q", got, want)
	}
}

func TestReadIgnoresSpacesWithoutHeading(t *testing.T) {
	all, opt := []workbook.Sheet{sheet("a", "id|n", "1|2| ", "2|3|ask")}, format.Options{Key: []string{"id"}, Lenient: true}
	first, err := workbook.Read(all, opt)
	must.Do(t, err)
	opt.Found = map[string]value.Type{"unnamed 3": value.TypeText}
	again, err := workbook.Read(all, opt)
	must.Do(t, err)
	must.Do(t, format.Changes(first, again, func(format.Change) error { return errors.New("the second reading differs") }))
}
