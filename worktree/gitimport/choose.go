package gitimport

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"aergo/format"
	"aergo/format/findkey"
	"aergo/format/formats"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/worktree"
	"aergo/worktree/filename"
)

// dataFile is a file in git whose revisions are imported as one table.
type dataFile struct {
	location   // the file's path and blob in the newest commit
	table      string
	key        []string
	keyFound   bool
	isGuess    bool // see findkey.Result
	sheet      string
	isPlain    bool // it is tracked by its lines
	isFollowed bool // an earlier run has imported it
	// newest returns the values of the revision that the key was chosen for. It is nil for a followed file.
	newest  func() columnValues
	wasRead bool            // at least one revision was read as a table
	skip    *Skip           // nil until a revision cannot be read
	skipped map[string]bool // blob IDs of the unreadable revisions

	encoding string // see Request
}

func (f *dataFile) newestColumns() columnValues {
	if f.newest == nil {
		return nil
	}
	return f.newest()
}

// selection holds the files and keys of a Request, with paths relative to the top of the git repository.
type selection struct {
	files []string
	keys  map[string][]string
	// hasOtherFormats is set if a plain file may be imported, whose earlier paths can be any.
	hasOtherFormats bool
}

// resolveSelection resolves the paths of a request against the folder that it names.
func (s *source) resolveSelection(req Request) selection {
	w := selection{keys: map[string][]string{}}
	for _, name := range req.Files {
		if p := path.Join(s.prefix, filepath.ToSlash(name)); !slices.Contains(w.files, p) {
			w.files, w.hasOtherFormats = append(w.files, p), w.hasOtherFormats || formatOf(p) == ""
		}
	}
	for name, key := range req.Keys {
		w.keys[path.Join(s.prefix, filepath.ToSlash(name))] = key
	}
	return w
}

// isRelevant reports whether a path may be that of a data file, now or before a rename.
func (w selection) isRelevant(file string) bool {
	return w.hasOtherFormats || formats.ByFileName(file) != nil || strings.EqualFold(path.Ext(file), ".txt") ||
		w.keys[file] != nil || slices.Contains(w.files, file)
}

// chooseFiles decides which new files become which tables, and records their locations in the newest commit.
func (im *importer) chooseFiles(w selection, h *history, newest *commit) error {
	all, err := im.candidates(w, newest)
	if err != nil {
		return err
	}
	for _, p := range slices.Sorted(maps.Keys(w.keys)) {
		if !slices.ContainsFunc(slices.Concat(all, im.files), func(f *dataFile) bool { return f.path == p }) {
			im.note("ignored the key for %s: no file with that path is imported", p)
		}
	}
	if im.hasImported {
		changed, isNamed := h.changedPaths(), len(w.files) > 0
		defer func() { // an earlier run has reported the other files
			im.result.LeftOut = slices.DeleteFunc(im.result.LeftOut, func(l SkippedFile) bool {
				return !isNamed && (im.isSelection || !changed[l.File]) && !slices.Contains(im.result.Unfetched, Unfetched{File: l.File})
			})
		}()
		if all, err = im.keepNew(w, all, changed, im.mainOf(h)); err != nil {
			return err
		}
	}
	if err := im.nameTables(all, h); err != nil {
		return err
	}

	var fault error
	for _, f := range all {
		last, commits := f.blob, h.commits
		for i := len(commits) - 1; last.id == "" && i >= 0; i-- {
			last = commits[i].diffs[0].changes[f.path].after
		}
		if last.id == "" {
			return hint.With(fmt.Errorf("%s: %w: no commit contains this file", f.path, ErrNoData),
				"give FILE as a path from the top of the git repository; git ls-files lists the paths")
		}
		f.encoding = im.req.Encoding
		switch err := im.findKey(f, last); {
		case err == nil:
			im.files, newest.files = append(im.files, f), append(newest.files, f.location)
		case errors.Is(err, ErrGit):
			return err
		case im.lacksEncoding(err):
			return hint.With(fmt.Errorf("%s: %w", f.path, err), hintEncoding)
		case len(w.files) > 0 && lacksContent(err):
			return hint.With(fmt.Errorf("%s: %w: %w", f.path, ErrNoData, err),
				"name a regular file whose content git has, or leave this one out")
		case len(w.files) > 0:
			return fmt.Errorf("%s: %w", f.path, err)
		default:
			fault = errors.Join(fault, fmt.Errorf("%s: %w", f.path, err))
			im.leaveOut(f.path, err.Error())
			if isUnfetched(err) {
				im.result.Unfetched = append(im.result.Unfetched, Unfetched{File: f.path})
			}
		}
	}
	if len(im.files) == 0 && !im.hasImported {
		if left := im.result.LeftOut; fault == nil && len(left) > 0 {
			fault = fmt.Errorf("%s: %s", left[0].File, left[0].Reason)
		}
		return errors.Join(fmt.Errorf("%s: %w", im.req.Folder, ErrNoData), fault)
	}
	return nil
}

