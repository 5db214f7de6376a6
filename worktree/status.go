package worktree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/worktree/disk"
	"aergo/worktree/filename"
	"aergo/worktree/owner"
	"aergo/worktree/record"
)

// FileStatus describes the user's changes to a file since it was written.
type FileStatus struct {
	Path     string                  `json:"file"`
	Table    string                  `json:"table"`
	Added    uint64                  `json:"added"` // Added, Changed and Removed count rows
	Changed  uint64                  `json:"changed"`
	Removed  uint64                  `json:"removed"`
	Columns  []string                `json:"columns,omitempty"`  // columns that the table does not have
	Renamed  []importer.ColumnRename `json:"renamed,omitempty"`  // columns that the table has under another name
	Form     bool                    `json:"form,omitempty"`     // titles, formulas or the like have changed
	Order    bool                    `json:"order,omitempty"`    // rows have moved
	Missing  bool                    `json:"missing,omitempty"`  // the file does not exist
	Unread   string                  `json:"unread,omitempty"`   // why the file cannot be read
	Disputed change.Cells            `json:"disputed,omitempty"` // edited cells that the table has changed too
	// Back counts the cells and rows that aergo had written to the file, and that the user has overwritten by
	// saving an older version of the file. These cells and rows do not count as edits. Example is one such
	// cell.
	Back    uint64      `json:"back,omitempty"`
	Example change.Cell `json:"-"`
	// Question is set if the file may be outdated. The counts then take it for an edit of the present
	// version.
	Question *copies.Question `json:"question,omitempty"`
	// TableDropped is set if the file has edits and its table was dropped. DroppedColumns lists the entries
	// of Columns that were dropped from the table, but stay in the file because they have edits.
	TableDropped   bool     `json:"table_dropped,omitempty"`
	DroppedColumns []string `json:"dropped_columns,omitempty"`
	// DeletedColumns are the columns that the user has deleted from the file, and that aergo add drops.
	DeletedColumns []string `json:"deleted_columns,omitempty"`
	// LostKey says why the table's guessed key will give way to hidden keys.
	LostKey string `json:"lost_key,omitempty"`
	// NewTable is the table that aergo add will make, since the sheet or member of Table is gone.
	NewTable string `json:"new_table,omitempty"`
	// Damage has examples of changes that look like a spreadsheet's work, and that aergo add asks about.
	Damage []string `json:"-"`
	// RenamedFrom is the file's previous name. It is set until aergo add has recorded the new name.
	RenamedFrom string `json:"renamed_from,omitempty"`
	// Respelled is set if the file's bytes have changed, but none of the above.
	Respelled bool `json:"respelled,omitempty"`
	// IsPlain is set for a file without rows of its own. The counts are then of lines.
	IsPlain bool `json:"plain,omitempty"`
	// NotOwned says why this clone does not use the file. Its edits are then not examined.
	NotOwned string `json:"not_owned,omitempty"`
}

// IsEdited reports whether the file has any edits for aergo add to record.
func (e *FileStatus) IsEdited() bool {
	return e.Added+e.Changed+e.Removed > 0 || len(e.Columns)+len(e.Renamed) > 0 || e.Form || e.Order ||
		len(e.DeletedColumns)+len(e.Damage) > 0 || e.LostKey != "" || e.Unread != "" || e.RenamedFrom != "" || e.Question != nil
}

// IsUsable reports whether the file exists, has a table and belongs to this clone.
func (e *FileStatus) IsUsable() bool { return !e.Missing && !e.TableDropped && e.NotOwned == "" }

// Status returns the working files that have been edited or are missing, sorted by path.
func (t *Tree) Status(ctx context.Context) (out []FileStatus, err error) {
	if len(t.comparer.cache) == 0 && len(t.record.Files) > 0 { // so that Stage need not compare the files again
		at, err := t.api.Now(ctx)
		if err != nil {
			return nil, err
		}
		t.comparer.comparedAt = &at
	}
	err = t.readConsistent(ctx, func() (bool, error) {
		out, err = t.status(ctx)
		return len(out) == 0, err
	})
	if err == nil {
		t.record.SaveSettled(ctx)
	}
	return out, err
}

