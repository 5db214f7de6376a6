package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"unicode"

	"aergo/format"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table/value"
)

// ErrEdited is wrapped when a file is uploaded while the table's working file has edits of its own. The
// upload may be a copy of that file, whose edits of counters would then count twice.
var ErrEdited = problem.New("files.edited", "the working file has uncommitted edits")

// Upload is a file that creates or updates a table.
type Upload struct {
	Name string // without a folder
	Data []byte
	// Table is the table's name. The default is the table of the tracked file with that name, or else the
	// file's name.
	Table string

	// Key, Types and Reading apply to a new table.
	Key     []string
	Types   map[string]value.Type
	Reading ReadSettings

	// Base is the commit at which the file was downloaded. Only the edits since then count, so the changes
	// that others have made meanwhile are kept. If it is empty, the table gets the file's rows.
	Base string
	// Force accepts a file even if most rows are missing from it, or a spreadsheet seems to have changed
	// its keys or values. It also makes the file's values win in cells that the table has changed too.
	Force bool
}

// UploadResult describes the effect of an upload.
type UploadResult struct {
	// Tables has an entry for each table in the file. An entry's field Made is set if the upload creates that
	// table.
	Tables  []StageResult
	Columns []format.Column // the columns of a new table, after a preview
	// Sample is set by a preview. It has the first few changes to the table that the upload names.
	Sample []format.Change
}

// UploadPlan describes how an uploaded file will be staged, and which table it creates or updates.
type UploadPlan struct {
	Upload
	IsNew bool // the table does not exist
	// IsInPlace is set if the upload is identical to a file in the repository's own folder. That file is then
	// staged, as by aergo add.
	IsInPlace bool

	path       string // the working file's path; empty if the rows are imported without one
	repository string
}

// PlanUpload finds the table and the working file of an upload. repository is the repository's own folder if
// the current branch has working files there, and otherwise empty.
func PlanUpload(ctx context.Context, api repo.API, repository string, u Upload) (*UploadPlan, error) {
	if err := checkUploadName(u.Name); err != nil {
		return nil, err
	}
	tracked, err := (&Tree{api: api}).trackedFiles(ctx)
	if err != nil {
		return nil, err
	}
	p := &UploadPlan{Upload: u, repository: repository}
	p.Table = cmp.Or(u.Table, tracked[u.Name])
	for _, name := range sortedPaths(tracked) {
		if p.Table == "" && filepath.Base(name) == u.Name {
			p.Table = tracked[name]
		}
	}
	p.Table = presentName(ctx, api, cmp.Or(p.Table, tableNameOf(u.Name)))

	if p.IsNew, err = isMissing(ctx, api, p.Table); err != nil {
		return nil, err
	}
	if !p.IsNew {
		p.path, err = findFile(ctx, api, p.Table)
	} else if tracked[u.Name] == "" || tracked[u.Name] == p.Table {
		p.path = u.Name
	}
	if formatOf(p.path) != formatOf(u.Name) {
		p.path = ""
	}
	if err != nil || repository == "" {
		return p, err
	}
	return p, withTree(api, repository, func(t *Tree) error { return p.compareWithFolder(ctx, t) })
}

func checkUploadName(name string) error {
	switch {
	case formatOf(name) == "":
		return hint.With(
			fmt.Errorf("%q: %w: only CSV, TSV, JSON, JSON lines, YAML, TOML, XLSX and ODS files can be tracked", name, ErrPath),
			"save it in one of these formats")
	case strings.ContainsAny(name, "/"+forbiddenInPaths), strings.HasPrefix(name, "."), strings.ContainsFunc(name, unicode.IsControl):
		return hint.With(fmt.Errorf("%q: %w: its name must not start with a dot, or contain a slash or a colon", name, ErrPath),
			"rename the file, and try again")
	}
	return nil
}

func isMissing(ctx context.Context, api repo.API, tableName string) (bool, error) {
	tables, err := api.Tables(ctx, "")
	for _, t := range tables {
		if t.Name == tableName {
			return false, err
		}
	}
	return true, err
}

