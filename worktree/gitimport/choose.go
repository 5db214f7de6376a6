package gitimport

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"aergo/format"
	"aergo/format/document"
	"aergo/format/findkey"
	"aergo/format/formats"
	"aergo/internal/hint"
	rowkey "aergo/repo/state/key"
	"aergo/table/hiddenkey"
	"aergo/worktree"
)

// dataFile is a file in git whose revisions are imported as one table.
type dataFile struct {
	location // the file's path and blob in the newest commit
	table    string
	key      []string
	keyFound bool
	wasRead  bool            // at least one revision was read as a table
	skip     *Skip           // nil until a revision cannot be read
	skipped  map[string]bool // blob IDs of the unreadable revisions
}

// selection holds the files and keys of a Request, with paths relative to the top of the git repository.
type selection struct {
	files []string
	keys  map[string][]string
}

// resolveSelection resolves the paths of a request against the folder that it names.
func (s *source) resolveSelection(req Request) selection {
	w := selection{keys: map[string][]string{}}
	for _, name := range req.Files {
		if p := path.Join(s.prefix, filepath.ToSlash(name)); !slices.Contains(w.files, p) {
			w.files = append(w.files, p)
		}
	}
	for name, key := range req.Keys {
		w.keys[path.Join(s.prefix, filepath.ToSlash(name))] = key
	}
	return w
}

// isRelevant reports whether a path may be that of a data file, now or before a rename.
func (w selection) isRelevant(file string) bool {
	return formats.ByFileName(file) != nil || strings.EqualFold(path.Ext(file), ".txt") ||
		w.keys[file] != nil || slices.Contains(w.files, file)
}

// chooseFiles decides which files become which tables, and records their locations in the newest commit.
func (im *importer) chooseFiles(w selection, commits []*commit, newest *commit) error {
	all, err := im.candidates(w, newest)
	if err != nil {
		return err
	}
	nameTables(all)
	var fault error
	for _, f := range all {
		last := f.blob
		for i := len(commits) - 1; last.id == "" && i >= 0; i-- {
			last = commits[i].diffs[0].changes[f.path].after
		}
		if last.id == "" {
			return hint.With(fmt.Errorf("%s: %w: no commit contains this file", f.path, ErrNoData),
				"give FILE as a path from the top of the git repository; git ls-files lists the paths")
		}
		switch err := im.findKey(f, last, len(w.files) > 0); {
		case err == nil:
			im.files, newest.files = append(im.files, f), append(newest.files, f.location)
		case errors.Is(err, ErrGit):
			return err
		case len(w.files) > 0 && lacksContent(err):
			return hint.With(fmt.Errorf("%s: %w: %w", f.path, ErrNoData, err),
				"name a regular file whose content git has, or leave this one out")
		case len(w.files) > 0:
			return fmt.Errorf("%s: %w", f.path, err)
		default:
			fault = errors.Join(fault, fmt.Errorf("%s: %w", f.path, err))
			im.result.LeftOut = append(im.result.LeftOut, SkippedFile{File: f.path, Reason: err.Error(), NeedsKey: errors.Is(err, worktree.ErrKey)})
		}
	}
	if len(im.files) == 0 {
		for _, l := range im.result.LeftOut {
			if fault == nil {
				fault = fmt.Errorf("%s: %s", l.File, l.Reason)
			}
		}
		err := errors.Join(fmt.Errorf("%s: %w", im.from, ErrNoData), fault)
		if errors.Is(fault, worktree.ErrKey) && (lacksContent(fault) || errors.Is(fault, errSettings)) { // advise on the key first
			return hint.With(err, "name the key column: aergo import-git PATH --key FILE=COLUMN")
		}
		return err
	}
	for _, p := range slices.Sorted(maps.Keys(w.keys)) {
		if !slices.ContainsFunc(all, func(f *dataFile) bool { return f.path == p }) {
			im.note("ignored the key for %s: no file with that path is imported", p)
		}
	}
	return nil
}

// candidates returns the requested files or, if the request names none, the files of the newest commit that
// look like tables.
func (im *importer) candidates(w selection, newest *commit) ([]*dataFile, error) {
	files, submodules, err := im.git.list(newest.id)
	if err != nil {
		return nil, err
	}
	var all []*dataFile
	for _, name := range w.files {
		f := &dataFile{location: location{path: name}, key: w.keys[name]}
		if at := slices.IndexFunc(files, func(p location) bool { return p.path == name }); at >= 0 {
			f.location = files[at]
		}
		all = append(all, f)
	}
	if len(all) > 0 {
		return all, nil
	}
	for _, p := range files {
		switch {
		case !strings.HasPrefix(p.path, im.git.prefix):
		case isDocument(p.path) && w.keys[p.path] == nil && strings.Contains("/"+p.path, "/."): // a tool's configuration
		case isText(p.path) || isDocument(p.path) || w.keys[p.path] != nil:
			all = append(all, &dataFile{location: p, key: w.keys[p.path]})
		case formats.ByFileName(p.path) != nil:
			im.leaveOut(p.path, "only CSV, TSV, JSON, YAML and TOML files are imported by default; to import it, name it as a FILE")
		}
	}
	for _, p := range submodules {
		if strings.HasPrefix(p, im.git.prefix) {
			im.leaveOut(p, "it is a submodule, which has its own history")
		}
	}
	return all, nil
}

