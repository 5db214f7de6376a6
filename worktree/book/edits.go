// Package book compares, shares and merges the forms of workbooks, and marks their conflicts.
//
// A workbook's form is everything in it except the values of its tables. Changes to its cells, formats,
// sheets and charts are stored as details ([form.Details]), which are merged three ways, like the cells of a
// table. The three sides are the details shared in the repository, the details as the file last received them
// (record.Book.Details), and the user's changes since aergo stored its copy of the file. A shared detail that
// differs from the remembered detail is a colleague's change, which is patched into the file (package draft).
// If the user has changed the same address, neither side is overwritten.
//
// A program that had the file open while aergo patched it saves the earlier form over the new one. So the
// forms since the user's last save are remembered, and the user's changes are computed against the form from
// which the user's edits started. The file then simply lacks some shared details, and receives them again.
package book

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/format/docversion"
	"aergo/format/form"
	"aergo/format/workbook"
	"aergo/internal/lists"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table/value"
	"aergo/worktree/contents"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// Edits are the user's changes to a workbook, other than changes to the values of its tables.
type Edits struct {
	contents *contents.Store
	tracking *tracking.Files
	main     Sheet
	others   []Sheet

	now       workbook.Form
	Own       Change // the changes since the version that the file descends from
	SinceCopy Change
	IsOld     bool // the file was saved with a form that aergo has replaced
}

// A Sheet is one table of a workbook.
type Sheet struct {
	State *record.File
	*importer.Edits
}

// NewEdits returns the edits of a workbook with some tables, the main one first. Compare finds them.
func NewEdits(store *contents.Store, files *tracking.Files, sheets []Sheet) *Edits {
	return &Edits{contents: store, tracking: files, main: sheets[0], others: sheets[1:]}
}

// Change is how a workbook differs from one version of its form.
type Change struct {
	record.EarlierForm
	before, Now  *workbook.Snapshot
	Details      form.Details // the user's changes; Book.Details are those that the version had
	OtherChanges []string     // descriptions of the changes that details cannot express
}

// Size returns the number of changes.
func (c *Change) Size() int { return len(c.Details) + len(c.OtherChanges) }

// CountCells returns the number of cells with another content.
func (c *Change) CountCells() int {
	return len(slices.DeleteFunc(c.Details.Addresses(), func(a workbook.Address) bool { return a.Aspect != workbook.Content }))
}

// explainsBetter reports whether the user's edits more likely started from the earlier of two forms of a
// workbook. c compares the file with the earlier form, and later with the later one. The comparison with
// fewer changed cells wins, since a mere save can change the same sizes and formats in two copies. Then the
// one with fewer changes does. In a tie, c wins if the file has a change at an address where the two forms
// differ. Nothing then shows that the user has seen the later text, so theirs should conflict with it.
func (c *Change) explainsBetter(later *Change) bool {
	if cells, others := c.CountCells(), later.CountCells(); cells != others {
		return cells < others
	}
	if !c.Now.IsComparable(c.before) && c.Now.IsComparable(later.before) { // c, from another program, ignores formats
		return false
	}
	isReplaced := func(a workbook.Address) bool { return c.before.Text(a) != later.before.Text(a) }
	return c.Size() < later.Size() || c.Size() == later.Size() && slices.ContainsFunc(c.Details.Addresses(), isReplaced)
}

func newChange(base record.EarlierForm, before *workbook.Snapshot, now *workbook.Form) Change {
	c := Change{EarlierForm: base, before: before, Now: before.Follow(now)}
	c.Details, c.OtherChanges = c.Now.ChangesSince(before), c.Now.OtherChanges(before)
	return c
}

// Latest returns the present content of a workbook's tables.
func (b *Edits) Latest() form.Book {
	return lists.Map(append([]Sheet{b.main}, b.others...), func(s Sheet) form.File { return s.Latest().File })
}

// DropCopies returns the stored copy and the file, each after [form.Book.DropCopies].
func (b *Edits) DropCopies() (copied, file []byte, err error) {
	all, err := readBook(b.main.Copy, b.others)
	if err != nil {
		return nil, nil, err
	}
	if copied, err = all.DropCopies(); err != nil {
		return nil, nil, err
	}
	file, err = b.Latest().DropCopies()
	return copied, file, err
}

// readBook returns all tables of another version of a workbook, given that version's main table.
func readBook(main importer.File, others []Sheet) (form.Book, error) {
	all := form.Book{main.File}
	for _, other := range others {
		file := other.Copy
		if !slices.Equal(file.Data, main.Data) {
			var err error
			if file, err = other.State.ReadOwn(other.Table, main.Data); err != nil {
				return nil, err
			}
		}
		all = append(all, file.File)
	}
	return all, nil
}

