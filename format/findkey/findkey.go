// Package findkey guesses the key column of a file: a column that is headed like an identifier in one of
// several languages, or else the first column. Its values must be distinct, and none may be empty.
//
// It never picks formulas, amounts, yes/no values or a mere numbering, since these change while the row stays
// the same. If no column fits, the table gets the generated key of package keyless.
package findkey

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/format/document"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/internal/textfile"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// Result describes the key that Find has chosen.
type Result struct {
	Key     string // hiddenkey.Column if no column fits
	Sheet   string // the sheet with the table, in a workbook or a document
	IsGuess bool   // the column merely happens to be unique, unlike the ids of rows that are stored by id
	Named   bool   // the column's name suggests a key
	// Note is an optional message for the user, such as why a column whose name suggests a key was rejected.
	Note string

	cells        int
	columns      int  // counted only for rows that are stored by id
	isLoneObject bool // the only row is the whole file, and has no column named like a key
}

// Find chooses the key of a file that is to become the table tableName. opt.Key is ignored. If there are
// several sheets, it takes the first with a column named like a key, or otherwise the largest. It fails only
// if the file cannot be read.
func Find(formatName string, data []byte, opt format.Options, tableName string) (Result, error) {
	if err := checkIDsAreInUTF8(formatName, data, opt); err != nil {
		return Result{}, err
	}
	if opt.Lenient && opt.Sheet == "" && formats.MayBeDocument(formatName) {
		return findInDocument(formatName, data, opt, tableName)
	}
	sheets, err := formats.Headings(formatName, data)
	if err != nil {
		return Result{}, err
	}
	if opt.Sheet != "" || len(sheets) == 0 {
		return findInSheet(formatName, data, opt, tableName)
	}

	var best Result
	var fault error
	for _, s := range sheets {
		opt.Sheet = s.Sheet
		found, err := findInSheet(formatName, data, opt, tableName)
		// An unreadable sheet with a column named id is more likely to be the table than a later sheet of
		// notes, so report its error.
		if found.Named || err != nil && slices.ContainsFunc(s.Texts, func(name string) bool { return rankName(name, tableName) == 0 }) {
			return found, err
		}
		fault = cmp.Or(fault, err)
		if err == nil && (best.Key == "" || found.cells > best.cells) {
			best = found
		}
	}
	if best.Key == "" {
		return best, fault
	}
	return best, nil
}

func findInSheet(formatName string, data []byte, opt format.Options, tableName string) (Result, error) {
	opt.Key = nil
	opt.Types, opt.Found, opt.Null = map[string]value.Type{}, nil, nil
	if syntax := formats.SyntaxOf(formatName, data, opt); syntax != nil {
		at, err := document.Locate(syntax, data, opt)
		if err != nil {
			return Result{}, err
		}
		if at.IDColumn != "" {
			return findByID(formatName, data, opt, at)
		}
		opt.Sheet = at.Sheet
	}
	opt, header := keyless.Options(formatName, data, opt)
	for _, name := range header {
		opt.Types[name] = value.TypeText // type errors do not matter for choosing a key
	}
	t, err := formats.Read(formatName, bytes.NewReader(data), opt)
	if err != nil {
		return Result{}, err
	}

	names := namesOf(t, data, header == nil && (formatName == "" || formats.IsJSON(formatName)))
	out := Result{Key: hiddenkey.Column, Sheet: opt.Sheet, cells: len(names) * t.Len()}
	if len(t.Members()) > 1 {
		out.Sheet = t.Members()[0]
	}
	if keyless.IsExported(t) {
		out.Key, out.Named = "id", true
		return out, nil
	}
	if slices.Contains(names, hiddenkey.Column) {
		return out, nil
	}
	// Programs write YAML's members alphabetically, so a container's image precedes its name.
	if at := slices.Index(names, "name"); at > 0 && formatName == "yaml" {
		names = slices.Insert(slices.Delete(names, at, at+1), 0, "name")
	}
	for _, name := range listCandidates(t, names, header, tableName) {
		c, err := surveyColumn(t, name)
		if err = cmp.Or(err, opt.Stopped()); err != nil {
			return Result{}, err
		}
		rank := rankName(name, tableName)
		why := c.rejectReason(name, rank)
		if why == "" {
			out.Key, out.Named, out.IsGuess = name, rank != unnamed, true
			break
		}
		if rank < likeProduct && out.Note == "" {
			out.Note = fmt.Sprintf("%s is not the key: %s", name, why)
		}
	}
	if out.Key == hiddenkey.Column {
		out.Note = cmp.Or(out.Note, totalsNote(t))
	}
	out.isLoneObject = t.Len() == 1 && (!out.Named || len(names) > maxMembers) && out.Sheet == "" && len(t.Members()) == 0 &&
		bytes.HasPrefix(bytes.TrimSpace(textfile.Decode(data, nil)), []byte("{"))
	return out, nil
}

// listCandidates returns the columns that may be the key, the likeliest first. names are those of t in the
// file's order, and header has the cells of its header, if it has one.
func listCandidates(t *format.Table, names, header []string, tableName string) []string {
	if len(names) == 0 {
		return nil
	}
	all, first := listIdentifiers(names, tableName), names[0]
	// A reader finds the header by the key's name, or by its only empty cell.
	isNameless := format.IsUnnamed(first) || first == t.Dialect().Nameless && len(header) > 0 && slices.Contains(header[1:], "")
	if isNameless || slices.Contains(all, first) || isAmount(first) {
		return all
	}
	return append(all, first)
}

// totalsNote returns a note if the last row looks like a totals row. For a table with a key, package format
// makes this check itself.
func totalsNote(t *format.Table) (note string) {
	_ = t.EachIn(max(t.Len()-1, 0), t.Len(), func(i int, _, row []byte) error { // the import reports any error
		for _, enc := range table.Fields(row) {
			if text, _ := value.AsText(enc); format.IsTotal(string(text)) {
				note = fmt.Sprintf("%q on line %d was imported as a row; if it is a totals row, the table should end on line %d", text, t.Line(i), t.Line(i)-1)
			}
		}
		return nil
	})
	return note
}

// namesOf returns the column names in file order. JSON has no column order, so there they are sorted by first
// occurrence.
func namesOf(t *format.Table, data []byte, isJSON bool) (names []string) {
	at := map[string]int{}
	columns := t.Columns()
	for _, c := range columns {
		names = append(names, c.Name)
		if isJSON && len(columns) <= maxMembers {
			path := value.SplitPath(c.Name)
			at[c.Name] = bytes.Index(data, []byte(`"`+path[len(path)-1]+`"`))
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(uint(at[a]), uint(at[b])) })
	return names
}
