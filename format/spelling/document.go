package spelling

import (
	"aergo/format/frame"
	"aergo/format/roworder"
)

// Document is a text file that a format has parsed. Its rows are numbered in key order.
type Document interface {
	// Row returns the text of a row, including the text up to the next row.
	Row(i int) []byte
	// Frame returns the values in the text around the rows.
	Frame() frame.Frame
	// LearnStyle records in s how the file generally writes its values, such as its quoting, unless the style
	// already recorded there fits the file well enough.
	LearnStyle(s *Spelling)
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
	// Decimals maps a field to the number of decimals to which its table pads numbers.
	Decimals map[string]int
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
	// KeepsText leaves every cell, line and member that the file has as it is written. Texts then replaces
	// some rows, each by the result of Row for another version.
	KeepsText bool
	Texts     map[int][]byte
	// KeepsDecimals says that the numbers in columns without a stored notation have the decimals that they
	// have in the table. A new clone writes them so, whatever the other rows have.
	KeepsDecimals bool
	// Written, if not nil, gets each row as Row would return it for the result. The text is valid until
	// Written returns.
	Written func(row int, text []byte)
}

// Report passes a row to Written, if that is set.
func (to *Target) Report(row int, text []byte) {
	if to.Written != nil {
		to.Written(row, text)
	}
}

// Text is the content of a file as [Document.Render] has written it.
type Text struct {
	Data []byte // may share memory with the file
	// Above counts the lines before the header, and Below the lines after the rows, up to the last with
	// content.
	Above, Below int
}

// SampleRows is the number of rows from which a file's style is inferred.
const SampleRows = 200

// Choose picks the candidate style that mismatches the fewest cells, preferring the earlier candidate in a
// tie, and records it under name. An already recorded style is kept unless it has more than twice as many
// mismatches. So a few odd cells do not change it.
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
