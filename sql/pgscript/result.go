package pgscript

import (
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqlquery"
)

// result passes on the rows of a statement. It holds the first ones back, so that a query with a short answer
// can start again unseen. It sends the columns with the first row, so a statement that fails before that has
// sent nothing.
type result struct {
	fn       func(sqlquery.Row) error
	columns  []pgquery.Column // nil if the statement returns no rows
	hasBegun bool             // the columns are sent

	held      [][][]byte
	heldBytes int
}

// maxHeldBytes limits the rows that a result holds back, counting cellBytes more for each cell.
const maxHeldBytes, cellBytes = 256 << 10, 32

func (out *result) addCells(cells [][]byte) error {
	if out.hasBegun {
		return out.fn(sqlquery.Row{Values: cells})
	}
	row := make([][]byte, len(cells))
	for i, enc := range cells {
		row[i] = slices.Clone(enc)
		out.heldBytes += len(enc) + cellBytes
	}
	out.held = append(out.held, row)
	if out.heldBytes < maxHeldBytes && len(cells) > 0 {
		return nil
	}
	return out.flush()
}

// addExplained adds a row of an EXPLAIN, which has only texts and integers.
func (out *result) addExplained(row []pgtype.Value) error {
	cells := make([][]byte, len(row))
	for i, v := range row {
		cells[i] = pgtable.EncodeResult(nil, nil, out.columns[i].Type, v)
	}
	return out.addCells(cells)
}

// flush sends the columns and the held rows, unless it has done so before.
func (out *result) flush() error {
	if out.hasBegun || out.columns == nil {
		return nil
	}
	if len(out.columns) == 0 {
		return pgparse.Unsupported("a result without columns here").WithHint("write SELECT 1")
	}
	out.hasBegun = true
	var first sqlquery.Row
	for _, c := range out.columns {
		first.Columns = append(first.Columns, sqlquery.Column{Name: c.Name, Type: c.Type.Storage()})
	}
	if err := out.fn(first); err != nil {
		return err
	}
	for _, row := range out.held {
		if err := out.fn(sqlquery.Row{Values: row}); err != nil {
			return err
		}
	}
	return nil
}
