package ods

import (
	"bytes"

	"aergo/contract/table/format"
	"aergo/contract/table/format/sheets"
)

// Edit returns a spreadsheet with some rows of a table changed, and notes on formulas that stand where the
// table has another value. Formulas, other sheets and all looks stay. New rows come below the others. rows is
// what Read has made of file with the options, sorted.
func (Format) Edit(file []byte, rows *format.Table, changes []format.Change, opt format.Options) ([]byte, []string, error) {
	b, e, err := openTable(file, rows, opt)
	if err != nil {
		return nil, nil, err
	}
	if err := e.Change(rows, changes, check); err != nil {
		return nil, nil, err
	}
	var out bytes.Buffer
	notes, err := b.edit(&out, e)
	return out.Bytes(), notes, err
}

// Reshape returns a spreadsheet whose table has other columns. Else it is as Edit.
func (Format) Reshape(file []byte, rows *format.Table, s format.Shape, opt format.Options) ([]byte, error) {
	b, e, err := openTable(file, rows, opt)
	if err != nil {
		return nil, err
	}
	if err := e.Reshape(b.sheets[e.Sheet], s); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	_, err = b.edit(&out, e)
	return out.Bytes(), err
}

// openTable opens a spreadsheet, and finds the table on its sheet.
func openTable(file []byte, rows *format.Table, opt format.Options) (*book, *sheets.Edits, error) {
	b, err := openBytes(file)
	if err != nil {
		return nil, nil, err
	}
	e, err := sheets.Find(b.sheets, rows, opt)
	return b, e, err
}
