package worktree

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/docversion"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/hint"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/table"
)

// A workbook's form is everything in it except the values of its tables. Changes to its cells, formats,
// sheets and charts are stored as details ([form.Details]), which are merged three ways, like the cells of a
// table. The three sides are the details shared in the repository, the details as the file last received them
// (bookState.Details), and the user's changes since aergo stored its copy of the file. A shared detail that
// differs from the remembered detail is a colleague's change, which is patched into the file (bookwrite.go).
// If the user has changed the same address, neither side is overwritten.
//
// A program that had the file open while aergo patched it saves the earlier form over the new one. So the
// forms since the user's last save are remembered, and the user's changes are computed against the form from
// which the user's edits started. The file then simply lacks some shared details, and receives them again.

// bookState is the recorded state of one version of a workbook's form, which is everything in the workbook
// except the values of its tables.
type bookState struct {
	// Details holds the changes to cells, formats, sheets and charts that the repository shares with all
	// clones. It lists only the changes that this version of the workbook includes.
	Details form.Details `json:"details,omitempty"`
	// Outline records the sheets, rows and columns that were added, removed, renamed or moved. It is nil as
	// long as all of them have their original addresses.
	Outline workbook.Outline `json:"outline,omitempty"`
	// Tables lists the workbook's tables other than its main table, according to the form shared in the
	// repository.
	Tables []string `json:"tables,omitempty"`
}

// earlierForm is a version of a workbook's form (its content other than table values) that aergo has
// overwritten since the user last saved the workbook.
type earlierForm struct {
	bookState
	Shared   string `json:"shared"`   // as in formState
	Snapshot string `json:"snapshot"` // the name of a stored content with a workbook.Snapshot in JSON
	// Version is the version identifier that was stored in the workbook before the form was replaced, and
	// Next is the identifier stored afterwards.
	Version string `json:"version,omitempty"`
	Next    string `json:"next"`
}

// maxEarlierForms limits how many earlier versions of a workbook's form are remembered. Beyond this number
// the second oldest is dropped, so that the oldest always stays.
const maxEarlierForms = 4

// bookEdits are the user's changes to a workbook, other than changes to the values of its tables.
type bookEdits struct {
	others      []sheetTable
	loadContent func(name string) ([]byte, error)

	own       bookChange // the changes since the version that the file descends from
	sinceCopy bookChange
}

// bookChange is how a workbook differs from one version of its form.
type bookChange struct {
	earlierForm
	before, now  *workbook.Snapshot
	details      form.Details
	otherChanges []string // descriptions of the changes that details cannot express
}

func (c *bookChange) size() int { return len(c.details) + len(c.otherChanges) }

// explainsBetter reports whether the user's edits more likely started from the earlier of two stored forms of
// a workbook. c compares the file with the earlier form, and the argument later compares it with the later
// form. The comparison with fewer changes wins. In a tie, c wins if the file has a change at an address where
// the two forms differ. Nothing then shows that the user has seen the later form's text at that address, so
// the user's text should conflict with it.
func (c *bookChange) explainsBetter(later *bookChange) bool {
	if !c.now.IsComparable(c.before) && c.now.IsComparable(later.before) { // c, from another program, ignores formats
		return false
	}
	isReplaced := func(a workbook.Address) bool { return c.before.Text(a) != later.before.Text(a) }
	return c.size() < later.size() || c.size() == later.size() && slices.ContainsFunc(c.details.Addresses(), isReplaced)
}

func newBookChange(base earlierForm, before *workbook.Snapshot, now *workbook.Form) bookChange {
	c := bookChange{earlierForm: base, before: before, now: before.Follow(now)}
	c.details, c.otherChanges = c.now.ChangesSince(before), c.now.OtherChanges(before)
	return c
}

// sharedDetails returns the workbook changes ([form.Details]) stored in the file's row of the tracked files
// table, as of the last call of trackedFiles.
func (t *Tree) sharedDetails(ctx context.Context, name string) (form.Details, error) {
	return form.DetailsIn(t.trackingRows[name], func(enc []byte) ([]byte, error) { return t.api.ReadValue(ctx, enc) })
}

