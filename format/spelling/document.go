package spelling

import (
	"bytes"

	"aergo/format/frame"
	"aergo/format/roworder"
)

// Document is a text file that a format has parsed. Its rows are numbered in key order.
type Document interface {
	// Row returns the text of a row, including the text up to the next row.
	Row(i int) []byte
	// FrameText returns the raw text around the rows, and Frame returns the values in that text.
	FrameText() []byte
	Frame() frame.Frame
	// LearnStyle records in s how the file generally writes its values, such as its quoting, unless the style
	// already recorded there fits the file well enough.
	LearnStyle(s *Spelling)
	// HasStyle reports whether the file's text, exactly as it is written, could be used in a file that has
	// the style recorded in s. For CSV, for example, the separator and the line ending must match.
	HasStyle(s *Spelling) bool
	// LearnFrame records how the text around the rows is written.
	LearnFrame(s *Spelling)
	// LearnRows records in s the places where the given rows are written differently from the general style
	// that s already describes.
	LearnRows(s *Spelling, rows RowSet) error
	// Render returns the file, written in the spelling s. The values of its rows are unchanged.
	Render(s *Spelling, to Target) (Text, error)
}

// Names provides the stable identifiers of a document's rows and columns, under which a [Spelling] stores how
// they are written.
type Names struct {
	// Row returns the hash of the key of row i. It is called only for rows that may have notes in the
	// [Spelling].
	Row func(i int) roworder.Mark
	// Fields maps each column's name in the file to the name of its field, which survives a rename.
	Fields map[string]string
}

// RowSet selects rows by their numbers. The nil set has all rows.
type RowSet []bool

// Has reports whether a row is selected.
func (rows RowSet) Has(i int) bool { return rows == nil || rows[i] }

// Target describes the file that Render should produce.
type Target struct {
	Order   []int       // row numbers in file order
	Columns []string    // the fields in their order; nil keeps the order of the file
	Frame   frame.Frame // nil keeps the frame of the file
	// Rows selects the rows to rewrite. The others are known to match the spelling, and are copied.
	Rows RowSet
}

// Text is the content of a file as [Document.Render] has written it.
type Text struct {
	Data []byte
	// Above counts the lines before the header, and Below the lines after the rows, up to the last with
	// content.
	Above, Below int
}

// Learn records the whole spelling of a document, so that Render reproduces its text.
func Learn(s *Spelling, d Document) error { return LearnChanges(s, d, nil) }

// LearnChanges is like Learn, but assumes that the rows that are not in the set changed already match the
// spelling.
func LearnChanges(s *Spelling, d Document, changed RowSet) error {
	if LearnsNewStyle(s, d) {
		changed = nil
	}
	d.LearnFrame(s)
	return d.LearnRows(s, changed)
}

// LearnsNewStyle records the style of a document, and reports whether the style has changed. If so, any row
// may deviate from it.
func LearnsNewStyle(s *Spelling, d Document) bool {
	d.LearnStyle(s)
	return len(s.changed) > 0
}

// ChangedRows returns the rows whose text is new or differs from an earlier version. old holds the earlier
// number of each row, or -1 for a new row.
func ChangedRows(before, after Document, old []int) RowSet {
	changed := make(RowSet, len(old))
	for row, was := range old {
		changed[row] = was < 0 || !bytes.Equal(before.Row(was), after.Row(row))
	}
	return changed
}

// LearnEdits records in s how a document is written, but only for the parts that differ from an earlier
// version. Use it when other users have changed s in the meantime. If most rows differ, the whole file was
// rewritten, and all of it is recorded. The argument old pairs the rows of the two versions, as for
// ChangedRows.
func LearnEdits(s *Spelling, before, after Document, old []int) error {
	changed, rewritten := ChangedRows(before, after, old), 0
	for row, was := range old {
		if was >= 0 && changed[row] {
			rewritten++
		}
	}
	switch {
	case rewritten > max(len(old)/2, 1):
		return Learn(s, after)
	case !after.HasStyle(s):
		return nil
	case !bytes.Equal(before.FrameText(), after.FrameText()):
		after.LearnFrame(s)
	}
	return after.LearnRows(s, changed)
}

// SampleRows is the number of rows from which a file's style is inferred.
const SampleRows = 200

// Choose picks the candidate style that mismatches the fewest cells, preferring the earlier candidate in a
// tie, and records it under name. An already recorded style is kept unless it has more than twice as many
// mismatches. The reason is that each cell which deviates from the style has a stored note, and a change of
// style rewrites these notes.
func Choose[T any](s *Spelling, name string, candidates []T, misses func(T) int) {
	best, fewest := candidates[0], misses(candidates[0])
	for _, c := range candidates[1:] {
		if fewest == 0 {
			break
		}
		if n := misses(c); n < fewest {
			best, fewest = c, n
		}
	}
	var noted T
	if !s.Load(name, &noted) || misses(noted) > 2*fewest {
		s.Store(name, best)
	}
}
