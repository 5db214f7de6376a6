package importer

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/internal/hint"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
	"aergo/table/keytext"
	"aergo/table/value"
)

// A working file keeps the lines below its table, such as totals, as text. ReadSettings.Below counts them, so
// that count must follow when the user adds or removes them. Otherwise totals would become a row, or the last
// row would become text.

// readAboveTotals is like read for a working file or an upload, which ends above any new totals.
func (im *importer) readAboveTotals(ctx context.Context, in io.Reader) error {
	data, err := readAll(in)
	if err != nil {
		return err
	}
	req, out := im.req, im.out
	if err := im.read(ctx, bytes.NewBuffer(data)); err != nil {
		return err
	}
	line := im.file.Rows.TotalsLine()
	if line == 0 {
		return nil
	}
	stored, err := im.before.storedRow(ctx, im.file.lastRow().tuple)
	if err != nil {
		return err
	}
	if stored != nil {
		return nil
	}

	im.req, im.out = req, out
	im.req.LastRow, im.out.LastRow = line-1, line-1
	im.out.Notes = append(im.out.Notes, fmt.Sprintf("line %d has totals, so it stays in the file, and is no row of the table", line))
	return im.read(ctx, bytes.NewBuffer(data))
}

// readToEnd reads data, the user's version of e.Copy, down to the line on which its table now ends.
func (e *Edits) readToEnd(v *View, r ReadSettings, data []byte) (File, error) {
	read := func(below int) (File, error) {
		r.Below, r.StatedBelow = below, nil
		return readWithEitherDateOrder(r, func(r ReadSettings) (File, error) {
			return v.Read(e.Table, r, data)
		}, func(f File) (change.List, error) {
			return Between(e.Copy, f)
		})
	}
	if r.StatedBelow != nil {
		return read(*r.StatedBelow)
	}
	f, fault := read(r.Below)
	if req := r.once; req != nil {
		switch {
		case fault != nil || req.LastRow > 0 || f.Rows.Len() == 0 || e.Copy.hasRow(f.lastRow().tuple):
			return f, fault
		case !req.Lenient:
			return f, f.Rows.CheckNoTotals()
		case f.Rows.TotalsLine() == 0:
			return f, nil
		}
		req.LastRow = f.Rows.TotalsLine() - 1
		return read(0)
	}

	lastRow := 0
	switch {
	case r.Below > 0 && fault == nil:
		if whole, err := read(0); err == nil { // otherwise text is still below the table
			lastRow = e.findEndWithoutFooter(v, f, whole)
		}
	case r.Below == 0 && (fault != nil || f.Rows.HasTotalsLabel() || f.Rows.TotalsLine() > 0):
		if e.Copy.IsExcerpt() { // the sums need all rows
			return f, cmp.Or(fault, ErrExcerpt)
		}
		lastRow = e.findEndAboveTotals(data)
	}
	if lastRow == 0 {
		return f, fault
	}
	if e.Copy.IsExcerpt() {
		return f, ErrExcerpt
	}
	lines, err := formats.LastLine(e.Copy.Format, r.Sheet, data)
	if err != nil {
		return f, err
	}
	return read(lines - lastRow)
}

// findEndAboveTotals returns the table's last line if the user has added totals below it, or else 0. It reads
// data without a key, since totals have none.
func (e *Edits) findEndAboveTotals(data []byte) int {
	if e.Copy.Rows.HasTotalsLabel() || e.Copy.Rows.TotalsLine() > 0 { // they are a row already
		return 0
	}
	opt := e.Copy.Options
	opt.Key, opt.Types, opt.Found = nil, map[string]value.Type{}, nil
	rows, _, err := keyless.Read(e.Copy.Format, data, opt)
	if err != nil {
		return 0
	}
	return max(rows.TotalsLine()-1, 0)
}

// findEndWithoutFooter returns the table's last line if the user has removed lines below it, or else 0. f is
// the file up to its former end, and whole is all of it.
func (e *Edits) findEndWithoutFooter(v *View, f, whole File) int {
	if whole.Rows.Len() == 0 || e.Copy.Rows.Len() == 0 {
		return 0
	}
	all := e.Copy.Reading
	all.Below = 0
	before, unfit := v.Read(e.Table, all.Stored(), e.Copy.Data)
	wasNoRow := unfit != nil || before.Rows.HasTotalsLabel()
	if wasNoRow && !whole.Rows.HasTotalsLabel() {
		return whole.Rows.Line(whole.lastRow().at)
	}

	last := e.Copy.lastRow().tuple
	if i, found := whole.Rows.Find(last); found && !f.hasRow(last) {
		return whole.Rows.Line(i)
	}
	return 0
}

// lastRow returns the row that comes last in the file, which must have one.
func (f File) lastRow() *row { return f.rowAt(f.Rows.InputOrder()[f.Rows.Len()-1], true) }

// checkTotals refuses edits that make a row of totals, unless the user has said where the table ends.
func (e *Edits) checkTotals() error {
	sum, hadFooter := e.File.Rows.TotalsLine(), e.Copy.Reading.Below > 0
	if sum == 0 && !hadFooter || e.Copy.Reading.StatedBelow != nil {
		return nil
	}
	for _, c := range e.Changes {
		i, found := e.File.Rows.Find(c.Tuple)
		if !c.Added || !found {
			continue
		}
		line := e.File.Rows.Line(i)
		if line == sum {
			return e.File.Rows.CheckNoTotals()
		}
		parts, _ := key.Decode(c.Tuple) // the reader has encoded it
		isLabel := func(f format.FieldChange) bool { return format.IsTotal(change.PlainText(f.After)) }
		if hadFooter && (format.IsTotal(keytext.Format(parts)) || slices.ContainsFunc(c.Fields, isLabel)) {
			return hint.With(format.NewError(format.ErrLayout, "line %d has totals, and more lines follow it", line),
				fmt.Sprintf("move new rows above it; if the lines are no rows, run aergo add FILE --last-row %d", line-1))
		}
	}
	return nil
}
