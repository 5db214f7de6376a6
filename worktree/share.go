package worktree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/worktree/filename"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// A workbook may hold more than its user means to share, so staging asks before it stores any of that.
//
// The answer "the whole workbook" needs no record: a later version is compared with the copy, which is
// shared. The answer "these sheets only" makes the file private ([record.File.IsPrivate]). Like a file
// outside the folder, it then exchanges only rows with the repository. No byte of it is stored, so there is
// no cache, name or string to overlook, and nothing is written over it. Clones get a workbook that is made
// from the rows (private.go). Only the clone records that answer, so no colleague or branch can change it.

// Share says how much of a workbook the repository gets.
type Share string

// The answers to a [ShareQuestion].
const (
	ShareWorkbook Share = "workbook" // all of it, with its formulas, formats and hidden parts
	ShareSheets   Share = "sheets"   // only the rows of its tables
)

// Sharing is the user's decision about the workbooks that a command stages.
type Sharing struct {
	Share Share // empty to keep what was decided, and to ask if that is not enough
	// TakesHidden lets a workbook that shares only rows give its tables hidden rows and columns too.
	TakesHidden bool
	// Sheets become tables by a later request, and so count as chosen.
	Sheets []string

	answers map[string]Share // by path; they win over Share
	private map[string]bool  // by path, the files being staged that share only rows
	open    *ShareQuestion   // has stopped the staging of the files in waiting
	waiting []string
}

// Check returns an error unless s is empty or an answer.
func (s Share) Check() error {
	if s != "" && s != ShareWorkbook && s != ShareSheets {
		return problem.Usagef("workbook shares the whole file, and sheets only its tables", "share is workbook or sheets, not %q", s)
	}
	return nil
}

// ErrUnchosen is matched by a [ShareQuestion].
var ErrUnchosen = problem.New("files.unchosen", "the workbook has more than its tables")

// A ShareQuestion asks whether to share the parts of a workbook that the user has not chosen.
type ShareQuestion struct {
	Path  string
	Parts []string
	// IsOfRequest is set if an answer needs the command's other options too, such as the sheet.
	IsOfRequest bool
}

func (q *ShareQuestion) Error() string {
	return fmt.Sprintf("%s: sharing the whole workbook also shares %s", q.Path, workbook.ListSome(q.Parts))
}

// Unwrap returns ErrUnchosen.
func (q *ShareQuestion) Unwrap() error { return ErrUnchosen }

// Hint names the options that answer the question.
func (q *ShareQuestion) Hint() string {
	return "to share only its tables, " + adviseOption(q.Path, "--share sheets", q.IsOfRequest) + "; to share all of it, use --share workbook"
}

func adviseOption(path, option string, isOfRequest bool) string {
	if isOfRequest {
		return "repeat the command with " + option
	}
	return "run aergo add " + hint.Quote(path) + " " + option
}

const hintReshare = "to replace the shared workbook by yours, run aergo add --untrack %[1]s, " +
	"and then aergo add %[1]s --as-is --form mine --share workbook"

// A sharer decides what the workbooks of a tree share.
type sharer struct{ *Tree }

// ask puts the open question to the user, and repeats the staging that it has stopped. It must be called
// without the lock.
func (s sharer) ask(ctx context.Context, req Request) ([]StageResult, error) {
	q := s.Sharing.open
	s.Sharing.open = nil
	s.release()
	answers := map[string]Share{q.Path: req.Ask.Share(q)}
	if answers[q.Path] == "" {
		return nil, q
	}
	maps.Copy(answers, s.Sharing.answers)
	s.Sharing.answers = answers
	return s.Stage(ctx, s.Sharing.waiting, req)
}