func (t *Tree) status(ctx context.Context) ([]FileStatus, error) {
	if t.record.HasLocalNames() { // the repository may have recorded the renames by now
		if _, err := t.tracking.Read(ctx); err != nil {
			return nil, err
		}
	}
	out := t.plain.status()
	for i, name := range t.record.Names() {
		s, err := t.statusOf(ctx, name)
		// A file with nothing to report needs no schema. The first still asks, in case no table can be read.
		if s == nil && err == nil && i > 0 {
			continue
		}
		isDropped, schemaErr := t.api.IsDropped(ctx, t.record.Files[name].Table)
		if schemaErr != nil {
			return nil, schemaErr
		}
		switch {
		case isDropped:
			if conflict := t.comparer.droppedTable(name); conflict != nil {
				out = append(out, FileStatus{Path: name, Table: conflict.Table, TableDropped: true})
			}
		case (errors.Is(err, repo.ErrNoTable) || errors.Is(err, ErrKey)) && t.record.IsPrivate(name): // the branch lacks its table
		case err != nil:
			return nil, err
		case s != nil:
			out = append(out, *s)
		}
	}
	slices.SortFunc(out, func(a, b FileStatus) int { return cmp.Compare(a.Path, b.Path) })
	return out, nil
}

// statusOf returns the status of a file with rows, or nil if there is nothing to report. It fails for an
// edited file whose table has been dropped.
func (t *Tree) statusOf(ctx context.Context, name string) (*FileStatus, error) {
	defer t.disk.Examine(name)()
	w := t.record.Files[name]
	if err := t.owner.Check(name); errors.Is(err, owner.ErrOwned) {
		return &FileStatus{Path: name, Table: w.Table, NotOwned: err.Error()}, nil
	}
	e, err := t.comparer.editsNear(ctx, name, nil)
	if err != nil {
		return nil, err
	}
	s := e.summary(name, w)
	if e.lacksSheet && t.comparer.lostSheet(ctx, name) != nil && t.mayStartAgain(name) && t.whyTableStays(ctx, e) == "" {
		if s.NewTable, err = t.api.SuccessorOf(ctx, w.Table); err != nil {
			return nil, err
		}
	}
	isChanged := s.IsEdited() || s.Missing || s.Back > 0 || len(s.Disputed) > 0
	s.Respelled = !isChanged && (e.hasNewLayout(name) || e.hasNewResults() || w.Saved.IsDue || t.record.AcceptsFormulas(w))
	if !isChanged && !s.Respelled {
		return nil, nil
	}
	return &s, nil
}

// WithoutRepeatedFiles leaves out the unchanged tables of workbooks that all lists for another table too.
func WithoutRepeatedFiles(all []FileStatus) []FileStatus {
	return slices.DeleteFunc(slices.Clone(all), func(s FileStatus) bool {
		return s.Respelled && slices.ContainsFunc(all, func(other FileStatus) bool {
			return filename.Path(other.Path) == filename.Path(s.Path) && (!other.Respelled || other.Path < s.Path)
		})
	})
}

// Touched returns the files whose size or time has changed since aergo last saw them. It reads none of them.
// A result that keeps changing means that a file is being saved.
func (t *Tree) Touched() map[string]disk.Stamp {
	out := map[string]disk.Stamp{}
	for name, w := range t.record.AllFiles() {
		now, _ := t.disk.Stamp(name) // a file is missing for a moment while some programs save
		if now != (disk.Stamp{Bytes: w.Bytes, Time: w.Time}) {
			out[name] = now
		}
	}
	return out
}

// DamagedFile is a file in which a spreadsheet has damaged values.
type DamagedFile struct {
	Path  string   `json:"file"`
	Notes []string `json:"notes"`
}

// DamagedFiles returns the damaged files among the files that the last call of Status has read, sorted by
// path.
func (t *Tree) DamagedFiles() (out []DamagedFile) {
	for _, name := range sortedPaths(t.comparer.cache) {
		if notes := t.comparer.cache[name].Damage(); len(notes) > 0 {
			out = append(out, DamagedFile{name, notes})
		}
	}
	return out
}

// summary returns the status of a file with these edits.
func (e *edits) summary(name string, w *record.File) FileStatus {
	if e.keyless != nil {
		out := (&edits{Edits: *e.keyless}).summary(name, w)
		out.LostKey, out.DeletedColumns = e.readErr.Error(), e.keyless.LackingColumns()
		return out
	}
	out := FileStatus{Path: name, Table: w.Table, Columns: e.Fresh, Renamed: e.Renamed, Missing: e.missing}
	out.Form = e.hasNewForm || e.hasOldForm || e.frame.isChanged()
	out.Added, out.Changed, out.Removed = e.count(e.Changes.Then(e.Results))
	out.DroppedColumns, out.DeletedColumns, out.Damage = e.keptColumns, e.Lacking, e.Damage()
	out.Order = e.isReordered(name)
	out.RenamedFrom, out.Question = w.RenamedFrom, e.questionAbout(name)
	out.Disputed = e.NameRows(e.openDisputes(w.Disputed).With(e.disputed))
	if back := e.overwritten(); len(back) > 0 {
		out.Back, out.Example = uint64(len(back)), back[0]
	}
	if e.readErr != nil {
		out.Unread = e.readErr.Error()
	}
	return out
}

