package change

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/normalize"
	"aergo/table/value"
)

// Counters lists the columns in which concurrent edits are summed.
type Counters struct {
	Columns map[string]bool
	Own     bool // the table's changes are the user's own, so an equal edit in the file is counted once
}

// CountersOf returns the counters of a table.
func CountersOf(schema *table.Schema) Counters {
	all := Counters{Columns: map[string]bool{}}
	for i := range schema.Columns {
		if c := &schema.Columns[i]; c.Counter {
			all.Columns[c.Name] = true
		}
	}
	return all
}

// sum returns the value of a counter after the two edits mine and theirs. It returns nil if the column is not
// a counter, if a value is not a number, or if the two edits are really one edit that the same user made
// twice.
func (all Counters) sum(mine, theirs *format.FieldChange) []byte {
	if !all.Columns[mine.Name] || all.Own && normalize.SamePlain(mine.After, theirs.After) {
		return nil
	}
	by, counts := table.Difference(table.Column{Counter: true}, mine.Before, theirs.After, mine.After)
	if !counts {
		return nil
	}
	sum, err := value.Add(theirs.After, by)
	if err != nil { // overflow: report a conflict instead
		return nil
	}
	return sum
}

// MergeResult is the result of merging a file and its table that have both changed since a common version.
type MergeResult struct {
	ForFile  List  // the changes that give the file the table's edits
	ForTable List  // the changes that give the table the file's edits
	Disputed Cells // cells changed on both sides; ForTable has the file's values
}

// Merge merges the edits made in a file (the argument mine) with the changes made in its table (the argument
// theirs). Both lists of changes start from the same version of the rows.
func Merge(mine, theirs List, add Counters) (m MergeResult) {
	edited := mine.ByKey()
	for _, c := range theirs {
		switch own := edited[string(c.Tuple)]; {
		case own == nil:
			m.ForFile = append(m.ForFile, c)
		case own.Removed != c.Removed:
			m.Disputed = append(m.Disputed, RowOf(c.Tuple, own.Removed, "changed"))
		case !c.Removed:
			m.mergeCells(own, &c, add)
		}
	}
	m.ForTable = mine
	if len(theirs) > 0 {
		m.ForTable = theirs.Inverse().Then(mine).Then(m.ForFile)
	}
	return m
}

// mergeCells merges two changes of the same row, neither of which removes it.
func (m *MergeResult) mergeCells(mine, theirs *format.Change, add Counters) {
	rest := format.Change{Tuple: theirs.Tuple}
	for _, f := range theirs.Fields {
		if own := FieldIn(mine, f.Name); own != nil {
			sum := add.sum(own, &f)
			if sum == nil && !normalize.SamePlain(own.After, f.After) {
				m.Disputed = append(m.Disputed, CellOf(theirs.Tuple, f.Name, own.After, f.After))
			}
			if sum == nil {
				continue
			}
			f.Before, f.After = own.After, sum
		}
		rest.Fields = append(rest.Fields, f)
	}
	if len(rest.Fields) > 0 {
		m.ForFile = append(m.ForFile, rest)
	}
}

// Cell is a cell, or a whole row, in which a file and its table differ.
type Cell struct {
	Key   string `json:"key"`
	Field string `json:"field,omitempty"` // empty for a whole row
	// File and Table are the two values. For a whole row they are descriptions such as "deleted".
	File  string `json:"file"`
	Table string `json:"table"`
	// Deleted is the side that lacks the whole row, "file" or "table".
	Deleted string `json:"deleted,omitempty"`
	// Row names the row in a message if its key is hidden. It is not stored.
	Row string `json:"-"`
}

func (c Cell) location() [2]string { return [2]string{c.Key, c.Field} }

// CellOf returns the [Cell] for a field that has the encoded value inFile in the file, and inTable in the
// table.
func CellOf(tuple []byte, field string, inFile, inTable []byte) Cell {
	return Cell{Key: KeyText(tuple), Field: field, File: PlainText(inFile), Table: PlainText(inTable)}
}

