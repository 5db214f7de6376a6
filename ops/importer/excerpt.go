package importer

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/format/autoconvert"
	"aergo/format/roworder"
	"aergo/internal/parallel"
	"aergo/ops/importer/change"
	"aergo/table/normalize"
)

// An excerpt is a valid file that lacks some runs of rows, called gaps. Excerpts are cut in pairs, from the
// user's edited file and from its copy, the stored version from which the edits started. The gaps of both
// hold the same rows. So comparing, merging and editing the two excerpts gives the same results as for the
// whole files, at a cost that depends only on the edit. That holds under these conditions:
//   - Both excerpts have the signature, a summary of how a file is parsed, that the whole copy had when it
//     was last read. So the rows in the gaps are parsed as before, and the excerpt's rows are parsed as they
//     would be in the whole file.
//   - Each gap lies between the same two rows in both excerpts, and a row begins right after it. So no quoted
//     cell spans a gap.
//   - Both have the same keys in the same order, or else the whole copy and the new excerpt are sorted. With
//     a gap between the rows 100 and 900, a new row 500 is either out of order or separates these two rows.
//     So keys stay unique.
//
// Every step that needs more than the excerpt contains fails with ErrExcerpt.

// ErrExcerpt says that a reduced copy of a file, with only some of its rows, is not enough for the operation.
// The caller then starts again with the whole file.
var ErrExcerpt = errors.New("the whole file is needed")

// excerpt describes the whole file for a [File] that holds only some of the file's rows. The omitted runs of
// rows are called gaps.
type excerpt struct {
	isSorted bool   // the whole file is sorted by key
	leadRows int    // minimum number of rows above the first gap
	gaps     []gap  // ascending; only for a text file
	edges    []int  // of the gaps of a workbook without a key, as for keyless.Snapshot.Omit
	whole    []byte // nil until File.Whole has assembled it
	// expand takes an edited excerpt of a workbook, and returns the whole workbook with these edits. It is
	// nil for a text file.
	expand func(data []byte) ([]byte, error)
}

// gap is a run of consecutive rows that was left out when an excerpt was cut from a text file.
type gap struct {
	at            int // the offset in the excerpt
	text          []byte
	marks         []Mark // the index marks within text
	before, after []byte // the keys of the rows before and after the gap
}

// Excerpts holds two excerpts that omit the same rows: an excerpt of the user's edited file, and an excerpt
// of the stored copy from which the edits started.
type Excerpts struct {
	Copy, File []byte
	IsEdited   bool // the file differs from the copy

	index          *Index
	ofCopy, ofFile excerpt
}

// IsExcerpt reports whether Data and Rows are only a part of the file.
func (f File) IsExcerpt() bool { return f.excerpt != nil }

// signature returns a string that is equal for two versions of a file if they are parsed in the same way.
func (f File) signature() string {
	opt := f.Options
	return fmt.Sprintf("%s %q %#v %#v %t %q %d %d %d %q %#v %d", f.Rows.Signature(), opt.Key, opt.Types, opt.Found, opt.Typed,
		opt.Encoding, opt.Delimiter, opt.Decimal, opt.HeaderRow, opt.Sheet, f.Reading.Dates, f.Reading.Below)
}

// ReadCopyExcerpt parses x.Copy into e.Copy. x.Copy holds some rows of the stored version of the file from
// which the user's edits started.
func (e *Edits) ReadCopyExcerpt(v *View, x *Excerpts) (err error) {
	r := v.Reading
	r.Known = x.ofCopy.omitKnown(r.Known)
	e.Copy, err = v.Read(e.Table, r, x.Copy)
	if err != nil || !x.index.Describes(e.Copy) || e.Copy.HidesKey() && !e.Copy.hasKnownRows() {
		return ErrExcerpt
	}
	// Later versions of the file are read with the date formats that were detected in the stored copy, and
	// the formats affect the notes that reading produces. So read the copy again with the same formats.
	if !maps.Equal(e.Copy.Reading.Layouts, v.Reading.Layouts) {
		if e.Copy, err = v.Read(e.Table, e.Copy.Reading, x.Copy); err != nil {
			return ErrExcerpt
		}
	}
	e.Copy.excerpt = &x.ofCopy
	return e.Copy.findGapKeys()
}

// findGapKeys records, for each range of rows that the excerpt f omits (a gap), the keys of the rows before
// and after it. It fails with ErrExcerpt if a gap is not between two rows.
func (f File) findGapKeys() error {
	gaps, previous := f.excerpt.gaps, -1
	if len(gaps) == 0 {
		return nil
	}
	for row, at := range f.rowStarts {
		if len(gaps) > 0 && gaps[0].at == at && previous >= 0 {
			gaps[0].before, gaps[0].after = f.tuples()[previous], f.tuples()[row]
			gaps = gaps[1:]
		}
		previous = row
	}
	if len(gaps) > 0 {
		return ErrExcerpt
	}
	return nil
}

