package keyless

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"unicode"

	"aergo/format"
	"aergo/format/formats"
	"aergo/internal/lists"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// Options returns opt, adjusted for reading and editing a file without a key. The header is the line that
// best matches the columns known to opt; without such a line, it is that of an Excel table, or is inferred
// from the shape of the file. names holds the header's cells, and is nil for formats without a header.
func Options(formatName string, data []byte, opt format.Options) (_ format.Options, names []string) {
	opt.Key, opt.AnyCase = []string{}, true
	var lines []line
	if formats.IsSeparated(formatName) && len(opt.Types)+len(opt.Found) > 2 { // usually the first line is the header
		first := opt
		first.HeaderRow = max(opt.HeaderRow, 1)
		lines = readLines(formatName, data, first, 0)
	}
	header := findHeaderByNames(lines, opt.Types, opt.Found)
	if header == nil || !header.namesAll(opt.Types, opt.Found) { // otherwise no later line can name more
		lines = readLines(formatName, data, opt, topLines)
		header = findHeaderByNames(lines, opt.Types, opt.Found)
	}
	if kind, err := formats.Workbook(formatName); header == nil && err == nil && opt.HeaderRow == 0 {
		if cells := kind.DeclaredHeader(data, opt.Sheet); cells != nil {
			header = &line{cells: cells}
		}
	}
	if header == nil {
		header = findHeaderByShape(lines)
	}
	if header == nil {
		opt.Heads = func(byte, []string) bool { return true }
		return opt, nil
	}
	names = header.cells[:header.width()]
	opt.Heads = func(separator byte, cells []string) bool {
		l := line{separator, cells}
		return separator == header.separator && slices.EqualFunc(cells[:l.width()], names, strings.EqualFold)
	}
	return opt, names
}

// readLines returns the first line that may be the header, and some more, split at each candidate separator.
func readLines(formatName string, data []byte, opt format.Options, more int) (lines []line) {
	if !hasHeader(formatName, data) {
		return nil
	}
	look := opt
	look.Heads = func(separator byte, cells []string) bool {
		lines = append(lines, line{separator, slices.Clone(cells)})
		return false
	}
	look.LastRow = max(opt.HeaderRow, 1) + more
	if opt.LastRow > 0 {
		look.LastRow = min(look.LastRow, opt.LastRow)
	}
	_, _ = formats.Read(formatName, bytes.NewReader(data), look) // the real read reports any error

	isTabbed := func(l line) bool { return l.separator == '\t' && l.width() > 1 }
	if formatName == "tsv" && slices.ContainsFunc(lines, isTabbed) { // rows of different lengths would hide the separator
		lines = slices.DeleteFunc(lines, func(l line) bool { return l.separator != '\t' })
	}
	return lines
}

// namesAll reports whether l names every known column that a file can show.
func (l *line) namesAll(known ...map[string]value.Type) bool {
	for _, types := range known {
		for name := range types {
			if name != hiddenkey.Column && !slices.Contains(l.cells, name) {
				return false
			}
		}
	}
	return true
}

// topLines is the number of lines that are searched for the header.
const topLines = 100

// hasHeader reports whether a file can have a header row with column names. That requires a file that is not
// empty, and is CSV-like text, a workbook, or of unknown format.
func hasHeader(formatName string, data []byte) bool {
	return len(data) > 0 && (formatName == "" || formats.IsSeparated(formatName) || formats.HasForm(formatName))
}

// line is a line at the top of a file, split at one of the candidate separators.
type line struct {
	separator byte
	cells     []string
}

// width returns the number of cells, not counting trailing empty cells.
func (l *line) width() int {
	n := len(l.cells)
	for n > 0 && l.cells[n-1] == "" {
		n--
	}
	return n
}

// looksLikeHeader reports whether all cells could be names of columns.
func (l *line) looksLikeHeader() bool {
	return !slices.ContainsFunc(l.cells[:l.width()], func(cell string) bool {
		return !strings.ContainsFunc(cell, unicode.IsLetter)
	})
}

// findHeaderByNames returns the first of the lines that name the most known columns. The line must name at
// least two of the known columns, or at least half of them; otherwise the result is nil.
func findHeaderByNames(lines []line, known ...map[string]value.Type) (header *line) {
	all := map[string]bool{}
	for _, types := range known {
		for name := range types {
			all[name] = true
		}
	}
	if !all[hiddenkey.Column] { // the table is new, and the user has only declared some types
		return nil
	}
	most := 0
	for i := range lines {
		n := lists.Count(lines[i].cells, func(cell string) bool { return all[cell] })
		if n > most && (n > 1 || len(all) <= 3) {
			header, most = &lines[i], n
		}
	}
	return header
}

