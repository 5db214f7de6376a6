package format

import "aergo/internal/hint"

// A file may expand to maxExpansion times its size, and any file to minExpandedBytes. Ordinary workbooks and
// Parquet files stay below a third of that ratio.
const (
	maxExpansion     = 100
	minExpandedBytes = 256 << 20
	minFormulaBytes  = 4 << 20 // likewise for formulas, which take far longer to read than texts
	bytesPerCell     = 8       // what a cell counts besides its text, even if it is empty
)

// Expansion counts what a file expands to. A few bytes can stand for gigabytes: they are compressed, they
// repeat a text that is stored once, or they imply empty cells.
type Expansion struct {
	FileBytes           int64
	bytes, formulaBytes int64
}

// Add counts cells and bytes. It fails with ErrLimit once there are too many for the size of the file.
func (e *Expansion) Add(cells, bytes int64) error {
	const most = 1 << 50 // a file may state any number, which must not overflow the sum
	e.bytes += int64(min(uint64(cells), most)*bytesPerCell + min(uint64(bytes), most))
	if e.bytes <= max(minExpandedBytes, maxExpansion*e.FileBytes) {
		return nil
	}
	return hint.With(NewError(ErrLimit, "file expands beyond the limit of %d times its size, or %d MiB for a small file",
		maxExpansion, minExpandedBytes>>20), "delete stray cells far to the right of the table, or split the file, or save it as CSV")
}

// AddFormula is like Add for the formula of a cell.
func (e *Expansion) AddFormula(text string) error {
	e.formulaBytes += int64(len(text))
	if e.formulaBytes <= max(minFormulaBytes, maxExpansion*e.FileBytes) {
		return nil
	}
	return hint.With(NewError(ErrLimit, "the formulas of all cells exceed the limit of %d times the file's size, or %d MiB for a small file",
		maxExpansion, minFormulaBytes>>20), "give the long formula a name, and let the cells use that name")
}