// keepNew returns the candidates that a later run begins to import. If the first run has named its files, a
// later one must too. A file that people have added here stays theirs, even if they commit it in git.
func (im *importer) keepNew(w selection, all []*dataFile, changed map[string]bool, main ledgerRef) ([]*dataFile, error) {
	own, err := im.trackedAt(main.head)
	if err != nil {
		return nil, err
	}
	imported, err := im.trackedAt(main.last.ID)
	if err != nil {
		return nil, err
	}
	isNamed := len(w.files) > 0
	return slices.DeleteFunc(all, func(f *dataFile) bool {
		isFollowed := slices.ContainsFunc(im.files, func(old *dataFile) bool { return old.path == f.path && old.exists() == f.exists() })
		switch {
		case isFollowed, im.isSelection && !isNamed:
			return true
		case own[f.path] != "" && imported[f.path] == "":
			im.leaveOut(f.path, "it was added here, and is the working file of table "+own[f.path])
			return true
		case isNamed && !changed[f.path] && filename.CanTrack(f.path):
			im.leaveOut(f.path, "no new commit changes it; to get its earlier history, import into a new repository")
		}
		return !changed[f.path] && (isNamed || !filename.CanTrack(f.path))
	}), nil
}

// mainOf returns the ledger's copy of git's main branch or, if that is new, the user's branch.
func (im *importer) mainOf(h *history) ledgerRef {
	if main, exists := im.refs[h.refs[0].name]; exists {
		return main
	}
	return im.refs[im.checkedOut]
}

// changedPaths returns the paths that the new commits change.
func (h *history) changedPaths() map[string]bool {
	changed := map[string]bool{}
	for _, c := range h.commits {
		for _, st := range c.diffs {
			for p := range st.changes {
				changed[p] = true
			}
		}
	}
	return changed
}

// nameTables names the tables of new files. A file may continue an imported table that has no working file,
// but avoids the tables that people have made here.
func (im *importer) nameTables(all []*dataFile, h *history) error {
	taken := map[string]bool{}
	if im.hasImported && len(all) > 0 {
		main := im.mainOf(h)
		for _, at := range [...]object.Hash{main.head, main.last.ID} {
			if at.IsZero() {
				continue
			}
			tables, err := im.api.Tables(im.ctx, at.String())
			if err != nil {
				return err
			}
			for _, t := range tables {
				taken[t.Name] = at != main.last.ID
			}
		}
	}
	for _, f := range im.files {
		taken[f.table] = true
	}
	paths := lists.Map(all, func(f *dataFile) string { return f.path })
	tables := filename.Tables(paths, taken)
	for _, f := range all {
		f.table = tables[f.path]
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
		case filename.IsData(p.path) || w.keys[p.path] != nil:
			all = append(all, &dataFile{location: p, key: w.keys[p.path]})
		case formats.ByFileName(p.path) != nil && !strings.Contains("/"+p.path, "/."):
			im.leaveOut(p.path, "it looks like a program's own file; to import it, name it as a FILE")
		}
	}
	for _, p := range submodules {
		if strings.HasPrefix(p, im.git.prefix) {
			im.leaveOut(p, "it is a submodule, which has its own history")
		}
	}
	return all, nil
}

// findKey sets the key of f by inspecting one revision of the file. It does nothing if f already has a key.
func (im *importer) findKey(f *dataFile, revision blob) error {
	f.newest = sync.OnceValue(func() columnValues {
		data, _ := im.git.content(revision) // without it, no renamed key is found
		return f.readColumns(f.path, data)
	})
	if f.key != nil {
		return nil
	}
	data, err := im.git.content(revision)
	if err != nil {
		return err
	}
	if !filename.IsData(f.path) {
		if f.isPlain, err = im.replay.IsPlain(im.ctx, worktree.Version{Path: f.path, Data: data}); err != nil {
			return err
		}
	}
	if f.isPlain {
		f.table = ""
		return nil
	}
	found, err := findkey.Find(formatOf(f.path), data, format.Options{Encoding: f.readingAt(f.path, data).Encoding, Lenient: true}, f.table)
	if err != nil {
		return err
	}
	f.key, f.keyFound, f.isGuess, f.sheet = []string{found.Key}, true, found.IsGuess, found.Sheet
	return nil
}

// leaveOutDeleted records as left out the data files that occur in the history but are not in the newest
// commit under any name.
func (im *importer) leaveOutDeleted(commits []*commit) {
	known, gone := lists.Set(im.result.LeftOut, func(l SkippedFile) string { return l.File }), map[string]bool{}
	for _, c := range commits {
		for _, p := range c.files {
			known[p.path] = known[p.path] || p.exists()
		}
		for p := range c.diffs[0].changes {
			gone[p] = true
		}
	}
	for _, p := range slices.Sorted(maps.Keys(gone)) {
		if !known[p] && filename.IsData(p) && strings.HasPrefix(p, im.git.prefix) {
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
