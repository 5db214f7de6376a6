package derived

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"aergo/internal/lists"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Row is a row of a table or a workbook.
type Row struct {
	Tuple  []byte            // the row's encoded key
	Values map[string][]byte // encoded values, by field
}

// StoredRow decodes a row that is stored in the state, leaving out its dropped columns.
func StoredRow(schema *table.Schema, tuple, stored []byte) Row {
	row := Row{Tuple: tuple, Values: rowcodec.ByName(stored)}
	for _, c := range schema.Dropped {
		delete(row.Values, c.Field())
	}
	return row
}

// ID returns a string that identifies the row both in the table and in a workbook, which may write the key
// 1.50 as 1.5.
func (row Row) ID() string {
	comps, _ := key.Decode(row.Tuple) // Tuple is a valid row key
	return strings.Join(lists.Map(comps, func(c key.Component) string { return trimZeros(c.String()) }), "\x00")
}

func trimZeros(number string) string {
	if _, err := strconv.ParseFloat(number, 64); err != nil || !strings.Contains(number, ".") {
		return number
	}
	return strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
}

// longTextBytes is a size in bytes below which a text is always stored inside its row, never as a separate
// long value.
const longTextBytes = 64

// canonical returns the text of a value with only the distinctions that a spreadsheet can make: null equals
// an absent value, and numbers have 15 significant digits.
func canonical(enc []byte) string {
	if value.Absent(enc) || value.KindOf(enc) == value.KindNull {
		return ""
	}
	if text, ok := value.AsText(enc); ok && len(text) >= longTextBytes {
		enc, _ = value.AppendLong(nil, enc, nil) // no cell exceeds the size limit of long values
	}
	plain := string(value.AppendPlain(nil, enc))
	if n, err := strconv.ParseFloat(plain, 64); err == nil && value.IsNumber(enc) {
		n, _ = strconv.ParseFloat(strconv.FormatFloat(n, 'g', 15, 64), 64)
		return strconv.FormatFloat(n, 'f', -1, 64)
	}
	return plain
}

// IsSame reports whether two encoded values are indistinguishable in a spreadsheet.
func IsSame(a, b []byte) bool { return canonical(a) == canonical(b) }

func hash(parts ...string) uint64 {
	var text []byte
	for _, part := range parts {
		text = append(binary.AppendUvarint(text, uint64(len(part))), part...)
	}
	sum := sha256.Sum256(text)
	return binary.BigEndian.Uint64(sum[:])
}

// inputsHash hashes the inputs of a formula. The result is odd, so it never equals typedInputs.
func inputsHash(parts []string) uint32 { return uint32(hash(parts...)) | 1 }

// typedFact returns a [fact] which records that the cell's current value was typed in, not calculated by a
// formula.
func typedFact(row Row, field string) fact {
	return fact{cell: hash(row.ID(), field), value: uint32(hash(canonical(row.Values[field])))}
}

// factOf returns a [fact] which records that the formula f, applied to the values of its input fields in row,
// produced the value that row has in the formula's own field.
func (f Formula) factOf(row Row) fact {
	parts := []string{f.Digest}
	for _, field := range f.Inputs {
		parts = append(parts, canonical(row.Values[field]))
	}
	out := typedFact(row, f.Field)
	out.inputs = inputsHash(parts)
	return out
}

// columnFact is like factOf, but returns one record of the formula's results ([fact]) for the whole column: a
// hash of all the column's values, and a hash of the columns that the formula reads across rows
// (Formula.Ranges). With a record per row, a change of one cell in these input columns would need a new
// record for every row.
func (f Formula) columnFact(rows []Row) fact {
	sum := func(field string) (sum uint64) { // the sum does not depend on the order of the rows
		for _, row := range rows {
			sum += hash(row.ID(), canonical(row.Values[field]))
		}
		return sum
	}
	parts := []string{f.Digest}
	for _, field := range f.Ranges {
		parts = append(parts, strconv.FormatUint(sum(field), 16))
	}
	return fact{cell: hash(f.Field), value: uint32(sum(f.Field)), inputs: inputsHash(parts)}
}

