package worktree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/format/formats"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/filetext"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// A workbook may hold several tables, each on a sheet. The first that was added is the main table, and is
// tracked under the file's name. Each additional table is tracked as a separate working file, with a name
// like shop.xlsx:orders and its own [record.File]. So its edits, conflicts and versions are found as for any
// file. Three things tie the tables together:
//
//   - The main table's form is the form of the whole workbook, and lists the additional tables
//     (workbook.Manifest). These have no rows in the table of tracked files.
//   - Writing one table changes the file for all tables, so the other tables take the new content as their
//     stored copy of the file (followWrite). If the edits of only one table are added, the stored copies
//     differ, but each copy has the right rows for its own table.
//   - All tables are renamed, owned and untracked together with the file.

// stageTables imports the edits of the named working files, as the method stage does, but also handles
// workbooks with several tables. A workbook's name selects all its tables, unless the request names one table
// or sheet. A named sheet that holds no table yet becomes a new table.
func (t *Tree) stageTables(ctx context.Context, names []string, req Request) ([]StageResult, error) {
	if len(names) == 1 && filename.HasTrackingRow(names[0]) && filename.IsWorkbook(names[0]) &&
		t.record.Files[names[0]] != nil && !req.TakeOver {
		name, err := t.chooseTable(ctx, names[0], &req)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", names[0], err)
		}
		if name != "" && t.record.Files[name] == nil {
			return t.addTable(ctx, name, req)
		}
		if name != "" {
			return t.stage(ctx, []string{name}, req)
		}
	}

	var all []string
	for _, name := range names {
		all = append(all, name)
		if req.Drops || req.Unasked || req.TakeOver || req.Reading != nil || len(req.Key) > 0 {
			continue
		}
		others, err := t.comparer.openOtherTables(ctx, name)
		if err != nil {
			return nil, err
		}
		all = append(all, lists.Map(others, func(other sheetTable) string { return other.name })...)
	}
	return t.stage(ctx, withoutRepeats(all), req)
}

// chooseTable finds the table of a workbook that req selects, by its table name or by its sheet. It returns
// the name under which that table is tracked as a working file, possibly a new name. It returns "" if req
// names neither a table nor a sheet. If that working file already uses the sheet, it removes the sheet from
// req.
func (t *Tree) chooseTable(ctx context.Context, path string, req *Request) (string, error) {
	names := t.record.WithOtherTables(path)
	named := slices.Index(t.record.TablesOf(names), req.Table)
	sheet := req.readingOf(path).Sheet
	if sheet == "" && named < 0 {
		return "", nil
	}
	data, err := t.disk.Read(path)
	if sheet == "" || err != nil || named < 0 && t.comparer.lostSheet(ctx, path) != nil {
		return names[max(named, 0)], nil //nolint:nilerr // a missing file is written again
	}

	for i, name := range names {
		e := &edits{}
		if t.comparer.readCopy(ctx, t.record.Files[name], e) != nil { // its table is gone, and the file may recreate it
			if i == 0 || i == named {
				return name, nil
			}
			continue
		}
		own, err := e.Copy.FollowSheet(data)
		if err != nil || own != sheet {
			continue
		}
		if req.Table != "" && i != named {
			return "", hint.With(fmt.Errorf("%w: its sheet %q already holds table %s", filetext.ErrPath, sheet, t.record.Files[name].Table),
				"to use it for another table, first run aergo add --untrack FILE")
		}
		reading := *req.Reading
		reading.Sheet, req.Reading = "", &reading
		return name, nil
	}
	if named >= 0 { // the table moves to that sheet
		return names[named], nil
	}
	req.Table = cmp.Or(req.Table, filename.Table(sheet+"."))
	if slices.Contains(t.record.TablesOf(names), req.Table) {
		return "", hint.With(fmt.Errorf("%w: another of its sheets already holds table %s", filetext.ErrPath, req.Table),
			"choose another name with --table NAME")
	}
	return path + filename.TableSeparator + req.Table, nil
}

