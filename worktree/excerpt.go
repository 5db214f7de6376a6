package worktree

import (
	"context"

	"aergo/internal/pieces"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/worktree/disk"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// editsNear is like the method edits, but for a large file it tries to read only excerpts of the file and of
// its stored copy (see importer.Excerpts). The excerpts contain the user's edits and the given rows. The
// caller must handle importer.ErrExcerpt, and must not treat an excerpt's Data as the whole file.
func (cp *comparer) editsNear(ctx context.Context, name string, rows change.List) (*edits, error) {
	if e := cp.cache[name]; e != nil && (len(rows) == 0 || e.Copy.Rows != nil && !e.Copy.IsExcerpt()) {
		return e, nil
	}
	e, err := cp.compareExcerpts(ctx, name, rows)
	if err != nil { // comparing the whole files reports any real error
		return cp.edits(ctx, name)
	}
	cp.cache[name] = e
	return e, nil
}

// compareExcerpts is like the method compare, but reads only the relevant rows of the file and of its stored
// copy (see importer.Excerpts). It handles only edits of rows. It fails if the file has new columns or a
// changed form, or if the user has saved an older version over newer rows. The caller must then use compare.
func (cp *comparer) compareExcerpts(ctx context.Context, name string, rows change.List) (*edits, error) {
	if info, err := cp.disk.Stat(name); err == nil && !cp.contents.IsLarge(filename.Format(name), int(info.Size())) {
		return nil, importer.ErrExcerpt
	}
	w, e := cp.record.Files[name], &edits{}
	now, err := cp.disk.Stamp(name)
	isTouched := now != disk.Stamp{Bytes: w.Bytes, Time: w.Time}
	if err != nil || !isTouched && len(rows) == 0 || len(w.Wider)+len(w.Form.Tables)+len(cp.record.OtherTables(filename.Path(name))) > 0 {
		return nil, importer.ErrExcerpt
	}
	index := cp.contents.LoadIndex(w.Copy)
	if index == nil || !index.CanFind(rows) {
		return nil, importer.ErrExcerpt
	}

	if err := cp.record.LoadRowKeys(w); err != nil {
		return nil, err
	}
	cp.disk.WhenRead[filename.Path(name)] = now
	x, err := cp.cutExcerpts(name, index, rows)
	if err != nil {
		return nil, err
	}
	isSaved := x.IsEdited || isTouched && (w.Ahead != "" || w.MayHideCount())
	if !isSaved && len(rows) == 0 {
		return e, nil
	}
	if e.Table, err = cp.api.Open(ctx, w.Table); err != nil {
		return nil, err
	}
	if err := e.ReadCopyExcerpt(&w.View, x); err != nil || !isSaved {
		return e, err
	}

	if e, err = cp.compareWithCopy(ctx, name, e, x.File, false, true); err != nil {
		return nil, err
	}
	if e.readErr != nil || e.question != nil || len(e.unseen) > 0 || e.hasNewForm || e.hasOldForm || len(filetext.DroppedIn(e.Copy)) > 0 {
		return nil, importer.ErrExcerpt
	}
	return e, e.CheckExcerpts(x)
}

func (cp *comparer) cutExcerpts(name string, index *importer.Index, rows change.List) (*importer.Excerpts, error) {
	w := cp.record.Files[name]
	if index.Book != nil {
		data, err := cp.disk.Read(name)
		if err != nil {
			return nil, err
		}
		copied, err := cp.contents.Load(w.Copy)
		if err != nil {
			return nil, err
		}
		return index.CutBook(w.Reading, copied, data, rows)
	}

	all, err := cp.contents.LoadPieces(w.Copy)
	if err != nil || all == nil {
		return nil, importer.ErrExcerpt
	}
	text, err := cp.readText(name, index.Scale)
	if err != nil {
		return nil, err
	}
	return index.CutText(importer.StoredText{Pieces: all, Load: cp.contents.LoadPiece}, text, rows)
}

// readText returns a large working file with its pieces. One that has just been written equals the held
// text, which is much cheaper to confirm than to load and cut again.
func (cp *comparer) readText(name string, scale pieces.Scale) (pieces.Text, error) {
	if held := cp.contents.Held(); held.Data != nil && cp.disk.HasBytes(name, held.Data) {
		return held, nil
	}
	data, err := cp.disk.Read(name)
	if err != nil {
		return pieces.Text{}, err
	}
	return cp.contents.Cut(scale, data), nil
}

// expand takes data, an edited version of the file f, and returns the whole edited file. If f is an excerpt,
// which has only some of the file's rows, the omitted rows are added back, and next is data in parsed form.
// Otherwise next is zero. changes are those that data has, if its rows must get their hidden keys.
func expand(f importer.File, data []byte, changes change.List) (whole []byte, next importer.File, err error) {
	if !f.IsExcerpt() {
		return data, next, nil
	}
	if f, err = f.Expecting(changes); err != nil {
		return nil, next, err
	}
	if next, err = f.Revise(data); err != nil {
		return nil, next, err
	}
	whole, err = next.Whole()
	return whole, next, err
}

// indexFirstCopy builds the index of aergo's stored copy of a large new working file, so that importing the
// file's first edit costs no more than importing later edits.
func (cp *comparer) indexFirstCopy(ctx context.Context, w *record.File) {
	if w.Reading.CanIndex() && cp.contents.IsLarge(w.Reading.Format, int(w.Bytes)) && cp.contents.LoadIndex(w.Copy) == nil {
		_ = cp.readCopy(ctx, w, &edits{}) // the next command that needs the copy reports an error
	}
}
