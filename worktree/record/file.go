package record

import (
	"cmp"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/worktree/journal"
)

// MaxPastCopies is the number of earlier versions of a working file that are retained, so that checking
// out an earlier commit can restore the file's exact bytes.
const MaxPastCopies = 3

// File is the clone's record of one working file.
type File struct {
	Table string   `json:"table"`
	Copy  string   `json:"copy"`            // name of the content that was written or staged last
	Since []string `json:"since,omitempty"` // names of the steps since the user's last save, newest first
	// Passed names the user's last save, and the saves and steps before it, newest first.
	Passed []string `json:"passed,omitempty"`
	// Agreed names the stored list of the edits that were staged while the others were in question.
	Agreed string `json:"agreed,omitempty"`
	// IsInQuestion is set if the last save may be outdated. The edits that showed it may be staged by now.
	IsInQuestion bool `json:"in_question,omitempty"`
	// Answer is the user's answer to the question about the last save, if a refusal has stopped its staging.
	Answer copies.Answer `json:"answer,omitempty"`
	// Missed are the authors of the changes that the last save lacked, until the file gets these again.
	Missed []string `json:"missed,omitempty"`
	// WasCounted is set if the newest of Since has written nothing but other people's changes of counters.
	WasCounted bool `json:"counted,omitempty"`
	Sighting
	importer.View
	Disputed change.Cells `json:"disputed,omitempty"`
	// Provisional are the cells of Disputed that aergo add found in changes of the table which the copy does
	// not have yet. The next write finds them again, unless the changes have been undone.
	Provisional change.Cells `json:"provisional,omitempty"`
	// Reported are the disputes of an aergo add that was taken back.
	Reported change.Cells `json:"reported,omitempty"`
	// Withheld names the stored list of the table's changes that the file lacks because they are disputed.
	Withheld string           `json:"withheld,omitempty"`
	Shows    journal.Position `json:"shows"` // the position at which the table matched the copy
	// Past are stored copies of the file as it was at earlier blocks, the newest first.
	Past []PastCopy `json:"past,omitempty"`
	Form Form       `json:"form,omitzero"`
	// Layout is the state of the file's row order, its spelling, and the text around its rows (the frame).
	// See [Layout].
	Layout Layout `json:"layout,omitzero"`
	Saved  Saved  `json:"saved,omitzero"`
	Merge  Merge  `json:"merge,omitzero"`
	// Rows names the stored list of the keys of the rows in the file's saved copy. It is set only if the file
	// has no key columns.
	Rows string `json:"rows,omitempty"`
	// Ahead is the name of a stored list of the user's edits that were in the working file, but not yet in
	// its stored version (Copy), when aergo last wrote the file.
	Ahead string `json:"ahead,omitempty"`
	// Deleted names the stored list of the table's deletions of rows that the file keeps because the user had
	// edited them.
	Deleted string `json:"deleted,omitempty"`
	// Open concerns the oldest of aergo's writes to the file that the field Since lists. It is set if, at the
	// time of that write, the file had edits that the user had newly saved.
	Open bool `json:"open,omitempty"`
	// Wider holds stored versions of the file from before aergo removed columns from it, newest first. It
	// covers the removals since the user last saved the file.
	Wider []WiderCopy `json:"wider,omitempty"`
	// Gained lists the fields of the columns that aergo has added to the file since the user last saved it.
	Gained []string `json:"gained,omitempty"`
	// Aliases covers the writes in which aergo gave a workbook a new version stamp without changing this
	// table's rows. It maps the stamp of each such write to the workbook's last stamp before it that does not
	// come from such a write.
	Aliases map[string]string `json:"aliases,omitempty"`
	// MayHoldErased is set for a workbook after an erasure, until dropErasedCopies has cleaned it.
	MayHoldErased bool `json:"may_hold_erased,omitempty"`
	// Marked is a hash of the workbook's conflict notes and of the file's size and time, as of the last check
	// of the notes (book.Mark). It is empty if the file has never had conflict notes.
	Marked string `json:"marked,omitempty"`
	// HasMarkers is set for a plain file into which aergo add has written both sides of a conflict.
	HasMarkers bool `json:"markers,omitempty"`
	// IsPrivate is set for the tables of a workbook that shares only their rows. The file is then the only
	// one that has the rest, so it is never replaced or removed.
	IsPrivate bool `json:"private,omitempty"`
	// RenamedFrom is the name that the repository still has for a file that was renamed here.
	RenamedFrom string `json:"renamed_from,omitempty"`
	// Intent records in advance a change of the table or the file that is under way, for recovery after a
	// crash. It is nil at other times.
	Intent *Intent `json:"intent,omitempty"`

	// KeepsMembers is set for an author's bytes. A new column then gives the rows of JSON no null members.
	KeepsMembers bool `json:"-"`
}

