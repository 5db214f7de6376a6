package importer

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/autoconvert"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
	"aergo/table/keytext"
	"aergo/table/normalize"
)

// Edits are the user's changes to a file, relative to the copy: the stored version of the file from which the
// user started.
type Edits struct {
	Table      *Table // the current table
	Copy, File File   // the version that the file descends from, and the file itself

	Changes change.List // changes from the copy to the file
	Results change.List // changes in the formula cells of a working file
	// Theirs and ForTable are set by Merge. They are what others have done to the table meanwhile, and what
	// the edits do to it.
	Theirs, ForTable change.List
	// Deleted lists rows that were deleted from the table, but stay in File because the user had edited them.
	// Each entry has the row's values before the deletion.
	Deleted change.List
	// Calculations are the columns of a working file that have formulas.
	Calculations []workbook.Calculation

	Fresh   []string       // columns that the table does not have
	Lacking []string       // columns that the table is to drop; see LackingColumns
	Renamed []ColumnRename // columns that the table has under another name
	// WasCalled maps fields to the outdated column names that the file still uses.
	WasCalled change.Names

	asIs         bool // see Find
	uncalculated uncalculated

	// IsCommitted is set if the file is a version from git, in which Find always looks for renamed columns.
	IsCommitted bool

	damage []string // examples of the changes that look like a spreadsheet's work, and that Changes leaves out
	// centuryNotes replace, by column, the notes on how the file's dates were read; see restoreCenturies.
	centuryNotes map[string][]string
}

// Latest returns the file as it is now. That is aergo's stored copy of the file, unless the user has saved
// the file since the copy was made.
func (e *Edits) Latest() File {
	if e.File.Rows == nil {
		return e.Copy
	}
	return e.File
}

// Find parses data, the user's version of a file, and compares it with e.Copy, the version from which the
// user started. If asIs is set, it looks neither for renamed columns nor for a spreadsheet's
// damage. Any error is caused by the user's version.
func (e *Edits) Find(v *View, r ReadSettings, data []byte, asIs bool) (err error) {
	e.asIs = asIs
	if !asIs && !formats.HasForm(r.Format) {
		if err := format.CheckOneEncoding(data, r.Request().Encoding, e.Copy.Data); err != nil {
			return err
		}
	}
	e.File, err = e.readToEnd(v, r, data)
	if err == nil && !asIs {
		e.File = e.File.restoreKeyZeros(e.Copy)
	}
	if err == nil && (!asIs || e.IsCommitted) && r.once == nil {
		err = e.detectRenames(v)
	} else if err == nil {
		_, err = e.followUncalculated(v)
	}
	if err != nil {
		return err
	}
	return e.computeEdits()
}

// MatchWith applies to a file without a key column, whose rows are identified by matching them with known
// rows. It repeats that matching against another version of the rows: the stored copy e.Copy, after applying
// the changes listed in the argument version.
func (e *Edits) MatchWith(version change.List) (err error) {
	if len(version) == 0 || !e.File.HidesKey() || e.Copy.Reading.Known == nil {
		return nil
	}
	if e.File.Reading.Known, err = e.Copy.Reading.Known.After(e.Copy.AsWritten(version)); err != nil {
		return err
	}
	if e.File, err = e.File.Reread(e.File.Data); err != nil {
		return err
	}
	return e.computeEdits()
}

// computeEdits compares the user's file with the stored version from which the user's edits started (e.Copy).
// Both must have been read.
func (e *Edits) computeEdits() (err error) {
	if e.Copy, err = e.Copy.withKeysOf(e.File); err != nil {
		return err
	}
	if e.File, err = e.File.withKeysOf(e.Copy); err != nil {
		return err
	}
	all, err := Between(e.Copy, e.File)
	if err != nil {
		return err
	}
	if all, err = e.withoutDamage(all); err != nil {
		return err
	}
	if err := e.findCalculations(); err != nil {
		return err
	}

	// If the user has edited a column that the table has dropped, keep it as a new column.
	for _, c := range all {
		for _, f := range c.Fields {
			if !c.Removed && e.File.Names[f.Name] == "" && !e.File.hasFormula(e.Calculations, c.Tuple, f.Name) {
				e.File.Names[f.Name] = f.Name
			}
		}
	}
	e.Fresh = e.File.UnknownTo(e.Table.Schema)
	e.Changes, e.Results = e.splitResults(e.tableChanges(all).Then(e.removedMembers()))
	return e.File.CheckNames()
}

// tableChanges converts the changes between the stored version e.Copy and the edited version e.File so that
// they use the table's column names instead of the file's. It also adds the changes in columns that e.Copy
// lacks or has under another name.
func (e *Edits) tableChanges(all change.List) change.List {
	before := e.Copy.Names.Reversed()
	all = all.Where(func(c *format.Change, f *format.FieldChange) bool {
		was, is := e.Copy.Names[f.Name], e.File.Names[f.Name]
		f.Name = is
		if c.Removed {
			f.Name = was
		}
		return f.Name != "" && (c.Added || c.Removed || was == is)
	})

	for _, k := range e.File.Rows.Columns() {
		name := e.File.Names[k.Name]
		if name == "" || before[name] == k.Name {
			continue
		}
		var more change.List
		_ = e.File.Rows.Each(func(_ int, tuple, data []byte) error { // cannot fail: Sort has already read the rows
			if before[name] == "" && cellIn(data, k.Name) == nil {
				return nil
			}
			if had := e.Copy.rowAt(e.Copy.Rows.Find(tuple)); had != nil {
				f := format.FieldChange{Name: name, Before: e.Copy.plainValue(before[name], cellIn(had.data, before[name]))}
				f.After = bytes.Clone(e.Copy.plainValue(before[name], cellIn(data, k.Name)))
				if !normalize.SamePlain(f.Before, f.After) {
					more = append(more, format.Change{Tuple: had.tuple, Fields: []format.FieldChange{f}})
				}
			}
			return nil
		})
		all = all.Then(more)
	}
	return all
}

