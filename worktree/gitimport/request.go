package gitimport

import (
	"fmt"
	"slices"

	"aergo/internal/problem"
)

var (
	// ErrNotEmpty says that a ledger has work of its own already.
	ErrNotEmpty = problem.New("fromgit.not-empty", "the repository is not empty")
	// ErrNoData says that a git repository has no file that can be a table.
	ErrNoData = problem.New("fromgit.no-data", "no data files were found")
)

// Request says what of a git repository becomes a ledger.
type Request struct {
	Folder string   // of the git repository; or a bundle, or what git clone takes else
	Files  []string // paths of the data files; none for all that the newest commit has
	Keys   map[string][]string
	// Environment holds the user's variables, as NAME=VALUE. Those that would change what git reads or prints
	// are removed. If it is nil, git inherits the process's environment unchanged.
	Environment []string
	// Progress is called after each commit, if it is not nil.
	Progress func(done, total int)
}

// Result describes the outcome of an import.
type Result struct {
	Commits  int           `json:"commits"` // of git
	Blocks   uint64        `json:"blocks"`  // on the branch that is checked out
	Branches int           `json:"branches"`
	Tags     int           `json:"tags"`
	Tables   []string      `json:"tables"`
	Branch   string        `json:"branch"`
	Skipped  []Skip        `json:"skipped"`
	Keys     []Key         `json:"keys"` // in the order of the tables
	LeftOut  []SkippedFile `json:"left_out"`
	Renamed  []RenamedFile `json:"renamed"`
	Shallow  bool          `json:"shallow"` // git lacks the oldest commits
	Notes    []string      `json:"notes"`   // for people: about branches, tags and keys that were not taken as they are
}

// Key says which columns name the rows of a table.
type Key struct {
	File    string   `json:"file"`
	Table   string   `json:"table"`
	Columns []string `json:"key"`
	Found   bool     `json:"key_found"` // nobody has stated it
}

// SkippedFile is a file that did not become a table.
type SkippedFile struct {
	File     string `json:"file"`
	Reason   string `json:"reason"`
	NeedsKey bool   `json:"needs_key,omitempty"` // it can be read, and no column was found to be its key
}

// RenamedFile has the other paths of a file, by which its history was followed.
type RenamedFile struct {
	File string   `json:"file"`
	Was  []string `json:"was"` // the oldest first
}

// Skip says how many revisions of a file could not be read as a table, and why the first could not.
type Skip struct {
	File      string `json:"file"`
	Revisions int    `json:"revisions"`
	Commit    string `json:"commit"`
	Reason    string `json:"reason"`
	Newest    bool   `json:"newest,omitempty"` // is one of them, so that the table is behind its file
}

func (im *importer) note(format string, args ...any) {
	im.done.Notes = append(im.done.Notes, fmt.Sprintf(format, args...))
}

func (im *importer) leaveOut(file, reason string) {
	im.done.LeftOut = append(im.done.LeftOut, SkippedFile{File: file, Reason: reason})
}

// report notes what has become of each data file.
func (im *importer) report(commits []*commit) {
	out := &im.done
	out.Commits, out.Tables, out.Keys, out.Renamed = len(commits), []string{}, []Key{}, []RenamedFile{}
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
		for _, c := range commits {
			if p := c.files[i]; p.isThere() && p.path != f.path && !slices.Contains(was, p.path) {
				was = append(was, p.path)
			}
		}
		if len(was) > 0 {
			out.Renamed = append(out.Renamed, RenamedFile{f.path, was})
		}
	}
}
