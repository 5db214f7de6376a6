package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"aergo/format"
	"aergo/format/document"
	"aergo/format/findkey"
	"aergo/format/formats"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// adopt makes an existing file a working file, as if its table had just been written into it.
func (t *Tree) adopt(ctx context.Context, name, tableName string) error {
	shown, w, err := t.drafts.NewState(ctx, name, tableName)
	if err != nil {
		return err
	}
	data, _, err := t.drafts.BareFile(ctx, w, shown)
	if err != nil {
		return err
	}
	if w.Copy, err = t.contents.Put(data); err == nil {
		t.record.Files[name] = w
	}
	return err
}

// trackNew turns an untracked file into a working file. aergo has stored no earlier version of the file, so
// the file is imported without a base to compare it with.
func (t *Tree) trackNew(ctx context.Context, p *plan, req Request) error {
	file, err := t.importFile(ctx, &p.StageResult, req, false)
	if err != nil {
		return err
	}
	isPrivate := t.Sharing.private[filename.Path(p.Path)]
	if !filename.IsOtherTable(p.Path) {
		p.noteSheets(file, req.readingOf(p.Path).Sheet)
	}
	if p.oldTable != "" {
		p.Notes = append(p.Notes, fmt.Sprintf("table %s keeps its rows, but %s no longer shows them", p.oldTable, p.Path))
	}
	p.formSide = tracking.Mine // the import has stored the file's form

	shown, w, err := t.drafts.NewState(ctx, p.Path, p.Table)
	if err != nil {
		return err
	}
	w.Reading, w.Shows = file.reading, journal.Position{}
	if err := anchorLastRow(&w.Reading, file.data); err != nil {
		return err
	}
	if err := t.record.StoreTableKeys(ctx, w, shown, file.data); err != nil {
		return err
	}
	t.record.Files[p.Path], p.state = w, w
	if p.Made {
		p.MayCount = likelyCounters(shown)
	}
	if err := t.recordStaged(ctx, p.Path, w, file.data, p.Made); err != nil {
		return err
	}
	t.newTexts.noteCopy(p.Path, w.Copy)
	if filename.IsOtherTable(p.Path) && !isPrivate {
		if err := t.forms.stageFirstLayout(ctx, p); err != nil {
			return err
		}
	}
	if err := t.tracking.Reread(ctx, p.Path); err != nil {
		return err
	}
	if err := t.untrackMoved(ctx, p); err != nil {
		return err
	}
	if isPrivate {
		if err := (sharer{t}).publish(ctx, p); err != nil {
			return err
		}
	}

	_, err = t.newWriter(Cause{}).write(ctx, p.Path, p.Table) // add the table's rows that the file lacks
	return err
}

// importedFile is a file as an import has read it.
type importedFile struct {
	data    []byte
	reading ReadSettings
	result  repo.ImportResult
}

