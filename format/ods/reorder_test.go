package ods

import (
	"errors"
	"testing"

	"aergo/format"
	"aergo/internal/test/must"
)

func TestReorderMovesRowsAndUpdatesFormulas(t *testing.T) {
	reorder := func(rows string) ([]byte, error) {
		data := file(t, "", sheetXML("sales", rows, "")+sheetXML("other", "=[$sales.B2]>5", ""), "")
		tab, opt := readSorted(t, data, 0)
		return workbooks.Reorder(data, tab, []int{2, 0, 1}, opt)
	}
	data, err := reorder("id|n|twice\n1|5|=[.B2]*2>10\n2|6|=[.B3]*2>12\n3|7|=[.B4]*2>14")
	must.Do(t, err)
	expect(t, data, 0, "id|n|twice\n3|7|=[.B2]*2~14\n1|5|=[.B3]*2~10\n2|6|=[.B4]*2~12")
	expect(t, data, 1, "=[$sales.B3]~5")

	merged := `<table:table-cell table:number-rows-spanned="2"/>`
	if _, err := reorder("id|n\n1|" + merged + "\n2|6\n3|7"); !errors.Is(err, format.ErrRefused) {
		t.Errorf("rows with merged cells: %v", err)
	}
}