// compareWithFolder determines whether the upload is the working file itself, and fails if it would collide
// with that file.
func (p *UploadPlan) compareWithFolder(ctx context.Context, t *Tree) error {
	if t.isOff() {
		return nil
	}
	if p.path != "" && t.checkPath(p.path) == nil {
		data, err := t.read(p.path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		p.IsInPlace = err == nil && bytes.Equal(data, p.Data) && (p.IsNew || t.record.Files[p.path] != nil)
		if p.IsNew && err == nil && !p.IsInPlace {
			return hint.With(fmt.Errorf("%s: %w: the repository's folder has another file of that name", p.path, ErrPath),
				"rename the file, and try again")
		}
	}
	if p.IsNew || p.IsInPlace {
		return nil
	}

	edited, err := t.Status(ctx)
	for i := range edited {
		e := &edited[i]
		if presentName(ctx, t.api, e.Table) == p.Table && e.IsUsable() && !e.Respelled {
			return fmt.Errorf("%s: %w", pathOf(e.Path), ErrEdited)
		}
	}
	return err
}

// Preview returns the result that Stage would have, without changing any table.
func (p *UploadPlan) Preview(ctx context.Context, api repo.API) (UploadResult, error) {
	if p.path == "" {
		return p.importRows(ctx, api, true)
	}
	return p.withFile(ctx, api, p.previewIn)
}

// Stage turns the upload into uncommitted changes. If it fails, some of them may have been made.
func (p *UploadPlan) Stage(ctx context.Context, api repo.API) (UploadResult, error) {
	if p.path == "" {
		return p.importRows(ctx, api, false)
	}
	return p.withFile(ctx, api, func(ctx context.Context, t *Tree) (out UploadResult, err error) {
		out.Tables, err = t.Stage(ctx, p.names(t), p.request())
		return out, err
	})
}

// withFile calls fn with a [Tree] in which the uploaded file is the table's working file. If p.IsInPlace is
// set, that is the repository's own Tree. Otherwise it is a temporary Tree, checked out at the version that
// the user has downloaded.
func (p *UploadPlan) withFile(
	ctx context.Context, api repo.API, fn func(context.Context, *Tree) (UploadResult, error),
) (out UploadResult, err error) {
	use := func(t *Tree) (err error) {
		out, err = fn(ctx, t)
		if p.Force && errors.Is(err, ErrDisputed) { // the first attempt only reports the disputed cells
			out, err = fn(ctx, t)
		}
		for i := range out.Tables {
			out.Tables[i].Table = presentName(ctx, api, out.Tables[i].Table)
		}
		return err
	}
	if p.IsInPlace {
		err = withTree(api, p.repository, use)
		return out, err
	}

	base, err := api.Resolve(ctx, cmp.Or(p.Base, "HEAD"))
	if err != nil {
		return out, err
	}
	err = withScratch(func(repository string) error {
		err := withTree(snapshot{api, base}, repository, func(t *Tree) error { return p.saveIn(ctx, t) })
		if err != nil {
			return err
		}
		return withTree(api, repository, use)
	})
	return out, err
}

// saveIn imitates a user who edits a working file. In the temporary [Tree] t, it writes the table's working
// file, unless the table is new, and then overwrites that file with the uploaded data.
func (p *UploadPlan) saveIn(ctx context.Context, t *Tree) error {
	if !p.IsNew {
		if err := t.writeOnly(ctx, p.path); err != nil {
			return err
		}
	}
	return t.root.WriteFile(p.path, p.Data, 0o600)
}

func (p *UploadPlan) names(t *Tree) []string {
	if p.IsNew {
		return []string{p.path}
	}
	return t.withOtherTables(p.path)
}

func (p *UploadPlan) request() Request {
	if p.IsNew {
		return Request{Table: p.Table, Key: p.Key, Types: p.Types, Reading: &p.Reading}
	}
	return Request{AsIs: p.Force, Unasked: !p.Force}
}

// errPreviewed ends a preview with an error, so that the record of working files is not saved.
var errPreviewed = errors.New("previewed")

func (p *UploadPlan) previewIn(ctx context.Context, t *Tree) (out UploadResult, err error) {
	if p.IsNew {
		out.Tables = []StageResult{{Path: p.path, NewlyTracked: true}}
		file, err := t.importFile(ctx, &out.Tables[0], p.request(), true)
		out.Columns, out.Sample = file.result.Columns, file.result.Sample
		return out, err
	}

	err = t.update(ctx, func() error {
		plans, err := t.planAll(ctx, p.names(t), p.request())
		for i := range plans {
			out.Tables = append(out.Tables, plans[i].StageResult)
			if e := plans[i].edits; e != nil && presentName(ctx, t.api, plans[i].Table) == p.Table {
				changes := e.UnderNewNames(e.Changes)
				out.Sample = changes[:min(len(changes), importer.SampleRows)]
			}
		}
		return cmp.Or(err, errPreviewed)
	})
	if errors.Is(err, errPreviewed) {
		err = nil
	}
	return out, err
}

// importRows imports the rows of an upload directly, without staging it as a working file. It is used if the
// upload's format differs from that of the table's working file, or if another table's file already has the
// upload's name.
func (p *UploadPlan) importRows(ctx context.Context, api repo.API, isDryRun bool) (UploadResult, error) {
	reading := p.Reading
	reading.Format = formatOf(p.Name)
	req := reading.Request()
	req.Table, req.AddColumns, req.DeleteMissing, req.DryRun = p.Table, true, true, isDryRun
	if p.IsNew {
		req.Key, req.Types = p.Key, p.Types
	}

	done, err := p.runImport(ctx, api, req)
	out := UploadResult{Tables: []StageResult{{
		Path: p.Name, Table: p.Table, Made: p.IsNew, Added: done.Added, Changed: done.Changed, Removed: done.Removed,
		Transactions: done.Transactions, Notes: done.Notes,
	}}}
	if p.IsNew {
		out.Tables[0].Key, out.Columns, out.Sample = p.Key, done.Columns, done.Sample
	}
	if done.FoundKey != "" {
		out.Tables[0].Key = []string{done.FoundKey}
	}
	return out, err
}

// runImport imports the upload. Unless p.Force is set, it refuses the same edits as aergo add.
func (p *UploadPlan) runImport(ctx context.Context, api repo.API, req repo.ImportRequest) (repo.ImportResult, error) {
	schema, err := api.Schema(ctx, p.Table, "")
	if err != nil && !errors.Is(err, repo.ErrNoTable) {
		return repo.ImportResult{}, err
	}
	if !p.IsNew && importer.HasKey(schema) && len(schema.Columns) > 0 {
		return importer.RunSince(ctx, api, importer.Export{
			Name: p.Name, Data: p.Data, Revision: cmp.Or(p.Base, "HEAD"), AddsToCounters: p.Base != "", IsChecked: !p.Force, AsIs: p.Force,
		}, req)
	}
	if p.IsNew {
		return api.Import(ctx, bytes.NewReader(p.Data), req)
	}

	// A table without a schema cannot be written as a file to compare the upload with. So it has no base, and
	// a dry run counts the missing rows.
	if p.Base != "" {
		return repo.ImportResult{}, fmt.Errorf("table %s: %w", p.Table, ErrKey)
	}
	trial := req
	trial.DryRun = true
	done, err := api.Import(ctx, bytes.NewReader(p.Data), trial)
	if err != nil {
		return done, err
	}
	if err := importer.CheckMostRows(p.Data, int(done.Removed), int(done.Removed+done.Rows-done.Added)); err != nil && !p.Force {
		return repo.ImportResult{}, fmt.Errorf("%s: %w", p.Name, err)
	}
	return api.Import(ctx, bytes.NewReader(p.Data), req)
}