// Compare finds how a workbook has changed, apart from the values of its tables. The argument then is
// the earlier version of the file to compare with.
func (b *Edits) Compare(then importer.File) (err error) {
	w := b.main.State
	if b.now, err = b.Latest().Strip(); err != nil {
		return err
	}
	before := b.now
	if !slices.Equal(then.Data, b.main.Latest().Data) || then.Reading.Below != b.main.Latest().Reading.Below {
		all, err := readBook(then, b.others)
		if err == nil {
			before, err = all.Strip()
		}
		if err != nil {
			return err
		}
	}

	current := newChange(record.EarlierForm{Book: w.Form.Book, Shared: w.Form.Shared}, before.Snapshot(w.Form.Outline), &b.now)
	b.Own, b.SinceCopy, b.IsOld = current, current, false
	version, newest := docversion.Read(b.main.Latest().Data), docversion.Read(then.Data)
	if version == newest && slices.ContainsFunc(w.Form.Earlier, func(f record.EarlierForm) bool { return f.Version == version }) {
		version = "" // colleagues' saves keep the stamp
	}
	if b.main.File.Rows != nil && (version == "" || version != newest) {
		return b.findEarlierForm(w, version)
	}
	return nil
}

// findEarlierForm finds the earlier version of the workbook's form from which the user's edits started. The
// version identifier in the saved workbook names that form. If the identifier is unknown, findEarlierForm
// picks the form from which the file differs least.
func (b *Edits) findEarlierForm(w *record.File, version string) error {
	candidates := w.Form.Earlier
	if i := slices.IndexFunc(candidates, func(f record.EarlierForm) bool { return f.Version == version }); i >= 0 && version != "" {
		candidates = candidates[i : i+1]
	} else if len(candidates) > 0 && candidates[len(candidates)-1].Next == version {
		return nil
	}

	for _, f := range slices.Backward(candidates) {
		var before workbook.Snapshot
		data, err := b.contents.Load(f.Snapshot)
		if err == nil {
			err = json.Unmarshal(data, &before)
		}
		if err != nil {
			return err
		}
		b.consider(f, &before, version != "" && f.Version == version)
	}
	return nil
}

// Consider takes the form of then, an unedited workbook, for the one from which the user's edits started,
// if isBase is set or if it explains the file better, and reports whether it has. Call Compare first.
func (b *Edits) Consider(then *Edits, isBase bool) bool {
	f, present, best := then.Own.EarlierForm, b.SinceCopy, b.Own.Now
	isPresent := f.Shared == present.Shared && maps.Equal(f.Details, present.Book.Details)
	if isPresent && isBase {
		b.Own, b.IsOld = present, false
	} else if !isPresent && slices.Equal(f.Tables, present.Tables) {
		b.consider(f, then.Own.before, isBase)
	}
	return b.Own.Now != best
}

func (b *Edits) consider(f record.EarlierForm, before *workbook.Snapshot, isBase bool) {
	c, present := newChange(f, before, &b.now), &b.SinceCopy
	if !isBase && !c.explainsBetter(&b.Own) {
		return
	}
	// What the present form has changed alike is no edit, as when one program has saved both.
	if step := present.before.StepSince(present.Now); step.IsJoinable && len(step.Parts) == 0 {
		theirs := present.before.OtherChanges(before)
		isAlike := func(what string) bool {
			return slices.Contains(theirs, what) && !slices.Contains(present.OtherChanges, what)
		}
		c.OtherChanges = slices.DeleteFunc(c.OtherChanges, isAlike)
	}
	b.Own, b.IsOld = c, true
}

// DescribeLoss returns a note if the program that has saved the file has left out parts that it cannot know.
func (b *Edits) DescribeLoss() []string {
	c := &b.SinceCopy
	if c.Now == nil || len(c.Now.LostSince(c.before)) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s has left out its %s, which earlier commits still have",
		workbook.NameProgram(c.Now.Program), strings.Join(c.Now.LostSince(c.before), " and "))}
}

// List returns the changes for the user, as fields of the file's row. Each is named by its address in the
// file, or by form.WorkbookField if it has none. A default has no value.
func (b *Edits) List() (all []repo.FieldDifference) {
	c := &b.Own
	for _, a := range c.Details.Addresses() {
		at, now, isThere := c.Now.InFile(a)
		was, old, _ := c.before.InFile(a)
		if !isThere {
			at = was
		}
		if a.Aspect == workbook.SheetPlace && old == "" { // the position of a new sheet is no change
			continue
		}
		if a.Aspect == workbook.SheetName {
			old = was.Sheet
		}
		all = append(all, textDifference(at.String(), old, now))
	}
	if len(c.OtherChanges) > 0 {
		all = append(all, textDifference(form.WorkbookField, "", strings.Join(c.OtherChanges, ", ")))
	}
	return all
}

func textDifference(name, old, now string) repo.FieldDifference {
	f := repo.FieldDifference{Name: value.JoinPath(name)}
	if old != "" {
		f.Old = value.AppendText(nil, old)
	}
	if now != "" {
		f.New = value.AppendText(nil, now)
	}
	return f
}
