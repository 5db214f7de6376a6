package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/ops/importer"
	"aergo/table"
	"aergo/table/value"
)

// layoutState is what is remembered of a file's layout: the order of its rows and its spelling.
//
// Staging stores how a file departs from the shared layout, and writing gives the file that layout. The bytes
// of a file without edits therefore follow from the repository alone, and are the same in all clones.
type layoutState struct {
	importer.Adoption
	// Shared is the digest of the shared layout that the content named Copy has.
	Shared string `json:"shared,omitempty"`
	Copy   string `json:"copy,omitempty"`
}

// firstNameField of a renamed file's row in the table of tracked files has the path that the file was added
// under. Its layout stays under that path.
const firstNameField = "added_as"

func (t *Tree) firstName(name string, w *fileState) string {
	if main := t.record.Files[pathOf(name)]; main != nil && isOtherTable(name) {
		name, w = pathOf(name), main
	}
	enc, _ := table.Lookup(t.trackingRows[name], firstNameField)
	first, _ := value.AsText(enc)
	return cmp.Or(string(first), w.RenamedFrom, name)
}

// layoutOf reads the shared layout of a file.
func (t *Tree) layoutOf(ctx context.Context, name string, w *fileState) (*importer.Layout, error) {
	all, err := importer.ReadLayouts(ctx, t.api)
	return all.Of(w.Table, t.firstName(name, w)), err
}

// hasLayout reports whether the file's copy is in a layout.
func (w *fileState) hasLayout(l *importer.Layout) bool {
	return w.Layout.Copy == w.Copy && w.Layout.Shared == l.Digest()
}

// hasNewLayout reports whether a file whose layout is shared has other bytes than its copy.
func (e *edits) hasNewLayout(name string) bool {
	return e.File.Rows != nil && !isExternal(name) && importer.HasLayout(e.File.Format, e.Table.Edition) &&
		!bytes.Equal(e.File.Data, e.Copy.Data)
}

// isReordered reports whether the user has moved rows of a file whose order is shared.
func (e *edits) isReordered(name string) bool {
	return e.hasNewLayout(name) && len(e.unseen) == 0 && e.IsReordered()
}

// planLayout adds the transactions that share the layout of a file that was edited, or for which the user
// has stated an encoding or the like.
func (t *Tree) planLayout(ctx context.Context, p *plan, e *edits, req Request) error {
	if !e.hasNewLayout(p.Path) && (req.Reading == nil || isExternal(p.Path)) {
		return nil
	}
	if err := t.readCopy(ctx, p.written, e); err != nil || !importer.HasLayout(e.Copy.Format, e.Table.Edition) {
		return err
	}
	if added, _, _ := e.Changes.Count(); added == 0 && len(e.unseen) > 0 { // the rest of its layout is outdated
		return nil
	}
	l, err := t.layoutOf(ctx, p.Path, p.written)
	if err != nil {
		return err
	}
	edit := importer.LayoutEdit{
		Schema: e.Table.Schema, File: e.File, Copy: e.Copy, Adoption: p.written.Layout.Adoption,
		IsCurrent: p.written.hasLayout(l), IsStale: len(e.unseen) > 0 || e.hasOldForm,
	}
	if e.File.Rows == nil {
		edit.File = e.Copy
	}
	all, err := l.Transactions(ctx, edit)
	p.transactions, p.Transactions = append(p.transactions, all...), p.Transactions+uint64(len(all))
	p.Order = e.isReordered(p.Path)
	p.hasLayout = edit.IsCurrent && !edit.IsStale && !p.isBehind && len(e.Fresh) == 0
	return err
}

// recordStagedLayout shares the layout of a new file. It also spares the next write a look at a file that has
// just given the shared layout its own.
func (t *Tree) recordStagedLayout(ctx context.Context, p *plan) error {
	w := p.written
	if !p.hasLayout && !p.Tied || isExternal(p.Path) || !formats.CanReorder(formatOf(p.Path)) {
		return nil
	}
	if p.Tied {
		if err := t.shareFirstLayout(ctx, p); err != nil {
			return err
		}
	}
	l, err := t.layoutOf(ctx, p.Path, w)
	if err == nil && (p.hasLayout || p.Made) {
		w.Layout.Shared, w.Layout.Copy = l.Digest(), w.Copy
	}
	return err
}

