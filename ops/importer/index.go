package importer

import (
	"bytes"
	"slices"
	"sort"
	"strings"

	"aergo/format/workbook"
	"aergo/internal/lists"
	"aergo/internal/pieces"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
)

// Index holds the facts about the stored copy of a file that are needed to cut excerpts from it and to parse
// them. An excerpt is the file without some runs of rows; see excerpt.go.
type Index struct {
	pieces.Scale
	Signature string `json:"signature"`
	IsSorted  bool   `json:"sorted"` // the rows are in the order of their keys
	// Marks divide a text file into sections. The first section has the header and the leading rows.
	Marks []Mark `json:"marks,omitempty"`
	// Book specifies which rows to keep when a workbook is reduced to an excerpt with fewer rows. It is nil
	// for a text file.
	Book *workbook.ExcerptRequest `json:"book,omitempty"`
}

// Mark is the start of a section, one of the stretches into which an [Index] divides a file. Every section
// except the first starts at a row.
type Mark struct {
	At  int    `json:"at"`
	Key []byte `json:"key,omitempty"` // key of the section's first row
	// IsPinned says that this section of the file must be kept in every excerpt (a copy of the file with runs
	// of rows left out). The section has a row without which the file would be parsed differently; see the
	// table's Witnesses method.
	IsPinned bool `json:"pinned,omitempty"`
}

// CanIndex reports whether a file with these settings can be read in excerpts, that is, with some of its rows
// left out.
func (r *ReadSettings) CanIndex() bool {
	_, cutter := excerpterOf(r.Format)
	return r.IsText() || cutter != nil
}

// NewIndex returns the [Index] of the whole file, even if f holds only some of the file's rows. It returns
// nil if runs of the file's rows cannot be read separately.
func (f File) NewIndex(scale pieces.Scale) *Index {
	dialect := f.Rows.Dialect()
	hasLineFeeds := dialect.LineEnd != "\r" && !strings.HasPrefix(strings.ToLower(dialect.Encoding), "utf-16")
	if !f.Reading.CanIndex() || len(f.Reading.loose) > 0 || !hasLineFeeds || len(f.keys().nonCanonical) > 0 {
		return nil
	}
	if f.Options.TakesStrayBytes { // only the whole file shows that
		return nil
	}
	if f.IsWorkbook() {
		return f.newWorkbookIndex(scale)
	}

	x := &Index{Scale: scale, Signature: f.signature(), IsSorted: !dialect.Unsorted, Marks: []Mark{{}}}
	var gaps []gap
	if f.excerpt != nil {
		x.IsSorted, gaps = f.excerpt.isSorted, f.excerpt.gaps
	}

	witnesses := f.Rows.Witnesses()
	rows, shift, length := 0, 0, x.Size/2
	if f.HidesKey() { // the rows of an excerpt must be matched too
		length = x.Size / 16
	}
	for row, at := range f.rowStarts {
		isBehindGap := len(gaps) > 0 && gaps[0].at == at
		if isBehindGap {
			for _, m := range gaps[0].marks {
				x.Marks = append(x.Marks, Mark{At: at + shift + m.At, Key: m.Key})
			}
			shift += len(gaps[0].text)
			gaps = gaps[1:]
		}
		// The first section gets twice as many rows as LeadRows, so that enough remain if the user deletes
		// some.
		isDue := (rows >= 2*x.LeadRows || shift > 0) && at+shift-x.Marks[len(x.Marks)-1].At >= length
		if isBehindGap || isDue {
			x.Marks = append(x.Marks, Mark{At: at + shift, Key: f.rowAt(row, true).tuple})
		}
		if len(witnesses) > 0 && witnesses[0] == f.Rows.Line(row) {
			x.Marks[len(x.Marks)-1].IsPinned = true
			witnesses = witnesses[1:]
		}
		rows++
	}
	return x
}

// Describes reports whether f was parsed in the same way as the stored version of the file for which x was
// built.
func (x *Index) Describes(f File) bool { return x.Signature == f.signature() }

// CanFind reports whether the rows affected by the given table changes can be located cheaply in the file, so
// that it is worth editing an excerpt instead of the whole file.
func (x *Index) CanFind(rows change.List) bool {
	// Searching an unsorted text file for more than this many keys would cost as much as reading the whole
	// file.
	const maxSearches = 64
	added, _, removed := rows.Count()
	return x.IsSorted || added+removed == 0 && (x.Book != nil || len(rows) <= maxSearches)
}

// rowStarts yields the number and the offset of each row of a text, from the top.
func (f File) rowStarts(yield func(row, at int) bool) { f.Rows.RowStarts(f.Data, '\n')(yield) }

// StoredText is aergo's stored copy of a text file, split into pieces that can be loaded separately.
type StoredText struct {
	Pieces []pieces.Piece
	Load   func(p pieces.Piece) ([]byte, error)
}

