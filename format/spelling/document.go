package spelling

import (
	"bytes"

	"aergo/format/frame"
	"aergo/format/roworder"
)

// Document is a text file that a format has taken apart. Its rows are numbered in the order of their keys.
type Document interface {
	// Row returns the text of a row, with the text up to the next one.
	Row(i int) []byte
	// FrameText returns the text around the rows, and Frame its content.
	FrameText() []byte
	Frame() frame.Frame
	// LearnStyle notes the style of the file, unless the noted one fits well enough.
	LearnStyle(s *Spelling)
	// HasStyle reports whether texts of the file can stand in a file of the noted style.
	HasStyle(s *Spelling) bool
	// LearnFrame notes how the text around the rows is written.
	LearnFrame(s *Spelling)
	// LearnRows notes where some rows depart from the noted style.
	LearnRows(s *Spelling, rows RowSet) error
	// Render returns the file in a spelling. The values of its rows stay as they are.
	Render(s *Spelling, to Target) (Text, error)
}

// Names has the names under which the notes of a document are stored.
type Names struct {
	// Row returns the mark of a row. It is called only for rows that may have notes.
	Row func(i int) roworder.Mark
	// Fields has the name of each column's field, which outlasts a rename, by the column's name in the file.
	Fields map[string]string
}

// RowSet selects rows by their numbers. The nil set has all rows.
type RowSet []bool

// Has reports whether a row is selected.
func (rows RowSet) Has(i int) bool { return rows == nil || rows[i] }

// Target says what a rendered file is to have.
type Target struct {
	Order   []int       // of the rows
	Columns []string    // the fields in their order; nil keeps the order of the file
	Frame   frame.Frame // nil keeps the frame of the file
	// Rows are spelled anew. The others are known to have the spelling, and are copied.
	Rows RowSet
}

// Text is a rendered file.
type Text struct {
	Data []byte
	// Above counts the lines before a header, and Below those behind the rows, up to the last with content.
	Above, Below int
}

// Learn notes all of a document, so that Render gives its text back.
func Learn(s *Spelling, d Document) error { return LearnChanges(s, d, nil) }

// LearnChanges is like Learn for a document whose other rows are known to have the spelling.
func LearnChanges(s *Spelling, d Document, changed RowSet) error {
	if LearnsNewStyle(s, d) {
		changed = nil
	}
	d.LearnFrame(s)
	return d.LearnRows(s, changed)
}

// LearnsNewStyle notes the style of a document, and reports whether it has changed. Then any row may depart
// from it.
func LearnsNewStyle(s *Spelling, d Document) bool {
	d.LearnStyle(s)
	return len(s.changed) > 0
}

// ChangedRows returns the rows whose text is not in an earlier version. old has the earlier number of each
// row, or -1 for a new one.
func ChangedRows(before, after Document, old []int) RowSet {
	changed := make(RowSet, len(old))
	for row, was := range old {
		changed[row] = was < 0 || !bytes.Equal(before.Row(was), after.Row(row))
	}
	return changed
}

// LearnEdits notes only the parts in which a document differs from an earlier version, since others have
// changed the spelling meanwhile. If most rows differ, the file was saved anew, and all of it is noted. old
// is as for ChangedRows.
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

// SampleRows is how many rows show the style of a file.
const SampleRows = 200

// Choose notes the first candidate with the fewest misses under a name. A noted style stays unless it has
// more than twice as many: each change of a style restates the cells that depart from it.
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
