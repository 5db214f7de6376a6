package worktree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/docversion"
	"aergo/format/formats"
	"aergo/internal/hint"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/repo/editions"
)

// A workbook may hold several tables, each on a sheet. The first that was added is the main table, and has
// the file's name. Each of the others is a working file of its own, named like shop.xlsx:orders, with its own
// record: so edits, conflicts and versions are found for it as for any file. Three things tie them together:
//
//   - The main table's form is that of the whole workbook, and lists the others (workbook.Manifest). They
//     have no rows in the table of tracked files.
//   - A write for one table changes the bytes for all, so the others take the new content as their copy
//     (followWrite). If one table is staged alone the copies differ, but each has its own table's rows.
//   - They are renamed, owned and forgotten with the file.

// tableSeparator stands between the path of a workbook and the name of a table. No shared path contains it.
const tableSeparator = ":"

// pathOf returns the file path in a working file's name, without the suffix that names a workbook's other
// table.
func pathOf(name string) string {
	path, _, _ := strings.Cut(name, tableSeparator)
	if path == name || isExternal(name) || !formats.HasForm(formatOf(path)) {
		return name
	}
	return path
}

func isWorkbook(name string) bool { return formats.HasForm(formatOf(name)) }

// isOtherTable reports whether a name is that of a workbook's table besides the main one.
func isOtherTable(name string) bool { return pathOf(name) != name }

// hasTrackingRow reports whether a file has a row in the table of tracked files, which holds its form.
func hasTrackingRow(name string) bool { return !isExternal(name) && !isOtherTable(name) }

