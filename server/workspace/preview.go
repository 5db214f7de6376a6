package workspace

import (
	"context"
	"slices"
	"strings"
	"time"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/lists"
	"aergo/ops/display"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/server/gateway"
	"aergo/server/gateway/cells"
	"aergo/table/hiddenkey"
	"aergo/table/keytext"
	"aergo/table/rowname"
	"aergo/table/value"
	"aergo/worktree"
	"aergo/worktree/upload"
)

// uploadJSON is the answer to an upload.
type uploadJSON struct {
	Table  string   `json:"table"`
	IsNew  bool     `json:"new"`
	Sheets []string `json:"sheets,omitempty"` // the sheet names, if the file is a workbook
	// Tracked maps the sheets that are tables already to these tables, if the file is a copy of their
	// workbook.
	Tracked map[string]string `json:"tracked,omitempty"`
	Message string            `json:"message"` // the default commit message
	// Fits is a table that has all columns of a new one, and whose key is among them.
	Fits string `json:"fits,omitempty"`

	Base     string        `json:"base,omitempty"`
	Versions []versionJSON `json:"versions,omitempty"`
	IsUnsure bool          `json:"unsure,omitempty"` // the file may come from several, with different results
	Question *questionJSON `json:"question,omitempty"`
	// Matchable lists the columns by which a file from elsewhere can be matched with the table.
	Matchable []string `json:"matchable,omitempty"`
	IsKeyless bool     `json:"keyless,omitempty"` // that table has hidden keys

	Conflicts []conflictJSON `json:"conflicts,omitempty"` // the first maxListed
	Unsettled int            `json:"unsettled,omitempty"` // counts all conflicts without a choice
	// Returns lists the first maxListed values and rows that the table had earlier, and that the file puts
	// back. Returned counts all.
	Returns  []clashJSON `json:"puts_back,omitempty"`
	Returned int         `json:"puts_back_count,omitempty"`
	Warnings []string    `json:"warnings,omitempty"` // what a workbook may lose of its formatting
	// Unchosen names what a workbook has besides its tables, if the commit needs the parameter "share".
	Unchosen string `json:"unchosen,omitempty"`

	Head        object.Hash            `json:"head,omitzero"`
	Tables      []worktree.StageResult `json:"tables,omitempty"`
	previewJSON                        // of Table
	More        map[string]previewJSON `json:"more,omitempty"` // of the file's other tables, by name

	Commit *object.Hash     `json:"commit,omitempty"`
	Error  *gateway.Problem `json:"error,omitempty"`
}

// previewJSON shows what an upload would do to one table.
type previewJSON struct {
	Sheet   string       `json:"sheet,omitempty"`
	Columns []columnJSON `json:"columns,omitempty"` // of a new table
	Sample  []sampleJSON `json:"sample,omitempty"`
}

// questionJSON asks which base a file has. Yes and No are the values of the parameter "base" that answer it.
type questionJSON struct {
	Text   string `json:"text"`
	Reason string `json:"reason"`
	Yes    string `json:"yes"`
	No     string `json:"no"`
}

// versionJSON is a commit at which the caller downloaded or uploaded the table as a file.
type versionJSON struct {
	Commit object.Hash `json:"commit"`
	Time   time.Time   `json:"time"`
	Base   string      `json:"base"`             // selects it
	Upload string      `json:"upload,omitempty"` // the name of the uploaded file
	IsPart bool        `json:"part,omitempty"`   // it has only the rows of a filter
	Of     string      `json:"of,omitempty"`     // the colleague whose version it is
}

type columnJSON struct {
	Name string `json:"name"`
	Type string `json:"type"`
	Key  bool   `json:"key"`
}

// sampleJSON is a row that the upload adds, changes or removes.
type sampleJSON struct {
	Key   string     `json:"key"`
	Name  string     `json:"name,omitempty"` // see rowname.Name.Title
	Kind  string     `json:"kind"`
	Cells []cellJSON `json:"cells"`
	Rest  string     `json:"rest,omitempty"` // the other cells of a changed row
}

type cellJSON struct {
	Column string `json:"column"`
	Was    string `json:"was"`
	Now    string `json:"now"`
}

func (out *uploadJSON) describePlan(p *upload.Plan) {
	out.Table, out.IsNew, out.Tracked, out.Sheets = p.Table, p.IsNew, map[string]string{}, nil
	switch {
	case p.IsNew:
		out.Message = "Add " + p.Name
	case len(p.Tracked) > 1:
		out.Message = "Update the tables from " + p.Name
	default:
		out.Message = "Update " + p.Table + " from " + p.Name
	}

	for _, t := range p.Tracked {
		out.Tracked[t.Reading.Sheet] = t.Table
	}
	if f := formats.ByFileName(p.Name); f != nil {
		sheets, _ := formats.Headings(f.Name(), p.Data) // the preview reports a file that cannot be read
		out.Sheets = lists.Map(sheets, func(s formats.Heading) string { return s.Sheet })
	}
}

