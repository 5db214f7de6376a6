package filetext

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/format/zipedit"
	"aergo/internal/pieces"
	"aergo/ops/importer"
	"aergo/ops/query"
)

// A Book is a workbook in the present state of a repository. It is built from one of its saved versions, or
// else from its form. After a merge it has a version from each side, and sides.go and formulas.go say how
// these merge.
type Book struct {
	Tables
	File     File
	Versions []Version // the newest first
	// Own is the ID of the version that a clone's file comes from, if any. It wins among equal sides.
	Own string

	choice *Choice // see ChooseSide
}

// IsMerged reports whether the workbook has several versions, none of which has been erased.
func (b *Book) IsMerged() bool {
	return len(b.Versions) > 1 && !slices.ContainsFunc(b.Versions, Version.IsEmpty)
}

func (n Name) kind() workbook.Format {
	kind, _ := formats.Workbook(n.Format) // only a workbook is asked
	return kind
}

func (b *Book) readDetails(ctx context.Context, f File) (form.Details, error) {
	return form.DetailsIn(f.Row, func(enc []byte) ([]byte, error) { return b.ReadValue(ctx, enc) })
}

// isLargeBook reports whether reading all of an uncompressed workbook is worth avoiding.
func isLargeBook(ctx context.Context, stored []byte) bool {
	const usualRatio, highRatio = 8, 32 // of compression
	scale := pieces.ScaleIn(ctx)
	if scale.IsWorthCutting(usualRatio * len(stored) / highRatio) {
		return true
	}
	data, _ := zipedit.Deflate(stored) // reading the workbook reports the error
	return scale.IsWorthCutting(usualRatio * len(data))
}

// Build returns the workbook as a new clone gets it, before its formulas are merged.
func (b *Book) Build(ctx context.Context) (*Draft, error) {
	if d, _, err := b.FromVersions(ctx); d != nil && err == nil { // the form may fit where a version does not
		return d, nil
	}
	d, err := b.FromForm(ctx, func(tableID string) workbook.Order { return b.File.RowOrder(ctx, b, tableID, true) })
	if err != nil {
		return nil, err
	}
	return d, b.arrange(ctx, d, nil)
}

// FromVersions returns the preferred version, or else the newest that has the shared form, patched to match
// the repository. It also returns that version's ID. The draft is nil if there is no such version, because
// both sides of a merge have changed the form.
func (b *Book) FromVersions(ctx context.Context) (d *Draft, from string, _ error) {
	preferred, err := b.Preferred(ctx)
	if err != nil {
		return nil, "", err
	}
	if preferred != nil {
		if d, err = b.patch(ctx, *preferred, true); err != nil {
			return nil, "", err
		}
		from = preferred.ID()
	}
	for _, v := range b.Versions {
		if d != nil || v.IsEmpty() {
			continue
		}
		if d, err = b.patch(ctx, v, false); err != nil {
			return nil, "", err
		}
		from = v.ID()
	}
	return d, from, nil
}

// patch returns a version with the rows and the order that the repository has now. It returns nil if the
// version has another form, unless it is the chosen one and only lacks details.
func (b *Book) patch(ctx context.Context, v Version, isChosen bool) (*Draft, error) {
	view, err := v.ReadView(ctx)
	if err != nil {
		return nil, err
	}
	details, err := b.readDetails(ctx, b.File)
	if err != nil {
		return nil, err
	}
	isNewForm := view.Form != DigestWithDetails(DigestForm(b.File.Row), details)
	if isNewForm && !isChosen || len(view.Tables) == 0 || view.Tables[0].Table != b.File.Table {
		return nil, nil
	}

	data, err := v.Read(ctx)
	if err != nil {
		return nil, err
	}
	d, err := PatchRows(ctx, b, b.File.Name, view, data)
	if err != nil {
		return nil, err
	}
	fits := len(d.Parts) == len(view.Tables)
	if fits && isNewForm {
		if fits, err = b.addNewerDetails(ctx, d); err != nil {
			return nil, err
		}
	}
	if !fits {
		return nil, nil
	}
	if !bytes.Equal(d.Data(), data) {
		return d, b.arrange(ctx, d, nil)
	}
	return d, b.arrange(ctx, d, view.Tables)
}

// arrange gives the tables of a draft their shared order. saved is nil unless the draft has a version's very
// bytes, which stay as they are while the layout does.
func (b *Book) arrange(ctx context.Context, d *Draft, saved []TableView) error {
	for i, part := range d.Parts {
		l, err := importer.ReadLayout(ctx, b, part.Shown.Name, b.File.First)
		if err != nil {
			return err
		}
		a, err := l.Arrange(ctx, part.File, importer.ArrangeRequest{
			Schema: part.Shown.Schema, Adoption: importer.Adoption{Order: true},
			KeepsSpelling: true, KeepsOrder: saved != nil && saved[i].Layout == l.Digest(),
		})
		if err != nil {
			return err
		}
		if bytes.Equal(a.Data, part.File.Data) {
			continue
		}

		if err := part.ReadArranged(a); err != nil {
			return err
		}
		part.Reading.Known = part.File.Snapshot()
		if err := d.Replace(a.Data); err != nil {
			return err
		}
	}
	return nil
}

// FromForm returns the stored form, filled with its tables' rows in the given orders; see FillBook.
func (b *Book) FromForm(ctx context.Context, orderOf func(tableID string) workbook.Order) (*Draft, error) {
	f, err := ReadForm(ctx, b, b.File.Row)
	if err != nil {
		return nil, err
	}
	m, err := f.Manifest(b.File.Format)
	if err != nil {
		return nil, err
	}
	return FillBook(b.File.Name, f, m, func(i int, tableID string, f form.Form) (*Part, error) {
		shown, err := b.Open(ctx, tableID)
		if i > 0 && (errors.Is(err, query.ErrNoTable) || errors.Is(err, importer.ErrKey)) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		f.Order = orderOf(tableID)
		return FillPart(ctx, shown, b.File.Format, f)
	})
}

// FillBook returns the workbook of a form, with its tables' rows and its details. fill is called for the main
// table, and then for the others of the manifest. If it returns nil for one of these, that sheet stays empty.
func FillBook(name Name, f form.Form, m workbook.Manifest, fill func(i int, tableID string, f form.Form) (*Part, error)) (*Draft, error) {
	f.Sheet = m.MainSheet
	main, err := fill(0, name.Table, f)
	if err != nil {
		return nil, err
	}

	d, data := &Draft{Parts: []*Part{main}, Outline: m.Outline}, main.File.Data
	for i, sheet := range m.Tables {
		part, err := fill(i+1, sheet.Table, form.NextTable(data, sheet))
		if err == nil && part == nil {
			data, err = name.kind().SkipGap(data)
		}
		if err != nil {
			return nil, fmt.Errorf("table %s: %w", sheet.Table, err)
		}
		if part != nil {
			d.Parts, data = append(d.Parts, part), part.File.Data
		}
	}
	if err := d.Reread(data); err != nil {
		return nil, err
	}
	if len(f.Details) == 0 {
		return d, nil
	}
	to, _ := m.Outline.With(f.Details, m.TableSheets())
	return d, d.Update(to, f.Details)
}
