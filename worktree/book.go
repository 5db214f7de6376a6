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
	"aergo/format/workbook"
	"aergo/internal/hint"
	"aergo/ops/importer"
	"aergo/table"
)

// The details of a workbook (see form.Details) are kept in step like the cells of a table, from three sides:
// the shared fields, the fields as they were when the file last got them (bookState.Details), and the user's
// changes since the copy. A shared field that differs from the remembered one is a colleague's change, which
// is patched into the file (bookwrite.go). If the user has changed the same address, neither is overwritten.
//
// A program that had the file open while aergo patched it saves the earlier form over the new one. So the
// forms since the user's last save are remembered, and the changes count from the one that the file descends
// from. The file then simply lacks some shared details, and gets them again.

// bookState is what is remembered of one version of a workbook's form.
type bookState struct {
	// Details are the shared details that the version has.
	Details form.Details `json:"details,omitempty"`
	// Outline is nil while every sheet, row and column has its first name.
	Outline workbook.Outline `json:"outline,omitempty"`
	// Tables are the other tables that the shared form lists.
	Tables []string `json:"tables,omitempty"`
}

// earlierForm is a form that aergo has replaced since the user saved the workbook.
type earlierForm struct {
	bookState
	Shared   string `json:"shared"`   // as in formState
	Snapshot string `json:"snapshot"` // names a workbook.Snapshot in JSON
	// Version is the one that the workbook carried then, and Next the one that it got.
	Version string `json:"version,omitempty"`
	Next    string `json:"next"`
}

// maxEarlierForms is how many are remembered. Beyond that the oldest stays, and the second oldest goes.
const maxEarlierForms = 4

// bookEdits are the user's changes to the form of a workbook.
type bookEdits struct {
	others      []sheetTable
	loadContent func(name string) ([]byte, error)

	own       bookChange // since the version that the file descends from
	sinceCopy bookChange
}

// bookChange is how a workbook differs from one version of its form.
type bookChange struct {
	earlierForm
	before, now *workbook.Snapshot
	details     form.Details
	words       []string // the changes that are no details
}

func (c *bookChange) size() int { return len(c.details) + len(c.words) }

// explainsBetter reports whether a file more likely descends from the form of c than from a later one: it has
// fewer changes then. If it has as many, and replaces a detail that came with the later form, nothing shows
// that the user has seen that detail. The earlier form wins, and so the two texts conflict.
func (c *bookChange) explainsBetter(later *bookChange) bool {
	if c.before.Program != c.now.Program && later.before.Program == c.now.Program { // c overlooks formats
		return false
	}
	isReplaced := func(a workbook.Address) bool { return c.before.Text(a) != later.before.Text(a) }
	return c.size() < later.size() || c.size() == later.size() && slices.ContainsFunc(c.details.Addresses(), isReplaced)
}

func newBookChange(base earlierForm, before *workbook.Snapshot, now *workbook.Form) bookChange {
	c := bookChange{earlierForm: base, before: before, now: before.Follow(now)}
	c.details, c.words = c.now.ChangesSince(before), c.now.OtherChanges(before)
	return c
}

// sharedDetails returns the details in a file's row, as of the last call of trackedFiles.
func (t *Tree) sharedDetails(ctx context.Context, name string) (form.Details, error) {
	return form.DetailsIn(t.trackingRows[name], func(enc []byte) ([]byte, error) { return t.api.ReadValue(ctx, enc) })
}

// newerDetails returns the shared details that a version lacks, and its own that are no longer shared.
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

// checkFormIsCurrent fails with ErrForm unless a workbook has everything that is shared of its form.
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

// latestFile returns the file as it is now. That is the copy unless it has been saved since.
func (e *edits) latestFile() importer.File {
	if e.File.Rows == nil {
		return e.Copy
	}
	return e.File
}

// latestBook returns the file as it is now, with all its tables.
func (e *edits) latestBook(others []sheetTable) form.Book {
	book := form.Book{e.latestFile().File}
	for _, other := range others {
		book = append(book, other.edits.latestFile().File)
	}
	return book
}

// readBook returns another version of a workbook with all its tables, given that of the main one.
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

// openBook reads what compareBooks needs besides the main table, if a file is a workbook with a shared form.
func (t *Tree) openBook(ctx context.Context, name string, e *edits) error {
	if !hasTrackingRow(name) || !isWorkbook(name) {
		return nil
	}
	others, err := t.openOtherTables(ctx, name)
	for _, other := range others {
		if errors.Is(other.edits.fault, format.ErrSheet) {
			return hint.With(format.NewError(format.ErrSheet, "the sheet for table %s is missing", other.state.Table),
				"restore the sheet, or stop tracking it: aergo add --untrack "+other.name)
		}
		if other.edits.fault != nil {
			return fmt.Errorf("%s: %w", other.name, other.edits.fault)
		}
	}
	e.book = &bookEdits{others: others, loadContent: t.loadContent}
	return err
}

// compareBooks finds the changes of a workbook's form since a version of the file.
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
	if version := docversion.Read(e.latestFile().Data); e.File.Rows != nil && (version == "" || version != docversion.Read(then.Data)) {
		err = e.findEarlierForm(w, &now, version)
	}
	e.hasNewForm = e.book.own.size() > 0
	return err
}

