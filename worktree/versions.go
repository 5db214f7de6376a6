package worktree

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"aergo/format"
	"aergo/format/docversion"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/worktree/record"
)

// If a program has a file open while aergo writes it, the program later saves the old rows over the new ones.
// So aergo records each write and each save (steps.go), and package copies decides from which of these
// versions a saved file comes.

// statedBase is what the user has said about the version from which a file's edits started.
type statedBase struct {
	answer   copies.Answer
	revision string
	isJob    bool // see Request.IsGenerated
}

// recordAsStated returns w with the columns that were added or renamed since the stated version.
func (cp *comparer) recordAsStated(ctx context.Context, w record.File, stated statedBase) (*record.File, error) {
	if stated.answer == copies.After {
		w.Was = nil
	}
	if stated.revision == "" {
		return &w, nil
	}
	then, err := cp.api.Schema(ctx, w.Table, stated.revision)
	w.Was = change.NamesIn(then.Copy())
	maps.DeleteFunc(w.Was, func(field, _ string) bool { return w.Columns[field] == "" })
	w.Gained = slices.DeleteFunc(sortedPaths(w.Columns), func(field string) bool { return w.Was[field] != "" })
	return &w, importer.IgnoreAbsentTable(err)
}

// savedFile is a working file that the user has saved. It presents the file to package copies.
type savedFile struct {
	*edits
	ahead     change.List   // the edits that the file had when aergo last wrote it
	steps     []record.Step // newest first; the first len(record.File.Since) are writes since the last save
	isForeign bool          // steps is one step from a commit, and not the file's own past
	rest      func() copies.Signs

	// The last result of pairAs.
	undone change.List
	paired importer.Edits
}

// findAncestor finds the version of a working file from which the user's edits started. If that is not the
// present one, it adjusts e so that the absence of the later changes is not taken for an edit. If the user
// has to say which it is, it sets e.question.
func (cp *comparer) findAncestor(ctx context.Context, name string, e *edits) error {
	w := cp.record.Files[name]
	var restErr error
	f, err := cp.openSaved(w, e, sync.OnceValue(func() (signs copies.Signs) {
		signs, restErr = cp.readSigns(ctx, name, e)
		return signs
	}))
	if err != nil {
		return err
	}
	e.typed, e.agreed = f.sincePresent, e.Changes
	isIdle := len(e.typed) == 0 && w.MayHideCount()
	e.saved = len(e.typed) > 0 || e.stated != statedBase{} && (isIdle || len(e.LackingColumns()) > 0)
	hasNewStamp := e.book != nil && e.origin() != docversion.ReadOrigin(e.Copy.Data) // it dates the other sheets too
	if !e.saved && !isIdle && !hasNewStamp || e.stated.answer == copies.After {
		return nil
	}

	if err := cp.loadPast(ctx, w, f); err != nil {
		return err
	}
	file := f.describe()
	file.TrustsCounters = file.TrustsCounters && !isIdle
	if e.stated.revision != "" {
		return f.descendFrom(copies.Candidate{Version: copies.Version{ID: 1}, Behind: f.shownIn(f.steps[0])}, copies.Verdict{})
	}
	e.stated.answer = cmp.Or(e.stated.answer, w.Answer)
	verdict, err := copies.Decide(file, f.versions(w), e.stated.answer != "")
	if err := cmp.Or(restErr, err); err != nil {
		return err
	}
	switch {
	case verdict.Older == nil:
		return f.descendFrom(verdict.Newest, verdict)
	case e.stated.answer == "" || verdict.Older.IsPartial:
		e.question, e.agreed = f.ask(verdict), f.ahead.Then(verdict.Agreed)
		if !verdict.Older.IsPartial {
			e.doubted = verdict.Older.Behind
		}
		return nil
	}
	return f.descendFrom(*verdict.Older, verdict)
}

// openSaved returns a file with the edits e, without its steps.
func (cp *comparer) openSaved(w *record.File, e *edits, rest func() copies.Signs) (*savedFile, error) {
	ahead, err := cp.record.LoadChanges(w.Ahead, &e.Edits)
	if err != nil {
		return nil, err
	}
	err = e.MatchWith(ahead)
	e.sincePresent = ahead.Inverse().Then(e.Changes)
	return &savedFile{edits: e, ahead: ahead, rest: rest}, err
}

func (f *savedFile) describe() copies.File {
	return copies.File{
		Edits: f.editsSince, Counters: change.CountersOf(f.Table.Schema), HidesKey: f.File.HidesKey(),
		TrustsCounters: !f.lacksVersion(), Rest: f.rest,
	}
}