// count is like List.Count, but ignores new columns, which are reported by name.
func (e *edits) count(all change.List) (added, changed, removed uint64) {
	return all.Where(func(_ *format.Change, f *format.FieldChange) bool { return !slices.Contains(e.Fresh, f.Name) }).Count()
}

// Changes calls fn for each row that has been edited in a file, in ascending order of keys.
func (t *Tree) Changes(ctx context.Context, name string, fn func(format.Change) error) error {
	if t.record.Plain[name] != nil {
		changes, err := t.plain.changes(name)
		for i := 0; err == nil && i < len(changes); i++ {
			err = fn(changes[i])
		}
		return err
	}
	var e *edits
	err := t.readConsistent(ctx, func() (_ bool, err error) {
		if t.record.Files[name] == nil {
			return false, fmt.Errorf("%s: %w", name, ErrUntracked)
		}
		e, err = t.comparer.editsNear(ctx, name, nil)
		return err == nil && len(e.Changes)+len(e.Results) == 0, err
	})
	if err != nil {
		return err
	}
	if e.keyless != nil {
		e = &edits{Edits: *e.keyless}
	}
	for _, c := range e.UnderNewNames(e.Changes.Then(e.Results)) {
		if err := fn(c); err != nil {
			return err
		}
	}
	if e.readErr != nil {
		return &ReadError{Path: name, Table: t.record.Files[name].Table, Err: e.readErr}
	}
	return nil
}

// UnwrittenFile is a file that the branch tracks, and that aergo has not written in this folder. That happens
// after a backup is restored, or if another file of that name was there first.
type UnwrittenFile struct {
	Path  string `json:"file"`
	Table string `json:"table"`
	// IsInTheWay is set if another file already exists at Path. Since aergo has not written that file, it
	// cannot tell which of the file's rows are edits.
	IsInTheWay bool `json:"-"`
}

// Unwritten returns the files that the branch tracks but aergo has not written in this folder, sorted by
// path. Status does not list them.
func (t *Tree) Unwritten(ctx context.Context) (out []UnwrittenFile, err error) {
	if t.IsOff() {
		return nil, nil
	}
	tracked, err := t.tracking.ReadAll(ctx)
	if err != nil {
		return nil, err
	}

	for _, name := range sortedPaths(tracked) {
		if t.record.StateOf(name) != nil || t.record.Claims[name].Untracked || filename.IsOtherTable(name) || t.owner.CheckPlace(name) != nil {
			continue
		}
		schema, err := t.api.Schema(ctx, tracked[name], "")
		if errors.Is(err, repo.ErrOtherTable) { // a filtered clone has no file for a table that it omits
			continue
		}
		if err != nil && !errors.Is(err, repo.ErrNoTable) {
			return nil, err
		}
		if importer.HasKey(schema) {
			_, missing := t.disk.Stat(name)
			out = append(out, UnwrittenFile{name, tracked[name], missing == nil})
		}
	}
	return out, nil
}

// StaleFile is a file that does not show the changes that others have made to its table yet.
type StaleFile struct {
	Path  string `json:"file"`
	Table string `json:"table"`
	Rows  uint64 `json:"rows"` // the number of changed rows; 0 if only the columns have changed
}

// StaleFiles returns the files, sorted by path, that have not been written since others moved the branch, for
// example by a push. It returns none while changes are pending, since the next commit updates the files.
func (t *Tree) StaleFiles(ctx context.Context) (out []StaleFile, err error) {
	if !t.HasFiles() {
		return nil, nil
	}
	at, err := t.api.Now(ctx)
	if err != nil || at.Block == "" {
		return nil, err
	}
	for _, name := range sortedPaths(t.record.AllFiles()) {
		w := t.record.StateOf(name)
		if _, err := t.disk.Stat(name); err != nil || w.Shows.Block == "" || w.Shows.Block == at.Block || t.owner.Check(name) != nil {
			continue
		}
		schema, err := t.api.Schema(ctx, w.Table, "")
		if err != nil && !errors.Is(err, repo.ErrNoTable) {
			return nil, err
		}
		if current, err := t.api.IsCurrent(ctx, w.Shows, at); err != nil || current || !importer.HasKey(schema) {
			if err != nil {
				return nil, err
			}
			continue
		}
		since, err := importer.ChangedSince(ctx, t.api, w.Table, w.Shows.Block)
		if err == nil && (len(since.Changes) > 0 || !since.IsAll) { // the block may be gone after an undo
			out = append(out, StaleFile{name, w.Table, uint64(len(since.Changes))})
		}
	}
	return out, nil
}
