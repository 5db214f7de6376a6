package gitimport

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/worktree"
	"aergo/worktree/filename"
)

// readingAt returns the settings for reading the revision of f that has the given path and content.
func (f *dataFile) readingAt(path string, data []byte) worktree.ReadSettings {
	name := cmp.Or(formatOf(path), formatOf(f.path))
	return worktree.ReadSettings{Format: name, Sheet: f.sheet, Encoding: format.VersionEncoding(data, f.encoding)}
}

const hintEncoding = "repeat the command with the encoding of the revisions that are not UTF-8, as in --encoding windows-1252"

// lacksEncoding reports whether a revision is refused for want of a stated encoding. That ends the run, since
// a skipped revision cannot be imported later.
func (im *importer) lacksEncoding(err error) bool {
	return im.req.Encoding == "" && errors.Is(err, format.ErrEncoding)
}

// updateFile makes the table of file i match its revision in c. A revision that cannot be read is recorded
// and skipped.
func (im *importer) updateFile(i int, c *commit) error {
	f, at := im.files[i], c.files[i]
	tracked, err := im.trackedIn("")
	if err != nil {
		return err
	}
	own := c.trackedPaths(i, f, tracked)
	if !at.exists() {
		if f.isPlain && len(own) > 0 {
			f.table = tracked[own[0]]
		}
		if err := im.untrack(own, ""); err != nil || f.isPlain && len(own) == 0 {
			return err
		}
		return im.clearTable(f.table)
	}

	v := worktree.Version{Path: at.path, Commit: c.id}
	if slices.Contains(own, at.path) {
		v.Was = at.path
	} else if len(own) > 0 {
		v.Was = own[0]
	}
	if v.Data, err = im.git.content(at.blob); err == nil {
		err = im.addVersion(f, v, tracked)
	}
	if im.isFatal(err) {
		return err
	}
	if unfit, ok := errors.AsType[*worktree.ReadError](err); ok { // the report names the file already
		err = unfit.Err
	}
	if im.lacksEncoding(err) {
		return hint.With(fmt.Errorf("%s: %w", at.path, err), hintEncoding)
	}
	if err != nil {
		if f.skip == nil {
			f.skip, f.skipped = &Skip{File: f.path, Commit: c.id, Reason: err.Error()}, map[string]bool{}
		}
		f.skipped[at.blob.id] = true
		return nil
	}
	f.wasRead = true
	if len(own) == 1 && own[0] == at.path {
		return nil
	}

	if tracked, err = im.trackedIn(""); err != nil {
		return err
	}
	if f.isPlain {
		f.table = tracked[at.path]
	}
	return im.untrack(c.trackedPaths(i, f, tracked), at.path)
}

// isFatal reports whether an error has another cause than the content of a revision, or needs the user's
// decision.
func (im *importer) isFatal(err error) bool {
	needsDecision := errors.Is(err, worktree.ErrUnchosen) || errors.Is(err, workbook.ErrHidden)
	return needsDecision || errors.Is(err, ErrGit) || errors.As(err, new(*fs.PathError)) || err != nil && im.ctx.Err() != nil
}

// trackedPaths returns the paths by which the ledger tracks file i. A merge may leave several. aergo add
// names the table of a plain file, so that is known by its paths in c and its parents.
func (c *commit) trackedPaths(i int, f *dataFile, tracked map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(tracked)), func(path string) bool {
		hasIt := func(in *commit) bool { return in.files[i].path == path }
		return tracked[path] != f.table && !(f.isPlain && (hasIt(c) || slices.ContainsFunc(c.parents, hasIt)))
	})
}

// untrack stops tracking the paths other than keep.
func (im *importer) untrack(paths []string, keep string) error {
	for _, path := range paths {
		if path == keep {
			continue
		}
		if err := im.replay.Untrack(im.ctx, path); err != nil {
			return err
		}
	}
	return nil
}

// addVersion gives a table the content of a version.
func (im *importer) addVersion(f *dataFile, v worktree.Version, tracked map[string]string) error {
	if tracked[v.Path] != "" && v.Was != v.Path { // the file takes the path of another
		if err := im.replay.Untrack(im.ctx, v.Path); err != nil {
			return err
		}
	}
	if f.isPlain {
		return im.replay.Add(im.ctx, v, worktree.Request{Plain: true})
	}
	if name := formatOf(v.Path); formats.IsSeparated(name) || formats.IsJSON(name) {
		if err := format.CheckOneEncoding(v.Data, f.encoding, nil); err != nil {
			return err
		}
	}
	schema, err := im.api.Schema(im.ctx, f.table, "")
	if err != nil && !errors.Is(err, repo.ErrNoTable) {
		return err
	}
	if schema == nil || len(schema.Key) == 0 {
		return im.addFirst(f, v)
	}

	add := func(key []string) error { return im.addAs(f, v, worktree.Request{Key: key}) }
	failure := add(schema.Key) // naming the key keeps add from giving it up
	if failure == nil || im.isFatal(failure) {
		return failure
	}
	if !hiddenkey.Is(schema.Key) {
		if err := im.renameKey(f, schema, v.Path, v.Data); err != nil {
			return err
		}
		failure = add(nil)
		if failure == nil || im.isFatal(failure) {
			return cmp.Or(failure, im.noteLostKey(f, schema.Key))
		}
	}
	return im.addAgain(f, v, failure)
}