// shareFirstLayout follows the import of a file. After a crash in between, the file keeps its own layout like
// one that an earlier release has added.
func (t *Tree) shareFirstLayout(ctx context.Context, p *plan) error {
	w, e := p.written, &edits{}
	if err := t.readCopy(ctx, w, e); err != nil || !importer.HasLayout(e.Copy.Format, e.Table.Edition) {
		return err
	}
	l, err := t.layoutOf(ctx, p.Path, w)
	if err != nil {
		return err
	}
	all, err := l.Transactions(ctx, importer.LayoutEdit{Schema: e.Table.Schema, File: e.Copy})
	if err == nil && len(all) > 0 {
		_, err = t.api.Apply(ctx, addOperation, all)
	}
	if err != nil {
		return err
	}
	p.Transactions += uint64(len(all))
	w.Layout.Adoption = importer.Adoption{Order: true, Spelling: true}
	return nil
}

// applyLayout gives a file that has its table's rows the shared layout. It waits while the file has edits.
func (t *Tree) applyLayout(ctx context.Context, out *WriteResult, layouts *importer.Layouts) error {
	w := t.record.Files[out.Path]
	if w == nil || isExternal(out.Path) || !formats.CanReorder(formatOf(out.Path)) {
		return nil
	}
	l := layouts.Of(w.Table, t.firstName(out.Path, w))
	if w.hasLayout(l) {
		return nil
	}
	e, err := t.edits(ctx, out.Path)
	if err != nil || e.missing || e.fault != nil || e.File.Rows != nil && !bytes.Equal(e.File.Data, e.Copy.Data) {
		return err
	}
	if err := t.readCopy(ctx, w, e); err != nil || !importer.HasLayout(e.Copy.Format, e.Table.Edition) {
		return err
	}

	now := *w // the record stays as it is unless the file is written
	data, err := t.arrange(ctx, out.Path, &now, l, e)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		now = *w
		out.Notes = append(out.Notes, fmt.Sprintf("it keeps its order and spelling, since the shared ones do not fit: %v", err))
	case !bytes.Equal(data, e.Copy.Data):
		if err := t.store(out.Path, &now, data, data); err != nil {
			return err
		}
		out.Rearranged = true
	}
	now.Layout.Shared, now.Layout.Copy = l.Digest(), now.Copy
	*w = now
	return nil
}

// arrange returns a file's copy in the shared layout, and records in w how to read it. Notes come from others
// and are merged blindly, so it checks that the result still has the copy's rows.
func (t *Tree) arrange(ctx context.Context, name string, w *fileState, l *importer.Layout, e *edits) ([]byte, error) {
	a, err := l.Arrange(ctx, e.Copy, e.Table.Schema, w.Layout.Adoption, t.sharedColumns(ctx, name, w, e.Table.Schema))
	w.Layout.Adoption = a.Adoption
	if err != nil || bytes.Equal(a.Data, e.Copy.Data) {
		return a.Data, err
	}

	w.Reading = a.Reading
	if e.Copy.HidesKey() {
		if w.Reading.Known, err = keyless.SnapshotInOrder(e.Copy.Rows, a.Order); err != nil {
			return nil, err
		}
	}
	arranged, err := w.ReadOwn(e.Table, a.Data)
	if err != nil {
		return nil, err
	}
	differ, err := importer.Between(e.Copy, arranged)
	if err == nil && (len(differ) > 0 || len(arranged.UnknownTo(e.Table.Schema)) > len(e.Copy.UnknownTo(e.Table.Schema)) ||
		a.Reading.IsText() && len(arranged.Names) != len(e.Copy.Names)) {
		err = errors.New("it would be read with other values")
	}
	if err != nil {
		return nil, err
	}
	return a.Data, t.storeRowKeys(w, arranged)
}

// sharedColumns returns the fields in the order that a new clone's file has, or nil if the file does not have
// the shared form. Columns that two people have added at once would otherwise stay in two orders.
func (t *Tree) sharedColumns(ctx context.Context, name string, w *fileState, schema *table.Schema) (fields []string) {
	f, err := t.formOf(ctx, name)
	if err != nil || w.Form.Shared != t.sharedForm(name) {
		return nil
	}
	for _, column := range f.Columns {
		fields = append(fields, cmp.Or(f.Fields[column], column))
	}
	for _, c := range format.SchemaColumns(schema) {
		column, _ := schema.Column(c.Name)
		switch field := column.Field(); {
		case slices.Contains(fields, field):
		case field != c.Name && strings.HasPrefix(field, c.Name): // it is back after a drop, and keeps its place
			return nil
		default:
			fields = append(fields, field)
		}
	}
	return fields
}
