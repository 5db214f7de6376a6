package worktree

import (
	"cmp"
	"context"

	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/worktree/book"
	"aergo/worktree/journal"
	"aergo/worktree/record"
)

// edits are the user's changes to a file since aergo last wrote it or recorded its edits. Copy (the stored
// version from which the edits started) and File are read only when needed. The user's save may have
// overwritten changes that aergo had written to the file. These are listed in unseen, and Changes is computed
// as if the file still had them.
type edits struct {
	importer.Edits
	missing bool  // the file does not exist
	readErr error // the reason why the file cannot be read
	// lacksSheet is set if that reason is the absence of the table's sheet or member.
	lacksSheet bool
	// keyless holds the edits of a file that can be read only once its table has given up a guessed key.
	keyless *importer.Edits

	isPrivate  bool        // see record.File.IsPrivate
	book       *book.Edits // nil unless the file is a workbook whose form has been compared
	hasNewForm bool        // the user has changed the file's form
	hasOldForm bool        // the file was saved with a form that aergo has replaced
	formCommit string      // the commit whose form explains the workbook best, if that was searched for

	frame frameEdit

	saved       bool         // the file's rows differ from aergo's last write
	typed       change.List  // the user's own changes in that save
	unseen      change.List  // writes by aergo that a later save has overwritten
	dropped     change.Names // dropped columns that a later save brought back, by field
	gained      []string     // columns that aergo added, and that a later save has overwritten
	keptColumns []string     // dropped columns that stay in the file because they have edits
	disputed    change.Cells // cells that aergo wrote and the user edited in an older version
	withheld    change.List  // the writes by aergo to these cells

	stated        statedBase
	stampedAt     string      // the commit that the stamp of an export or a download names
	isDated       bool        // the file is known to come from an older version
	missed        int         // the number of recorded steps after that version
	missedAuthors []string    // whose changes these have brought
	predated      change.List // the changes that the file may predate, also in the columns that it lacks
	// question is set if the user must say which version the file comes from. The fields above then treat it
	// as the present one, and agreed are those of Changes that count whatever the answer is.
	question *copies.Question
	agreed   change.List
	doubted  change.List // the changes that the file may predate
	isPart   bool        // File is not the user's, but the copy with the agreed changes

	sincePresent change.List // leads from the file as aergo last wrote it to the saved one
}

// A comparer finds the edits of the files with rows, and caches them.
type comparer struct {
	*clone

	cache      map[string]*edits // by name
	comparedAt *journal.Position // where cache was filled; nil unless the next update may reuse it

	isCommitted bool   // as in the Request that is being staged
	keySeed     string // likewise
}

// edits returns the user's edits in the named working file, as the method compare finds them. The result is
// cached.
func (cp *comparer) edits(ctx context.Context, name string) (e *edits, err error) {
	e = cp.cache[name]
	if e == nil || e.Copy.IsExcerpt() {
		if e, err = cp.compare(ctx, name, statedBase{}, false, true); err == nil {
			cp.cache[name] = e
		}
	}
	return e, err
}

// editsWithCopy is like edits, but reads the copy even if the file is untouched.
func (cp *comparer) editsWithCopy(ctx context.Context, name string) (*edits, error) {
	e, err := cp.edits(ctx, name)
	if err != nil {
		return nil, err
	}
	return e, cp.readCopy(ctx, cp.record.Files[name], e)
}

// compare compares a working file with its copy, the version stored when the file was last written or staged.
// With asIs, no column is treated as renamed, and no key as having lost its leading zeros. If mayBeOld is
// set, the user may have edited a version older than the copy.
func (cp *comparer) compare(ctx context.Context, name string, stated statedBase, asIs, mayBeOld bool) (*edits, error) {
	w, e := cp.record.Files[name], &edits{stated: stated}
	data, edited, err := cp.record.ReadIfTouched(name, w)
	if w.Reading.StatedBelow != nil { // the same bytes have other rows now
		edited = true
		data, err = cp.disk.Read(name)
	}
	if err != nil {
		if _, err := cp.disk.Stamp(name); err != nil {
			e.missing = true
			return e, nil
		}
	}
	if err != nil || !edited && (w.Ahead == "" && !w.MayHideCount() || data == nil) {
		return e, err
	}
	if err := cp.readCopy(ctx, w, e); err != nil {
		return nil, err
	}
	return cp.compareWithCopy(ctx, name, e, data, asIs, mayBeOld)
}