// addFirst creates the table of a file, whose key may have had other headings then.
func (im *importer) addFirst(f *dataFile, v worktree.Version) error {
	req := worktree.Request{Key: f.key, IsKeyGuessed: f.isGuess}
	failure := im.addAs(f, v, req)
	if failure == nil || im.isFatal(failure) {
		return failure
	}
	req.Key = f.newestColumns().follow(f.key, f.readColumns(v.Path, v.Data))
	if req.Key == nil {
		return failure
	}
	return im.addAs(f, v, req)
}

// addAgain adds a version like a new file, after it has failed to be read like the one before it. Its rows
// may have moved to another sheet, for example.
func (im *importer) addAgain(f *dataFile, v worktree.Version, failure error) error {
	if v.Was == "" {
		return failure
	}
	_, err := im.importRows(f, v, repo.ImportRequest{DryRun: true})
	if err != nil {
		return failure
	}
	if err := im.replay.Untrack(im.ctx, v.Was); err != nil {
		return err
	}
	v.Was = ""
	return im.addAs(f, v, worktree.Request{})
}

// addAs passes a version to aergo add. A file that cannot be a working file only has its rows imported.
func (im *importer) addAs(f *dataFile, v worktree.Version, req worktree.Request) error {
	if filename.CanTrack(v.Path) {
		err := im.track(f, v, req)
		if !errors.Is(err, worktree.ErrUnchosen) {
			return err
		}
		schema, _ := im.api.Schema(im.ctx, f.table, "") // a new table has none
		hadOnlyRows := v.Was == "" && schema != nil && len(schema.Key) > 0
		if im.req.Sharing.Share == "" && !hadOnlyRows {
			return hint.With(err, "repeat the command with --share sheets to import only its table, or with --share workbook")
		}
		if err := im.untrack([]string{v.Was}, ""); err != nil {
			return err
		}
	}

	done, err := im.importRows(f, v, repo.ImportRequest{Key: req.Key, IsKeyGuessed: req.IsKeyGuessed})
	if errors.Is(err, workbook.ErrHidden) {
		return fmt.Errorf("%s: %w", v.Path, err)
	}
	if err != nil {
		return err
	}
	return im.dropColumns(f.table, done.Columns)
}

// track is addAs for a working file.
func (im *importer) track(f *dataFile, v worktree.Version, req worktree.Request) error {
	req.Table, req.Encoding = f.table, format.VersionEncoding(v.Data, f.encoding)
	if v.Was != v.Path && formatOf(v.Was) != formatOf(v.Path) && f.sheet != "" {
		withSheet := req
		withSheet.Reading = &worktree.ReadSettings{Sheet: f.sheet}
		if err := im.replay.Add(im.ctx, v, withSheet); !errors.Is(err, format.ErrSheet) { // otherwise the rows used to be elsewhere
			return err
		}
	}
	return im.replay.Add(im.ctx, v, req)
}

// importRows replaces the rows of a table, as aergo import does. with has the key, and may ask for a dry run.
func (im *importer) importRows(f *dataFile, v worktree.Version, with repo.ImportRequest) (repo.ImportResult, error) {
	for r := f.readingAt(v.Path, v.Data); ; r.Sheet = "" {
		req := r.Request()
		req.Table, req.AddColumns, req.DeleteMissing, req.MaxRemoved = f.table, true, true, new(100)
		req.Key, req.IsKeyGuessed, req.DryRun = with.Key, with.IsKeyGuessed, with.DryRun
		req.RefusesHidden = !im.req.Sharing.TakesHidden && im.req.Sharing.Share != worktree.ShareWorkbook
		done, err := im.api.Import(im.ctx, bytes.NewReader(v.Data), req)
		if r.Sheet == "" || !errors.Is(err, format.ErrSheet) {
			return done, err
		}
	}
}

// dropColumns drops the columns of a table that its file no longer has.
func (im *importer) dropColumns(name string, fileColumns []format.Column) error {
	schema, err := im.api.Schema(im.ctx, name, "")
	if err != nil || schema == nil {
		return err
	}
	isInFile := func(name string) bool { return format.ColumnIndex(fileColumns, name) >= 0 }
	gone := slices.DeleteFunc(lists.Map(schema.Columns, func(c table.Column) string { return c.Name }), isInFile)
	if len(gone) > 0 {
		_, err = im.api.ChangeSchema(im.ctx, repo.SchemaChange{Table: name, Drop: gone})
	}
	return err
}

// clearTable deletes all rows of a table whose file was deleted.
func (im *importer) clearTable(name string) error {
	var all [][]table.Spec
	err := im.api.Rows(im.ctx, name, "", func(row repo.Row) error {
		key, err := rowkey.Decode(bytes.Clone(row.Tuple))
		all = append(all, []table.Spec{{Code: table.Del, Table: name, Key: key}})
		return err
	})
	if err != nil || len(all) == 0 {
		return plumbing.Ignore(err, repo.ErrNoTable)
	}
	_, err = im.api.Apply(im.ctx, "import-git", all)
	return err
}