// loadPast sets f.steps. They are the file's own, unless the user or a stamp from elsewhere names a commit.
func (cp *comparer) loadPast(ctx context.Context, w *record.File, f *savedFile) (err error) {
	if f.stated.revision != "" {
		return cp.loadStepFrom(ctx, f, f.stated.revision)
	}
	if f.steps, err = cp.record.LoadSteps(slices.Concat(w.Since, w.Passed), &f.Edits); err != nil {
		return err
	}
	lineKeys{}.follow(f.steps)

	origin := f.origin()
	if origin.Part != "" || f.knowsOrigin(origin) || !importer.IsStampOf(ctx, cp.api, origin, f.Table) {
		return nil
	}
	f.stampedAt = origin.Commit
	return importer.IgnoreNoVersion(cp.loadStepFrom(ctx, f, origin.Commit)) // the stamp may be of another repository
}

// shownIn returns the changes of a step that the file can show.
func (f *savedFile) shownIn(s record.Step) change.List {
	return f.WithoutResults(f.File.Within(s.Changes))
}

// knowsOrigin reports whether a version of the working file has had that origin. Saving keeps it, so it then
// names no commit any more.
func (f *savedFile) knowsOrigin(origin docversion.Origin) bool {
	return origin == docversion.ReadOrigin(f.Copy.Data) || slices.ContainsFunc(f.steps, func(s record.Step) bool { return s.Origin == origin })
}

// loadStepFrom replaces f.steps by the one step from a revision to the version that aergo wrote last.
func (cp *comparer) loadStepFrom(ctx context.Context, f *savedFile, revision string) error {
	since, err := importer.ChangedSince(ctx, cp.api, f.Table.Name, revision)
	if err != nil {
		return err
	}
	unwritten, err := f.Table.Beyond(ctx, f.Copy, importer.TableChanges{})
	if err != nil {
		return err
	}
	s := record.Step{Changes: f.File.Keyed(since.Changes).Then(unwritten.Inverse()).Then(f.ahead)}
	if s.Authors, _, err = importer.AuthorsSince(ctx, cp.api, f.Table.Name, revision, ""); err != nil {
		return err
	}
	f.steps, f.isForeign = []record.Step{s}, true
	return nil
}

// versions returns the present version of the file, and the one before each step.
func (f *savedFile) versions(w *record.File) []copies.Version {
	version, origin := w.FirstVersion(f.version()), f.origin()
	if !f.knowsOrigin(origin) {
		origin = docversion.Origin{}
	}
	hasStamp := func(otherVersion string, otherOrigin docversion.Origin) bool {
		isStamped := version != "" || origin.Commit != ""
		return isStamped && w.FirstVersion(otherVersion) == version && (origin.Commit == "" || otherOrigin == origin)
	}

	all := []copies.Version{{Standing: copies.HandedOut}}
	isStampFound := !f.isForeign && hasStamp(docversion.Read(f.Copy.Data), docversion.ReadOrigin(f.Copy.Data))
	all[0].HasStamp = isStampFound
	for i, s := range f.steps {
		// All copies of one commit share an origin, so the file may be older than the first that came back.
		mayBeSecond := origin.Commit != "" && !slices.ContainsFunc(f.steps[i+1:], func(s record.Step) bool { return s.Origin == origin })
		v := copies.Version{ID: i + 1, Step: f.shownIn(s), HasStamp: hasStamp(s.From, s.Origin)}
		v.IsOwn, v.IsPartial = s.Local || s.IsBlind, s.IsBlind || s.IsCut
		switch {
		case f.isForeign: // an unedited export may be meant to bring its rows back
			v.Standing, v.IsOwn, v.HasStamp = copies.HandedOut, true, len(v.Step.Then(f.sincePresent)) > 0 || f.rest().HasEdits
		case v.HasStamp && !isStampFound, i < len(w.Since) && !s.Local:
			v.Standing = copies.HandedOut
		case s.IsDeliberate && !mayBeSecond:
			v.Standing = copies.Saved
		default:
			v.Standing = copies.Unlikely
		}
		v.HasStamp = v.HasStamp || mayBeSecond
		all, isStampFound = append(all, v), isStampFound || v.HasStamp
	}
	return all
}

