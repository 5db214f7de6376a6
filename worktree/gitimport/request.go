package gitimport

import (
	"fmt"
	"slices"

	"aergo/internal/problem"
	"aergo/worktree"
)

var (
	// ErrNotEmpty is returned when the ledger has uncommitted transactions, or a history that did not come
	// from this git repository.
	ErrNotEmpty = problem.New("fromgit.not-empty", "the repository is not empty")
	// ErrNoData is returned when the git repository has no file that can be imported as a table.
	ErrNoData = problem.New("fromgit.no-data", "no data files were found")
	// ErrUnfetched is returned when the content of a file's newest revision is not in the git repository.
	ErrUnfetched = problem.New("fromgit.unfetched", "the newest revision has not been fetched")
)

// Request selects the git repository and the files to import.
type Request struct {
	Folder string   // the git repository: a folder, a bundle, or any source of git clone
	Files  []string // paths of the data files; empty means all in the newest commit
	Keys   map[string][]string
	// Encoding is that of the revisions that are not Unicode. If it is empty, such a revision ends the run.
	Encoding string
	// Sharing decides about workbooks that have more than their tables. With worktree.ShareSheets, such a
	// workbook gives its table its rows, and is no working file.
	Sharing worktree.Sharing
	// KeepsBoth counts a change of git beside an equal one of the ledger, unless this clone has exported
	// that.
	KeepsBoth bool
	// Repository is the folder of the ledger, if it has working files beside it.
	Repository string
	// Here is the folder whose settings of git apply if Folder must be cloned. Empty is the current one.
	Here string
	// Environment holds the user's environment variables, as NAME=VALUE. Variables that would affect git's
	// choice of repository or its output are removed. If Environment is nil, git inherits the process's
	// environment unchanged.
	Environment []string
	// Progress is called after each commit, if it is not nil.
	Progress func(done, total int)
}

// Result describes the outcome of an import.
type Result struct {
	Commits  int           `json:"commits"` // number of git commits; in a later run, of the new ones
	Blocks   uint64        `json:"blocks"`  // height of the checked-out branch
	Branches int           `json:"branches"`
	Tags     int           `json:"tags"`
	Tables   []string      `json:"tables"`
	Branch   string        `json:"branch"`
	Skipped  []Skip        `json:"skipped"`
	Keys     []Key         `json:"keys"` // parallel to Tables
	LeftOut  []SkippedFile `json:"left_out"`
	Renamed  []RenamedFile `json:"renamed"`
	Shallow  bool          `json:"shallow"` // git lacks the oldest commits
	Notes    []string      `json:"notes"`   // messages about refs and keys that were skipped or renamed
	// IsUpdate is set if an earlier run has imported from this history. Moved lists the branches and tags
	// that this run has created or moved.
	IsUpdate bool     `json:"update"`
	Moved    []string `json:"moved"`
	// Unfetched lists what a later run will import, once git has its content.
	Unfetched []Unfetched `json:"unfetched,omitempty"`
}

// Unfetched is a new file, or a branch or tag, that waits for its content.
type Unfetched struct {
	File string `json:"file,omitempty"`
	Ref  string `json:"ref,omitempty"`
}

// IsCurrent reports whether the ledger has the newest revisions of the files that it follows or awaits.
func (r *Result) IsCurrent() bool {
	return len(r.Unfetched) == 0 && r.CheckCurrent() == nil
}

// ErrOutdated says that a table lacks the rows of its file's newest revision.
var ErrOutdated = problem.New("gitimport.outdated", "the newest revision cannot be read, so its table is out of date")

// CheckCurrent fails if the newest revision of a file was skipped. All else has been imported.
func (r *Result) CheckCurrent() error {
	if i := slices.IndexFunc(r.Skipped, func(s Skip) bool { return s.Newest }); i >= 0 {
		return fmt.Errorf("%s: %w", r.Skipped[i].File, ErrOutdated)
	}
	return nil
}

// Key lists the key columns of an imported table.
type Key struct {
	File    string   `json:"file"`
	Table   string   `json:"table"`
	Columns []string `json:"key"`
	Found   bool     `json:"key_found"` // the key was detected, not given in the request
}

// SkippedFile is a file that did not become a table.
type SkippedFile struct {
	File   string `json:"file"`
	Reason string `json:"reason"`
}

// RenamedFile lists the other paths under which a file appears in the history.
type RenamedFile struct {
	File string   `json:"file"`
	Was  []string `json:"was"` // other paths, oldest first
}

// Skip says how many revisions of a file could not be read as a table, and why the first could not.
type Skip struct {
	File      string `json:"file"`
	Revisions int    `json:"revisions"`
	Commit    string `json:"commit"`
	Reason    string `json:"reason"`
	Newest    bool   `json:"newest,omitempty"` // the newest revision was skipped, so the table is out of date
}

func (im *importer) note(format string, args ...any) {
	im.result.Notes = append(im.result.Notes, fmt.Sprintf(format, args...))
}

func (im *importer) leaveOut(file, reason string) {
	im.result.LeftOut = append(im.result.LeftOut, SkippedFile{File: file, Reason: reason})
}

// report records the outcome for each data file in the result.
func (im *importer) report(h *history, refs []gitRef) error {
	st, err := im.api.Status(im.ctx)
	if err != nil {
		return err
	}
	out := &im.result
	out.Branch, out.Blocks, out.IsUpdate = string(st.Branch), st.Height, im.hasImported
	for _, p := range refs {
		if slices.Contains(out.Unfetched, Unfetched{Ref: string(p.name)}) {
			continue
		}
		if p.tag {
			out.Tags++
		} else {
			out.Branches++
		}
	}
	if im.hasMade || !im.hasImported { // commits without data that follow the last block are read by every run
		out.Commits = len(h.commits)
	}

	out.Tables, out.Keys, out.Renamed = []string{}, []Key{}, []RenamedFile{}
	for i, f := range im.files {
		if f.skip != nil {
			f.skip.Revisions, f.skip.Newest = len(f.skipped), f.skipped[f.blob.id]
			out.Skipped = append(out.Skipped, *f.skip)
		}
		if !f.wasRead {
			im.leaveOut(f.path, "none of its revisions can be read")
			continue
		}
		out.Tables = append(out.Tables, f.table)
		out.Keys = append(out.Keys, Key{f.path, f.table, f.key, f.keyFound})
		var was []string
		for _, c := range slices.Concat(h.bases, h.commits) {
			if p := c.files[i]; p.exists() && p.path != f.path && !slices.Contains(was, p.path) {
				was = append(was, p.path)
			}
		}
		if len(was) > 0 {
			out.Renamed = append(out.Renamed, RenamedFile{f.path, was})
		}
	}
	return nil
}
