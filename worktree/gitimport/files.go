package gitimport

import (
	"bytes"
	"cmp"
	"errors"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
	"aergo/worktree"
)

// readingAt returns the settings for reading the revision of f that has the given path.
func (f *dataFile) readingAt(path string) worktree.ReadSettings {
	return worktree.ReadSettings{Format: cmp.Or(formatOf(path), formatOf(f.path)), Sheet: f.sheet}
}

// checkGuessedKeys gives hidden keys to each file of which a revision disproves the guessed key.
func (im *importer) checkGuessedKeys(commits []*commit) error {
	for i, f := range im.files {
		seen := map[blob]bool{f.blob: true}
		for _, c := range commits {
			at := c.files[i]
			if !f.isGuess || !at.exists() || seen[at.blob] {
				continue
			}
			seen[at.blob] = true
			data, err := im.git.content(at.blob)
			if errors.Is(err, ErrGit) {
				return err
			}
			if fault := f.keyFault(at.path, data); err == nil && fault != nil {
				im.note("%s: %s is not the key, because of commit %.8s: %v", f.path, f.key[0], c.id, fault)
				f.key, f.isGuess = []string{hiddenkey.Column}, false
			}
		}
	}
	return nil
}

// keyFault returns why a revision can be read only without f's key, or nil.
func (f *dataFile) keyFault(path string, data []byte) error {
	r := f.readingAt(path)
	opt := format.Options{Key: f.key, Sheet: r.Sheet, Lenient: true, Types: map[string]value.Type{f.key[0]: value.TypeText}}
	rows, fault := formats.Read(r.Format, bytes.NewReader(data), opt)
	if fault == nil {
		fault = rows.Sort()
	}
	if fault == nil {
		return nil
	}
	if rows, _, err := keyless.Read(r.Format, data, opt); err == nil && rows.Len() > 0 {
		return fault
	}
	return nil
}

// importRevision gives a table the rows of a revision, and tracks the file if it can be a working file.
func (im *importer) importRevision(f *dataFile, path string, data []byte) (repo.ImportResult, worktree.ReadSettings, error) {
	for r := f.readingAt(path); ; r.Sheet = "" {
		req := r.Request()
		req.Table, req.Key, req.IsKeyGuessed, req.AddColumns, req.DeleteMissing = f.table, f.key, f.isGuess, true, true
		if worktree.CanTrack(path) {
			req.File = path
		}
		done, err := im.api.Import(im.ctx, bytes.NewReader(data), req)
		if r.Sheet == "" || !errors.Is(err, format.ErrSheet) { // otherwise the rows used to be elsewhere
			return done, r, err
		}
	}
}

// untrackOthers stops tracking the files of a table, except the one at the path keep. It reports whether
// there were any.
func (im *importer) untrackOthers(tableName, keep string) (bool, error) {
	var all [][]table.Spec
	err := im.api.Rows(im.ctx, repo.TrackedFilesTable, "", func(row repo.Row) error {
		enc, _ := table.Lookup(row.Data, repo.TrackedTableField)
		name, _ := value.AsText(enc)
		path, err := rowkey.Decode(bytes.Clone(row.Tuple))
		if err == nil && string(name) == tableName && path[0].String() != keep {
			all = append(all, []table.Spec{{Code: table.Del, Table: repo.TrackedFilesTable, Key: path}})
		}
		return err
	})
	if errors.Is(err, repo.ErrNoTable) || err == nil && len(all) == 0 {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	_, err = im.api.Apply(im.ctx, "import-git", all)
	return true, err
}
