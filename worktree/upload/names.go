package upload

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/lists"
	"aergo/internal/textfile"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/tracking"
)

// findOriginal returns the tracked file that an upload is named after, or "". With findsCopy, a name that a
// browser gives a second download counts too.
func findOriginal(tracked map[string]string, name string, findsCopy bool) string {
	if tracked[name] != "" {
		return name
	}
	paths := slices.DeleteFunc(slices.Sorted(maps.Keys(tracked)), func(p string) bool { return filename.Format(p) == "" })
	i := slices.IndexFunc(paths, func(p string) bool { return path.Base(p) == name })
	if i < 0 && findsCopy {
		i = slices.IndexFunc(paths, func(p string) bool { return isCopyName(name, p) })
	}
	if i < 0 {
		return ""
	}
	return paths[i]
}

// isCopyName reports whether name is that of the file original in any format, perhaps with the number that a
// browser adds: shop (1).xlsx, shop(1).xlsx, shop-1.xlsx or shop 2.xlsx.
func isCopyName(name, original string) bool {
	suffix, ok := strings.CutPrefix(strings.ToLower(filename.Table(name)), strings.ToLower(filename.Table(original)))
	digits := strings.Trim(suffix, " -()")
	if !ok || len(digits) > 2 || strings.Trim(digits, "0123456789") != "" {
		return false
	}
	return slices.Contains([]string{"", " (" + digits + ")", "(" + digits + ")", "-" + digits, " " + digits}, suffix)
}

// tablesOf returns the tables of the tracked workbook name, the first at the front, and whether the upload
// has all their sheets. It returns none unless both files are workbooks. It sets p.HasSheets.
func (p *Plan) tablesOf(ctx context.Context, api repo.API, name string) (tables []Target, hasAll bool, err error) {
	if !filename.IsWorkbook(name) || !filename.IsWorkbook(p.Name) {
		return nil, false, nil
	}
	files := tracking.Of(api)
	tracked, err := files.Read(ctx)
	if err != nil {
		return nil, false, err
	}
	form, err := files.Form(ctx, name)
	if err != nil {
		return nil, false, err
	}

	manifest, _ := form.Manifest(filename.Format(name)) // a workbook without a readable form has no known sheet
	main := workbook.TableSheet{Table: tracked[name], Sheet: manifest.MainSheet, Below: form.Below}
	for _, s := range slices.Insert(manifest.Tables, 0, main) {
		reading := importer.ReadSettings{Sheet: s.Sheet, HeaderRow: s.HeaderRow, Below: s.Below}
		if s.Table != main.Table {
			reading = p.endAboveFooter(reading)
		}
		tables = append(tables, Target{Table: journal.PresentName(ctx, api, s.Table), Reading: reading})
	}

	sheets := sheetsOf(p.Name, p.Data)
	p.HasSheets = p.FindsCopy && filename.Format(name) == filename.Format(p.Name) && p.hasSheets(sheets, sheetsOf(name, form.Workbook))
	return tables, !slices.ContainsFunc(tables, func(t Target) bool { return !slices.Contains(sheets, t.Reading.Sheet) }), nil
}

// endAboveFooter returns r with the last row that leaves r.Below lines of the upload.
func (p *Plan) endAboveFooter(r importer.ReadSettings) importer.ReadSettings {
	if r.Below > 0 {
		last, _ := formats.LastLine(filename.Format(p.Name), r.Sheet, p.Data) // the preview reports a file that cannot be read
		r.LastRow, r.Below = max(last-r.Below, 0), 0
	}
	return r
}

// sheetsOf returns the names of a workbook's sheets, or none if it cannot be read.
func sheetsOf(name string, data []byte) []string {
	headings, _ := formats.Headings(filename.Format(name), data)
	return lists.Map(headings, func(h formats.Heading) string { return h.Sheet })
}

// hasSheets reports whether the upload's own sheets include the tracked workbook's. Names such as Sheet1 or
// Tabelle1 say nothing unless the file's name agrees too, since a supplier's list has them as well.
func (p *Plan) hasSheets(own, tracked []string) bool {
	isChosen := func(sheet string) bool {
		return p.IsCopy || sheet != "Sheet" && strings.TrimRight(sheet, "123") == sheet
	}
	isLacking := func(sheet string) bool { return !slices.Contains(own, sheet) }
	return slices.ContainsFunc(tracked, isChosen) && !slices.ContainsFunc(tracked, isLacking)
}

// maxHeadBytes is how much of a text file MayHold searches for the names of columns.
const maxHeadBytes = 64 << 10

// MayHold returns a quick test of whether the upload can be a file of a table: its first lines must have half
// of the names of the table's columns.
func (u File) MayHold() func(*table.Schema) bool {
	stated, _, _ := format.LookupEncoding(format.VersionEncoding(u.Data, u.Reading.Encoding))
	head := string(textfile.Decode(u.Data[:min(len(u.Data), maxHeadBytes)], stated))
	headings, _ := formats.Headings(filename.Format(u.Name), u.Data) // the preview reports a file that cannot be read
	for _, h := range headings {
		head += strings.Join(h.Texts, "\n")
	}
	simplify := func(text string) string { return strings.ToLower(strings.Join(strings.Fields(text), " ")) }
	head = simplify(head)
	return func(schema *table.Schema) bool {
		lead := 0
		for _, c := range schema.Copy().Columns {
			heading, _, _ := strings.Cut(c.Name, " (") // a repeated one has got a number, and a long one was cut
			if strings.Contains(head, simplify(strings.TrimSuffix(heading, "…"))) {
				lead++
			} else if !format.IsUnnamed(c.Name) && c.Name != hiddenkey.Column {
				lead--
			}
		}
		return lead >= 0
	}
}
