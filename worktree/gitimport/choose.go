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
	"aergo/format/keyless"
	"aergo/internal/hint"
	rowkey "aergo/repo/state/key"
	"aergo/worktree"
)

// dataFile is a file whose revisions are those of a table.
type dataFile struct {
	location // in the newest commit
	table    string
	key      []string
	keyFound bool
	wasRead  bool            // some revision was a table
	skip     *Skip           // nil while all were
	skipped  map[string]bool // the ids of those that were not
}

// selection is a Request with paths as git has them.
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

// isRelevant reports whether a file can be a data file, or an earlier name of one.
func (w selection) isRelevant(file string) bool {
	return formats.ByFileName(file) != nil || strings.EqualFold(path.Ext(file), ".txt") ||
		w.keys[file] != nil || slices.Contains(w.files, file)
}

// choose decides which files become which tables, and records their locations in the newest commit.
func (im *importer) choose(w selection, commits []*commit, newest *commit) error {
	all, err := im.candidates(w, newest)
	if err != nil {
		return err
	}
	nameTables(all)
	var fault error
	for _, f := range all {
		last := f.blob
		for i := len(commits) - 1; last.id == "" && i >= 0; i-- {
			last = commits[i].steps[0].changes[f.path].after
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
			im.done.LeftOut = append(im.done.LeftOut, SkippedFile{File: f.path, Reason: err.Error(), NeedsKey: errors.Is(err, worktree.ErrKey)})
		}
	}
	if len(im.files) == 0 {
		for _, l := range im.done.LeftOut {
			if fault == nil {
				fault = fmt.Errorf("%s: %s", l.File, l.Reason)
			}
		}
		err := errors.Join(fmt.Errorf("%s: %w", im.from, ErrNoData), fault)
		if errors.Is(fault, worktree.ErrKey) && (lacksContent(fault) || errors.Is(fault, errSettings)) { // a missing key matters more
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

// candidates returns the files that are asked for, or else those of the newest commit that look like tables.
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
		case isDocument(p.path) && w.keys[p.path] == nil && strings.Contains("/"+p.path, "/."): // settings of tools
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

// minNestedRows is how many rows a member of a document needs to be imported without being named.
const minNestedRows = 10

var errSettings = hint.With(errors.New("it looks like a configuration file; to import it, name it as a FILE"),
	"to import it anyway, name it: aergo import-git PATH FILE")

// findKey gives a file its key, by a revision, unless it has one.
func (im *importer) findKey(f *dataFile, revision blob, isAskedFor bool) error {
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
	// Any object of JSON can be read as one row, and most of those in git are settings, as package.json is.
	isObject := formatOf(f.path) == "json" && bytes.HasPrefix(bytes.TrimSpace(data), []byte("{"))
	isNested := found.Sheet != "" && found.Sheet != document.RootSheet // as the services of a compose.yaml are
	if isNested && !isAskedFor && formats.SyntaxOf(formatOf(f.path), data, format.Options{}) != nil && found.Rows < minNestedRows {
		return errSettings
	}
	if found.Key == keyless.Column || isObject && !found.Named && !isAskedFor {
		return worktree.ErrKey
	}
	f.key, f.keyFound = []string{found.Key}, true
	return nil
}

// leaveOutGone names the data files of other commits that are none of the newest one, by any name.
func (im *importer) leaveOutGone(commits []*commit) {
	known, gone := map[string]bool{}, map[string]bool{}
	for _, l := range im.done.LeftOut {
		known[l.File] = true
	}
	for _, c := range commits {
		for _, p := range c.files {
			known[p.path] = known[p.path] || p.isThere()
		}
		for p := range c.steps[0].changes {
			gone[p] = true
		}
	}
	for _, p := range slices.Sorted(maps.Keys(gone)) {
		if !known[p] && isText(p) && strings.HasPrefix(p, im.git.prefix) {
			im.leaveOut(p, "it is not in the latest commit; to import its history, name it as a FILE")
		}
	}
}

// formatOf returns the format of a file by its name; empty if only its content can tell.
func formatOf(name string) string {
	if f := formats.ByFileName(name); f != nil {
		return f.Name()
	}
	return ""
}

// isText reports whether a file is a text that may be a table, by its name.
func isText(name string) bool {
	return formats.IsSeparated(formatOf(name)) || formats.IsJSON(formatOf(name))
}

func isDocument(name string) bool { return formats.IsDocumentFormat(formatOf(name)) }

// nameTables gives each file a table of its own. That is called like the file. Of several files with one
// name, one at the top keeps it, else the first; the others get their folders before it, then their ending
// behind it.
func nameTables(files []*dataFile) {
	taken := map[string]bool{}
	name := func(f *dataFile, name string) {
		if name = tableName(name); f.table == "" && !taken[name] && rowkey.CheckTable(name) == nil {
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

// tableName returns a name without what the names of tables cannot have.
func tableName(name string) string {
	name = strings.Map(func(r rune) rune {
		if r == unicode.ReplacementChar || rowkey.CheckTable("a"+string(r)+"a") != nil {
			return '-'
		}
		return r
	}, name)
	return strings.TrimRight(strings.TrimLeft(name, " .-"), " ")
}