// PastCopy is the content that a file had when its table was at a block.
type PastCopy struct {
	Block   string                `json:"block"`
	Copy    string                `json:"copy"`
	Reading importer.ReadSettings `json:"reading"`
}

// WiderCopy is a stored version of a working file that still has columns which the file's table has dropped.
type WiderCopy struct {
	Copy string `json:"copy"`
	importer.View
}

// MarkUsed sets used[Name] for each stored content, such as a copy of the working file, that w refers to.
func (w *File) MarkUsed(used map[string]bool) {
	single := []string{w.Copy, w.Ahead, w.Deleted, w.Withheld, w.Agreed, w.Rows, w.Saved.Replaced}
	for _, name := range slices.Concat(single, w.Since, w.Passed) {
		used[name] = true
	}
	for _, p := range w.Past {
		used[p.Copy] = true
	}
	for _, f := range w.Form.Earlier {
		used[f.Snapshot] = true
	}
	for _, v := range w.Wider {
		used[v.Copy] = true
	}
	if w.Intent != nil && w.Intent.Then != nil {
		w.Intent.Then.MarkUsed(used)
		for _, other := range w.Intent.Others {
			other.MarkUsed(used)
		}
	}
}

// Base returns the name of the stored version of the file from which the user's edits start. It returns "" if
// there is no such version, or if it is being replaced.
func (w *File) Base() string {
	if w == nil || w.Intent != nil {
		return ""
	}
	return w.Copy
}

// RecordPast adds the file's stored copy to w.Past, the list of earlier copies by block. It does nothing
// unless the copy matches the table at some block. It is called before the copy is replaced.
func (w *File) RecordPast() {
	if at := w.Shows.Block; at != "" && !w.IsPrivate { // a checkout must not take back private edits
		w.Past = append([]PastCopy{{Block: at, Copy: w.Copy, Reading: w.Reading}},
			slices.DeleteFunc(slices.Clone(w.Past), func(p PastCopy) bool { return p.Block == at })...)
		w.Past = w.Past[:min(len(w.Past), MaxPastCopies)]
	}
}

// SetShows records that the copy matches the table at the position at.
func (w *File) SetShows(at journal.Position) {
	w.Shows = at
	w.DropProvisional()
}

// DropProvisional forgets the disputes that the next write finds again.
func (w *File) DropProvisional() {
	w.Disputed, w.Provisional = w.Disputed.Without(w.Provisional), nil
}

// ClearDisputes records that the table has all of the file's edits.
func (w *File) ClearDisputes() {
	w.Disputed, w.Provisional, w.Reported = nil, nil, nil
	w.Withheld, w.Deleted = "", ""
}

// WasReported reports whether Reported has the values of c. A row gets a new hidden key in each attempt.
func (w *File) WasReported(c change.Cell) bool {
	return slices.ContainsFunc(w.Reported, func(r change.Cell) bool {
		r.Key = c.Key
		return r == c
	})
}

// AddAlias records that the workbook's versions old and now have the same rows for this table, because the
// write that made the new version left these rows alone.
func (w *File) AddAlias(old, now string) {
	if old == "" || now == "" || old == now {
		return
	}
	lists.Put(&w.Aliases, now, w.FirstVersion(old))
}

// FirstVersion returns the earliest version of a workbook in which the table has the same rows as in the
// given version.
func (w *File) FirstVersion(version string) string { return cmp.Or(w.Aliases[version], version) }

// MayHideCount reports whether a save without any difference may hold an edit. Say aergo has written a
// colleague's sale, and the user has entered an equal one in an editor that still had the old number.
func (w *File) MayHideCount() bool { return w.WasCounted && w.Time != 0 }
