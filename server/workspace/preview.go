package workspace

import (
	"slices"
	"time"

	"aergo/format"
	"aergo/format/formats"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/server/gateway"
	"aergo/server/gateway/cells"
	"aergo/table/hiddenkey"
	"aergo/table/keytext"
	"aergo/worktree"
)

// uploadJSON is the answer to an upload.
type uploadJSON struct {
	Table   string   `json:"table"`
	IsNew   bool     `json:"new"`
	Sheets  []string `json:"sheets,omitempty"` // the sheet names, if the file is a workbook
	Message string   `json:"message"`          // the default commit message

	Base     string        `json:"base,omitempty"`
	Versions []versionJSON `json:"versions,omitempty"`

	Head    object.Hash            `json:"head,omitzero"`
	Tables  []worktree.StageResult `json:"tables,omitempty"`
	Columns []columnJSON           `json:"columns,omitempty"`
	Sample  []sampleJSON           `json:"sample,omitempty"`

	Commit *object.Hash     `json:"commit,omitempty"`
	Error  *gateway.Problem `json:"error,omitempty"`
}

// versionJSON is a commit at which the caller downloaded or uploaded the table as a file.
type versionJSON struct {
	Commit object.Hash `json:"commit"`
	Time   time.Time   `json:"time"`
}

type columnJSON struct {
	Name string `json:"name"`
	Type string `json:"type"`
	Key  bool   `json:"key"`
}

// sampleJSON is a row that the upload adds, changes or removes.
type sampleJSON struct {
	Key   string     `json:"key"`
	Kind  string     `json:"kind"`
	Cells []cellJSON `json:"cells"`
	Rest  string     `json:"rest,omitempty"` // the other cells of a changed row
}

type cellJSON struct {
	Column string `json:"column"`
	Was    string `json:"was"`
	Now    string `json:"now"`
}

func (out *uploadJSON) describePlan(p *worktree.UploadPlan) {
	out.Table, out.IsNew = p.Table, p.IsNew
	out.Message = "Update " + p.Table + " from " + p.Name
	if !p.IsNew {
		return
	}

	out.Message = "Add " + p.Name
	if f := formats.ByFileName(p.Name); f != nil {
		sheets, _ := formats.Headings(f.Name(), p.Data) // the preview reports a file that cannot be read
		for _, s := range sheets {
			out.Sheets = append(out.Sheets, s.Sheet)
		}
	}
}

func (out *uploadJSON) describeResult(v gateway.Visit, done worktree.UploadResult) {
	out.Tables = done.Tables
	var key []string
	for i := range out.Tables {
		t := &out.Tables[i]
		t.Notes = withoutCommands(t.Notes)
		if t.Table == out.Table {
			key = t.Key
		}
	}

	slices.SortStableFunc(done.Columns, func(a, b format.Column) int { return a.Position - b.Position })
	for _, c := range done.Columns {
		if c.Name != hiddenkey.Column {
			out.Columns = append(out.Columns, columnJSON{c.Name, c.Type.String(), c.Key})
		}
	}
	for _, c := range done.Sample {
		row := sampleOf(c, key)
		if parts, err := rowkey.Decode(c.Tuple); err == nil && !c.Added && !c.Removed {
			var shown []string
			for _, f := range c.Fields {
				shown = append(shown, f.Name)
			}
			row.Rest = describeRest(v, out.Head, out.Table, parts, shown...)
		}
		out.Sample = append(out.Sample, row)
	}
}

// sampleOf converts a changed row to text. If key names the key's columns, they are included as cells.
func sampleOf(c format.Change, key []string) sampleJSON {
	parts, _ := rowkey.Decode(c.Tuple) // the importer has just encoded it
	row := sampleJSON{Key: cells.Line(keytext.Format(parts)), Kind: "changed", Cells: []cellJSON{}}
	switch {
	case c.Added:
		row.Kind = "added"
	case c.Removed:
		row.Kind = "removed"
	}

	for i, name := range key[:min(len(key), len(parts))] {
		row.Cells = append(row.Cells, cellJSON{Column: name, Now: cells.Line(parts[i].String())})
	}
	for _, f := range c.Fields {
		row.Cells = append(row.Cells, cellJSON{f.Name, cellText(f.Before), cellText(f.After)})
	}
	return row
}

func cellText(enc []byte) string {
	c := cells.Of(enc)
	if c.Kind == "null" {
		return ""
	}
	return c.Text
}