// findEarlierForm finds the form that a saved workbook descends from. The version that it carries names it.
// If that is unknown, it is the form that explains the file best.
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

// planBook is planForm for a workbook.
func (t *Tree) planBook(ctx context.Context, p *plan, e *edits, req Request) (put table.Spec, after formState, err error) {
	if e.book == nil {
		if err = t.openBook(ctx, p.Path, e); err == nil {
			err = e.compareBooks(p.written, e.Copy)
		}
		if err != nil {
			return put, after, &ReadError{p.Path, p.Table, err}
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
	clash := describeClash(c.now.Outline, own, newer)
	if clash != "" && !isMine {
		return put, after, fmt.Errorf("%s: %w: %s", p.Path, ErrForm, clash)
	}

	after.Shared, after.Outline, after.Tables = c.Shared, c.now.Outline, t.tablesOf(t.otherTables(p.Path))
	next, known := joinDetails(shared, own), joinDetails(c.Details, own)
	words := slices.Concat(describeTables(c.Tables, after.Tables), c.words)
	if !form.FitsRow(next) {
		words = append(words, describeDetails(c.now.Outline, own))
	}
	put = importer.TrackingPut(p.Path)
	if len(words) > 0 || c.Shared == "" || c.Shared == outdated || isMine && clash == "" {
		if !isMine && (c.Shared != t.sharedForm(p.Path) && t.sharedForm(p.Path) != t.sharedForm("") || !form.FitsRow(next) && len(newer) > 0) {
			return put, after, fmt.Errorf("%s: %w: %s", p.Path, ErrForm, t.describeRivals(ctx, p.Path, words))
		}
		dropSuperseded(&c, e.book.others, next, known)
		if err := t.storeBook(&put, p.Path, e, workbook.Manifest{Outline: c.now.Outline, Changes: words}, next); err != nil {
			return put, after, err
		}
		after.Shared = ""
	}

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

// dropSuperseded removes the details that cannot stay beside a newly stored workbook: those of a sheet that
// has become a table, and all if they are too many or name the rows of another workbook. The others stay,
// since removing a field would conflict with a colleague who changes it.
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

// storeBook adds the fields that store a workbook without its tables' values. details stay beside it.
func (t *Tree) storeBook(put *table.Spec, name string, e *edits, m workbook.Manifest, details form.Details) error {
	if len(m.Changes) == 0 {
		m.Changes = []string{"the workbook as one clone has it"}
	}
	schemas := []*table.Schema{columnsIn(e.latestFile(), e.Table.Schema)}
	for _, other := range e.book.others {
		schemas = append(schemas, columnsIn(other.edits.latestFile(), other.edits.Table.Schema))
		m.Tables = append(m.Tables, workbook.TableSheet{Table: other.state.Table})
	}
	book, err := e.latestBook(e.book.others).WithoutLinks(m.Outline, details)
	if err != nil {
		return err
	}
	f, err := form.FromBook(book, schemas, m)
	if err != nil {
		return err
	}
	if stored, err := form.LayoutIn(t.trackingRows[name]); err == nil && stored.Sheet != "" {
		f.Sheet = stored.Sheet // the manifest has the name, and the field would only be a second conflict
	}
	err = f.Store(put, t.trackingRows[name])
	put.Unset = slices.DeleteFunc(put.Unset, form.IsDetail)
	return err
}

// describeTables names the tables that have come to a workbook, or have left it.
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

// describeDetails names the sheets on which details are.
func describeDetails(o workbook.Outline, details form.Details) string {
	var sheets []string
	for a := range details {
		at, _ := o.Locate(workbook.Address{Sheet: a.Sheet})
		sheets = append(sheets, at.Sheet)
	}
	slices.Sort(sheets)
	return fmt.Sprintf("%d other cells, formats or drawings on %s", len(details), strings.Trim(strings.Join(slices.Compact(sheets), ", "), ", "))
}

// describeRivals says how a file and the shared form have changed beyond their details.
func (t *Tree) describeRivals(ctx context.Context, name string, own []string) string {
	theirs := "other cells"
	if f, err := t.formOf(ctx, name); err == nil {
		m, _ := f.Manifest(formatOf(name)) // a damaged form has no words
		theirs = cmp.Or(strings.Join(m.Changes, ", "), theirs)
	}
	return fmt.Sprintf("your file has %s, but the shared version has %s", cmp.Or(strings.Join(own, ", "), "its own layout"), theirs)
}

// describeClash names the first detail that two sides have changed differently, with both texts. It returns
// "" if there is none.
func describeClash(o workbook.Outline, own, theirs form.Details) string {
	for _, a := range own.Addresses() {
		if text, ok := theirs[a]; ok && text != own[a] {
			at, isThere := o.Locate(a)
			if !isThere {
				at = a
			}
			return fmt.Sprintf("%s is %q in your file, but %q in the shared version", at, a.Describe(own[a]), a.Describe(text))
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
		if a.Aspect == workbook.SheetPlace && old == "" { // of a new sheet
			continue
		}
		if a.Aspect == workbook.SheetName {
			old = was.Sheet
		}
		all = append(all, FormChange{at.String(), old, now})
	}
	if len(c.words) > 0 {
		all = append(all, FormChange{Name: form.WorkbookField, New: strings.Join(c.words, ", ")})
	}
	return all, nil
}
