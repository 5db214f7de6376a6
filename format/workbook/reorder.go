package workbook

import (
	"cmp"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formula"
	"aergo/internal/lists"
)

// Reorder returns the workbook with the rows of its table reordered, each with its formats, links and notes.
// order lists the index in rows of every row, from top to bottom. The other arguments are as for Edit.
func (f Format) Reorder(file []byte, rows *format.Table, order []int, opt format.Options) ([]byte, error) {
	places := lists.Map(order, rows.Line)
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
	return b.Bytes()
}

// FollowRow adjusts a reference after rows have been reordered. A reference to a single table row follows
// that row; a range of several rows is unchanged. on names the sheet that contains the reference.
func (p *Patch) FollowRow(r formula.Ref, on string, to map[int]int) formula.Ref {
	on = cmp.Or(r.Sheet, on)
	row, moves := to[r.Top.N]
	if moves && r.Top.N == r.Bottom.N && strings.EqualFold(on, p.SheetName) && p.Move.Moves(r.Left.N) && p.Move.Moves(r.Right.N) {
		r.Top.N, r.Bottom.N = row, row
	}
	return r
}

// CheckMovable returns an error if area spans several rows and one of them would move. Spreadsheets refuse
// such a sort too.
func CheckMovable(area formula.Ref, to map[int]int) error {
	for row := range to {
		if area.Top.N < area.Bottom.N && area.HasRow(row) {
			return format.NewError(format.ErrRefused, "its rows cannot be reordered, because the cells %s span several rows", area)
		}
	}
	return nil
}
