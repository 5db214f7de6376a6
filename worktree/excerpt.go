package worktree

import (
	"context"

	"aergo/format/formats"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
)

// editsNear is like edits, but for a large file it tries to read only excerpts of the file and its copy (see
// importer.Excerpts), which contain the edits and the given rows. The caller must handle importer.ErrExcerpt,
// and must not treat an excerpt's Data as the whole file.
func (t *Tree) editsNear(ctx context.Context, name string, rows change.List) (*edits, error) {
	if e := t.editsCache[name]; e != nil && (len(rows) == 0 || e.Copy.Rows != nil && !e.Copy.IsExcerpt()) {
		return e, nil
	}
	e, err := t.compareExcerpts(ctx, name, rows)
	if err != nil { // comparing the whole files reports any real error
		return t.edits(ctx, name)
	}
	t.editsCache[name] = e
	return e, nil
}

// compareExcerpts is compare for excerpts. It handles only edits of rows. For new columns, changes of the
// form, and files that were saved over newer rows it fails, and the caller must use compare.
func (t *Tree) compareExcerpts(ctx context.Context, name string, rows change.List) (*edits, error) {
	w, e := t.record.Files[name], &edits{}
	now, err := t.stamp(name)
	isTouched := now != Stamp{w.Bytes, w.Time}
	if err != nil || !isTouched && len(rows) == 0 || len(w.Wider)+len(w.Form.Tables)+len(t.otherTables(pathOf(name))) > 0 {
		return nil, importer.ErrExcerpt
	}
	index := t.loadIndex(w.Copy)
	if index == nil || !index.CanFind(rows) {
		return nil, importer.ErrExcerpt
	}

	t.readStamps[pathOf(name)] = now
	x, err := t.cutExcerpts(name, index, rows)
	if err != nil {
		return nil, err
	}
	isSaved := x.IsEdited || isTouched && w.Ahead != ""
	if !isSaved && len(rows) == 0 {
		return e, nil
	}
	if e.Table, err = t.table(ctx, w.Table); err != nil {
		return nil, err
	}
	if err := e.ReadCopyExcerpt(&w.View, x); err != nil || !isSaved {
		return e, err
	}

	if e, err = t.compareWithCopy(ctx, name, e, x.File, false, true); err != nil {
		return nil, err
	}
	if e.readErr != nil || len(e.unseen) > 0 || e.hasNewForm || e.hasOldForm || len(droppedIn(e.Copy)) > 0 {
		return nil, importer.ErrExcerpt
	}
	return e, e.CheckExcerpts(x)
}

func (t *Tree) cutExcerpts(name string, index *importer.Index, rows change.List) (*importer.Excerpts, error) {
	w := t.record.Files[name]
	data, err := t.read(name)
	if err != nil {
		return nil, err
	}
	if index.Book != nil {
		copied, err := t.loadContent(w.Copy)
		if err != nil {
			return nil, err
		}
		return index.CutBook(w.Reading.Format, copied, data, rows)
	}

	all, err := t.loadPieceList(w.Copy)
	if err != nil || all == nil {
		return nil, importer.ErrExcerpt
	}
	return index.CutText(importer.StoredText{Pieces: all, Load: t.loadPiece}, data, rows)
}

// expand returns the whole file for data, an edited version of f, which may be an excerpt. If f is an
// excerpt, next is the parsed data; otherwise it is zero.
func expand(f importer.File, data []byte) (whole []byte, next importer.File, err error) {
	if !f.IsExcerpt() {
		return data, next, nil
	}
	if next, err = f.Revise(data); err != nil {
		return nil, next, err
	}
	whole, err = next.Whole()
	return whole, next, err
}

// isLarge reports whether a file of the given length is large enough for excerpts to pay off.
func (t *Tree) isLarge(formatName string, length int) bool {
	const inflation = 8
	if formats.HasForm(formatName) {
		length *= inflation
	}
	return t.scale.IsWorthCutting(length)
}

// indexFirstCopy indexes the copy of a large new working file, so that its first edit costs no more than
// later ones.
func (t *Tree) indexFirstCopy(ctx context.Context, w *fileState) {
	if w.Rows == "" && w.Reading.CanIndex() && t.isLarge(w.Reading.Format, int(w.Bytes)) && t.loadIndex(w.Copy) == nil {
		_ = t.readCopy(ctx, w, &edits{}) // the next command that needs the copy reports an error
	}
}
