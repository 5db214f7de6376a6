package xlsx_test

import (
	"bytes"
	"fmt"
	"io"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/format/xlsx"
	"aergo/internal/test/must"
)

const datedRows = 1000

func datedBook(t *testing.T) []byte {
	f := excelize.NewFile()
	must.Do(t, f.SetSheetRow("Sheet1", "A1", &[]any{"id", "day", "twice"}))
	for row := 2; row <= datedRows; row++ {
		must.Do(t, f.SetSheetRow("Sheet1", fmt.Sprint("A", row), &[]any{row, "2024-02-14", 2 * row}))
		must.Do(t, f.SetCellFormula("Sheet1", fmt.Sprint("C", row), fmt.Sprintf("A%d*2", row)))
	}
	out, err := f.WriteToBuffer()
	must.Do(t, err)
	return out.Bytes()
}

// countingKind counts the rows that are read from its workbooks.
type countingKind struct {
	xlsx.Kind
	rows *int
}

type countingBook struct {
	workbook.Book
	rows *int
}

func (k countingKind) Open(in *io.SectionReader) (workbook.Book, error) {
	b, err := k.Kind.Open(in)
	return countingBook{b, k.rows}, err
}

func (b countingBook) Sheets() []workbook.Sheet {
	all := b.Book.Sheets()
	for i, s := range all {
		all[i].Each = func(fn workbook.Row) error {
			return s.Each(func(n int, cells []workbook.Cell) (bool, error) {
				*b.rows++
				return fn(n, cells)
			})
		}
	}
	return all
}

func TestCalculationsReadASheetOnce(t *testing.T) {
	data, opt, read := datedBook(t), format.Options{Key: []string{"id"}, Typed: true}, 0
	rows, err := books.Read(bytes.NewReader(data), opt)
	must.Do(t, err)
	all, err := workbook.Format{Kind: countingKind{rows: &read}}.Calculations(data, rows, opt)
	must.Do(t, err)
	if !rows.Columns()[1].Type.IsDate() || len(all) != 1 || read >= 2*datedRows {
		t.Errorf("%d columns of formulas were found by reading %d rows of %v", len(all), read, rows.Columns())
	}
}

func TestASheetWithoutListsIsNotParsedForThem(t *testing.T) {
	b, err := books.OpenBytes(datedBook(t))
	must.Do(t, err)
	allocations := testing.AllocsPerRun(1, func() {
		_, err := b.Lists()
		must.Do(t, err)
	})
	if allocations >= datedRows {
		t.Errorf("finding no lists took %v allocations", allocations)
	}
}
