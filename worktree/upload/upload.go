// Package upload turns a file from a browser into changes. A browser has no working files. So a download that
// comes back is saved in a temporary clone of its commit, and added there ([worktree.Returned]). Any other
// file is imported (rows.go).
package upload

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"unicode"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table/value"
	"aergo/worktree"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/tracking"
)

// File is a file that creates or updates tables.
type File struct {
	Name string // without a folder
	Data []byte
	// Target is the table that the file creates or updates. Its default is the table of the tracked file
	// with that name, or else has the file's name.
	Target
	// More are further sheets of a workbook that become new tables.
	More []Target

	// Base is the commit at which the file was downloaded. Only the edits since then count, so the changes
	// that others have made meanwhile are kept. If it is empty, the table gets the file's rows.
	Base string
	// Copy, if set, takes the place of Base: it is the file as it was uploaded last.
	Copy *Copy
	// IsPlain is set if the file was downloaded without the working file's layout; see [worktree.File].
	IsPlain bool
	// Choices settles the conflicts that a preview has listed.
	Choices Choices
	// Match, if it has columns, says how the lines of a file from elsewhere find their rows.
	Match importer.Match
	// IsForeign is set for a file that was never a download, such as a supplier's list. It adds and updates
	// rows, and leaves the working file's other rows, columns and sheets alone. With Deletes, the rows that
	// it lacks are deleted. With a Base, only its differences from that commit count.
	IsForeign, Deletes bool
	// FindsCopy takes a name such as "shop (1).xlsx" for a copy of the working file shop.xlsx.
	FindsCopy bool
	// Force accepts a file even if most rows are missing from it, or a spreadsheet seems to have changed
	// its keys or values. It also makes the file's values win in cells that the table has changed too.
	Force bool
	// Sharing says how much of a workbook is shared. Its Sheets are ignored.
	Sharing worktree.Sharing
}

// Target says how a part of an upload becomes a table. Key and Types apply only to a new table.
type Target struct {
	Table   string
	Key     []string
	Types   map[string]value.Type
	Reading importer.ReadSettings
}

func (u *Target) request() worktree.Request {
	return worktree.Request{Table: u.Table, Key: u.Key, Types: u.Types, Reading: &u.Reading}
}

// sharing returns the user's decision, with the sheets that the upload makes tables.
func (p *Plan) sharing() worktree.Sharing {
	s, sheets := p.Sharing, lists.Map(p.newTables(), func(t Target) string { return t.Reading.Sheet })
	s.Sheets = slices.DeleteFunc(sheets, func(name string) bool { return name == "" })
	return s
}

// Result describes the effect of an upload.
type Result struct {
	// Tables has an entry for each table in the file. An entry's field Made is set if the upload creates that
	// table.
	Tables []worktree.StageResult
	// Previews is set by a preview, for each of these tables by its name.
	Previews map[string]worktree.Preview
	// Conflicts lists the changes that the table has made differently, settled or not.
	Conflicts []Conflict
	// Copy is set by Stage. It is the base for the next upload of the same file.
	Copy *Copy
	// Warnings says what a workbook may lose of its formatting; see [Plan.PreviewLooks].
	Warnings []string
	// Unchosen is set by a preview if Stage needs an answer. The rest of the result assumes "the whole
	// workbook".
	Unchosen *worktree.ShareQuestion

	hasRivals bool
}

// Plan describes how an uploaded file will be staged, and which tables it creates or updates.
type Plan struct {
	File
	IsNew bool // File.Table does not exist
	// Updates is the existing table to whose download Base refers, or empty. If a sheet of a tracked workbook
	// becomes a new table, it is the workbook's first table.
	Updates string
	// IsCopy is set if the file's name is that of that table's working file. IsPlainCopy is set if its name
	// is that of a download without the working file's layout; see [worktree.File].
	IsCopy, IsPlainCopy bool
	// HasSheets is set if the file has the sheets of the tracked workbook. It may then be a copy from a
	// clone's folder, of which there is no record.
	HasSheets bool
	// IsInPlace is set if the upload is identical to a file in the repository's own folder. That file is then
	// staged, as by aergo add.
	IsInPlace bool
	// Tracked lists the tables of the tracked workbook that the file is a copy of, with their sheets.
	Tracked []Target

	path       string // the working file's path; empty if the rows are imported without one
	repository string
}