// findHeaderByShape finds a candidate header for each separator, and counts the lines that have as many cells
// as that candidate. It returns the candidate with the highest count.
func findHeaderByShape(lines []line) (header *line) {
	var separators []byte
	for _, l := range lines {
		if !slices.Contains(separators, l.separator) {
			separators = append(separators, l.separator)
		}
	}
	most := -1
	for _, separator := range separators {
		cut := slices.DeleteFunc(slices.Clone(lines), func(l line) bool { return l.separator != separator || l.width() == 0 })
		if len(cut) == 0 {
			continue
		}
		cut = cut[skipTitles(cut):]
		alike := lists.Count(cut, func(l line) bool { return len(l.cells) == len(cut[0].cells) && len(l.cells) > 1 })
		if header == nil || cmp.Or(alike-most, cut[0].width()-header.width()) > 0 {
			header, most = &cut[0], alike
		}
	}
	return header
}

// skipTitles returns the index of the first line that is not a title. Titles are narrower than the table. A
// single row that is too wide does not turn the rows above it into titles.
func skipTitles(lines []line) (at int) {
	for i := range lines {
		width := lines[at].width()
		if lines[i].width() <= width || lines[at].isHeaderOf(lines[i:]) {
			continue
		}
		wider := lists.Count(lines[at+1:], func(l line) bool { return l.width() > width })
		if 2*wider > len(lines)-at-1 || lines[i].looksLikeHeader() && lines[i].width() > width+1 {
			at = i
		}
	}
	if at+2 < len(lines) && lines[at].groups(&lines[at+1]) && lines[at+2].hasNumber() {
		at++
	}
	return at
}

// groups reports whether l has names for groups of the columns that next names: at least half of it is gaps.
func (l *line) groups(next *line) bool {
	names := slices.DeleteFunc(slices.Clone(l.cells), func(cell string) bool { return cell == "" })
	return next.looksLikeHeader() && next.width() == l.width() && len(names) > 1 && 2*len(names) <= next.width()
}

// isHeaderOf reports whether l is the header of wider lines, and merely leaves their last columns unnamed.
func (l *line) isHeaderOf(rows []line) bool {
	if l.width() < 2 || !l.looksLikeHeader() || strings.HasSuffix(l.cells[0], ":") {
		return false
	}
	if len(rows) > 1 && !slices.ContainsFunc(rows[1:], func(row line) bool { return row.width() > l.width() }) && !rows[1].hasNumber() {
		return true // a single row has remarks
	}
	if 2*l.width() <= rows[0].width() {
		return false
	}
	// A wider line of names is the better header, unless l has as many cells, and no numbers follow.
	return !rows[0].looksLikeHeader() || len(l.cells) == len(rows[0].cells) && (len(rows) == 1 || !rows[1].hasNumber())
}

func (l *line) hasNumber() bool {
	return slices.ContainsFunc(l.cells, func(cell string) bool { return cell != "" && !strings.ContainsFunc(cell, unicode.IsLetter) })
}

// Read reads a file of a table without a key, and also returns the options for editing the file. The rows are
// in file order and have no keys until Identify, unless the file itself contains the keys, as an export to a
// database does.
func Read(formatName string, data []byte, opt format.Options) (*format.Table, format.Options, error) {
	bare, _ := Options(formatName, data, opt)
	if formatName == "jsonl" && len(bytes.TrimSpace(data)) == 0 { // a table without rows
		t, err := format.ReadJSON(bytes.NewReader(data), bare)
		return t, bare, err
	}
	t, err := formats.Read(formatName, bytes.NewReader(data), bare)
	if err != nil || format.ColumnIndex(t.Columns(), hiddenkey.Column) < 0 && !IsExported(t) {
		return t, bare, err
	}
	opt.Key = []string{hiddenkey.Column}
	t, err = formats.Read(formatName, bytes.NewReader(data), opt)
	return t, opt, err
}

// IsExported reports whether a table that was read without a key has keys anyway, as rows of the form
// {"key":K,"fields":{...}} do.
func IsExported(t *format.Table) (is bool) {
	_ = t.EachIn(0, min(t.Len(), 1), func(_ int, tuple, _ []byte) error { // any error recurs when the caller reads the rows
		is = len(tuple) > 0
		return nil
	})
	return is
}
