package upload

import (
	"context"
	"encoding/json"

	"aergo/format/docversion"
	"aergo/ops/importer"
	"aergo/repo"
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
	var all []importer.Bases
	for _, t := range tables {
		t.Reading.Format = filename.Format(p.Name)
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
		all = append(all, bases)
	}
	return importer.JoinBases(all), nil
}
