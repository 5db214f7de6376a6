package worktree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"aergo/format/form"
	"aergo/format/formats"
	"aergo/internal/hint"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// create writes a working file for the first time. An existing file is adopted if it matches the table, and
// is otherwise left alone.
func (wr *writer) create(ctx context.Context, out WriteResult) (WriteResult, error) {
	shown, w, err := wr.drafts.NewState(ctx, out.Path, out.Table)
	if err != nil {
		return out, err
	}
	if other := wr.record.TrackedSpelling(out.Path); other != "" {
		return out, fmt.Errorf("%w: this disk takes it for %s; rename one of them", filetext.ErrPath, other)
	}
	data, err := wr.disk.Read(out.Path)
	if err == nil && !wr.drafts.MatchesTable(ctx, w, shown, data) {
		return out, fmt.Errorf("%w: another file of that name already exists", ErrUntracked)
	}
	if err == nil {
		return out, wr.record.Add(out.Path, w, data)
	}
	out.Created = true
	err = wr.writeFromTable(ctx, &out, w, shown)
	return out, err
}

// writeFromTable writes a whole working file from its table, and stores w as the clone's record of that file.
func (wr *writer) writeFromTable(ctx context.Context, out *WriteResult, w *record.File, shown *importer.Table) error {
	file, err := wr.drafts.FirstFile(ctx, out.Path, w, shown)
	out.Rows, out.Notes = file.Rows, append(out.Notes, file.Notes...)
	if err != nil {
		return err
	}
	if err := wr.disk.Root.MkdirAll(path.Dir(out.Path), 0o755); err != nil {
		return err
	}
	if err := wr.disk.Write(out.Path, file.Data); err != nil {
		return err
	}

	wr.record.Forget(out.Path)
	out.isBare = wr.contents.IsLarge(w.Reading.Format, len(file.Data)) && w.Reading.IsText() && !mayHaveGuards(file.Data)
	if file.Book == nil {
		return wr.record.Add(out.Path, w, file.Data)
	}
	shared, err := wr.tracking.Details(ctx, out.Path)
	file.Book.Share(wr.tracking.FormDigest(out.Path), shared)
	return errors.Join(err, wr.drafts.Record(file.Book))
}

// mayHaveGuards reports whether a cell of a CSV file may begin with a sign that keeps a spreadsheet from
// converting it. Such a cell may be read as another text, and then be written differently.
func mayHaveGuards(data []byte) bool {
	for rest := data; ; {
		i := bytes.IndexByte(rest, '\'')
		if i < 0 {
			return bytes.Contains(data, []byte(`="`))
		}
		if i == 0 || bytes.IndexByte([]byte(",\t\r\n\" "), rest[i-1]) >= 0 {
			return true
		}
		rest = rest[i+1:]
	}
}

// hasNewKeyColumn reports whether a table's key has a column that was added after the stored copy of its file
// was made, such as a serial column or a generated key. The rows of that copy then cannot be matched with the
// table's rows.
func (cp *comparer) hasNewKeyColumn(ctx context.Context, w *record.File) bool {
	schema, _ := cp.api.Schema(ctx, w.Table, "") // reading the rows later reports any error
	return schema != nil && len(w.Columns) > 0 && slices.ContainsFunc(schema.Key, func(name string) bool {
		c, isStated := schema.Column(name)
		return isStated && w.Columns[c.Field()] == "" && w.Columns.Reversed()[name] == ""
	})
}

// recreate writes a file again as a new clone would get it, unless it has edits.
func (wr *writer) recreate(ctx context.Context, out WriteResult) (WriteResult, error) {
	main := filename.Path(out.Path)
	for _, name := range wr.record.WithOtherTables(main) {
		w := wr.record.Files[name]
		_, isEdited, err := wr.record.ReadIfTouched(name, w)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return out, err
		}
		if w.IsPrivate && err == nil {
			return out, hint.With(fmt.Errorf("%w that no commit has, and table %s has another key now", ErrEdited, out.Table),
				"move the file out of the folder, run aergo restore FILE, and copy your own sheets into the new file")
		}
		if isEdited {
			return out, hint.With(fmt.Errorf("%w, and table %s has another key now", ErrEdited, out.Table),
				"note your edits, delete the file, run aergo restore FILE, and repeat the edits")
		}
	}

	shown, w, err := wr.drafts.NewState(ctx, main, wr.record.Files[main].Table)
	if err != nil {
		return out, err
	}
	written := WriteResult{Path: main}
	err = wr.writeFromTable(ctx, &written, w, shown)
	out.Rows, out.Notes = written.Rows, written.Notes
	return out, err
}

// Messages that tell the user whether a working file has been given the form that all clones share.
const (
	keepsOwnForm   = "kept your formatting, although others have changed it; to choose, run aergo add FILE --form mine, or --form theirs"
	waitsForEdits  = "others have changed the formatting; the file will be updated once you add its edits"
	formDoesNotFit = "kept your formatting, since the shared formatting does not fit: %v"
	hasSharedForm  = "updated to the new shared formatting"
)

// applySharedForm rewrites a file, which already has its table's rows, in the layout ([form.Form]) that other
// clones have shared. It does nothing while the file has unstaged edits, or a conflicting layout of its own.
// A CSV file gets its layout from applyLayout instead.
func (wr *writer) applySharedForm(ctx context.Context, out *WriteResult) error {
	w := wr.record.Files[out.Path]
	if w != nil && filename.IsWorkbook(out.Path) {
		return wr.applySharedBook(ctx, out, w)
	}
	if w == nil || formats.IsSeparated(filename.Format(out.Path)) || !wr.tracking.HasNewerForm(out.Path, w) {
		return nil
	}
	e, err := wr.comparer.editsWithCopy(ctx, out.Path)
	switch {
	case err != nil:
		return err
	case e.hasNewForm:
		out.Notes = append(out.Notes, keepsOwnForm)
		return nil
	case e.hasEdits(w) || e.hasOldForm:
		out.Notes = append(out.Notes, waitsForEdits)
		return nil
	}

	now := *w // the record stays as it is unless the file is written
	c, _, err := wr.drafts.FillShared(ctx, out.Path, &now, e.Table)
	if err != nil {
		w.Form.Shared = wr.tracking.FormDigest(out.Path) // so that the note is shown only once
		out.Notes = append(out.Notes, fmt.Sprintf(formDoesNotFit, err))
		return ctx.Err()
	}
	d := form.Compare(e.Copy.File, c.File, e.Copy.Names, c.Names)
	now.Form = record.Form{Shared: wr.tracking.FormDigest(out.Path)}
	if !wr.cause.Discards { // otherwise the user discarded the old form, and may make it again
		now.Form.Replaced = d.Before
	}
	if !d.Changed {
		w.Form.Shared = now.Form.Shared
		return nil
	}
	now.Past = nil // past copies have the old form
	if err := wr.record.WriteWithCopy(out.Path, &now, c.Data, c.Data); err != nil {
		return err
	}
	*w, out.Notes = now, append(out.Notes, hasSharedForm)
	return nil
}