// minNestedRows is the minimum number of rows for which a table that is nested in a document is imported
// automatically, without the user naming it.
const minNestedRows = 10

var errSettings = hint.With(errors.New("it looks like a configuration file; to import it, name it as a FILE"),
	"to import it anyway, name it: aergo import-git PATH FILE")

// findKey sets the key of f by inspecting one revision of the file. It does nothing if f already has a key.
func (im *importer) findKey(f *dataFile, revision blob, isRequested bool) error {
	if f.key != nil {
		return nil
	}
	data, err := im.git.content(revision)
	if err != nil {
		return err
	}
	found, err := findkey.Find(formatOf(f.path), data, format.Options{}, f.table)
	if err != nil {
		return err
	}
	// Any JSON object can be read as one row, but most such files in git are configuration, like
	// package.json.
	isObject := formatOf(f.path) == "json" && bytes.HasPrefix(bytes.TrimSpace(data), []byte("{"))
	isNested := found.Sheet != "" && found.Sheet != document.RootSheet // like the services in compose.yaml
	if isNested && !isRequested && formats.SyntaxOf(formatOf(f.path), data, format.Options{}) != nil && found.Rows < minNestedRows {
		return errSettings
	}
	if found.Key == hiddenkey.Column || isObject && !found.Named && !isRequested {
		return worktree.ErrKey
	}
	f.key, f.keyFound = []string{found.Key}, true
	return nil
}

// leaveOutDeleted records as left out the data files that occur in the history but are not in the newest
// commit under any name.
func (im *importer) leaveOutDeleted(commits []*commit) {
	known, gone := map[string]bool{}, map[string]bool{}
	for _, l := range im.result.LeftOut {
		known[l.File] = true
	}
	for _, c := range commits {
		for _, p := range c.files {
			known[p.path] = known[p.path] || p.exists()
		}
		for p := range c.diffs[0].changes {
			gone[p] = true
		}
	}
	for _, p := range slices.Sorted(maps.Keys(gone)) {
		if !known[p] && isText(p) && strings.HasPrefix(p, im.git.prefix) {
			im.leaveOut(p, "it is not in the latest commit; to import its history, name it as a FILE")
		}
	}
}

// formatOf returns the format that a file name implies, or "" if the format must be detected from the
// content.
func formatOf(name string) string {
	if f := formats.ByFileName(name); f != nil {
		return f.Name()
	}
	return ""
}

// isText reports whether a file name implies delimited text or JSON.
func isText(name string) bool {
	return formats.IsSeparated(formatOf(name)) || formats.IsJSON(formatOf(name))
}

func isDocument(name string) bool { return formats.IsDocumentFormat(formatOf(name)) }

// nameTables gives each file a distinct table name, normally the file name without its extension. If several
// files share that name, a file at the top of the repository gets it, or failing that the first file. The
// other files' tables are prefixed with their folders and then, if necessary, suffixed with the extension or
// a number.
func nameTables(files []*dataFile) {
	taken := map[string]bool{}
	name := func(f *dataFile, name string) {
		name = tableName(name)
		if f.table == "" && !taken[name] && rowkey.CheckTable(name) == nil {
			f.table, taken[name] = name, true
		}
	}
	for _, atTop := range []bool{true, false} {
		for _, f := range files {
			if atTop != strings.Contains(f.path, "/") {
				name(f, stemOf(f.path))
			}
		}
	}
	for _, f := range files {
		ending := path.Ext(f.path)
		long := strings.TrimSuffix(f.path, ending)
		name(f, long)
		name(f, long+"-"+strings.TrimPrefix(ending, "."))
		for n := 2; f.table == ""; n++ {
			name(f, fmt.Sprintf("%.20s-%d", stemOf(f.path), n))
			name(f, fmt.Sprint("table-", n))
		}
	}
}

// tableName replaces or trims the characters of name that a table name cannot contain.
func tableName(name string) string {
	name = strings.Map(func(r rune) rune {
		if r == unicode.ReplacementChar || rowkey.CheckTable("a"+string(r)+"a") != nil {
			return '-'
		}
		return r
	}, name)
	return strings.TrimRight(strings.TrimLeft(name, " .-"), " ")
}
