package workbook

import (
	"bytes"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formula"
)

// Reorder returns a workbook whose table has its rows in another order, each with its formats, links and
// notes. order lists all of rows by their numbers, the top row first. The other arguments are as for Edit.
func (f Format) Reorder(file []byte, rows *format.Table, order []int, opt format.Options) ([]byte, error) {
	places := make([]int, len(order))
	for i, row := range order {
		places[i] = rows.Line(row)
	}
	to := map[int]int{}
	for i, place := range slices.Sorted(slices.Values(places)) {
		if places[i] != place {
			to[places[i]] = place
		}
	}
	if len(to) == 0 {
		return file, nil
	}

	b, e, err := f.openTable(file, rows, opt)
	if err == nil {
		err = b.Reorder(e, to)
	}
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = b.Write(&out)
	return out.Bytes(), err
}

// FollowRow returns a reference after rows have been reordered. A reference to one row of the table follows
// that row, and a range of several stays where it is. The reference stands on the sheet named on.
func (p *Patch) FollowRow(r formula.Ref, on string, to map[int]int) formula.Ref {
	if r.Sheet != "" {
		on = r.Sheet
	}
	row, moves := to[r.Top.N]
	if moves && r.Top.N == r.Bottom.N && strings.EqualFold(on, p.SheetName) && p.Move.Moves(r.Left.N) && p.Move.Moves(r.Right.N) {
		r.Top.N, r.Bottom.N = row, row
	}
	return r
}

// CheckMovable refuses to reorder rows of which one belongs to an area of several rows, as spreadsheets do.
func CheckMovable(area formula.Ref, to map[int]int) error {
	for row := range to {
		if area.Top.N < area.Bottom.N && area.HasRow(row) {
			return format.NewError(format.ErrRefused, "its rows cannot be reordered, because the cells %s span several rows", area)
		}
	}
	return nil
}