// Between returns the changes from version a to version b. It compares the columns that both have, and uses
// the files' names for them.
func Between(a, b File) (all change.List, err error) {
	err = format.Changes(a.Rows, b.Rows, func(c format.Change) error {
		c.Fields = slices.DeleteFunc(c.Fields, func(f format.FieldChange) bool { return normalize.SamePlain(f.Before, f.After) })
		if change.HasEffect(&c) {
			all = append(all, c)
		}
		return nil
	})
	return all, err
}

// withKeysOf returns f with its key columns widened, if necessary, to the types that other has, so that the
// keys of the two versions can be compared.
func (f File) withKeysOf(other File) (File, error) {
	wide := f
	wide.Options.Types = maps.Clone(f.Options.Types)
	for i, name := range f.Options.Key {
		has := f.Rows.Columns()[i].Type
		if to := has.Join(other.Rows.Columns()[i].Type); to != has {
			wide.Options.Types[name] = to
		}
	}
	if maps.Equal(wide.Options.Types, f.Options.Types) {
		return f, nil
	}
	if f.IsExcerpt() {
		return f, ErrExcerpt
	}
	return wide.Reread(f.Data)
}

// CheckNeedsConfirmation returns an error if the user must confirm the edits before they are applied: keys
// have lost their leading zeros, most rows are missing, values are damaged and will not be repaired, or the
// meaning of a line or a year is in doubt.
func (e *Edits) CheckNeedsConfirmation(repairs bool) error {
	if len(e.damage) > 0 && !repairs {
		return fmt.Errorf("%w: %s", ErrDamage, strings.Join(e.damage, "; "))
	}
	if err := cmp.Or(e.checkTotals(), e.checkCenturies()); err != nil {
		return err
	}
	var removed [][]byte
	for i := range e.Changes {
		if e.Changes[i].Removed {
			removed = append(removed, e.Changes[i].Tuple)
		}
	}
	isNew := func(tuple []byte) bool { return e.File.hasRow(tuple) && !e.Copy.hasRow(tuple) }
	if lost := normalize.FindLostZeros(1, slices.Values(removed), e.Copy.hasRow, isNew); lost != nil {
		return zerosError(lost)
	}
	if e.isRewritten(removed) {
		return nil
	}
	return CheckMostRows(e.File.Data, len(removed), e.Copy.Rows.Len())
}

// CheckMostRows fails with ErrMostRows if a file with the content data lacks too many of the rows that its
// table had.
func CheckMostRows(data []byte, gone, had int) error {
	if gone > max(had-gone, 1) || gone > 0 && isBlank(data) {
		return fmt.Errorf("%w: %d of %d are missing", ErrMostRows, gone, had)
	}
	return nil
}

// isRewritten reports whether the rows with the removed keys have made way for others, rather than being
// lost. In a CSV file, new keys can also be a spreadsheet's damage.
func (e *Edits) isRewritten(removed [][]byte) bool {
	has, had := e.File.Rows.Len(), e.Copy.Rows.Len()
	if !e.File.Reading.IsText() {
		return 2*has >= had
	}
	return has >= had && !e.File.HidesKey() && !slices.ContainsFunc(removed, func(tuple []byte) bool {
		parts, err := key.Decode(tuple)
		return err != nil || slices.ContainsFunc(parts, func(c key.Component) bool { return len(autoconvert.Conversions(c.String())) > 0 })
	})
}

// zerosError returns an error that names a key which has lost its leading zeros, and would be added as a
// second row.
func zerosError(lost *normalize.LostZeros) error {
	return fmt.Errorf("%w: %q became %q", normalize.ErrZeros, keytext.Format(lost.Before), keytext.Format(lost.After))
}

// Merge merges the file's edits with the changes made to the table since e.Copy, the stored version of the
// file from which the edits started.
func (e *Edits) Merge(ctx context.Context, since TableChanges, add change.Counters) (change.MergeResult, error) {
	since.IsAll = since.IsAll && len(e.File.columnsMissingFrom(e.Copy)) == 0
	theirs, err := e.Table.Beyond(ctx, e.Copy, since, e.File)
	if err != nil {
		return change.MergeResult{}, err
	}
	m := e.MergeChanges(e.Changes, theirs, add)
	m.Disputed = e.Disputes(m, theirs)
	err = e.mergeHiddenRows(ctx, &m, e.KeptRows(theirs), add)
	e.Theirs, e.ForTable = theirs, m.ForTable
	return m, err
}

// Damage returns an example for each kind of change that looks like a spreadsheet's work.
func (e *Edits) Damage() []string { return e.damage }

// Notes returns notes for the user on how the edits were found.
func (e *Edits) Notes() []string {
	notes := slices.Concat(e.notesOnEdits(), e.notesOnDates(), e.Copy.formatNotes())
	for _, column := range slices.Sorted(maps.Keys(e.centuryNotes)) {
		isOutdated := func(note string) bool {
			return strings.HasPrefix(note, column+": ") && strings.Contains(note, " is read as ")
		}
		notes = append(slices.DeleteFunc(notes, isOutdated), e.centuryNotes[column]...)
	}
	if len(e.Fresh) > 0 {
		notes = append(notes, "new columns in the table: "+strings.Join(e.Fresh, ", "))
	}
	return notes
}
