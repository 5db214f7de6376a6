package format

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"aergo/format/arena"
	"aergo/table/value"
)

// Signature returns a string that sums up everything inferred from all the cells of a CSV file or a sheet:
// the column types, the notations, the dialect, and the notes for the user without their line numbers. If two
// tables have the same signature, equal cells are parsed to equal values in both.
func (t *Table) Signature() string {
	dialect := t.dialect
	dialect.Unsorted = false
	return fmt.Sprintf("%#v %#v %#v %q", t.columns, t.parsers, dialect, t.NotesAt(func(int) int { return 0 }))
}

// NotesAt is like Notes for a table that was read from part of a file. lineOf maps the table's line numbers
// to the file's.
func (t *Table) NotesAt(lineOf func(line int) int) []string {
	notes := t.Notes()
	if len(notes) == 0 {
		return nil
	}
	cellOrLine := regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\bline \d+`) // a cell may look like a line number
	for i := range notes {
		notes[i] = cellOrLine.ReplaceAllStringFunc(notes[i], func(match string) string {
			line, err := strconv.Atoi(strings.TrimPrefix(match, "line "))
			if err != nil {
				return match
			}
			return "line " + strconv.Itoa(lineOf(line))
		})
	}
	return notes
}

// Witnesses returns the sorted line numbers of the rows that an excerpt of the table must include in order to
// have the same [Table.Signature] as the whole table. For each column, these are the row with the first
// non-empty cell, the row with the first number that has a different count of decimals, and every row whose
// cell does not fit the column's type.
func (t *Table) Witnesses() []int {
	lines := slices.Concat(t.exampleLines(), t.misfitLines())
	slices.Sort(lines)
	return slices.Compact(lines)
}

func (t *Table) misfitLines() (lines []int) {
	isOnMisfits := func(note string) bool {
		return strings.Contains(note, " exception") || strings.Contains(note, " error")
	}
	if !slices.ContainsFunc(t.notes, isOnMisfits) { // most tables have no misfits
		return nil
	}
	var e cellEncoder
	var enc []byte
	for _, start := range t.rows.Starts {
		line, rest := arena.TakeLine(t.rows.At(start))
		for i := range t.columns {
			cell, isNull, next := arena.TakeCell(rest)
			rest = next
			fits := !isNull
			if fits && t.parsers != nil && t.parsers[i].Type != value.TypeAny {
				enc, fits = e.appendFitting(enc[:0], &t.parsers[i], cell)
			}
			if !fits && len(cell) > 0 {
				lines = append(lines, line)
			}
		}
	}
	return lines
}

func (t *Table) exampleLines() (lines []int) {
	const unseen, done = -1, -2
	decimals, open := slices.Repeat([]int{unseen}, len(t.columns)), len(t.columns)
	for row := 0; row < t.Len() && open > 0; row++ {
		line, rest := arena.TakeLine(t.rows.At(t.rows.Starts[row]))
		for i := range t.columns {
			var cell []byte
			cell, _, rest = arena.TakeCell(rest)
			if len(cell) == 0 || decimals[i] == done {
				continue
			}
			n := countDecimals(t.plainCell(i, cell))
			if n == decimals[i] {
				continue
			}

			lines = append(lines, line)
			mayDiffer := t.columns[i].Type == value.TypeDecimal && t.columns[i].Digits == 0
			if decimals[i] == unseen && mayDiffer {
				decimals[i] = n
			} else {
				decimals[i] = done
				open--
			}
		}
	}
	return lines
}

func countDecimals(number []byte) int {
	_, decimals, _ := bytes.Cut(number, []byte("."))
	return len(decimals)
}