// NewPlan finds the tables and the working file of an upload. repository is the repository's own folder if
// the current branch has working files there, and otherwise empty.
func NewPlan(ctx context.Context, api repo.API, repository string, u File) (*Plan, error) {
	if err := checkName(u.Name); err != nil {
		return nil, err
	}
	tracked, err := tracking.Of(api).Read(ctx)
	if err != nil {
		return nil, err
	}
	p := &Plan{File: u, repository: repository}
	original := findOriginal(tracked, u.Name, u.FindsCopy)
	p.Table = journal.PresentName(ctx, api, cmp.Or(u.Table, tracked[original], filename.Table(u.Name)))
	if p.IsNew, err = isMissing(ctx, api, p.Table); err != nil {
		return nil, err
	}
	if err := p.checkMore(ctx, api); err != nil {
		return nil, err
	}

	switch {
	case !p.IsNew:
		err = p.planUpdate(ctx, api)
	case tracked[u.Name] == "" || tracked[u.Name] == p.Table:
		p.path = u.Name
	default:
		err = p.planFurtherSheet(ctx, api, u.Name)
	}
	if filename.Format(p.path) != filename.Format(u.Name) {
		p.path = ""
	}
	if err != nil || repository == "" {
		return p, err
	}
	return p, p.inFolder(api, func(t *worktree.Tree) error { return p.compareWithFolder(ctx, api, t) })
}

// checkMore returns an error unless each further sheet is to become a table of its own.
func (p *Plan) checkMore(ctx context.Context, api repo.API) error {
	tables, sheets := []string{p.Table}, []string{p.Reading.Sheet}
	for i := range p.More {
		more := &p.More[i]
		more.Table = cmp.Or(more.Table, filename.Table(more.Reading.Sheet+"."))
		isNew, err := isMissing(ctx, api, more.Table)
		switch {
		case err != nil:
			return err
		case !filename.IsWorkbook(p.Name) || more.Reading.Sheet == "" || slices.Contains(sheets, more.Reading.Sheet):
			return problem.Usagef("name each sheet once", "each further table needs a sheet of its own")
		case !isNew || slices.Contains(tables, more.Table):
			return problem.Usagef("give the table of that sheet another name",
				"sheet %q: there is a table %s already", more.Reading.Sheet, more.Table)
		}
		tables, sheets = append(tables, more.Table), append(sheets, more.Reading.Sheet)
	}
	return nil
}

// planUpdate finds the working file of an existing table, and whether the upload is a copy of it.
func (p *Plan) planUpdate(ctx context.Context, api repo.API) (err error) {
	p.Updates = p.Table
	if p.path, err = tracking.FindFile(ctx, api, p.Table); err != nil {
		return err
	}
	isSameKind := filename.Format(p.Name) == filename.Format(p.path) || filename.IsWorkbook(p.Name) && filename.IsWorkbook(p.path)
	p.IsCopy, p.IsPlainCopy = isSameKind && isCopyName(p.Name, p.path), isCopyName(p.Name, p.Table+".csv")
	tables, hasAll, err := p.tablesOf(ctx, api, p.path)
	if hasAll && (p.IsCopy || len(tables) > 1 || p.HasSheets && cmp.Or(p.Reading.Sheet, tables[0].Reading.Sheet) == tables[0].Reading.Sheet) {
		p.Tracked = tables
	}
	return err
}

// planFurtherSheet ties a new table to the tracked file name, if it is on another sheet of that workbook.
func (p *Plan) planFurtherSheet(ctx context.Context, api repo.API, name string) error {
	tables, hasAll, err := p.tablesOf(ctx, api, name)
	isTaken := slices.ContainsFunc(tables, func(t Target) bool { return t.Reading.Sheet == p.Reading.Sheet })
	if hasAll && p.Reading.Sheet != "" && !isTaken {
		p.path, p.Updates, p.IsCopy, p.Tracked = name, tables[0].Table, true, tables
	}
	return err
}

// newTables returns the tables that the upload creates.
func (p *Plan) newTables() []Target {
	if p.IsNew {
		return append([]Target{p.Target}, p.More...)
	}
	return p.More
}

func checkName(name string) error {
	switch {
	case filename.Format(name) == "":
		return hint.With(
			fmt.Errorf("%q: %w: only CSV, TSV, JSON, JSON lines, YAML, TOML, XLSX and ODS files can be tracked", name, filetext.ErrPath),
			"save it in one of these formats")
	case strings.ContainsAny(name, "/"+filename.Forbidden), strings.HasPrefix(name, "."), strings.ContainsFunc(name, unicode.IsControl):
		return hint.With(fmt.Errorf("%q: %w: its name must not start with a dot, or contain a slash or a colon", name, filetext.ErrPath),
			"rename the file, and try again")
	}
	return nil
}

func isMissing(ctx context.Context, api repo.API, tableName string) (bool, error) {
	tables, err := api.Tables(ctx, "")
	return !slices.ContainsFunc(tables, func(t repo.Table) bool { return t.Name == tableName }), err
}

// inFolder calls fn with the repository's own working files.
func (p *Plan) inFolder(api repo.API, fn func(*worktree.Tree) error) error {
	return worktree.With(api, p.repository, "aergo web", fn)
}