// decide checks the workbooks among the named files, and notes the private ones. It changes no record.
func (s sharer) decide(ctx context.Context, names []string, req Request) error {
	s.Sharing.private = map[string]bool{}
	if !slices.ContainsFunc(names, filename.IsWorkbook) {
		return nil
	}
	tracked, err := s.tracking.Read(ctx)
	if err != nil {
		return err
	}
	newTables := s.nameNewTables(names, tracked, req)
	for _, path := range names {
		path = filename.Path(path)
		share := cmp.Or(s.Sharing.answers[path], s.Sharing.Share)
		switch {
		case !filename.IsWorkbook(path): // it has nothing but its table
		case req.Drops: // it shares nothing
			s.Sharing.private[path] = s.record.IsPrivate(path)
		case filename.IsExternal(path): // it has no form to share
			err = s.check(ctx, path, tracked[path], true, req)
		case share == ShareWorkbook && !s.record.IsPrivate(path): // there is nothing to ask
		case (share == ShareWorkbook || req.Form == tracking.Mine && s.record.IsPrivate(path)) && !req.IsFolder: // or else it is for others
			err = hint.With(fmt.Errorf("%s: %w: it shares only its tables", path, ErrUnchosen), fmt.Sprintf(hintReshare, hint.Quote(path)))
		case share == ShareSheets || s.record.IsPrivate(path):
			s.Sharing.private[path] = true
			err = s.check(ctx, path, cmp.Or(tracked[path], newTables[path]), true, req)
		default:
			err = s.check(ctx, path, cmp.Or(tracked[path], newTables[path]), false, req)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// check fails if staging a workbook, whose main table is given, would share what the user has not chosen.
func (s sharer) check(ctx context.Context, path, tableName string, takesOnlyRows bool, req Request) error {
	if takesOnlyRows && s.Sharing.TakesHidden {
		return nil
	}
	v, err := s.compare(ctx, path, tableName, takesOnlyRows, req)
	if err != nil {
		return err
	}
	isOfRequest := req.Reading != nil || req.Table != "" || len(req.Key) > 0 || s.Sharing.Share != ""
	if names := v.hiddenValues(); takesOnlyRows && len(names) > 0 {
		return hint.With(fmt.Errorf("%s: %w: %s", path, workbook.ErrHidden, workbook.ListSome(names)),
			"unhide them, or move them to another sheet; to take them as they are, "+adviseOption(path, "--hidden", isOfRequest))
	}
	if parts := v.unchosen(); !takesOnlyRows && len(parts) > 0 {
		return &ShareQuestion{path, parts, isOfRequest}
	}
	return nil
}

// exposure is a workbook that is about to be staged, beside the version that is shared already.
type exposure struct {
	now       *workbook.Survey
	hidden    []workbook.HiddenPart
	oldSheets []string // those that hold tables, by their present names
	newSheets []string // those that are about to
	wasWhole  bool     // more than tables is shared already
}

// compare returns what staging a workbook exposes. That is empty if there is certainly nothing new.
func (s sharer) compare(ctx context.Context, path, tableName string, takesOnlyRows bool, req Request) (v exposure, _ error) {
	kind, _ := formats.Workbook(filename.Format(path)) // it is a workbook
	w := s.record.Files[path]
	isCopyShared := w != nil && (takesOnlyRows || s.tracking.IsCopyShared(path, w))
	if isCopyShared && req.Reading == nil && s.hasOnlyNewValues(ctx, path) {
		return v, nil
	}
	data, err := s.disk.Read(path)
	if err != nil {
		return v, nil //nolint:nilerr // staging reports it, or writes the file again
	}
	if v.now, err = kind.Survey(data); err != nil {
		return v, nil //nolint:nilerr // staging cannot open it either, and says why
	}

	old := &workbook.Survey{}
	if isCopyShared {
		copied, err := s.contents.Load(w.Copy)
		if err != nil {
			return v, err
		}
		if old, err = kind.Survey(copied); err != nil {
			return v, err
		}
		v.wasWhole = len(old.Extras) > 0 || len(old.Sheets) > len(s.record.WithOtherTables(path))
	}
	if v.hidden, err = v.now.FindHidden(old); err != nil {
		return v, fmt.Errorf("%s: %w", path, err)
	}
	if len(v.hidden) == 0 && (takesOnlyRows || v.wasWhole || len(v.now.Sheets) == 1 && len(v.now.Extras) == 0) {
		return exposure{}, nil
	}

	if w != nil {
		v.oldSheets = s.sheetsOf(ctx, path, data)
	}
	v.newSheets, err = s.chosenSheets(ctx, path, tableName, req)
	v.newSheets = slices.DeleteFunc(v.newSheets, func(name string) bool { return slices.Contains(v.oldSheets, name) })
	if len(v.oldSheets)+len(v.newSheets) == 0 { // staging will find a sheet, or fail
		v.newSheets = []string{anySheet}
	}
	return v, err
}

// anySheet stands for the sheet of a table if its name is not known.
const anySheet = ""

// hasOnlyNewValues reports whether a workbook is known to differ from its copy by some values at most.
func (s sharer) hasOnlyNewValues(ctx context.Context, path string) bool {
	if len(s.record.OtherTables(path)) > 0 { // their copies may be older
		return false
	}
	e, err := s.comparer.editsNear(ctx, path, nil)
	return err == nil && e.readErr == nil && (e.File.Rows == nil || e.Copy.IsExcerpt())
}

// sheetsOf returns the sheets that the tables of a working file have in data, a version of it.
func (s sharer) sheetsOf(ctx context.Context, path string, data []byte) []string {
	sheets := lists.Map(s.record.WithOtherTables(path), func(name string) string { return s.sheetOf(ctx, s.record.Files[name], data) })
	return slices.DeleteFunc(sheets, func(sheet string) bool { return sheet == anySheet })
}

func (s sharer) sheetOf(ctx context.Context, w *record.File, data []byte) string {
	e := &edits{}
	if s.comparer.readCopy(ctx, w, e) != nil { // its table is gone
		return w.Reading.Sheet
	}
	sheet, _ := e.Copy.FollowSheet(data) // staging reports a lost sheet
	return sheet
}

// chosenSheets returns the sheets that a request names, or finds for a new file.
func (s sharer) chosenSheets(ctx context.Context, path, tableName string, req Request) ([]string, error) {
	named := lists.Map(append([]Request{req}, req.MoreSheets...), func(r Request) string { return r.readingOf(path).Sheet })
	sheets := slices.Concat(s.Sharing.Sheets, slices.DeleteFunc(named, func(sheet string) bool { return sheet == anySheet }))
	if s.record.Files[path] != nil {
		return sheets, nil
	}
	file, err := s.importFile(ctx, &StageResult{Path: path, Table: tableName}, req, true)
	return withoutRepeats(append(sheets, file.reading.Sheet)), err
}

func (v *exposure) isChosen(sheet string) bool {
	return slices.Contains(v.oldSheets, sheet) || slices.Contains(v.newSheets, sheet)
}

// hiddenValues names the hidden rows and columns that the tables would gain.
func (v *exposure) hiddenValues() (names []string) {
	for _, h := range v.hidden {
		isNewTable := slices.Contains(v.newSheets, h.Sheet) || v.isChosen(anySheet)
		if h.IsLine && (isNewTable || !h.IsOld && v.isChosen(h.Sheet)) {
			names = append(names, h.Name)
		}
	}
	return names
}

// unchosen names the parts about which the user must be asked: all that is newly hidden, and the other sheets
// unless there were some before.
func (v *exposure) unchosen() (names []string) {
	for _, h := range v.hidden {
		if !h.IsOld && (h.IsLine || h.Sheet == "" || !v.isChosen(h.Sheet)) {
			names = append(names, h.Name)
		}
	}
	if v.wasWhole || v.now == nil {
		return names
	}
	hasOthers := len(v.now.Sheets) > len(v.oldSheets)+len(v.newSheets)
	for _, sheet := range v.now.Sheets {
		if hasOthers && !sheet.Hidden && !v.isChosen(sheet.Name) {
			names = append(names, fmt.Sprintf("the sheet %q", sheet.Name))
		}
	}
	return append(names, v.now.Extras...)
}

// Unchosen returns, for each workbook of the checked-out branch that shares more than its tables show, what
// that is.
func Unchosen(ctx context.Context, api repo.API) (all []ShareQuestion, _ error) {
	tracked, err := tracking.At(ctx, api, "")
	if err != nil {
		return nil, err
	}
	for _, path := range slices.DeleteFunc(sortedPaths(tracked), func(path string) bool { return !filename.IsWorkbook(path) }) {
		book := ShareQuestion{Path: path}
		err := withScratchTree(api, func(t *Tree) (err error) {
			book.Parts, err = sharer{t}.listShared(ctx, path)
			return err
		})
		if err != nil {
			return all, err
		}
		if len(book.Parts) > 0 {
			all = append(all, book)
		}
	}
	return all, nil
}

// listShared writes a workbook into a scratch tree, and names what it has besides its tables.
func (s sharer) listShared(ctx context.Context, path string) (parts []string, _ error) {
	if data, err := s.writeShared(ctx, path); data == nil {
		return nil, err
	}
	f := &s.record.Files[path].Form
	for _, a := range f.Details.Addresses() {
		if !f.Outline.HasSheet(a.Sheet) { // the form keeps it, in case a colleague has edited it
			parts = append(parts, fmt.Sprintf("the deleted sheet %q", a.Sheet))
		}
	}
	f.Shared = "" // so that all of it counts as new
	err := s.check(ctx, path, "", false, Request{})
	if q, ok := errors.AsType[*ShareQuestion](err); ok {
		return append(q.Parts, withoutRepeats(parts)...), nil
	}
	return withoutRepeats(parts), err
}
