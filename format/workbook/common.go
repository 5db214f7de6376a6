package workbook

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strconv"
	"strings"

	"aergo/internal/lists"
)

// SplitBook is a workbook whose rows can be compared, and left out.
type SplitBook struct {
	Sheets [][]RawRow
	Styles []byte   // the XML to which the formats of its cells refer
	Texts  [][]byte // likewise, their shared strings
	// Without returns the workbook without the rows that have a number, by sheet. The others stay in place.
	Without func(omitted []Numbers) ([]byte, error)
}

// RawRow describes the XML of a row by what stays the same when it moves; see [CountFromRow].
type RawRow struct {
	Number   int
	XML      []byte // as it is; may be nil
	IsBlank  bool
	Sum      [sha256.Size]byte
	Formulas string
}

// CountFromRow appends the XML of a row to all, with the relative references of its formulas counted from
// that row: B7*$C$1 in row 7 equals B9*$C$1 in row 9. It also returns the formulas alone. Each lies between
// open and the next end.
func CountFromRow(all, text []byte, open string, end byte, row int) (_ []byte, formulas string) {
	var parts []byte
	for {
		before, rest, ok := bytes.Cut(text, []byte(open))
		if !ok {
			return append(all, text...), string(parts)
		}
		from := len(parts)
		for len(rest) > 0 && rest[0] != end {
			i, n := 1, 0
			for ; rest[0] >= 'A' && rest[0] <= 'Z' && i < len(rest) && rest[i] >= '0' && rest[i] <= '9' && n <= MaxRows; i++ {
				n = 10*n + int(rest[i]-'0')
			}
			if n > 0 && i < len(rest) && strings.IndexByte("(!.'", rest[i]) < 0 { // unlike LOG10( and Q1!
				parts = strconv.AppendInt(append(parts, rest[0], 0), int64(n-row), 10)
			} else {
				parts = append(parts, rest[:i]...)
			}
			rest = rest[i:]
		}
		all, text = append(append(all, text[:len(before)+len(open)]...), parts[from:]...), rest
	}
}

// Excerpts are versions of a workbook without most of their common rows. A row is common if each version has
// it, at any place, with the same cells. A run of such rows with the same formulas keeps two rows at each
// end, so that its formulas are still filled down, and the versions still pair its rows.
type Excerpts struct {
	Files         [][]byte
	HasSameStyles bool
	omitted       [][]Numbers // by version and sheet, from a row's number to that in the first version
}

// CutCommonRows returns excerpts of the files, or nil unless most rows can be omitted. keys has the key
// columns of the first file's tables, by sheet.
func (f Format) CutCommonRows(files [][]byte, keys map[string][]string) *Excerpts {
	first, err := f.OpenBytes(files[0])
	if err != nil {
		return nil
	}
	x := &Excerpts{HasSameStyles: true, omitted: make([][]Numbers, len(files))}
	books := make([]SplitBook, len(files))
	for v, file := range files {
		if books[v], err = f.SplitRows(file, books[0]); err != nil || len(books[v].Sheets) != len(first.Sheets()) {
			return nil
		}
		x.HasSameStyles = x.HasSameStyles && bytes.Equal(books[v].Styles, books[0].Styles)
	}

	rows, omitted := 0, 0
	for i, sheet := range first.Sheets() {
		versions := lists.Map(books, func(b SplitBook) []RawRow { return b.Sheets[i] })
		for v, inner := range findInnerRows(versions, findKeyRow(sheet, keys[sheet.Name])) {
			x.omitted[v], rows = append(x.omitted[v], inner), rows+len(versions[v])
			omitted += lists.Count(inner, func(n int) bool { return n > 0 })
		}
	}
	if 2*omitted <= rows {
		return nil
	}

	for v, b := range books {
		file, err := b.Without(x.omitted[v])
		if err != nil {
			return nil
		}
		x.Files = append(x.Files, file)
	}
	return x
}

// findKeyRow returns the first row that names a key column, or else the last that may be a header.
func findKeyRow(s Sheet, key []string) (row int) {
	_ = s.Each(func(n int, cells []Cell) (bool, error) { // reading the excerpts reports the error
		row = n
		return key != nil && n < TitleRows && !slices.ContainsFunc(cells, func(c Cell) bool { return slices.Contains(key, c.Text) }), nil
	})
	return row
}

// findInnerRows returns the rows to omit from each version of a sheet, below its header.
func findInnerRows(versions [][]RawRow, header int) []Numbers {
	base, start := versions[0], 0
	inner := make([]Numbers, len(versions))
	matches := lists.Map(versions, func(rows []RawRow) []int { return matchRows(base, rows) })
	for j := 1; j < len(base); j++ {
		isApart := func(numbers []int) bool { return numbers[j-1] == 0 || numbers[j] != numbers[j-1]+1 }
		isOther := base[j].Formulas != base[j-1].Formulas || base[j].IsBlank != base[j-1].IsBlank
		if base[j].Number <= header || isOther || slices.ContainsFunc(matches, isApart) {
			start = j
		}
		for v := 0; v < len(versions) && j-start >= 4; v++ {
			row := matches[v][j-2] // these ascend
			inner[v] = append(append(inner[v], make(Numbers, max(row-len(inner[v]), 0))...), base[j-2].Number)
		}
	}
	return inner
}

// matchRows returns for each row of base the number of the next equal one in rows, or 0.
func matchRows(base, rows []RawRow) []int {
	const reach = 1000 // rows that have moved further do not count as common
	numbers, next := make([]int, len(base)), 0
	for j := range base {
		for i := max(next, j-reach); i < min(len(rows), j+reach) && numbers[j] == 0; i++ {
			if rows[i].Sum == base[j].Sum && rows[i].Number < 2*len(rows)+reach { // a sparse sheet must not make Numbers long
				numbers[j], next = rows[i].Number, i+1
			}
		}
	}
	return numbers
}