// CutText returns excerpts, versions with some rows left out, of a text file and of its stored earlier
// version (the argument copied). The excerpts contain the rows in which the two versions differ. Most likely
// they also contain the rows that the changes in the last argument affect.
func (x *Index) CutText(copied StoredText, text pieces.Text, rows change.List) (*Excerpts, error) {
	file, now := text.Data, text.Pieces
	out := &Excerpts{IsEdited: !slices.Equal(copied.Pieces, now), index: x}
	out.ofCopy = excerpt{isSorted: x.IsSorted, leadRows: x.LeadRows}
	out.ofFile = excerpt{whole: file}
	if !out.IsEdited {
		out.ofCopy.whole = file
	}
	common := pieces.Common(copied.Pieces, now)
	gaps := x.findGaps(common, x.sectionsWith(rows, file, common))

	skipped := lists.Sum(gaps, func(g pieces.Run) int { return g.To - g.From })
	length := copied.Pieces[len(copied.Pieces)-1].To
	if max(length, len(file))-skipped > length/2+16*x.Size {
		return nil, ErrExcerpt
	}

	var last pieces.Run
	var err error
	for _, g := range gaps {
		if out.Copy, err = copied.appendRange(out.Copy, last.To, g.From); err != nil {
			return nil, err
		}
		out.File = append(out.File, file[last.To+last.Shift:g.From+g.Shift]...)
		text := file[g.From+g.Shift : g.To+g.Shift]
		after := x.Marks[x.sectionAt(g.To)].Key
		out.ofCopy.gaps = append(out.ofCopy.gaps, gap{at: len(out.Copy), text: text, marks: x.marksIn(g), after: after})
		out.ofFile.gaps = append(out.ofFile.gaps, gap{at: len(out.File)})
		last = g
	}
	out.File = append(out.File, file[last.To+last.Shift:]...)
	out.Copy, err = copied.appendRange(out.Copy, last.To, length)
	return out, err
}

func (s StoredText) appendRange(dst []byte, from, to int) ([]byte, error) {
	for _, p := range s.Pieces {
		if p.To <= from || p.From >= to {
			continue
		}
		text, err := s.Load(p)
		if err != nil {
			return nil, err
		}
		dst = append(dst, text[max(from, p.From)-p.From:min(to, p.To)-p.From]...)
	}
	return dst, nil
}

// findGaps returns the byte ranges of the file that an excerpt, a copy without some rows, can omit. x.Marks
// divides the file into sections. A section is omitted only if it and both its neighbors are unchanged in the
// file, so that the rows around each omitted range are unchanged too.
func (x *Index) findGaps(common []pieces.Run, wanted map[int]bool) (gaps []pieces.Run) {
	for i := 1; i+1 < len(x.Marks); i++ {
		from, to := x.Marks[i].At, x.Marks[i+1].At
		end := to + 1 // the last section reaches to the end, and may have grown
		if i+2 < len(x.Marks) {
			end = x.Marks[i+2].At
		}
		for len(common) > 0 && common[0].To < end {
			common = common[1:]
		}
		if len(common) == 0 || common[0].From > x.Marks[i-1].At || x.Marks[i].IsPinned || wanted[i-1] || wanted[i] || wanted[i+1] {
			continue
		}

		if n := len(gaps); n > 0 && gaps[n-1].To == from {
			gaps[n-1].To = to
		} else {
			gaps = append(gaps, pieces.Run{From: from, To: to, Shift: common[0].Shift})
		}
	}
	return gaps
}

// sectionAt returns the number of the section (see [Mark]) that contains the given offset in the stored copy
// of the file.
func (x *Index) sectionAt(offset int) int {
	return sort.Search(len(x.Marks), func(i int) bool { return x.Marks[i].At > offset }) - 1
}

// marksIn returns each [Mark] that lies in g, a byte range that an excerpt omits. Their offsets are relative
// to the start of g.
func (x *Index) marksIn(g pieces.Run) []Mark {
	marks := slices.Clone(x.Marks[x.sectionAt(g.From):x.sectionAt(g.To)])
	for i := range marks {
		marks[i].At -= g.From
	}
	return marks
}

// sectionsWith returns the numbers of the file's sections (runs of consecutive rows) that are likely to
// contain the given rows, or to receive them. File.checkCovers verifies the guess later.
func (x *Index) sectionsWith(rows change.List, file []byte, common []pieces.Run) map[int]bool {
	wanted := map[int]bool{}
	for _, c := range rows {
		if x.IsSorted {
			wanted[sort.Search(len(x.Marks), func(i int) bool { return bytes.Compare(x.Marks[i].Key, c.Tuple) > 0 })-1] = true
			continue
		}
		text := []byte(longestComponent(c.Tuple))
		for _, run := range common {
			for at := run.From; at < run.To; {
				found := indexCell(file[at+run.Shift:run.To+run.Shift], text)
				if found < 0 {
					break
				}
				wanted[x.sectionAt(at+found)] = true
				at += found + len(text) + 1
			}
		}
	}
	return wanted
}

// longestComponent returns the longest part of a key, which is the least likely to occur in other rows too.
func longestComponent(tuple []byte) (text string) {
	comps, _ := key.Decode(tuple) // a damaged key is not found
	for _, c := range comps {
		if len(c.String()) > len(text) {
			text = c.String()
		}
	}
	return text
}

// indexCell returns the first offset in text at which cell occurs between delimiters, or -1.
func indexCell(text, cell []byte) int {
	isEdge := func(at int) bool {
		return at < 0 || at >= len(text) || strings.IndexByte(",;|\t\r\n\" ", text[at]) >= 0
	}
	for from := 0; len(cell) > 0; from++ {
		found := bytes.Index(text[from:], cell)
		if found < 0 {
			break
		}
		from += found
		if isEdge(from-1) && isEdge(from+len(cell)) {
			return from
		}
	}
	return -1
}