// importFile imports a file into its table and tracks it. With dryRun it only checks that the import would
// succeed.
func (t *Tree) importFile(ctx context.Context, out *StageResult, req Request, dryRun bool) (file importedFile, err error) {
	out.Table, file.reading = cmp.Or(req.Table, out.Table, filename.Table(out.Path)), req.readingOf(out.Path)
	if file.data, err = t.newTexts.read(out.Path); errors.Is(err, fs.ErrNotExist) {
		return file, fmt.Errorf("%s: %w", out.Path, fs.ErrNotExist)
	} else if err != nil {
		return file, err
	}
	file.reading.Encoding = format.VersionEncoding(file.data, file.reading.Encoding) // as for its later versions
	if !req.AsIs && !filename.IsWorkbook(out.Path) {
		if err := format.CheckOneEncoding(file.data, file.reading.Encoding, nil); err != nil {
			return file, &ReadError{Path: out.Path, Table: out.Table, Err: err}
		}
	}
	schema, err := t.api.Schema(ctx, out.Table, "")
	if err != nil && !errors.Is(err, repo.ErrNoTable) {
		return file, err
	}
	out.Made = !importer.HasKey(schema)
	if out.Made && len(req.Key) > 0 {
		if err := file.findSheet(req.Key); err != nil {
			return file, fmt.Errorf("%s: %w", out.Path, err)
		}
		out.Key = req.Key
	}

	importReq := file.reading.Request()
	importReq.Table, importReq.Key, importReq.Types = out.Table, req.Key, map[string]value.Type{}
	importReq.AddColumns, importReq.DeleteMissing, importReq.DryRun, importReq.IsKeyGuessed = true, req.AsIs, dryRun, req.IsKeyGuessed
	importReq.MaxRemoved = new(100)
	if filename.HasTrackingRow(out.Path) && !t.Sharing.private[out.Path] {
		importReq.File = out.Path
	}
	for _, c := range schema.Copy().Columns {
		if req.AsIs && slices.Contains(schema.Key, c.Name) { // take keys literally, with or without zeros
			importReq.Types[c.Name] = c.Type
		}
	}
	maps.Copy(importReq.Types, req.Types)
	if !req.AsIs && !t.contents.IsInMemory() {
		if importReq.Erased, err = ReadErased(ctx, t.api.API, t.repository, out.Table); err != nil {
			return file, err
		}
	}
	done, err := t.api.Import(ctx, bytes.NewBuffer(file.data), importReq)
	if errors.Is(err, repo.ErrColumns) && out.Made && len(req.Key) == 0 { // existing rows already have keys
		return file, fmt.Errorf("%s: %w", out.Path, ErrKey)
	} else if err != nil {
		return file, &ReadError{Path: out.Path, Table: out.Table, Err: err, IsNewTable: out.Made}
	}

	file.result, file.reading.LastRow = done, cmp.Or(done.LastRow, file.reading.LastRow)
	if done.FoundKey != "" {
		out.Key, out.KeyFound, file.reading.Sheet = []string{done.FoundKey}, !document.IsWhole(done.Sheet), done.Sheet
	}
	out.Added, out.Changed, out.Removed, out.Transactions, out.Notes = done.Added, done.Changed, done.Removed, done.Transactions, done.Notes
	if out.Made && importReq.File != "" && filename.IsText(out.Path) && !req.asksForRows() && isProse(file.data) {
		out.Notes = append(out.Notes, "it was read as a table; to track it by lines instead, run aergo undo, and then aergo add --plain")
	}
	out.addSummary(done.PendingSummary)
	return file, nil
}

// findSheet selects the workbook's sheet that has the key's columns, if exactly one has them.
func (f *importedFile) findSheet(key []string) error {
	headings, err := formats.Headings(f.reading.Format, f.data)
	headings = slices.DeleteFunc(headings, func(h formats.Heading) bool {
		return slices.ContainsFunc(key, func(name string) bool { return !slices.Contains(h.Texts, name) })
	})
	if len(headings) == 1 && f.reading.Sheet == "" {
		f.reading.Sheet = headings[0].Sheet
	}
	return err
}

// likelyCounters returns the columns of a new table that seem to be counters.
func likelyCounters(t *importer.Table) (names []string) {
	// In a table without a key, such as a bank statement, a balance is a recorded value and not a counter.
	if hiddenkey.Is(t.Schema.Key) {
		return nil
	}
	for _, c := range t.Schema.Columns {
		if c.Type.IsNumber() && !c.Counter && !slices.Contains(t.Schema.Key, c.Name) && findkey.IsCount(c.Name) {
			names = append(names, c.Name)
		}
	}
	return names
}

// noteSheets adds notes on what happens to the sheets of a workbook that has several. namedSheet is the sheet
// that the user has named, if any.
func (out *StageResult) noteSheets(file importedFile, namedSheet string) {
	if sheets, err := formats.Headings(file.reading.Format, file.data); err != nil || len(sheets) < 2 {
		return
	}
	if namedSheet == "" && file.reading.Sheet != "" {
		out.Notes = append(out.Notes,
			fmt.Sprintf("the table is on sheet %q; to use another sheet, run aergo undo, then aergo add FILE --sheet NAME", file.reading.Sheet))
	}
	if !filename.IsExternal(out.Path) {
		out.Notes = append(out.Notes, "to track another sheet too, run aergo add FILE --sheet NAME")
	}
}

// untrackMoved stops tracking a missing working file if the file out.Path now holds the same table, which
// means that the file was moved.
func (t *Tree) untrackMoved(ctx context.Context, out *plan) error {
	sharers := slices.DeleteFunc(sortedPaths(out.tracked), func(name string) bool { return out.tracked[name] != out.Table })
	for _, name := range sharers {
		if name == out.Path || filename.IsOtherTable(name) || t.record.Files[name] == nil || !t.disk.IsMissing(name) {
			continue
		}
		if !filename.IsExternal(name) {
			if _, err := t.api.Apply(ctx, record.AddOperation, [][]table.Spec{{importer.TrackingDel(name)}}); err != nil {
				return err
			}
		}
		t.record.Forget(name)
		out.Notes = append(out.Notes, fmt.Sprintf("%s now holds table %s, replacing %s, which no longer exists", out.Path, out.Table, name))
	}
	return nil
}
