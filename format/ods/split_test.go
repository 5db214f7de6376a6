package ods

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/format/workbook"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

// unsplit is a kind whose workbooks are always read whole.
type unsplit struct{ Kind }

func (unsplit) SplitRows([]byte, workbook.SplitBook) (workbook.SplitBook, error) {
	return workbook.SplitBook{}, errors.ErrUnsupported
}

// longList is a table whose formulas are filled down, and a sum of it. In its rows, @ stands for the row's
// number, and ^ for that of the row above.
type longList struct {
	rows []string
	sum  int    // the last row of the sum
	rate string // the cell that the formulas read
}

func newLongList() longList {
	l := longList{sum: 61, rate: "$A$2"}
	for i := range 60 {
		l.rows = append(l.rows, fmt.Sprintf("K%d|%d|=[.B@]*[$Sums.RATE]>1|=[.D^]+[.B@]>1", i+2, i%7))
	}
	return l
}

// edit makes a change that follows from a seed.
func (l longList) edit(seed uint64) longList {
	r := rand.New(rand.NewPCG(seed, 0))
	at, fresh := []int{0, 20, 21, 40, len(l.rows) - 1}[r.IntN(5)], fmt.Sprintf("new%d|1|=[.B@]*[$Sums.RATE]>1|=[.D^]+[.B@]>1", seed)
	l.rows = slices.Clone(l.rows)
	cells := strings.Split(l.rows[at], "|")
	switch kind := r.IntN(9); kind {
	case 0:
		cells[1] = "99"
	case 1:
		cells[2] = "5"
	case 2:
		cells[2] = "=[.B@]*3>1"
	case 3:
		l.rate = "$B$2"
	case 4:
		l.rows, l.sum = slices.Insert(l.rows, at, fresh), l.sum+1
		return l
	case 5, 6:
		l.rows, l.sum = append(l.rows, fresh), l.sum+kind-5
	case 7:
		l.rows, l.sum = slices.Delete(l.rows, at, at+1), l.sum-1
		return l
	case 8:
		l.rows = slices.Insert(slices.Delete(l.rows, at, at+1), 30, strings.Join(cells, "|"))
		return l
	}
	l.rows[at] = strings.Join(cells, "|")
	return l
}

func (l longList) save(t *testing.T) []byte {
	lines := []string{"id|n|cost|balance"}
	for i, row := range l.rows {
		lines = append(lines, strings.NewReplacer("@", fmt.Sprint(i+2), "^", fmt.Sprint(i+1), "RATE", l.rate).Replace(row))
	}
	sums := fmt.Sprintf("=SUM([$List.B2:.B%d])>1\n2|3", l.sum)
	return file(t, "", sheetXML("List", strings.Join(lines, "\n"), "")+sheetXML("Sums", sums, ""), "")
}

func TestExcerptsMergeFormulasLikeWholeWorkbooks(t *testing.T) {
	settled, rounds := 0, tier.Rounds(t, 560)
	random.Each(t, rounds, func(t *testing.T, seed uint64) {
		r, base := rand.New(rand.NewPCG(seed, 0)), newLongList()
		ours, theirs := r.Uint64(), r.Uint64()
		merged := base
		for _, edit := range [][]uint64{{ours, theirs}, {theirs, ours}, {ours}}[r.IntN(3)] {
			merged = merged.edit(edit)
		}
		sides := []workbook.Side{{Data: base.edit(ours).save(t)}, {Data: base.edit(theirs).save(t)}}
		m, data := workbook.Merge{Base: base.save(t), Sides: sides, Keys: map[string][]string{"List": {"id"}}}, merged.save(t)

		want, err := workbook.Format{Kind: unsplit{}}.MergeFormulas(data, m)
		must.Do(t, err)
		got, err := workbooks.MergeFormulas(data, m)
		must.Do(t, err)
		if !slices.Equal(got.Conflicts, want.Conflicts) || !bytes.Equal(got.Data, want.Data) {
			t.Errorf("the excerpts merge differently: conflicts %v, want %v", got.Conflicts, want.Conflicts)
		}
		if len(want.Conflicts) > 0 && workbooks.IsSettled(nil, m) {
			t.Errorf("the sides are settled, but have the conflicts %v", want.Conflicts)
		}
		if workbooks.IsSettled(data, m) {
			settled++
		}
	})
	if settled < rounds/5 {
		t.Errorf("only %d of %d merges are settled", settled, rounds)
	}
}
