package filetext

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"aergo/format/form"
	"aergo/format/keyless"
	"aergo/format/workbook"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
)

// Tables reads a repository, and opens the tables of its present state. That is the empty revision.
type Tables interface {
	importer.Reader
	Open(ctx context.Context, tableID string) (*importer.Table, error)
}

// A Draft is a file that is being built from a repository.
type Draft struct {
	Parts   []*Part // the main table first
	Outline workbook.Outline
	Notes   []string
	Patched change.List // the rows in which it differs from the saved version that it was made from
}

// A Part is one table of a [Draft].
type Part struct {
	*importer.View // reads File
	Shown          *importer.Table
	File           importer.File
}

// ReadArranged makes an arrangement of the part's file its file. A layout comes from other clones and is
// merged unchecked, so it fails unless the rows have stayed the same.
func (p *Part) ReadArranged(a importer.Arrangement) (err error) {
	old := p.File
	p.Reading = a.Reading
	if old.HidesKey() {
		if p.Reading.Known, err = keyless.SnapshotInOrder(old.Rows, a.Order); err != nil {
			return err
		}
	}
	if p.File, err = p.ReadOwn(p.Shown, a.Data); err != nil {
		return err
	}
	differ, err := importer.Between(old, p.File)
	if err == nil && (len(differ) > 0 || len(p.File.UnknownTo(p.Shown.Schema)) > len(old.UnknownTo(p.Shown.Schema)) ||
		a.Reading.IsText() && len(p.File.Names) != len(old.Names)) {
		err = errors.New("with the new formatting, the file would be read back with different values")
	}
	return err
}

// Data returns the bytes of the file.
func (d *Draft) Data() []byte { return d.Parts[0].File.Data }

// Book returns the parsed tables.
func (d *Draft) Book() form.Book {
	return lists.Map(d.Parts, func(part *Part) form.File { return part.File.File })
}

// Reread is like Replace, with the options that the tables were last read with.
func (d *Draft) Reread(data []byte) (err error) {
	for _, part := range d.Parts {
		if bytes.Equal(part.File.Data, data) {
			continue
		}
		if part.File, err = part.File.Reread(data); err != nil {
			return err
		}
	}
	return nil
}

// Replace makes data the draft's file.
func (d *Draft) Replace(data []byte) (err error) {
	for _, part := range d.Parts {
		if !bytes.Equal(part.File.Data, data) {
			if part.File, err = part.ReadOwn(part.Shown, data); err != nil {
				return err
			}
		}
	}
	return nil
}

// Update gives a workbook the sheets, rows and columns of an outline, and applies details to it.
func (d *Draft) Update(to workbook.Outline, details form.Details) error {
	done, err := d.Book().Update(workbook.Update{From: d.Outline, To: to, Details: details})
	if err != nil {
		return err
	}
	d.Outline, d.Notes = to, append(d.Notes, done.Notes...)
	for i, sheet := range done.TableSheets {
		part := d.Parts[i]
		part.File.Reading.Sheet, part.File.Options.Sheet, part.Reading.Sheet = sheet, sheet, sheet
	}
	return d.Reread(done.Data)
}

// FillPart is like Fill, and checks that the file reads back as the table.
func FillPart(ctx context.Context, shown *importer.Table, formatName string, f form.Form) (*Part, error) {
	data, view, err := Fill(ctx, shown, formatName, f)
	if err != nil {
		return nil, err
	}
	part := &Part{View: view, Shown: shown}
	if part.File, err = part.ReadOwn(shown, data); err != nil {
		return nil, err
	}

	// In a workbook, cells may differ, because the spreadsheet computes the results of formulas.
	differ, err := shown.Beyond(ctx, part.File, importer.TableChanges{})
	if err != nil {
		return nil, err
	}
	if added, changed, removed := differ.Count(); added+removed > 0 || changed > 0 && f.Workbook == nil {
		return nil, hint.With(fmt.Errorf("row %s would be read back with different values", change.KeyText(differ[0].Tuple)),
			"this file format cannot hold that row exactly; use another format, or change the row with aergo put")
	}
	part.Reading.Known = part.File.Snapshot()
	return part, nil
}
