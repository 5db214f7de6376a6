package spelling

import (
	"bytes"

	"aergo/format/roworder"
)

// Document is a text file that a format has taken apart. Its rows are numbered in the order of their keys.
type Document interface {
	// Row returns the text of a row, with the text up to the next one.
	Row(i int) []byte
	// Frame returns the text around the rows.
	Frame() []byte
	// LearnStyle notes the style of the file, unless the noted one fits well enough.
	LearnStyle(s *Spelling)
	// HasStyle reports whether texts of the file can stand in a file of the noted style.
	HasStyle(s *Spelling) bool
	// LearnFrame notes the text around the rows.
	LearnFrame(s *Spelling)
	// LearnRows notes where some rows depart from the noted style.
	LearnRows(s *Spelling, wanted func(row int) bool) error
	// Render returns the file in a spelling, with its rows in an order. Its values stay as they are.
	Render(s *Spelling, order []int) ([]byte, error)
}

// Names has the names under which the notes of a document are stored.
type Names struct {
	Rows []roworder.Mark // ascending by key
	// Fields has the name of each column's field, which outlasts a rename, by the column's name in the file.
	Fields map[string]string
	// Columns has the fields in the order in which they are to be written; nil keeps the order of the file.
	Columns []string
}

// Learn notes all of a document, so that Render gives its text back.
func Learn(s *Spelling, d Document) error {
	d.LearnStyle(s)
	d.LearnFrame(s)
	return d.LearnRows(s, func(int) bool { return true })
}

// LearnEdits notes only the parts in which a document differs from an earlier version, since others have
// changed the spelling meanwhile. If most rows differ, the file was saved anew, and all of it is noted.
func LearnEdits(s *Spelling, before, after Document, rowsBefore, rowsAfter []roworder.Mark) error {
	old := make(map[roworder.Mark][]byte, len(rowsBefore))
	for i, mark := range rowsBefore {
		old[mark] = before.Row(i)
	}
	differs := func(row int) bool { return !bytes.Equal(old[rowsAfter[row]], after.Row(row)) }
	rewritten := 0
	for i, mark := range rowsAfter {
		if old[mark] != nil && differs(i) {
			rewritten++
		}
	}
	switch {
	case rewritten > max(len(rowsAfter)/2, 1):
		return Learn(s, after)
	case !after.HasStyle(s):
		return nil
	case !bytes.Equal(before.Frame(), after.Frame()):
		after.LearnFrame(s)
	}
	return after.LearnRows(s, differs)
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