// pairAs returns the edits with the rows of a file without a key paired as in an older version, which lacks
// the changes in behind.
func (f *savedFile) pairAs(behind change.List) (importer.Edits, error) {
	undone := importer.Unpaired(f.File, behind, f.sincePresent)
	if len(undone) == 0 {
		return f.Edits, nil
	}
	if len(undone.Then(f.undone.Inverse())) > 0 {
		f.undone, f.paired = undone, f.Edits
		if err := f.paired.MatchWith(f.ahead.Then(undone)); err != nil {
			return f.paired, err
		}
	}
	return f.paired, nil
}

// editsSince is a copies.File.Edits.
func (f *savedFile) editsSince(behind change.List) (change.List, error) {
	paired, err := f.pairAs(behind)
	return f.ahead.Inverse().Then(paired.Changes), err
}

// lacksVersion reports whether the file is a workbook without the document property in which aergo stamps its
// version (package docversion), although its copy has one.
func (e *edits) lacksVersion() bool {
	return e.File.IsWorkbook() && e.version() == "" && docversion.Read(e.Copy.Data) != ""
}

// descendFrom makes f the edits of a file that started from the version c.
func (f *savedFile) descendFrom(c copies.Candidate, verdict copies.Verdict) error {
	for i, s := range f.steps { // a file that lacks a column shows nothing of a step that has only filled it
		replaced := s.Changes.Where(func(_ *format.Change, cell *format.FieldChange) bool { return cell.Before != nil })
		isOrdinary := c.ID == 0 && f.stated.answer == "" && len(s.Changes) <= 1 // as in [copies.Decide]
		if i >= c.ID && (isOrdinary || len(f.shownIn(s))+len(replaced) > 0) {
			break
		}
		f.predated = append(f.predated, s.Changes.Where(func(c *format.Change, _ *format.FieldChange) bool { return !c.Added })...)
	}
	if c.ID == 0 {
		return nil
	}
	paired, err := f.pairAs(c.Behind)
	if err != nil {
		return err
	}
	f.File, f.Changes, f.saved, f.isDated = paired.File, paired.Changes, true, true
	f.typed = f.File.Within(c.Behind.Then(f.ahead.Inverse().Then(f.Changes)))
	f.missedAuthors = record.AuthorsOf(f.steps[:c.ID])
	if !f.isForeign {
		f.missed = c.ID
	}

	mine := f.typed
	var moved change.List
	if f.stated.answer == copies.Both {
		if mine, moved, err = f.MoveToFreeKeys(mine, c.Behind); err != nil {
			return err
		}
	}
	m := change.Merge(mine, c.Behind, change.CountersOf(f.Table.Schema))
	f.unseen, f.disputed = moved.Then(m.ForFile.Without(verdict.Unsettled)), m.Disputed.With(verdict.Unsettled)
	f.withheld = changesAt(c.Behind, m.Disputed)
	f.Changes = f.File.Within(f.Changes.Then(f.unseen))
	f.Deleted = f.KeptRows(c.Behind)
	return nil
}

func (f *savedFile) ask(verdict copies.Verdict) *copies.Question {
	q := verdict.Ask("")
	q.Authors, q.Cells = record.AuthorsOf(f.steps[verdict.Newest.ID:verdict.Older.ID]), f.NameRows(q.Cells)
	return q
}

// isStale reports whether some of the file's differences from its copy count as an outdated save, and not as
// edits.
func (e *edits) isStale() bool {
	return len(e.unseen)+len(e.dropped)+len(e.frame.unseen) > 0 || e.hasOldForm
}

// overwritten returns the changes to cells and rows that aergo had written into a file, and that were lost
// when an editor saved an older version over the file.
func (e *edits) overwritten() change.Cells { return e.File.Within(e.unseen).Inverse().Cells() }

// noteOnVersion tells the user what an outdated file gets back.
func (e *edits) noteOnVersion() (notes []string) {
	if back := e.NameRows(e.overwritten()); len(back) > 0 {
		notes = append(notes, fmt.Sprintf("it was saved over newer rows, so the table keeps its own values for %d of the cells and rows: %s",
			len(back), back.Summary()))
	}
	for _, field := range sortedPaths(e.WasCalled) {
		now := change.NamesIn(e.Table.Schema)[field]
		notes = append(notes, fmt.Sprintf("column %s keeps its newer name %s; to rename it back, run aergo schema %s --rename %[2]s=%[1]s",
			e.WasCalled[field], now, e.Table.Name))
	}
	for _, name := range slices.Sorted(maps.Values(e.dropped)) {
		notes = append(notes, fmt.Sprintf("ignored column %s, which was dropped from the table", name))
	}
	return notes
}