// CheckExcerpts must be called if Find was run on excerpts instead of whole files. It fails with ErrExcerpt
// unless Find would give the same edits and notes for the whole files.
func (e *Edits) CheckExcerpts(x *Excerpts) (err error) {
	if e.File, err = e.Copy.carryGapsTo(e.File); err != nil {
		return err
	}
	isSamePlace := func(a, b gap) bool { return a.at == b.at }
	if !slices.EqualFunc(e.File.excerpt.gaps, x.ofFile.gaps, isSamePlace) ||
		len(e.Fresh) > 0 || len(e.Calculations) > 0 && e.File.HidesKey() || e.CheckNeedsConfirmation(false) != nil {
		return ErrExcerpt
	}
	e.File.excerpt.whole, e.File.excerpt.expand = x.ofFile.whole, x.ofFile.expand

	for _, c := range e.Changes {
		for _, f := range c.Fields {
			if e.File.Reading.Dates[f.Name] == "" && autoconvert.IsOtherDate(change.PlainText(f.After)) { // see notesOnDates
				return ErrExcerpt
			}
		}
	}
	return nil
}

// Revise reads data, an edited version of f, where f is an excerpt: a file with some of its rows left out.
func (f File) Revise(data []byte) (File, error) {
	if bytes.Equal(data, f.Data) {
		return f, nil
	}
	next, err := f.Reread(data)
	if err != nil {
		return next, ErrExcerpt
	}
	return f.carryGapsTo(next)
}

// carryGapsTo takes next, a later version of the excerpt f, and returns it with f's record of the rows that
// the excerpt leaves out (its gaps). It fails with ErrExcerpt unless the conditions at the top of this source
// file hold.
func (f File) carryGapsTo(next File) (File, error) {
	x := f.excerpt
	staysSorted := x.isSorted && slices.IsSorted(next.Rows.InputOrder())
	if next.signature() != f.signature() || len(next.keys().nonCanonical) > 0 || !staysSorted && !hasSameRows(f, next) {
		return next, ErrExcerpt
	}
	for row := 0; f.IsWorkbook() && row < f.Rows.Len(); row++ {
		if f.Rows.Line(row) != next.Rows.Line(row) {
			return next, ErrExcerpt
		}
	}

	next.excerpt = &excerpt{isSorted: x.isSorted, leadRows: x.leadRows, gaps: slices.Clone(x.gaps), expand: x.expand}
	gaps, previous, rows := next.excerpt.gaps, -1, 0
	if len(gaps) == 0 {
		return next, nil
	}

	for row, at := range next.rowStarts {
		if len(gaps) > 0 && bytes.Equal(next.tuples()[row], gaps[0].after) {
			if rows < x.leadRows || !bytes.Equal(next.tuples()[previous], gaps[0].before) {
				break
			}
			gaps[0].at = at
			gaps = gaps[1:]
		}
		previous = row
		rows++
	}
	if len(gaps) > 0 {
		return next, ErrExcerpt
	}
	return next, nil
}

// hasSameRows reports whether two versions have the same keys in the same order.
func hasSameRows(a, b File) bool {
	return slices.EqualFunc(a.tuples(), b.tuples(), bytes.Equal) && slices.Equal(a.Rows.InputOrder(), b.Rows.InputOrder())
}

// Whole returns the bytes of the whole file, also if f is an excerpt.
func (f File) Whole() (data []byte, err error) {
	x := f.excerpt
	switch {
	case x == nil:
		return f.Data, nil
	case x.whole != nil:
	case x.expand != nil:
		x.whole, err = x.expand(f.Data)
	default:
		var parts [][]byte
		from := 0
		for _, g := range x.gaps {
			parts = append(parts, f.Data[from:g.at], g.text)
			from = g.at
		}
		x.whole = parallel.Join(append(parts, f.Data[from:]))
	}
	return x.whole, err
}

// notes returns the notes on how the file was read, with the line numbers of the whole file.
func (f File) notes() []string {
	if f.excerpt == nil {
		return f.Rows.Notes()
	}
	lineFeed := []byte("\n")
	return f.Rows.NotesAt(func(line int) int {
		skipped := 0
		for _, g := range f.excerpt.gaps {
			if bytes.Count(f.Data[:g.at], lineFeed) < line {
				skipped += bytes.Count(g.text, lineFeed)
			}
		}
		return line + skipped
	})
}

// checkCovers fails with ErrExcerpt if f holds only some of its file's rows, and any of the given rows may be
// among the omitted rows.
func (f File) checkCovers(rows change.List) error {
	if f.excerpt == nil {
		return nil
	}
	for _, c := range f.Keyed(rows) {
		mayHold := func(g gap) bool { return bytes.Compare(g.before, c.Tuple) < 0 && bytes.Compare(c.Tuple, g.after) < 0 }
		isAbsent := f.excerpt.isSorted && normalize.IsCanonicalKey(c.Tuple) && !slices.ContainsFunc(f.excerpt.gaps, mayHold)
		if !f.hasRow(c.Tuple) && !isAbsent {
			return ErrExcerpt
		}
	}
	return nil
}

// checkOrder fails with ErrExcerpt if f holds only some of its file's rows, and all rows are needed to put
// the file into the row order that the clones share. Without all rows, the position of an added or removed
// row is known only if the shared order is by key.
func (f File) checkOrder(patches []roworder.Patch, a Adoption, hasSameRows bool) error {
	movesRows := func(p roworder.Patch) bool { return p.Base == roworder.Descending || len(p.Moves) > 0 }
	if f.excerpt == nil || a.Order && (hasSameRows || f.excerpt.isSorted && !slices.ContainsFunc(patches, movesRows)) {
		return nil
	}
	return ErrExcerpt
}
