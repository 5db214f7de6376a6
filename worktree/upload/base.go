package upload

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"aergo/format/docversion"
	"aergo/ops/importer"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/worktree"
	"aergo/worktree/contents"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/record"
)

// Copy is an uploaded file, with what a clone would remember of it as a working file.
//
// No commit can stand for it. Say Ann downloads a stock of 100, Ben sells 30, and Ann uploads her file with
// another edit. Her file still has 100, and the commit of her upload has 70. Compared with that commit, her
// next upload would take back Ben's sale. Compared with her download, it would repeat her first edits.
type Copy struct {
	record.Bundle                           // of a file that has taken the place of a working file
	Imported      map[string]*importer.Copy `json:"imported,omitempty"` // any other file, by table
	Moved         []MovedRow                `json:"moved,omitempty"`    // by this upload and the earlier ones
}

// Encode returns the bytes that DecodeCopy reads.
func (c *Copy) Encode() ([]byte, error) {
	data, err := json.Marshal(c)
	return new(contents.Codec).Pack(data), err
}

// DecodeCopy reads the result of Encode.
func DecodeCopy(packed []byte) (*Copy, error) {
	data, err := new(contents.Codec).Unpack(nil, packed)
	if err != nil {
		return nil, err
	}
	c := &Copy{}
	return c, json.Unmarshal(data, c)
}

// ofTable returns the copy as the base of one table's rows, or nil if it does not have that table.
func (c *Copy) ofTable(ctx context.Context, api repo.API, tableName string) *importer.Copy {
	if c == nil {
		return nil
	}
	for _, w := range c.Files {
		if journal.PresentName(ctx, api, w.Table) == tableName {
			return &importer.Copy{Data: c.Contents[w.Copy], Keys: c.Contents[w.Rows], View: w.View}
		}
	}
	return c.Imported[tableName]
}

// Version is a version of a table that somebody has downloaded or uploaded.
type Version struct {
	importer.Handout
	File *Copy // nil if the commit stands for it
}

// FindBases returns those of the versions, and of the table's last commits, that the upload may come from.
// user is who uploads it. A list from elsewhere is searched for values that it puts back.
func (p *Plan) FindBases(ctx context.Context, api repo.API, user string, versions []Version) (importer.Bases, error) {
	tables := p.Tracked
	if len(tables) == 0 {
		tables = []Target{{Table: p.Updates, Reading: p.Reading}}
	}
	isNamed := func(v Version) bool { return v.Standing == copies.Named }
	isStray := p.IsStray() && !slices.ContainsFunc(versions, isNamed)
	if isStray {
		user = "" // it may be anybody's, so it cannot take back the user's commits unasked either
	}
	var all []importer.Bases
	for _, t := range tables {
		t.Reading.Format = filename.Format(p.Name)
		if !p.IsForeign {
			t.Reading = p.endAboveFooter(t.Reading)
		}
		in := importer.Returning{
			Name: p.Name, Read: func() ([]byte, error) { return p.Data, nil }, Request: t.Reading.Request(), User: user,
			AddsToCounters: !p.IsForeign, MayBeList: !p.IsForeign,
		}
		in.Request.Table, in.Request.DeleteMissing = t.Table, !p.IsForeign || p.Deletes
		if !p.IsForeign {
			in.Stamp = docversion.ReadOrigin(p.Data)
		}
		for _, v := range versions {
			v.Copy = v.File.ofTable(ctx, api, t.Table)
			in.Handouts = append(in.Handouts, v.Handout)
		}
		bases, err := importer.FindBases(ctx, api, in)
		if err != nil {
			return bases, err
		}
		if bases.Question != nil && p.HasSheets && !p.IsForeign && bases.Older.Handout < 0 && !bases.Older.IsClaimed {
			if bases.Older.Commit, err = findLastUnchanged(ctx, api, t.Table, bases.Older.Commit); err != nil {
				return bases, err
			}
		}
		all = append(all, bases)
	}
	if isStray && slices.ContainsFunc(all[0].All, func(b importer.Base) bool { return b.IsAlike }) {
		form, err := p.findFormBases(ctx, api, all[0])
		if err != nil {
			return form, err
		}
		all = append(all, form)
	}

	// The answer "before" must reach back beyond the changes that any of the sheets lacks.
	height := func(b importer.Bases) uint64 {
		older, _ := api.Resolve(ctx, cmp.Or(b.Older.Commit, "HEAD")) // the search has just read it
		return older.Height
	}
	slices.SortStableFunc(all, func(a, b importer.Bases) int { return cmp.Compare(height(a), height(b)) })
	return importer.JoinBases(all), nil
}

// IsStray reports whether the upload may be a copy of the tracked workbook that names no commit.
func (p *Plan) IsStray() bool {
	return p.HasSheets && len(p.Tracked) > 0 && !p.IsForeign && !p.IsNew && docversion.ReadOrigin(p.Data).Commit == ""
}

// findFormBases returns the bases of the first table, with a question only about cells outside the tables.
func (p *Plan) findFormBases(ctx context.Context, api repo.API, first importer.Bases) (out importer.Bases, _ error) {
	head, err := api.Resolve(ctx, "HEAD")
	if err != nil {
		return out, err
	}
	out.All = first.All
	out.Question, err = worktree.Returned{Path: p.path, Data: p.Data, Base: head}.AskAboutForm(ctx, api)
	if out.Question == nil {
		return out, err
	}
	out.Question.File, out.Older.Handout = p.Name, -1
	out.Older.Commit, err = findLastUnchanged(ctx, api, repo.TrackedFilesTable, out.Question.Base)
	return out, err
}

// findLastUnchanged returns the last commit before a table has first changed after the commit since. A
// workbook has what its other sheets have got until then, which must not count as its edits.
func findLastUnchanged(ctx context.Context, api repo.API, tableName, since string) (string, error) {
	last := since
	err := api.SearchLog(ctx, repo.LogRequest{Rev: "HEAD", Without: since, Table: tableName, Merged: true}, func(b repo.Block) error {
		if len(b.Parents) > 0 {
			last = b.Parents[0].String()
		}
		return nil
	})
	return last, err
}