// otherTables returns the sorted names of the working files that a workbook holds besides its main table.
func (t *Tree) otherTables(path string) (names []string) {
	for name := range t.record.Files {
		if name != path && pathOf(name) == path {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// withOtherTables returns a name, followed by the names of the other tables if it is that of a workbook.
func (t *Tree) withOtherTables(name string) []string {
	return append([]string{name}, t.otherTables(name)...)
}

// tablesOf returns the tables that some working files show.
func (t *Tree) tablesOf(names []string) (tables []string) {
	for _, name := range names {
		tables = append(tables, t.record.Files[name].Table)
	}
	return tables
}

// forget removes the record of a working file, and the records of its other tables.
func (t *Tree) forget(name string) {
	for _, name := range t.withOtherTables(name) {
		delete(t.record.Files, name)
		delete(t.editsCache, name)
	}
}

// sheetTable is one table of a workbook, with the file as it is now.
type sheetTable struct {
	name  string
	state *fileState
	edits *edits
}

// openOtherTables reads the other tables of a workbook. It skips tables that no longer exist, whose sheets
// count as ordinary sheets.
func (t *Tree) openOtherTables(ctx context.Context, path string) (all []sheetTable, err error) {
	for _, name := range t.otherTables(path) {
		w := t.record.Files[name]
		schema, err := t.api.Schema(ctx, w.Table, "")
		if errors.Is(err, repo.ErrNoTable) || err == nil && !importer.HasKey(schema) {
			continue
		}
		e, err := t.edits(ctx, name)
		if err == nil {
			err = t.readCopy(ctx, w, e)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, sheetTable{name, w, e})
	}
	return all, nil
}

// followWrite updates the records of a workbook's other tables after a write for the table name, whose record
// has changed from old to w.
func (t *Tree) followWrite(name string, old, w *fileState, versions [][2]string) {
	for _, other := range t.withOtherTables(pathOf(name)) {
		s := t.record.Files[other]
		if other == name || s == nil {
			continue
		}
		delete(t.editsCache, other)
		s.Past = nil
		for _, v := range versions {
			s.addAlias(v[0], v[1])
		}
		if s.Copy != old.Copy {
			continue
		}
		if s.Layout.Copy == s.Copy {
			s.Layout.Copy = w.Copy
		}
		s.Copy, s.Bytes, s.Time = w.Copy, w.Bytes, w.Time
	}
}

// renewedVersions returns two pairs of version stamps, each from before and after a write: the first for a
// workbook's stored copy, and the second for the workbook file itself. It returns nil if the workbook has
// only one table.
func (t *Tree) renewedVersions(name string, w *fileState, base, file []byte) [][2]string {
	if len(t.otherTables(pathOf(name))) == 0 {
		return nil
	}
	copied, _ := t.loadContent(w.Copy) // on error, the ancestor is found from the rows instead
	saved, _ := t.read(name)
	return [][2]string{{docversion.Read(copied), docversion.Read(base)}, {docversion.Read(saved), docversion.Read(file)}}
}

// addAlias records that a write has given a workbook a new version, and has left this table's rows alone.
func (w *fileState) addAlias(old, now string) {
	if old == "" || now == "" || old == now {
		return
	}
	if w.Aliases == nil {
		w.Aliases = map[string]string{}
	}
	w.Aliases[now] = w.firstVersion(old)
}

// firstVersion returns the earliest version of a workbook in which the table has the same rows as in the
// given version.
func (w *fileState) firstVersion(version string) string { return cmp.Or(w.Aliases[version], version) }

// stageTables is stage for names that may be workbooks. A workbook's name selects all its tables, unless the
// request names one table or sheet. A named sheet that holds no table yet becomes a new table.
func (t *Tree) stageTables(ctx context.Context, names []string, req Request) ([]StageResult, error) {
	if err := t.detectRenames(ctx); err != nil {
		return nil, err
	}
	if len(names) == 1 && hasTrackingRow(names[0]) && isWorkbook(names[0]) && t.record.Files[names[0]] != nil && !req.TakeOver {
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
		if req.Drops || req.Unasked || req.TakeOver || req.Reading != nil || len(req.Key) > 0 {
			all = append(all, name)
			continue
		}
		others, err := t.openOtherTables(ctx, name)
		if err != nil {
			return nil, err
		}
		all = append(all, name)
		for _, other := range others {
			all = append(all, other.name)
		}
	}
	return t.stage(ctx, withoutRepeats(all), req)
}

// chooseTable returns the name of the working file, possibly a new one, that a request selects in a workbook
// by table or by sheet. It returns "" if the request names neither. If that working file already uses the
// sheet, it removes the sheet from the request.
func (t *Tree) chooseTable(ctx context.Context, path string, req *Request) (string, error) {
	names := t.withOtherTables(path)
	named := slices.Index(t.tablesOf(names), req.Table)
	sheet := req.readingOf(path).Sheet
	if sheet == "" && named < 0 {
		return "", nil
	}
	data, err := t.read(path)
	if sheet == "" || err != nil {
		return names[max(named, 0)], nil //nolint:nilerr // a missing file is written again
	}

	for i, name := range names {
		e := &edits{}
		if t.readCopy(ctx, t.record.Files[name], e) != nil { // its table is gone, and the file may recreate it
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
			return "", hint.With(fmt.Errorf("%w: its sheet %q already holds table %s", ErrPath, sheet, t.record.Files[name].Table),
				"to use it for another table, first run aergo add --untrack FILE")
		}
		reading := *req.Reading
		reading.Sheet, req.Reading = "", &reading
		return name, nil
	}
	if named >= 0 { // the table moves to that sheet
		return names[named], nil
	}
	req.Table = cmp.Or(req.Table, tableNameOf(sheet+"."))
	if slices.Contains(t.tablesOf(names), req.Table) {
		return "", hint.With(fmt.Errorf("%w: another of its sheets already holds table %s", ErrPath, req.Table),
			"choose another name with --table NAME")
	}
	return path + tableSeparator + req.Table, nil
}

// addTable makes a table of another sheet of a workbook. The workbook's edits are staged first, so that its
// shared form is the file's.
func (t *Tree) addTable(ctx context.Context, name string, req Request) ([]StageResult, error) {
	path := pathOf(name)
	main, err := t.table(ctx, t.record.Files[path].Table)
	if err != nil {
		return nil, err
	}
	if !editions.Of(main.Edition).LongValues {
		return nil, hint.With(
			fmt.Errorf("%s: %w: it already holds table %s", path, ErrPath, main.Name),
			"run aergo upgrade to allow several tables in one file, or keep each table in a file of its own")
	}
	if _, err := t.importFile(ctx, &StageResult{Path: name}, req, true); err != nil {
		return nil, err
	}
	if err := t.checkFormIsCurrent(ctx, path); err != nil {
		return nil, err
	}

	out, err := t.stageTables(ctx, []string{path}, Request{})
	out = slices.DeleteFunc(out, func(r StageResult) bool { return r.Transactions == 0 })
	if err != nil {
		return out, err
	}
	added, err := t.stage(ctx, []string{name}, req)
	if err != nil {
		return out, err
	}
	if err := t.save(); err != nil { // after a crash, the next add of the file completes its form
		return out, err
	}
	shared, err := t.stage(ctx, []string{path}, Request{})
	for i := range shared {
		added[0].Transactions += shared[i].Transactions
	}
	return append(out, added...), err
}

// untrackTable turns the sheet of a workbook's other table into an ordinary sheet, for all clones.
func (t *Tree) untrackTable(ctx context.Context, name string) error {
	path := pathOf(name)
	if err := t.checkFormIsCurrent(ctx, path); err != nil {
		return err
	}
	t.forget(name)
	delete(t.editsCache, path)
	_, err := t.stageTables(ctx, []string{path}, Request{})
	return err
}

// findEdits is Edits.Find for a file whose table may be on a sheet that has been renamed.
func (e *edits) findEdits(w *fileState, r ReadSettings, data []byte, asIs bool) error {
	findErr := e.Find(&w.View, r, data, asIs)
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
	err = t.detectRenames(ctx)
	return t.tablesOf(t.otherTables(name)), err
}