// newest returns the latest fact about the current value of a cell, or false if there is none. The fact
// records whether the value was typed or calculated.
func (r *Record) newest(row Row, field string) (fact, bool) {
	cell := typedFact(row, field)
	for _, f := range slices.Backward(r.facts[cell.cell]) {
		if f.value == cell.value {
			return f, true
		}
	}
	return fact{}, false
}

// IsResult reports whether a formula has calculated the value in a cell, even if its inputs have changed
// since.
func (r *Record) IsResult(row Row, field string) bool {
	f, ok := r.newest(row, field)
	return ok && f.inputs != typedInputs && len(r.formulas[field]) > 0
}

// IsTyped reports whether the value in a cell was typed into a workbook in place of a formula.
func (r *Record) IsTyped(row Row, field string) bool {
	f, ok := r.newest(row, field)
	return ok && f.inputs == typedInputs
}

// IsCurrent reports whether the column's formula has calculated the value in a cell from the inputs that its
// row has now. It does not look at the formula's ranges.
func (r *Record) IsCurrent(row Row, field string) bool {
	formula, ok := r.Formula(field)
	if !ok {
		return false
	}
	f := formula.factOf(row)
	return slices.Contains(r.facts[f.cell], f)
}

// expectsResult reports whether a cell is known or likely to have a formula.
func (r *Record) expectsResult(row Row, field string) bool {
	facts := r.facts[typedFact(row, field).cell]
	if len(facts) == 0 {
		return slices.ContainsFunc(r.formulas[field], func(f formulaRow) bool { return f.IsCommon })
	}
	return !r.IsTyped(row, field) && slices.ContainsFunc(facts, func(f fact) bool { return f.inputs != typedInputs })
}

// AddResult records that a spreadsheet has calculated a cell of a saved row by a formula.
func (r *Record) AddResult(f Formula, row Row) {
	current := f.factOf(row)
	if !slices.Contains(r.facts[current.cell], current) || r.IsTyped(row, f.Field) {
		r.addFact(current)
	}
}

// AddTyped records that a cell in a column of formulas has been saved with a typed-in value instead of a
// formula.
func (r *Record) AddTyped(row Row, field string) {
	if r.expectsResult(row, field) {
		r.addFact(typedFact(row, field))
	}
}

// AddColumn records that a spreadsheet has calculated the formula f for all of the given rows, as they were
// saved. It records nothing unless f reads a range of cells.
func (r *Record) AddColumn(f Formula, rows []Row) {
	if len(f.Ranges) == 0 {
		return
	}
	current := f.columnFact(rows)
	if !slices.Contains(r.facts[current.cell], current) {
		r.addFact(current)
	}
}

// Stale describes the formula results in one column that are out of date.
type Stale struct {
	Table, Column string
	Count         uint64
	First         [][]byte // the encoded keys of up to MaxNamed stale rows
}

// MaxNamed is the maximum number of elements in Stale.First, the examples of out-of-date formula results.
const MaxNamed = 10

// FindStale returns the stale results in a column, given all rows of the table. It leaves Stale.Table and
// Stale.Column empty.
func (r *Record) FindStale(rows []Row, field string) (s Stale) {
	rangesAreCurrent := true // the ranges that the formula reads are unchanged
	if f, ok := r.Formula(field); ok && len(f.Ranges) > 0 {
		current := f.columnFact(rows)
		rangesAreCurrent = slices.Contains(r.facts[current.cell], current)
	}
	for _, row := range rows {
		if rangesAreCurrent && r.IsCurrent(row, field) || !r.expectsResult(row, field) {
			continue
		}
		s.Count++
		if len(s.First) < MaxNamed {
			s.First = append(s.First, row.Tuple)
		}
	}
	return s
}