// newerDetails compares s.Details with shared, the [form.Details] that the repository has now. newer holds
// the details that are new or changed in shared, and gone holds the details of s that shared no longer has.
func (s *bookState) newerDetails(shared form.Details) (newer, gone form.Details) {
	newer, gone = form.Details{}, maps.Clone(s.Details)
	for a, text := range shared {
		if old, ok := gone[a]; !ok || old != text {
			newer[a] = text
		}
		delete(gone, a)
	}
	return newer, gone
}

// checkFormIsCurrent fails with ErrForm unless a working workbook has received all the changes outside its
// tables' values that others have shared in the repository.
func (t *Tree) checkFormIsCurrent(ctx context.Context, name string) error {
	if _, err := t.trackedFiles(ctx); err != nil {
		return err
	}
	w := t.record.Files[name]
	shared, err := t.sharedDetails(ctx, name)
	if err == nil && (t.hasNewerForm(name, w) || !maps.Equal(shared, w.Form.Details)) {
		err = hint.With(
			fmt.Errorf("%s: %w: it is missing other people's changes, and will be updated once you add its edits", name, ErrForm),
			"run aergo add FILE first, and then this command again")
	}
	return err
}

// latestFile returns the file as it is now. That is aergo's stored copy of the file, unless the user has
// saved the file since the copy was made.
func (e *edits) latestFile() importer.File {
	if e.File.Rows == nil {
		return e.Copy
	}
	return e.File
}

// latestBook returns the current content of a workbook: the table of e, followed by the tables in others.
func (e *edits) latestBook(others []sheetTable) form.Book {
	book := form.Book{e.latestFile().File}
	for _, other := range others {
		book = append(book, other.edits.latestFile().File)
	}
	return book
}

// readBook returns all tables of another version of a workbook, given that version's main table.
func readBook(main importer.File, others []sheetTable) (form.Book, error) {
	book := form.Book{main.File}
	for _, other := range others {
		file := other.edits.Copy
		if !slices.Equal(file.Data, main.Data) {
			var err error
			if file, err = other.state.ReadOwn(other.edits.Table, main.Data); err != nil {
				return nil, err
			}
		}
		book = append(book, file.File)
	}
	return book, nil
}

// openBook reads a workbook's other tables into e, for compareBooks. It does nothing unless the file is a
// workbook whose form is stored in the repository.
func (t *Tree) openBook(ctx context.Context, name string, e *edits) error {
	if !hasTrackingRow(name) || !isWorkbook(name) {
		return nil
	}
	others, err := t.openOtherTables(ctx, name)
	for _, other := range others {
		if errors.Is(other.edits.readErr, format.ErrSheet) {
			return hint.With(format.NewError(format.ErrSheet, "the sheet for table %s is missing", other.state.Table),
				"restore the sheet, or stop tracking it: aergo add --untrack "+other.name)
		}
		if other.edits.readErr != nil {
			return fmt.Errorf("%s: %w", other.name, other.edits.readErr)
		}
	}
	e.book = &bookEdits{others: others, loadContent: t.loadContent}
	return err
}

// compareBooks finds how a workbook has changed, apart from the values of its tables. The argument then is
// the earlier version of the file to compare with.
func (e *edits) compareBooks(w *fileState, then importer.File) error {
	others := e.book.others
	now, err := e.latestBook(others).Strip()
	if err != nil {
		return err
	}
	before := now
	if !slices.Equal(then.Data, e.latestFile().Data) {
		book, err := readBook(then, others)
		if err == nil {
			before, err = book.Strip()
		}
		if err != nil {
			return err
		}
	}

	current := newBookChange(earlierForm{bookState: w.Form.bookState, Shared: w.Form.Shared}, before.Snapshot(w.Form.Outline), &now)
	e.book.own, e.book.sinceCopy, e.hasOldForm = current, current, false
	version, newest := docversion.Read(e.latestFile().Data), docversion.Read(then.Data)
	if version == newest && slices.ContainsFunc(w.Form.Earlier, func(f earlierForm) bool { return f.Version == version }) {
		version = "" // colleagues' saves keep the stamp
	}
	if e.File.Rows != nil && (version == "" || version != newest) {
		err = e.findEarlierForm(w, &now, version)
	}
	e.hasNewForm = e.book.own.size() > 0
	return err
}

