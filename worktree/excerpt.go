package worktree

import (
	"context"

	"aergo/format/formats"
	"aergo/internal/pieces"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
)

// editsNear is like the method edits, but for a large file it tries to read only excerpts of the file and of
// its stored copy (see importer.Excerpts). The excerpts contain the user's edits and the given rows. The
// caller must handle importer.ErrExcerpt, and must not treat an excerpt's Data as the whole file.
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

// compareExcerpts is like the method compare, but reads only the relevant rows of the file and of its stored
// copy (see importer.Excerpts). It handles only edits of rows. It fails if the file has new columns or a
// changed form, or if the user has saved an older version over newer rows. The caller must then use compare.
func (t *Tree) compareExcerpts(ctx context.Context, name string, rows change.List) (*edits, error) {
	if info, err := t.stat(name); err == nil && !t.isLarge(formatOf(name), int(info.Size())) {
		return nil, importer.ErrExcerpt
	}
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
	if index.Book != nil {
		data, err := t.read(name)
		if err != nil {
			return nil, err
		}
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
	text, err := t.readText(name, index.Scale)
	if err != nil {
		return nil, err
	}
	return index.CutText(importer.StoredText{Pieces: all, Load: t.loadPiece}, text, rows)
}

// readText returns a large working file with its pieces. One that has just been written equals the held
// text, which is much cheaper to confirm than to load and cut again.
func (t *Tree) readText(name string, scale pieces.Scale) (pieces.Text, error) {
	if t.held.Data != nil && t.hasBytes(name, t.held.Data) {
		return t.held.Text, nil
	}
	data, err := t.read(name)
	if err != nil {
		return pieces.Text{}, err
	}
	return t.cut(scale, data), nil
}

// expand takes data, an edited version of the file f, and returns the whole edited file. If f is an excerpt,
// which has only some of the file's rows, the omitted rows are added back, and next is data in parsed form.
// Otherwise next is zero.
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

// isLarge reports whether a file of the given length is large enough that it pays to parse only excerpts of
// the file instead of all of it.
func (t *Tree) isLarge(formatName string, length int) bool {
	const inflation = 8
	if formats.HasForm(formatName) {
		length *= inflation
	}
	return t.scale.IsWorthCutting(length)
}

// indexFirstCopy builds the index of aergo's stored copy of a large new working file, so that importing the
// file's first edit costs no more than importing later edits.
func (t *Tree) indexFirstCopy(ctx context.Context, w *fileState) {
	if w.Rows == "" && w.Reading.CanIndex() && t.isLarge(w.Reading.Format, int(w.Bytes)) && t.loadIndex(w.Copy) == nil {
		_ = t.readCopy(ctx, w, &edits{}) // the next command that needs the copy reports an error
	}
}