// RowOf returns the [Cell] that reports a conflict about a row that only the file or only the table has.
// other describes the row on the side that has it.
func RowOf(tuple []byte, fileLacks bool, other string) Cell {
	if fileLacks {
		return Cell{Key: KeyText(tuple), File: "deleted", Table: other, Deleted: "file"}
	}
	return Cell{Key: KeyText(tuple), File: other, Table: "deleted", Deleted: "table"}
}

// KeyText formats an encoded key for display.
func KeyText(tuple []byte) string {
	comps, err := key.Decode(tuple)
	if err != nil {
		return "?"
	}
	return keytext.Format(comps)
}

// RowName returns what a message calls the cell's row.
func (c Cell) RowName() string { return cmp.Or(c.Row, c.Key) }

func (c Cell) String() string {
	c.Key = c.RowName()
	if c.Field == "" {
		return fmt.Sprintf("row %s is %s in the file and %s in the table", c.Key, c.File, c.Table)
	}
	if c.File == c.Table {
		return fmt.Sprintf("%s %s has become %s in each (if these are two changes, type the result of both)", c.Key, c.Field, c.File)
	}
	return fmt.Sprintf("%s %s is %q in the file and %q in the table", c.Key, c.Field, c.File, c.Table)
}

// Without returns the changes, omitting the given cells and rows.
func (all List) Without(cells Cells) List {
	at := cells.byLocation()
	rows := slices.DeleteFunc(slices.Clone(all), func(c format.Change) bool { return at[[2]string{KeyText(c.Tuple)}] != nil })
	return rows.Where(func(c *format.Change, f *format.FieldChange) bool {
		return at[[2]string{KeyText(c.Tuple), f.Name}] == nil
	})
}

// Cells is a list of cells without duplicates.
type Cells []Cell

func (all Cells) byLocation() map[[2]string]*Cell {
	at := make(map[[2]string]*Cell, len(all))
	for i := range all {
		at[all[i].location()] = &all[i]
	}
	return at
}

// With returns the union of all and later. A cell in later replaces a cell with the same key and field.
func (all Cells) With(later Cells) Cells {
	return append(all.Without(later), later...)
}

// Without returns the cells whose key and field are not among others.
func (all Cells) Without(others Cells) Cells {
	isOther := others.byLocation()
	return slices.DeleteFunc(slices.Clone(all), func(c Cell) bool { return isOther[c.location()] != nil })
}

// Covers reports whether every cell in others is also in the list all, with the same value of [Cell.Table] in
// both lists.
func (all Cells) Covers(others Cells) bool {
	at := all.byLocation()
	return !slices.ContainsFunc(others, func(c Cell) bool { return at[c.location()] == nil || at[c.location()].Table != c.Table })
}

// FirstFew returns the first few cells, for display, and how many more there are.
func (all Cells) FirstFew() (some Cells, more int) {
	const most = 10
	return all[:min(len(all), most)], max(len(all)-most, 0)
}

// ErrDisputed says that cells have changed in the file and in the table.
var ErrDisputed = problem.New("files.disputed", "the same cells were changed in both the file and the table")

// ConflictError returns an error that lists the disputed cells of a file. It wraps ErrDisputed.
func (all Cells) ConflictError(file string) error {
	return fmt.Errorf("%s: %w: %s", file, ErrDisputed, all.Summary())
}

// Summary describes the first few cells in one line.
func (all Cells) Summary() string {
	some, more := all.FirstFew()
	words := lists.Map(some, Cell.String)
	if more > 0 {
		words = append(words, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(words, "; ")
}

// Cells lists the cells that a file's edits change, and the rows that they add or remove.
func (all List) Cells() Cells {
	return all.CellsWith(func(c format.Change) Cell { return RowOf(c.Tuple, c.Removed, "there") })
}

// CellsWith is like Cells, with a function that describes an added or removed row.
func (all List) CellsWith(describeRow func(format.Change) Cell) (cells Cells) {
	for _, c := range all {
		if c.Added || c.Removed {
			cells = append(cells, describeRow(c))
			continue
		}
		for _, f := range c.Fields {
			cells = append(cells, CellOf(c.Tuple, f.Name, f.After, f.Before))
		}
	}
	return cells
}