// findEarlierForm finds the earlier version of the workbook's form from which the user's edits started. The
// version identifier in the saved workbook names that form. If the identifier is unknown, findEarlierForm
// picks the form from which the file differs least.
func (e *edits) findEarlierForm(w *fileState, now *workbook.Form, version string) error {
	candidates := w.Form.Earlier
	if i := slices.IndexFunc(candidates, func(f earlierForm) bool { return f.Version == version }); i >= 0 && version != "" {
		candidates = candidates[i : i+1]
	} else if len(candidates) > 0 && candidates[len(candidates)-1].Next == version {
		return nil
	}

	for _, f := range slices.Backward(candidates) {
		var before workbook.Snapshot
		data, err := e.book.loadContent(f.Snapshot)
		if err == nil {
			err = json.Unmarshal(data, &before)
		}
		if err != nil {
			return err
		}
		c := newBookChange(f, &before, now)
		if version != "" && f.Version == version || c.explainsBetter(&e.book.own) {
			e.book.own, e.hasOldForm = c, true
		}
	}
	return nil
}

// planBook does the work of planForm for a workbook. It prepares the operation that stores in the repository
// the user's changes to anything other than the tables' values.
func (t *Tree) planBook(ctx context.Context, p *plan, e *edits, req Request) (put table.Spec, after formState, err error) {
	if e.book == nil {
		if err = t.openBook(ctx, p.Path, e); err == nil {
			err = e.compareBooks(p.state, e.Copy)
		}
		if err != nil {
			return put, after, &ReadError{Path: p.Path, Table: p.Table, Err: err}
		}
	}
	shared, err := t.sharedDetails(ctx, p.Path)
	if err != nil {
		return put, after, err
	}
	c, isMine := e.book.own, req.Form == Mine
	if isMine {
		c = e.book.sinceCopy
	} else if e.hasOldForm {
		p.Notes = append(p.Notes, "it was saved over newer cells or sheets, which will be restored; "+
			"to change them, edit again and run aergo add FILE --form mine")
	}
	own := maps.Clone(c.details)
	own.Seal(c.Details)
	newer, _ := c.newerDetails(shared)
	conflict := settleDetails(c.now.Outline, own, newer, req.settleDetail)
	if conflict != "" && !isMine {
		return put, after, fmt.Errorf("%s: %w: %s", p.Path, ErrForm, conflict)
	}

	after.Shared, after.Outline, after.Tables = c.Shared, c.now.Outline, t.tablesOf(t.otherTables(p.Path))
	next, known := joinDetails(shared, own), joinDetails(c.Details, own)
	words := slices.Concat(describeTables(c.Tables, after.Tables), c.otherChanges)
	if !form.FitsRow(next) {
		words = append(words, describeDetails(c.now.Outline, own))
	}
	if p.outdatesMarks(e, t.sharedForm(p.Path)) {
		words = append(words, "rows without a key")
	}
	put = importer.TrackingPut(p.Path)
	if len(words) > 0 || c.Shared == "" || c.Shared == outdatedForm || isMine && conflict == "" {
		if !isMine && (c.Shared != t.sharedForm(p.Path) && t.sharedForm(p.Path) != t.sharedForm("") || !form.FitsRow(next) && len(newer) > 0) {
			return put, after, fmt.Errorf("%s: %w: %s", p.Path, ErrForm, t.describeFormConflict(ctx, p.Path, words))
		}
		dropSuperseded(&c, e.book.others, next, known)
		old, _ := t.formOf(ctx, p.Path) // a damaged form can be replaced
		m := workbook.Manifest{Outline: c.now.Outline, Changes: words}
		if stored, err := old.Manifest(formatOf(p.Path)); err == nil && p.renewsForm {
			m.Changes, m.Origin, m.Lineage, m.Parts = stored.Changes, stored.Origin, stored.Lineage, stored.Parts
		}
		step := c.now.StepSince(c.before)
		step.IsJoinable = step.IsJoinable && !isMine && c.Shared == t.sharedForm(p.Path) && len(words) == len(c.otherChanges)
		f, err := t.makeBookForm(p.Path, e, m, next)
		if err != nil {
			return put, after, err
		}
		if err := t.storeBook(&put, p.Path, old, f, step); err != nil {
			return put, after, err
		}
		after.Shared = ""
	}

	renewRanges(c.now, next, known, after.Shared == "")
	form.StoreDetails(&put, shared, next)
	after.Details = known
	return put, after, nil
}

