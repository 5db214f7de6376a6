package xlsx_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/format/workbook"
	"aergo/format/xlsx"
	"aergo/internal/test/must"
	"aergo/internal/test/office"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

const longRows = 160

// unsplit is a kind whose workbooks are always read whole.
type unsplit struct{ workbook.Kind }

func (unsplit) SplitRows([]byte, workbook.SplitBook) (workbook.SplitBook, error) {
	return workbook.SplitBook{}, errors.ErrUnsupported
}

var (
	books      = workbook.Format{Kind: xlsx.Kind{}}
	wholeBooks = workbook.Format{Kind: unsplit{xlsx.Kind{}}}
	listKeys   = map[string][]string{"List": {"id"}}
)

// longBook returns a workbook whose table is long enough for excerpts, after some edits.
func longBook(t *testing.T, isShared bool, edits ...string) []byte {
	f := excelize.NewFile()
	must.Do(t, f.SetSheetName("Sheet1", "List"))
	must.Do(t, office.Run(f, "List set A1 id|n|twice|note"))
	for row := 2; row <= longRows; row++ {
		must.Do(t, office.Run(f, fmt.Sprintf("List set A%d k%[1]d|%d|=B%[1]d*2|x", row, row%7)))
	}
	if isShared {
		kind, area := excelize.STCellFormulaTypeShared, fmt.Sprint("C110:C", longRows)
		must.Do(t, f.SetCellFormula("List", "C110", "B110*2", excelize.FormulaOpts{Type: &kind, Ref: &area}))
	}
	for _, edit := range append([]string{"Sums set A1 =SUM(List!B2:B160)|=List!B130|7"}, edits...) {
		for command := range strings.SplitSeq(edit, "; ") {
			must.Do(t, office.Run(f, command))
		}
	}
	out, err := f.WriteToBuffer()
	must.Do(t, err)
	return out.Bytes()
}

func TestEditsOfValuesAndNewRowsAreSettled(t *testing.T) {
	const ours, theirs = "List set B120 77", "List set D140 new"
	for _, c := range []struct {
		name, theirs, merged string
		want                 bool
	}{
		{"values", theirs, theirs, true},
		{"a value on another sheet", "Sums set C1 8", "Sums set C1 8", true},
		{"a formula that has arrived", "List set C140 =B140*3", "List set C140 =B140*3", true},
		{"a value typed over a formula", "List set C140 5", theirs, false},
		{"a lost range", "Sums set A1 =SUM(List!B2:B150)", theirs, false},
		{"a key", "List set A130 other", "List set A130 other", true},
		{"a new row", "List set A161 new|1", "List set A161 new|1", true},
		{"a row from elsewhere", theirs, "List insert-row 130", true},
		{"an inserted row", "List insert-row 130", "List insert-row 130", true},
		{"a column without its formula", theirs, "List delete-column C", false},
	} {
		for _, isShared := range []bool{false, true} {
			sides := []workbook.Side{{Data: longBook(t, isShared, ours)}, {Data: longBook(t, isShared, c.theirs)}}
			m := workbook.Merge{Base: longBook(t, isShared), Sides: sides, Keys: listKeys}
			if got := books.IsSettled(longBook(t, isShared, ours, c.merged), m); got != c.want {
				t.Errorf("%s, shared %t: settled is %t", c.name, isShared, got)
			}
		}
	}
}

func randomBookEdit(r *rand.Rand) string {
	row := 128 + r.IntN(4) // the sides often meet, around the cell that Sums reads
	edits := []string{
		"List set B%d 9", "List set B%d 8", "List set D%d text", "List set D%d 12", "List set B%d n/a", "Sums set C1 %d",
		"List set C%d 5", "List set C%d =B2*3", "List set C%d =B3*4", "List set D%d =B5", "Sums set B1 =List!B%d",
		"List set A%d one", "List set A%d two", "List set A%d k130|4 k129|3", "List delete-row %d", "List insert-row %d",
		"List set A161 new%d|1", "Sums set A1 =SUM(List!B2:B%d)", "List insert-row 40; List set A40 in%d|1|=B40*2",
		"List insert-row 161; List set A161 end%d|1; Sums set A1 =SUM(List!B2:B161)", "List set C110 =B%d*2",
	}
	if r.IntN(2) == 0 {
		edits = edits[:6]
	}
	return fmt.Sprintf(edits[r.IntN(len(edits))], row)
}

func TestExcerptsMergeFormulasLikeWholeWorkbooks(t *testing.T) {
	settled, rounds := 0, tier.Rounds(t, 420)
	random.Each(t, rounds, func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 0))
		isShared, ours, theirs := r.IntN(2) == 0, randomBookEdit(r), randomBookEdit(r)
		edits := [][]string{{ours, theirs}, {theirs, ours}, {ours}, {ours, theirs, randomBookEdit(r)}}[r.IntN(4)]
		sides := []workbook.Side{{Data: longBook(t, isShared, ours)}, {Data: longBook(t, isShared, theirs)}}
		m := workbook.Merge{Base: longBook(t, isShared), Sides: sides, Keys: listKeys}
		merged := longBook(t, isShared, edits...)

		want, err := wholeBooks.MergeFormulas(merged, m)
		must.Do(t, err)
		got, err := books.MergeFormulas(merged, m)
		must.Do(t, err)
		if !slices.Equal(got.Conflicts, want.Conflicts) || !bytes.Equal(got.Data, want.Data) {
			t.Errorf("%q and %q merge differently in %q: conflicts %v, want %v", ours, theirs, edits, got.Conflicts, want.Conflicts)
		}
		if len(want.Conflicts) > 0 && books.IsSettled(nil, m) {
			t.Errorf("%q and %q are settled, but %q has the conflicts %v", ours, theirs, edits, want.Conflicts)
		}
		if !books.IsSettled(merged, m) {
			return
		}
		settled++
		if len(want.Conflicts) > 0 || !bytes.Equal(want.Data, merged) {
			t.Errorf("%q and %q are settled in %q, which needs a merge: %v", ours, theirs, edits, want.Conflicts)
		}
	})
	if settled < rounds/5 {
		t.Errorf("only %d of %d merges are settled", settled, rounds)
	}
}