// addTable creates a table from a further sheet of a workbook that is already tracked. It first records the
// workbook's edits, so that the form stored in the repository matches the file's form.
func (t *Tree) addTable(ctx context.Context, name string, req Request) ([]StageResult, error) {
	path := filename.Path(name)
	requests := append([]Request{req}, req.MoreSheets...)
	names, err := t.checkNewSheets(ctx, name, requests)
	if err != nil {
		return nil, err
	}
	if err := t.forms.checkFormIsCurrent(ctx, path); err != nil && !t.Sharing.private[path] {
		return nil, err
	}

	out, err := t.stageTables(ctx, []string{path}, Request{})
	out = slices.DeleteFunc(out, func(r StageResult) bool { return r.Transactions == 0 })
	if err != nil {
		return out, err
	}
	var added []StageResult
	for i, name := range names {
		staged, err := t.stage(ctx, []string{name}, requests[i])
		if err != nil {
			return out, err
		}
		added = append(added, staged...)
	}
	if err := t.owner.SaveRecord(); err != nil { // after a crash, the next add of the file completes its form
		return out, err
	}
	shared, err := t.stage(ctx, []string{path}, Request{})
	for i := range shared {
		added[0].Transactions += shared[i].Transactions
	}
	return append(out, added...), err
}

// checkNewSheets returns the names under which the sheets of some requests will be tracked, if each can
// become a new table. first is that of the first request.
func (t *Tree) checkNewSheets(ctx context.Context, first string, requests []Request) (names []string, err error) {
	for i := range requests {
		name := first
		if i > 0 {
			if name, err = t.chooseTable(ctx, filename.Path(first), &requests[i]); err != nil {
				return nil, err
			}
		}
		if name == "" || t.record.Files[name] != nil {
			return nil, fmt.Errorf("%s: %w: table %s needs a sheet of its own", filename.Path(first), filetext.ErrPath, requests[i].Table)
		}
		if _, err := t.importFile(ctx, &StageResult{Path: name}, requests[i], true); err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return names, nil
}

// untrackTable stops tracking a table of a workbook other than its main table. The table's sheet becomes an
// ordinary sheet, in all clones.
func (t *Tree) untrackTable(ctx context.Context, name string) error {
	path := filename.Path(name)
	if err := t.forms.checkFormIsCurrent(ctx, path); err != nil && !t.record.IsPrivate(path) {
		return err
	}
	if err := (sharer{t}).decide(ctx, []string{path}, Request{}); err != nil {
		return err
	}
	t.record.Forget(name)
	delete(t.comparer.cache, path)
	_, err := t.stageTables(ctx, []string{path}, Request{})
	return err
}

// findEdits finds the user's edits in a file, as Edits.Find does. If the table's sheet is missing, it checks
// whether the sheet has been renamed, and tries again with the new name.
func (e *edits) findEdits(w *record.File, r ReadSettings, data []byte, asIs bool) error {
	findErr := e.Find(&w.View, r, data, asIs)
	if formats.MayBeDocument(r.Format) && e.isSheetGone(data, findErr) && e.followMember(w, r, data, asIs) {
		return nil
	}
	if !errors.Is(findErr, format.ErrSheet) || !formats.HasForm(r.Format) {
		return findErr
	}
	sheet, err := e.Copy.FollowSheet(data)
	if err != nil || sheet == r.Sheet {
		return findErr
	}
	r.Sheet = sheet
	return e.Find(&w.View, r, data, asIs)
}

// OtherTablesOf returns the tables that the workbook at an absolute path shows besides its main one.
func (t *Tree) OtherTablesOf(ctx context.Context, absolute string) ([]string, error) {
	name, err := t.Path(absolute)
	if err != nil {
		return nil, nil //nolint:nilerr // no working file can be there
	}
	err = t.finder.detectRenames(ctx)
	return t.record.TablesOf(t.record.OtherTables(name)), err
}