func joinDetails(a, b form.Details) form.Details {
	all := form.Details{}
	maps.Copy(all, a)
	maps.Copy(all, b)
	return all
}

// dropSuperseded removes the separately stored changes ([form.Details]) that are invalid once the whole
// workbook is stored again. It removes the details of a sheet that has become a table. It removes all details
// if there are too many, or if they refer to the rows of another workbook. The other details stay, since
// removing a field would conflict with a colleague who changes it.
func dropSuperseded(c *bookChange, others []sheetTable, shared, known form.Details) {
	if c.Shared == "" || !form.FitsRow(shared) {
		clear(shared)
		clear(known)
	}
	for _, other := range others {
		if slices.Contains(c.Tables, other.state.Table) {
			continue
		}
		id := c.now.Outline.SheetID(other.edits.latestFile().Reading.Sheet)
		isSuperseded := func(a workbook.Address, _ string) bool {
			return a.Sheet == id && a.Aspect != workbook.SheetName && a.Aspect != workbook.SheetPlace
		}
		maps.DeleteFunc(shared, isSuperseded)
		maps.DeleteFunc(known, isSuperseded)
	}
}

// renewRanges gives a stored formula the ranges that it has now, if they ended in a row that is gone. If the
// whole workbook is stored again, it does so for all formulas, which would put their old ranges into it.
func renewRanges(now *workbook.Snapshot, shared, known form.Details, isWhole bool) {
	for a := range now.Ranges.Details {
		if known[a] != "" && known[a] == shared[a] && a.Aspect != workbook.Drawing && (isWhole || !now.Ranges.HasRowsOf(known[a])) {
			shared[a], known[a] = now.Text(a), now.Text(a)
		}
	}
}

// makeBookForm returns the form of a workbook. The given [form.Details] stay in fields of their own.
func (t *Tree) makeBookForm(name string, e *edits, m workbook.Manifest, details form.Details) (form.Form, error) {
	if len(m.Changes) == 0 {
		m.Changes = []string{"the workbook as one clone has it"}
	}
	schemas := []*table.Schema{filetext.ColumnsIn(e.latestFile(), e.Table.Schema)}
	for _, other := range e.book.others {
		schemas = append(schemas, filetext.ColumnsIn(other.edits.latestFile(), other.edits.Table.Schema))
		m.Tables = append(m.Tables, workbook.TableSheet{Table: other.state.Table})
	}
	book, err := e.latestBook(e.book.others).WithoutLinks(m.Outline, details)
	if err != nil {
		return form.Form{}, err
	}
	f, err := form.FromBook(book, schemas, m)
	if err != nil {
		return form.Form{}, err
	}
	if stored, err := form.LayoutIn(t.trackingRows[name]); err == nil && stored.Sheet != "" {
		f.Sheet = stored.Sheet // the manifest has the name; changing this field would add a conflict
	}
	return f, nil
}