// compareWithCopy does the work of compare on data, the file's content. The stored copy must already have
// been read into e.
func (cp *comparer) compareWithCopy(ctx context.Context, name string, e *edits, data []byte, asIs, mayBeOld bool) (*edits, error) {
	w := cp.record.Files[name]
	r := e.Copy.Reading // includes the date formats, and the columns that do not fit
	r.Order, r.KeySeed = w.Reading.Order, cp.keySeed
	e.IsCommitted, e.isPrivate = cp.isCommitted, w.IsPrivate
	answer := cmp.Or(e.stated.answer, w.Answer) // a generated file has none about erased values
	if importer.IsGenerated(e.Table.Schema) && e.stated == (statedBase{}) {
		e.stated.answer = copies.After
	}
	isNewest := e.stated.answer == copies.After
	view, err := cp.recordAsStated(ctx, *w, e.stated)
	if err != nil {
		return nil, err
	}
	readErr := e.findEdits(view, r, data, asIs)
	lacksSheet := e.isSheetGone(data, readErr)
	if readErr == nil {
		readErr = cp.openBook(ctx, name, e)
	}
	if readErr == nil {
		readErr = e.compareForms(name, w, e.Copy)
	}
	if readErr != nil {
		e = &edits{Edits: importer.Edits{Table: e.Table, Copy: e.Copy}, readErr: readErr, lacksSheet: lacksSheet}
		cp.findWithoutKey(ctx, w, e, data)
		return e, nil
	}
	e.compareFrames(name, w)
	if isNewest {
		e.takeFormAsNew()
	}
	for _, column := range filetext.DroppedIn(e.Copy) {
		e.keepEdited(column)
	}
	e.saved, e.typed, e.sincePresent = true, e.Changes, e.Changes
	if !mayBeOld {
		e.findDeletedColumns(w)
		return e, nil
	}
	if e.Deleted, err = cp.record.LoadChanges(w.Deleted, &e.Edits); err != nil {
		return nil, err
	}
	if err := cp.findAncestor(ctx, name, e); err != nil {
		return nil, err
	}
	if e.stated.revision == "" && e.stampedAt != "" && e.isDated { // the stamp tells the columns and the form too
		e = &edits{Edits: importer.Edits{Table: e.Table, Copy: e.Copy}, stated: statedBase{e.stated.answer, e.stampedAt, e.stated.isJob}}
		return cp.compareWithCopy(ctx, name, e, data, asIs, mayBeOld)
	}
	e.findDeletedColumns(view)
	if isNewest {
		return e, cp.askAboutErased(ctx, w, e, answer)
	}
	if err := cp.findDropped(ctx, name, w, e); err != nil {
		return nil, err
	}
	e.askAboutColumns()
	if err := cp.findCommittedForm(ctx, name, e); err != nil {
		return nil, err
	}
	return e, cp.askAboutErased(ctx, w, e, answer)
}

// readCopy opens a working file's table and parses aergo's stored copy of the file into e.Copy. It does
// nothing if e.Copy is already loaded.
func (cp *comparer) readCopy(ctx context.Context, w *record.File, e *edits) (err error) {
	if e.Copy.Rows != nil {
		return nil
	}
	if e.Table, err = cp.api.Open(ctx, w.Table); err != nil {
		return err
	}
	e.Copy, err = cp.record.ReadCopy(ctx, w, e.Table)
	return err
}

// Drop implements [record.Cache].
func (cp *comparer) Drop(name string) { delete(cp.cache, name) }

// DropAll implements [record.Cache].
func (cp *comparer) DropAll() { cp.cache = map[string]*edits{} }