// compareWithFolder determines whether the upload is the working file itself, and fails if it would collide
// with that file.
func (p *Plan) compareWithFolder(ctx context.Context, api repo.API, t *worktree.Tree) error {
	if t.IsOff() {
		return nil
	}
	if p.path != "" {
		data, err := t.ReadFile(p.path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		p.IsInPlace = err == nil && bytes.Equal(data, p.Data) && (p.Updates == "" || t.Has(p.path))
		if p.Updates == "" && err == nil && !p.IsInPlace {
			return hint.With(fmt.Errorf("%s: %w: the repository's folder has another file of that name", p.path, filetext.ErrPath),
				"rename the file, and try again")
		}
	}
	if p.Updates == "" || p.IsInPlace {
		return nil
	}
	return p.checkUnedited(ctx, api, t)
}

// TakeAsCopy treats an upload that equals the working file as another file. It fails with ErrEdited if the
// working file has edits.
func (p *Plan) TakeAsCopy(ctx context.Context, api repo.API) error {
	p.IsInPlace = false
	return p.inFolder(api, func(t *worktree.Tree) error { return p.checkUnedited(ctx, api, t) })
}

// checkUnedited refuses an upload beside a working file with edits. It may be a copy of that file, whose
// edits of counters would then count twice.
func (p *Plan) checkUnedited(ctx context.Context, api repo.API, t *worktree.Tree) error {
	edited, err := t.Status(ctx)
	for i := range edited {
		e := &edited[i]
		if (journal.PresentName(ctx, api, e.Table) == p.Updates || filename.Path(e.Path) == p.path) && e.IsUsable() && !e.Respelled {
			return fmt.Errorf("%s: %w", filename.Path(e.Path), worktree.ErrEdited)
		}
	}
	return err
}

// Preview returns the result that Stage would have, without changing any table. The branch must have no
// uncommitted changes. If conflicts are not settled, the result is complete, and lists them with the error.
func (p *Plan) Preview(ctx context.Context, api repo.API) (Result, error) {
	out, err := p.preview(ctx, api)
	if q, ok := errors.AsType[*worktree.ShareQuestion](err); ok {
		out, err = p.whole().preview(ctx, api)
		out.Unchosen = q
	}
	return out, err
}

// whole returns the plan with the answer "the whole workbook", unless it has an answer.
func (p *Plan) whole() *Plan {
	whole := *p
	whole.Sharing.Share = cmp.Or(p.Sharing.Share, worktree.ShareWorkbook)
	return &whole
}

func (p *Plan) preview(ctx context.Context, api repo.API) (out Result, err error) {
	s := p.newSettlement(ctx, api, true)
	if !p.usesFile(ctx, api) {
		out, err = p.importAll(ctx, api, s)
	} else {
		out, err = p.withFile(ctx, api, func(t *worktree.Tree) (Result, error) {
			out, err := p.previewEdits(ctx, t, s)
			if err != nil {
				return out, err
			}
			return out, p.previewNewTables(ctx, t, &out)
		})
	}
	out.Conflicts = s.conflicts
	return out, cmp.Or(discardRekeying(ctx, api), err, s.unsettledError())
}

// discardRekeying discards the only change that a preview may make: it has to give up a guessed key to
// compare a file that disproves it.
func discardRekeying(ctx context.Context, api repo.API) error {
	ctx = context.WithoutCancel(ctx)
	at, err := api.Position(ctx)
	if err == nil && at.HasPending {
		_, err = api.Restore(ctx, repo.RestoreRequest{})
	}
	return err
}

// Stage turns the upload into uncommitted changes. If it fails, some of them may have been made.
func (p *Plan) Stage(ctx context.Context, api repo.API) (out Result, err error) {
	s := p.newSettlement(ctx, api, false)
	if p.usesFile(ctx, api) {
		out, err = p.withFile(ctx, api, func(t *worktree.Tree) (Result, error) { return p.stageFile(ctx, t, s) })
	} else {
		out, err = p.importAll(ctx, api, s)
	}
	out.Conflicts = s.conflicts
	if out.Copy != nil {
		out.Copy.Moved = slices.Concat(cmp.Or(p.Copy, new(Copy)).Moved, s.moved)
	}
	return out, err
}

func (p *Plan) stageFile(ctx context.Context, t *worktree.Tree, s *settlement) (out Result, err error) {
	rivals, before, err := t.Rivals(ctx, p.path)
	if err != nil {
		return out, err
	}
	if p.Updates != "" {
		err := s.stageEdits(func(req worktree.Request) (err error) {
			req.Looks = s.sideOf(looksID(rivals))
			out.Tables, err = t.Stage(ctx, t.NamesOf(p.path), req)
			return err
		})
		if err != nil {
			return out, err
		}
	}
	for _, req := range p.newTableRequests() {
		added, err := t.Stage(ctx, []string{p.path}, req)
		if err != nil {
			return out, err
		}
		out.Tables = append(out.Tables, added...)
	}
	if p.IsInPlace || p.Updates == "" {
		return out, nil
	}

	out.Copy = &Copy{}
	out.Copy.Bundle, err = t.Pack(p.path)
	if err != nil {
		return out, err
	}
	if next := &out.Copy.Files[p.path].Saved; len(rivals) > 0 && next.From != before.From {
		next.Clock = before.Clock // unlike a clone's file, this one will not get what its rivals have
		err = s.compareLooks(ctx, t, rivals, &out)
	}
	return out, err
}

// newTableRequests returns the requests of aergo add that create the new tables: one that starts to track the
// file if it is new, and one for all further sheets.
func (p *Plan) newTableRequests() (all []worktree.Request) {
	for i, table := range p.newTables() {
		if i == 0 || i == 1 && p.Updates == "" {
			all = append(all, table.request())
			continue
		}
		last := &all[len(all)-1]
		last.MoreSheets = append(last.MoreSheets, table.request())
	}
	return all
}

// UsesWorkingFile reports whether the upload has the format of its table's working file, and descends from
// it.
func (p *Plan) UsesWorkingFile() bool {
	return p.path != "" && (p.IsInPlace || !p.IsPlain && (p.Copy == nil || p.Copy.Files != nil))
}

// usesFile reports whether the upload takes the place of a working file. A new sheet of a tracked workbook
// brings the whole file along. Without a base, that is safe only if it changes none of the other tables.
func (p *Plan) usesFile(ctx context.Context, api repo.API) bool {
	if !p.UsesWorkingFile() || p.IsForeign && p.Updates != "" && !p.IsInPlace {
		return false
	}
	if !p.IsNew || p.Updates == "" || p.Base != "" || p.IsInPlace {
		return true
	}
	s, whole := p.newSettlement(ctx, api, true), p.whole() // a question about sharing is no change
	edits, err := whole.withFile(ctx, api, func(t *worktree.Tree) (Result, error) { return p.previewEdits(ctx, t, s) })
	isChanged := func(t worktree.StageResult) bool { return t.Added+t.Changed+t.Removed > 0 }
	return err == nil && len(s.conflicts) == 0 && !slices.ContainsFunc(edits.Tables, isChanged)
}

// withFile calls fn with a [worktree.Tree] in which the uploaded file is the table's working file. If
// p.IsInPlace is set, that is the repository's own Tree. Otherwise it is a temporary Tree, checked out at the
// version that the user has downloaded or uploaded last.
func (p *Plan) withFile(ctx context.Context, api repo.API, fn func(*worktree.Tree) (Result, error)) (out Result, err error) {
	use := func(t *worktree.Tree) (err error) {
		t.Sharing = p.sharing()
		out, err = fn(t)
		for i := range out.Tables {
			out.Tables[i].Table = journal.PresentName(ctx, api, out.Tables[i].Table)
		}
		return err
	}
	if p.IsInPlace {
		err = p.inFolder(api, use)
		return out, err
	}

	base, err := api.Resolve(ctx, cmp.Or(p.Base, "HEAD"))
	if err != nil {
		return out, err
	}
	file := worktree.Returned{Path: p.path, Data: p.Data, Base: base, IsNew: p.Updates == ""}
	if p.Copy != nil {
		file.Last = &p.Copy.Bundle
	}
	err = file.Use(ctx, api, use)
	return out, err
}

// previewEdits previews the changes to the tables that the working file has already.
func (p *Plan) previewEdits(ctx context.Context, t *worktree.Tree, s *settlement) (out Result, err error) {
	out.Previews = map[string]worktree.Preview{}
	if p.Updates == "" {
		return out, nil
	}
	rivals, _, err := t.Rivals(ctx, p.path)
	if err != nil {
		return out, err
	}
	out.hasRivals = len(rivals) > 0 && !p.IsInPlace

	var previews []worktree.Preview
	err = s.stageEdits(func(req worktree.Request) (err error) {
		previews, err = t.Preview(ctx, t.NamesOf(p.path), req)
		return err
	})
	for _, preview := range previews {
		out.Tables = append(out.Tables, preview.StageResult)
		if preview.IsEdited {
			out.Previews[s.tableName(preview.Table)] = preview
		}
	}
	return out, err
}

// previewNewTables adds the tables that the upload creates to out.
func (p *Plan) previewNewTables(ctx context.Context, t *worktree.Tree, out *Result) error {
	for i, table := range p.newTables() {
		name := p.path
		if i > 0 || p.Updates != "" {
			name += filename.TableSeparator + table.Table
		}
		preview, err := t.PreviewNew(ctx, name, table.request())
		if err != nil {
			return err
		}
		out.Tables = append(out.Tables, preview.StageResult)
		out.Previews[table.Table] = preview
	}
	return nil
}