// storeBook adds the fields to put that replace a workbook's stored form by f.
func (t *Tree) storeBook(put *table.Spec, name string, old, f form.Form, step workbook.Step) (err error) {
	kind, _ := formats.Workbook(formatOf(name)) // it is a workbook
	f.Workbook, err = kind.LinkForm(old.Workbook, f.Workbook, step)
	if err != nil {
		return err
	}
	err = f.Store(put, t.trackingRows[name])
	put.Unset = slices.DeleteFunc(put.Unset, form.IsDetail)
	return err
}

// describeTables describes the tables that were added to a workbook or removed from it.
func describeTables(before, after []string) (words []string) {
	for _, name := range after {
		if !slices.Contains(before, name) {
			words = append(words, "a sheet for table "+name)
		}
	}
	for _, name := range before {
		if !slices.Contains(after, name) {
			words = append(words, "no sheet for table "+name)
		}
	}
	return words
}

// describeDetails summarizes a workbook's changed cells, formats and drawings, by their number and the sheets
// that they are on.
func describeDetails(o workbook.Outline, details form.Details) string {
	var sheets []string
	for a := range details {
		at, _ := o.Locate(workbook.Address{Sheet: a.Sheet})
		sheets = append(sheets, at.Sheet)
	}
	slices.Sort(sheets)
	return fmt.Sprintf("%d other cells, formats or drawings on %s", len(details), strings.Trim(strings.Join(slices.Compact(sheets), ", "), ", "))
}

// describeFormConflict describes a conflict between the user's changes to a workbook and the version shared
// in the repository. It covers only the changes that [form.Details] cannot express. own describes the user's
// changes.
func (t *Tree) describeFormConflict(ctx context.Context, name string, own []string) string {
	theirs := "other cells"
	if f, err := t.formOf(ctx, name); err == nil {
		m, _ := f.Manifest(formatOf(name)) // a damaged form lists no changes
		theirs = cmp.Or(strings.Join(m.Changes, ", "), theirs)
	}
	return fmt.Sprintf("your file has %s, but the shared version has %s", cmp.Or(strings.Join(own, ", "), "its own formatting"), theirs)
}

// settleDetails finds the parts of a workbook's form, such as cells or formats, that the user's file and the
// shared version have changed differently. It asks settle, which may be nil, about each, and removes those
// that lose from own. It describes the first that is not settled, or returns "".
func settleDetails(o workbook.Outline, own, theirs form.Details, settle func(conflict string) Side) string {
	for _, a := range own.Addresses() {
		text, ok := theirs[a]
		if !ok || text == own[a] {
			continue
		}
		at, isThere := o.Locate(a)
		if !isThere {
			at = a
		}
		conflict := fmt.Sprintf("%s is %q in your file, but %q in the shared version", at, a.Describe(own[a]), a.Describe(text))
		if settle == nil || a.IsOutline() { // other details depend on a sheet, row or column
			return conflict
		}
		side := settle(conflict)
		if side == "" {
			return conflict
		}
		if side == Theirs {
			delete(own, a)
		}
	}
	return ""
}

// FormChange is a change of a workbook besides the rows of its tables.
type FormChange struct {
	Name     string // the address in the file, or form.WorkbookField for changes that have none
	Old, New string // empty for a default
}

// FormChanges returns the user's changes to the form of a working file that is a workbook.
func (t *Tree) FormChanges(ctx context.Context, name string) (all []FormChange, err error) {
	if t.record.Files[name] == nil {
		return nil, fmt.Errorf("%s: %w", name, ErrUntracked)
	}
	e, err := t.edits(ctx, name)
	if err != nil || e.book == nil {
		return nil, err
	}
	c := &e.book.own
	for _, a := range c.details.Addresses() {
		at, now, isThere := c.now.InFile(a)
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
		all = append(all, FormChange{at.String(), old, now})
	}
	if len(c.otherChanges) > 0 {
		all = append(all, FormChange{Name: form.WorkbookField, New: strings.Join(c.otherChanges, ", ")})
	}
	return all, nil
}