func (out *uploadJSON) describeResult(v *gateway.Visit, done upload.Result) {
	out.Tables, out.Warnings, out.More = done.Tables, done.Warnings, map[string]previewJSON{}
	if done.Unchosen != nil {
		out.Unchosen = workbook.ListSome(done.Unchosen.Parts)
	}
	for i := range out.Tables {
		t := &out.Tables[i]
		t.Notes = withoutCommands(t.Notes)
		preview, ok := done.Previews[t.Table]
		if t.Table == out.Table {
			out.previewJSON = describePreview(v, out.Head, t, preview)
		} else if ok {
			out.More[t.Table] = describePreview(v, out.Head, t, preview)
		}
	}
}

// findFittingTable returns the first table that a file with some columns could update without adding one, or
// "" if there is none.
func findFittingTable(ctx context.Context, api repo.API, columns []columnJSON) (string, error) {
	tables, err := api.Tables(ctx, "")
	if err != nil || len(columns) < 2 {
		return "", err
	}
	for _, t := range tables {
		schema, err := api.Schema(ctx, t.Name, "")
		if err != nil {
			return "", err
		}
		if schema == nil || display.IsInternal(t.Name) {
			continue
		}
		isUnknown := func(c columnJSON) bool {
			_, ok := schema.Column(c.Name)
			return !ok && !slices.Contains(schema.Key, c.Name)
		}
		isLacking := func(name string) bool {
			return name != hiddenkey.Column && !slices.ContainsFunc(columns, func(c columnJSON) bool { return c.Name == name })
		}
		if !slices.ContainsFunc(columns, isUnknown) && !slices.ContainsFunc(schema.Key, isLacking) {
			return t.Name, nil
		}
	}
	return "", nil
}

func describePreview(v *gateway.Visit, head object.Hash, t *worktree.StageResult, p worktree.Preview) previewJSON {
	out := previewJSON{Sheet: p.Sheet}
	slices.SortStableFunc(p.Columns, func(a, b format.Column) int { return a.Position - b.Position })
	for _, c := range p.Columns {
		if c.Name != hiddenkey.Column {
			out.Columns = append(out.Columns, columnJSON{c.Name, c.Type.String(), c.Key})
		}
	}
	schema, _ := v.Repository().Schema(v.Context(), t.Table, head.String()) // a new table has none
	isHidden := schema != nil && slices.Contains(schema.Key, hiddenkey.Column)
	for _, c := range p.Changes[:min(len(p.Changes), maxListed)] {
		row := sampleOf(c, t.Key)
		if schema != nil {
			row.Name = cells.Line(nameChangedRow(v, head, t.Table, c).Title)
		}
		if isHidden {
			row.Key = ""
		}
		if parts, err := rowkey.Decode(c.Tuple); err == nil && !c.Added && !c.Removed {
			shown := lists.Map(c.Fields, func(f format.FieldChange) string { return f.Name })
			row.Rest = describeRest(v, head, t.Table, parts, shown...)
		}
		out.Sample = append(out.Sample, row)
	}
	return out
}

// nameChangedRow returns the name of a row at a commit. The values of the change name a row that is not
// there.
func nameChangedRow(v *gateway.Visit, at object.Hash, table string, c format.Change) rowname.Name {
	key, _ := rowkey.Decode(c.Tuple) // the importer has just encoded it
	var fields []value.Field
	for _, f := range c.Fields {
		enc := f.After
		if c.Removed {
			enc = f.Before
		}
		fields = append(fields, value.Field{Name: f.Name, Enc: enc})
	}
	if row, err := v.Repository().Get(v.Context(), table, keytext.Format(key), at.String()); err == nil {
		fields = row.Fields
	}
	return formatsAt(v, at, table).RowName(key, fields)
}

func formatsAt(v *gateway.Visit, at object.Hash, table string) *display.Table {
	return cells.Source{Formats: v.Formats(at.String())}.FormatsOf(v.Context(), table)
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

// cellText returns a value on one line.
func cellText(enc []byte) string {
	c := cells.Of(enc)
	if text, ok := value.AsText(enc); ok {
		return cells.Line(strings.NewReplacer("\r\n", " ↵ ", "\n", " ↵ ").Replace(string(text)))
	}
	if c.Kind == "null" {
		return ""
	}
	return c.Text
}
